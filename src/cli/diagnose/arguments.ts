import { existsSync } from 'node:fs';
import { DIAGNOSE_OPTIONS as OPTIONS } from '../../agent/config/cli-options.ts';
import { parseCommandLine, parseOptions } from '../../agent/config/sources.ts';
import { quote, UsageError } from '../../common/input/usage-error.ts';
import { buildKubectlFlags, parseTarget, readDetectionOverrides } from './cluster-arguments.ts';
import type { DetectionOverrides, DiagnoseTarget } from './request.ts';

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

/** Options that only apply to a live cluster. */
const CLUSTER_OPTIONS = [
  OPTIONS.selector,
  OPTIONS.namespace,
  OPTIONS.context,
  OPTIONS.kubeconfig,
  OPTIONS.as,
  OPTIONS.asGroup,
  OPTIONS.podLogin,
  OPTIONS.loginKey,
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

/**
 * Matches an argument that is a file rather than a pod: standard input, a path, or a name with the
 * extension of a log, which may be rotated. A reference such as `pod/NAME` never matches.
 */
const FILE_ARGUMENT =
  /^(?!(?:po|pods?|sts|statefulsets?)(?:\.apps)?\/)(?:-$|\.{0,2}\/|.*\.(?:log|out|txt|jsonl?|csv|gz)(?:\.[\d-]+)?$)/i;

/** A pod's name can end in `.log` too, so such a name counts as a file only if that file exists. */
function isFileArgument(argument: string): boolean {
  const mayBePod = argument !== '-' && !argument.includes('/');
  return FILE_ARGUMENT.test(argument) && (!mayBePod || existsSync(argument));
}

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
  const rejectUnused = (
    mode: string,
    advice: string,
    isUnused: (name: string) => boolean,
  ): void => {
    const unused = [...given.keys()].find(isUnused);
    if (unused !== undefined)
      throw new UsageError(`--${unused} has no effect with ${mode}; remove it`);
    if (positionals[0] !== undefined) {
      throw new UsageError(`unexpected argument ${quote(positionals[0])}: ${mode} ${advice}`);
    }
  };
  if (log !== null) {
    const advice =
      'takes one file only and does not contact a cluster; to read several logs together, run grep -H "" FILE... | quorum-probe diagnose --log -';
    rejectUnused('--log', advice, (name) => !LOG_OPTIONS.some((option) => option.name === name));
    return { ...settings, source: { kind: 'log', path: log } };
  }
  if (from !== null) {
    const advice = 'takes one folder only and does not contact a cluster';
    rejectUnused('--from', advice, (name) =>
      CLUSTER_OPTIONS.some((option) => option.name === name),
    );
    return { ...settings, source: { kind: 'folder', path: from } };
  }
  if (watch && save !== null) {
    throw new UsageError('--save and --watch are mutually exclusive; set only one of them');
  }
  const [first] = positionals;
  if (first !== undefined && isFileArgument(first)) {
    throw new UsageError(
      `${quote(first)} looks like a file; use --log FILE for a server log, --from DIR for a saved folder, or pod/NAME for a pod`,
    );
  }
  const target = parseTarget(positionals, options.selector);
  const flags = buildKubectlFlags(options);
  return { ...settings, source: { kind: 'cluster', target, flags, debugImage, save, watch } };
}
