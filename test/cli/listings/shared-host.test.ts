import assert from 'node:assert/strict';
import { test } from 'node:test';
import { markSharedHost } from '../../../src/cli/listings/shared-host.ts';
import type { Socket } from '../../../src/model/socket.ts';
import { zookeeper } from '../../../src/profiles/zookeeper.ts';
import { listens, row } from '../../links/rows.ts';
import { observe } from '../../quorum/observation.ts';
import { listCodes, scanOnce } from '../../quorum/scans.ts';

const LISTENERS = [listens('*:2181'), listens('127.0.0.1:3888')];

function mark(rows: readonly Socket[]) {
  return markSharedHost(observe(rows), zookeeper, scanOnce(rows));
}

test('the quorum is unknown if several members share a host', () => {
  const marked = mark([
    ...LISTENERS,
    row('127.0.0.1:3888', '127.0.0.1:40000'),
    row('127.0.0.1:40000', '127.0.0.1:3888'),
  ]);
  assert.ok(marked?.table);
  const report = scanOnce(marked.table, {}, { podAddresses: marked.podAddresses });
  assert.deepEqual([report.inQuorum, listCodes(report)], [null, []]);
});

test('a single server that listens only on loopback is still reported', () => {
  assert.equal(mark(LISTENERS), null);
});
