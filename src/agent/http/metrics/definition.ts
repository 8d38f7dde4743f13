import type { SidecarCounters } from '../../../common/model/agent-view.ts';
import type { Report } from '../../../common/model/report.ts';
import type { MonitoredTargets } from '../health.ts';

/** The labels of `quorum_probe_build_info`. */
export interface BuildInfo {
  /** The package's version. */
  readonly version: string;
  /** The Node.js version, from `process.version`. */
  readonly node: string;
}

/** The resource usage of the quorum-probe process. */
export interface ProcessStats {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  readonly heapUsedBytes: number;
  readonly startedAtSeconds: number;
  readonly eventLoopLagSeconds: number;
}

/** The data from which the response to one Prometheus scrape is computed. */
export interface MetricsInput {
  readonly report: Report;
  /** Whether `/readyz` responds with 200. Unlike `report.ready`, this is false during shutdown. */
  readonly ready: boolean;
  readonly totals: SidecarCounters;
  readonly watched: MonitoredTargets;
  readonly build: BuildInfo;
  readonly process: ProcessStats;
  /** Number of log lines dropped since startup. */
  readonly logLinesDropped: number;
}

export interface Sample {
  readonly labels: Readonly<Record<string, string | number>>;
  /**
   * The sample's value, or `null` if it is unknown. For an unknown value, a gauge shows NaN and a
   * counter keeps its last value, or is omitted if it has none.
   */
  readonly value: number | null;
}

/** The label names of a metric and the function that collects its samples. */
export interface MetricSeriesDefinition {
  readonly labels: readonly string[];
  /**
   * Whether a series that has ended is exported as 0 for a while. Alerts need that on stores without
   * staleness markers, which would otherwise return the series' last value for five more minutes.
   */
  readonly endsWithZero?: true;
  samples(source: MetricsInput): readonly Sample[];
}

/**
 * Defines a metric. Both the `/metrics` endpoint and the generated documentation use this
 * definition.
 */
export interface MetricDefinition extends MetricSeriesDefinition {
  readonly name: string;
  readonly type: 'gauge' | 'counter';
  readonly help: string;
}

/**
 * The value of a metric sample. A boolean is exported as 0 or 1, and `null` means that the value is
 * currently unknown. `undefined` means that the series does not apply to this pod, and omits it.
 */
export type Value = number | boolean | null | undefined;

/** Either labelled series, or a function that returns the value of an unlabelled metric. */
type SeriesSource = MetricSeriesDefinition | ((source: MetricsInput) => Value);

export function defineGauge(name: string, help: string, values: SeriesSource): MetricDefinition {
  return { name, type: 'gauge', help, ...toSeries(values) };
}

export function defineCounter(name: string, help: string, values: SeriesSource): MetricDefinition {
  return { name, type: 'counter', help, ...toSeries(values) };
}

function toSeries(values: SeriesSource): MetricSeriesDefinition {
  if (typeof values !== 'function') return values;
  return { labels: [], samples: (source) => toSamples({}, values(source)) };
}

/** Returns one sample, or none if the series does not apply. */
export function toSamples(labels: Sample['labels'], value: Value): Sample[] {
  if (value === undefined) return [];
  return [{ labels, value: typeof value === 'boolean' ? Number(value) : value }];
}

export function toSeconds(ms: number | null | undefined): Value {
  return ms == null ? ms : ms / 1000;
}

/** Defines an info metric, whose value is always 1 and whose labels hold the data. */
export function defineInfoSeries<Label extends string>(
  labels: readonly Label[],
  getLabels: (source: MetricsInput) => Readonly<Record<Label, string>>,
): MetricSeriesDefinition {
  return { labels, samples: (source) => toSamples(getLabels(source), 1) };
}

/** Defines one time series for each entry of `states`, with that entry as the value of `label`. */
export function defineSeriesPerState<State extends string>(
  label: string,
  states: readonly State[],
  value: (state: State, source: MetricsInput) => Value,
): MetricSeriesDefinition {
  return {
    labels: [label],
    samples: (source) =>
      states.flatMap((state) => toSamples({ [label]: state }, value(state, source))),
  };
}

/** Defines a state set: the series of the current state is 1, and the others are 0. */
export function defineEnumSeries(
  label: string,
  states: readonly string[],
  current: (source: MetricsInput) => string,
): MetricSeriesDefinition {
  return defineSeriesPerState(label, states, (state, source) => state === current(source));
}

/** Defines a series with the value 1 whose label is the current state. Without a state, there is no series. */
export function defineCurrentSeries(
  label: string,
  getState: (source: MetricsInput) => string | null | undefined,
): MetricSeriesDefinition {
  return {
    labels: [label],
    samples(source) {
      const state = getState(source);
      return state == null ? [] : toSamples({ [label]: state }, 1);
    },
  };
}

/** Defines one series for each configured peer. */
export function defineSeriesPerPeer(
  value: (peer: string, source: MetricsInput) => Value,
): MetricSeriesDefinition {
  return {
    labels: ['peer'],
    samples: (source) =>
      source.watched.peers.flatMap((peer) => toSamples({ peer }, value(peer, source))),
  };
}

/** Defines one series for each monitored port. */
export function defineSeriesPerPort(
  value: (port: number, source: MetricsInput) => Value,
): MetricSeriesDefinition {
  return {
    labels: ['port', 'port_role'],
    samples: (source) =>
      source.watched.ports.flatMap(({ port, role }) =>
        toSamples({ port, port_role: role }, value(port, source)),
      ),
  };
}

/** Defines one series for each combination of a monitored port and one of `states`. */
export function defineSeriesPerPortAndState<State extends string>(
  label: string,
  states: readonly State[],
  value: (port: number, state: State, source: MetricsInput) => Value,
): MetricSeriesDefinition {
  return {
    labels: ['port', 'port_role', label],
    samples: (source) =>
      source.watched.ports.flatMap(({ port, role }) =>
        states.flatMap((state) =>
          toSamples({ port, port_role: role, [label]: state }, value(port, state, source)),
        ),
      ),
  };
}
