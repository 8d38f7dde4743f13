/**
 * Plays rollouts in situations that the generators do not produce. In the generated runs, several
 * rules prevent the same eviction, so no seed fails if one of them is lost. In each situation here,
 * only one rule prevents it.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSimulatedClock } from './clock.ts';
import { runRollout } from './drivers/rollout.ts';
import { findHarm } from './oracle/harm.ts';
import type { RolloutEnvironment } from './product.ts';
import { createRandom } from './random.ts';
import { createApiServer, findMemberWithPod } from './render/api-server.ts';
import { describeServer } from './render/server-replies.ts';
import { advanceOneTick } from './world/advance.ts';
import { applyFault } from './world/faults.ts';
import { describeEnsemble, generateWorld, startEnsemble } from './world/generate.ts';
import {
  type FaultKind,
  hasPodStarted,
  type Member,
  type Revision,
  recordEvent,
  SET_NAME,
  TICK_MS,
  type World,
} from './world/model.ts';
import { delayShutdown, shutDownPod } from './world/pods.ts';

const START_MS = 40_000;
/** The timeout exceeds the 30 s after which `rollout` acts on a lasting condition. */
const TIMEOUT_SECONDS = 70;
const KUBECTL_LATENCY_MS = 300;
const MAX_SEED = 100_000;

interface Scenario {
  readonly flags?: readonly string[];
  /** How the new revision differs from the current one. */
  readonly changes?: Partial<Revision>;
  /** The scenario calls this function after each tick of the world. */
  readonly onTick?: () => void;
}

/** Returns the first generated ensemble whose description starts with `description`. */
function findWorld(description: string): World {
  for (let seed = 0; seed < MAX_SEED; seed += 1) {
    const world = generateWorld(createRandom(seed));
    if (describeEnsemble(world).startsWith(description)) return world;
  }
  throw new Error(`no seed gives ${description}`);
}

function getRoles({ leader, members, template }: World) {
  const [follower, otherFollower] = members.filter(
    (member) => member !== leader && template.list.voters.includes(member.id),
  );
  assert.ok(leader && follower && otherFollower);
  return { leader, follower, otherFollower };
}

function startLastingFault(world: World, kind: FaultKind, member: Member): void {
  const durationMs = Number.POSITIVE_INFINITY;
  applyFault(world, { kind, member, peer: null, atMs: world.nowMs, durationMs });
}

/** Applies a new revision, and asserts that `rollout` times out after `expected` harmless evictions. */
async function assertEvictionsBeforeTimeout(
  world: World,
  expected: number,
  { flags = [], changes, onTick }: Scenario = {},
): Promise<void> {
  const api = createApiServer(world, { maxUnavailable: null, mayPatch: true });
  const harms: string[] = [];
  function advanceTo(nowMs: number): void {
    while (world.nowMs + TICK_MS <= nowMs) {
      advanceOneTick(world);
      onTick?.();
    }
  }
  function onEviction(member: Member): void {
    const leaving = world.members.filter(({ pod }) => pod !== null && pod.shutdown !== null);
    harms.push(findHarm(world, member, leaving) ?? 'harmless');
    shutDownPod(world, member);
  }
  const clock = createSimulatedClock(START_MS, advanceTo);
  const environment: RolloutEnvironment = {
    readClockMs: clock.readMs,
    sleep: clock.sleep,
    sleepExactly: clock.sleep,
    print: (line) => recordEvent(world, line),
    async runKubectl(args, input) {
      await clock.sleep(KUBECTL_LATENCY_MS);
      return api.run(args, input, onEviction);
    },
    async forwardPort(name, port) {
      await clock.sleep(KUBECTL_LATENCY_MS);
      const member = findMemberWithPod(world, name);
      if (member === undefined || !hasPodStarted(world, member)) return 'the pod is not running';
      return { describeServer: () => describeServer(world, member, port), close: clock.pause() };
    },
  };
  advanceTo(START_MS);
  api.applyTemplate({ ...world.template, name: 'second', ...changes });
  const args = [`statefulset/${SET_NAME}`, '--yes', `--timeout=${TIMEOUT_SECONDS}s`, ...flags];
  const { message } = await clock.runUntilSettled(runRollout(args, environment));
  const history = [...world.history, message].join('\n');
  assert.deepEqual(harms, Array(expected).fill('harmless'), `${history}\nevictions: ${harms}`);
  assert.match(message, /^timed out/, history);
}

test('a voter that ignores status requests is not evicted while a terminating pod still votes', async () => {
  const world = findWorld('zookeeper with 3 voters, Parallel');
  const { follower, otherFollower } = getRoles(world);
  assert.ok(follower.pod);
  delayShutdown(world, follower.pod);
  startLastingFault(world, 'status-silent', otherFollower);
  await assertEvictionsBeforeTimeout(world, 0);
});

test('no second pod is evicted if the replaced pod votes but does not become ready', async () => {
  // No sidecar runs in these scenarios, so the gate of the new revision never opens.
  const changes = { sidecar: { hasGate: true, hasHold: false } };
  await assertEvictionsBeforeTimeout(findWorld('zookeeper with 3 voters, Parallel'), 1, {
    changes,
  });
});

test('a spare vote allows no eviction while the leader is not confirmed', async () => {
  const world = findWorld('zookeeper with 5 voters, Parallel, leader db-4');
  const { leader, follower } = getRoles(world);
  startLastingFault(world, 'status-silent', leader);
  // This follower still works, but its fault and its lower ordinal put it before the leader.
  startLastingFault(world, 'election-listener-closed', follower);
  await assertEvictionsBeforeTimeout(world, 0);
});

test('observers do not count as voters after the Kafka leader has stopped stating the voter list', async () => {
  const world = findWorld('kafka-kraft with 5 voters, Parallel');
  const list = { voters: [0, 1, 2], observers: [3, 4], groups: null };
  world.template = { ...world.template, list };
  startEnsemble(world, () => world.template);
  const { leader, follower } = getRoles(world);
  startLastingFault(world, 'dead', follower);
  await assertEvictionsBeforeTimeout(world, 0, {
    flags: [`--only=${leader.name}`, `--skip=${follower.name}`],
    onTick() {
      if (world.nowMs === START_MS + 10_000) startLastingFault(world, 'status-silent', leader);
    },
  });
});
