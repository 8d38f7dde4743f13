/**
 * Finds the parts of a pod's start scripts that conflict with the gate. The patterns recognize
 * common shell idioms and are no shell parser. Scripts inside an image cannot be checked.
 */

import { stripDomain } from '../../common/model/member-names.ts';
import type { ContainerObject, Workload } from '../kubectl/objects.ts';
import { isQuorumProbeContainer, listConfigMapNames } from '../kubectl/pods.ts';
import { hasParallelPodManagement } from '../kubectl/stateful-set.ts';
import type { Manifests } from './grouped-manifests.ts';
import { isSameNamespace, type StatefulSet } from './manifest.ts';

export interface StartScript {
  /** Names the script as the subject of a sentence. */
  readonly title: string;
  /** The lines without comments, and with the known variables expanded. */
  readonly lines: readonly string[];
  /** Whether the lines are only the arguments of a container's main program, which is no shell. */
  readonly isProgram: boolean;
}

/** Longer lines hold data instead of commands. */
const MAX_LINE_LENGTH = 2_000;
/** These two limits keep variables that refer to each other from expanding without bound. */
const MAX_EXPANDED_LENGTH = 262_144;
const MAX_EXPANSION_DEPTH = 4;
const MAX_LOOP_LINES = 30;

const SHELL = /(?:^|[\s/])(?:ba|a|da|z)?sh\s|^-\w*c\s|\n/;
export const LOOP_START = /(?:^|[\s;&|({])(?:until|while)\s/;
const WAIT_COMMAND = /\bwait-for(?:-it|-port)?(?:\.sh)?\s|\bdockerize\s+-wait\s/;
const ASSIGNMENT = /(?:^|[\s;])(\w+)=("[^"]*"|'[^']*'|[^\s;]+)/g;
/** Matches a `for` loop over names. A loop over numbers, such as `$(seq 0 2)`, does not match. */
const LOOP_OVER_NAMES = /\bfor\s+(\w+)\s+in\s+(?!\$\(seq|`seq|[\d{])([^;]+)/g;
const VARIABLE_REFERENCE = /\$(?:(\w+)|\((\w+)\)|\{(\w+)\b(?::?[-=]([^{}]*)|[^{}]*)\})/g;
/** Matches the commands that print the pod's DNS domain, which is the governing Service's name. */
const OWN_DOMAIN = /(?:\$\(|`)\s*(?:hostname\s+(?:-d|--domain)|dnsdomainname)\s*[)`]/g;
/** Matches the pod's name without its ordinal, which is the StatefulSet's name. */
const OWN_SET_NAME = /\$\{(?:HOSTNAME|\w*POD_NAME)%-\*\}/g;

/**
 * Finds a script with which a pod of an OrderedReady StatefulSet waits for its peers before it starts the
 * server. The missing-pod rule, which lets a gated StatefulSet start, applies only to a server that listens.
 */
export function findScriptWaitingForPeers(
  set: StatefulSet,
  manifests: Manifests,
): StartScript | undefined {
  if (hasParallelPodManagement(set) || (set.spec.replicas ?? 1) <= 1) return undefined;
  return listStartScripts(set, manifests).find(({ lines }) =>
    listWaitStatements(lines).some((statement) => refersToLaterPods(statement, set)),
  );
}

/** Returns the text of each loop or command that waits for something. */
function listWaitStatements(lines: readonly string[]): string[] {
  return lines.flatMap((line, index) => {
    if (WAIT_COMMAND.test(line)) return [line];
    const start = line.search(LOOP_START);
    if (start === -1) return [];
    const rest = [line.slice(start), ...lines.slice(index + 1, index + MAX_LOOP_LINES)].join('\n');
    const [loop = ''] = rest.split(/(?:^|[;&])[ \t]*done\b/m, 1);
    return /\b(?:sleep|until)\s/.test(loop) ? [loop] : [];
  });
}

/** Whether a statement names other pods than the first one, or counts the Service's addresses. */
function refersToLaterPods(statement: string, { metadata, spec }: StatefulSet): boolean {
  const words = statement.split(/[^\w.${}-]+/);
  const prefix = `${metadata.name}-`;
  const namesLaterPod = words.map(stripDomain).some((label) => {
    // A script may compute the StatefulSet's name in an unknown way, as in `${NAME}-${i}`.
    const ordinal = label.startsWith(prefix)
      ? label.slice(prefix.length)
      : (/^\$[\w{}$]+-(\$.*)$/.exec(label)?.[1] ?? '');
    return /^[${]/.test(ordinal) || Number(ordinal) > (spec.ordinals?.start ?? 0);
  });
  const countsAddresses =
    /\bwc\s+-[lw]|\bgrep\s+-c/.test(statement) &&
    words.some((word) => stripDomain(word) === spec.serviceName);
  return namesLaterPod || countsAddresses;
}

/** Lists the commands of all containers, and the scripts in the ConfigMaps that the pod mounts. */
export function listStartScripts(workload: Workload, { configMaps }: Manifests): StartScript[] {
  const { spec } = workload.spec.template;
  const containers = [...(spec.initContainers ?? []), ...spec.containers].filter(
    (container) => !isQuorumProbeContainer(container),
  );
  const commands = containers.map((container) => ({
    title: `the start script of container ${container.name}`,
    text: formatCommand(container),
    isProgram: spec.containers.includes(container) && !SHELL.test(formatCommand(container)),
  }));
  const names = listConfigMapNames({ spec: { ...spec, containers } });
  const entries = configMaps
    .filter((map) => names.includes(map.metadata.name) && isSameNamespace(map, workload))
    .flatMap(({ metadata, data }) =>
      Object.entries(data ?? {}).map(([key, text]) => ({ map: metadata.name, key, text })),
    );
  const checksAndStopHooks = JSON.stringify(
    containers.map((one) => [
      one['startupProbe'],
      one['livenessProbe'],
      one.readinessProbe,
      one.lifecycle?.preStop,
    ]),
  );
  // An image's entrypoint can run a mounted script that the manifest does not mention.
  const files = entries
    .filter(
      ({ key, text }) =>
        (key.endsWith('.sh') || text.startsWith('#!') || isRunBy(key, commands)) &&
        (!checksAndStopHooks.includes(key) || isRunBy(key, commands)),
    )
    .map(({ map, key, text }) => ({
      title: `the script ${key} in ConfigMap ${map}`,
      text,
      isProgram: false,
    }));
  const scripts = [...commands, ...files].map(({ text, ...script }) => ({
    ...script,
    lines: splitScript(
      text
        .replace(OWN_DOMAIN, () => workload.spec.serviceName ?? '')
        .replace(OWN_SET_NAME, () => workload.metadata.name),
    ),
  }));
  const variables = new Map([
    ...entries.map(({ key, text }) => [key, text] as const),
    ...containers.flatMap(({ env }) =>
      (env ?? []).flatMap(({ name, value, valueFrom }) => {
        const key = valueFrom?.configMapKeyRef?.key;
        const text = value ?? entries.find((entry) => entry.key === key)?.text;
        return text === undefined ? [] : [[name, text] as const];
      }),
    ),
    ...scripts.flatMap(({ lines }) => lines.flatMap(listAssignments)),
  ]);
  return scripts.map(({ lines, ...script }) => ({
    ...script,
    lines: splitScript(expandVariables(lines.join('\n'), variables)),
  }));
}

function formatCommand({ command, args }: ContainerObject): string {
  return [...(command ?? []), ...(args ?? [])].join(' ');
}

function isRunBy(file: string, commands: readonly { readonly text: string }[]): boolean {
  return commands.some(({ text }) => text.includes(`/${file}`));
}

export function splitScript(text: string): string[] {
  return text
    .replace(/\\\r?\n/g, ' ')
    .split('\n')
    .map((line) => line.slice(0, MAX_LINE_LENGTH).replace(/(?:^|\s)#.*/, ''));
}

export function listAssignments(line: string): (readonly [name: string, value: string])[] {
  return [...line.matchAll(ASSIGNMENT), ...line.matchAll(LOOP_OVER_NAMES)].flatMap(
    ([, name = '', written = '']) => {
      const value = written.replace(/["']/g, '');
      // A counter has no single value, and `NAME=${NAME:-default}` keeps the value that it had.
      const refersToItself = [...value.matchAll(VARIABLE_REFERENCE)].some((match) =>
        match.includes(name),
      );
      return /^\d*$|^\$\(\(/.test(value) || refersToItself ? [] : [[name, value] as const];
    },
  );
}

export function expandVariables(script: string, variables: ReadonlyMap<string, string>): string {
  let { length } = script;
  const expand = (reference: string, ...groups: (string | undefined)[]): string => {
    const [bare, parenthesized, braced, fallback] = groups;
    const value = variables.get(bare ?? parenthesized ?? braced ?? '') ?? fallback;
    length += value?.length ?? 0;
    return value === undefined || length > MAX_EXPANDED_LENGTH ? reference : value;
  };
  let text = script;
  for (let depth = 0; depth < MAX_EXPANSION_DEPTH; depth += 1)
    text = text.replace(VARIABLE_REFERENCE, expand);
  return text;
}
