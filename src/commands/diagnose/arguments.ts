import type { HttpClientConfig } from '../../collectors/bounded-get.ts';
import { loadClientConfig } from '../../collectors/peer-client.ts';
import {
  type CLUSTER_INSPECTION_OPTIONS,
  DIAGNOSE_OPTIONS as OPTIONS,
} from '../../config/options.ts';
import { readProfileFile } from '../../config/profile-file.ts';
import { type OptionValues, parseCommandLine, parseOptions } from '../../config/sources.ts';
import { describeFileError, quote, UsageError } from '../../config/usage-error.ts';
import { AUTO_DETECT_PROFILE } from '../../config/values.ts';
import type { Profile } from '../../model/profile.ts';
import type { EvaluationSettings } from '../../model/settings.ts';
import type { PortOverride } from '../../profiles/index.ts';
import { readConfigFileOrPipe } from '../../util/regular-file.ts';

/** The parsed command line of `diagnose`. */
export interface DiagnoseSettings {
  readonly source: LiveClusterOptions | { readonly kind: 'folder' | 'log'; readonly path: string };
  readonly output: 'table' | 'json' | 'short';
  readonly overrides: DetectionOverrides;
}

export interface LiveClusterOptions {
  readonly kind: 'cluster';
  readonly target: DiagnoseTarget;
  /** Flags that are passed to every kubectl call. */
  readonly flags: readonly string[];
  readonly debugImage: string | null;
  readonly save: string | null;
  readonly watch: boolean;
}

/** Options that replace the values that `diagnose` would otherwise detect. */
export interface DetectionOverrides {
  readonly profile: Profile | null;
  /**
   * True for `--profile=auto`. If the pod specs do not show which system the pods run, `diagnose`
   * then detects the system from their listening ports.
   */
  readonly auto: boolean;
  readonly ports: PortOverride | null;
  readonly members: readonly string[] | null;
  readonly observers: readonly string[];
  readonly size: number | null;
  readonly mesh: EvaluationSettings['mesh'];
  /** TLS settings and credentials for the status requests to the servers. */
  readonly serverClient?: HttpClientConfig | undefined;
}

/** Options that only apply to a live cluster. */
const CLUSTER_OPTIONS = [
  OPTIONS.selector,
  OPTIONS.namespace,
  OPTIONS.context,
  OPTIONS.kubeconfig,
  OPTIONS.as,
  OPTIONS.asGroup,
  OPTIONS.serverClientConfig,
  OPTIONS.debugImage,
  OPTIONS.save,
  OPTIONS.watch,
];

/** The options that are allowed with `diagnose --log`, which analyzes a log file offline. */
const LOG_OPTIONS = [
  OPTIONS.log,
  OPTIONS.profile,
  OPTIONS.profileFile,
  OPTIONS.output,
  OPTIONS.json,
];

type InspectOptions = OptionValues<typeof CLUSTER_INSPECTION_OPTIONS>;

/** Parses the arguments of `diagnose`. Rejects with a UsageError if they are invalid. */
export async function readDiagnoseArguments(args: readonly string[]): Promise<DiagnoseSettings> {
  const { given, positionals } = parseCommandLine(args, 'diagnose');
  const options = parseOptions(given, OPTIONS);
  const { from, log, save, watch, debugImage, output } = options;
  if (options.json && output !== null && output !== 'json') {
    throw new UsageError('--json and -o are mutually exclusive; set only one of them');
  }
  const settings = {
    output: options.json ? 'json' : (output ?? 'table'),
    overrides: await readDetectionOverrides(options),
  } as const;
  const rejectUnused = (mode: string, isUnused: (name: string) => boolean): void => {
    const unused = [...given.keys()].find(isUnused);
    if (unused !== undefined)
      throw new UsageError(`--${unused} has no effect with ${mode}; remove it`);
    if (positionals[0] !== undefined) {
      throw new UsageError(
        `unexpected argument ${quote(positionals[0])}: ${mode} does not contact a cluster`,
      );
    }
  };
  if (log !== null) {
    rejectUnused('--log', (name) => !LOG_OPTIONS.some((option) => option.name === name));
    if (settings.overrides.auto)
      throw new UsageError(
        '--profile=auto cannot be used with --log; set --profile to the system that wrote the log',
      );
    return { ...settings, source: { kind: 'log', path: log } };
  }
  if (from !== null) {
    rejectUnused('--from', (name) => CLUSTER_OPTIONS.some((option) => option.name === name));
    return { ...settings, source: { kind: 'folder', path: from } };
  }
  if (watch && save !== null) {
    throw new UsageError('--save and --watch are mutually exclusive; set only one of them');
  }
  const target = parseTarget(positionals, options.selector);
  const flags = buildKubectlFlags(options);
  return { ...settings, source: { kind: 'cluster', target, flags, debugImage, save, watch } };
}

