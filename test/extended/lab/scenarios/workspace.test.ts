import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, readlink } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { run, waitForExit } from '../../../support/programs.ts';
import { runDownload } from '../harness/isolation.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { getWorkspace } from '../harness/workspace.ts';

interface Left {
  readonly directory: string;
  readonly namespace: string;
  readonly sleeper: number;
}

const skip = await checkRequirements(NEEDS.fabric);

describe('the namespaces, processes and files of a lab run', { skip }, () => {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    it(`are gone after ${signal}, and the host's network is as it was`, async () => {
      const before = await describeHostNetwork();
      const left = await leaveOpen(signal);
      assert.deepEqual(await listLeftovers(left), []);
      assert.equal(await describeHostNetwork(), before);
    });
  }

  it('are removed by the next run when a run was killed outright', async () => {
    const left = await leaveOpen('SIGKILL');
    assert.deepEqual(await listLeftovers(left), ['directory', 'namespace', 'process']);
    getWorkspace();
    assert.deepEqual(await listLeftovers(left), []);
  });
});

it("a test file has no route out, and only its downloads use the runner's network", {
  skip,
}, async () => {
  const runner = await readlink(`/proc/${process.ppid}/ns/net`);
  assert.notEqual(await readlink('/proc/self/ns/net'), runner, 'use npm run test:lab');
  assert.doesNotMatch(await run('ip', ['route', 'show', 'table', 'all']), /dev (?!lo )/);
  assert.equal(await runDownload('readlink', ['/proc/self/ns/net']), `${runner}\n`);
});

/**
 * Starts a program that creates a fabric, and signals it twice, as a terminal and a test runner
 * together would.
 */
async function leaveOpen(signal: NodeJS.Signals): Promise<Left> {
  const program = fileURLToPath(new URL('../harness/left-open.ts', import.meta.url));
  const child = spawn(process.execPath, [program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = waitForExit(child);
  const line = await new Promise<string>((resolve) => {
    createInterface({ input: child.stdout }).once('line', resolve);
  });
  child.kill(signal);
  child.kill(signal);
  // After SIGKILL, the program's own child would keep the pipe open.
  child.stdout.destroy();
  await ended;
  return JSON.parse(line);
}

async function listLeftovers({ directory, namespace, sleeper }: Left): Promise<string[]> {
  const namespaces = await run('ip', ['netns', 'list']);
  const remains = {
    directory: existsSync(directory),
    namespace: namespaces.includes(namespace),
    process: await stillRuns(sleeper),
  };
  return Object.entries(remains).flatMap(([what, remain]) => (remain ? [what] : []));
}

/** Waits briefly for a killed process to exit. A zombie has an empty command line. */
async function stillRuns(pid: number): Promise<boolean> {
  for (let tries = 0; tries < 20; tries++) {
    const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
    if (commandLine === '') return false;
    await sleep(50);
  }
  return true;
}

/** Links, addresses, routes and packet filter of the host itself. */
async function describeHostNetwork(): Promise<string> {
  const parts = [
    run('ip', ['-oneline', 'link']),
    run('ip', ['-oneline', 'address']),
    run('ip', ['route', 'show', 'table', 'all']),
    run('iptables-save', []),
    run('cat', ['/proc/sys/net/ipv4/ip_forward']),
  ];
  return (await Promise.all(parts))
    .join('\n')
    .replaceAll(/^#.*$/gm, '')
    .replaceAll(/\[\d+:\d+\]/g, '');
}
