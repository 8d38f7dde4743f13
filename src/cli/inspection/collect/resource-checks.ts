import { formatRemedy } from '../../../model/cause-remedies.ts';
import type { Profile } from '../../../model/profile.ts';
import { quoteShellArgument } from '../../../model/shell.ts';
import { joinWithAnd } from '../../../util/terminal.ts';
import { listTerminatingClaims } from '../../kubernetes/claims.ts';
import { resolvePodCount } from '../../kubernetes/disruption-budget.ts';
import { formatFieldManagerFlag } from '../../kubernetes/field-manager.ts';
import { DEFAULT_KUBECTL_LIMITS, getObjects, type Kubectl } from '../../kubernetes/kubectl.ts';
import { hasIstioProxy } from '../../kubernetes/mesh-redirection.ts';
import {
  type ContainerObject,
  parseDisruptionBudgets,
  parseEndpointSlices,
  parsePeerAuthentications,
  parseServices,
} from '../../kubernetes/objects.ts';
import { isQuorumProbeContainer } from '../../kubernetes/pods.ts';
import {
  findOperatorResource,
  hasParallelPodManagement,
  isPodOutdated,
  requiresManualPodReplacement,
  usesOnDeleteStrategy,
} from '../../kubernetes/stateful-set.ts';
import { checkDisruptionBudget } from './budget-checks.ts';
import { type ClusterResources, createResourceFinding } from './cluster-resources.ts';
import type { ClientService, KubernetesResourceProblem } from './collection.ts';
import { checkConfiguredNames } from './configured-names.ts';
import { collectOrReportGap } from './gaps.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';
import { checkStrictMtls } from './mtls-checks.ts';
import { summarizePodStatus } from './pod-details.ts';
import {
  checkClientService,
  checkPublishedMembers,
  checkPublishNotReadyAddresses,
  checkServiceExists,
  listClientServices,
  listPublishedAddresses,
  listPublishedNames,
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

interface ResourceCheckResults {
  /** The problems that were found. */
  readonly surroundings: readonly KubernetesResourceProblem[];
  readonly clientServices: readonly ClientService[];
  /** The DNS names of the published pods, by pod name. */
  readonly dnsNames: ReadonlyMap<string, string>;
  readonly publishedAddresses: readonly string[];
  /** The kinds of objects that `REJOIN_CHECKS` need, but that could not be read. */
  readonly unreadKinds: readonly string[];
  /** An error message for each kind of object that could not be read. */
  readonly gaps: readonly string[];
}

/**
 * Checks the StatefulSet, Services, ConfigMaps and PodDisruptionBudgets for settings that endanger
 * the quorum. `countVoters` resolves to the number of voters, if it is known.
 */
export async function findKubernetesMisconfigurations(
  kubectl: Kubectl,
  located: EnsembleKubernetesObjects,
  profile: Profile,
  countVoters: () => Promise<number | null>,
  scope: 'all' | 'rejoin',
): Promise<ResourceCheckResults> {
  const checksAll = scope === 'all';
  const unreadKinds: string[] = [];
  const gaps: string[] = [];
  const reportGap = (message: string) => gaps.push(message);
  const get = <T>(kind: string, read: (objects: readonly unknown[]) => T[]) =>
    collectOrReportGap(reportGap, kind, null, async () => {
      const { objects, failure } = await getObjects(kubectl, [kind], read);
      if (failure === null) return objects;
      if (failure.why === 'no-such-kind') return null;
      reportGap(`${kind} cannot be read: ${failure.reason}`);
      unreadKinds.push(kind);
      return null;
    });
  // A Role for one namespace cannot read the mesh-wide policy.
  const getPeerAuthentications = async () => {
    const kind = 'peerauthentications';
    const all = await getObjects(kubectl, [kind, '--all-namespaces'], parsePeerAuthentications);
    return all.failure === null ? all.objects : await get(kind, parsePeerAuthentications);
  };
  const [terminatingClaims, services, slices, budgets, policies, minor] = await Promise.all([
    checksAll ? listTerminatingClaims(kubectl, located.pods) : [],
    get('services', parseServices),
    get('endpointslices', parseEndpointSlices),
    checksAll ? get('poddisruptionbudgets', parseDisruptionBudgets) : null,
    located.pods.some(hasIstioProxy) ? getPeerAuthentications() : null,
    checksAll
      ? collectOrReportGap(reportGap, 'the Kubernetes version', null, () =>
          getKubernetesMinorVersion(kubectl),
        )
      : null,
  ]);
  if (terminatingClaims === null) reportGap('persistentvolumeclaims cannot be read');
  const resources = {
    ...located,
    profile,
    voters: await collectOrReportGap(reportGap, 'the number of voters', null, countVoters),
    services,
    slices,
    budgets,
    policies,
    terminatingClaims,
    minor,
  };
  const problems = await Promise.all(
    (checksAll ? CHECKS : REJOIN_CHECKS).map((check) =>
      collectOrReportGap(reportGap, `the Kubernetes objects (${check.name})`, null, () =>
        check(resources),
      ),
    ),
  );
  return {
    surroundings: problems.filter((problem) => problem !== null),
    clientServices: listClientServices(resources),
    dnsNames: listPublishedNames(resources),
    publishedAddresses: listPublishedAddresses(resources),
    unreadKinds: unreadKinds
      .filter((kind) => kind !== 'poddisruptionbudgets')
      .sort((a, b) => a.localeCompare(b)),
    gaps,
  };
}

/**
 * Returns the API server's minor version, or null if it is unknown. A suffix that some providers
 * add, as in `37+`, is ignored.
 */
async function getKubernetesMinorVersion(kubectl: Kubectl): Promise<number | null> {
  const { out } = await kubectl.run(['get', '--raw', '/version'], DEFAULT_KUBECTL_LIMITS);
  const [, minor] = /"minor":\s*"(\d+)/.exec(out.toString()) ?? [];
  return minor === undefined ? null : Number(minor);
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
  const target = `statefulset/${quoteShellArgument(name)}`;
  const resource = findOperatorResource(set);
  const remedy = resource
    ? `Set the update strategy OnDelete in ${resource}, because its operator would undo a change to the StatefulSet. Then replace the pods with quorum-probe rollout ${target}.`
    : formatRemedy('parallel-gated-set', {
        NAME: quoteShellArgument(name) + formatFieldManagerFlag(set),
        TARGET: target,
      });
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
    remedy: `${remedy} See deploy/OPERATIONS.md#parallel-sets.`,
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
    remedy: formatRemedy('roll-out-takes-several'),
  });
}

