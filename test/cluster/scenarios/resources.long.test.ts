/**
 * Measures the probe's memory and CPU usage through the kubelet for ten minutes. This file runs
 * only on request: `npm run test:cluster -- resources`.
 */
import { before } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { clusterCase } from '../harness/case.ts';
import { type Ensemble, getPod, queryProbe, waitUntilHealthy } from '../harness/ensemble.ts';
import { type Api, startApi } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const VARIANTS = [
  { name: 'observe', components: ['observe'] },
  { name: 'gate', components: ['observe', 'gate'] },
  { name: 'native-gate-hold', components: ['native-sidecar', 'native-sidecar-gate', 'hold'] },
] as const;
const WATCHED_MS = 10 * 60_000;
const SCRAPE_MS = 15_000;
const START_MS = 300_000;
/** The memory limit of the probe's container. */
const LIMIT_MIB = 128;

let api: Api;
const ensembles: Ensemble[] = [];

before(async () => {
  api = await startApi();
  for (const { name, components } of VARIANTS) {
    const namespace = await makeNamespace(name);
    const ensemble = { namespace, api, pods: PODS };
    const paths = components.map((component) => `components/${component}`);
    await apply(namespace, await renderExample({ components: paths }));
    await waitUntilHealthy(ensemble, START_MS);
    ensembles.push(ensemble);
  }
});

/** A container's entry in /stats/summary. */
interface Container {
  readonly name: string;
  readonly memory: {
    readonly workingSetBytes: number;
    readonly usageBytes: number;
    readonly rssBytes: number;
  };
  readonly cpu: { readonly usageNanoCores: number };
}

interface Summary {
  readonly pods: readonly {
    readonly podRef: { readonly name: string; readonly namespace: string };
    readonly containers?: readonly Container[];
  }[];
}

clusterCase(
  'whole',
  'the probe stays below its memory limit during ten minutes of scrapes',
  async () => {
    const until = performance.now() + WATCHED_MS;
    const samples = new Map<string, Container[]>(ensembles.map(({ namespace }) => [namespace, []]));
    while (performance.now() < until) {
      await Promise.allSettled(
        ensembles.flatMap((one) => one.pods.map((pod) => queryProbe(one, pod, '/metrics'))),
      );
      for (const { namespace, container } of await readProbeUsage(ensembles)) {
        samples.get(namespace)?.push(container);
      }
      await sleep(SCRAPE_MS);
    }
    const lines = ensembles.map(({ namespace }, index) => {
      const last = samples.get(namespace)?.slice(-PODS.length) ?? [];
      const all = samples.get(namespace) ?? [];
      const most = Math.max(...all.map(({ memory }) => memory.usageBytes / 2 ** 20));
      if (!(most < LIMIT_MIB)) throw new Error(`${namespace} used ${most} MiB`);
      const range = (read: (container: Container) => number) => formatRange(last.map(read));
      const mib = (read: (container: Container) => number) => range((one) => read(one) / 2 ** 20);
      const cpu = formatRange(takeSecondHalf(all).map(({ cpu }) => cpu.usageNanoCores / 1e6));
      return [
        VARIANTS[index]?.name,
        `working set ${mib(({ memory }) => memory.workingSetBytes)} MiB`,
        `usage ${mib(({ memory }) => memory.usageBytes)} MiB (at most ${most.toFixed(1)})`,
        `resident ${mib(({ memory }) => memory.rssBytes)} MiB`,
        `CPU ${cpu} m`,
      ].join(', ');
    });
    return lines.join('; ');
  },
);

/** Returns the second half of the samples, which excludes the startup cost. */
function takeSecondHalf<T>(all: readonly T[]): readonly T[] {
  return all.slice(Math.floor(all.length / 2));
}

function formatRange(values: readonly number[]): string {
  return `${Math.min(...values).toFixed(1)} to ${Math.max(...values).toFixed(1)}`;
}

/** The probes' containers, as the kubelets of their nodes report them. */
async function readProbeUsage(
  all: readonly Ensemble[],
): Promise<readonly { namespace: string; container: Container }[]> {
  const nodes = new Set<string>();
  for (const { namespace, pods } of all) {
    for (const pod of pods) nodes.add((await getPod(namespace, pod)).spec.nodeName ?? '');
  }
  const summaries = await Promise.all(
    [...nodes].map(async (node): Promise<Summary> => {
      return JSON.parse((await api.get(`/api/v1/nodes/${node}/proxy/stats/summary`)).body);
    }),
  );
  return summaries.flatMap(({ pods }) =>
    pods
      .filter(({ podRef }) => all.some(({ namespace }) => namespace === podRef.namespace))
      .flatMap(({ podRef, containers = [] }) =>
        containers
          .filter(({ name }) => name === 'quorum-probe')
          .map((container) => ({ namespace: podRef.namespace, container })),
      ),
  );
}
