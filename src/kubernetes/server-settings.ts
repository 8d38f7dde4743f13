import { parse } from 'yaml';
import { memoizeByObject } from '../model/collections.ts';
import type { Setting } from '../profiles/from-settings.ts';
import type { ConfigMapObject, ContainerObject } from './objects.ts';

/** Java programs take settings as `-Dname=value`, some as `-Ename=value`. */
function createSetting(name: string, value: string): Setting {
  const bare = name.replace(/^-[A-Z](?=[a-z])|^-+/, '');
  return { name, key: bare.replace(/[_-]/g, '.').toLowerCase(), value };
}

/** What of a container says how its server is set. */
type ContainerConfig = Pick<ContainerObject, 'command' | 'args' | 'env' | 'envFrom'>;

/**
 * The settings of containers that run the same: first those in variables, commands and arguments, which may take values
 * from `configMaps`; then those in the `files` that are mounted.
 */
export function readServerSettings(
  servers: readonly ContainerConfig[],
  configMaps: readonly ConfigMapObject[],
  files: readonly ConfigMapObject[],
): readonly [Setting[], Setting[]] {
  const getConfigMapData = (name: string | null | undefined) =>
    configMaps.find((one) => one.metadata.name === name)?.data;
  return [
    servers.flatMap((one) => readContainerSettings(one, getConfigMapData)),
    files.flatMap(parseConfigMap),
  ];
}

/** Sets share their files, and each is asked for several times. */
const parseConfigMap = memoizeByObject(({ data }: ConfigMapObject) =>
  Object.values(data ?? {}).flatMap(parseConfigFile),
);

function readContainerSettings(
  { command, args, env, envFrom }: ContainerConfig,
  getConfigMapData: (name: string | null | undefined) => ConfigMapObject['data'],
): Setting[] {
  const variables = [
    ...(envFrom ?? []).flatMap(({ configMapRef }) =>
      Object.entries(getConfigMapData(configMapRef?.name) ?? {}),
    ),
    ...(env ?? []).flatMap(({ name, value, valueFrom }) => {
      const ref = valueFrom?.configMapKeyRef;
      const found = value ?? (ref ? getConfigMapData(ref.name)?.[ref.key ?? ''] : undefined);
      // A variable without a value is empty; one that the kubelet fills in stands for itself.
      return [[name, found ?? (valueFrom ? `$(${name})` : '')] as const];
    }),
  ];
  return [...parseVariables(variables), ...parseCommand([...(command ?? []), ...(args ?? [])])];
}

/** The settings in a container's command and arguments, in the lines of a script among them. */
function parseCommand(args: readonly string[]): Setting[] {
  const text = args.join('\n');
  const value = String.raw`("[^"]*"|'[^']*'|[^\s"'\\]+)`;
  const all = [
    ...text.matchAll(new RegExp(String.raw`(?:^|[\s"';])(-{0,2}[A-Za-z][\w.-]*)=${value}`, 'g')),
    ...text.matchAll(new RegExp(String.raw`(?:^|\s)(--?[A-Za-z][\w.-]*)\s+(?!-)${value}`, 'g')),
  ];
  return all.flatMap(([, name = '', found = '']) => {
    const bare = found.replace(/^["']|["']$/g, '');
    // Several settings may stand in one value, between semicolons.
    const inner = bare !== found && bare.includes('=') ? parseCommand(bare.split(';')) : [];
    return [createSetting(name, bare), ...inner];
  });
}

function parseVariables(variables: readonly (readonly [name: string, value: string])[]): Setting[] {
  const known = new Map(variables);
  return variables.flatMap(([name, written]) => {
    // As Kubernetes and shells put one variable into another.
    const value = written.replace(/\$[({](\w+)[)}]/g, (whole, other) => known.get(other) ?? whole);
    // Some images take a whole file, or further arguments, in one.
    const inner = /^\s*(?:\{|[\w.-]+=)|\n|(?:^|\s)-D/.test(value) ? parseConfigFile(value) : [];
    return [createSetting(name, value), ...inner];
  });
}

/** Configuration is short; scripts and certificates beside it need not be. */
const MAX_FILE_LENGTH = 262_144;

/**
 * The settings in a configuration file, whatever it is written in: YAML and JSON, lines of `key=value`, `key: value` or
 * `key value`, blocks in braces, elements of XML. Keys of what is nested are joined by dots.
 */
function parseConfigFile(whole: string): Setting[] {
  const text = whole.slice(0, MAX_FILE_LENGTH);
  const value = tryParseYaml(text);
  return typeof value === 'object' && value !== null
    ? flatten(value, [])
    : [...parseLines(text), ...parseCommand([text])];
}

function tryParseYaml(text: string): unknown {
  try {
    return parse(text, { logLevel: 'error' });
  } catch {
    return null;
  }
}

function flatten(value: unknown, path: readonly string[]): Setting[] {
  if (Array.isArray(value)) {
    return value.every((one) => typeof one !== 'object')
      ? [createSetting(path.join('.'), value.join(','))]
      : value.flatMap((one) => flatten(one, path));
  }
  if (typeof value !== 'object' || value === null)
    return [createSetting(path.join('.'), String(value ?? ''))];
  return Object.entries(value).flatMap(([key, inner]) => flatten(inner, [...path, key]));
}

function parseLines(text: string): Setting[] {
  const path: string[] = [];
  const found: Setting[] = [];
  let last = '';
  const lines = text
    .replace(/^\s*(?:[#;]|\/\/).*|\s+#.*$/gm, '')
    // A list may go on over several lines.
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
