import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { run, waitForExit } from '../support/programs.ts';
import { isInstalled, toolPath } from '../support/tools.ts';
import { cacheFolder } from './cache.ts';
import { IMAGES } from './images.ts';

/** What some cases need beside a cluster: Istio, installed by its own chart, or Prometheus' image. */
export type Extra = 'istio' | 'prometheus';

/** A way to a cluster. The cases themselves know none of it: they use the kubeconfig alone. */
export interface Provider {
  /** What is missing before `up` is quick, as one line; `null` where nothing is. */
  missing(extras: readonly Extra[]): string | null;
  /** Builds and fetches what is missing, which may take half an hour. */
  prepare(extras: readonly Extra[]): Promise<void>;
  up(extras: readonly Extra[]): Promise<void>;
  down(): Promise<void>;
  /** What stands before a command that is to use the cluster. */
  readonly within: readonly string[];
}

export const PROVIDERS = ['node', 'kind', 'none'] as const;
export type ProviderName = (typeof PROVIDERS)[number];

export function providerOf(name: ProviderName): Provider {
  switch (name) {
    case 'node':
      return nodeProvider();
    case 'kind':
      return kindProvider();
    case 'none':
      return { missing: () => null, prepare: nothing, up: nothing, down: nothing, within: [] };
  }
}

/** What a node runs, by its folder in the cache. */
const PROGRAMS = [
  ...['kubectl', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kube-proxy'].map(
    (name) => `kubernetes-${process.env['QUORUM_CLUSTER_KUBERNETES'] ?? '1.37'}/${name}`,
  ),
  ...['kubernetes-1.34/kubelet', 'bin/coredns', 'bin/pause'],
  ...['kubernetes-1.34/statefulset-controller', 'kubernetes-1.37/statefulset-controller'],
];
const PROGRAMS_OF: Readonly<Record<Extra, readonly string[]>> = {
  istio: ['pilot-discovery', 'pilot-agent', 'envoy'].map((name) => `istio-1.31.0/${name}`),
  prometheus: ['bin/prometheus'],
};

/** A node in namespaces of this machine. */
function nodeProvider(): Provider {
  const script = (name: string): string => join(import.meta.dirname, 'node', name);
  return {
    missing(extras) {
      if (process.getuid?.() !== 0) return 'the node of these tests needs root';
      const programs = [...PROGRAMS, ...extras.flatMap((extra) => PROGRAMS_OF[extra])];
      const absent = programs.filter((name) => !existsSync(join(cacheFolder, name)));
      const debian = existsSync(join(cacheFolder, 'debroot')) ? [] : ["Debian's packages"];
      const all = [...absent, ...debian];
      return all.length === 0 ? null : `${cacheFolder} lacks ${all.join(', ')}`;
    },
    prepare: (extras) => visibly(script('prepare'), ...extras),
    async up(extras) {
      await visibly(script('up'), ...(await archivesOf(script('images.ts'))));
      if (!extras.includes('istio')) return;
      const archives = await archivesOf(script('istio/images.ts'));
      await visibly(script('istio/install'), toolPath('helm'), ...archives);
    },
    down: () => visibly(script('down')),
    within: [script('inside')],
  };
}

/** Makes the images of a script that are missing, and gives the archives of all. */
async function archivesOf(script: string): Promise<string[]> {
  const said = await run(process.execPath, ['--import', 'tsx', script, cacheFolder]);
  return said.split('\n').filter(Boolean);
}

/** A cluster of kind, for those who have a container engine. */
function kindProvider(): Provider {
  const script = (name: string): string => join(import.meta.dirname, 'kind', name);
  return {
    missing() {
      if (!isInstalled('kind')) return 'kind is not installed';
      return isInstalled('docker') || isInstalled('podman')
        ? null
        : 'neither docker nor podman is installed';
    },
    prepare: () => Promise.reject(new Error('install kind, and docker or podman')),
    up: () => visibly(script('up'), IMAGES.probe),
    down: () => visibly(script('down')),
    within: [],
  };
}

async function nothing(): Promise<void> {}

async function visibly(command: string, ...args: readonly string[]): Promise<void> {
  const code = await waitForExit(spawn(command, args, { stdio: ['ignore', 'inherit', 'inherit'] }));
  if (code !== 0) throw new Error(`${command} ended with ${code}`);
}
