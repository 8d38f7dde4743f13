/** Makes a change reach the failing pods, and keeps it from restarting the members that the repair relies on. */
import { joinWithAnd } from '../util/pure/lists.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../util/pure/shell.ts';
import { backUpIntactMembers } from './rebuild.ts';
import {
  type ClusterState,
  needsAnotherMember,
  type PodState,
  type RepairState,
  risksLastCopy,
} from './repair-state.ts';
import { createStep, getEffect, hasAction, type Step, type Steps } from './steps.ts';

/** Follows a fix to the pod template, because the StatefulSet controller does not replace an unready pod. */
export const REPLACE_PODS = createStep(
  'replace-pods',
  'After a change to the template, delete the failing pods one at a time, lowest ordinal first, and wait until each has rejoined.',
);

const RESTART_FOR_SETTING = createStep('replace-pods', 'Then restart the failing pods.');
const READ_AT_STARTUP = createStep('note', 'The server reads its settings only at startup.');

export function formatPodDeletion(pod: string, namespace: string | null): string {
  return `kubectl delete pod ${quoteShellArgument(pod)}${formatNamespaceFlag(namespace)}`;
}

/** Lets a restart follow the last change that the server reads only at startup. */
export function addMissingRestart(steps: Steps): Steps {
  const last = steps.findLastIndex((step) =>
    hasAction([step], 'change-template', 'change-setting'),
  );
  const change = steps[last];
  if (change === undefined || steps.slice(last).some((step) => getEffect(step) === 'restart'))
    return steps;
  const next = steps.findIndex(({ action }, index) => index > last && action !== 'note');
  const restart =
    change.action === 'change-template' ? [REPLACE_PODS] : [RESTART_FOR_SETTING, READ_AT_STARTUP];
  return steps.toSpliced(next < 0 ? steps.length : next, 0, ...restart);
}

/** Names the pods of each restart, and gives the command for those that may be deleted. */
export function namePodsToRestart(steps: Steps, state: RepairState): Step[] {
  return steps.flatMap((step, index) => {
    const names = step.pods ?? (step.action === 'replace-pods' ? state.affected : []);
    const pods = state.pods.filter(({ name }) => names.includes(name));
    if (getEffect(step) !== 'restart' || step.commands !== undefined || pods.length === 0)
      return step;
    if (step.action === 'replace-pods') {
      // A step with pods of its own comes from a comparison that has already weighed the evidence.
      const isGuess = state.isSuspected && step.pods === undefined;
      return replacePods(pods, state, isGuess, steps.slice(0, index));
    }
    // The copies have already decided whether the member of a rebuild may start without data, unless that
    // decision only assumes a quorum.
    const isDecided = step.requires?.includes('other-copy') && state.quorum !== 'unknown';
    const deletable = isDecided ? pods.filter(isIdle) : selectDeletable(pods, state);
    const commands = deletable.map(({ name }) => formatPodDeletion(name, state.namespace));
    return deletable.length === pods.length ? { ...step, commands } : step;
  });
}

function replacePods(
  failing: readonly PodState[],
  state: RepairState,
  isGuess: boolean,
  earlier: Steps,
): Step[] {
  const pods = failing.filter(({ exists }) => exists);
  const replace = (text: string, acted: readonly PodState[], commands: string[] = []): Step =>
    createStep('replace-pods', text, { pods: listNames(acted), commands });
  if (pods.length === 0) return [replace('The controller then creates the missing pod.', [])];
  const faulty = isGuess ? pods.filter(({ hasOwnFault }) => hasOwnFault) : pods;
  if (faulty.length === 0) {
    const text = `If you have changed a setting of ${joinNames(pods)}, restart one such pod at a time. Restart a member that is in the quorum only while all other members are in it too.`;
    return [replace(text, [])];
  }
  const deletable = selectDeletable(faulty, state);
  if (deletable.length === 0) {
    // A new container reads its Secrets and ConfigMaps again, and keeps the pod's emptyDir.
    const isRestartEnough = hasAction(earlier, 'change-setting') && faulty.every(isIdle);
    const restart = `If the data is on an emptyDir, restart only the server's container in ${joinNames(faulty)}, which keeps that data.`;
    return [
      replace(describeKeptPods(faulty, state), []),
      ...(isRestartEnough ? [createStep('note', restart)] : []),
    ];
  }
  const needsBackup =
    !hasAction(earlier, 'back-up') && risksLastCopy(state) && state.intact.length > 0;
  const text =
    deletable.length === pods.length
      ? `Then delete ${joinNames(deletable)}, and restart no other member.`
      : `Then delete only ${joinNames(deletable)}, and restart no other member. Run diagnose again afterwards.`;
  const commands = deletable.map(({ name }) => formatPodDeletion(name, state.namespace));
  return [...(needsBackup ? [backUpIntactMembers(state)] : []), replace(text, deletable, commands)];
}

function isIdle({ exists, mayVote, mayHoldOnlyCopy }: PodState): boolean {
  return exists && !mayVote && !mayHoldOnlyCopy;
}

