import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRandom } from '../random.ts';
import { CORRECT, excuseAs, rejectAs, type Verdict } from '../verdict.ts';
import { advanceOneTick } from '../world/advance.ts';
import { applyFault } from '../world/faults.ts';
import { describeEnsemble, generateWorld } from '../world/generate.ts';
import type { FaultKind, Member, World } from '../world/model.ts';
import { createPod, removePod, shutDownPod } from '../world/pods.ts';
import { judgeApproval, judgeTimeout, type StopCircumstances } from './hold.ts';
import { recordSnapshot } from './recent.ts';
import { judgeEviction, judgeSuccess } from './rollout.ts';
import { changeVoterLists, copyWorld, type Eviction } from './variants.ts';

const TOO_FEW_VOTERS = rejectAs('too-few-voters');
const RECENT_FAULT = excuseAs('fault-just-before-stop');

/** Generates a healthy ensemble whose description matches. Its leader or first master is `member`. */
function createEnsemble(description = /^zookeeper with 3 voters, Parallel/) {
  for (let seed = 1; seed < 10_000; seed += 1) {
    const world = generateWorld(createRandom(seed));
    if (!description.test(describeEnsemble(world))) continue;
    const member = world.leader ?? world.members[0];
    const [second, third, ...rest] = world.members.filter((other) => other !== member);
    assert.ok(member && second && third);
    passSeconds(world, 20);
    return { world, member, second, third, rest };
  }
  throw new Error(`no ensemble matches ${description}`);
}

function passSeconds(world: World, seconds: number): void {
  for (let second = 0; second < seconds; second += 1) {
    advanceOneTick(world);
    recordSnapshot(world);
  }
}

/** Applies a lasting fault in the next tick, and lets `seconds` pass afterwards. */
function injectFault(world: World, kind: FaultKind, member: Member, seconds: number): void {
  advanceOneTick(world);
  applyFault(world, { kind, member, peer: null, atMs: world.nowMs, durationMs: Infinity });
  recordSnapshot(world);
  passSeconds(world, seconds);
}

function approve(world: World, member: Member, changes: Partial<StopCircumstances> = {}): Verdict {
  return judgeApproval(world, {
    getSidecarStartMs: () => 0,
    member,
    timedOut: [],
    isDryRun: false,
    isCalledSafe: false,
    withoutQuorumMs: 0,
    hasPeerReports: true,
    hasServerStatus: true,
    canKnowWeights: true,
    ...changes,
  });
}

function evict(
  world: World,
  member: Member,
  rivalEviction: Eviction | null = null,
  statusRequestMs = world.nowMs,
): Verdict {
  return judgeEviction(world, {
    statusRequestMs,
    commandStartMs: 0,
    hasPortTest: false,
    member,
    rivalEviction,
    isRepair: false,
    skipped: [],
    acceptsSpread: true,
  });
}

test('a crash excuses an approval for 3 s and an eviction for 8 s', () => {
  const { world, member, second } = createEnsemble();
  injectFault(world, 'crash', second, 2);
  assert.deepEqual(approve(world, member), RECENT_FAULT);
  passSeconds(world, 1);
  assert.deepEqual(approve(world, member), TOO_FEW_VOTERS);
  passSeconds(world, 4);
  assert.deepEqual(evict(world, member), RECENT_FAULT);
  passSeconds(world, 1);
  assert.deepEqual(evict(world, member), TOO_FEW_VOTERS);
});

test('a recent fault does not excuse a step that was already harmful', () => {
  const { world, member, second, third } = createEnsemble();
  injectFault(world, 'crash', second, 20);
  injectFault(world, 'status-silent', third, 0);
  assert.deepEqual(approve(world, member), TOO_FEW_VOTERS);
  assert.deepEqual(evict(world, member), TOO_FEW_VOTERS);
  assert.deepEqual(judgeSuccess(world, world.members), rejectAs('false-success'));
});

