import { sanitizeLine } from '../../../common/util/terminal.ts';
import type { ContainerObject, PodObject } from '../../kubectl/objects.ts';
import { MAX_VOLUMES, type PodFailureDetails } from './collection.ts';

type Volume = NonNullable<PodObject['spec']['volumes']>[number];

/**
 * Lists the container's writable mounts whose storage outlives the pod. Two mounts have the same
 * `source` only if they show the same files.
 */
export function listPersistentMounts(
  { spec }: PodObject,
  container: ContainerObject | undefined,
): NonNullable<PodFailureDetails['volumes']> {
  return (container?.volumeMounts ?? [])
    .flatMap(({ name, mountPath, readOnly, subPath, subPathExpr }) => {
      const volume = spec.volumes?.find((one) => one.name === name);
      const source = volume && describeWritableSource(volume, spec.nodeName ?? null);
      // An expression usually contains the pod's name, which gives each pod its own folder.
      if (!source || !mountPath || readOnly || subPathExpr) return [];
      return {
        source: sanitizeLine(subPath ? `${source}, subPath ${subPath}` : source),
        path: sanitizeLine(mountPath),
      };
    })
    .slice(0, MAX_VOLUMES);
}

function describeWritableSource(
  { persistentVolumeClaim: claim, hostPath, nfs }: Volume,
  node: string | null,
): string | null {
  if (claim && !claim.readOnly) return `persistentvolumeclaim/${claim.claimName}`;
  if (nfs && !nfs.readOnly) return `NFS export ${nfs.server}:${nfs.path}`;
  return hostPath && node !== null ? `hostPath ${hostPath.path} on node ${node}` : null;
}
