/** Refuses to evict a leader whose successor the service mesh would keep from serving. */

import { isAccepted } from '../../common/problems/rollout-risks.ts';
import { joinStepsWithCommands } from '../../common/problems/steps.ts';
import type { Refusal } from './refusals.ts';
import { listPodsToReplace, type RolloutPodSelection } from './selection.ts';
import type { RolloutState } from './state.ts';

const RISK = 'slow-elections';

/** The leader goes last, but the refusal comes first, because a rollout that stopped there would leave two revisions running. */
export function findSlowElectionRefusal(
  state: RolloutState,
  selection: RolloutPodSelection,
): Refusal | null {
  const cause = state.causes.find(({ code }) => code === RISK);
  const leader = listPodsToReplace(state, selection).find(
    ({ isLeader, vote }) => isLeader && vote !== 'none',
  );
  if (cause === undefined || leader === undefined || isAccepted(selection, RISK)) return null;
  // The remedy for a sidecar proxy contains a whole manifest, which is too long for a refusal.
  const remedy = state.facts.mesh?.ambient
    ? joinStepsWithCommands(cause.steps)
    : 'Run quorum-probe explain slow-elections for the remedy.';
  return {
    risk: RISK,
    text: `Evicting the leader ${leader.name} can stop writes for 20 to 60 s, because the mesh proxies do not retry connections to a new leader. ${remedy}`,
  };
}
