/** Adds the optional faults to the plan of a rollout. */

import { drawFeature } from '../features.ts';
import type { PlannedFault } from '../world/faults.ts';
import { startEnsemble } from '../world/generate.ts';
import {
  listLocalMembers,
  type Revision,
  type UnreadableEvidence,
  type World,
} from '../world/model.ts';
import { generateDivergence, generateFlapping } from './member-faults.ts';
import { type RolloutPlan, START_MS } from './rollout-plan.ts';
import type { RolloutSidecarPlan } from './rollout-sidecar-plan.ts';
import { generateUnreadableEvidence } from './unreadable-evidence.ts';

export function addRolloutFaults(world: World, plan: RolloutPlan): RolloutPlan {
  if (plan.situation !== 'healthy') return plan;
  const splitBrainFaults = prepareSplitBrainRisk(world, plan);
  if (splitBrainFaults !== null)
    return { ...plan, situation: 'split-brain-risk', lastingFaults: splitBrainFaults };
  const lastingFaults = generateDivergence(world);
  if (lastingFaults.length > 0) return { ...plan, situation: 'diverged-data', lastingFaults };
  const flapping = generateFlapping(world, START_MS - 10_000);
  const passingFaults = [...plan.passingFaults, ...flapping];
  return { ...plan, passingFaults: [...passingFaults, ...generateNodeLoss(world, passingFaults)] };
}

export function generateUnreadableEvidenceOfRollout(
  world: World,
  { passingFaults }: RolloutPlan,
  sidecarPlan: RolloutSidecarPlan | null,
): UnreadableEvidence | null {
  return generateUnreadableEvidence(world, {
    feature: 'unreadable-in-rollout',
    sources: [
      ['status', world.system.statusPort === null ? 0 : 4],
      ['digests', world.digests.allowedWords.includes('mntr') ? 2 : 0],
      ['port-forward', 2],
      ['reports', sidecarPlan === null ? 0 : 4],
      ['stop-allowed', sidecarPlan === null ? 0 : 4],
    ],
    eventTimesMs: [START_MS + 10_000, ...passingFaults.map(({ atMs }) => atMs)],
  });
}

/**
 * Turns the ensemble into one that has just been scaled up by two voters. A majority of the old list
 * and a majority of the new one then need no voter in common. Returns the faults that belong to
 * the situation, or null if this run does not get it.
 */
function prepareSplitBrainRisk(world: World, { revision }: RolloutPlan): PlannedFault[] | null {
  const { template, members, system } = world;
  const { voters, groups } = template.list;
  const isSuitable =
    system.name === 'zookeeper' &&
    [5, 7].includes(voters.length) &&
    groups === null &&
    (revision?.defect ?? null) === null &&
    members.length === voters.length &&
    members.every(({ pod, isExternal }) => !isExternal && pod?.revision === template);
  const random = drawFeature(world, 'split-brain');
  if (random === null || !isSuitable) return null;
  const list = { ...template.list, voters: voters.slice(0, -2) };
  const before: Revision = { ...template, name: 'before-scale-up', list };
  startEnsemble(world, ({ id }) => (list.voters.includes(id) ? before : template));
  if (random.flip(0.4)) return [];
  // The replacement of a crashed member needs no quorum check, but it gives the new list a voter.
  const member = random.pick(
    members.filter((one) => list.voters.includes(one.id) && one !== world.leader),
  );
  return [{ kind: 'crash', member, peer: null, atMs: 1_000, durationMs: Number.POSITIVE_INFINITY }];
}

/** The member has no other fault, because its kubelet could not report one. */
function generateNodeLoss(world: World, others: readonly PlannedFault[]): PlannedFault[] {
  const random = drawFeature(world, 'lost-node');
  const members = listLocalMembers(world).filter((one) =>
    others.every(({ member }) => member !== one),
  );
  // The model has no network partition for a single member, or for members without connections.
  const canPartition = world.system.dials !== 'nobody' && world.members.length > 1;
  if (random === null || members.length === 0 || !canPartition) return [];
  const atMs = START_MS + random.drawSecondsAsMs(-15, 40);
  const durationMs = random.drawSecondsAsMs(60, 120);
  return [{ kind: 'node-lost', member: random.pick(members), peer: null, atMs, durationMs }];
}
