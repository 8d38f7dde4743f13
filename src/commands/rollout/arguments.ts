import { ROLLOUT_OPTIONS } from '../../config/options.ts';
import { parseCommandLine, parseOptions } from '../../config/sources.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { RolloutRisk } from '../../model/rollout-risks.ts';
import {
  buildKubectlFlags,
  type DetectionOverrides,
  parseTarget,
  readDetectionOverrides,
} from '../diagnose/arguments.ts';

/** The parsed command line of `rollout`. */
export interface RolloutSettings {
  /** The name of the StatefulSet. */
  readonly name: string;
  readonly restart: boolean;
  /** The pods to which the rollout is limited. `null` means that any pod may be replaced. */
  readonly only: readonly string[] | null;
  /**
   * The pod that is about to be removed by a scale-down. The rollout does not replace this pod, so it
   * keeps running with the old member configuration.
   */
  readonly departing: string | null;
  /** The pods that the rollout neither replaces nor waits for. */
  readonly skip: readonly string[];
  readonly acceptedRisks: readonly RolloutRisk[];
  readonly dryRun: boolean;
  readonly yes: boolean;
  readonly timeoutMs: number;
  /** Flags that are passed to every kubectl call. */
  readonly flags: readonly string[];
  readonly overrides: DetectionOverrides;
  readonly debugImage: string | null;
}

/** Parses the arguments of `rollout`. Rejects with a UsageError if they are invalid. */
export async function readRolloutArguments(args: readonly string[]): Promise<RolloutSettings> {
  const { given, positionals } = parseCommandLine(args, 'rollout');
  const options = parseOptions(given, ROLLOUT_OPTIONS);
  const { restart, only, departing, dryRun, yes, timeoutMs, debugImage } = options;
  // kubectl accepts both `statefulset/NAME` and `statefulset NAME`.
  const reference = positionals.join('/');
  const target = reference.split('/').length === 2 ? parseTarget([reference], null) : null;
  if (target?.kind !== 'statefulset') {
    throw new UsageError(
      'rollout needs exactly one StatefulSet; run rollout statefulset/NAME, and add --restart to replace all its pods',
    );
  }
  if (dryRun && debugImage !== null) {
    throw new UsageError(
      '--dry-run and --debug-image are mutually exclusive, because adding an ephemeral container changes the pod; set only one of them',
    );
  }
  const flags = buildKubectlFlags(options);
  const overrides = await readDetectionOverrides(options);
  return {
    name: target.name,
    restart,
    only,
    departing,
    skip: options.skip ?? [],
    acceptedRisks: options.acceptRisk ?? [],
    dryRun,
    yes,
    timeoutMs,
    flags,
    overrides,
    debugImage,
  };
}
