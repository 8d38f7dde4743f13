/** Refuses a stop that has passed its checks only because some of them could not be made. */

import { isAccepted } from '../../common/problems/rollout-risks.ts';
import { describeUnreadStatus, type Refusal } from './refusals.ts';
import { isLeftOut, type RolloutPodSelection } from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';

/** A pod's data can be in use although its member has no vote, so only a stopped server is exempt. */
export function findUncheckedData(
  { facts, advice }: RolloutState,
  selection: RolloutPodSelection,
  pod: RolloutPod,
): Refusal | null {
  const risk = 'data-copy-missing';
  const { dataCheck, needsOwnStatus } = facts.requirements;
  const isUnchecked = dataCheck === 'none' || (dataCheck === 'status' && !needsOwnStatus);
  if (!isUnchecked || facts.clientData === 'absent' || pod.running === false) return null;
  if (isAccepted(selection, risk)) return null;
  return {
    risk,
    text: `Nothing shows that the data of ${pod.name} stays available while it is stopped. ${advice.uncheckedData ?? "Check with the system's own tools that other members have complete copies."}`,
  };
}

/** Connections do not show whether a member is hung or still syncing, so they replace a status only by a person's choice. */
export function findUnreadStatus(
  { facts, pods, advice }: RolloutState,
  selection: RolloutPodSelection,
): Refusal | null {
  const risk = 'status-unreadable';
  if (!facts.requirements.needsStatus || isAccepted(selection, risk)) return null;
  const awaited = pods.filter((pod) => !isLeftOut(pod, selection));
  const unread = awaited.filter(
    ({ confirmation, status }) => confirmation === 'not-asked' || status?.areVotesUnread,
  );
  if (unread.length === 0) return null;
  const finding = describeUnreadStatus(unread);
  const fix = unread[0]?.accessProblem?.fix;
  return {
    risk,
    text: [
      `A member may be hung or still syncing, because ${finding}.`,
      fix ?? [],
      advice.withoutStatus ?? [],
    ]
      .flat()
      .join(' '),
    // The status may return if the same options work for another server, or have worked before.
    ...((fix === undefined || unread.length < awaited.length) && { condition: finding }),
  };
}
