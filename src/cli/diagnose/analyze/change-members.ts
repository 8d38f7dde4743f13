/** Decides which members count as failing and as working if a change is suspected. */

import { getStopRequirements } from '../../../agent/evidence/server/stop-requirements.ts';
import type { ClusterState, PodState } from '../../../common/problems/repair-state.ts';
import type { ChangeHistory } from '../collect/change-history.ts';
import { hasRole } from '../problems/causes.ts';
import { isDnsError } from './causes/dns-causes.ts';
import { findFailedDataServer, isContainerFailing } from './containers.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  findServerContainerState,
  getDataRole,
  hasRunningPrimary,
  isCrashLooping,
  isInQuorum,
  isMemberDown,
  isMissedByLeader,
} from './evaluate-member.ts';
import { isConfirmedCause } from './observations.ts';
import { failsOnlyInAdmittedSidecar } from './policy-advice.ts';
import { isOwnError, isWarningOrCritical } from './ranking.ts';
import { estimateLoopDurationMs } from './restart-loops.ts';
import type { DiagnosedProblem } from './schema.ts';

export type ComparedMember = ChangeHistory['pods'][number] &
  PodState & {
    /**
     * A member is `blamed` if the diagnosis reports a fault in it, although it is still starting or could
     * not be read. It is `joining` if the diagnosis says only that it is not in the quorum yet. It is
     * `undecided` if it is stopping, or if nothing shows whether it works.
     */
    readonly state: 'working' | 'failing' | 'blamed' | 'joining' | 'undecided';
    /** True for a member of the voter list, and for every member if that list is unknown. */
    readonly isVoter: boolean;
    /** How long the pod has been unready. Null if it is ready or does not exist. */
    readonly unreadyMs: number | null;
    /** The longest time for which the server can have been restarting in a loop. Null if it is in none. */
    readonly loopMs: number | null;
    readonly hasServerExited: boolean;
    /** True if the pod crashes, or if a reported fault keeps it from starting. */
    readonly cannotStart: boolean;
    /** True if the running server has worked, so that neither its spec nor its configuration keeps it from joining. */
    readonly hasServerWorked: boolean;
    /** True if any run of the server has joined the ensemble in this pod. */
    readonly hasJoined: boolean;
    /** True if the running server has worked, or if the pod ran for a long time before it failed. */
    readonly hasWorked: boolean;
  };

