import { setTimeout as sleep } from 'node:timers/promises';
import { registerCleanup } from './cleanup.ts';
import { type Ensemble, fetchReport, isReady, type Pod } from './ensemble.ts';

/**
 * The source of a readiness value: the probe, the kubelet or the client Service's EndpointSlice.
 * `server` is true while the server's container runs and its pod is not terminating, regardless of
 * the quorum.
 */
export type ReadinessSource = 'probe' | 'kubelet' | 'endpoints' | 'server';

interface Change {
  readonly atMs: number;
  readonly pod: string;
  readonly source: ReadinessSource;
  readonly ready: boolean;
}

/** Every change of readiness, in the order in which it was seen. */
export interface Timeline {
  /** Seconds on the timeline's own clock. */
  now(): number;
  /** Returns the changes that a source reported for a pod, timed in seconds after `from`. */
  since(
    from: number,
    pod: string,
    source: ReadinessSource,
  ): readonly { after: number; ready: boolean }[];
  /**
   * Waits until a source reports the given readiness after `from`, and returns the seconds since
   * `from`. Throws if that does not happen within `withinMs`.
   */
  waitFor(
    from: number,
    pod: string,
    source: ReadinessSource,
    ready: boolean,
    withinMs: number,
  ): Promise<number>;
  stop(): void;
}

const POLL_MS = 500;

interface EndpointSlice {
  readonly endpoints?:
    | readonly {
        readonly conditions: { readonly ready?: boolean };
        readonly targetRef?: { readonly name: string };
      }[]
    | null;
}

/** Begins to watch the pods of an ensemble and the endpoints of its client service, `zookeeper`. */
export function startTimeline(ensemble: Ensemble): Timeline {
  const { api, namespace, pods } = ensemble;
  const changes: Change[] = [];
  const last = new Map<string, boolean>();
  let stopped = false;
  const note = (pod: string, source: ReadinessSource, ready: boolean): void => {
    const key = `${pod} ${source}`;
    if (stopped || last.get(key) === ready) return;
    last.set(key, ready);
    changes.push({ atMs: performance.now(), pod, source, ready });
  };
  const stops = [
    api.watch(`/api/v1/namespaces/${namespace}/pods?watch=1`, (event) => {
      const { type, object: pod }: { type: string; object: Pod } = JSON.parse(
        JSON.stringify(event),
      );
      note(pod.metadata.name, 'kubelet', type !== 'DELETED' && isReady(pod));
      note(pod.metadata.name, 'server', type !== 'DELETED' && isServerRunning(pod));
    }),
    api.watch(buildEndpointsPath(namespace), (event) => {
      const { object }: { object: EndpointSlice } = JSON.parse(JSON.stringify(event));
      const ready = new Set(
        object.endpoints
          ?.filter(({ conditions }) => conditions.ready === true)
          .map(({ targetRef }) => targetRef?.name),
      );
      for (const pod of pods) note(pod, 'endpoints', ready.has(pod));
    }),
  ];
  const poll = async (pod: string): Promise<void> => {
    while (!stopped) {
      // A failed request leaves the last known value in place.
      const report = await fetchReport(ensemble, pod).catch(() => null);
      if (report !== null) note(pod, 'probe', report.ready);
      await sleep(POLL_MS);
    }
  };
  for (const pod of pods) void poll(pod);
  const stop = (): void => {
    stopped = true;
    for (const each of stops) each();
  };
  registerCleanup(stop);
  const since: Timeline['since'] = (from, pod, source) =>
    changes
      .filter((change) => change.pod === pod && change.source === source)
      .map(({ atMs, ready }) => ({ after: atMs / 1000 - from, ready }))
      .filter((change) => change.after >= 0);
  return {
    now: () => performance.now() / 1000,
    since,
    async waitFor(from, pod, source, ready, withinMs) {
      const deadline = performance.now() + withinMs;
      while (performance.now() < deadline) {
        const found = since(from, pod, source).find((change) => change.ready === ready);
        if (found !== undefined) return found.after;
        await sleep(50);
      }
      throw new Error(
        `${source} of ${pod}: not ${ready ? 'ready' : 'unready'} within ${withinMs} ms`,
      );
    },
    stop,
  };
}

/** Returns true if the server's container is running and the pod is not terminating. */
function isServerRunning({ metadata, status }: Pod): boolean {
  const server = status.containerStatuses?.find(({ name }) => name !== 'quorum-probe');
  return server?.state.running !== undefined && metadata.deletionTimestamp === undefined;
}

function buildEndpointsPath(namespace: string): string {
  const ofService = encodeURIComponent('kubernetes.io/service-name=zookeeper');
  return `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?watch=1&labelSelector=${ofService}`;
}

/** Returns the highest number of pods that a source reported as unready at the same time. */
export function countMaxUnready(
  timeline: Timeline,
  from: number,
  pods: readonly string[],
  source: ReadinessSource,
): number {
  const changes = pods
    .flatMap((pod) => timeline.since(from, pod, source).map((change) => ({ ...change, pod })))
    .sort((a, b) => a.after - b.after);
  const out = new Set<string>();
  let max = 0;
  for (const { pod, ready } of changes) {
    if (ready) out.delete(pod);
    else out.add(pod);
    max = Math.max(max, out.size);
  }
  return max;
}
