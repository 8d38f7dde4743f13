import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { run, waitForExit } from '../../support/programs.ts';
import { isInstalled } from '../../support/tools.ts';
import { cacheFolder } from './cache.ts';
import { IMAGES } from './images.ts';

/** An add-on that only some tests need. */
export type Extra = 'controllers' | 'istio' | 'prometheus';

/**
 * Creates and removes a cluster. The tests do not depend on the provider; they only use the
 * kubeconfig.
 */
export interface Provider {
  /** Describes the prerequisites that are missing, or returns `null` if there are none. */
  findMissing(extras: readonly Extra[]): string | null;
  /** Builds and downloads the missing prerequisites. */
  prepare(extras: readonly Extra[]): Promise<void>;
  up(extras: readonly Extra[]): Promise<void>;
  down(): Promise<void>;
  /** The prefix for a command that needs to reach the cluster. */
  readonly commandPrefix: readonly string[];
}

export const PROVIDERS = ['node', 'kind', 'none'] as const;
export type ProviderName = (typeof PROVIDERS)[number];

export function createProvider(name: ProviderName): Provider {
  switch (name) {
    case 'node':
      return createNodeProvider();
    case 'kind':
      return createKindProvider();
    case 'none':
      return {
        findMissing: () => null,
        prepare: doNothing,
        up: doNothing,
        down: doNothing,
        commandPrefix: [],
      };
  }
}

const RELEASE = process.env['QUORUM_CLUSTER_KUBERNETES'] ?? '1.34';

/** The programs that the node runs, as paths in the cache. */
const PROGRAMS = [
  `kubernetes-${RELEASE}/kube-apiserver`,
  `kubernetes-${RELEASE}/kube-controller-manager`,
  'kubernetes-1.34/kubectl',
  'kubernetes-1.34/kubelet',
  'kubernetes-1.34/kube-scheduler',
  'kubernetes-1.34/kube-proxy',
  'bin/coredns',
  'bin/pause',
];
const EXTRA_PROGRAMS: Readonly<Record<Extra, readonly string[]>> = {
  controllers: ['1.34', '1.37'].map((release) => `kubernetes-${release}/statefulset-controller`),
  istio: ['pilot-discovery', 'pilot-agent', 'istioctl', 'envoy'].map(
    (name) => `istio-1.31.0/${name}`,
  ),
  prometheus: ['bin/prometheus'],
};

/** Runs a single node in Linux namespaces on this machine. */
function createNodeProvider(): Provider {
  const script = (name: string): string => join(import.meta.dirname, '../node', name);
  return {
    findMissing(extras) {
      if (process.getuid?.() !== 0) return 'the node of these tests needs root';
      const programs = [...PROGRAMS, ...extras.flatMap((extra) => EXTRA_PROGRAMS[extra])];
      const absent = programs.filter((name) => !existsSync(join(cacheFolder, name)));
      const debian = existsSync(join(cacheFolder, 'debroot')) ? [] : ["Debian's packages"];
      const all = [...absent, ...debian];
      return all.length === 0 ? null : `${cacheFolder} lacks ${all.join(', ')}`;
    },
    prepare: (extras) => runWithOutput(script('prepare'), ...extras),
    async up(extras) {
      await runWithOutput(script('up'), ...(await buildArchives(script('images.ts'))));
      for (const flags of [[], ['--rollout']])
        await runWithOutput(process.execPath, '--import', 'tsx', script('load-probe.ts'), ...flags);
      if (!extras.includes('istio')) return;
      const archives = await buildArchives(script('istio/images.ts'));
      await runWithOutput(script('istio/install'), ...archives);
    },
    down: () => runWithOutput(script('down')),
    commandPrefix: [script('inside')],
  };
}

/** Runs a script that assembles images, and returns the paths of their archives. */
async function buildArchives(script: string): Promise<string[]> {
  const output = await run(process.execPath, ['--import', 'tsx', script, cacheFolder]);
  return output.split('\n').filter(Boolean);
}

function findMissingKindTool(): string | null {
  if (!isInstalled('kind')) return 'kind is not installed';
  return isInstalled('docker') || isInstalled('podman')
    ? null
    : 'neither docker nor podman is installed';
}

/** Runs a kind cluster, which needs a container engine. */
function createKindProvider(): Provider {
  const script = (name: string): string => join(import.meta.dirname, '../kind', name);
  return {
    findMissing: findMissingKindTool,
    prepare() {
      const problem = findMissingKindTool();
      return problem === null ? Promise.resolve() : Promise.reject(new Error(problem));
    },
    up: () => runWithOutput(script('up'), IMAGES.probe),
    down: () => runWithOutput(script('down')),
    commandPrefix: [],
  };
}

async function doNothing(): Promise<void> {}

async function runWithOutput(command: string, ...args: readonly string[]): Promise<void> {
  const code = await waitForExit(spawn(command, args, { stdio: ['ignore', 'inherit', 'inherit'] }));
  if (code !== 0) throw new Error(`${command} ended with ${code}`);
}
