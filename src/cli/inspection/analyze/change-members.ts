/** Decides which members count as failing and as working if a change is suspected. */
import type { ChangeHistory } from '../collect/change-history.ts';
import { isContainerFailing } from './containers.ts';
import {
  type EvaluatedMember,
  isInQuorum,
  isMemberDown,
  isMissedByLeader,
} from './evaluate-member.ts';
import { isConfirmedCause } from './observations.ts';
import { failsOnlyInAdmittedSidecar } from './policy-advice.ts';
import type { DiagnosedProblem } from './schema.ts';

export type ComparedMember = ChangeHistory['pods'][number] & {
  /** A member is `undecided` if it is starting or stopping, or if it could not be read. */
  readonly state: 'working' | 'failing' | 'undecided';
  readonly exists: boolean;
  readonly isDown: boolean;
  readonly mayVote: boolean;
  /** How long the pod has been unready. Null if it is ready or does not exist. */
  readonly unreadyMs: number | null;
  /** True if the pod ran for a long time before it failed, which clears its spec. */
  readonly hasWorked: boolean;
};

export interface ChangeContext {
  readonly history: ChangeHistory;
  readonly members: readonly ComparedMember[];
  readonly namespace: string | null;
  readonly strategyPatch: string | undefined;
}

/** A failure that begins later than this after a change is not attributed to it. */
export const RELATED_WITHIN_MS = 3_600_000;

/** How long a normal start may take. The peers may cache a pod's old address for 30 s. */
const START_GRACE_MS = {
  partlyListening: 20_000,
  loggingErrors: 30_000,
  listening: 40_000,
  notListening: 120_000,
};

/** A crash loop resets the time of the Ready condition, so that time no longer dates the failure. */
const CRASH_LOOP_RESTARTS = 3;

/** The faults that a pod can have while its server is in the quorum. */
const SERVING_FAULT_CODES = ['pod-not-ready', 'sidecar-failing'];

export function classifyMembers(
  members: readonly EvaluatedMember[],
  { pods, set }: ChangeHistory,
  causes: readonly DiagnosedProblem[],
): ComparedMember[] {
  return members.map((member) => {
    const { name, phase, ready, restarts, details } = member;
    const pod = pods.find((one) => one.name === name);
    const ageMs = pod?.ageMs ?? null;
    const exists = phase !== 'Absent';
    const unreadyMs = ready === false ? details.unreadyMs : null;
    const own = causes.filter((cause) => cause.members.includes(name));
    return {
      name,
      ageMs,
      serverAgeMs: pod?.serverAgeMs ?? null,
      uniqueFields: pod?.uniqueFields ?? [],
      revision: (exists ? pod?.revision : set?.updateRevision) ?? null,
      state: determineState(member, members, own, pod?.serverAgeMs ?? details.unreadyMs),
      exists,
      isDown: isMemberDown(member),
      mayVote: isInQuorum(member) !== false || member.server?.state === 'serving',
      unreadyMs,
      hasWorked:
        unreadyMs !== null &&
        restarts < CRASH_LOOP_RESTARTS &&
        (ageMs ?? 0) - unreadyMs > RELATED_WITHIN_MS,
    };
  });
}

function determineState(
  member: EvaluatedMember,
  members: readonly EvaluatedMember[],
  causes: readonly DiagnosedProblem[],
  serverAgeMs: number,
): ComparedMember['state'] {
  const { phase, details } = member;
  const hasCause = (code: string) => causes.some((cause) => cause.code === code);
  if (phase === 'Absent') return hasCause('pod-creation-failed') ? 'failing' : 'undecided';
  if (details.isTerminating) return 'undecided';
  // A sidecar from an admission policy is no evidence for or against a change to the StatefulSet.
  if (details.admittedSidecar?.isConfirmed && failsOnlyInAdmittedSidecar(member))
    return 'undecided';
  if (SERVING_FAULT_CODES.some(hasCause)) return 'failing';
  const inQuorum = isInQuorum(member);
  if (inQuorum === null) return 'undecided';
  if (inQuorum && !isMissedByLeader(member, members)) return 'working';
  const hasCrashed = details.containers.some(
    (one) => isContainerFailing(one) || (one.role === 'server' && one.lastExit !== null),
  );
  if (hasCrashed || (isMemberDown(member) && causes.some(isConfirmedCause))) return 'failing';
  if (hasCause('member-syncing') || member.server?.state === 'serving') return 'undecided';
  return serverAgeMs > chooseStartGraceMs(member) ? 'failing' : 'undecided';
}

function chooseStartGraceMs(member: EvaluatedMember): number {
  const isDown = isMemberDown(member);
  const lacksPeerPort = member.report?.findings.some(({ code }) => code === 'peer-port-closed');
  if (lacksPeerPort && !isDown) return START_GRACE_MS.partlyListening;
  if (member.log?.match) return START_GRACE_MS.loggingErrors;
  return isDown ? START_GRACE_MS.notListening : START_GRACE_MS.listening;
}
