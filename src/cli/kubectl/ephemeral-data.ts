/** Finds the data that a container loses together with its pod. */
import type { ServerConfigSetting } from '../shared/from-settings.ts';
import type { ContainerObject, PodObject } from './objects.ts';
import { isWithin } from './paths.ts';

/** Kubernetes deletes volumes of these types together with their pod (https://kubernetes.io/docs/concepts/storage/ephemeral-volumes/). */
const EPHEMERAL_TYPES = ['emptyDir', 'ephemeral', 'csi'];
const READ_ONLY_TYPES = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'];

const DATA_FOLDER_KEY = /(?:^|\.)(?:data\.?(?:log\.?)?dir|path\.data|log\.dirs)$/;
/** Images have their data folder as a default, which no manifest states. Charts then name the volume after it. */
const DATA_VOLUME_NAME = /(?:^|[-/])data-?(?:log)?-?(?:dir)?\/?$/i;

interface WritableMount {
  readonly name: string | null | undefined;
  readonly path: string;
  readonly ephemeralType: string | undefined;
  readonly claimName: string | null | undefined;
}

/** Lists the longest paths first. A volume that the manifest does not define may be persistent, because an overlay adds it. */
export function listWritableMounts(
  { volumeMounts }: ContainerObject,
  volumes: PodObject['spec']['volumes'],
): WritableMount[] {
  return (volumeMounts ?? [])
    .flatMap(({ name, mountPath, readOnly }) => {
      const volume = volumes?.find((one) => one.name === name);
      const isOfType = (type: string) => volume !== undefined && type in volume;
      if (!mountPath || readOnly || READ_ONLY_TYPES.some(isOfType)) return [];
      return {
        name,
        path: mountPath,
        ephemeralType: EPHEMERAL_TYPES.find(isOfType),
        claimName: volume?.persistentVolumeClaim?.claimName,
      };
    })
    .toSorted((one, other) => other.path.length - one.path.length);
}

/** Returns a clause that names the data on no persistent volume, or null if the mounts and settings show none. */
export function describeEphemeralMounts(
  containerName: string,
  mounts: readonly WritableMount[],
  settings: readonly ServerConfigSetting[],
): string | null {
  const persistent = mounts.filter(({ ephemeralType }) => ephemeralType === undefined);
  if (persistent.length === 0) {
    const types = [...new Set(mounts.map(({ ephemeralType }) => ephemeralType))].join(' and ');
    return `container ${containerName} has no persistent volume${types && `, but only volumes of the type ${types}`}`;
  }
  const [found] = listDataFolders(mounts, settings)
    .filter((folder) => !persistent.some(({ path }) => isWithin(path, folder)))
    .flatMap((folder) => {
      const innermost = mounts.find(({ path }) => isWithin(folder, path));
      if (innermost !== undefined && innermost.ephemeralType === undefined) return [];
      const place = innermost
        ? `, but on the ${innermost.ephemeralType} volume ${innermost.name}`
        : '';
      return `the data folder ${folder} of container ${containerName} is on no persistent volume${place}`;
    });
  return found ?? null;
}

function listDataFolders(
  mounts: readonly WritableMount[],
  settings: readonly ServerConfigSetting[],
): string[] {
  const declared = settings
    .filter(({ key, value }) => DATA_FOLDER_KEY.test(key) && /^\/[\w./-]*$/.test(value))
    .map(({ value }) => value);
  if (declared.length > 0) return declared;
  return mounts
    .filter(({ name, path }) => DATA_VOLUME_NAME.test(name ?? '') || DATA_VOLUME_NAME.test(path))
    .map(({ path }) => path);
}
