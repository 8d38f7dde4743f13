/** Finds the changes that separate the failing members from the working ones, whatever the fault is. */
import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { reverseDifference } from '../../collect/spec-differences.ts';
import { type ChangeContext, type ComparedMember, RELATED_WITHIN_MS } from '../change-members.ts';
import { createDiagnosedProblem } from '../evaluate-member.ts';
import { adviseConfigMapRestore, advisePodRestore, adviseRollback } from '../rollback-advice.ts';
import type { DiagnosedProblem } from '../schema.ts';

/** How a change relates in time to the failure of its members. */
type Timing =
  /** The members with the change fail, and others work without it. */
  | 'separates'
  /** The members have failed since they received the change, but no member works without it. */
  | 'coincides'
  /** The change coincides with the failure, but it is a rollback, which is usually a response to that failure. */
  | 'restores'
  /** The members have just received the change, and may still join. */
  | 'too-early'
  /** The members have worked as they are now. */
  | 'distant'
  /** Only the working members have the change. */
  | 'missed';

export interface Change {
  readonly problem: DiagnosedProblem;
  readonly timing: Timing;
  /** True if a server has joined the ensemble with the change. */
  readonly hasJoined: boolean;
}

/** Charts put the checksum of their Secret into an annotation, so that a new password replaces the pods. */
const SECRET_FIELD = /^[^ ]*(?:(?<!imagePull)secret|password)/i;
const SECRET_CAUTION = createStep(
  'configure',
  'If a password has changed, the new pods cannot log in to the old ones. In that case, first restore the previous password in its Secret, because a rollback does not restore it.',
);
const DOWNGRADE_CAUTION = createStep(
  'check',
  'If the new image has run, first check that the system supports a downgrade.',
);

/**
 * A member that works between its restarts counts as failing, unless a change separates it from members that
 * cannot start at all. Those have the graver fault, and the restarts may be an effect of it.
 */
export function findChanges(context: ChangeContext): Change[] {
  const members = context.members.map(
    (one): ComparedMember => (one.loopMs === null ? one : { ...one, state: 'working' }),
  );
  const graver = compareMembers({ ...context, members });
  const stopped = members.filter(({ cannotStart, loopMs }) => cannotStart && loopMs === null);
  const isSeparated = stopped.length > 0 && graver.some(({ timing }) => timing === 'separates');
  return isSeparated ? graver : compareMembers(context);
}

function compareMembers(context: ChangeContext): Change[] {
  const revisions = new Set(context.members.flatMap(({ revision }) => revision ?? []));
  // The pods that an operator creates without a StatefulSet have no revision.
  const shareTemplate =
    revisions.size === 1 || (revisions.size === 0 && context.history.set === null);
  return [
    ...[...revisions].flatMap((revision) => findRevisionChange(context, revision)),
    ...findMissedRevision(context),
    ...findConfigMapChanges(context),
    ...(shareTemplate ? findDifferingPods(context) : []),
  ];
}

