/** Serves histories in real time, as scrape targets on loopback. Each has its index as its namespace. */
import { serveTargets } from '../../fleet/targets.ts';
import { maintainTargetFile } from '../../support/target-file.ts';
import type { History } from './history.ts';
import { type Samples, simulatePod } from './sidecar-model.ts';

export interface Replay {
  readonly scrapeConfigs: readonly object[];
  /** Starts the clock. Until then, each history stays in its first state. */
  start(): void;
  readSeconds(): number;
  stop(): void;
}

const KUBE_PATH = '/kube-state-metrics';

/** The replay keeps the list of targets in `targetsFile`, so that pods can come and go. */
export async function serveHistories(
  histories: readonly History[],
  targetsFile: string,
): Promise<Replay> {
  let startMs: number | null = null;
  const readSeconds = (): number =>
    startMs === null ? 0 : Math.floor((performance.now() - startMs) / 1000);
  /** After its end, a history stays in its last state. */
  const readCurrent = <Value>(timeline: readonly Value[]): Value | undefined =>
    timeline[Math.min(readSeconds(), timeline.length - 1)];
  const pods = histories.flatMap((history, namespace) =>
    [0, 1, 2].map((index) => ({
      namespace: `${namespace}`,
      pod: `db-${index}`,
      timeline: simulatePod(history, index, 'current'),
    })),
  );
  const listTargets = () =>
    pods.flatMap(({ namespace, pod, timeline }) => {
      const target = readCurrent(timeline);
      if (!target) return [];
      const instance = `${namespace}/${pod}/${target.address}`;
      const labels = { namespace, pod, instance, ensemble: 'db', __metrics_path__: `/${instance}` };
      return [{ labels, samples: target.samples }];
    });
  const server = await serveTargets(async (path) => {
    if (path === KUBE_PATH) {
      return histories
        .map(({ states }, namespace) =>
          formatSamples(readCurrent(states)?.kube ?? {}).replaceAll('NAMESPACE', `${namespace}`),
        )
        .join('');
    }
    const samples = listTargets().find(({ labels }) => labels.__metrics_path__ === path)?.samples;
    return samples ? formatSamples(samples) : null;
  });
  const targets = [`127.0.0.1:${server.port}`];
  const stopDiscovery = maintainTargetFile(targetsFile, () =>
    listTargets().map(({ labels }) => ({ targets, labels })),
  );
  return {
    scrapeConfigs: [
      { job_name: 'quorum-probe', file_sd_configs: [{ files: [targetsFile] }] },
      { job_name: 'kube-state-metrics', metrics_path: KUBE_PATH, static_configs: [{ targets }] },
    ],
    start() {
      startMs = performance.now();
    },
    readSeconds,
    stop() {
      stopDiscovery();
      server.close();
    },
  };
}

function formatSamples(samples: Samples): string {
  return Object.entries(samples)
    .map(([key, value]) => `${key.replace(/^(\w+),(.*)/, '$1{$2}')} ${value}\n`)
    .join('');
}
