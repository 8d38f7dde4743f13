/** Reads what a pod shows about a server's login, and traces those settings to the keys of Secrets. */

import { posix } from 'node:path';
import { CLI_RULES } from '../../systems/cli.ts';
import type { AccessRequirement, LoginSettings } from '../../systems/shared/logins.ts';
import type { ServerConfigSetting } from '../shared/from-settings.ts';
import { listAccessRequirements } from '../shared/status-access.ts';
import {
  type KeyLister,
  type KeyReference,
  listImportedSecrets,
  listSecretNames,
  traceFile,
  traceVariable,
} from './key-references.ts';
import type { ConfigMapObject, ContainerObject, PodObject } from './objects.ts';
import { isQuorumProbeContainer, listConfigMapNames, summarizeContainer } from './pods.ts';
import { readLabelSettings, readServerSettings } from './server-settings.ts';
import { createSetting } from './settings/setting.ts';

/** A pod or pod template, and the objects of its namespace that the command can see. */
export interface LoginSources {
  readonly spec: PodObject['spec'];
  /** The labels of a template are not validated. */
  readonly labels: unknown;
  readonly configMaps: readonly ConfigMapObject[];
  readonly listSecretKeys: (name: string) => readonly string[] | undefined;
  readonly readSettings: (container: ContainerObject) => readonly ServerConfigSetting[];
}

export interface Server {
  readonly spec: PodObject['spec'];
  readonly container: ContainerObject;
  /** The init containers that share a volume with the server, so they may write its configuration. */
  readonly writers: readonly ContainerObject[];
  /** The commands and variables of those containers, and the files in the pod's ConfigMaps. */
  readonly text: string;
  readonly listKeys: KeyLister;
  readonly settings: readonly ServerConfigSetting[];
  readonly known: LoginSettings;
  readonly requirements: ReadonlyMap<AccessRequirement, string>;
}