function findRevisionChange(context: ChangeContext, revision: string): Change[] {
  const { history, members } = context;
  const changed = members.filter((one) => one.revision === revision);
  const others = members.filter((one) => one.revision !== revision && one.exists);
  const { ageMs = null } = history.revisions.find(({ name }) => name === revision) ?? {};
  const { failing, timing } = selectAffected(changed, others, ageMs, ({ hasWorked }) => hasWorked);
  const reference = others.find(isWorking) ?? others[0];
  const target =
    reference?.revision ?? history.revisions.find(({ name }) => name !== revision)?.name;
  if (failing.length === 0 || !target || !isNewer(context, revision, others)) return [];
  const { fields } =
    history.comparisons.find(({ from, to }) => from === target && to === revision) ?? {};
  // A restart creates a revision too, but a rollback would then change nothing.
  if (fields?.length === 0) return [];
  const unchanged = others.filter((one) => one.revision === target);
  const comparison =
    reference === undefined
      ? `The previous revision is ${target}.`
      : `${formatSubject(unchanged, unchanged.every(isWorking) ? 'work' : 'remain')} on ${target}.`;
  const hasNewImage = fields?.some((line) => /^containers\[[^\]]*\]\.image:/.test(line));
  const hasNewSecret = fields?.some((line) => SECRET_FIELD.test(line)) && reference !== undefined;
  const subject = formatSubject(failing, timing === 'too-early' ? 'start' : 'fail');
  const problem = createDiagnosedProblem({
    code: 'revision-changed',
    certainty: 'suspected',
    members: listNames(failing),
    headline: `${subject} on a new revision${summarizeFields(fields ?? [])}`,
    summary: `${subject} on the new revision ${revision}. ${comparison}`,
    cause: 'The pod template changed, and no working pod has the change.',
    evidence: fields ?? ['The fields are unknown, because the revisions were not read.'],
    steps: [
      ...(hasNewImage && reference === undefined ? [DOWNGRADE_CAUTION] : []),
      ...(hasNewSecret ? [SECRET_CAUTION] : []),
      ...adviseRollback(context, failing, target),
    ],
  });
  const restores = timing === 'coincides' && wasCreatedBefore(context, revision, target);
  const hasJoined = changed.some((one) => one.hasJoined || one.hasWorked);
  return [{ problem, timing: restores ? 'restores' : timing, hasJoined }];
}

/**
 * After a rollback, the StatefulSet controller reuses the earlier ControllerRevision and gives it the highest
 * number. Only its creation time then shows that it is older than the revision that it has replaced.
 */
function wasCreatedBefore({ history }: ChangeContext, revision: string, other: string): boolean {
  const [ageMs, otherAgeMs] = [revision, other].map(
    (one) => history.revisions.find(({ name }) => name === one)?.creationAgeMs,
  );
  return typeof ageMs === 'number' && typeof otherAgeMs === 'number' && ageMs > otherAgeMs;
}

/** A rollout can leave the last old pods behind, for example if it changes the peers' port or key. */
function findMissedRevision({ history, members }: ChangeContext): Change[] {
  const revision = history.set?.updateRevision;
  const working = members.filter(isWorking);
  const failing = members.filter(isFailingOrBlamed);
  const previous = failing[0]?.revision;
  if (!revision || !previous || previous === revision || working.length === 0) return [];
  const isSeparated =
    working.every((one) => one.revision === revision) &&
    failing.every((one) => one.revision === previous);
  const { fields } =
    history.comparisons.find(({ from, to }) => from === previous && to === revision) ?? {};
  // A pod whose revision is the newer one is stuck after a rollback, which is a change of its own.
  const isStuck = isNewer({ history, members }, previous, working);
  if (!isSeparated || isStuck || fields === undefined || fields.length === 0) return [];
  const problem = createDiagnosedProblem({
    code: 'revision-changed',
    certainty: 'suspected',
    members: listNames(failing),
    headline: `${formatSubject(failing, 'lack')} the revision of the working pods${summarizeFields(fields)}`,
    summary: `${formatSubject(failing, 'fail')} on the old revision ${previous}. ${formatSubject(working, 'work')} on ${revision}.`,
    cause: 'The pod template changed, and only the working pods have the change.',
    steps: [
      createStep(
        'restart',
        `Check whether all members must agree on a changed field. If so, replace ${joinWithAnd(listNames(failing))}, and restart no other member.`,
      ),
    ],
    evidence: fields,
  });
  return [{ problem, timing: 'missed', hasJoined: true }];
}

