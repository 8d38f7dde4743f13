import { UsageError } from '../../../common/input/usage-error.ts';
import { compareNames } from '../../../common/model/member-names.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../../common/util/pure/shell.ts';
import { getObjects, type Kubectl, type KubectlGetFailure } from '../../kubectl/kubectl.ts';
import {
  type ConfigMapObject,
  type PodObject,
  parseConfigMaps,
  parsePodSetSizes,
  parsePods,
  parseStatefulSetObjects,
  type StatefulSetObject,
} from '../../kubectl/objects.ts';
import { getOwningStatefulSet, listConfigMapNames } from '../../kubectl/pods.ts';
import {
  findOperatorResource,
  isPodOutdated,
  listMembersWithoutPod,
} from '../../kubectl/stateful-set.ts';
import { selectUsedConfigMaps } from '../../kubectl/used-config-maps.ts';
import { type DiagnoseTarget, formatTarget } from '../request.ts';
import type { EnsembleSize } from './collection.ts';

export interface ConfiguredPodSpec {
  readonly spec: PodObject['spec'];
  readonly configMaps: readonly ConfigMapObject[];
}

/** The Kubernetes objects that make up an ensemble. */
export interface EnsembleKubernetesObjects {
  readonly namespace: string | null;
  /**
   * The StatefulSet that owns the pods. Null if there is not exactly one, or if RBAC forbids
   * reading it.
   */
  readonly set: StatefulSetObject | null;
  readonly size: EnsembleSize;
  /** The names of all members in ordinal order, including members whose pod is missing. */
  readonly names: readonly string[];
  /** The existing pods whose ordinal is outside the StatefulSet's `replicas`. */
  readonly surplus: readonly string[];
  readonly pods: readonly PodObject[];
  /** The readable ConfigMaps that the pods mount or take environment variables from. */
  readonly configMaps: readonly ConfigMapObject[];
  /** The template that replaces the outdated pods. It is missing if there are none, or if one of its ConfigMaps cannot be read. */
  readonly pendingTemplate?: ConfiguredPodSpec;
  readonly gaps: readonly string[];
}

/**
 * The maximum number of pods that can be inspected at once. The limit exists because each pod takes
 * several kubectl calls.
 */
const MAX_MEMBERS = 64;

/**
 * Finds the pods, StatefulSet and ConfigMaps of the ensemble that the command line selects. Rejects
 * with a UsageError if the pods cannot be listed.
 */
export async function fetchEnsembleKubernetesObjects(
  kubectl: Kubectl,
  target: DiagnoseTarget,
): Promise<EnsembleKubernetesObjects> {
  const found = await findMembers(kubectl, target);
  const { names, namespace } = found;
  if (names.length === 0 && found.set !== null) {
    const set = `statefulset/${found.set.metadata.name}`;
    const resource = findOperatorResource(found.set);
    const how = resource
      ? `in ${resource}`
      : `with kubectl scale ${quoteShellArgument(set)} --replicas=N${formatNamespaceFlag(namespace)}`;
    throw new UsageError(
      `no pods found for ${set}, because it is scaled to 0 replicas; restore the previous number ${how}`,
    );
  }
  if (names.length === 0) {
    const where = namespace === null ? '' : ` in namespace ${namespace}`;
    throw new UsageError(
      `no pods found for ${formatTarget(target)}${where}; check with kubectl get pods`,
    );
  }
  if (names.length > MAX_MEMBERS) {
    throw new UsageError(
      `${formatTarget(target)} has too many pods; at most ${MAX_MEMBERS} are supported, so select a single ensemble`,
    );
  }
  return await addConfigMaps(kubectl, found);
}

