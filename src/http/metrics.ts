import type { RequestHandler } from 'express';
import { Counter, Gauge, Registry } from 'prom-client';
import type { SidecarStateReader } from '../model/agent-view.ts';
import type { Report } from '../model/report.ts';
import { memoizeLast } from '../util/pure/collections.ts';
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

/** A registered metric and its latest samples. */
interface RegisteredMetric {
  readonly definition: MetricDefinition;
  samples: readonly Sample[];
  readonly metric: Gauge | Counter;
}

/**
 * Creates a private registry that renders `definitions` in Prometheus text format 0.0.4. If a
 * metric cannot be collected, the scrape still succeeds: `onFailure` is called, gauges show NaN and
 * counters keep their last values. Calls to `render` must not overlap.
 */
export function createMetricsRenderer(
  definitions: readonly MetricDefinition[],
  onFailure: () => void,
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
        entry.samples = collectSamples(entry, source, onFailure);
        // Reset the metric before setting its values. This removes series that no longer exist, and
        // prevents `inc` from adding a counter's new total to its old total.
        entry.metric.reset();
        for (const { labels, value } of entry.samples) {
          entry.metric.inc(labels, value ?? Number.NaN);
        }
      }
      // prom-client writes `Nan`, but the Prometheus text format specifies `NaN`.
      return (await registry.metrics()).replaceAll(/ Nan$/gm, ' NaN');
    },
  };
}

function collectSamples(
  { definition: { type, samples }, samples: before }: RegisteredMetric,
  source: MetricsInput,
  onFailure: () => void,
): readonly Sample[] {
  try {
    const current = samples(source);
    if (type === 'gauge' || current.every(({ value }) => value !== null)) return current;
    // An unreadable counter keeps its last value, because a drop to 0 would look like a restart.
    const last = new Map(before.map(({ labels, value }) => [JSON.stringify(labels), value]));
    return current.map(({ labels, value }) => ({
      labels,
      value: value ?? last.get(JSON.stringify(labels)) ?? null,
    }));
  } catch {
    onFailure();
    return type === 'counter' ? before : before.map(({ labels }) => ({ labels, value: null }));
  }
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