/** After a rollback, a stuck pod keeps a revision that is neither the current nor the updated one. */
function isNewer(
  { history: { set }, members }: Pick<ChangeContext, 'history' | 'members'>,
  revision: string,
  others: readonly ComparedMember[],
): boolean {
  if (revision === set?.updateRevision) return true;
  // A revision is named after its StatefulSet, and the pods of two StatefulSets always differ.
  const prefix = revision.replace(/[^-]*$/, '');
  if (others.some((other) => other.revision?.replace(/[^-]*$/, '') !== prefix)) return false;
  return (
    revision !== set?.currentRevision &&
    members
      .filter((one) => one.revision === revision)
      .every(({ ageMs }) => ageMs !== null && others.every((other) => (other.ageMs ?? 0) > ageMs))
  );
}

function findConfigMapChanges(context: ChangeContext): Change[] {
  return context.history.configMaps.flatMap((map) => {
    const users = context.members.filter(
      ({ name, serverAgeMs }) => map.pods.includes(name) && serverAgeMs !== null,
    );
    const changed = users.filter(({ serverAgeMs }) => (serverAgeMs ?? 0) <= map.ageMs);
    const others = users.filter((one) => !changed.includes(one));
    const { failing, timing } = selectAffected(
      // A restart gives the new content also to a server whose pod was already failing.
      changed.filter((one) => isWorking(one) || !wasUnreadyBefore(one, map.ageMs)),
      others,
      map.ageMs,
      ({ unreadyMs, serverAgeMs, hasServerWorked }) =>
        hasServerWorked ||
        (unreadyMs !== null && (serverAgeMs ?? 0) - unreadyMs > RELATED_WITHIN_MS),
    );
    if (failing.length === 0) return [];
    const headline = `ConfigMap ${map.name} changed before ${joinWithAnd(listNames(failing))} started`;
    const problem = createDiagnosedProblem({
      code: 'configmap-changed',
      certainty: 'suspected',
      members: listNames(failing),
      headline,
      summary: `${headline}${others.length === 0 ? '' : `, and after ${joinWithAnd(listNames(others))} started`}.`,
      cause: `The new content of the ConfigMap ${timing === 'separates' ? 'is the likely' : 'may be the'} cause, because no working server has started with it.`,
      evidence: [`configmap/${map.name}: last written ${formatAge(map.ageMs)} ago`],
      steps: adviseConfigMapRestore(context, failing, map),
    });
    const hasJoined = timing === 'distant' || changed.some((one) => one.hasServerWorked);
    return { problem, timing, hasJoined };
  });
}

/** Reports a pod that differs from all others, if it is the only one that fails, or the only one that starts. */
function findDifferingPods(context: ChangeContext): Change[] {
  const unhealthy = context.members.filter((one) => !isWorking(one));
  const [odd, ...more] =
    unhealthy.length === 1 ? unhealthy : context.members.filter((one) => !one.cannotStart);
  if (odd === undefined || more.length > 0 || odd.uniqueFields.length === 0) return [];
  const failing = unhealthy.length === 1 ? unhealthy : unhealthy.filter((one) => one !== odd);
  if (failing.some(({ state }) => state === 'undecided')) return [];
  const fails = failing.every(isFailingOrBlamed);
  const fields = failing.includes(odd) ? odd.uniqueFields : odd.uniqueFields.map(reverseDifference);
  const reference = failing.includes(odd) ? 'the working pods' : odd.name;
  const problem = createDiagnosedProblem({
    code: 'pod-spec-differs',
    certainty: 'suspected',
    members: listNames(failing),
    headline: `${formatSubject(failing, 'differ')} from ${reference}${summarizeFields(fields)}`,
    summary: `${formatSubject(failing, fails ? 'fail' : 'start')} with a spec that differs from that of ${reference}, although the template is the same.`,
    cause: 'A person, an operator or an admission controller has changed a pod.',
    evidence: fields,
    steps: advisePodRestore(context, failing),
  });
  return [{ problem, timing: fails ? 'separates' : 'too-early', hasJoined: false }];
}

