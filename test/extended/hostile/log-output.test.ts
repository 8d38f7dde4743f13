import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { member, PEERS, POD, row } from '../../agent/connections/rows.ts';
import { createFakeProcDirectory } from '../../agent/loop/pod.ts';
import { resolveTestPath } from '../../runner/parts.ts';
import { buildProgram } from '../../support/built-program.ts';
import { freePort } from '../../support/free-port.ts';
import { IMAGE_FLAGS } from '../../support/image-flags.ts';
import { makePipe } from '../../support/pipe.ts';

const built = buildProgram();
const FAST_CLOCK = `--import=${resolveTestPath('support/fast-clock.mjs')}`;

const LINKED = [...member(POD, 'other'), row(`${POD}:40000`, `${PEERS[0]}:2888`)];
/**
 * The socket table cycles through states that cause different findings. A single flapping finding
 * logs only ten lines a minute, which would not fill the log buffer.
 */
const STATES = [
  member(POD, 'other'),
  LINKED,
  member('127.0.0.1', 'other'),
  [],
  [...LINKED, row(`${POD}:40001`, '10.255.255.1:2888')],
];

const DROPPED = /^quorum_probe_log_lines_dropped_total (\d+)$/m;

interface Agent {
  readonly child: ChildProcess;
  /**
   * Cycles the socket table through its states until `done` returns true. Every health request must
   * get a response within a second.
   */
  changesUntil(done: (metrics: string, changes: number) => boolean): Promise<void>;
  /** Sends SIGTERM and resolves to the duration of the shutdown. */
  stops(): Promise<number>;
}

async function startSidecar(t: TestContext, output: number | 'pipe'): Promise<Agent> {
  const pod = createFakeProcDirectory(t, LINKED);
  const port = await freePort();
  const options = [
    ['--proc', pod.root, '--members', [POD, ...PEERS].join(), '--pod-ip', POD],
    ['--settle', '0s', '--listen', `127.0.0.1:${port}`],
  ];
  const argv = [...IMAGE_FLAGS, FAST_CLOCK, built.path, 'serve', ...options.flat()];
  const child = spawn(process.execPath, argv, { env: {}, stdio: ['ignore', output, output] });
  t.after(() => child.kill('SIGKILL'));
  const get = async (path: string): Promise<string> => {
    const asked = AbortSignal.timeout(1_000);
    return await (await fetch(`http://127.0.0.1:${port}${path}`, { signal: asked })).text();
  };
  for (let tries = 0; ; tries += 1) {
    const answer = await get('/livez').catch(() => '');
    if (answer.startsWith('ok')) break;
    assert.ok(tries < 200, 'the agent does not start');
    await delay(50);
  }
  return {
    child,
    async changesUntil(done) {
      for (let changes = 0; ; changes += 1) {
        pod.shows(STATES[changes % STATES.length] ?? LINKED);
        await delay(100);
        assert.match(await get('/livez'), /^ok/);
        if (done(await get('/metrics'), changes)) return;
        assert.ok(changes < 600, 'the condition was not met after 600 changes');
      }
    },
    async stops() {
      const startMs = performance.now();
      child.kill('SIGTERM');
      const [code] = await once(child, 'exit');
      assert.equal(code, 0);
      return performance.now() - startMs;
    },
  };
}

function parseDroppedLines(metrics: string): number {
  return Number(DROPPED.exec(metrics)?.[1]);
}

test('a full log pipe does not block probes, and the dropped lines are counted and reported', async (t) => {
  const pipe = makePipe(t);
  pipe.fill();
  const agent = await startSidecar(t, pipe.writeEnd);
  await agent.changesUntil((metrics) => parseDroppedLines(metrics) > 5);
  let read = pipe.read();
  await agent.changesUntil(() => {
    read += pipe.read();
    return read.includes('log lines were dropped');
  });
  const lines = read.slice(read.indexOf('{')).split('\n').slice(0, -1);
  const entries = lines.map((line): Record<string, unknown> => JSON.parse(line));
  assert.equal(entries[0]?.['msg'], 'watching');
  assert.ok(entries.some(({ dropped, level }) => Number(dropped) > 5 && level === 'warn'));
  pipe.fill();
  assert.ok((await agent.stops()) < 8_000);
});

test('an unread log socket does not block the sidecar', async (t) => {
  const agent = await startSidecar(t, 'pipe');
  await agent.changesUntil((metrics, changes) => parseDroppedLines(metrics) > 0 || changes > 40);
  assert.ok((await agent.stops()) < 8_000);
});

test('a closed log pipe only loses log lines', async (t) => {
  const pipe = makePipe(t);
  const agent = await startSidecar(t, pipe.writeEnd);
  pipe.closeReader();
  await agent.changesUntil((metrics) => parseDroppedLines(metrics) > 5);
  assert.ok((await agent.stops()) < 8_000);
});

test('a full disk only loses log lines', async (t) => {
  const full = openSync('/dev/full', 'w');
  t.after(() => closeSync(full));
  const agent = await startSidecar(t, full);
  await agent.changesUntil((metrics) => parseDroppedLines(metrics) > 5);
  assert.ok((await agent.stops()) < 8_000);
});
