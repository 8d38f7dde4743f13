/** Finds the data that a pod loses when it is replaced. */
import { getBuiltInProfile } from '../../config/values.ts';
import type { ContainerObject } from '../kubernetes/objects.ts';
import { summarizeContainer } from '../kubernetes/pods.ts';
import { listClaimTemplateNames } from '../kubernetes/stateful-set.ts';
import { isContainerRunningDataServer } from '../profiles/containers.ts';
import { DETECTION_RULES } from '../profiles/detection-rules.ts';
import { explainMissingQuorumOfSet, listServerSettings } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import { findServerInTemplate, listAppContainers, type StatefulSet } from './manifest.ts';
import type { Advice } from './messages.ts';
import { isWithin } from './sidecar-settings.ts';

/** Kubernetes deletes volumes of these types together with their pod. */
const EPHEMERAL_TYPES = ['emptyDir', 'ephemeral'];
const READ_ONLY_TYPES = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'];

const DATA_FOLDER_KEY = /(?:^|\.)(?:data\.?(?:log\.?)?dir|path\.data|log\.dirs)$/;

/** Returns null if the system keeps its data in a second server, and the pods run none. */
export function findDataContainerInTemplate(
  set: StatefulSet,
  profile: string,
): ContainerObject | null {
  const voter = findServerInTemplate(set, profile);
  const dataPorts = getBuiltInProfile(profile)
    .ports.filter(({ role }) => DETECTION_RULES.get(profile)?.ports[role]?.neighbor)
    .flatMap(({ ports }) => ports);
  if (dataPorts.length === 0) return voter;
  const dataServer = listAppContainers(set).find((container) => {
    const summary = summarizeContainer(container);
    return (
      summary.ports.some((port) => dataPorts.includes(port)) ||
      (container !== voter && isContainerRunningDataServer(profile, summary))
    );
  });
  return dataServer ?? null;
}

/** Returns a clause that names the data on no persistent volume, or null if the manifest shows none. */
export function describeEphemeralData(
  set: StatefulSet,
  profile: string,
  manifests: Manifests,
): string | null {
  const container = findDataContainerInTemplate(set, profile);
  if (container === null || explainMissingQuorumOfSet(set, profile, manifests) !== null)
    return null;
  const mounts = listWritableMounts(set, container);
  const persistent = mounts.filter(({ ephemeralType }) => ephemeralType === undefined);
  if (persistent.length === 0) {
    const types = [...new Set(mounts.map(({ ephemeralType }) => ephemeralType))].join(' and ');
    return `container ${container.name} has no persistent volume${types && `, but only volumes of the type ${types}`}`;
  }
  const [found] = listServerSettings(set, profile, manifests)
    .filter(({ key, value }) => DATA_FOLDER_KEY.test(key) && /^\/[\w./-]*$/.test(value))
    .filter(({ value }) => !persistent.some(({ path }) => isWithin(path, value)))
    .flatMap(({ value }) => {
      const innermost = mounts.find(({ path }) => isWithin(value, path));
      return innermost?.ephemeralType === undefined
        ? []
        : `the data folder ${value} of container ${container.name} is on no persistent volume, but on the ${innermost.ephemeralType} volume ${innermost.name}`;
    });
  return found ?? null;
}

/** Lists the longest paths first. A volume that the manifest does not define may be persistent, because an overlay adds it. */
function listWritableMounts(set: StatefulSet, container: ContainerObject) {
  const claims = listClaimTemplateNames(set);
  // A claim template replaces the volume of the same name.
  const volumes = set.spec.template.spec.volumes?.filter(
    ({ name }) => !claims.includes(name ?? ''),
  );
  return (container.volumeMounts ?? [])
    .flatMap(({ name, mountPath, readOnly }) => {
      const volume = volumes?.find((one) => one.name === name);
      const isOfType = (type: string) => volume !== undefined && type in volume;
      if (!mountPath || readOnly || READ_ONLY_TYPES.some(isOfType)) return [];
      return { name, path: mountPath, ephemeralType: EPHEMERAL_TYPES.find(isOfType) };
    })
    .toSorted((one, other) => other.path.length - one.path.length);
}

export function warnAboutEphemeralData(
  set: StatefulSet,
  profile: string,
  manifests: Manifests,
): Advice {
  const data = describeEphemeralData(set, profile, manifests);
  return (
    data !== null &&
    `${data}, so each replaced pod loses its data, and only another member can restore it. Replace the pods with \`quorum-probe rollout\`, and back up any data that has no second copy`
  );
}
