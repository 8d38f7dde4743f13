import { ROLLOUT_OPTIONS } from '../../agent/config/cli-options.ts';
import {
  adviseOnExtraArgument,
  parseCommandLine,
  parseOptions,
} from '../../agent/config/sources.ts';
import { UsageError } from '../../common/input/usage-error.ts';
import {
  buildKubectlFlags,
  parseTarget,
  readDetectionOverrides,
} from '../diagnose/cluster-arguments.ts';
import type { RolloutSettings } from './settings.ts';

/** Parses the arguments of `rollout`. Rejects with a UsageError if they are invalid. */
export async function readRolloutArguments(args: readonly string[]): Promise<RolloutSettings> {
  const commandLine = parseCommandLine(args, 'rollout');
  const { given, positionals } = commandLine;
  const options = parseOptions(given, ROLLOUT_OPTIONS);
  const { restart, failover, only, departing, mayStop, dryRun, yes, timeoutMs, debugImage } =
    options;
  // kubectl accepts both `statefulset/NAME` and `statefulset NAME`.
  const reference = positionals.join('/');
  const target = reference.split('/').length === 2 ? parseTarget([reference], null) : null;
  if (target?.kind !== 'statefulset') {
    const remedy = 'run rollout statefulset/NAME, and add --restart to replace all its pods';
    throw new UsageError(
      `rollout needs exactly one StatefulSet; ${adviseOnExtraArgument(commandLine, remedy)}`,
    );
  }
  if (dryRun && debugImage !== null) {
    throw new UsageError(
      '--dry-run and --debug-image are mutually exclusive, because adding an ephemeral container changes the pod; set only one of them',
    );
  }
  if (mayStop !== null && (restart || failover || only !== null)) {
    throw new UsageError(
      '--may-stop replaces no pod, so it cannot be combined with --restart, --failover or --only; remove them',
    );
  }
  const flags = buildKubectlFlags(options);
  const overrides = await readDetectionOverrides(options);
  return {
    name: target.name,
    restart,
    failover,
    only,
    departing,
    skip: options.skip ?? [],
    acceptedRisks: options.acceptRisk ?? [],
    mayStop,
    dryRun,
    yes,
    timeoutMs,
    flags,
    overrides,
    debugImage,
  };
}
