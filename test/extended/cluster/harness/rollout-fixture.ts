import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { buildProgram } from '../../../support/built-program.ts';
import { run } from '../../../support/programs.ts';
import { registerCleanup } from './cleanup.ts';
import { listEvictedPods } from './evictions.ts';
import { IMAGES } from './images.ts';
import { type Api, runKubectl, startApi } from './kubernetes.ts';
import { type Ledger, startLedger } from './ledger.ts';
import { dropNamespace, makeNamespace } from './namespace.ts';
import { type Operation, renderExample } from './overlay.ts';
import { installPlugin } from './plugin.ts';
import { countMaxUnready, startTimeline } from './timeline.ts';

export const TARGET = 'statefulset/zookeeper';

export function listPodNames(count: number): string[] {
  return Array.from({ length: count }, (_, ordinal) => `zookeeper-${ordinal}`);
}

interface ManifestOptions {
  readonly voters?: number;
  /** Fields of the StatefulSet's spec. `replicas` defaults to the number of voters. */
  readonly spec?: object;
  /** The flags for `inject`. Without them the manifest has no probe. */
  readonly inject?: readonly string[];
  readonly initLimit?: number;
  /** Patches of the headless Service. */
  readonly headless?: readonly Operation[];
  /** Edits the finished `zoo.cfg`. The ConfigMap's name follows its content, so this makes a new revision. */
  readonly editConfig?: (text: string) => string;
}

/** Renders the ZooKeeper example with a static server list of the given size. */
export async function renderZooKeeper({
  voters = 3,
  spec,
  inject,
  initLimit = 10,
  headless,
  editConfig = (text) => text,
}: ManifestOptions = {}): Promise<string> {
  const servers = listPodNames(voters).map(
    (pod, ordinal) => `server.${ordinal + 1}=${pod}.zookeeper-headless:2888:3888\n`,
  );
  const manifest = await renderExample({
    components: [],
    ...(headless && { headless }),
    statefulSet: Object.entries({ replicas: voters, ...spec }).map(([key, value]) => ({
      op: 'add',
      path: `/spec/${key}`,
      value,
    })),
    zooCfg: (text) =>
      editConfig(
        `${text.replace(/^(?:server\.|initLimit).*\n/gm, '')}initLimit=${initLimit}\n${servers.join('')}`,
      ),
  });
  if (inject === undefined) return manifest;
  return await run(
    process.execPath,
    [buildProgram().path, 'inject', `--image=${IMAGES.probe}`, ...inject],
    manifest,
  );
}

export interface Fixture {
  readonly api: Api;
  readonly namespace: string;
  readonly ledger: Ledger;
}

/** Runs a test in a new namespace, with a ledger that writes through up to `maxMembers` pods. */
export async function withLedger(
  purpose: string,
  maxMembers: number,
  use: (fixture: Fixture) => Promise<string>,
): Promise<string> {
  const api = await startApi();
  const namespace = await makeNamespace(purpose);
  try {
    return await use({
      api,
      namespace,
      ledger: await startLedger(api, namespace, listPodNames(maxMembers)),
    });
  } finally {
    await dropNamespace(namespace);
  }
}

export interface CommandResult {
  readonly code: unknown;
  /** Standard output and standard error together. */
  readonly output: string;
  readonly evicted: readonly string[];
}

const pluginFolder = mkdtempSync(join(tmpdir(), 'quorum-probe-plugin-'));
registerCleanup(() => rmSync(pluginFolder, { recursive: true }));
export const pluginEnvironment = installPlugin(pluginFolder);

/** Runs `kubectl quorum rollout` and logs its output. A line that matches `killAt` triggers a SIGKILL. */
export async function runRollout(
  namespace: string,
  args: readonly string[],
  {
    input = '',
    killAt,
    onLine,
  }: { input?: string; killAt?: RegExp; onLine?: (line: string, child: ChildProcess) => void } = {},
): Promise<CommandResult> {
  const child = spawn('kubectl', ['quorum', 'rollout', '-n', namespace, ...args], {
    env: pluginEnvironment,
  });
  child.stdin.end(input);
  const lines: string[] = [];
  for (const stream of [child.stdout, child.stderr]) {
    createInterface(stream).on('line', (line) => {
      console.log(`    ${line}`);
      lines.push(line);
      onLine?.(line, child);
      if (killAt?.test(line) === true) child.kill('SIGKILL');
    });
  }
  const [code] = await once(child, 'close');
  const evicted = lines.flatMap(listEvictedPods);
  return { code, output: lines.join('\n'), evicted };
}

/** Runs a rollout of ZooKeeper that must succeed, and returns the pods that it evicted. */
export async function completeRollout(
  namespace: string,
  ...flags: readonly string[]
): Promise<readonly string[]> {
  const { code, output, evicted } = await runRollout(namespace, [
    TARGET,
    '--yes',
    '--timeout=8m',
    ...flags,
  ]);
  assert.equal(code, 0, output);
  return evicted;
}

/** Asserts that an operation replaces every pod once, one at a time, and the leader last. */
export async function assertSafeRollout(
  { api, namespace, ledger }: Fixture,
  operate: () => Promise<readonly string[]>,
): Promise<string> {
  const pods = listPodNames(3);
  const { leader } = await ledger.waitForMembers(3);
  const timeline = startTimeline({ api, namespace, pods: [] });
  await runKubectl(namespace, ['wait', '--for=condition=Ready', '--timeout=120s', 'pod', ...pods]);
  await ledger.reset();
  const from = timeline.now();
  const evicted = await operate();
  const { elections, summary } = await ledger.verify(3);
  timeline.stop();
  assert.deepEqual([...evicted].sort(), pods);
  assert.equal(evicted.at(-1), leader);
  assert.equal(countMaxUnready(timeline, from, pods, 'server'), 1);
  // The loss of a second member would end the quorum and cause another election.
  assert.equal(elections, 1);
  return `one member down at a time, ${summary}`;
}
