import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import type { PortState } from '../../../../src/agent/evidence/port-test.ts';
import { createMeshTestPoller } from '../../../../src/agent/loop/mesh/mesh-test-poller.ts';
import { createElectionPortCheck } from '../../../../src/agent/loop/peers/election-check.ts';
import {
  type EnvoyResponse,
  type MemberReport,
  NO_QUERY_RESULTS,
  type QueryResults,
} from '../../../../src/common/model/evidence.ts';
import { createMemberReport } from '../../../../src/common/model/member-report.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import { createLeaderReport } from '../../http/sample-report.ts';
import { describeProxy } from '../sample-proxy.ts';

/** Runs the poller of a member that has one peer, on a simulated clock. */
function startPoller(own: Partial<Report> = {}, peer: Partial<MemberReport> = {}) {
  let nowMs = 0;
  const world: { path: PortState; proxy: EnvoyResponse; rttMs: number } = {
    path: 'open',
    proxy: describeProxy(),
    rttMs: 0,
  };
  const results: unknown[] = [];
  const probePeer = mock.fn((_holdMs: number): PortState => world.path);
  const describePeer = () => createMemberReport({ role: 'learner', inQuorum: true, ...peer });
  const queryResults = (): QueryResults => ({
    ...NO_QUERY_RESULTS,
    envoy: { answer: world.proxy, atMs: nowMs },
    peers: {
      atMs: nowMs,
      answer: {
        answers: new Map([
          ['zk-0', { kind: 'answered', rttMs: world.rttMs, report: describePeer() }],
        ]),
        history: new Map(),
        reportTimings: new Map(),
      },
    },
  });
  const common = {
    getQueryResults: queryResults,
    clock: () => nowMs,
    report: () => createLeaderReport(own),
  };
  const electionCheck = createElectionPortCheck({
    ...common,
    listOtherMembers: () => [{ name: 'zk-0', voter: true, addresses: ['peer'] }],
    probePort: async (address, holdMs) => (address === 'peer' ? probePeer(holdMs) : 'open'),
  });
  const poll = createMeshTestPoller({
    ...common,
    electionCheck,
    onResult: (result) =>
      results.push(result?.hasUnconfirmedFailure ? 'unconfirmed' : result?.failedPeers),
  });
  async function runFor(durationMs: number): Promise<void> {
    for (const endMs = nowMs + durationMs; nowMs < endMs;) nowMs += await poll();
  }
  return { world, results, runFor, tests: probePeer.mock };
}

test('a working path is tested every five minutes', async () => {
  const { runFor, tests, results } = startPoller();
  await runFor(599_000);
  assert.deepEqual([tests.callCount(), results], [2, [[]]]);
});

test('a fault is reported within seconds of a configuration change, and so is its repair', async () => {
  const { world, runFor, results } = startPoller();
  await runFor(30_000);
  Object.assign(world, { path: 'closed', proxy: describeProxy({}, { pathDigest: 'other' }) });
  await runFor(7_000);
  assert.deepEqual(results, [[], 'unconfirmed', ['zk-0']]);
  world.path = 'open';
  await runFor(13_000);
  assert.deepEqual(results, [[], 'unconfirmed', ['zk-0'], []]);
});

test('a single failed test names no peer, but leaves the paths unconfirmed until one passes', async () => {
  const { world, runFor, results } = startPoller();
  world.path = 'closed';
  await runFor(1);
  world.path = 'open';
  await runFor(60_000);
  assert.deepEqual(results, ['unconfirmed', []]);
});

test('the mesh is not blamed for a peer that cannot accept connections', async () => {
  for (const peer of [
    { role: 'absent', inQuorum: false },
    { fault: 'hung' },
    { stopping: 'going' },
    { atRisk: true },
  ] as const) {
    const { world, runFor, results } = startPoller({}, peer);
    world.path = 'closed';
    await runFor(60_000);
    assert.deepEqual(results, [[]]);
  }
});

test('nothing is tested during an election, unless the election is stuck', async () => {
  for (const { runFor, tests } of [
    startPoller({ inQuorum: false }),
    startPoller({}, { role: 'looking', inQuorum: false }),
  ]) {
    await runFor(59_000);
    assert.equal(tests.callCount(), 0);
    await runFor(5_000);
    assert.equal(tests.callCount(), 1);
  }
});

test('a new election pauses the tests although a peer has long been looking', async () => {
  const own = { inQuorum: true };
  const { world, runFor, tests } = startPoller(own, { role: 'looking', inQuorum: false });
  world.path = 'closed';
  await runFor(90_000);
  tests.resetCalls();
  own.inQuorum = false;
  await runFor(59_000);
  assert.equal(tests.callCount(), 0);
  await runFor(5_000);
  assert.equal(tests.callCount(), 1);
});

test('nothing is tested outside a mesh', async () => {
  const { runFor, tests } = startPoller({ mesh: { kind: 'none', inbound: 'none' } });
  await runFor(600_000);
  assert.equal(tests.callCount(), 0);
});

test('a connection to a distant peer must stay open for longer', async () => {
  const { world, runFor, tests } = startPoller();
  world.rttMs = 100;
  await runFor(1);
  assert.deepEqual(tests.calls[0]?.arguments, [900]);
});

test("a change in a peer's configuration starts a test", async () => {
  const peer = {};
  const { runFor, tests } = startPoller({}, peer);
  await runFor(30_000);
  Object.assign(peer, { meshPaths: { configuration: 'unknown', failedPeers: [] } });
  await runFor(30_000);
  assert.equal(tests.callCount(), 2);
});
