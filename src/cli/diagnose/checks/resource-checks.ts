import { createStep } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import {
  formatNamespaceFlag,
  formatStatefulSetTarget,
  quoteShellArgument,
} from '../../../common/util/pure/shell.ts';
import { resolvePodCount } from '../../kubectl/disruption-budget.ts';
import { formatFieldManagerFlag } from '../../kubectl/field-manager.ts';
import type { ContainerObject } from '../../kubectl/objects.ts';
import { isQuorumProbeContainer } from '../../kubectl/pods.ts';
import {
  findOperatorResource,
  hasParallelPodManagement,
  isPodOutdated,
  requiresManualPodReplacement,
  usesOnDeleteStrategy,
} from '../../kubectl/stateful-set.ts';
import type { ClusterResources } from '../collect/cluster-resources.ts';
import type { CollectedEnsembleData, KubernetesResourceProblem } from '../collect/collection.ts';
import { collectOrReportGap } from '../collect/gaps.ts';
import { summarizePodStatus } from '../collect/pod-details.ts';
import { KEEP_RUNNING_MEMBERS, listCauseSteps } from '../problems/cause-remedies.ts';
import { checkDisruptionBudget } from './budget-checks.ts';
import { checkConfiguredNames } from './configured-names.ts';
import { checkStrictMtls } from './mtls-checks.ts';
import { createResourceFinding } from './resource-finding.ts';
import {
  checkClientService,
  checkPublishedMembers,
  checkPublishNotReadyAddresses,
  checkServiceExists,
  listClientServices,
} from './service-checks.ts';

/** The checks for misconfigured Kubernetes objects, in the order in which problems are reported. */
const CHECKS: readonly ((resources: ClusterResources) => KubernetesResourceProblem | null)[] = [
  checkParallelPodManagement,
  checkMaxUnavailable,
  checkServiceExists,
  checkPublishNotReadyAddresses,
  checkPublishedMembers,
  checkClientService,
  checkStrictMtls,
  checkConfiguredNames,
  checkClaims,
  checkDisruptionBudget,
  checkOutdatedPods,
];

/** The checks that show whether a restarted member could rejoin. A rollout repeats only these. */
const REJOIN_CHECKS: typeof CHECKS = [
  checkServiceExists,
  checkPublishedMembers,
  checkStrictMtls,
  checkConfiguredNames,
];

/** Checks the StatefulSet, Services, ConfigMaps and PodDisruptionBudgets for settings that endanger the quorum. */
export async function addResourceChecks(
  collection: CollectedEnsembleData,
  resources: ClusterResources,
): Promise<CollectedEnsembleData> {
  const gaps = [...collection.gaps];
  const reportGap = (message: string) => gaps.push(message);
  const problems = await Promise.all(
    (resources.scope === 'all' ? CHECKS : REJOIN_CHECKS).map((check) =>
      collectOrReportGap(reportGap, `the Kubernetes objects (${check.name})`, null, () =>
        check(resources),
      ),
    ),
  );
  return {
    ...collection,
    surroundings: problems.filter((problem) => problem !== null),
    clientServices: listClientServices(resources),
    gaps,
  };
}

/**
 * From Kubernetes 1.37, a rollout of a Parallel StatefulSet deletes all unavailable old pods at
 * once.
 */
const FIRST_MINOR_THAT_DELETES_ALL = 37;

/** A probe of the port or of `/livez` passes without a quorum. */
function mayDependOnQuorum(probe: ContainerObject['readinessProbe']): boolean {
  return Boolean(probe && !probe['tcpSocket'] && !probe.httpGet?.path?.startsWith('/livez'));
}

