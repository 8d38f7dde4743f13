/**
 * A member without data can form a quorum with one that is behind. A member that was stopped at that time may then
 * have the only copy of some writes, and it takes the leader's data as soon as it starts.
 */
import { createStep } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import type { ChangeHistory } from '../collect/change-history.ts';
import { lacksVolume } from './causes/event-causes.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  isCrashLooping,
  isMemberDown,
} from './evaluate-member.ts';
import { mayDiscardWrites } from './ranking.ts';
import { MAX_BACK_OFF_MS } from './restart-loops.ts';
import type { DiagnosedProblem } from './schema.ts';

/** How far apart an installation creates its claims, and what each pod can add with OrderedReady. */
const INSTALLATION_MS = { together: 30_000, perOrderedPod: 120_000 };
/** How long a readiness probe may take to notice a failure. */
const DETECTION_MS = 60_000;
/** How long before a pod's creation, or before now if there is no pod, an earlier pod may have failed. */
const EARLIER_POD_MS = 3_600_000;

/** Puts the backup of such members before the plan, because any repair may let them start. */
export function protectLastCopies(
  causes: readonly DiagnosedProblem[],
  context: AnalysisContext,
  claims: ChangeHistory['claims'] = [],
): readonly DiagnosedProblem[] {
  const [first, ...others] = causes;
  const atRisk = context.members
    .filter((member) => (isMemberDown(member) || isCrashLooping(member)) && !lacksVolume(member))
    .map((member) => ({ name: member.name, newer: listNewerClaims(member, context, claims) }))
    .filter(({ newer }) => newer.length > 0);
  // The remedy for writes that a repair would discard starts with its own backup.
  if (first === undefined || atRisk.length === 0 || mayDiscardWrites(first)) return causes;
  const pods = atRisk.map(({ name }) => name);
  const replaced = joinWithAnd([...new Set(atRisk.flatMap(({ newer }) => newer))]);
  const text = `Back up the volume of ${joinWithAnd(pods)} before you repair anything. The volume claim of ${replaced} is new, so a stopped member may have the only copy of some writes, and its start would discard them.`;
  return [{ ...first, steps: [createStep('back-up', text, { pods }), ...first.steps] }, ...others];
}

/** Lists the other members with a claim that may have been created after this member had failed. */
function listNewerClaims(
  member: EvaluatedMember,
  { members, isParallel }: AnalysisContext,
  claims: NonNullable<ChangeHistory['claims']>,
): string[] {
  const listAges = (name: string) =>
    claims.flatMap(({ pod, ageMs }) => (pod === name ? ageMs : []));
  const ownAgeMs = Math.max(0, ...listAges(member.name));
  const failureAgeMs = estimateFailureAgeMs(member);
  return members.flatMap((other, index) => {
    const laterPods = isParallel ? 0 : Math.max(0, index - members.indexOf(member));
    const installedAgeMs =
      ownAgeMs - INSTALLATION_MS.together - laterPods * INSTALLATION_MS.perOrderedPod;
    const isNewer = (ageMs: number) => ageMs < Math.min(installedAgeMs, failureAgeMs);
    return other !== member && listAges(other.name).some(isNewer) ? other.name : [];
  });
}

/** Returns the longest time for which the member can have been failing. Each restart can reset its readiness. */
function estimateFailureAgeMs({
  details: { ageMs = 0, unreadyMs },
  restarts,
}: EvaluatedMember): number {
  const inThisPodMs = unreadyMs + restarts * MAX_BACK_OFF_MS + DETECTION_MS;
  return inThisPodMs < ageMs ? inThisPodMs : ageMs + EARLIER_POD_MS;
}
