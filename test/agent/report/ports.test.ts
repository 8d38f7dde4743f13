import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { listens, member, PEERS, POD, row } from '../connections/rows.ts';
import { listByAddress, scanOnce } from '../quorum/scans.ts';

function countSockets({ ports }: Report, port: number): readonly (number | undefined)[] {
  const states = ports.find((one) => one.port === port)?.states;
  return [states?.['listen'], states?.['established']];
}

function connectLocally(from: string, to: string): Socket[] {
  return [row(from, to), row(to, from)];
}

test("members on loopback addresses do not count each other's sockets", () => {
  const addresses = ['127.0.0.11', '127.0.0.12', '127.0.0.13'];
  const rows = [
    ...addresses.flatMap((address) => [listens(`${address}:2181`), listens(`${address}:3888`)]),
    listens('127.0.0.13:2888'),
    ...connectLocally('127.0.0.11:40001', '127.0.0.13:2888'),
    ...connectLocally('127.0.0.12:40002', '127.0.0.13:2888'),
    ...connectLocally('127.0.0.12:40003', '127.0.0.11:3888'),
    ...connectLocally('127.0.0.13:40004', '127.0.0.11:3888'),
    ...connectLocally('127.0.0.13:40005', '127.0.0.12:3888'),
  ];
  const countFor = (address: string) => {
    const ensemble = listByAddress(...addresses);
    const report = scanOnce(rows, { ensemble }, { podAddresses: [address] });
    return [2181, 2888, 3888].flatMap((port) => countSockets(report, port));
  };
  assert.deepEqual(countFor('127.0.0.11'), [1, 0, 0, 1, 1, 2]);
  assert.deepEqual(countFor('127.0.0.13'), [1, 0, 1, 2, 1, 2]);
});

test('a pod counts all of its sockets, even if the name of a peer resolves to loopback', () => {
  const rows = [...member(POD, 'other'), ...connectLocally('127.0.0.1:40001', '127.0.0.1:2181')];
  for (const peer of [PEERS[1], '127.0.1.1']) {
    const report = scanOnce(rows, { ensemble: listByAddress(POD, PEERS[0], peer) });
    assert.deepEqual(countSockets(report, 2181), [1, 2]);
  }
});
