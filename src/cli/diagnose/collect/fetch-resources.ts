import type { Profile } from '../../../common/model/profile.ts';
import { listTerminatingClaims } from '../../kubectl/claims.ts';
import { DEFAULT_KUBECTL_LIMITS, getObjects, type Kubectl } from '../../kubectl/kubectl.ts';
import { hasIstioProxy } from '../../kubectl/mesh-redirection.ts';
import {
  parseDisruptionBudgets,
  parseEndpointSlices,
  parsePeerAuthentications,
  parseServices,
} from '../../kubectl/objects.ts';
import type { ClusterResources, ResourceScope } from './cluster-resources.ts';
import { collectOrReportGap } from './gaps.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';

interface FetchedResources {
  readonly resources: ClusterResources;
  /** The kinds of objects that show whether a member could rejoin, but that could not be read. */
  readonly unreadKinds: readonly string[];
  /** An error message for each kind of object that could not be read. */
  readonly gaps: readonly string[];
}

/** Reads the objects around the StatefulSet. `countVoters` resolves to the number of voters, if it is known. */
export async function fetchClusterResources(
  kubectl: Kubectl,
  located: EnsembleKubernetesObjects,
  profile: Profile,
  countVoters: () => Promise<number | null>,
  scope: ResourceScope,
): Promise<FetchedResources> {
  const readsAll = scope === 'all';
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
    readsAll ? listTerminatingClaims(kubectl, located.pods) : [],
    get('services', parseServices),
    get('endpointslices', parseEndpointSlices),
    readsAll ? get('poddisruptionbudgets', parseDisruptionBudgets) : null,
    located.pods.some(hasIstioProxy) ? getPeerAuthentications() : null,
    readsAll
      ? collectOrReportGap(reportGap, 'the Kubernetes version', null, () =>
          getKubernetesMinorVersion(kubectl),
        )
      : null,
  ]);
  if (terminatingClaims === null) reportGap('persistentvolumeclaims cannot be read');
  const resources = {
    ...located,
    scope,
    profile,
    voters: await collectOrReportGap(reportGap, 'the number of voters', null, countVoters),
    services,
    slices,
    budgets,
    policies,
    terminatingClaims,
    minor,
  };
  return {
    resources,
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