/** Returns the flags that select the cluster, the namespace and the user for kubectl. */
export function buildKubectlFlags(options: InspectOptions): string[] {
  const flags = (['context', 'kubeconfig', 'namespace', 'as'] as const).flatMap((name) =>
    options[name] === null ? [] : [`--${name}=${options[name]}`],
  );
  return [...flags, ...(options.asGroup ?? []).map((group) => `--as-group=${group}`)];
}

/**
 * Reads the command-line options that override automatic detection, such as `--profile` and
 * `--members`. Also loads the files given by `--profile-file` and `--server-client-config`.
 */
export async function readDetectionOverrides(options: InspectOptions): Promise<DetectionOverrides> {
  const { profile, profileFile, serverClientConfig } = options;
  if (profile !== null && profileFile !== null) {
    throw new UsageError(
      '--profile and --profile-file are mutually exclusive; set only one of them',
    );
  }
  const custom = await loadFile('--profile-file', profileFile, async (path) =>
    readProfileFile(path, await readConfigFileOrPipe(path)),
  );
  return {
    profile: custom ?? (profile === AUTO_DETECT_PROFILE ? null : profile),
    auto: profile === AUTO_DETECT_PROFILE,
    ports: options.ports,
    members: options.members?.map(({ name }) => name) ?? null,
    observers: options.observers?.map(({ name }) => name) ?? [],
    size: options.ensembleSize,
    mesh: options.mesh ?? 'auto',
    serverClient: await loadFile('--server-client-config', serverClientConfig, loadClientConfig),
  };
}

async function loadFile<T>(
  flag: string,
  path: string | null,
  load: (path: string) => Promise<T>,
): Promise<T | undefined> {
  try {
    return path === null ? undefined : await load(path);
  } catch (error) {
    throw new UsageError(`${flag}: ${describeFileError(error)}`);
  }
}

/** The pods to inspect. */
export type DiagnoseTarget =
  | { readonly kind: 'statefulset'; readonly name: string }
  | { readonly kind: 'selector'; readonly selector: string }
  | { readonly kind: 'pods'; readonly names: readonly string[] };

/** A reference such as `statefulset/NAME` or `pod/NAME`. The name must be an RFC 1123 subdomain. */
const OBJECT_REFERENCE =
  /^(?:(sts|statefulsets?)(?:\.apps)?\/|(?:po|pods?)\/)?([a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?)$/;

/**
 * Parses the positional arguments and the label selector. Throws a UsageError if they are invalid.
 */
export function parseTarget(args: readonly string[], selector: string | null): DiagnoseTarget {
  // Like kubectl, accept `statefulset NAME` as well as `statefulset/NAME`.
  const [kind, ...names] = args;
  const hasKind = OBJECT_REFERENCE.test(`${kind}/name`) && (names.length > 0 || selector !== null);
  const references = hasKind ? names.map((name) => `${kind}/${name}`) : args;
  const objects = references.map((arg) => {
    const [, set, name] = OBJECT_REFERENCE.exec(arg) ?? [];
    if (name !== undefined) return { name, isSet: set !== undefined };
    throw new UsageError(
      `${quote(arg)} is neither a StatefulSet nor a pod; specify statefulset/NAME or a pod name`,
    );
  });
  const [first, second] = objects;
  if (selector !== null) {
    if (first !== undefined) {
      throw new UsageError(
        `-l and ${quote(first.name)} are mutually exclusive; set only one of them`,
      );
    }
    if (selector.startsWith('-')) throw new UsageError(`-l needs a selector, such as app=zk`);
    return { kind: 'selector', selector };
  }
  if (first === undefined) {
    throw new UsageError(
      'diagnose needs a target: statefulset/NAME, names of pods, or -l SELECTOR; without a cluster, use --from DIR or --log FILE',
    );
  }
  if (!objects.some(({ isSet }) => isSet)) {
    return { kind: 'pods', names: [...new Set(objects.map(({ name }) => name))] };
  }
  if (second === undefined) return { kind: 'statefulset', name: first.name };
  throw new UsageError(
    `unexpected argument ${quote(second.name)}: a StatefulSet cannot be diagnosed together with another target`,
  );
}

/**
 * Formats the selection of pods as on the command line, such as `statefulset/db` or `-l app=db`.
 */
export function formatTarget(target: DiagnoseTarget): string {
  switch (target.kind) {
    case 'statefulset':
      return `statefulset/${target.name}`;
    case 'selector':
      return `-l ${target.selector}`;
    case 'pods':
      return target.names.map((name) => `pod/${name}`).join(' ');
  }
}
