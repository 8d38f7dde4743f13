import { Problem } from '../../../config/problem.ts';
import { type GetFailure, getObjects, type Kubectl } from '../../../kubernetes/kubectl.ts';
import {
  type ConfigMapObject,
  configMapsIn,
  type PodObject,
  podListsIn,
  podsIn,
  type StatefulSetObject,
  statefulSetsIn,
} from '../../../kubernetes/objects.ts';
import { type Target, targetText } from '../arguments.ts';
import type { KnownSize } from './collection.ts';
import { configMapsOf, ownerOf } from './pods.ts';

/** The members of an ensemble as Kubernetes knows them. */
export interface Located {
  readonly namespace: string | null;
  /** The one StatefulSet that owns them; `null` where there is none, several, or no right to read it. */
  readonly set: StatefulSetObject | null;
  readonly size: KnownSize;
  /** All members, in their order, those without a pod included. */
  readonly names: readonly string[];
  readonly pods: readonly PodObject[];
  /** Those that the pods mount or read variables from, as far as the rights go. */
  readonly configMaps: readonly ConfigMapObject[];
  readonly gaps: readonly string[];
}

/** Members above this are not asked: each costs several calls. */
const MOST_MEMBERS = 64;

/** Finds all members of a target's ensemble. Rejects with a Problem where nothing can be judged without them. */
export async function locate(kubectl: Kubectl, target: Target): Promise<Located> {
  const found = await find(kubectl, target);
  const { names, pods, namespace } = found;
  if (names.length === 0) {
    const where = namespace === null ? '' : ` in namespace ${namespace}`;
    throw new Problem(`${targetText(target)} has no pod${where}; see kubectl get pods`);
  }
  if (names.length > MOST_MEMBERS) {
    throw new Problem(
      `${targetText(target)} has ${names.length} pods; at most ${MOST_MEMBERS} are asked: name one ensemble`,
    );
  }
  const maps = [...new Set(pods.flatMap(configMapsOf))];
  if (maps.length === 0) return { ...found, configMaps: [] };
  const { objects, failure } = await getObjects(kubectl, ['configmaps', ...maps], configMapsIn);
  const gaps = failure === null ? [] : [`configmaps cannot be read: ${failure.reason}`];
  return { ...found, configMaps: objects, gaps: [...found.gaps, ...gaps] };
}

type Found = Omit<Located, 'configMaps'>;

/** By their StatefulSet, which says how many members there should be, also where pods were named. */
async function find(kubectl: Kubectl, target: Target): Promise<Found> {
  const named =
    target.kind === 'statefulset' ? null : await podsBy(kubectl, target, wordsOf(target));
  const owners = named === null ? [] : [...new Set(named.map(ownerOf))];
  const owner = target.kind === 'statefulset' ? target.name : owners.length === 1 && owners[0];
  if (!owner) return withoutSet(named ?? [], await sizeByOwner(kubectl, named ?? []));
  const { objects, failure } = await getObjects(kubectl, ['statefulset', owner], statefulSetsIn);
  const [set] = objects;
  if (named === null && failure !== null && failure.why !== 'forbidden') {
    throw fatal(target, failure);
  }
  const ownPods = async (): Promise<PodObject[]> => {
    const labels = Object.entries(set?.spec.selector?.matchLabels ?? {});
    const selector = labels.map((pair) => pair.join('=')).join(',');
    const all = await podsBy(kubectl, target, selector === '' ? [] : ['-l', selector]);
    return all.filter((pod) => ownerOf(pod) === owner);
  };
  if (set !== undefined) return ofSet(set, await ownPods());
  const reason = 'no right to read the StatefulSet';
  return {
    ...withoutSet(named ?? (await ownPods()), { kind: 'unknown', reason }),
    gaps: [`the StatefulSet cannot be read: ${failure?.reason ?? 'its answer is not understood'}`],
  };
}

function wordsOf(target: Exclude<Target, { kind: 'statefulset' }>): readonly string[] {
  return target.kind === 'selector' ? ['-l', target.selector] : target.names;
}

function ofSet(set: StatefulSetObject, pods: readonly PodObject[]): Found {
  const { metadata, spec } = set;
  const members = spec.replicas ?? 1;
  const first = spec.ordinals?.start ?? 0;
  const names = Array.from({ length: Math.min(members, MOST_MEMBERS + 1) }, (_, at) =>
    [metadata.name, first + at].join('-'),
  );
  const beyond = pods.filter((pod) => !names.includes(pod.metadata.name));
  return {
    namespace: metadata.namespace ?? null,
    set,
    size: { kind: 'known', members, by: `replicas of statefulset/${metadata.name}` },
    names,
    pods,
    gaps: beyond.map(
      (pod) => `pod ${pod.metadata.name} is beyond the ${members} replicas and is left out`,
    ),
  };
}

function withoutSet(pods: readonly PodObject[], size: KnownSize): Found {
  const names = pods.map(({ metadata: { name } }) => name);
  return {
    namespace: pods[0]?.metadata.namespace ?? null,
    set: null,
    size,
    names: names.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })),
    pods,
    gaps: [],
  };
}

/** The number of members by the one resource of an operator that owns the pods and lists them, such as a StrimziPodSet. */
async function sizeByOwner(kubectl: Kubectl, pods: readonly PodObject[]): Promise<KnownSize> {
  const owners = pods.map(({ metadata }) => {
    const owner = metadata.ownerReferences?.find(({ controller }) => controller === true);
    return owner === undefined ? '' : `${owner.kind.toLowerCase()}/${owner.name}`;
  });
  const [owner = ''] = owners;
  const isListed = owner.includes('podset/') && owners.every((one) => one === owner);
  const { objects } = isListed
    ? await getObjects(kubectl, owner.split('/'), podListsIn)
    : { objects: [] };
  const [members] = objects;
  return members === undefined
    ? { kind: 'unknown', reason: 'no one StatefulSet owns these pods' }
    : { kind: 'known', members, by: `pods of ${owner}` };
}

async function podsBy(
  kubectl: Kubectl,
  target: Target,
  which: readonly string[],
): Promise<PodObject[]> {
  const { objects, failure } = await getObjects(kubectl, ['pods', ...which], podsIn);
  if (failure !== null) throw fatal(target, failure);
  return objects;
}

function fatal(target: Target, { why, reason }: GetFailure): Problem {
  if (why === 'no-kubectl') {
    return new Problem(`${reason}; install kubectl, or put it on the PATH`);
  }
  const what = why === 'timeout' ? `the cluster gives ${reason}` : reason;
  const advice =
    why === 'forbidden'
      ? 'ask for the right to get pods'
      : why === 'not-found'
        ? 'see kubectl get statefulsets,pods, and give -n NAMESPACE'
        : 'check kubectl with the same --context and -n';
  return new Problem(`${targetText(target)} cannot be found: ${what}; ${advice}`);
}
