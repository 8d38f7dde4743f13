import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PortState } from '../../../../src/agent/evidence/port-test.ts';
import { createLeaderPortTest } from '../../../../src/agent/loop/mesh/leader-port-test.ts';
import {
  type LeaderPortTestState,
  NO_QUERY_RESULTS,
} from '../../../../src/common/model/evidence.ts';
import type { MeshKind } from '../../../../src/common/model/link.ts';
import { createMemberReport } from '../../../../src/common/model/member-report.ts';
import { createLeaderReport } from '../../http/sample-report.ts';

/** Connects the tests of a leader and a follower on a simulated clock. */
function startPair(kind: MeshKind = 'istio-ambient') {
  const world: {
    nowMs: number;
    tests: number;
    path: PortState;
    leader: LeaderPortTestState;
    learner: LeaderPortTestState;
  } = { nowMs: 0, tests: 0, path: 'open', leader: {}, learner: {} };
  const start = (role: 'leader' | 'learner', peer: 'leader' | 'learner') =>
    createLeaderPortTest({
      port: 2888,
      clock: () => world.nowMs,
      delay: runFor,
      canTestMesh: () => true,
      listOtherMembers: () => [{ name: peer, voter: true, addresses: ['127.0.0.2'] }],
      report: () =>
        createLeaderReport({
          role,
          mesh: { kind, inbound: 'original-source' },
          links: [
            {
              role: 'quorum',
              port: 2888,
              direction: 'outbound',
              peer,
              state: 'up',
              unackedBytes: 0,
              stalledMs: null,
              vitals: null,
            },
          ],
        }),
      getQueryResults() {
        const report = createMemberReport({
          meshPaths: { configuration: 'unknown', failedPeers: [], ...world[peer] },
        });
        const answers = new Map([[peer, { kind: 'answered', rttMs: 1, report } as const]]);
        return {
          ...NO_QUERY_RESULTS,
          peers: {
            atMs: world.nowMs,
            answer: { answers, history: new Map(), reportTimings: new Map() },
          },
        };
      },
      async probePort() {
        world.tests += 1;
        return world.path;
      },
      onChange(state) {
        world[role] = state;
      },
    });
  const leader = start('leader', 'learner');
  const follower = start('learner', 'leader');
  async function runFor(ms: number) {
    for (const endMs = world.nowMs + ms; world.nowMs < endMs; world.nowMs += 500) {
      await leader.poll();
      await follower.poll();
    }
  }
  return { world, leader, follower, runFor };
}

test("the leader's port is tested only while a stop is being considered", async () => {
  const { world, leader, follower, runFor } = startPair();
  await runFor(600_000);
  assert.deepEqual([world.tests, world.learner.leaderPort], [0, 'unknown']);
  await follower.refresh();
  assert.equal(world.learner.leaderPort, 'passed');
  await runFor(60_000);
  assert.deepEqual([world.tests, world.learner.leaderPort], [1, 'unknown']);
  await leader.refresh();
  assert.equal(world.learner.leaderPort, 'passed');
  await runFor(600_000);
  assert.deepEqual([world.tests, world.leader], [5, {}]);
});

test('a denied port stays reported until it works again', async () => {
  const { world, leader, runFor } = startPair();
  await runFor(1_000);
  world.path = 'closed';
  await leader.refresh();
  assert.deepEqual(world.learner, { leaderPort: 'failed', isConfirmed: false });
  await runFor(60_000);
  assert.deepEqual(world.learner, { leaderPort: 'failed', isConfirmed: true });
  world.path = 'open';
  await runFor(4_000);
  assert.deepEqual(world.learner, { leaderPort: 'passed' });
});

test('nothing is tested outside ambient mode', async () => {
  const { world, leader, follower, runFor } = startPair('istio-sidecar');
  await Promise.all([leader.refresh(), follower.refresh()]);
  await runFor(10_000);
  assert.deepEqual([world.tests, world.leader, world.learner], [0, {}, {}]);
});
