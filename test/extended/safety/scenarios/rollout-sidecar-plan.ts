/** Generates the sidecars of a rollout. */

import { drawFeature } from '../features.ts';
import type { Revision, SidecarMode, World } from '../world/model.ts';
import { GATE_MIN_READY_MS } from '../world/pods.ts';
import type { RolloutPlan } from './rollout-plan.ts';
import { describeSidecars, generateSidecarSettings, type SidecarSettings } from './stop-plan.ts';

export const HOOK_WAIT_MS = 60_000;

export interface RolloutSidecarPlan {
  readonly mode: SidecarMode;
  /** What the new revision does with the sidecar. */
  readonly change: 'kept' | 'added' | 'removed';
  readonly settings: SidecarSettings;
}

/** Adds the sidecar to the revisions in the world and in the plan, if this run gets sidecars. */
export function addSidecars(
  world: World,
  plan: RolloutPlan,
): { readonly plan: RolloutPlan; readonly sidecarPlan: RolloutSidecarPlan | null } {
  const random = drawFeature(world, 'sidecars');
  // The simulated sidecars know only the system's default ports.
  const hasDefaultPorts =
    plan.ports.client === world.system.clientPort && plan.ports.peerOffset === 0;
  if (random === null || !hasDefaultPorts) return { plan, sidecarPlan: null };
  const mode = random.pickWeighted<SidecarMode>([
    [{ hasGate: false, hasHold: false }, 3],
    [{ hasGate: true, hasHold: false }, 2],
    [{ hasGate: false, hasHold: true }, 2],
    [{ hasGate: true, hasHold: true }, 3],
  ]);
  const change = random.pickWeighted<RolloutSidecarPlan['change']>([
    ['kept', 6],
    ['added', plan.revision === null ? 0 : 2],
    ['removed', plan.revision === null ? 0 : 1.5],
  ]);
  const inject = (revision: Revision): Revision => ({ ...revision, sidecar: mode });
  if (change !== 'added') {
    world.template = inject(world.template);
    for (const member of world.members) {
      const { pod } = member;
      if (pod !== null && !member.isExternal)
        member.pod = { ...pod, revision: inject(pod.revision) };
    }
  }
  const revision =
    plan.revision === null || change === 'removed' ? plan.revision : inject(plan.revision);
  const settings = generateSidecarSettings(random, world.system);
  return { plan: { ...plan, revision }, sidecarPlan: { mode, change, settings } };
}

/** Returns how much longer the replacement of one pod can take because of the gate and the hold. */
export function measureSidecarDelayMs(plan: RolloutSidecarPlan | null): number {
  return (plan?.mode.hasGate ? GATE_MIN_READY_MS : 0) + (plan?.mode.hasHold ? HOOK_WAIT_MS : 0);
}

export function describeRolloutSidecars(plan: RolloutSidecarPlan | null): string {
  if (plan === null) return 'no sidecar';
  const controls = [plan.mode.hasGate && 'the gate', plan.mode.hasHold && 'the hold'].filter(
    Boolean,
  );
  const mode = controls.length === 0 ? 'only observing' : `with ${controls.join(' and ')}`;
  return `sidecars ${plan.change}, ${mode}, ${describeSidecars(plan.settings)}`;
}
