import * as z from 'zod';
import { parseCount } from '../../../common/util/pure/numbers.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import type { Kubectl } from '../../kubectl/kubectl.ts';
import type { ContainerObject, PodObject, StatefulSetObject } from '../../kubectl/objects.ts';
import { NAMED_FILE_PREFIX, POD_LOGIN_FOLDER } from '../../kubectl/pod-login.ts';
import {
  computeUsageMilliUnits,
  formatMilliUnits,
  NODE_RESOURCES,
} from '../../kubectl/pod-resources.ts';
import {
  CONTAINER_NAME,
  isQuorumProbeContainer,
  listLongRunningContainers,
} from '../../kubectl/pods.ts';
import { findSidecarPolicy } from '../../kubectl/sidecar-policy.ts';
import { REVISION_LABEL, requiresManualPodReplacement } from '../../kubectl/stateful-set.ts';
import type { CollectedEnsembleData, PodFailureDetails } from './collection.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';

/** Finds a sidecar that a pod has although the template of its StatefulSet lacks it. */
export function findAdmittedSidecar(
  pod: PodObject,
  set: StatefulSetObject | null,
): PodFailureDetails['admittedSidecar'] {
  const spec = set?.spec.template?.spec;
  const sidecar = findSidecar(pod);
  if (!set || !spec || findSidecar({ spec }) || !sidecar) return undefined;
  const expected = parseCount(
    sidecar.env?.find(({ name }) => name === 'QUORUM_PROBE_REPLICAS')?.value ?? '',
  );
  const replicas = set.spec.replicas ?? 1;
  const unusedSecrets = listUnusedSecrets(pod, sidecar);
  const { currentRevision, updateRevision } = set.status ?? {};
  return {
    statefulSet: set.metadata.name,
    isConfirmed: pod.metadata.labels?.[REVISION_LABEL] === updateRevision,
    isRollingUpdatePending:
      !requiresManualPodReplacement(set) && currentRevision !== updateRevision,
    ...(expected !== null &&
      expected !== replicas && { sizes: { sidecar: expected, statefulSet: replicas } }),
    ...(unusedSecrets.length > 0 && { unusedSecrets }),
  };
}

function findSidecar(pod: Pick<PodObject, 'spec'>): ContainerObject | undefined {
  return listLongRunningContainers(pod).find(({ name }) => name === CONTAINER_NAME);
}

const namedSourceSchema = z.object({
  secret: z.object({
    items: z.tuple([z.object({ path: z.string().startsWith(NAMED_FILE_PREFIX) })]),
  }),
});

function listUnusedSecrets({ spec }: PodObject, sidecar: ContainerObject): string[] {
  const mount = sidecar.volumeMounts?.find(({ mountPath }) => mountPath === POD_LOGIN_FOLDER);
  const login = spec.volumes?.find(({ name }) => name === mount?.name);
  if (login === undefined) return [];
  const used = listSecretNames([
    spec.containers,
    spec.initContainers,
    spec.volumes?.filter((one) => one !== login),
  ]);
  const derived = login.projected?.sources?.filter(
    (source) => !namedSourceSchema.safeParse(source).success,
  );
  return [...new Set(listSecretNames(derived))]
    .filter((name) => !used.includes(name))
    .map((name) => sanitizeLine(name));
}

/** Lists the Secrets that the variables and volumes in a part of a pod's spec refer to. */
function listSecretNames(value: unknown, parentKey = ''): string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, child]: [string, unknown]) => {
    const isName = key === 'secretName' || (key === 'name' && parentKey.startsWith('secret'));
    return isName && typeof child === 'string' ? [child] : listSecretNames(child, key);
  });
}

/** Says how much the sidecar adds to the requests of a pod without a node. Returns undefined if it adds nothing. */
export function measureSidecarRequests(
  { spec }: PodObject,
  pods: readonly PodObject[],
): PodFailureDetails['sidecarRequests'] {
  if (spec.nodeName) return undefined;
  const isOther = (container: ContainerObject) => !isQuorumProbeContainer(container);
  const withoutSidecar = {
    ...spec,
    containers: spec.containers.filter(isOther),
    initContainers: spec.initContainers?.filter(isOther),
  };
  const requests = NODE_RESOURCES.flatMap((resource) => {
    const total = computeUsageMilliUnits(spec, resource);
    const rest = computeUsageMilliUnits(withoutSidecar, resource);
    const isOnlyGrowth = pods
      .filter((other) => other.spec.nodeName)
      .map((other) => computeUsageMilliUnits(other.spec, resource))
      .some((scheduled) => rest <= scheduled && scheduled < total);
    const amount = formatMilliUnits(resource, total - rest);
    return total > rest ? { resource, amount, isOnlyGrowth } : [];
  });
  return requests.length > 0 ? requests : undefined;
}

/** Returns undefined if no admission policy can add the sidecar. */
export async function fetchSidecarPolicy(
  kubectl: Kubectl,
  { set }: EnsembleKubernetesObjects,
): Promise<CollectedEnsembleData['sidecarPolicy']> {
  const policy = set && (await findSidecarPolicy(kubectl, set));
  if (!policy) return undefined;
  return { statefulSet: set.metadata.name, name: policy.name, isFound: policy.isConfirmed };
}