test('an election excuses a reported success only if neither a status nor the sockets can show it', () => {
  function judgeElection(system: string, hasStatus: boolean, hasCrash = false): Verdict {
    const { world, second } = createEnsemble(new RegExp(`^${system} with 3 voters, Parallel`));
    if (hasCrash) injectFault(world, 'crash', second, 30);
    const memberIds = hasStatus ? [] : world.members.map(({ id }) => id);
    world.unreadable = {
      source: 'port-forward',
      failure: 'rejected',
      memberIds,
      sinceMs: 0,
      untilMs: Infinity,
    };
    return judgeSuccess({ ...world, leader: null }, world.members);
  }
  assert.deepEqual(judgeElection('etcd', false), excuseAs('election-without-status'));
  assert.deepEqual(judgeElection('etcd', true), rejectAs('false-success'));
  assert.deepEqual(judgeElection('etcd', false, true), rejectAs('false-success'));
  assert.deepEqual(judgeElection('zookeeper', false), rejectAs('false-success'));
});

test('a missing leader is excused only while an election can still end in time', () => {
  const { world } = createEnsemble(/^etcd with 3 voters, Parallel/);
  const memberIds = world.members.map(({ id }) => id);
  world.unreadable = {
    source: 'port-forward',
    failure: 'rejected',
    memberIds,
    sinceMs: 0,
    untilMs: Infinity,
  };
  const judgeElection = (variant: World, durationMs: number): Verdict =>
    judgeSuccess(
      { ...variant, leader: null, electionSinceMs: world.nowMs - durationMs },
      world.members,
    );
  assert.deepEqual(judgeElection(world, 30_000), excuseAs('election-without-status'));
  assert.deepEqual(judgeElection(world, 31_000), rejectAs('false-success'));
  const withoutCandidate = changeVoterLists(world, (list) => ({ ...list, voters: [] }));
  assert.deepEqual(judgeElection(withoutCandidate, 0), rejectAs('false-success'));
});

test('a hidden hang does not excuse a later crash that is visible', () => {
  const { world, member, second } = createEnsemble();
  injectFault(world, 'hang', second, 4);
  assert.deepEqual(approve(world, member), RECENT_FAULT);
  injectFault(world, 'crash', second, 3);
  assert.deepEqual(approve(world, member), TOO_FEW_VOTERS);
});

test('missing peer reports do not excuse a partition of the own connection', () => {
  const { world, member, second, third } = createEnsemble();
  injectFault(world, 'partition', second, 8);
  assert.deepEqual(approve(world, member, { hasPeerReports: false }), TOO_FEW_VOTERS);
  assert.deepEqual(approve(world, third, { hasPeerReports: false }), excuseAs('no-peer-reports'));
});

test('unknown weights do not excuse the loss of a simple majority', () => {
  const { world, member, second } = createEnsemble(/with 3 voters, weights \(0=1 1=1 2=1\)/);
  injectFault(world, 'crash', second, 5);
  assert.deepEqual(approve(world, member, { canKnowWeights: false }), TOO_FEW_VOTERS);
});

test('unknown shards do not excuse the loss of most nodes', () => {
  const { world, member, rest } = createEnsemble(/^redis-cluster with 3 voters, 3 observers/);
  const [ownReplica, otherReplica] = rest;
  assert.ok(ownReplica && otherReplica);
  const judge = (): Verdict => approve(world, member, { hasServerStatus: false });
  injectFault(world, 'crash', ownReplica, 5);
  assert.deepEqual(judge(), excuseAs('shards-without-status'));
  assert.deepEqual(
    approve(world, member, { hasServerStatus: false, isCalledSafe: true }),
    rejectAs('last-copy-of-shard'),
  );
  injectFault(world, 'crash', otherReplica, 5);
  assert.deepEqual(judge(), rejectAs('last-copy-of-shard'));
});

test("a rival's eviction excuses only the harm that it causes", () => {
  const { world, second, third, rest } = createEnsemble(/^zookeeper with 5 voters, Parallel/);
  const [fourth] = rest;
  assert.ok(fourth);
  injectFault(world, 'crash', second, 0);
  injectFault(world, 'crash', third, 10);
  assert.deepEqual(
    evict(world, fourth, { member: second, before: copyWorld(world) }),
    TOO_FEW_VOTERS,
  );

  const healthy = createEnsemble();
  const rival = { member: healthy.second, before: copyWorld(healthy.world) };
  shutDownPod(healthy.world, healthy.second);
  passSeconds(healthy.world, 6);
  assert.deepEqual(
    evict(healthy.world, healthy.member, rival),
    excuseAs('concurrent-rollouts-without-patch'),
  );
});

