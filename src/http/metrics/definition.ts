import type { AgentTotals } from '../../model/agent-view.ts';
import type { Report } from '../../model/report.ts';
import type { Watched } from '../health.ts';

/** The program as it runs, for `quorum_probe_build_info`. */
export interface Build {
  /** The package's version. */
  readonly version: string;
  /** The runtime's version, as `process.version` has it. */
  readonly node: string;
}

/** What the probe itself uses, at one moment. */
export interface ProcessFigures {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  readonly heapUsedBytes: number;
  readonly startedAtSeconds: number;
  readonly eventLoopLagSeconds: number;
}

/** All that one scrape shows, taken at one moment. */
export interface MetricSource {
  readonly report: Report;
  /** What `/readyz` answers: the report's readiness, refused while stopping. */
  readonly ready: boolean;
  readonly totals: AgentTotals;
  readonly watched: Watched;
  readonly build: Build;
  readonly process: ProcessFigures;
  /** Log lines that found no room, since the start. */
  readonly logLinesDropped: number;
}

export interface Sample {
  readonly labels: Readonly<Record<string, string | number>>;
  /** `null`: not known now. A gauge shows NaN, a counter its last value. */
  readonly value: number | null;
}

/** What a metric shows. */
export interface Series {
  readonly labels: readonly string[];
  samples(source: MetricSource): readonly Sample[];
}

/** One metric: what the documentation prints, and where its values come from. */
export interface MetricDefinition extends Series {
  readonly name: string;
  readonly type: 'gauge' | 'counter';
  readonly help: string;
}

/** `null`: not known now. */
type Value = number | boolean | null;

/** A metric of several series, or of the only value that a function gives. */
type Shown = Series | ((source: MetricSource) => Value);

export function gauge(name: string, help: string, shown: Shown): MetricDefinition {
  return { name, type: 'gauge', help, ...seriesOf(shown) };
}

export function counter(name: string, help: string, shown: Shown): MetricDefinition {
  return { name, type: 'counter', help, ...seriesOf(shown) };
}

function seriesOf(shown: Shown): Series {
  if (typeof shown !== 'function') return shown;
  return { labels: [], samples: (source) => [sample({}, shown(source))] };
}

export function sample(labels: Sample['labels'], value: Value): Sample {
  return { labels, value: typeof value === 'boolean' ? Number(value) : value };
}

export function seconds(ms: number | null | undefined): number | null {
  return ms == null ? null : ms / 1000;
}

/** Always 1: what is told is in the labels. */
export function info<Label extends string>(
  labels: readonly Label[],
  told: (source: MetricSource) => Readonly<Record<Label, string>>,
): Series {
  return { labels, samples: (source) => [sample(told(source), 1)] };
}

/** One sample for each of `states`. */
export function each<State extends string>(
  label: string,
  states: readonly State[],
  value: (state: State, source: MetricSource) => Value,
): Series {
  return {
    labels: [label],
    samples: (source) => states.map((state) => sample({ [label]: state }, value(state, source))),
  };
}

/** One sample for each of `states`: 1 for the current one and 0 for the others. */
export function oneOf(
  label: string,
  states: readonly string[],
  current: (source: MetricSource) => string | null,
): Series {
  return each(label, states, (state, source) => state === current(source));
}

/** One sample for each configured peer. */
export function perPeer(value: (peer: string, source: MetricSource) => Value): Series {
  return {
    labels: ['peer'],
    samples: (source) => source.watched.peers.map((peer) => sample({ peer }, value(peer, source))),
  };
}

/** One sample for each watched port. */
export function perPort(value: (port: number, source: MetricSource) => Value): Series {
  return {
    labels: ['port', 'port_role'],
    samples: (source) =>
      source.watched.ports.map(({ port, role }) =>
        sample({ port, port_role: role }, value(port, source)),
      ),
  };
}

/** One sample for each watched port and each of `states`. */
export function perPortAnd<State extends string>(
  label: string,
  states: readonly State[],
  value: (port: number, state: State, source: MetricSource) => Value,
): Series {
  return {
    labels: ['port', 'port_role', label],
    samples: (source) =>
      source.watched.ports.flatMap(({ port, role }) =>
        states.map((state) =>
          sample({ port, port_role: role, [label]: state }, value(port, state, source)),
        ),
      ),
  };
}
