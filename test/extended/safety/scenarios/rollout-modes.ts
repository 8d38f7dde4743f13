/** Generates the rollouts that use `--failover` or ephemeral volumes, and the restarts of a StatefulSet with RollingUpdate. */
import { drawFeature } from '../features.ts';
import type { World } from '../world/model.ts';
import { addStorage, describeStorage } from '../world/storage.ts';
import type { RolloutPlan } from './rollout-plan.ts';

export function addRolloutModes(world: World, plan: RolloutPlan): RolloutPlan {
  addStorage(world);
  world.isRollingUpdate =
    plan.flags.includes('--restart') && drawFeature(world, 'rolling-update') !== null;
  const hasReplicas =
    world.system.agreement === 'shards' && world.members.some(({ isMaster }) => !isMaster);
  const random = hasReplicas ? drawFeature(world, 'failover') : null;
  if (random === null) return plan;
  world.isInMemory = random.flip(0.5);
  if (random.flip(0.2)) world.migratingShard = random.pick(world.members).shard;
  return { ...plan, flags: [...plan.flags, '--failover'] };
}

export function describeRolloutModes(world: World, { flags }: RolloutPlan): string[] {
  return [
    ...(world.isRollingUpdate ? ['RollingUpdate'] : []),
    ...flags.filter((flag) => flag === '--failover'),
    ...describeStorage(world),
    ...(world.isInMemory ? ['no persistence'] : []),
    ...(world.migratingShard === undefined ? [] : ['an open slot']),
  ];
}
