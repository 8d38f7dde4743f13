import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { run, waitForExit } from '../support/programs.ts';
import { isInstalled } from '../support/tools.ts';
import { cacheFolder } from './cache.ts';
import { IMAGES } from './images.ts';

/** An add-on that some tests need in the cluster. */
export type Extra = 'istio' | 'prometheus';

/**
 * Creates and removes a cluster. The tests do not depend on the provider; they only use the
 * kubeconfig.
 */
export interface Provider {
  /** Describes the prerequisites that are missing, or returns `null` if there are none. */
  missing(extras: readonly Extra[]): string | null;
  /** Builds and downloads the missing prerequisites. */
  prepare(extras: readonly Extra[]): Promise<void>;
  up(extras: readonly Extra[]): Promise<void>;
  down(): Promise<void>;
  /** The prefix for a command that needs to reach the cluster. */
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

const RELEASE = process.env['QUORUM_CLUSTER_KUBERNETES'] ?? '1.34';

/** The programs that the node and the simulation run, as paths in the cache. */
const PROGRAMS = [
  `kubernetes-${RELEASE}/kube-apiserver`,
  `kubernetes-${RELEASE}/kube-controller-manager`,
  'kubernetes-1.34/kubectl',
  'kubernetes-1.34/kubelet',
  'kubernetes-1.34/kube-scheduler',
  'kubernetes-1.34/kube-proxy',
  'kubernetes-1.34/statefulset-controller',
  'kubernetes-1.37/statefulset-controller',
  'bin/coredns',
  'bin/pause',
];
const PROGRAMS_OF: Readonly<Record<Extra, readonly string[]>> = {
  istio: ['pilot-discovery', 'pilot-agent', 'istioctl', 'envoy'].map(
    (name) => `istio-1.31.0/${name}`,
  ),
  prometheus: ['bin/prometheus'],
};

/** Runs a single node in Linux namespaces on this machine. */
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
      await visibly(process.execPath, '--import', 'tsx', script('load-probe.ts'));
      if (!extras.includes('istio')) return;
      const archives = await archivesOf(script('istio/images.ts'));
      await visibly(script('istio/install'), ...archives);
    },
    down: () => visibly(script('down')),
    within: [script('inside')],
  };
}

/** Runs a script that assembles images, and returns the paths of their archives. */
async function archivesOf(script: string): Promise<string[]> {
  const said = await run(process.execPath, ['--import', 'tsx', script, cacheFolder]);
  return said.split('\n').filter(Boolean);
}

function findMissingKindTool(): string | null {
  if (!isInstalled('kind')) return 'kind is not installed';
  return isInstalled('docker') || isInstalled('podman')
    ? null
    : 'neither docker nor podman is installed';
}

/** Runs a kind cluster, which needs a container engine. */
function kindProvider(): Provider {
  const script = (name: string): string => join(import.meta.dirname, 'kind', name);
  return {
    missing: findMissingKindTool,
    prepare() {
      const problem = findMissingKindTool();
      return problem === null ? Promise.resolve() : Promise.reject(new Error(problem));
    },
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
