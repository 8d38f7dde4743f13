/** Serves histories in real time, as scrape targets on loopback. Each has its index as its namespace. */
import { basename, dirname } from 'node:path/posix';
import { setTimeout as sleep } from 'node:timers/promises';
import { serveTargets } from '../../extended/fleet/targets.ts';
import type { Alert, Prometheus } from '../../support/prometheus.ts';
import { maintainTargetFile } from '../../support/target-file.ts';
import type { History } from './history.ts';
import { createRandom } from './random.ts';
import { type Samples, simulatePod } from './sidecar-model.ts';

/** How the sidecars of one history differ from those that answer each scrape of the job's interval. */
export interface Scraping {
  readonly intervalSeconds?: number;
  readonly failedPercent?: number;
}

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
  histories: readonly (History & { readonly scraping?: Scraping })[],
  targetsFile: string,
): Promise<Replay> {
  let startMs: number | null = null;
  const readSeconds = (): number =>
    startMs === null ? 0 : Math.floor((performance.now() - startMs) / 1000);
  /** After its end, a history stays in its last state. */
  const readCurrent = <Value>(timeline: readonly Value[]): Value | undefined =>
    timeline[Math.min(readSeconds(), timeline.length - 1)];
  const pods = histories.flatMap(({ scraping = {}, ...history }, namespace) =>
    [0, 1, 2].map((index) => ({
      namespace: `${namespace}`,
      pod: `db-${index}`,
      scraping,
      timeline: simulatePod(history, index),
    })),
  );
  const podsByPath = new Map(pods.map((each) => [`/${each.namespace}/${each.pod}`, each]));
  const listLabels = () =>
    pods.flatMap(({ namespace, pod, scraping: { intervalSeconds }, timeline }) => {
      const target = readCurrent(timeline);
      if (!target) return [];
      const instance = `${namespace}/${pod}/${target.address}`;
      return {
        namespace,
        pod,
        instance,
        ensemble: 'db',
        __metrics_path__: `/${instance}`,
        ...(intervalSeconds !== undefined && { __scrape_interval__: `${intervalSeconds}s` }),
      };
    });
  const scrape = (path: string): Samples | null => {
    const { timeline = [], scraping } = podsByPath.get(dirname(path)) ?? {};
    const target = readCurrent(timeline);
    const draw = createRandom(`${path} ${readSeconds()}`).between(1, 100);
    const isAnswered =
      `${target?.address}` === basename(path) && draw > (scraping?.failedPercent ?? 0);
    return isAnswered ? (target?.samples ?? null) : null;
  };
  const server = await serveTargets(async (path) => {
    if (path === KUBE_PATH) {
      return histories
        .map(({ states }, namespace) =>
          formatSamples(readCurrent(states)?.kube ?? {}).replaceAll('NAMESPACE', `${namespace}`),
        )
        .join('');
    }
    const samples = scrape(path);
    return samples ? formatSamples(samples) : null;
  });
  const targets = [`127.0.0.1:${server.port}`];
  const stopDiscovery = maintainTargetFile(targetsFile, () =>
    listLabels().map((labels) => ({ targets, labels })),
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

export interface Poll {
  readonly atSeconds: number;
  readonly alerts: readonly Alert[];
}

export const POLL_SECONDS = 5;

/** Records the firing alerts with these names until the replay's clock reaches `endSeconds`. */
export async function pollAlerts(
  stack: Prometheus,
  replay: Replay,
  names: readonly unknown[],
  endSeconds: number,
): Promise<Poll[]> {
  const polls: Poll[] = [];
  while (replay.readSeconds() < endSeconds) {
    await sleep(POLL_SECONDS * 1000);
    const alerts = (await stack.alerts()).filter(({ labels }) =>
      names.includes(labels['alertname']),
    );
    polls.push({ atSeconds: replay.readSeconds(), alerts });
  }
  return polls;
}

function formatSamples(samples: Samples): string {
  return Object.entries(samples)
    .map(([key, value]) => `${key.replace(/^(\w+),(.*)/, '$1{$2}')} ${value}\n`)
    .join('');
}
