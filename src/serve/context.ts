import type { ServeCommandSettings } from '../agent/config/settings.ts';
import { createMetricCounterRecorder, type MetricCounterRecorder } from '../agent/loop/totals.ts';
import type { ScanError } from '../common/model/agent-view.ts';
import { createDeduplicatingWarningLogger, type SidecarLogger } from './log.ts';

/** The settings, clock, log and error counters that all parts of the sidecar share. */
export interface SidecarContext extends SidecarLogger {
  readonly command: ServeCommandSettings;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  readonly totals: MetricCounterRecorder;
  /** Logs a failure unless it repeats the previous one. */
  readonly logError: (what: string, reason: string) => void;
  /** Counts and logs the failure of a source. */
  readonly onError: (error: ScanError, what: string, reason: string) => void;
  /** Logs an unexpected exception, which indicates a bug in quorum-probe. */
  readonly onFault: (error: unknown) => void;
}

export function createSidecarContext(
  command: ServeCommandSettings,
  logger: SidecarLogger,
): SidecarContext {
  const totals = createMetricCounterRecorder(command.evaluation.profile);
  const logError = createDeduplicatingWarningLogger(logger.log);
  return {
    ...logger,
    command,
    clock: () => performance.now(),
    totals,
    logError,
    onError(error, what, reason) {
      totals.countError(error);
      logError(what, reason);
    },
    onFault: (error) =>
      logError('judging', error instanceof Error ? (error.stack ?? error.message) : String(error)),
  };
}
