import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { selectByWords } from '../../runner/names.ts';
import { selectShard } from '../../runner/shards.ts';
import type { Extra } from './harness/providers.ts';

export const SCENARIOS = join(import.meta.dirname, 'scenarios');

/**
 * These files can share a cluster, because their faults, policies and mesh settings affect only their own
 * namespaces. `recipes` mostly waits, so it runs beside the story, which needs the most CPU time. The two
 * short files come last, so that both lanes end at about the same time.
 */
export const SIDE_BY_SIDE: readonly string[] = [
  'story.test.ts',
  'recipes.test.ts',
  'guide.test.ts',
  'rollout-job.test.ts',
  'gate.test.ts',
  'readme.test.ts',
];

/** The files that contain the quick cases. The acceptance case runs alone, because it allows no write gap of a second. */
const QUICK = [...SIDE_BY_SIDE, 'acceptance.test.ts'];

/** This file runs behind a stand-in proxy if Istio's source is unavailable. */
export const STORY = 'story.test.ts';

/** These files need the node's own scripts, the programs that it compiles, or its route to the pods. */
const NODE_ONLY = [
  'acceptance.test.ts',
  'closed-ports.test.ts',
  'drills-causes.test.ts',
  'drills-data.test.ts',
  'drills-installed.test.ts',
  'drills-majority.test.ts',
  'drills-upgraded.test.ts',
  'dual-stack.test.ts',
  'first-steps.test.ts',
  'network-policies.test.ts',
  'nodes.test.ts',
  'simulation.test.ts',
  'upgrade.test.ts',
];

/** The add-ons that each test file needs. */
const EXTRAS: ReadonlyMap<string, readonly Extra[]> = new Map([
  ['acceptance.test.ts', ['large-images']],
  ['drills-causes.test.ts', ['state-metrics']],
  ['dual-stack.test.ts', ['dual-stack']],
  ['install.test.ts', ['prometheus']],
  ['mesh.test.ts', ['istio']],
  ['mesh-hold.test.ts', ['istio']],
  ['mesh-peers.test.ts', ['istio']],
  ['prometheus.test.ts', ['prometheus']],
  ['simulation.test.ts', ['controllers']],
  ['upgrade.test.ts', ['previous-release', 'prometheus']],
  [STORY, ['istio']],
]);

export function listExtras(file: string): readonly Extra[] {
  return EXTRAS.get(file) ?? [];
}

/** Groups the files by the cluster that they run in, because a second address family would change the other tests. */
export function groupFilesByCluster(files: readonly string[]): string[][] {
  const isDualStack = (file: string): boolean => listExtras(file).includes('dual-stack');
  return [files.filter((file) => !isDualStack(file)), files.filter(isDualStack)].filter(
    ({ length }) => length > 0,
  );
}

/** The kind provider installs no Istio, and loads only the sidecar's image. */
function canRunOn(provider: string, file: string): boolean {
  if (NODE_ONLY.includes(file)) return provider === 'node';
  const needsMore = file === 'rollout-job.test.ts' || listExtras(file).includes('istio');
  return provider !== 'kind' || !needsMore;
}

/** Parses the arguments of run.ts, and lists the test files that they select, the most important ones first. */
export function selectClusterFiles(args: readonly string[]) {
  const { values: options, positionals: wanted } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      'at-once': { type: 'string' },
      provider: { type: 'string', default: 'node' },
      quick: { type: 'boolean', default: false },
      shard: { type: 'string', default: '1/1' },
      summaries: { type: 'string' },
    },
  });
  const others = readdirSync(SCENARIOS).filter(
    (file) => file.endsWith('.test.ts') && !QUICK.includes(file),
  );
  const files = selectByWords([...QUICK, ...others.sort()], wanted)
    .filter((file) => !options.quick || QUICK.includes(file))
    .filter((file) => canRunOn(options.provider, file));
  return { options, wanted, files: selectShard(files, options.shard) };
}
