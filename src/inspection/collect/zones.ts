import { getObjects, type Kubectl } from '../../kubernetes/kubectl.ts';
import { type PodObject, parseNodes } from '../../kubernetes/objects.ts';
import { sanitizeLine } from '../../util/terminal.ts';

const ZONE_LABEL = 'topology.kubernetes.io/zone';

/**
 * Returns the zones of the pods' nodes by node name. A failure is not reported, because few users
 * may read nodes and the zones only add a note.
 */
export async function fetchZonesByNode(
  kubectl: Kubectl,
  pods: readonly PodObject[],
): Promise<ReadonlyMap<string, string>> {
  const names = [...new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))];
  if (names.length < 2) return new Map();
  const { objects } = await getObjects(kubectl, ['nodes', ...names], parseNodes);
  return new Map(
    objects.flatMap(({ metadata: { name, labels } }) => {
      const zone = labels?.[ZONE_LABEL];
      return zone ? [[name, sanitizeLine(zone)] as const] : [];
    }),
  );
}