/**
 * Returns the members that a change may explain. A member that works with the change, or that fails
 * without it, is evidence against it. If no member works, only the timing can link the change to the
 * failure, and a running member may fail merely because it has no quorum.
 */
function selectAffected(
  changed: readonly ComparedMember[],
  others: readonly ComparedMember[],
  changeAgeMs: number | null,
  hasWorkedWithChange: (member: ComparedMember) => boolean,
): { readonly failing: readonly ComparedMember[]; readonly timing: Timing } {
  const none = { failing: [], timing: 'distant' } as const;
  if (changed.some(isWorking)) return none;
  const failing = changed.filter(isFailingOrBlamed);
  const recent = failing.filter((one) => !hasWorkedWithChange(one));
  if (others.some(mayWork)) {
    if (others.some(isFailing)) return none;
    if (recent.length > 0) return { failing: recent, timing: 'separates' };
    if (failing.length > 0) return { failing, timing: 'distant' };
    return { failing: changed.filter(({ state }) => state === 'joining'), timing: 'too-early' };
  }
  if (failsWithoutChange(changed, others, changeAgeMs)) return none;
  const soonAfter = recent.filter(({ unreadyMs, loopMs, ageMs }) => {
    const sinceMs = changeAgeMs ?? ageMs;
    return sinceMs !== null && sinceMs - Math.max(unreadyMs ?? 0, loopMs ?? 0) <= RELATED_WITHIN_MS;
  });
  // A server that still runs without the change, beside pods that cannot start with it, is a comparison too.
  const isSeparated =
    others.length > 0 && soonAfter.every(({ cannotStart, exists }) => cannotStart || !exists);
  return { failing: soonAfter, timing: isSeparated ? 'separates' : 'coincides' };
}

/** Returns true if the members without the change show that the outage has another cause. */
function failsWithoutChange(
  changed: readonly ComparedMember[],
  others: readonly ComparedMember[],
  changeAgeMs: number | null,
): boolean {
  if (others.some(({ isDown }) => isDown)) return true;
  // If a majority of the voters lacks the change, those voters could form a quorum by themselves, so the
  // change does not explain their failure. This test also works if no pod's readiness dates the outage.
  const voters = [...changed, ...others].filter(({ isVoter }) => isVoter);
  const failing = voters.filter((one) => others.includes(one) && isFailing(one));
  if (failing.length > voters.length / 2) return true;
  return others.length > 0 && others.every((one) => wasUnreadyBefore(one, changeAgeMs));
}

function wasUnreadyBefore({ unreadyMs }: ComparedMember, changeAgeMs: number | null): boolean {
  return unreadyMs !== null && changeAgeMs !== null && unreadyMs > changeAgeMs;
}

function summarizeFields([first, ...more]: readonly string[]): string {
  if (first === undefined) return '';
  const path = first.replace(/^containers\[[^\]]*\]\./, '').split(': ', 1)[0];
  return ` (changed: ${path}${more.length === 0 ? '' : ` and ${more.length} more`})`;
}

function formatAge(ageMs: number): string {
  const minutes = Math.max(1, Math.round(ageMs / 60_000));
  return minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}

function formatSubject(members: readonly ComparedMember[], verb: string): string {
  return `${joinWithAnd(listNames(members))} ${verb}${members.length === 1 ? 's' : ''}`;
}

function listNames(members: readonly ComparedMember[]): string[] {
  return members.map(({ name }) => name);
}

function isWorking({ state }: ComparedMember): boolean {
  return state === 'working';
}

/** A ready pod that could not be read is still a better reference than the timing alone. */
function mayWork(member: ComparedMember): boolean {
  const { mayVote, unreadyMs, loopMs } = member;
  return isWorking(member) || (mayVote && unreadyMs === null && loopMs === null);
}

function isFailingOrBlamed(member: ComparedMember): boolean {
  return isFailing(member) || member.state === 'blamed';
}

function isFailing({ state }: ComparedMember): boolean {
  return state === 'failing';
}
