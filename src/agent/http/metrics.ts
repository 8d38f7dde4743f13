import type { RequestHandler } from 'express';
import { Counter, Gauge, Registry } from 'prom-client';
import type { SidecarStateReader } from '../../common/model/agent-view.ts';
import type { Report } from '../../common/model/report.ts';
import { memoizeLast } from '../../common/util/pure/collections.ts';
import { isReady, type MonitoredTargets } from './health.ts';
import { serverProxyAndPeerQueryMetrics } from './metrics/collectors.ts';
import type { BuildInfo, MetricDefinition, MetricsInput, Sample } from './metrics/definition.ts';
import { memberMetrics, peerMetrics, readinessMetrics } from './metrics/member.ts';
import { kernelMetrics, portMetrics, socketCountMetric } from './metrics/ports.ts';
import {
  createProcessStatsReader,
  processMetrics,
  selfMonitoringMetrics,
} from './metrics/process.ts';

export interface MetricsOptions {
  readonly watched: MonitoredTargets;
  readonly build: BuildInfo;
  /** Returns the number of log lines dropped since startup. */
  readonly logLinesDropped: () => number;
}

/**
 * Serves `GET /metrics`. The response is always 200 in Prometheus text format 0.0.4, regardless of
 * the Accept header.
 */
export function createMetricsHandler(
  view: SidecarStateReader,
  { watched, build, logLinesDropped }: MetricsOptions,
): RequestHandler {
  const readProcess = createProcessStatsReader();
  const { contentType, render } = createMetricsRenderer(METRICS, () =>
    view.countError('collect-failed'),
  );

  async function renderMetricsBody(report: Report, ready: boolean): Promise<Buffer> {
    const text = await render({
      report,
      ready,
      watched,
      build,
      totals: view.totals(),
      process: readProcess(),
      logLinesDropped: logLinesDropped(),
    });
    return Buffer.from(text);
  }

  // The rendered metrics are cached for up to a second, or until the health report changes, so that
  // many scrapers cost no more CPU than one.
  const renderCached = memoizeLast((_second: number, report: Report, ready: boolean) =>
    renderMetricsBody(report, ready),
  );
  return async (_request, response) => {
    const report = view.report();
    const second = Math.floor(performance.now() / 1_000);
    const text = await renderCached(second, report, isReady(view, report));
    response.set('Content-Type', contentType).send(text);
  };
}

/** Prometheus looks back five minutes for a sample, so every scraper sees at least one of the zeros. */
export const ENDED_SERIES_MS = 300_000;

interface ExportedSample extends Sample {
  /** The time of the first rendering after the series had ended. */
  readonly endedAtMs?: number;
}

/** A registered metric and its latest samples. */
interface RegisteredMetric {
  readonly definition: MetricDefinition;
  samples: readonly ExportedSample[];
  readonly metric: Gauge | Counter;
}

/**
 * Creates a private registry that renders `definitions` in Prometheus text format 0.0.4. A metric
 * without samples is omitted. If a metric cannot be collected, the scrape still succeeds: `onFailure`
 * is called, gauges show NaN and counters keep their last values. Calls to `render` must not overlap.
 */
export function createMetricsRenderer(
  definitions: readonly MetricDefinition[],
  onFailure: () => void,
  clock = (): number => performance.now(),
) {
  const registry = new Registry();
  const all = definitions.map((definition): RegisteredMetric => {
    const { name, help, labels, type } = definition;
    const configuration = { name, help, labelNames: [...labels], registers: [registry] };
    const metric = type === 'gauge' ? new Gauge(configuration) : new Counter(configuration);
    return { definition, samples: [], metric };
  });
  return {
    contentType: registry.contentType,
    async render(source: MetricsInput): Promise<string> {
      for (const entry of all) {
        entry.samples = collectSamples(entry, source, clock(), onFailure);
        // Reset the metric before setting its values. This removes series that no longer exist, and
        // prevents `inc` from adding a counter's new total to its old total.
        entry.metric.reset();
        const { metric } = entry;
        for (const { labels, value } of entry.samples) {
          if (metric instanceof Gauge) metric.set(labels, value ?? Number.NaN);
          else metric.inc(labels, value ?? Number.NaN);
        }
      }
      // prom-client would write 0 for a metric that has neither labels nor a sample.
      const texts = await Promise.all(
        all
          .filter(({ samples }) => samples.length > 0)
          .map(({ definition }) => registry.getSingleMetricAsString(definition.name)),
      );
      // prom-client writes `Nan`, but the Prometheus text format specifies `NaN`.
      return `${texts.join('\n\n')}\n`.replaceAll(/ Nan$/gm, ' NaN');
    },
  };
}

function collectSamples(
  { definition: { type, samples, endsWithZero }, samples: before }: RegisteredMetric,
  source: MetricsInput,
  nowMs: number,
  onFailure: () => void,
): readonly ExportedSample[] {
  try {
    const current = samples(source);
    if (type === 'counter') return keepLastValues(before, current);
    return endsWithZero ? [...current, ...listEndedSeries(before, current, nowMs)] : current;
  } catch {
    onFailure();
    return type === 'counter' ? before : before.map(({ labels }) => ({ labels, value: null }));
  }
}

/** An unreadable counter keeps its last value, because a drop to 0 would look like a restart. */
function keepLastValues(before: readonly Sample[], current: readonly Sample[]): readonly Sample[] {
  return current.flatMap((sample) =>
    sample.value === null ? before.filter((last) => isSameSeries(last, sample)) : sample,
  );
}

function listEndedSeries(
  before: readonly ExportedSample[],
  current: readonly Sample[],
  nowMs: number,
): readonly ExportedSample[] {
  return before
    .filter((last) => !current.some((sample) => isSameSeries(last, sample)))
    .map(({ labels, endedAtMs = nowMs }) => ({ labels, value: 0, endedAtMs }))
    .filter(({ endedAtMs }) => nowMs - endedAtMs < ENDED_SERIES_MS);
}

function isSameSeries(first: Sample, second: Sample): boolean {
  return Object.entries(first.labels).every(([label, value]) => second.labels[label] === value);
}

/** Every metric that is served, in the order it is served and documented. */
export const METRICS: readonly MetricDefinition[] = [
  ...readinessMetrics,
  socketCountMetric,
  ...memberMetrics,
  ...portMetrics,
  ...peerMetrics,
  ...kernelMetrics,
  ...serverProxyAndPeerQueryMetrics,
  ...selfMonitoringMetrics,
  ...processMetrics,
];
