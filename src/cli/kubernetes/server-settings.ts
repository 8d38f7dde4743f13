import { parse } from 'yaml';
import { memoizeByObject } from '../../model/collections.ts';
import type { ServerConfigSetting } from '../../profiles/from-settings.ts';
import type { ConfigMapObject, ContainerObject } from './objects.ts';

/**
 * Creates a setting with a normalized key, so that `CLIENT_PORT`, `--client-port` and Java's
 * `-Dclient.port` all have the key `client.port`.
 */
function createSetting(name: string, value: string): ServerConfigSetting {
  const bare = name.replace(/^-[A-Z](?=[a-z])|^-+/, '');
  return { name, key: bare.replace(/[_-]/g, '.').toLowerCase(), value: unescapeProperties(value) };
}

/** Joins continued lines and resolves the escapes that `java.util.Properties` writes, such as `host\:2888`. */
function unescapeProperties(text: string): string {
  return text
    .replace(/\\\r?\n[ \t]*/g, '')
    .replace(/\\u([\da-f]{4})/gi, (_, code: string) =>
      String.fromCharCode(Number.parseInt(code, 16)),
    )
    .replace(/\\{1,2}([:=;,])/g, '$1');
}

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
  return [fromContainers.map(expand), fromFiles.map(expand)];
}

/** Matches `$NAME`, `$(NAME)`, `${NAME}` and `${NAME:-default}`. */
const VARIABLE_REFERENCE = /\$(?:(\w+)|\((\w+)\)|\{(\w+)(?::?[-=]([^{}$]*))?\})/g;
/** These two limits keep variables that refer to each other from expanding without bound. */
const MAX_EXPANSION_DEPTH = 3;
const MAX_EXPANDED_LENGTH = 16_384;

/**
 * Returns a function that expands the variables in a setting, as a start script or `envsubst` would.
 * A variable that is assigned different values stays unexpanded, because its value is only known at run time.
 */
function createVariableExpander(
  settings: readonly ServerConfigSetting[],
): (setting: ServerConfigSetting) => ServerConfigSetting {
  const variables = new Map<string, string | null>();
  for (const { name, value } of settings) {
    variables.set(name, variables.has(name) && variables.get(name) !== value ? null : value);
  }
  const expandOnce = (text: string): string => {
    let { length } = text;
    return text.replace(
      VARIABLE_REFERENCE,
      (reference, bare, parenthesized, braced, fallback?: string) => {
        const name: string = bare ?? parenthesized ?? braced;
        const value = (variables.has(name) ? variables.get(name) : fallback) ?? reference;
        length += value.length;
        return length > MAX_EXPANDED_LENGTH ? reference : value;
      },
    );
  };
  return (setting) => {
    let { value } = setting;
    for (let depth = 0; depth < MAX_EXPANSION_DEPTH; depth += 1) value = expandOnce(value);
    return { ...setting, value };
  };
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

/** Extracts settings from a container's command and arguments, including inline shell scripts. */
function parseCommand(args: readonly string[]): ServerConfigSetting[] {
  const text = unescapeProperties(args.join('\n'));
  const value = String.raw`("[^"]*"|'[^']*'|[^\s"'\\]+)`;
  const all = [
    ...text.matchAll(new RegExp(String.raw`(?:^|[\s"';])(-{0,2}[A-Za-z][\w.-]*)=${value}`, 'g')),
    ...text.matchAll(new RegExp(String.raw`(?:^|\s)(--?[A-Za-z][\w.-]*)\s+(?!-)${value}`, 'g')),
  ];
  return all.flatMap(([, name = '', found = '']) => {
    const bare = found.replace(/^["']|["']$/g, '');
    // A quoted value can contain several settings that are separated by semicolons.
    const inner = bare !== found && bare.includes('=') ? parseCommand(bare.split(';')) : [];
    return [createSetting(name, bare), ...inner];
  });
}

function parseVariables(
  variables: readonly (readonly [name: string, value: string])[],
): ServerConfigSetting[] {
  const known = new Map(variables);
  return variables.flatMap(([name, written]) => {
    // Expand references to other variables, as Kubernetes and shells do.
    const value = written.replace(/\$[({](\w+)[)}]/g, (whole, other) => known.get(other) ?? whole);
    // Some images accept a whole configuration file or extra arguments in one variable.
    const inner = /^\s*(?:\{|[\w.-]+=)|\n|(?:^|\s)-D/.test(value) ? parseConfigFile(value) : [];
    return [createSetting(name, value), ...inner];
  });
}

/**
 * Only this many characters of each ConfigMap entry are parsed. Configuration files are shorter,
 * but a ConfigMap can also contain long scripts and certificates.
 */
const MAX_FILE_LENGTH = 262_144;

/**
 * Extracts settings from a configuration file. It understands YAML, JSON, XML, blocks in braces,
 * and lines of the form `key=value`, `key: value` or `key value`. Nested keys are joined with dots.
 */
function parseConfigFile(whole: string): ServerConfigSetting[] {
  const text = whole.slice(0, MAX_FILE_LENGTH);
  const value = tryParseYaml(text);
  return typeof value === 'object' && value !== null
    ? flatten(value, [])
    : [...parseLines(unescapeProperties(text)), ...parseCommand([text])];
}

function tryParseYaml(text: string): unknown {
  try {
    return parse(text, { logLevel: 'error' });
  } catch {
    return null;
  }
}

function flatten(value: unknown, path: readonly string[]): ServerConfigSetting[] {
  if (Array.isArray(value)) {
    return value.every((one) => typeof one !== 'object')
      ? [createSetting(path.join('.'), value.join(','))]
      : value.flatMap((one) => flatten(one, path));
  }
  if (typeof value !== 'object' || value === null)
    return [createSetting(path.join('.'), String(value ?? ''))];
  return Object.entries(value).flatMap(([key, inner]) => flatten(inner, [...path, key]));
}

function parseLines(text: string): ServerConfigSetting[] {
  const path: string[] = [];
  const found: ServerConfigSetting[] = [];
  let last = '';
  const lines = text
    .replace(/^\s*(?:[#;]|\/\/).*|\s+#.*$/gm, '')
    // Join a bracketed list that spans several lines into one line, so that it is parsed as one
    // value.
    .replace(/[=:]\s*\[[^\]]{0,10000}\]/g, (list) => list.replace(/\s+/g, ' '))
    .replace(/<!--[\s\S]*?-->/g, '')
    .replace(/<([\w.-]+)(?:\s[^>]*)?>/g, '\n$1\n{\n')
    .replace(/<\/[\w.-]+>/g, '\n}\n')
    .replace(/\$\{[^}]*\}|[{}]/g, (brace) => (brace.length > 1 ? brace : `\n${brace}\n`))
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  for (const line of lines) {
    const [, key = '', value = ''] = /^["']?([\w.-]+)["']?\s*[=:]?\s*(.*?)[,;]?$/.exec(line) ?? [];
    const section = /^\[([\w.-]+)\]$/.exec(line)?.[1];
    if (section !== undefined) path.splice(0, path.length, section);
    else if (line === '{') path.push(last);
    else if (line === '}') path.pop();
    else if (value !== '')
      found.push(createSetting([...path, key].join('.'), value.replace(/^["']|["']$/g, '')));
    else if (/^[\w.:-]+$/.test(line)) found.push(createSetting(path.join('.'), line));
    last = key;
  }
  return found;
}