async function addConfigMaps(
  kubectl: Kubectl,
  found: FoundMembers,
): Promise<EnsembleKubernetesObjects> {
  const { set, pods } = found;
  const spec = set && pods.some((pod) => isPodOutdated(pod, set)) ? set.spec.template?.spec : null;
  const inUse = listPodSpecs(found).flatMap(listConfigMapNames);
  const names = [...new Set([...inUse, ...(spec ? listConfigMapNames({ spec }) : [])])];
  const { objects, failure } =
    names.length === 0
      ? { objects: [], failure: null }
      : await getObjects(
          kubectl,
          ['configmaps', ...names, '--show-managed-fields'],
          parseConfigMaps,
        );
  // A ConfigMap that does not exist may be optional, or may have been pruned after its name had changed.
  const isTemplateKnown = spec && (failure === null || failure.why === 'not-found');
  return {
    ...found,
    configMaps: objects.filter(({ metadata }) => inUse.includes(metadata.name)),
    ...(isTemplateKnown && {
      pendingTemplate: { spec, configMaps: selectUsedConfigMaps(spec, objects) },
    }),
    gaps: [
      ...found.gaps,
      ...(failure === null ? [] : [`configmaps cannot be read: ${failure.reason}`]),
    ],
  };
}

/**
 * Adds the members whose pod exists although the StatefulSet's selector does not list it. The
 * controller releases a pod that loses one of these labels, but its server keeps running and voting.
 */
export async function addReleasedPods(
  kubectl: Kubectl,
  located: EnsembleKubernetesObjects,
): Promise<EnsembleKubernetesObjects> {
  const missing = listMembersWithoutPod(located);
  if (missing.length === 0) return located;
  // kubectl prints the pods that exist even if it fails because of the others.
  const { objects } = await getObjects(kubectl, ['pods', ...missing], parsePods);
  const found = objects.filter(({ metadata }) => missing.includes(metadata.name));
  return { ...located, pods: [...located.pods, ...found] };
}

/** Returns the pods, or the StatefulSet's pod template if no pod has been created. */
export function listPodSpecs({
  pods,
  set,
}: Pick<EnsembleKubernetesObjects, 'pods' | 'set'>): readonly Pick<PodObject, 'spec'>[] {
  const spec = set?.spec.template?.spec;
  return pods.length === 0 && spec ? [{ spec }] : pods;
}

type FoundMembers = Omit<EnsembleKubernetesObjects, 'configMaps'>;

/**
 * Finds the existing and expected pods of the ensemble. The owning StatefulSet is read even if the
 * user selected individual pods, because its `replicas` shows which pods are missing.
 */
async function findMembers(kubectl: Kubectl, target: DiagnoseTarget): Promise<FoundMembers> {
  const named =
    target.kind === 'statefulset'
      ? null
      : await getPods(kubectl, target, buildPodArguments(target));
  const owners = named === null ? [] : [...new Set(named.map(getOwningStatefulSet))];
  const owner = target.kind === 'statefulset' ? target.name : owners.length === 1 && owners[0];
  if (!owner) return listStandalonePods(named ?? [], await getSizeFromOwner(kubectl, named ?? []));
  const { objects, failure } = await getObjects(
    kubectl,
    ['statefulset', owner],
    parseStatefulSetObjects,
  );
  const [set] = objects;
  if (named === null && failure !== null && failure.why !== 'forbidden') {
    throw createLookupError(target, failure);
  }
  const getOwnedPods = async (): Promise<PodObject[]> => {
    const labels = Object.entries(set?.spec.selector?.matchLabels ?? {});
    const selector = labels.map((pair) => pair.join('=')).join(',');
    const all = await getPods(kubectl, target, selector === '' ? [] : ['-l', selector]);
    return all.filter((pod) => getOwningStatefulSet(pod) === owner);
  };
  if (set !== undefined) return listStatefulSetMembers(set, await getOwnedPods());
  const reason = 'the StatefulSet cannot be read';
  return {
    ...listStandalonePods(named ?? (await getOwnedPods()), { kind: 'unknown', reason }),
    gaps: [
      `the StatefulSet cannot be read: ${failure?.reason ?? 'the response is not a valid StatefulSet'}`,
    ],
  };
}

