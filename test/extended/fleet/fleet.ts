import { type IncreasingMetricValues, MEMBERS, type PodState, renderPodMetrics } from './pods.ts';

/** Fake pods in ensembles of three, which can all lose their quorum at once. */
export interface Fleet {
  readonly pods: readonly FleetPod[];
  /** Returns the metrics of the pod at `path`, or `null` for an unknown path. */
  answer(path: string): Promise<string | null>;
  /** Makes every ensemble lose its quorum. */
  lose(): void;
}

export interface FleetPod {
  readonly path: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Placeholders for the counters in a rendered scrape. */
const PLACEHOLDERS: IncreasingMetricValues = {
  nowSeconds: 1_600_000_007,
  cpuSeconds: 987_654_321.25,
  scans: 987_654_329,
  scanErrors: 0,
  logLinesDropped: 0,
};

/**
 * The counters' growth per second. A sidecar scans about every 5 s and uses about 2 ms of CPU per
 * second.
 */
const RATES = { scans: 0.2, cpuSeconds: 0.002 };

/** Creates `count` fake pods. Their metrics are rendered once for each state and ordinal. */
export async function createFakeFleet(count: number): Promise<Fleet> {
  const startedMs = Date.now();
  const healthy = await renderTemplates((index) =>
    index === 0 ? { role: 'leader', inQuorum: true } : { role: 'learner', inQuorum: true },
  );
  const lost = await renderTemplates(() => ({
    role: 'looking',
    inQuorum: false,
    findings: ['no-quorum', 'peer-missing'],
  }));
  let templates = healthy;
  const pods = Array.from({ length: count }, (_, index) => createPod(index));
  const indexes = new Map(pods.map(({ path }, index) => [path, index]));
  return {
    pods,
    lose() {
      templates = lost;
    },
    async answer(path) {
      const index = indexes.get(path);
      const template = templates[(index ?? 0) % MEMBERS.length];
      if (index === undefined || template === undefined) return null;
      // Give each pod a different uptime, so that the pods' counters differ.
      const seconds = (Date.now() - startedMs) / 1000 + index;
      return template
        .replace(`${PLACEHOLDERS.nowSeconds}`, (Date.now() / 1000).toFixed(3))
        .replace(`${PLACEHOLDERS.cpuSeconds}`, (seconds * RATES.cpuSeconds).toFixed(3))
        .replace(`${PLACEHOLDERS.scans}`, `${Math.floor(seconds * RATES.scans)}`);
    },
  };
}

function renderTemplates(stateOf: (index: number) => Omit<PodState, 'member'>): Promise<string[]> {
  return Promise.all(
    MEMBERS.map((member, index) => renderPodMetrics({ member, ...stateOf(index) }, PLACEHOLDERS)),
  );
}

function createPod(index: number): FleetPod {
  const number = Math.floor(index / MEMBERS.length);
  const ensemble = `ensemble-${number}`;
  return {
    path: `/${index}`,
    labels: {
      cluster: `cluster-${number % 4}`,
      namespace: `namespace-${number % 40}`,
      ensemble,
      pod: `${ensemble}-${index % MEMBERS.length}`,
    },
  };
}
