/**
 * Compares the growth of the pods with what their nodes have free, because a dry run does not schedule
 * the pod. The result only warns, because the scheduler can choose another node or preempt other pods.
 */

import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { getObjects, type Kubectl } from '../../kubectl/kubectl.ts';
import { type PodObject, parseNodes, parsePods } from '../../kubectl/objects.ts';
import {
  type Amounts,
  amountsSchema,
  computeUsageMilliUnits,
  formatMilliUnits,
  hasPodEnded,
  NODE_RESOURCES,
} from '../../kubectl/pod-resources.ts';

type PodSpec = PodObject['spec'];

export interface NodeRoom {
  /** The allocatable resources that no known pod requests. */
  readonly free: Amounts;
  /** False if the pods of other namespaces cannot be listed, so that less may be free. */
  readonly isExact: boolean;
}

/** Reads the nodes on which a pod would grow. The result omits a node that cannot be read. */
export async function readNodeRoom(
  kubectl: Kubectl,
  next: PodSpec,
  pods: readonly PodObject[],
): Promise<ReadonlyMap<string, NodeRoom>> {
  const growing = pods.filter((pod) => listGrowth(next, [pod]).length > 0);
  const names = [...new Set(growing.flatMap(({ spec }) => spec.nodeName || []))];
  if (names.length === 0) return new Map();
  const { objects: nodes } = await getObjects(kubectl, ['nodes', ...names], parseNodes);
  const rooms = nodes.map(async ({ metadata: { name }, status }) => {
    const list = (...flags: string[]) =>
      getObjects(kubectl, ['pods', ...flags, `--field-selector=spec.nodeName=${name}`], parsePods);
    const everywhere = await list('--all-namespaces');
    const isExact = everywhere.failure === null;
    const tenants = (isExact ? everywhere : await list()).objects.filter(
      (pod) => pod.spec.nodeName === name && !hasPodEnded(pod),
    );
    const free = Object.entries(amountsSchema.parse(status?.['allocatable'])).map(
      ([resource, allocatable]) => [resource, allocatable - sumRequests(tenants, resource)],
    );
    return [name, { free: Object.fromEntries(free), isExact }] as const;
  });
  return new Map(await Promise.all(rooms));
}

function sumRequests(pods: readonly PodObject[], resource: string): number {
  return pods.reduce((sum, { spec }) => sum + computeUsageMilliUnits(spec, resource), 0);
}

function listGrowth(next: PodSpec, pods: readonly PodObject[]): [string, number][] {
  return NODE_RESOURCES.map((resource): [string, number] => [
    resource,
    pods.length * computeUsageMilliUnits(next, resource) - sumRequests(pods, resource),
  ]).filter(([, milliUnits]) => milliUnits > 0);
}

function formatAmounts(amounts: readonly (readonly [string, number])[]): string {
  return joinWithAnd(
    amounts.map(([resource, amount]) => `${resource}=${formatMilliUnits(resource, amount)}`),
  );
}

/** `pods` are those that the rollout replaces. */
export function describeNodeRoom(
  next: PodSpec,
  pods: readonly PodObject[],
  rooms: ReadonlyMap<string, NodeRoom>,
): string[] {
  const scheduled = pods.filter(({ spec }) => spec.nodeName);
  const unchecked: PodObject[] = [];
  const warnings: string[] = [];
  for (const [node, tenants] of Map.groupBy(scheduled, ({ spec }) => spec.nodeName ?? '')) {
    const room = rooms.get(node);
    const growth = listGrowth(next, tenants);
    const excess = growth.filter(([resource, amount]) => amount > (room?.free[resource] ?? amount));
    if (excess.length === 0) {
      if (growth.length > 0 && !room?.isExact) unchecked.push(...tenants);
      continue;
    }
    const free = excess.map(
      ([resource]) => [resource, Math.max(0, room?.free[resource] ?? 0)] as const,
    );
    warnings.push(
      `Warning: the requests of ${formatPodNames(tenants)} grow by ${formatAmounts(excess)}, but the node ${sanitizeLine(node)} has ${room?.isExact ? 'only' : 'at most'} ${formatAmounts(free)} free. A new pod stays Pending unless another node can take it with its volumes. Make room, or lower the requests. For the sidecar, use inject --sidecar-resources.`,
    );
  }
  if (unchecked.length === 0) return warnings;
  return [
    ...warnings,
    `Not checked: the requests of ${formatPodNames(unchecked)} grow, and a new pod stays Pending if no node has room for it. This check needs the RBAC permissions to get nodes and to list the pods of all namespaces.`,
  ];
}

function formatPodNames(pods: readonly PodObject[]): string {
  return joinWithAnd(pods.map(({ metadata }) => metadata.name));
}
