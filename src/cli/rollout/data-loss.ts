/** Finds out whether a running pod's data would be lost with that pod. */
import type { Profile } from '../../common/model/profile.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import { findDataContainer } from '../diagnose/collect/pod-details.ts';
import { describeEphemeralMounts, listWritableMounts } from '../kubectl/ephemeral-data.ts';
import type { ConfigMapObject, PodObject } from '../kubectl/objects.ts';
import { readServerSettings } from '../kubectl/server-settings.ts';
import { selectUsedConfigMaps } from '../kubectl/used-config-maps.ts';

interface StorageFacts {
  readonly profile: Profile;
  readonly configMaps: readonly ConfigMapObject[];
  /** Null if the claims cannot be read. */
  readonly terminatingClaims: readonly string[] | null;
}

/** Returns a clause that says why, or null if the data outlives the pod, or if the pod has none. */
export function describeDataLoss(
  pod: PodObject,
  { profile, configMaps, terminatingClaims }: StorageFacts,
): string | null {
  const container = findDataContainer(pod, profile);
  if (container === undefined) return null;
  const mounts = listWritableMounts(container, pod.spec.volumes);
  const claims = mounts.flatMap(({ claimName }) => claimName ?? []);
  const deleted = claims.find((claim) => terminatingClaims?.includes(claim));
  if (deleted !== undefined)
    return sanitizeLine(`the PersistentVolumeClaim ${deleted} is being deleted`);
  const status = pod.status.containerStatuses?.find(({ name }) => name === container.name);
  const hasNeverStarted =
    pod.status.phase === 'Pending' && !status?.state?.running && !status?.lastState?.terminated;
  // Each restart of a container already discards the files that are on no volume.
  const hasLostFiles = mounts.length === 0 && Boolean(status?.state?.waiting);
  const used = selectUsedConfigMaps(pod.spec, configMaps);
  const settings = readServerSettings([container], used, used).flat();
  const ephemeral = describeEphemeralMounts(container.name, mounts, settings);
  if (ephemeral !== null && !hasNeverStarted && !hasLostFiles) return sanitizeLine(ephemeral);
  return claims.length > 0 && terminatingClaims === null
    ? 'a volume may be marked for deletion (grant the RBAC permission to list persistentvolumeclaims to rule that out)'
    : null;
}
