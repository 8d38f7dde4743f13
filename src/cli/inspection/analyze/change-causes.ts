/** Finds the changes that separate the failing members from the working ones, whatever the fault is. */
import { joinWithAnd } from '../../../util/terminal.ts';
import { type ChangeContext, type ComparedMember, RELATED_WITHIN_MS } from './change-members.ts';
import { createDiagnosedProblem } from './evaluate-member.ts';
import { adviseConfigMapRestore, advisePodRestore, adviseRollback } from './rollback-advice.ts';
import type { DiagnosedProblem } from './schema.ts';

export function findChanges(context: ChangeContext): DiagnosedProblem[] {
  const revisions = new Set(context.members.flatMap(({ revision }) => revision ?? []));
  // The pods that an operator creates without a StatefulSet have no revision.
  const shareTemplate =
    revisions.size === 1 || (revisions.size === 0 && context.history.set === null);
  return [
    ...[...revisions].flatMap((revision) => findRevisionChange(context, revision)),
    ...findConfigMapChanges(context),
    ...(shareTemplate ? findDifferingPod(context) : []),
  ];
}

function findRevisionChange(context: ChangeContext, revision: string): DiagnosedProblem[] {
  const { history, members } = context;
  const changed = members.filter((one) => one.revision === revision);
  const others = members.filter((one) => one.revision !== revision && one.exists);
  const { ageMs = null } = history.revisions.find(({ name }) => name === revision) ?? {};
  const failing = selectAffected(changed, others, ageMs).filter(({ hasWorked }) => !hasWorked);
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
  const advice = adviseRollback(context, failing, target);
  const hasNewImage = fields?.some((line) => /^containers\[[^\]]*\]\.image:/.test(line));
  const caution =
    hasNewImage && reference === undefined
      ? 'If the new image has run, first check that the system supports a downgrade. '
      : '';
  return [
    createDiagnosedProblem({
      code: 'revision-changed',
      certainty: 'suspected',
      members: listNames(failing),
      headline: `${formatSubject(failing, 'fail')} on a new revision${summarizeFields(fields ?? [])}`,
      summary: `${formatSubject(failing, 'fail')} on the new revision ${revision}. ${comparison}`,
      cause: others.some(mayWork)
        ? 'The pod template changed, and no working pod has the change.'
        : 'The change is suspected only because the failure began soon after it.',
      evidence: fields ?? ['The fields are unknown, because the revisions were not read.'],
      ...advice,
      remedy: caution + advice.remedy,
    }),
  ];
}

/** After a rollback, a stuck pod keeps a revision that is neither the current nor the updated one. */
function isNewer(
  { history: { set }, members }: ChangeContext,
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

function findConfigMapChanges(context: ChangeContext): DiagnosedProblem[] {
  return context.history.configMaps.flatMap((map) => {
    const users = context.members.filter(
      ({ name, serverAgeMs }) => map.pods.includes(name) && serverAgeMs !== null,
    );
    const changed = users.filter(({ serverAgeMs }) => (serverAgeMs ?? 0) <= map.ageMs);
    const others = users.filter((one) => !changed.includes(one));
    const failing = selectAffected(changed, others, map.ageMs).filter(
      ({ unreadyMs, serverAgeMs }) =>
        // The failure must have begun after the change, and soon after the server read it.
        unreadyMs === null ||
        (unreadyMs <= map.ageMs && (serverAgeMs ?? 0) - unreadyMs <= RELATED_WITHIN_MS),
    );
    if (failing.length === 0) return [];
    const headline = `ConfigMap ${map.name} changed before ${joinWithAnd(listNames(failing))} started`;
    return createDiagnosedProblem({
      code: 'configmap-changed',
      certainty: 'suspected',
      members: listNames(failing),
      headline,
      summary: `${headline}${others.length === 0 ? '' : `, and after ${joinWithAnd(listNames(others))} started`}.`,
      cause:
        'The new content of the ConfigMap is the likely cause, because no working server has started with it.',
      evidence: [`configmap/${map.name}: last written ${formatAge(map.ageMs)} ago`],
      ...adviseConfigMapRestore(context, failing, map),
    });
  });
}

function findDifferingPod(context: ChangeContext): DiagnosedProblem[] {
  const [member, ...more] = context.members.filter((one) => !isWorking(one));
  if (member?.state !== 'failing' || more.length > 0 || member.uniqueFields.length === 0) return [];
  return [
    createDiagnosedProblem({
      code: 'pod-spec-differs',
      certainty: 'suspected',
      members: [member.name],
      headline: `${member.name} differs from the working pods${summarizeFields(member.uniqueFields)}`,
      summary: `${member.name} fails, and its spec differs in fields on which all working pods agree.`,
      cause: 'A person, an operator or an admission controller has changed this pod.',
      evidence: member.uniqueFields,
      ...advisePodRestore(context, [member]),
    }),
  ];
}

/**
 * Returns the failing members that a change may explain. A member that works with the change, or
 * that fails without it, is evidence against it. If no member works, only the timing can link the
 * change to the failure, and a running member may fail merely because it has no quorum.
 */
function selectAffected(
  changed: readonly ComparedMember[],
  others: readonly ComparedMember[],
  changeAgeMs: number | null,
): ComparedMember[] {
  if (changed.some(isWorking)) return [];
  const failing = changed.filter(isFailing);
  if (others.some(mayWork)) return others.some(isFailing) ? [] : failing;
  if (others.some(({ isDown }) => isDown)) return [];
  return failing.filter(({ unreadyMs, ageMs }) => {
    const sinceMs = changeAgeMs ?? ageMs;
    return sinceMs !== null && sinceMs - (unreadyMs ?? 0) <= RELATED_WITHIN_MS;
  });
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
  return isWorking(member) || (member.mayVote && member.unreadyMs === null);
}

function isFailing({ state }: ComparedMember): boolean {
  return state === 'failing';
}
