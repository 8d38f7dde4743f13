/** Lists what `kubectl describe` and `kubectl logs` would show about a member whose failure is unexplained. */

import type { ContainerState } from '../collect/collection.ts';
import { hasRole } from '../problems/causes.ts';
import { findNewestWarning } from './causes/event-causes.ts';
import { describeContainerState, findBlockingContainer } from './containers.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  findServerContainerState,
  isFailing,
  isMemberDown,
} from './evaluate-member.ts';
import { isWarningOrCritical } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

/** Returns true if the first problem only restates that a member fails. */
export function isCauseUnknown(causes: readonly DiagnosedProblem[]): boolean {
  const first = causes.find(isWarningOrCritical);
  return first === undefined || hasRole(first.code, 'state', 'symptom');
}

/** Returns the raw facts about a failing member, unless a confirmed cause explains its failure. */
export function listObservations(
  member: EvaluatedMember,
  { members, hasQuorum }: AnalysisContext,
  causes: readonly DiagnosedProblem[],
): string[] {
  if (!isFailing(member, members) || causes.every((cause) => !isWarningOrCritical(cause)))
    return [];
  const confirmed = causes.filter(isConfirmedCause);
  // Without a quorum, a running member fails because of the others.
  const isBystander = !hasQuorum && !isMemberDown(member) && confirmed.length > 0;
  if (isBystander || confirmed.some((cause) => cause.members.includes(member.name))) return [];
  const blocker = findBlockingContainer(member.details.containers);
  const server = findServerContainerState(member);
  const event = findNewestWarning(member);
  const before = blocker === undefined ? [] : describeContainer(blocker, blocker.logTail);
  const after = [
    ...(member.server?.state === 'not-serving' ? [`status | ${member.server.reason}`] : []),
    ...(event === null ? [] : [`event ${event}`]),
    ...labelLogLines(member.log?.tail ?? member.log?.unrecognized ?? member.log?.match?.lines),
  ];
  const hasNormalState = server === undefined || (server.isRunning && server.lastExit === null);
  // The table of the pods already shows the phase.
  if (hasNormalState && before.length + after.length === 0) return [];
  return [...before, ...(server ? describeContainer(server) : [describePod(member)]), ...after];
}

export function isConfirmedCause({
  code,
  severity,
  certainty,
  follows,
}: DiagnosedProblem): boolean {
  return severity === 'critical' && certainty === 'confirmed' && !follows && hasRole(code, 'cause');
}

function describePod({ phase, node }: EvaluatedMember): string {
  if (phase === 'Absent') return 'the pod does not exist';
  return `the pod is ${phase}${node === null ? ' and has no node' : ''}`;
}

function describeContainer(container: ContainerState, logTail?: readonly string[]): string[] {
  // The message of a back-off repeats its reason.
  const waiting = container.reason === 'CrashLoopBackOff' ? '' : container.message;
  const message = container.lastExit?.message ?? waiting;
  return [
    `${describeContainerState(container)}${message === '' ? '' : `: ${message}`}`,
    ...labelLogLines(logTail),
  ];
}

function labelLogLines(lines: readonly string[] = []): string[] {
  return lines.map((line) => `log | ${line}`);
}
