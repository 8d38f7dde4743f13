import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  hasPossiblyStuckQueue,
  isQueueStuck,
  updateSocketQueueStates,
} from '../../../../src/agent/quorum/connections/queues.ts';
import type { SocketQueueStates } from '../../../../src/agent/quorum/input.ts';
import { retainSocketHistoryUntilRescan } from '../../../../src/agent/quorum/state.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { randomNumbers } from '../../../support/random.ts';
import { POD, row } from '../../connections/rows.ts';
import { startScans } from '../scans.ts';
import { LEARNER, PEER } from '../zookeeper-rows.ts';

const PERSIST_MS = 10_000;
const NAME = 'unread one link';

/** Records a queue's length at several points in time. */
function trackQueue(
  readings: readonly (readonly [atMs: number, level: number])[],
): SocketQueueStates {
  let queues: SocketQueueStates = new Map();
  for (const [atMs, level] of readings) {
    queues = updateSocketQueueStates(
      queues,
      level > 0 ? new Map([[NAME, level]]) : new Map(),
      atMs,
      PERSIST_MS,
    );
  }
  return queues;
}
const isStuck = (queues: SocketQueueStates): boolean =>
  isQueueStuck({ queues, persistMs: PERSIST_MS }, NAME);
const each = (stepMs: number, untilMs: number, level: (at: number) => number) =>
  Array.from(
    { length: Math.floor(untilMs / stepMs) + 1 },
    (_, at) => [at * stepMs, level(at)] as const,
  );

test('unread bytes in two scans 10 s apart do not make a queue stuck', () => {
  assert.equal(
    isStuck(
      trackQueue([
        [0, 100],
        [10_000, 100],
      ]),
    ),
    false,
  );
  assert.equal(
    isStuck(
      trackQueue([
        [0, 100],
        [5_000, 100],
        [10_000, 200],
        [15_000, 200],
      ]),
    ),
    false,
  );
});

test('a queue that never shrinks is stuck after the persistence time', () => {
  assert.equal(isStuck(trackQueue(each(1_000, 9_000, () => 57))), false);
  assert.equal(isStuck(trackQueue(each(1_000, 10_000, () => 57))), true);
  assert.equal(isStuck(trackQueue(each(200, 10_000, (at) => at + 1))), true);
  assert.equal(isStuck(trackQueue(each(200, 9_800, (at) => at + 1))), false);
});

test('a queue that shrinks once restarts its timer', () => {
  assert.equal(isStuck(trackQueue(each(1_000, 12_000, (at) => (at === 5 ? 1 : 57)))), false);
  assert.equal(isStuck(trackQueue(each(1_000, 12_000, (at) => (at === 5 ? 0 : 57)))), false);
  assert.equal(isStuck(trackQueue(each(1_000, 16_000, (at) => (at === 5 ? 1 : 57)))), true);
});

test('a stuck queue stays stuck until it shrinks', () => {
  const hung = each(1_000, 10_000, () => 57);
  assert.equal(isStuck(trackQueue([...hung, [25_000, 57]])), true);
  assert.equal(isStuck(trackQueue([...hung, [25_000, 57], [40_000, 56]])), false);
});

test('any backlog counts in a one-shot scan', () => {
  const queues = updateSocketQueueStates(new Map(), new Map([[NAME, 1]]), 0, 0);
  assert.equal(isQueueStuck({ queues, persistMs: 0 }, NAME), true);
  assert.equal(hasPossiblyStuckQueue(queues, 0), false);
});

test('rescans continue until a queue shrinks or is stuck', () => {
  const wants = (levels: readonly (readonly [number, number])[]) =>
    hasPossiblyStuckQueue(trackQueue(levels), PERSIST_MS);
  assert.equal(wants([]), false);
  assert.equal(wants([[0, 57]]), true);
  assert.equal(
    wants([
      [0, 57],
      [200, 57],
    ]),
    true,
  );
  assert.equal(wants(each(1_000, 10_000, () => 57)), false);
});

test('a busy link is not mistaken for a hang in a simulated week', () => {
  const WEEK_MS = 7 * 86_400_000;
  for (const scanMs of [5_000, 15_000]) {
    for (const share of [0.1, 0.3, 0.5, 0.8]) {
      for (const costMs of [1, 100]) {
        const random = randomNumbers(scanMs * share + costMs);
        let queues: SocketQueueStates = new Map();
        let hangs = 0;
        const read = (atMs: number): void => {
          const level = random() < share ? 1 + Math.floor(random() * 65_536) : 0;
          queues = updateSocketQueueStates(
            queues,
            level > 0 ? new Map([[NAME, level]]) : new Map(),
            atMs,
            PERSIST_MS,
          );
          if (isStuck(queues)) hangs += 1;
        };
        for (let atMs = 0; atMs < WEEK_MS; atMs += scanMs) {
          read(atMs);
          let again = hasPossiblyStuckQueue(queues, PERSIST_MS);
          for (let nowMs = atMs; again && nowMs < atMs + scanMs;) {
            // The agent limits scanning to 2% of a core.
            nowMs += Math.max(1_000, costMs / 0.02);
            read(nowMs);
            again = hasPossiblyStuckQueue(queues, PERSIST_MS);
          }
        }
        assert.equal(hangs, 0, `scan each ${scanMs} ms, unread at ${share} of the readings`);
      }
    }
  }
});

test('an unconfirmed scan still clears the stalls and queues that it saw recover', () => {
  const leader = row(`${POD}:40000`, `${PEER}:2888`);
  const waiting = (changes: Partial<Socket>) =>
    LEARNER.map((one) => (one.remote.port === 2888 ? { ...leader, ...changes } : one));
  for (const changes of [
    { timer: 'window-probe', txQueueBytes: 44 },
    { rxQueueBytes: 100 },
  ] as const) {
    const scans = startScans();
    for (let nowMs = 0; nowMs < 9_000; nowMs += 500) scans.scan(nowMs, waiting(changes));
    const before = scans.last().state;
    scans.scan(9_000, waiting({}));
    const { conditions, queues } = retainSocketHistoryUntilRescan(before, scans.last().state);
    const isHeldUp = (what: string) => /^(?:stalled|unread) /.test(what);
    assert.ok([...before.conditions.keys(), ...before.queues.keys()].some(isHeldUp));
    assert.deepEqual([...conditions.keys(), ...queues.keys()].filter(isHeldUp), []);
  }
});
