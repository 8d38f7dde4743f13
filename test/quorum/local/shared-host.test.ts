import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listens, row } from '../../links/rows.ts';
import { getLastReport, listByAddress, listCodes, repeatScan, scanOnce } from '../scans.ts';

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
