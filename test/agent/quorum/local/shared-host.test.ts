import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listens, row } from '../../connections/rows.ts';
import {
  getLastReport,
  listByAddress,
  listByName,
  listCodes,
  repeatScan,
  scanOnce,
} from '../scans.ts';

const HOST = { mayShareHost: true };
const LISTENERS = [listens('*:2181'), listens('127.0.0.1:3888')];
const connect = (from: string, to: string) => [row(from, to), row(to, from)];
const TUTORIAL = [...LISTENERS, ...connect('127.0.0.1:40000', '127.0.0.1:3888')];

test('a scan and the sidecar call the quorum unknown if several members share a host', () => {
  for (const report of [scanOnce(TUTORIAL, HOST), getLastReport(repeatScan(TUTORIAL, 60), HOST)]) {
    assert.deepEqual([report.verdict, listCodes(report)], ['unknown', []]);
    assert.match(report.readiness.reason, /own network namespace/);
  }
});

test('a single server on loopback, and a pod that connects to itself, are still broken', () => {
  assert.equal(scanOnce(LISTENERS, HOST).verdict, 'broken');
  assert.equal(scanOnce(TUTORIAL).verdict, 'broken');
});

test('a server that connects to itself is broken if all other members are on other hosts', () => {
  // A ZooKeeper with the myid of another member takes its own address for that of a peer.
  const rows = [
    listens('*:2181'),
    listens('*:3888'),
    ...connect('10.0.0.1:40000', '10.0.0.1:3888'),
  ];
  const judge = (ensemble: ReturnType<typeof listByAddress>) =>
    scanOnce(rows, { ...HOST, ensemble }, { podAddresses: ['10.0.0.1', '10.0.1.1'] }).inQuorum;
  assert.equal(judge(listByAddress('10.0.0.1', '10.0.0.2', '10.0.0.3')), false);
  for (const local of ['10.0.0.1', '10.0.1.1', '127.0.1.1'])
    assert.equal(judge(listByAddress('10.0.0.1', local, '10.0.0.3')), null, local);
  assert.equal(judge(listByAddress('10.0.0.1')), null);
  assert.equal(judge(listByAddress('10.0.0.2', '10.0.0.3', '10.0.0.4')), null);
  assert.equal(judge(listByName('unresolved-a', 'unresolved-b', 'unresolved-c')), null);
});

test('a loopback address selects a member only if the servers connect from their own addresses', () => {
  const judge = (...sources: string[]) =>
    scanOnce(
      [
        listens('127.0.0.2:2181'),
        listens('127.0.0.2:3888'),
        ...sources.flatMap((source) => connect(source, '127.0.0.3:2888')),
      ],
      { ...HOST, ensemble: listByAddress('127.0.0.1', '127.0.0.2', '127.0.0.3') },
      { podAddresses: ['127.0.0.2'] },
    ).inQuorum;
  assert.equal(judge('127.0.0.1:40000', '127.0.0.1:40001'), null);
  assert.equal(judge('127.0.0.1:40000', '127.0.0.2:40001'), true);
  assert.equal(judge('127.0.0.1:40000'), false);
});