/** Matches a line that a script writes to a configuration file, as in `echo "NAME $VARIABLE"`. */
const WRITTEN_SETTING =
  /(?:^[ \t]*|\becho +(?:-e +)?["']?(?:\\n)?)([\w.-]+):? +[\\"']*\$[({]?(\w+)[)}]?[\\"']*(?=\s|$)/gm;
/** Matches the expression `s/PLACEHOLDER/$VARIABLE/` of sed. */
const SUBSTITUTION = /\bs([/|#@,~])(.{1,128}?)\1["']*\$[({]?(\w+)[)}]?["']*\1/g;
const SOURCED_FILE = /(?:^|[;&])[ \t]*(?:source|\.) +\S/m;

export function readServer(
  profile: string,
  container: ContainerObject,
  sources: LoginSources,
): Server {
  const { spec, configMaps } = sources;
  // All containers of a running pod mount the token of the service account, but none can write there.
  const writers = (spec.initContainers ?? []).filter(
    (one) =>
      !isQuorumProbeContainer(one) &&
      one.volumeMounts?.some(
        (mount) =>
          mount['readOnly'] !== true &&
          container.volumeMounts?.some(({ name }) => name === mount.name),
      ),
  );
  const getFiles = (name: string) => {
    const found = configMaps.find(({ metadata }) => metadata.name === name);
    return found && (found.data ?? {});
  };
  const listKeys: KeyLister = ({ kind, name }) => {
    if (kind === 'secret') return sources.listSecretKeys(name);
    const files = getFiles(name);
    return files && Object.keys(files);
  };
  const containers = [container, ...writers];
  const text = [
    ...containers.map((one) => summarizeContainer(one).text),
    ...listConfigMapNames(sources).flatMap((name) => Object.values(getFiles(name) ?? {})),
  ].join('\n');
  const imported = listImportedSecrets(container)
    .flatMap(({ prefix, secretRef }) =>
      (sources.listSecretKeys(secretRef.name) ?? []).map((key) => prefix + key),
    )
    .filter((name) => !container.env?.some((variable) => variable.name === name));
  const variables = new Set([
    ...imported,
    ...containers
      .flatMap(({ env }) => env ?? [])
      .filter((one) => one.valueFrom)
      .map(({ name }) => name),
  ]);
  const settings = [
    ...sources.readSettings(container),
    ...imported.map((name) => createSetting(name, `$(${name})`)),
    // A script usually skips the line if the variable is not set.
    ...[...text.matchAll(WRITTEN_SETTING)].flatMap(([, name = '', variable = '']) =>
      variables.has(variable) ? [createSetting(name, `$(${variable})`)] : [],
    ),
    ...writers.flatMap(readEmbeddedSettings),
    ...readLabelSettings(sources.labels),
  ];
  const requirements = listAccessRequirements(profile, settings, summarizeContainer(container));
  return {
    spec,
    container,
    writers,
    text,
    listKeys,
    settings,
    requirements,
    known: CLI_RULES.get(profile)?.login ?? {},
  };
}

/** Reads the configuration files in an init container's variables. Its plain variables do not reach the server. */
function readEmbeddedSettings({ env }: ContainerObject): ServerConfigSetting[] {
  return readServerSettings([{ env }], [], [])
    .flat()
    .filter(({ name }) => !env?.some((variable) => variable.name === name));
}

/** Says why a server may require a login although no visible setting does. Returns null if nothing is hidden. */
export function explainHiddenSettings({
  spec,
  container,
  writers,
  listKeys,
  known,
  settings,
}: Server): string | null {
  const [secret] = [container, ...writers].flatMap((one) => listSecretNames(spec, one));
  if (secret !== undefined) return `Secret ${secret} may contain further settings`;
  const maps = listConfigMapNames({ spec: { ...spec, containers: [container] } });
  const missing = maps.find((name) => listKeys({ kind: 'configMap', name }) === undefined);
  if (missing !== undefined) return `ConfigMap ${missing} is not available`;
  const writer = writers.find(({ command }) => !command?.length);
  if (writer !== undefined) return `init container ${writer.name} may write the configuration`;
  const words = [...(container.command ?? []), ...(container.args ?? [])];
  const file = words.find((word) => /^\/[\w./-]+\.(?:conf|cfg|ya?ml|sh)$/.test(word));
  if (file !== undefined && maps.length === 0) return `the file ${file} is in no ConfigMap`;
  const rule = known.securesItself;
  return rule?.image.test(container.image) && !settings.some(({ key }) => rule.key.test(key))
    ? 'the image can enable security by itself'
    : null;
}

/** Traces a setting that names a file, refers to a variable, reads a file as in `$(cat PATH)`, or has a placeholder. */
export function traceValue(server: Server, setting: ServerConfigSetting): KeyReference | null {
  if (/\.(?:file|path)$/.test(setting.key)) return tracePath(server, setting);
  const path = /^\$\((?:cat |<) *(\/\S+)\)$/.exec(setting.value)?.[1];
  if (path !== undefined) return tracePath(server, { value: path });
  const match = /^\$(?:(\w+)|\((\w+)\)|\{(\w+)\})$/.exec(setting.value);
  const variable = match?.[1] ?? match?.[2] ?? match?.[3];
  return variable === undefined
    ? tracePlaceholder(server, setting)
    : tracePodVariable(server, variable);
}

function tracePodVariable(
  { container, writers, listKeys, known }: Server,
  variable: string,
): KeyReference | null {
  const declaring = [container, ...writers].find(({ env }) =>
    env?.some(({ name }) => name === variable),
  );
  const reference = traceVariable(declaring ?? container, variable, listKeys);
  if (declaring !== undefined || reference === null || listKeys(reference) !== undefined)
    return reference;
  // The Secret of `envFrom` is only a guess if the script can also get the variable from a file.
  const isUsualName = known.passwords?.some((key) => key.test(createSetting(variable, '').key));
  return isUsualName || !SOURCED_FILE.test(summarizeContainer(container).text) ? reference : null;
}

/** Traces a value that a script replaces with a variable, or with an escaped copy of one. */
export function tracePlaceholder(
  server: Server,
  { value }: ServerConfigSetting,
): KeyReference | null {
  const variable = [...server.text.matchAll(SUBSTITUTION)].find((match) => match[2] === value)?.[3];
  if (variable === undefined) return null;
  const escaped = new RegExp(
    String.raw`\b${variable}="?\$\((?:echo|printf) [^$\n]{0,16}\$\{?(\w+)\}?"? *\| *sed `,
  );
  return tracePodVariable(server, escaped.exec(server.text)?.[1] ?? variable);
}

export function tracePath(
  { spec, container, known, listKeys }: Server,
  { value }: Pick<ServerConfigSetting, 'value'>,
): KeyReference | null {
  if (!posix.isAbsolute(value) && known.configFolder === undefined) return null;
  return traceFile(spec, container, posix.resolve(known.configFolder ?? '/', value), listKeys);
}

/** Traces a PEM file that is at the image's default path. */
export function traceDefaultFile(
  { spec, container, writers, known, text, listKeys }: Server,
  file: string,
): KeyReference | undefined {
  return (known.pemFolders ?? [])
    .filter(({ evidence }) => evidence?.test(text) ?? true)
    .flatMap(({ path }) =>
      [container, ...writers].flatMap(
        (one) => traceFile(spec, one, `${path}/${file}`, listKeys) ?? [],
      ),
    )[0];
}
