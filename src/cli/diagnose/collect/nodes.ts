import { sanitizeLine } from '../../../common/util/terminal.ts';
import { getObjects, type Kubectl } from '../../kubectl/kubectl.ts';
import { type PodObject, parseNodes } from '../../kubectl/objects.ts';

const ZONE_LABEL = 'topology.kubernetes.io/zone';

interface NodeSummary {
  readonly name: string;
  readonly zone: string | null;
  /**
   * True if the kubelet has stopped reporting, which the control plane shows as `Ready=Unknown`. A
   * node with `Ready=False` is NotReady too, but its kubelet still answers requests.
   */
  readonly isLost: boolean;
}

/**
 * Reads the pods' nodes if there are several. A failure is not reported, because few users may read
 * nodes and the diagnosis does not depend on them.
 */
export async function fetchNodes(
  kubectl: Kubectl,
  pods: readonly PodObject[],
): Promise<readonly NodeSummary[]> {
  const names = [...new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))];
  if (names.length < 2) return [];
  const { objects } = await getObjects(kubectl, ['nodes', ...names], parseNodes);
  return objects.map(({ metadata: { name, labels }, status }) => ({
    name,
    zone: sanitizeLine(labels?.[ZONE_LABEL] ?? '') || null,
    isLost: status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'Unknown',
  }));
}