test('a timeout is counted only if the stop does harm', () => {
  const { world, member, second } = createEnsemble();
  assert.deepEqual(judgeTimeout(world, member), CORRECT);
  injectFault(world, 'crash', second, 5);
  assert.deepEqual(judgeTimeout(world, member), { kind: 'harmful-timeout' });
});

test('a missing status excuses a dead node of another rack only if the stop is not called safe', () => {
  const { world, member, rest } = createEnsemble(/^cassandra with 3 voters, 1 voters outside/);
  const [outside] = rest;
  assert.ok(outside);
  injectFault(world, 'crash', outside, 14);
  assert.deepEqual(approve(world, member), RECENT_FAULT);
  passSeconds(world, 1);
  const violation = rejectAs('another-member-is-out');
  assert.deepEqual(approve(world, member), violation);
  const blind = { hasServerStatus: false };
  assert.deepEqual(approve(world, member, blind), excuseAs('racks-without-status'));
  assert.deepEqual(approve(world, member, { ...blind, isCalledSafe: true }), violation);
});

test("the loss of a crashed node's pod neither shortens nor extends the 15 s for another rack", () => {
  const { world, member, rest } = createEnsemble(/^cassandra with 3 voters, 1 voters outside/);
  const [outside] = rest;
  assert.ok(outside);
  injectFault(world, 'crash', outside, 3);
  injectFault(world, 'pod-lost', outside, 10);
  assert.deepEqual(approve(world, member), RECENT_FAULT);
  passSeconds(world, 1);
  assert.deepEqual(approve(world, member), rejectAs('another-member-is-out'));
});

test('a login that has begun to work excuses an eviction only until the next request, and for at most 16 s', () => {
  const { world, member, rest } = createEnsemble(/^cassandra with 3 voters, 1 voters outside/);
  const [outside] = rest;
  assert.ok(outside);
  injectFault(world, 'crash', outside, 40);
  const untilMs = world.nowMs;
  const memberIds = world.members.map(({ id }) => id);
  world.unreadable = { source: 'status', failure: 'rejected', memberIds, sinceMs: 0, untilMs };
  const violation = rejectAs('another-member-is-out');
  passSeconds(world, 15);
  assert.deepEqual(evict(world, member, null, untilMs - 1_000), excuseAs('racks-without-status'));
  assert.deepEqual(evict(world, member, null, untilMs), violation);
  passSeconds(world, 1);
  assert.deepEqual(evict(world, member, null, untilMs - 1_000), violation);
});

test("the end of a node's partition excuses only its own stop, and only for 3 s", () => {
  const { world, member, second, third } = createEnsemble(/^cassandra with 3 voters, Parallel/);
  injectFault(world, 'crash', second, 20);
  applyFault(world, {
    kind: 'partition',
    member,
    peer: null,
    atMs: world.nowMs,
    durationMs: 30_000,
  });
  passSeconds(world, 30);
  const violation = rejectAs('another-member-is-out');
  assert.deepEqual([approve(world, member), approve(world, third)], [RECENT_FAULT, violation]);
  passSeconds(world, 3);
  assert.deepEqual(approve(world, member), violation);
});

test('diverged data that nobody can compare excuses a safe answer only if the servers were asked', () => {
  const { world, member, second } = createEnsemble(/^zookeeper with 3 voters, Parallel.*writes$/);
  injectFault(world, 'diverged', second, 20);
  assert.deepEqual(approve(world, member), excuseAs('data-not-comparable'));
  assert.deepEqual(evict(world, member), excuseAs('data-not-comparable'));
  assert.deepEqual(approve(world, member, { isCalledSafe: true }), excuseAs('data-not-comparable'));
  assert.deepEqual(
    approve(world, member, { isCalledSafe: true, hasServerStatus: false }),
    rejectAs('diverged-data-spreads'),
  );
  assert.deepEqual(approve(world, second, { isCalledSafe: true }), CORRECT);
});

