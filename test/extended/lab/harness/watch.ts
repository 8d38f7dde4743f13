import type { Report } from '../../../../src/common/model/report.ts';
import { TimingError } from '../../../support/timing.ts';
import { AGENT_PORT } from './agent.ts';
import { BOTH_SOURCES, SECOND_PORT } from './both-sources.ts';
import type { Fabric } from './fabric.ts';
import { startInFabric } from './fabric-program.ts';
import type { Mode, Sample } from './sample.ts';

/** The latest responses from one pod. A field is null until its first response. */
export interface PodState {
  readonly readyz: number | null;
  readonly report: Report | null;
  /** The report of the second agent of `--both-sources`. */
  readonly second: Report | null;
  readonly series: Readonly<Record<string, number>> | null;
  readonly mode: Mode | null;
}

export interface Watch {
  readonly states: readonly PodState[];
  /** Calls the listener for every sample. Returns a function that unsubscribes. */
  subscribe(listener: (sample: Sample) => void): () => void;
  /**
   * Returns the milliseconds until a pod's new responses meet a condition, or null after
   * `withinMs`.
   */
  when(
    pod: number,
    withinMs: number,
    condition: (state: PodState) => boolean,
  ): Promise<number | null>;
  /**
   * Waits until the latest responses of all pods meet a condition. After `withinMs` it throws a
   * `TimingError` that describes each pod.
   */
  until(
    what: string,
    withinMs: number,
    condition: (states: readonly PodState[]) => boolean,
  ): Promise<void>;
  stop(): Promise<void>;
}

const EMPTY_STATE: PodState = {
  readyz: null,
  report: null,
  second: null,
  series: null,
  mode: null,
};

/** Starts the poller in the fabric's namespace and tracks each pod's latest responses. */
export function startWatch(fabric: Fabric, clientPort: number | null = null): Watch {
  const targets = JSON.stringify({
    agentPort: AGENT_PORT,
    secondPort: BOTH_SOURCES ? SECOND_PORT : null,
    clientPort,
    addresses: fabric.pods.map((pod) => pod.address),
  });
  const listeners = new Set<(sample: Sample) => void>();
  const states: PodState[] = fabric.pods.map(() => EMPTY_STATE);
  const poller = startInFabric(fabric, 'extended/lab/harness/poller.ts', [targets], (line) => {
    const sample: Sample = JSON.parse(line);
    states[sample.pod] = merge(states[sample.pod] ?? EMPTY_STATE, sample);
    for (const listener of listeners) listener(sample);
  });

  const subscribe = (listener: (sample: Sample) => void): (() => void) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  };
  return {
    states,
    subscribe,
    when(pod, withinMs, condition) {
      const from = Date.now();
      let state = EMPTY_STATE;
      return new Promise((resolve) => {
        const finish = (elapsedMs: number | null): void => {
          clearTimeout(timer);
          unsubscribe();
          resolve(elapsedMs);
        };
        const timer = setTimeout(() => finish(null), withinMs);
        const unsubscribe = subscribe((sample) => {
          if (sample.pod !== pod || sample.at < from) return;
          state = merge(state, sample);
          if (condition(state)) finish(sample.at - from);
        });
      });
    },
    until(what, withinMs, condition) {
      return new Promise((resolve, reject) => {
        const timer = setTimeout(() => {
          unsubscribe();
          reject(
            new TimingError(
              `not within ${withinMs} ms: ${what}\n${states.map(describePod).join('\n')}`,
            ),
          );
        }, withinMs);
        const unsubscribe = subscribe(() => {
          if (!condition(states)) return;
          clearTimeout(timer);
          unsubscribe();
          resolve();
        });
      });
    },
    stop: () => poller.stop(),
  };
}

/** Formats a pod's latest responses as one line. */
export function describePod(state: PodState, pod: number): string {
  const { report } = state;
  const findings = report?.findings.map((finding) => finding.code).join(', ') || 'none';
  const agent =
    report === null
      ? 'no report'
      : `${report.role}, in quorum ${report.inQuorum}, ${report.verdict}, findings ${findings}, last scan ${report.scan.at} for ${report.scan.reason} in ${report.scan.durationMs} ms (CPU ${report.scan.cpuMs} ms)`;
  return `  pod ${pod}: readyz ${state.readyz}, ${agent}; srvr ${state.mode}`;
}

function merge(state: PodState, sample: Sample): PodState {
  switch (sample.kind) {
    case 'readyz':
      return { ...state, readyz: sample.status };
    case 'report':
      return { ...state, report: sample.report };
    case 'second':
      return { ...state, second: sample.report };
    case 'metrics':
      return { ...state, series: sample.series };
    case 'srvr':
      return { ...state, mode: sample.mode };
  }
}

export function hasFinding(state: PodState | undefined, codes: readonly string[]): boolean {
  return state?.report?.findings.some(({ code }) => codes.includes(code)) ?? false;
}
