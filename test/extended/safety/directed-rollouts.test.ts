/**
 * Plays rollouts in situations that the generators do not produce. In the generated runs, several
 * rules prevent the same eviction, so no seed fails if one of them is lost. In each situation here,
 * only one rule prevents it.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRollout } from './drivers/rollout.ts';
import { startSidecar } from './drivers/sidecar.ts';
import {
  type DirectedScenario,
  findWorld,
  getRoles,
  playRollout,
  startLastingFault,
} from './scenarios/directed-rollout.ts';
import { START_MS } from './scenarios/rollout-plan.ts';
import { startEnsemble } from './world/generate.ts';
import type { World } from './world/model.ts';
import { delayShutdown } from './world/pods.ts';

/** Asserts that `rollout` times out after `expected` harmless evictions. */
async function assertEvictionsBeforeTimeout(
  world: World,
  expected: number,
  scenario: DirectedScenario = {},
): Promise<void> {
  const { harms, message, history } = await playRollout(
    world,
    { runRollout, startSidecar },
    scenario,
  );
  assert.deepEqual(harms, Array(expected).fill('harmless'), `${history}\nevictions: ${harms}`);
  assert.match(message ?? '', /^timed out/, history);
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
