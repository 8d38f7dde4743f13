import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { member, PEERS, POD, row } from '../agent/connections/rows.ts';
import { createFakeProcDirectory } from '../agent/loop/pod.ts';
import { buildProgram } from '../support/built-program.ts';
import { makePipe } from '../support/pipe.ts';

const built = buildProgram();

/** A preloaded module that sends SIGTERM to the process as soon as the handler is installed. */
const PRELOAD = `data:text/javascript,${encodeURIComponent(`
  const on = process.on;
  process.on = function (name, handler) {
    on.call(process, name, handler);
    if (name === 'SIGTERM') process.kill(process.pid, name);
    return process;
  };
`)}`;

function buildServeArgs(t: TestContext): string[] {
  const { root } = createFakeProcDirectory(t, [
    ...member(POD, 'other'),
    row(`${POD}:40000`, `${PEERS[0]}:2888`),
  ]);
  const members = ['--members', [POD, ...PEERS].join(), '--pod-ip', POD];
  return ['serve', '--proc', root, ...members, '--listen', '127.0.0.1:0'];
}

/**
 * Runs the program and sends it SIGTERM during startup. If `isPid1` is true, the program runs as
 * PID 1 of a new PID namespace.
 */
async function runWithEarlySignal(t: TestContext, argv: readonly string[], isPid1: boolean) {
  const namespace = isPid1 ? ['unshare', '--fork', '--pid', '--kill-child'] : [];
  const node = [process.execPath, '--import', PRELOAD, built.path];
  const [program = '', ...rest] = [...namespace, ...node, ...argv];
  const child = spawn(program, rest, { stdio: ['ignore', 'ignore', 'inherit'], env: {} });
  t.after(() => child.kill('SIGKILL'));
  const startMs = performance.now();
  const [code, signal] = await once(child, 'close');
  return { code, signal, tookMs: performance.now() - startMs };
}

const root = process.getuid?.() === 0 ? {} : { skip: 'creating a PID namespace requires root' };

for (const [title, isPid1, options] of [
  ['handles a stop signal before the modules are loaded', false, {}],
  ['handles a stop signal before the modules are loaded, as PID 1 of a container', true, root],
] as const) {
  test(title, options, async (t) => {
    // Node.js may deliver the signal only after the sidecar has started, which then stops as usual.
    const { code, signal, tookMs } = await runWithEarlySignal(t, buildServeArgs(t), isPid1);
    assert.deepEqual([code, signal], [0, null]);
    assert.ok(tookMs < 30_000, `${tookMs} ms`);
  });
}

test(
  'a signal terminates a command, as PID 1 with exit code 128 plus the signal number',
  root,
  async (t) => {
    const { path } = makePipe(t);
    const scan = ['scan', '--input', path];
    assert.equal((await runWithEarlySignal(t, scan, true)).code, 143);
    const { code, signal } = await runWithEarlySignal(t, scan, false);
    assert.ok(code === 143 || signal === 'SIGTERM', `${code} ${signal}`);
  },
);