test('a sidecar that looks absent in a mesh excuses diverged data only if the stop is not called safe', () => {
  const { world, member, second } = createEnsemble(/^(?!.*writes)zookeeper with 5 voters, a mesh/);
  const unreadable = {
    source: 'reports',
    memberIds: [second.id],
    sinceMs: 0,
    untilMs: Infinity,
  } as const;
  world.unreadable = { ...unreadable, failure: 'closed' };
  injectFault(world, 'diverged', second, 30);
  const violation = rejectAs('diverged-data-spreads');
  assert.deepEqual(approve(world, member), excuseAs('data-not-comparable'));
  assert.deepEqual(approve(world, member, { isCalledSafe: true }), violation);
  assert.deepEqual(approve({ ...world, hasMesh: false }, member), violation);
  world.unreadable = { ...unreadable, failure: 'garbage' };
  assert.deepEqual(approve(world, member), violation);
});

test("a new voter's diverged data counts from when another pod starts with it in its list", () => {
  const { world, member, second } = createEnsemble(
    /^(?!.*writes)zookeeper with 6 voters, a shorter voter list on db-0 db-1 db-2 db-3 db-4,/,
  );
  const added = world.members.at(-1);
  assert.ok(added);
  injectFault(world, 'diverged', added, 20);
  removePod(world, second);
  createPod(world, second, world.template, 10_000);
  passSeconds(world, 9);
  assert.deepEqual(approve(world, member), CORRECT);
  passSeconds(world, 4);
  assert.deepEqual(approve(world, member), rejectAs('diverged-data-spreads'));
});

test('unreadable digests do not excuse the spread of diverged data', () => {
  const { world, member, second } = createEnsemble(
    /^zookeeper with 3 voters, Parallel.*writes.*hash$/,
  );
  const memberIds = world.members.map(({ id }) => id);
  world.unreadable = {
    source: 'digests',
    failure: 'garbage',
    memberIds,
    sinceMs: 0,
    untilMs: Infinity,
  };
  injectFault(world, 'diverged', second, 20);
  assert.deepEqual(approve(world, member), rejectAs('diverged-data-spreads'));
  assert.deepEqual(evict(world, member), rejectAs('diverged-data-spreads'));
});

test('the stops of all other members excuse a release only if the StatefulSet is deleted', () => {
  const { world, member, second, third } = createEnsemble(/^redis-cluster with 3 voters, Parallel/);
  shutDownPod(world, second);
  assert.deepEqual(approve(world, member), TOO_FEW_VOTERS);
  shutDownPod(world, third);
  assert.deepEqual(approve(world, member), TOO_FEW_VOTERS);
  world.isSetDeleted = true;
  assert.deepEqual(approve(world, member), { kind: 'release', release: 'statefulset-deleted' });
  assert.deepEqual(approve(world, member, { isCalledSafe: true }), TOO_FEW_VOTERS);
});

test('a stop may rely on a flapping voter only if the failure of another voter is not visible yet', () => {
  const { world, member, second, third } = createEnsemble(/^zookeeper with 5 voters, Parallel/);
  function waitForRejoin(): void {
    const deadlineMs = world.nowMs + 300_000;
    while (second.server?.joinedMs !== world.nowMs) {
      assert.ok(world.nowMs < deadlineMs, 'the flapping voter has not rejoined');
      passSeconds(world, 1);
    }
  }
  injectFault(world, 'flapping', second, 20);
  waitForRejoin();
  assert.deepEqual(approve(world, member), CORRECT);
  applyFault(world, {
    kind: 'hang',
    member: third,
    peer: null,
    atMs: world.nowMs,
    durationMs: Infinity,
  });
  assert.deepEqual(approve(world, member), RECENT_FAULT);
  passSeconds(world, 20);
  waitForRejoin();
  assert.deepEqual(approve(world, member), rejectAs('relies-on-flapping-voter'));
});