function checkClaims({ terminatingClaims }: ClusterResources): KubernetesResourceProblem | null {
  if (!terminatingClaims?.length) return null;
  return createResourceFinding({
    code: 'claim-being-deleted',
    headline: `a replaced pod loses its volume, because the deletion of ${joinWithAnd(terminatingClaims)} is pending`,
    evidence: terminatingClaims.map((name) => `persistentvolumeclaim/${name}: Terminating`),
    cause: 'Kubernetes keeps a deleted claim only while a pod uses it.',
    remedy: formatRemedy('claim-being-deleted'),
  });
}

export const KEEP_OUTDATED_PODS_ADVICE = formatRemedy('pods-outdated');

function checkOutdatedPods({ set, pods }: ClusterResources): KubernetesResourceProblem | null {
  if (!set?.status?.updateRevision) return null;
  const outdated = pods.filter((pod) => isPodOutdated(pod, set));
  if (outdated.length === 0) return null;
  const names = joinWithAnd(outdated.map(({ metadata }) => metadata.name));
  const target = `statefulset/${set.metadata.name}`;
  const isManual = usesOnDeleteStrategy(set);
  const isUpdatedPodUnready = pods.some(
    (pod) => !outdated.includes(pod) && summarizePodStatus(pod).ready === false,
  );
  const nextStep = isManual
    ? `Run quorum-probe rollout ${quoteShellArgument(target)}, because the next drain would otherwise start a revision that nobody has tried.`
    : `Follow the update with kubectl rollout status ${quoteShellArgument(target)}.`;
  return createResourceFinding({
    code: 'pods-outdated',
    severity: 'info',
    headline: `the current template of ${target} is not in effect in ${names}`,
    evidence: [`${target}: updateRevision: ${set.status.updateRevision}`],
    cause: isManual
      ? 'With updateStrategy OnDelete, Kubernetes replaces no pod after a change.'
      : 'A rolling update is in progress, waits for an unready pod, or is held by a partition.',
    remedy: isUpdatedPodUnready ? KEEP_OUTDATED_PODS_ADVICE : nextStep,
  });
}