/** Returns the pods that may be deleted now. At most one of them starts without data. */
export function selectDeletable(
  pods: readonly PodState[],
  state: ClusterState,
): readonly PodState[] {
  const idle = pods.filter(isIdle);
  if (!risksLastCopy(state)) {
    const startsEmpty = ({ name }: PodState): boolean =>
      !state.hasPersistentVolumes || state.withoutData.includes(name);
    return idle.filter((pod) => !startsEmpty(pod) || pod === idle.find(startsEmpty));
  }
  // A pod that has run is emptied only beside one that has the data, and only if the system then copies that data.
  if (state.intact.length === 0 || !state.canStartEmpty)
    return idle.filter(({ hasStarted }) => !hasStarted).slice(0, 1);
  const empty = idle.filter(({ name }) => !state.intact.includes(name));
  return needsAnotherMember(state, listNames(empty)) ? empty.slice(0, 1) : [];
}

function describeKeptPods(pods: readonly PodState[], { quorum }: ClusterState): string {
  const withData = pods.filter(({ mayVote, mayHoldOnlyCopy }) => mayHoldOnlyCopy || !mayVote);
  if (withData.length > 0)
    return `Do not delete ${joinNames(withData)} before you have a backup, because a deleted pod could take the only copy of its data with it.`;
  return quorum === 'lost'
    ? `Keep ${joinNames(pods)} for now, because the next quorum may need every running voter. Run diagnose again after a minute.`
    : `Then delete ${joinNames(pods)}${pods.length > 1 ? ', one pod at a time' : ''}. Because such a pod may still vote, do so only while all other members are in the quorum.`;
}

const RESUME_UPDATES =
  'When diagnose reports a healthy ensemble, replace the outdated pods with quorum-probe rollout, and then restore the update strategy.';

/** Puts OnDelete before a change that a rolling update would carry to running members, and its reversal last. */
export function guardTemplateChange(steps: Steps, state: RepairState): Steps {
  const { rollingUpdate } = state;
  const at = steps.findIndex((step) => hasAction([step], 'change-template', 'change-setting'));
  const change = steps[at];
  if (change === undefined || rollingUpdate === null) return steps;
  const isTemplate = hasAction(steps, 'change-template');
  // The patch that sets a partition would end OnDelete, which makes that patch unnecessary.
  const partition = steps.findIndex(({ action }) => action === 'set-partition');
  const surround = (pause: Step, resume: Step): Steps => [
    ...(partition < 0 ? steps.toSpliced(at, 0, pause) : steps.with(partition, pause)),
    resume,
  ];
  if (rollingUpdate === 'unknown') {
    const text =
      'Before you change the pod template, set updateStrategy to OnDelete, so that no working member is restarted.';
    return isTemplate
      ? surround(createStep('pause-updates', text), createStep('resume-updates', RESUME_UPDATES))
      : steps;
  }
  const { pauseCommand, resumeCommand, hasOwner } = rollingUpdate;
  const replaced = change.pods ?? listReplacedMembers(steps, state);
  // A setting that is known to be outside the template has an empty list of pods.
  if (
    replaced.length === 0 &&
    !(risksLastCopy(state) && (isTemplate || change.pods === undefined))
  ) {
    return isTemplate && change.pods === undefined && !hasAction(steps, 'set-partition')
      ? steps.toSpliced(at, 0, ...listPartitionSteps(state))
      : steps;
  }
  const harm =
    replaced.length > 0 ? `restart ${joinWithAnd(replaced)}` : 'start several members without data';
  const text = `Before you change the pod template, set updateStrategy to OnDelete${hasOwner ? ', also in its source' : ''}, because a rolling update could ${harm}.`;
  return surround(
    createStep('pause-updates', text, { commands: [pauseCommand] }),
    createStep('resume-updates', RESUME_UPDATES, { commands: [resumeCommand] }),
  );
}

/** Returns the step without which a deleted pod can return with the old template, if the StatefulSet needs it. */
export function listPartitionSteps({ rollingUpdate }: ClusterState): Step[] {
  const command = rollingUpdate === 'unknown' ? undefined : rollingUpdate?.partitionCommand;
  const text = 'Set a partition, so that a deleted pod gets the corrected template.';
  return command === undefined ? [] : [createStep('set-partition', text, { commands: [command] })];
}

/**
 * Lists the running members that a rolling update could restart before the failing ones are back. The controller
 * starts with the highest ordinal, so it waits at the failing pods if those are the last ones.
 */
function listReplacedMembers(steps: Steps, { pods, affected, quorum }: RepairState): string[] {
  const deleted = steps.flatMap((step) =>
    getEffect(step) === 'restart' && step.commands?.length ? (step.pods ?? []) : [],
  );
  const isKept = ({ name, exists, isDown, mayHoldOnlyCopy }: PodState): boolean =>
    exists && (!isDown || mayHoldOnlyCopy) && !deleted.includes(name);
  const firstFailing = pods.findIndex(({ name }) => affected.includes(name));
  const waitsAtFailingPods =
    quorum === 'present' &&
    firstFailing >= 0 &&
    !steps.some((step) => getEffect(step) === 'discards-data' || step.action === 'back-up') &&
    pods.every((pod, index) => isKept(pod) === index < firstFailing);
  return waitsAtFailingPods ? [] : listNames(pods.filter(isKept));
}

function listNames(pods: readonly PodState[]): string[] {
  return pods.map(({ name }) => name);
}

function joinNames(pods: readonly PodState[]): string {
  return joinWithAnd(listNames(pods));
}
