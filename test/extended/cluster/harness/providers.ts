import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { run, waitForExit } from '../../../support/programs.ts';
import { isInstalled } from '../../../support/tools.ts';
import { cacheFolder } from './cache.ts';
import { IMAGES } from './images.ts';

/** An add-on that only some tests need. The large images are those of Elasticsearch and Cassandra. */
export type Extra =
  | 'controllers'
  | 'dual-stack'
  | 'istio'
  | 'large-images'
  | 'previous-release'
  | 'prometheus'
  | 'state-metrics';

/**
 * Creates and removes a cluster. The tests do not depend on the provider; they only use the
 * kubeconfig.
 */
export interface Provider {
  /**
   * Builds and downloads the missing prerequisites, and throws if this machine cannot run the
   * cluster. Returns the add-ons whose source is no longer available.
   */
  prepare(extras: readonly Extra[]): Promise<readonly Extra[]>;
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
        prepare: () => Promise.resolve([]),
        up: doNothing,
        down: doNothing,
        commandPrefix: [],
      };
  }
}

/** The exit code with which `node/istio/prepare` reports that Istio's Go module is unavailable. */
const MODULE_UNAVAILABLE = 3;

/** Runs a node in Linux namespaces on this machine. */
function createNodeProvider(): Provider {
  const script = (name: string): string => join(import.meta.dirname, '../node', name);
  return {
    async prepare(extras) {
      if (process.getuid?.() !== 0) throw new Error('the node of these tests needs root');
      await runWithOutput(script('prepare'), ...extras);
      if (!extras.includes('istio')) return [];
      const code = await runForExitCode(script('istio/prepare'));
      if (code === MODULE_UNAVAILABLE) return ['istio'];
      if (code !== 0) throw new Error(`the compilation of Istio ended with ${code}`);
      return [];
    },
    async up(extras) {
      const archives = await run(process.execPath, [script('images.ts'), cacheFolder, ...extras]);
      await runWithOutput(
        'env',
        `QUORUM_CLUSTER_DUAL_STACK=${extras.includes('dual-stack') ? 1 : 0}`,
        script('up'),
        ...archives.split('\n').filter(Boolean),
      );
      for (const flags of [[], ['--rollout']])
        await runWithOutput(process.execPath, script('load-probe.ts'), ...flags);
      if (extras.includes('previous-release'))
        await runWithOutput(process.execPath, script('load-probe.ts'), '--previous');
      if (extras.includes('istio')) await runWithOutput(script('istio/install'));
    },
    down: () => runWithOutput(script('down')),
    commandPrefix: [script('inside')],
  };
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
    prepare() {
      const problem = findMissingKindTool();
      return problem === null ? Promise.resolve([]) : Promise.reject(new Error(problem));
    },
    up: () => runWithOutput(script('up'), IMAGES.probe),
    down: () => runWithOutput(script('down')),
    commandPrefix: [],
  };
}

async function doNothing(): Promise<void> {}

function runForExitCode(command: string, ...args: readonly string[]) {
  return waitForExit(spawn(command, args, { stdio: ['ignore', 'inherit', 'inherit'] }));
}

async function runWithOutput(command: string, ...args: readonly string[]): Promise<void> {
  const code = await runForExitCode(command, ...args);
  if (code !== 0) throw new Error(`${command} ended with ${code}`);
}
