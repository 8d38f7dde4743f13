import { CLI_RULES } from '../../../systems/cli.ts';
import type { LogDetection } from '../../../systems/shared/logs/detection.ts';
import { CLIENT_PROGRAM_LINE } from '../../../systems/zookeeper/log-writers.ts';

export interface LogDetectionRule extends LogDetection {
  /** The name of the built-in profile, or null for a program that has no profile. */
  readonly profile: string | null;
}

export const LOG_DETECTION_RULES: readonly LogDetectionRule[] = [
  ...[...CLI_RULES].map(([profile, { logDetection }]) => ({ profile, ...logDetection })),
  { profile: null, pattern: CLIENT_PROGRAM_LINE },
];
