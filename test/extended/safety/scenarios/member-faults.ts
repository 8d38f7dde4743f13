/** Generates the optional faults of one member. */

import { drawFeature } from '../features.ts';
import type { PlannedFault } from '../world/faults.ts';
import { isInOtherRack, listLocalMembers, type Member, type World } from '../world/model.ts';

export function generateFlapping(world: World, earliestMs: number): PlannedFault[] {
  const random = drawFeature(world, 'flapping');
  const voters = listLocalVoters(world);
  if (random === null || world.system.agreement !== 'leader' || voters.length < 3) return [];
  const atMs = earliestMs + random.drawSecondsAsMs(0, 15);
  const durationMs = random.drawSecondsAsMs(40, 90);
  return [{ kind: 'flapping', member: random.pick(voters), peer: null, atMs, durationMs }];
}

/** The data diverges before any sidecar starts, so no earlier comparison can have found it equal. */
export function generateDivergence(world: World): PlannedFault[] {
  const random = drawFeature(world, 'divergence');
  const voters = listLocalVoters(world);
  if (random === null || world.system.name !== 'zookeeper' || voters.length < 3) return [];
  const durationMs = Number.POSITIVE_INFINITY;
  return [{ kind: 'diverged', member: random.pick(voters), peer: null, atMs: 1_000, durationMs }];
}

/** Only the gossip table shows this fault, so it tests what a sidecar does without that table. */
export function generateRackFailure(world: World): PlannedFault[] {
  const random = drawFeature(world, 'rack-failure');
  const member = world.members.find((one) => isInOtherRack(world, one));
  if (random === null || member === undefined) return [];
  const atMs = random.drawSecondsAsMs(1, 20);
  return [{ kind: 'crash', member, peer: null, atMs, durationMs: random.drawSecondsAsMs(40, 120) }];
}

function listLocalVoters(world: World): Member[] {
  return listLocalMembers(world).filter(({ id }) => world.template.list.voters.includes(id));
}