export interface ChangeContext {
  readonly history: ChangeHistory;
  readonly members: readonly ComparedMember[];
  readonly cluster: ClusterState;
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
const SERVING_FAULT_CODES = ['pod-not-ready', 'sidecar-failing', 'data-server-down'];

export function classifyMembers(
  context: AnalysisContext,
  { pods, set }: ChangeHistory,
  causes: readonly DiagnosedProblem[],
): ComparedMember[] {
  const { members, voterList, restartLoops } = context;
  return members.map((member) => {
    const { name, phase, ready, restarts, details } = member;
    const pod = pods.find((one) => one.name === name);
    const ageMs = pod?.ageMs ?? null;
    const exists = phase !== 'Absent';
    const unreadyMs = ready === false ? details.unreadyMs : null;
    const loop = restartLoops?.get(name);
    const loopMs = loop === undefined ? null : estimateLoopDurationMs(loop);
    const own = causes.filter((cause) => cause.members.includes(name));
    const hasServerWorked = hasWorkedSinceStart(member, pod?.serverAgeMs ?? null);
    const state = determineState(member, context, own, pod?.serverAgeMs ?? details.unreadyMs);
    return {
      name,
      ageMs,
      serverAgeMs: pod?.serverAgeMs ?? null,
      uniqueFields: pod?.uniqueFields ?? [],
      revision: (exists ? pod?.revision : set?.updateRevision) ?? null,
      state,
      isVoter: voterList?.voters.includes(name) ?? true,
      exists,
      isDown: isMemberDown(member),
      mayVote:
        (isInQuorum(member) !== false && !isCrashLooping(member)) ||
        member.server?.state === 'serving' ||
        hasJustRejoined(member),
      unreadyMs,
      loopMs,
      hasServerExited: Boolean(findServerContainerState(member)?.lastExit),
      cannotStart: hasCrashed(member) || isStoppedByFault(member, own),
      hasStarted: details.containers.some((one) => one.isRunning || one.lastExit !== null),
      hasOwnFault: loop !== undefined || hasOwnFault(member, own, state),
      mayHoldOnlyCopy: mayHoldOnlyCopy(member, context),
      hasServerWorked,
      hasJoined:
        hasServerWorked ||
        isInQuorum(member) === true ||
        member.log?.state === 'joined' ||
        typeof member.sidecarState?.lastHealthyFrom === 'string',
      hasWorked:
        hasServerWorked ||
        (loopMs !== null && (ageMs ?? 0) - loopMs > RELATED_WITHIN_MS) ||
        (unreadyMs !== null &&
          restarts < CRASH_LOOP_RESTARTS &&
          (ageMs ?? 0) - unreadyMs > RELATED_WITHIN_MS),
    };
  });
}

/** The log is read after the pod's status and the sockets, so only it shows a server that has rejoined in the meantime. */
function hasJustRejoined(member: EvaluatedMember): boolean {
  const hasRestarted =
    findServerContainerState(member)?.isRunning === false && !isMemberDown(member);
  return hasRestarted && member.log?.state === 'joined' && member.log.match === null;
}

/** A server whose container runs may only be slow to open its ports. */
function isStoppedByFault(member: EvaluatedMember, causes: readonly DiagnosedProblem[]): boolean {
  const isStopped = isMemberDown(member) && !findServerContainerState(member)?.isRunning;
  return member.phase !== 'Absent' && isStopped && causes.some(namesFault);
}

function hasOwnFault(
  member: EvaluatedMember,
  causes: readonly DiagnosedProblem[],
  state: ComparedMember['state'],
): boolean {
  // Deleting such a pod does not replace it.
  if (member.details.isTerminating || causes.some(({ code }) => code === 'node-not-ready'))
    return false;
  const isDown = isMemberDown(member) || findServerContainerState(member)?.isRunning === false;
  return (
    (isDown && (hasCrashed(member) || state === 'failing')) ||
    isStoppedByFault(member, causes) ||
    causes.some((cause) => cause.code === 'hung' || isOwnError(cause, [member]))
  );
}

/** A data server can keep its writes only in memory, and can run beside a voter that has failed. */
function mayHoldOnlyCopy(member: EvaluatedMember, { members, profile }: AnalysisContext): boolean {
  const { containers } = member.details;
  const { handover } = getStopRequirements(profile);
  if (handover === 'never') return false;
  const server =
    containers.find(({ isDataServer }) => isDataServer) ??
    containers.find(({ role }) => role === 'server');
  if (!server?.isRunning || findFailedDataServer(containers) !== undefined) return false;
  // With several shards, another primary proves nothing unless it is known to be that of this member.
  const isGroupKnown = handover === 'always' || member.server?.replication?.group !== undefined;
  return getDataRole(member) === 'primary' || !isGroupKnown || !hasRunningPrimary(member, members);
}

function hasCrashed({ details }: EvaluatedMember): boolean {
  return details.containers.some(
    (one) => isContainerFailing(one) || (one.role === 'server' && one.lastExit !== null),
  );
}

/** Without a sidecar's history, a pod that was Ready after the start of its server counts as having worked. */
function hasWorkedSinceStart(member: EvaluatedMember, serverAgeMs: number | null): boolean {
  const { sidecarState, ready, details } = member;
  if (hasCrashed(member) || isMemberDown(member) || isInQuorum(member) !== false) return false;
  if (typeof sidecarState?.lastHealthyFrom === 'string') return true;
  const wasReady =
    ready === false && (serverAgeMs ?? 0) - details.unreadyMs > START_GRACE_MS.listening;
  return wasReady && sidecarState?.lastHealthyFrom === undefined;
}

function determineState(
  member: EvaluatedMember,
  context: AnalysisContext,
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
  if (SERVING_FAULT_CODES.some(hasCause) || context.restartLoops?.has(member.name))
    return 'failing';
  const inQuorum = isInQuorum(member);
  const isBlamed = causes.some(namesFault);
  if (inQuorum && !isMissedByLeader(member, context.members)) return 'working';
  // Any new pod can start before its name resolves, so that error alone is no evidence against a change.
  if (context.newPods?.has(member.name) && hasOnlyDnsErrors(causes)) return 'joining';
  if (inQuorum === null) return isBlamed && member.ready === false ? 'blamed' : 'undecided';
  if (hasCrashed(member) || (isMemberDown(member) && causes.some(isConfirmedCause)))
    return 'failing';
  const hasContact = hasCause('member-syncing') || member.server?.state === 'serving';
  if (!hasContact && serverAgeMs > chooseStartGraceMs(member)) return 'failing';
  // A pod that is old enough to be blamed for a fault is old enough to be compared.
  if (isBlamed) return 'blamed';
  return causes.some(isWarningOrCritical) ? 'joining' : 'undecided';
}

function hasOnlyDnsErrors(causes: readonly DiagnosedProblem[]): boolean {
  const faults = causes.filter(namesFault);
  return faults.length > 0 && faults.every(isDnsError);
}

/** Returns true if the problem is reported as a cause, and says more than that a member is out. */
function namesFault(cause: DiagnosedProblem): boolean {
  return isWarningOrCritical(cause) && !cause.follows && hasRole(cause.code, 'cause');
}

function chooseStartGraceMs(member: EvaluatedMember): number {
  const isDown = isMemberDown(member);
  const lacksPeerPort = member.report?.findings.some(({ code }) => code === 'peer-port-closed');
  if (lacksPeerPort && !isDown) return START_GRACE_MS.partlyListening;
  if (member.log?.match) return START_GRACE_MS.loggingErrors;
  return isDown ? START_GRACE_MS.notListening : START_GRACE_MS.listening;
}
