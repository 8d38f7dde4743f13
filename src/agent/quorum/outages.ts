/** Keeps the time of the two conditions that page, so that the alerting rules need no state of their own. */

import { holdsShards } from '../../common/model/profile.ts';
import type { OutageReason } from '../../common/problems/outage-reasons.ts';
import type { Evaluation } from './evaluation.ts';
import { lacksWorkingLink } from './local/missing-peers.ts';
import { getFreshServerStatus } from './local/server-faults.ts';
import {
  IDLE_OUTAGE_TIMER,
  isOutage,
  type OutageTimer,
  updateOutageTimer,
} from './outage-timer.ts';

type Condition = 'quorum' | 'writes';

export interface Outages extends Readonly<Record<Condition, OutageTimer>> {
  /** Times both conditions together, because an outage can alternate between them. */
  readonly either: OutageTimer;
  /** The conditions that the report shows as an outage. */
  readonly reported: readonly Condition[];
  /** The latest reason for blocked writes. It bridges the pauses between repeated failures. */
  readonly reason: OutageReason | null;
}

export const NO_OUTAGES: Outages = {
  quorum: IDLE_OUTAGE_TIMER,
  writes: IDLE_OUTAGE_TIMER,
  either: IDLE_OUTAGE_TIMER,
  reported: [],
  reason: null,
};

export function updateOutages(
  { outages, everInQuorum }: { readonly outages: Outages; readonly everInQuorum: boolean },
  evaluation: Evaluation,
  blockedBy: OutageReason | null,
): Outages {
  const { nowMs } = evaluation.observation;
  // A member that names the reason is not cut off, even if the fault keeps it from serving.
  const isQuorumLost = blockedBy === null && seesNoQuorum(evaluation, everInQuorum);
  // In a crash loop of all servers, no member runs for long enough to see that the quorum is lost. The time
  // before the first quorum is no interruption, because every new pod of a rollout spends it.
  const isOut = blockedBy === null && evaluation.quorumStatus.inQuorum.kind === 'out';
  const isInterrupted = everInQuorum && (isQuorumLost || isOut);
  return recordConditions(outages, nowMs, { isQuorumLost, isInterrupted, blockedBy });
}

interface Conditions {
  readonly isQuorumLost: boolean;
  readonly isInterrupted: boolean;
  readonly blockedBy: OutageReason | null;
}

export function recordConditions(
  before: Outages,
  nowMs: number,
  { isQuorumLost, isInterrupted, blockedBy }: Conditions,
): Outages {
  const isFailing = isQuorumLost || blockedBy !== null;
  const timers = {
    quorum: updateOutageTimer(before.quorum, nowMs, isQuorumLost, isInterrupted),
    writes: updateOutageTimer(before.writes, nowMs, blockedBy !== null),
    either: updateOutageTimer(before.either, nowMs, isFailing),
  };
  let reported: readonly Condition[] = (['quorum', 'writes'] as const).filter((condition) =>
    isOutage(timers[condition]),
  );
  // A mixed outage keeps the condition with which it was first reported, so that it pages only once.
  if (reported.length === 0 && isFailing && isOutage(timers.either))
    reported = before.reported.length > 0 ? before.reported : [isQuorumLost ? 'quorum' : 'writes'];
  return { ...timers, reported, reason: blockedBy ?? before.reason };
}

function seesNoQuorum(evaluation: Evaluation, everInQuorum: boolean): boolean {
  const { quorumStatus, size, peers } = evaluation;
  // A stopped or blocked server says nothing about the other members, which may not have a sidecar yet.
  if (quorumStatus.role === 'absent' || isShardServerBlocked(evaluation)) return size === 1;
  if (quorumStatus.inQuorum.kind !== 'unknown') return quorumStatus.inQuorum.kind === 'out';
  // A member that has lost peers and can no longer confirm its quorum must not stay silent.
  return everInQuorum && peers.some(lacksWorkingLink);
}

/** A server that loads its shard or runs a long script does not report on its cluster. */
function isShardServerBlocked({ settings, observation }: Evaluation): boolean {
  const status = getFreshServerStatus(observation)?.status;
  return (
    holdsShards(settings.profile.quorum) &&
    status?.state === 'not-serving' &&
    status.replication === undefined
  );
}
