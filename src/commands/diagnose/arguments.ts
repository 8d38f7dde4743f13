import { DIAGNOSE_OPTIONS as OPTIONS } from '../../config/options.ts';
import { parseCommandLine, parseOptions } from '../../config/sources.ts';
import { quote, UsageError } from '../../config/usage-error.ts';
import { AUTO_PROFILE } from '../../config/values.ts';
import type { Profile } from '../../model/profile.ts';
import type { EvaluationSettings } from '../../model/settings.ts';
import type { PortOverride } from '../../profiles/index.ts';

/** The parsed command line of `diagnose`. */
export interface DiagnoseSettings {
  readonly source: ClusterSource | { readonly kind: 'folder'; readonly path: string };
  readonly output: 'table' | 'json' | 'short';
  readonly overrides: Overrides;
}

export interface ClusterSource {
  readonly kind: 'cluster';
  readonly target: Target;
  /** Flags that are passed to every kubectl call. */
  readonly flags: readonly string[];
  readonly debugImage: string | null;
  readonly save: string | null;
  readonly watch: boolean;
}

/** Options that replace the values that `diagnose` would otherwise detect. */
export interface Overrides {
  readonly profile: Profile | null;
  /** If true, listening ports identify the system when the pod specs do not. */
  readonly auto: boolean;
  readonly ports: PortOverride | null;
  readonly members: readonly string[] | null;
  readonly observers: readonly string[];
  readonly size: number | null;
  readonly mesh: EvaluationSettings['mesh'];
}

/** Options that only apply to a live cluster. */
const CLUSTER_OPTIONS = [
  ...[OPTIONS.selector, OPTIONS.namespace, OPTIONS.context, OPTIONS.kubeconfig],
  ...[OPTIONS.debugImage, OPTIONS.save, OPTIONS.watch],
];

/** Parses the arguments of `diagnose`. Throws a UsageError if they are invalid. */
export function readDiagnoseArguments(args: readonly string[]): DiagnoseSettings {
  const { given: written, positionals: targets } = parseCommandLine(args, 'diagnose');
  const options = parseOptions(written, OPTIONS);
  const { from, save, watch, debugImage, output, profile } = options;
  if (options.json && output !== null && output !== 'json') {
    throw new UsageError('--json and -o exclude each other; give one of them');
  }
  const settings = {
    output: options.json ? 'json' : (output ?? 'table'),
    overrides: {
      profile: profile === AUTO_PROFILE ? null : profile,
      auto: profile === AUTO_PROFILE,
      ports: options.ports,
      members: options.members?.map(({ name }) => name) ?? null,
      observers: options.observers?.map(({ name }) => name) ?? [],
      size: options.ensembleSize,
      mesh: options.mesh ?? 'auto',
    },
  } as const;
  if (from !== null) {
    const other = CLUSTER_OPTIONS.find(({ name }) => written.has(name));
    if (other !== undefined) {
      throw new UsageError(
        `--${other.name} has no effect with --from, which asks no cluster; leave it out`,
      );
    }
    if (targets[0] !== undefined) {
      throw new UsageError(
        `unexpected argument ${quote(targets[0])}: --from judges the folder alone`,
      );
    }
    return { ...settings, source: { kind: 'folder', path: from } };
  }
  if (watch && save !== null) {
    throw new UsageError('--save and --watch exclude each other; give one of them');
  }
  const target = parseTarget(targets, options.selector);
  const flags = (['context', 'kubeconfig', 'namespace'] as const).flatMap((name) =>
    options[name] === null ? [] : [`--${name}=${options[name]}`],
  );
  return { ...settings, source: { kind: 'cluster', target, flags, debugImage, save, watch } };
}

/** The pods to inspect. */
export type Target =
  | { readonly kind: 'statefulset'; readonly name: string }
  | { readonly kind: 'selector'; readonly selector: string }
  | { readonly kind: 'pods'; readonly names: readonly string[] };

/** A reference such as `statefulset/NAME` or `pod/NAME`. The name must be an RFC 1123 subdomain. */
const OBJECT_REFERENCE =
  /^(?:(sts|statefulsets?)(?:\.apps)?\/|(?:po|pods?)\/)?([a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?)$/;

/**
 * Parses the positional arguments and the label selector. Throws a UsageError if they are invalid.
 */
export function parseTarget(args: readonly string[], selector: string | null): Target {
  // Like kubectl, accept `statefulset NAME` as well as `statefulset/NAME`.
  const [kind, ...names] = args;
  const hasKind = OBJECT_REFERENCE.test(`${kind}/name`) && (names.length > 0 || selector !== null);
  const references = hasKind ? names.map((name) => `${kind}/${name}`) : args;
  const objects = references.map((arg) => {
    const [, set, name] = OBJECT_REFERENCE.exec(arg) ?? [];
    if (name !== undefined) return { name, isSet: set !== undefined };
    throw new UsageError(
      `${quote(arg)} is neither a StatefulSet nor a pod; write statefulset/NAME or a pod's name`,
    );
  });
  const [first, second] = objects;
  if (selector !== null) {
    if (first !== undefined) {
      throw new UsageError(`-l and ${quote(first.name)} exclude each other; give one of them`);
    }
    if (selector.startsWith('-')) throw new UsageError(`-l needs a selector, such as app=zk`);
    return { kind: 'selector', selector };
  }
  if (first === undefined) {
    throw new UsageError(
      'diagnose needs a target: statefulset/NAME, names of pods, or -l SELECTOR; to judge a saved folder, --from DIR',
    );
  }
  if (!objects.some(({ isSet }) => isSet)) {
    return { kind: 'pods', names: [...new Set(objects.map(({ name }) => name))] };
  }
  if (second === undefined) return { kind: 'statefulset', name: first.name };
  throw new UsageError(`${quote(second.name)}: one StatefulSet is diagnosed at a time`);
}

/** Formats a target in command-line syntax. */
export function formatTarget(target: Target): string {
  switch (target.kind) {
    case 'statefulset':
      return `statefulset/${target.name}`;
    case 'selector':
      return `-l ${target.selector}`;
    case 'pods':
      return target.names.map((name) => `pod/${name}`).join(' ');
  }
}
