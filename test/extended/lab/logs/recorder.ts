import { execFileSync } from 'node:child_process';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../../../support/eventually.ts';
import { run } from '../../../support/programs.ts';
import { createFabric } from '../harness/fabric.ts';
import { type RunningProcess, UIDS } from '../harness/processes.ts';
import type { Place } from '../harness/system.ts';
import { getWorkspace } from '../harness/workspace.ts';

const FIXTURES = join(import.meta.dirname, '../../../fixtures/logs');
const MAX_SAVED_LINES = 40;
const LOG_TIMEOUT_MS = 90_000;

/** Installs and starts the servers of one system. */
export interface Launcher {
  readonly prepare: (place: Place) => Promise<void>;
  readonly start: (place: Place, args: readonly string[]) => RunningProcess;
}

/** Breaks real servers and saves their logs. All three servers are installed and stopped at first. */
export type LogScenario = (a: Server, b: Server, c: Server) => Promise<void>;

export type Server = Awaited<ReturnType<typeof createServer>>;

export async function runScenario(
  profile: string,
  launcher: Launcher,
  scenario: LogScenario,
): Promise<void> {
  const fabric = await createFabric('logs', 3);
  const root = join(getWorkspace().directory, 'logs');
  const servers = await Promise.all(
    fabric.pods.map((pod) =>
      createServer(profile, launcher, { directory: join(root, pod.name), pod, fabric }),
    ),
  );
  try {
    const [a, b, c] = servers;
    if (a && b && c) await scenario(a, b, c);
  } finally {
    for (const server of servers) await server.remove();
    fabric.remove();
    await rm(root, { recursive: true });
  }
}

async function createServer(profile: string, launcher: Launcher, place: Place) {
  const { directory } = place;
  // The data directory is a small file system of its own, so that a scenario can fill it.
  await mkdir(join(directory, 'data'), { recursive: true });
  const shell = (script: string) => run('sh', ['-ec', `cd "$0"; ${script}`, directory]);
  await shell('mount -t tmpfs -o size=256m,mode=700 tmpfs data');
  // The workspace is deleted on exit, also after a signal, and a remaining mount would prevent that.
  const unmount = () => execFileSync('umount', ['--lazy', join(directory, 'data')]);
  process.prependListener('exit', unmount);
  await launcher.prepare(place);
  await shell(`chown -Rh ${UIDS.application} .`);
  let running: RunningProcess | undefined;
  const stop = async () => await running?.stop('SIGKILL');
  const readLog = async (): Promise<string> => {
    const name = (await readdir(directory)).find((file) => file.endsWith('.log')) ?? '';
    return await readFile(join(directory, name), 'utf8');
  };
  const waitFor = (pattern: RegExp) =>
    eventually({
      what: `the log matches ${pattern}`,
      withinMs: LOG_TIMEOUT_MS,
      check: async () => pattern.test(await readLog()) || null,
    }).catch(async () => {
      throw new Error(`the log does not match ${pattern}:\n${shorten(await readLog(), directory)}`);
    });
  return {
    ...place,
    /** Runs a shell script in the server's directory. */
    shell,
    stop,
    waitFor,
    /** Restarts the server with an empty log, as the kubelet restarts a container. Returns its pid. */
    async start(...args: readonly string[]): Promise<number> {
      await stop();
      await shell('rm -f *.log');
      running = launcher.start(place, args);
      return running.pid;
    },
    fillDisk: () => shell('cat /dev/zero > data/filler || true'),
    /** Waits until the log matches, and saves its tail as the fixture `name`. */
    async save(name: string, pattern: RegExp, maxLines = MAX_SAVED_LINES): Promise<void> {
      await waitFor(pattern);
      await mkdir(join(FIXTURES, profile), { recursive: true });
      const log = shorten(await readLog(), directory, maxLines);
      await writeFile(join(FIXTURES, profile, `${name}.txt`), log);
    },
    async remove(): Promise<void> {
      await stop();
      process.off('exit', unmount);
      unmount();
    },
  };
}

/** Keeps the startup warnings, the tail of the log and the first frame of each stack trace, without the local paths. */
function shorten(log: string, directory: string, maxLines = MAX_SAVED_LINES): string {
  const lines = log
    .replaceAll(directory, '/srv')
    .replaceAll(getWorkspace().directory, '/opt')
    .replaceAll(`[${hostname()}]`, '[host]')
    .replace(/^(\s+at .*\n)(?:\s+at .*\n)+/gm, '$1')
    // Kafka lists several hundred settings when it starts.
    .replace(/^\t[\w.]+ = .*\n/gm, '')
    .split('\n')
    .filter((line) => line.length < 2_000 && !/Server environment:|Hostname:|pid\[/.test(line));
  const tailStart = Math.max(0, lines.length - maxLines);
  const warnings = lines.slice(0, tailStart).filter((line) => /WARN.*QuorumPeerMain/.test(line));
  return [...warnings, ...lines.slice(tailStart)].join('\n');
}
