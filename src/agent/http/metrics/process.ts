import { monitorEventLoopDelay } from 'node:perf_hooks';
import { SCAN_ERRORS } from '../../../common/model/agent-view.ts';
import {
  defineCounter,
  defineCurrentSeries,
  defineGauge,
  defineInfoSeries,
  defineSeriesPerState,
  type MetricDefinition,
  type ProcessStats,
} from './definition.ts';

/** A subset of the standard Prometheus process metrics. */
export const processMetrics: readonly MetricDefinition[] = [
  defineCounter(
    'process_cpu_seconds_total',
    'CPU time of the sidecar, user and system.',
    ({ process }) => process.cpuSeconds,
  ),
  defineGauge(
    'process_resident_memory_bytes',
    'Resident memory of the sidecar.',
    ({ process }) => process.residentBytes,
  ),
  defineGauge(
    'process_start_time_seconds',
    'When the sidecar started, in Unix time.',
    ({ process }) => process.startedAtSeconds,
  ),
  defineGauge(
    'nodejs_heap_size_used_bytes',
    "JavaScript heap in use, including garbage; the image's flags limit it to 48 MiB.",
    ({ process }) => process.heapUsedBytes,
  ),
  defineGauge(
    'nodejs_eventloop_lag_max_seconds',
    'Longest delay of a one-second timer in the last one to two minutes. Scraping does not reset it.',
    ({ process }) => process.eventLoopLagSeconds,
  ),
];

/**
 * How often event loop lag is sampled. A shorter interval would make the sampling timer the main
 * source of CPU usage in an idle sidecar.
 */
const LAG_RESOLUTION_MS = 1000;

/**
 * The length of the window in which the maximum event loop lag is measured. The metric covers the
 * current and the previous window, so a spike stays visible long enough to be scraped.
 */
const LAG_WINDOW_MS = 60_000;

/**
 * Starts monitoring event loop lag. Returns a function that reads the current process statistics.
 */
export function createProcessStatsReader(): () => ProcessStats {
  const startedAtSeconds = Date.now() / 1000 - process.uptime();
  const delays = monitorEventLoopDelay({ resolution: LAG_RESOLUTION_MS });
  delays.enable();
  let beforeNs = 0;
  setInterval(() => {
    beforeNs = delays.max;
    delays.reset();
  }, LAG_WINDOW_MS).unref();
  return () => {
    const cpu = process.cpuUsage();
    const memory = process.memoryUsage();
    const longestSeconds = Math.max(beforeNs, delays.max) / 1e9;
    return {
      cpuSeconds: (cpu.user + cpu.system) / 1e6,
      residentBytes: memory.rss,
      heapUsedBytes: memory.heapUsed,
      startedAtSeconds,
      eventLoopLagSeconds: Math.max(0, longestSeconds - LAG_RESOLUTION_MS / 1000),
    };
  };
}

const SCAN_REASONS = ['start', 'change', 'max-age', 'confirm'] as const;

/**
 * Metrics about quorum-probe itself: its reads of the socket table, dropped log lines and version.
 */
export const selfMonitoringMetrics: readonly MetricDefinition[] = [
  defineGauge(
    'quorum_probe_scan_duration_seconds',
    'How long the last scan of the socket tables took, from its first read to its last.',
    ({ report }) => report.scan.durationMs / 1000,
  ),
  defineGauge(
    'quorum_probe_scan_source',
    'Where the last scan read the socket table; always 1.',
    defineCurrentSeries('source', ({ report }) => report.scan.source),
  ),
  defineCounter(
    'quorum_probe_scans_total',
    'Scans of the socket tables, by trigger.',
    defineSeriesPerState('reason', SCAN_REASONS, (reason, { totals }) => totals.scans[reason]),
  ),
  defineCounter(
    'quorum_probe_scan_errors_total',
    'Errors while reading sockets and other inputs or publishing results, by reason. A reason is absent until its first error.',
    defineSeriesPerState('reason', SCAN_ERRORS, (reason, { totals }) =>
      totals.scanErrors[reason] > 0 ? totals.scanErrors[reason] : undefined,
    ),
  ),
  defineGauge(
    'quorum_probe_last_scan_timestamp_seconds',
    'When the last successful scan began, in Unix time; 0 before the first.',
    ({ report: { scan } }) => (scan.at === null ? 0 : Date.parse(scan.at) / 1000),
  ),
  defineCounter(
    'quorum_probe_log_lines_dropped_total',
    'Log lines dropped because standard output was blocked or full.',
    ({ logLinesDropped }) => logLinesDropped,
  ),
  defineGauge(
    'quorum_probe_build_info',
    'The versions of the sidecar and of Node.js; always 1.',
    defineInfoSeries(['version', 'node'], ({ build }) => ({
      version: build.version,
      node: build.node,
    })),
  ),
];
