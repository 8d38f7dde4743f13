/** Describes the ensemble's state for `selectSteps`, which then fits the remedy of each cause to it. */

import { listRebuildSteps, RETURN_VOLUMES } from '../../../common/problems/rebuild.ts';
import { referToProcedure } from '../../../common/problems/remedy.ts';
import type { ClusterState, RollingUpdate } from '../../../common/problems/repair-state.ts';
import { selectSteps } from '../../../common/problems/select-steps.ts';
import { createStep, getEffect, type Steps } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { formatStatefulSetTarget, quoteShellArgument } from '../../../common/util/pure/shell.ts';
import type { ChangeHistory } from '../collect/change-history.ts';
import { getProblemDefinition, hasTrait } from '../problems/causes.ts';
import { lacksVolume } from './causes/event-causes.ts';
import { advisesChangingData } from './causes/volume-causes.ts';
import type { ComparedMember } from './change-members.ts';
import { assessCopies } from './copies.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  findLoggedSignature,
  findServerContainerState,
} from './evaluate-member.ts';
import type { DiagnosedProblem } from './schema.ts';

export function assessClusterState(
  context: AnalysisContext,
  set: ChangeHistory['set'],
  pods: readonly ComparedMember[],
): ClusterState {
  const { namespace = null, members, strategyPatch } = context;
  const [container] = members.flatMap((member) => findServerContainerState(member)?.name ?? []);
  const target = set && formatStatefulSetTarget({ name: set.name, namespace });
  // An operator or a GitOps tool would overwrite a change to the template.
  const mayEdit = (set?.owner?.kind ?? 'helm') === 'helm';
  return {
    ...assessCopies(context),
    pods,
    namespace,
    rollingUpdate: set && target ? describeRollingUpdate(set, target, strategyPatch) : null,
    template:
      target && mayEdit && container !== undefined
        ? { target, container: quoteShellArgument(container) }
        : null,
  };
}

function describeRollingUpdate(
  { pauseCommand, resumeCommand: patch, owner }: NonNullable<ChangeHistory['set']>,
  target: string,
  partitionCommand: string | undefined,
): RollingUpdate | null {
  if (pauseCommand === null || patch === undefined) return null;
  // Once RollingUpdate is restored, Kubernetes replaces the outdated pods without a quorum check, so `rollout` does that first.
  const resumeCommand = `quorum-probe rollout ${target} --pod-login && ${patch}`;
  return { pauseCommand, resumeCommand, partitionCommand, hasOwner: owner !== null };
}

/** Returns the cause with the steps that are possible and safe in the ensemble's present state. */
export function fitRemedy(
  cause: DiagnosedProblem,
  context: AnalysisContext,
  cluster: ClusterState,
): DiagnosedProblem {
  const { code, certainty } = cause;
  const members = context.members.filter(({ name }) => cause.members.includes(name));
  const [signature] = members.flatMap((member) => findLoggedSignature(member, code) ?? []);
  const startsNewPods = hasTrait(code, 'starts-new-pods');
  const withoutVolume = members.filter(lacksVolume).map(({ name }) => name);
  const needsVolume = startsNewPods && withoutVolume.length > 0 && cluster.quorum !== 'present';
  const steps = selectSteps(
    addVolumeHint(needsVolume ? limitNewVolumes(cause.steps, cluster, context) : cause.steps),
    {
      ...cluster,
      code,
      affected: needsVolume ? withoutVolume : cause.members,
      isSuspected: certainty === 'suspected',
      isSideUnknown: signature?.suspected === true,
      startsNewPods: startsNewPods || (signature !== undefined && !signature.symptom),
      confirmation:
        certainty === 'suspected' ? findConfirmation(cause, members, context) : undefined,
    },
  );
  return { ...cause, steps };
}

const VOLUME_RETURN_HINT =
  'The runbook section "Restoring a retained volume" has the commands (quorum-probe explain restoring-a-retained-volume).';

/** The step itself has no commands, because `diagnose` does not read the volumes, and only a person can choose among several. */
function addVolumeHint(steps: Steps): Steps {
  return steps.map((step) =>
    step.text === RETURN_VOLUMES.text
      ? { ...step, text: `${step.text} ${VOLUME_RETURN_HINT}` }
      : step,
  );
}

/** The usual steps give all waiting pods a volume at once, and each new volume is empty. */
function limitNewVolumes(
  usual: Steps,
  { intact, stopped, candidates, canStartEmpty }: ClusterState,
  { profile }: AnalysisContext,
): Steps {
  if (intact.length === 0) {
    // A pod that waits for an earlier one cannot be brought back.
    const pods = stopped.filter((name) => candidates.includes(name));
    const returned = pods.length === 0 ? '' : `bring back ${joinWithAnd(pods)}, and `;
    const text = `If the ensemble has held data before, first ${returned}give each claim its original volume or a restored one, because members with new volumes would start an empty ensemble.`;
    return [createStep('return-members', text, { pods }), ...usual];
  }
  const checks = usual.filter((step) => getEffect(step) === 'none');
  if (!canStartEmpty) {
    const text = `Give no member a new volume without a quorum, because an empty member may not replace a lost voter. If the volume is gone, ${referToProcedure(profile.advice.recoveryGuide)}.`;
    return [...listRebuildSteps({}), ...checks, RETURN_VOLUMES, createStep('follow-guide', text)];
  }
  return listRebuildSteps({ repair: [...checks, RETURN_VOLUMES, BIND_NEW_VOLUME] });
}

export const BIND_NEW_VOLUME = createStep(
  'discard-data',
  'Otherwise bind one new volume to the claim of {pod}, or recreate that claim under the same name with a storage class that works. Do not yet repair a class, a provisioner or a quota that would give the other pods new volumes too.',
);

/** Returns the check that must precede a risky remedy of a suspected cause, or undefined if the remedy needs none. */
function findConfirmation(
  cause: DiagnosedProblem,
  affected: readonly EvaluatedMember[],
  { profile }: AnalysisContext,
): string | undefined {
  const source = affected.find(({ log }) => log?.match?.signature.code === cause.code);
  if (source === undefined) return getProblemDefinition(cause.code).confirmation;
  // The remedy of a signature that is always suspected starts with its own confirmation.
  if (source.log?.match?.signature.suspected || !advisesChangingData(cause, profile))
    return undefined;
  return `Check with kubectl logs ${quoteShellArgument(source.name)} that the error still occurs and that the member has not rejoined.`;
}
