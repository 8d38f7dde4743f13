import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createUnacceptedRequestLimiter } from '../../../../src/agent/evidence/server/unaccepted.ts';
import {
  createServerStatus,
  recordServerStatus,
} from '../../../../src/common/model/server-status.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { listens } from '../../connections/rows.ts';
import { listCodes, startScans } from '../../quorum/scans.ts';

/** Returns the accept queue's length at each request that was sent. */
async function listSent(state: 'unresponsive' | 'unknown' | 'serving', lengths: readonly number[]) {
  const limit = createUnacceptedRequestLimiter();
  const sent: number[] = [];
  for (const length of lengths) {
    const { status } = await limit(length, () => {
      sent.push(length);
      return Promise.resolve({ status: createServerStatus(state), srvr: null });
    });
    assert.equal(status.state, state);
  }
  return sent;
}

test('a server that accepts no connection gets three, and the next one as soon as its queue shrinks', async () => {
  for (const state of ['unresponsive', 'unknown'] as const)
    assert.deepEqual(await listSent(state, [0, 1, 2, 3, 3, 9, 9, 4, 5]), [0, 1, 2, 4]);
});

test('a busy server, and one that accepts connections without answering, get every request', async () => {
  assert.deepEqual(await listSent('serving', [5, 5, 5, 6, 7]), [5, 5, 5, 6, 7]);
  assert.deepEqual(await listSent('unresponsive', [0, 0, 0, 0, 0]), [0, 0, 0, 0, 0]);
});

test("the sidecar's own connections are no backlog, but one more is", () => {
  const hasBacklog = (waiting: number) => {
    const agent = startScans({ profile: etcd });
    let server = null;
    for (let nowMs = 0; nowMs < 60_000; nowMs += 1_000) {
      server = recordServerStatus(server, createServerStatus('unresponsive'), nowMs);
      const rows = [listens('*:2379', undefined, waiting), listens('*:2380')];
      agent.scan(nowMs, rows, { queryResults: { server } });
    }
    return listCodes(agent.last().report).includes('accept-queue-backlog');
  };
  assert.deepEqual([hasBacklog(3), hasBacklog(4)], [false, true]);
});