function buildPodArguments(
  target: Exclude<DiagnoseTarget, { kind: 'statefulset' }>,
): readonly string[] {
  return target.kind === 'selector' ? ['-l', target.selector] : target.names;
}

function listStatefulSetMembers(set: StatefulSetObject, pods: readonly PodObject[]): FoundMembers {
  const { metadata, spec } = set;
  const members = spec.replicas ?? 1;
  const first = spec.ordinals?.start ?? 0;
  const names = Array.from({ length: Math.min(members, MAX_MEMBERS + 1) }, (_, at) =>
    [metadata.name, first + at].join('-'),
  );
  // Pods beyond `replicas` are included as members, because a pod that awaits deletion after a
  // scale-down still votes and can even be the leader.
  const surplus = listPodNames(pods).filter((name) => !names.includes(name));
  const source = surplus.length === 0 ? 'replicas' : 'pods';
  return {
    namespace: metadata.namespace ?? null,
    set,
    size: {
      kind: 'known',
      members: members + surplus.length,
      by: `${source} of statefulset/${metadata.name}`,
    },
    names: [...names, ...surplus],
    surplus,
    pods,
    gaps: [],
  };
}

function listPodNames(pods: readonly PodObject[]): string[] {
  return pods.map(({ metadata }) => metadata.name).sort(compareNames);
}

function listStandalonePods(pods: readonly PodObject[], size: EnsembleSize): FoundMembers {
  return {
    namespace: pods[0]?.metadata.namespace ?? null,
    set: null,
    size,
    names: listPodNames(pods),
    surplus: [],
    pods,
    gaps: [],
  };
}

/**
 * Reads the ensemble size from an operator's resource that owns and lists the pods, such as a
 * StrimziPodSet.
 */
async function getSizeFromOwner(
  kubectl: Kubectl,
  pods: readonly PodObject[],
): Promise<EnsembleSize> {
  const owners = pods.map(({ metadata }) => {
    const owner = metadata.ownerReferences?.find(({ controller }) => controller === true);
    return owner === undefined ? '' : `${owner.kind.toLowerCase()}/${owner.name}`;
  });
  const [owner = ''] = owners;
  const isListed = owner.includes('podset/') && owners.every((one) => one === owner);
  const { objects } = isListed
    ? await getObjects(kubectl, owner.split('/'), parsePodSetSizes)
    : { objects: [] };
  const [members] = objects;
  return members === undefined
    ? { kind: 'unknown', reason: 'these pods do not belong to a single StatefulSet' }
    : { kind: 'known', members, by: `pods of ${owner}` };
}

async function getPods(
  kubectl: Kubectl,
  target: DiagnoseTarget,
  which: readonly string[],
): Promise<PodObject[]> {
  const { objects, failure } = await getObjects(kubectl, ['pods', ...which], parsePods);
  if (failure !== null) throw createLookupError(target, failure);
  return objects;
}

function createLookupError(target: DiagnoseTarget, { why, reason }: KubectlGetFailure): UsageError {
  if (why === 'no-kubectl') {
    return new UsageError(`${reason}; install kubectl, or put it on the PATH`);
  }
  if (why === 'unauthenticated') {
    return new UsageError(
      `kubectl cannot log in to the cluster: ${reason}; renew the credentials or install the credential plugin, and check with kubectl auth whoami`,
    );
  }
  const advice =
    LOOKUP_ADVICE[why] ?? 'check that kubectl get pods works with the same --context and -n';
  return new UsageError(`cannot get ${formatTarget(target)}: ${reason}; ${advice}`);
}

const LOOKUP_ADVICE: Partial<Record<KubectlGetFailure['why'], string>> = {
  forbidden: 'request the RBAC permissions to get and list pods',
  'not-found': 'check the name with kubectl get statefulsets,pods, and set -n NAMESPACE',
  timeout: 'run kubectl get pods to check the connection and to complete any interactive login',
};