function checkParallelPodManagement({
  set,
  pods,
  minor,
}: ClusterResources): KubernetesResourceProblem | null {
  // Native sidecars are listed among the init containers.
  const isGated = pods.some(({ spec: { containers, initContainers } }) =>
    [...(initContainers ?? []), ...containers].some(
      (one) => isQuorumProbeContainer(one) && mayDependOnQuorum(one.readinessProbe),
    ),
  );
  if (
    set === null ||
    !isGated ||
    !hasParallelPodManagement(set) ||
    requiresManualPodReplacement(set)
  )
    return null;
  const { name } = set.metadata;
  const target = formatStatefulSetTarget(set.metadata);
  const resource = findOperatorResource(set);
  const steps = listCauseSteps('parallel-gated-set', {
    NAME:
      quoteShellArgument(name) +
      formatNamespaceFlag(set.metadata.namespace) +
      formatFieldManagerFlag(set),
    TARGET: target,
  });
  const viaOperator = createStep(
    'configure',
    `Set the update strategy OnDelete in ${resource}, because its operator would undo a change to the StatefulSet.`,
  );
  const deletesAll = minor !== null && minor >= FIRST_MINOR_THAT_DELETES_ALL;
  return createResourceFinding({
    code: 'parallel-gated-set',
    severity: deletesAll ? 'critical' : 'warning',
    headline: `the next rollout of ${name} can cause a quorum loss`,
    summary: `StatefulSet ${name} has podManagementPolicy: Parallel, and the readiness of its pods depends on the quorum.`,
    evidence: [
      `statefulset/${name}: podManagementPolicy: Parallel`,
      `Kubernetes 1.${minor ?? '?'}`,
    ],
    cause: deletesAll
      ? 'During a rolling update of a Parallel StatefulSet, this Kubernetes version deletes all unavailable old pods at once.'
      : 'During a rolling update of a Parallel StatefulSet, the controller deletes a healthy member while another one is outside the quorum. From Kubernetes 1.37, the controller deletes all unavailable members at once.',
    steps: [
      ...(resource ? steps.with(0, viaOperator) : steps),
      createStep('note', 'See deploy/OPERATIONS.md#parallel-sets.'),
    ],
  });
}

function checkMaxUnavailable({ set }: ClusterResources): KubernetesResourceProblem | null {
  const maxUnavailable = set?.spec.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  const count = resolvePodCount(maxUnavailable, set?.spec.replicas ?? 1, Math.floor);
  if (set === null || count <= 1 || requiresManualPodReplacement(set)) return null;
  const { name } = set.metadata;
  return createResourceFinding({
    code: 'roll-out-takes-several',
    headline: `a rollout of ${name} may stop ${count} members at once`,
    evidence: [
      `statefulset/${name}: updateStrategy.rollingUpdate.maxUnavailable: ${maxUnavailable}`,
    ],
    cause: 'The ensemble can lose its quorum if several members are down at the same time.',
    steps: listCauseSteps('roll-out-takes-several'),
  });
}

function checkClaims({ terminatingClaims }: ClusterResources): KubernetesResourceProblem | null {
  if (!terminatingClaims?.length) return null;
  return createResourceFinding({
    code: 'claim-being-deleted',
    headline: `a replaced pod loses its volume, because the deletion of ${joinWithAnd(terminatingClaims)} is pending`,
    evidence: terminatingClaims.map((name) => `persistentvolumeclaim/${name}: Terminating`),
    cause: 'Kubernetes keeps a deleted claim only while a pod uses it.',
    steps: listCauseSteps('claim-being-deleted'),
  });
}

function checkOutdatedPods({ set, pods }: ClusterResources): KubernetesResourceProblem | null {
  if (!set?.status?.updateRevision) return null;
  const outdated = pods.filter((pod) => isPodOutdated(pod, set));
  if (outdated.length === 0) return null;
  const names = joinWithAnd(outdated.map(({ metadata }) => metadata.name));
  const target = formatStatefulSetTarget(set.metadata);
  const isManual = usesOnDeleteStrategy(set);
  const isUpdatedPodUnready = pods.some(
    (pod) => !outdated.includes(pod) && summarizePodStatus(pod).ready === false,
  );
  const nextStep = isManual
    ? createStep(
        'restart',
        'Replace these pods, because the next drain would otherwise start a revision that nobody has tried.',
        { commands: [`quorum-probe rollout ${target}`] },
      )
    : createStep('check', `Follow the update with kubectl rollout status ${target}.`);
  return createResourceFinding({
    code: 'pods-outdated',
    severity: 'info',
    headline: `the current template of ${target} is not in effect in ${names}`,
    evidence: [`${target}: updateRevision: ${set.status.updateRevision}`],
    cause: isManual
      ? 'With updateStrategy OnDelete, Kubernetes replaces no pod after a change.'
      : 'A rolling update is in progress, waits for an unready pod, or is held by a partition.',
    steps: isUpdatedPodUnready
      ? listCauseSteps('pods-outdated')
      : [{ ...nextStep, requires: ['quorum'] }, KEEP_RUNNING_MEMBERS],
  });
}
