import { memoizeByObject } from '../../common/util/pure/collections.ts';
import type { ServerConfigSetting } from '../shared/from-settings.ts';
import type { ConfigMapObject, ContainerObject } from './objects.ts';
import { parseCommand } from './settings/command.ts';
import { listComputedNames } from './settings/computed-settings.ts';
import { parseConfigFile } from './settings/config-file.ts';
import { createVariableExpander } from './settings/expand-variables.ts';
import { createSetting } from './settings/setting.ts';

/** The fields of a container spec from which the monitored server's settings are read. */
type ContainerConfig = Pick<ContainerObject, 'command' | 'args' | 'env' | 'envFrom'>;

/**
 * Extracts the monitored server's settings from Kubernetes objects, and returns two lists:
 * 1. The settings from arguments and environment variables, which can refer to `configMaps`.
 * 2. The settings from the mounted ConfigMaps in `files`.
 */
export function readServerSettings(
  servers: readonly ContainerConfig[],
  configMaps: readonly ConfigMapObject[],
  files: readonly ConfigMapObject[],
): readonly [ServerConfigSetting[], ServerConfigSetting[]] {
  const getConfigMapData = (name: string | null | undefined) =>
    configMaps.find((one) => one.metadata.name === name)?.data;
  const fromContainers = servers.flatMap((one) => readContainerSettings(one, getConfigMapData));
  const fromFiles = files.flatMap(parseConfigMap);
  const expand = createVariableExpander([...fromContainers, ...fromFiles]);
  const computed = listComputedNames(
    [...fromContainers, ...fromFiles],
    [
      ...servers.flatMap(({ command, args }) => [...(command ?? []), ...(args ?? [])]),
      ...files.flatMap(({ data }) => Object.values(data ?? {})),
    ],
  );
  const resolve = (setting: ServerConfigSetting): ServerConfigSetting => ({
    ...expand(setting),
    ...(computed.has(setting.name) && { isComputed: true }),
  });
  return [fromContainers.map(resolve), fromFiles.map(resolve)];
}

/**
 * Extracts the settings from all files in a ConfigMap. The result is cached because several
 * StatefulSets can mount the same ConfigMap.
 */
const parseConfigMap = memoizeByObject(({ data }: ConfigMapObject) =>
  Object.values(data ?? {}).flatMap(parseConfigFile),
);

function readContainerSettings(
  { command, args, env, envFrom }: ContainerConfig,
  getConfigMapData: (name: string | null | undefined) => ConfigMapObject['data'],
): ServerConfigSetting[] {
  const variables = [
    ...(envFrom ?? []).flatMap(({ configMapRef }) =>
      Object.entries(getConfigMapData(configMapRef?.name) ?? {}),
    ),
    ...(env ?? []).flatMap(({ name, value, valueFrom }) => {
      const ref = valueFrom?.configMapKeyRef;
      const found = value ?? (ref ? getConfigMapData(ref.name)?.[ref.key ?? ''] : undefined);
      // If the value of a `valueFrom` variable is known only at run time, as with a Secret or a pod
      // field, use `$(NAME)` as a placeholder.
      return [[name, found ?? (valueFrom ? `$(${name})` : '')] as const];
    }),
  ];
  return [...parseVariables(variables), ...parseCommand([...(command ?? []), ...(args ?? [])])];
}

function parseVariables(
  variables: readonly (readonly [name: string, value: string])[],
): ServerConfigSetting[] {
  const known = new Map(variables);
  return variables.flatMap(([name, written]) => {
    // Expand references to other variables, as Kubernetes and shells do.
    const value = written.replace(/\$[({](\w+)[)}]/g, (whole, other) => known.get(other) ?? whole);
    const inner = hasNestedSettings(value) ? parseConfigFile(value) : [];
    return [createSetting(name, value), ...inner];
  });
}

/** Some images accept a whole configuration file or extra arguments in one variable. */
function hasNestedSettings(value: string): boolean {
  const isJson = value.trimStart().startsWith('{');
  const startsWithAssignment = /^\s*[\w.-]+=/.test(value);
  const hasJavaProperty = /(?:^|\s)-D/.test(value);
  return isJson || startsWithAssignment || hasJavaProperty || value.includes('\n');
}

/** Reads a pod's prefixed labels, in which an operator repeats settings that it keeps in a Secret. */
export function readLabelSettings(labels: unknown): ServerConfigSetting[] {
  return Object.entries(labels ?? {})
    .filter(([name]) => name.includes('/'))
    .map(([name, value]) => createSetting(name, String(value)));
}
