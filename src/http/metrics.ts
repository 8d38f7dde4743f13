import { Router } from 'express';
import { Counter, Gauge, Registry } from 'prom-client';
import type { AgentView } from '../model/agent-view.ts';
import type { Report } from '../model/report.ts';
import { keepNewest } from './api.ts';
import { isReady, type Watched } from './health.ts';
import { askedMetrics } from './metrics/asked.ts';
import type { Build, MetricDefinition, MetricSource, Sample } from './metrics/definition.ts';
import { memberMetrics, peerMetrics } from './metrics/member.ts';
import { kernelMetrics, portMetrics } from './metrics/ports.ts';
import { processMetrics, scanMetrics, watchProcess } from './metrics/process.ts';

export interface MetricsOptions {
  readonly watched: Watched;
  readonly build: Build;
  /** Log lines that found no room, since the start. */
  readonly logLinesDropped: () => number;
}

/** `GET /metrics`: always 200, the Prometheus text format 0.0.4 whatever is asked for. */
export function metricsRouter(
  view: AgentView,
  { watched, build, logLinesDropped }: MetricsOptions,
): Router {
  const readProcess = watchProcess();
  const { contentType, render } = exposition(METRICS, () => view.countError('collect-failed'));

  async function write(report: Report, ready: boolean): Promise<Buffer> {
    const text = await render({
      ...{ report, ready, watched, build },
      totals: view.totals(),
      process: readProcess(),
      logLinesDropped: logLinesDropped(),
    });
    return Buffer.from(text);
  }

  // One text of a report for all who ask within the same second: a crowd of scrapers costs no more than one.
  const textIn = keepNewest((_second: number) =>
    keepNewest((report: Report) => keepNewest((ready: boolean) => write(report, ready))),
  );
  const router = Router();
  router.get('/metrics', async (_request, response) => {
    const report = view.report();
    const second = Math.floor(performance.now() / 1_000);
    const text = await textIn(second)(report)(isReady(view, report));
    response.set('Content-Type', contentType).send(text);
  });
  return router;
}

/** One metric in the registry, with what it shows now. */
interface Shown {
  readonly definition: MetricDefinition;
  samples: readonly Sample[];
  readonly metric: Gauge | Counter;
}

/**
 * A registry of its own for `definitions`, in the Prometheus text format 0.0.4. A metric that cannot be collected is
 * reported to `onFailure` and never fails the scrape: its gauges show NaN and its counters their last values. One
 * text is written at a time.
 */
export function exposition(definitions: readonly MetricDefinition[], onFailure: () => void) {
  const registry = new Registry();
  const all = definitions.map((definition): Shown => {
    const { name, help, labels, type } = definition;
    const configuration = { name, help, labelNames: [...labels], registers: [registry] };
    const metric = type === 'gauge' ? new Gauge(configuration) : new Counter(configuration);
    return { definition, samples: [], metric };
  });
  return {
    contentType: registry.contentType,
    async render(source: MetricSource): Promise<string> {
      for (const shown of all) {
        shown.samples = collect(shown, source, onFailure);
        // Replaced as a whole: a label that is gone must not linger, and a counter's value is a running total.
        shown.metric.reset();
        for (const { labels, value } of shown.samples) {
          shown.metric.inc(labels, value ?? Number.NaN);
        }
      }
      // prom-client writes `Nan`; the format spells it `NaN`.
      return (await registry.metrics()).replaceAll(/ Nan$/gm, ' NaN');
    },
  };
}

function collect(
  { definition: { type, samples }, samples: before }: Shown,
  source: MetricSource,
  onFailure: () => void,
): readonly Sample[] {
  // A counter that cannot be read now keeps its last value: a fall to 0 would look like a restart.
  const kept = type === 'counter' ? before : before.map(({ labels }) => ({ labels, value: null }));
  const last = new Map(kept.map(({ labels, value }) => [JSON.stringify(labels), value]));
  try {
    return samples(source).map(({ labels, value }) => ({
      labels,
      value: value ?? last.get(JSON.stringify(labels)) ?? null,
    }));
  } catch {
    onFailure();
    return kept;
  }
}

/** Every metric that is served, in the order it is served and documented. */
export const METRICS: readonly MetricDefinition[] = [
  ...memberMetrics,
  ...portMetrics,
  ...peerMetrics,
  ...kernelMetrics,
  ...askedMetrics,
  ...scanMetrics,
  ...processMetrics,
];
