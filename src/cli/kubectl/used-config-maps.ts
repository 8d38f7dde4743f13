import { posix } from 'node:path';
import * as z from 'zod';
import type { ConfigMapObject, ContainerObject, PodObject } from './objects.ts';
import { listConfigMapNames } from './pods.ts';

const itemsSchema = z.array(z.object({ key: z.string(), path: z.string() })).min(1);

type PodSpec = PodObject['spec'];
type Volume = NonNullable<PodSpec['volumes']>[number];

/** Returns the ConfigMaps of a pod without the keys that its references, `items` and `subPath` mounts leave out. */
export function selectUsedConfigMaps(
  spec: PodSpec,
  all: readonly ConfigMapObject[],
): ConfigMapObject[] {
  const names = listConfigMapNames({ spec });
  return all
    .filter(({ metadata }) => names.includes(metadata.name))
    .map((map) => {
      const { name } = map.metadata;
      const used = Object.entries(map.data ?? {}).filter(
        ([key]) => isVariable(spec, name, key) || isMounted(spec, name, key),
      );
      return { ...map, data: Object.fromEntries(used) };
    });
}

function isVariable({ containers }: PodSpec, name: string, key: string): boolean {
  return containers.some(
    ({ env, envFrom }) =>
      envFrom?.some(({ configMapRef }) => configMapRef?.name === name) ||
      env
        ?.map(({ valueFrom }) => valueFrom?.configMapKeyRef)
        .some((ref) => ref?.name === name && ref.key === key),
  );
}

function isMounted(
  { containers, initContainers, volumes }: PodSpec,
  name: string,
  key: string,
): boolean {
  const mounts = [...containers, ...(initContainers ?? [])].flatMap(
    ({ volumeMounts }) => volumeMounts ?? [],
  );
  return (volumes ?? []).some((volume) => {
    const own = mounts.filter((mount) => mount.name === volume.name);
    const isLeftOut = (path: string): boolean =>
      own.length > 0 &&
      own.every(({ subPath }) => subPath && !`${path}/`.startsWith(`${subPath}/`));
    return listPathsInVolume(volume, name, key).some((path) => !isLeftOut(path));
  });
}

function listPathsInVolume(volume: Volume, name: string, key: string): string[] {
  return [volume, ...(volume.projected?.sources ?? [])]
    .flatMap(({ configMap }) =>
      configMap?.name === name
        ? (itemsSchema.safeParse(configMap['items']).data ?? [{ key, path: key }])
        : [],
    )
    .flatMap((item) => (item.key === key ? item.path : []));
}

/** Lists the files that a container mounts from ConfigMaps, by their paths in the container. */
export function listMountedFiles(
  { volumes }: PodSpec,
  { volumeMounts }: ContainerObject,
  configMaps: readonly ConfigMapObject[],
): (readonly [path: string, text: string])[] {
  return (volumeMounts ?? []).flatMap(({ name, mountPath, subPath }) => {
    const volume = volumes?.find((one) => one.name === name);
    if (volume === undefined) return [];
    const prefix = subPath ? `${subPath}/` : '';
    return configMaps.flatMap(({ metadata, data }) =>
      Object.entries(data ?? {}).flatMap(([key, text]) =>
        listPathsInVolume(volume, metadata.name, key)
          .filter((path) => `${path}/`.startsWith(prefix))
          .map((path) => [posix.join(mountPath ?? '', path.slice(prefix.length)), text] as const),
      ),
    );
  });
}
