import assert from 'node:assert/strict';
import { type ChildProcess, exec, spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { STATES } from '../page/states.ts';
import { buildProgram } from '../support/built-program.ts';
import { eventually } from '../support/eventually.ts';
import { SKIP_WITHOUT_UNSHARE, UNSHARE_ARGS } from '../support/isolated-network.ts';
import { buildTestProgramArguments } from '../support/programs.ts';
import { skipWithout } from '../support/tools.ts';
import { pickRandomPorts } from './network.ts';

function resolvePath(relative: string): string {
  return fileURLToPath(new URL(relative, import.meta.url));
}

interface Outcome {
  readonly code: unknown;
  readonly output: string;
}

interface RunOptions {
  /** Runs the demo in its own network namespace, so that other tests' probes do not see its proxy. */
  readonly isIsolated?: boolean;
  /** The sidecars inherit these variables, unless the demo is isolated. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Each action runs once, in order, when the output matches its pattern. */
  readonly actions?: readonly (readonly [
    RegExp,
    (child: ChildProcess, output: string) => unknown,
  ])[];
}

/** Runs the demo on random ports. */
async function runDemo(
  args: readonly string[],
  { isIsolated = false, variables, actions = [] }: RunOptions = {},
): Promise<Outcome> {
  const ports = pickRandomPorts();
  const argv = [
    ...buildTestProgramArguments('demo/demo.ts'),
    ...args,
    `--listen-port=${ports.election + 1}`,
    `--ports=client=${ports.client},quorum=${ports.quorum},election=${ports.election}`,
  ];
  const child = isIsolated
    ? spawn('unshare', [...UNSHARE_ARGS, process.execPath, ...argv])
    : spawn(process.execPath, argv, {
        env: { ...process.env, ...variables, FAKE_REPORT: JSON.stringify(STATES.leader.report) },
      });
  const pending = [...actions];
  const exited = once(child, 'exit');
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (part: string) => {
    output += part;
    while (pending[0]?.[0].test(output)) pending.shift()?.[1](child, output);
  });
  const stderr = await text(child.stderr);
  const [code] = await exited;
  return { code, output: output + stderr };
}

const FAKE_PROBE = `--program=${resolvePath('always-ready.mjs')}`;

test('the real probe names the cause of each fault and recovers', {
  skip: SKIP_WITHOUT_UNSHARE,
}, async () => {
  const { code, output } = await runDemo(['--once', `--program=${buildProgram().path}`], {
    isIsolated: true,
  });
  assert.equal(code, 0, output);
  assert.match(
    output,
    /^mesh-loopback-delivery \(.*^(?:server-unresponsive|unread-bytes|accept-queue-backlog) \(.*has been elected/ms,
  );
  assert.match(output, /^ {2}cause {3}The mesh has meshConfig\.inboundTrafficPolicy/m);
  assert.doesNotMatch(output, /^mesh-loopback-delivery .*suspected/m);
});

test('the healthy ensemble answers that a stop is safe', async () => {
  let answer = '';
  async function requestStop({ stdin }: ChildProcess, printed: string): Promise<void> {
    const [url = ''] = /http:\/\/\S+/.exec(printed) ?? [];
    answer = await fetch(`${url}stop-allowed?format=json&wait=60s`).then(
      (response) => response.text(),
      String,
    );
    stdin?.write('q');
  }
  const { code, output } = await runDemo(
    ['--scenario=healthy', `--program=${buildProgram().path}`],
    // A stop is safe only with the reports of the other sidecars.
    { variables: { QUORUM_PROBE_ASK: 'server,peers' }, actions: [[/READY/, requestStop]] },
  );
  assert.equal(code, 0, output);
  assert.match(answer, /"safe": ?true/);
});

test('the printed curl commands show the sockets and the readiness', {
  skip: skipWithout('curl'),
}, async () => {
  let answers: readonly string[] = [];
  async function runCommands({ stdin }: ChildProcess, printed: string): Promise<void> {
    const env = { ...process.env, no_proxy: '*' };
    const commands = printed.match(/^ +curl .*/gm) ?? [];
    answers = await Promise.all(
      commands.map((command) =>
        promisify(exec)(command, { env }).then(({ stdout }) => stdout, String),
      ),
    );
    stdin?.write('q');
  }
  const { code, output } = await runDemo(
    ['--scenario=healthy', `--program=${buildProgram().path}`],
    { actions: [[/READY/, runCommands]] },
  );
  assert.equal(code, 0, output);
  const [sockets = '', readiness = ''] = answers;
  assert.match(sockets, /^quorum_probe_sockets.*"quorum",state="established"} 1$/m);
  assert.equal(readiness.trim(), 'ok');
});

test('the demo fails if the probe stays ready without a leader', async () => {
  const { code, output } = await runDemo([
    '--once',
    '--scenario=leader',
    '--timeout=8',
    FAKE_PROBE,
  ]);
  assert.equal(code, 1, output);
  assert.match(output, /has crashed.*did not report the expected state/s);
});

test('keys select a scenario and quit', async () => {
  const { code, output } = await runDemo(['--scenario=healthy', FAKE_PROBE], {
    actions: [
      [/READY/, ({ stdin }) => stdin?.write('3')],
      [/is frozen/, ({ stdin }) => stdin?.write('4')],
      [/has crashed/, ({ stdin }) => stdin?.write('q')],
    ],
  });
  assert.equal(code, 0, output);
  assert.deepEqual(output.match(/(?<=── \[)\d/g), ['1', '3', '4']);
});

function assertSocketCounts(metrics: string): void {
  const readCount = (role: string, state: string) =>
    new RegExp(`^quorum_probe_sockets.*"${role}",state="${state}"} (.*)`, 'm').exec(metrics)?.[1];
  const listeners = ['client', 'quorum', 'election'].map((role) => readCount(role, 'listen'));
  const connections = ['quorum', 'election'].map((role) => readCount(role, 'established'));
  // The member has one client, and its sidecar may be querying it.
  assert.match(readCount('client', 'established') ?? '', /^[12]$/);
  assert.deepEqual(listeners, ['1', '0', '1']);
  assert.deepEqual(connections, ['1', '2']);
}

test("the URL works once it is printed, the metrics count only the watched member's sockets, and the page needs no kubectl", async () => {
  let status: Promise<unknown> | undefined;
  let counting: Promise<unknown> | undefined;
  let page = '';
  const { code, output } = await runDemo(
    ['--scenario=healthy', `--program=${buildProgram().path}`],
    {
      actions: [
        [
          /Open http\S+ /,
          (_, printed) => {
            const [url = ''] = /http:\/\/\S+/.exec(printed) ?? [];
            status = fetch(url).then((response) => response.status, String);
          },
        ],
        [
          /READY/,
          async ({ stdin }, printed) => {
            const [url = ''] = /http:\/\/\S+/.exec(printed) ?? [];
            const fetchText = (path: string) =>
              fetch(url + path).then((response) => response.text(), String);
            // The counts can be five seconds old, and so can be from before the ensemble was complete.
            counting = eventually({
              what: "the metrics count only the member's sockets",
              withinMs: 60_000,
              async check() {
                assertSocketCounts(await fetchText('metrics'));
                return true;
              },
            }).catch(String);
            [page] = await Promise.all([fetchText(''), counting]);
            stdin?.write('q');
          },
        ],
      ],
    },
  );
  assert.equal(code, 0, output);
  assert.equal(await status, 200);
  assert.equal(await counting, true);
  assert.match(output, /zk-2 at http:\/\/127\.\S+ and zk-3 at /);
  assert.doesNotMatch(page, /kubectl port-forward/);
});

for (const [event, stop] of [
  ['SIGINT', (child: ChildProcess) => child.kill('SIGINT')],
  [
    'a closed output pipe',
    ({ stdout, stdin }: ChildProcess) => {
      stdout?.destroy();
      stdin?.write('1');
    },
  ],
] as const) {
  test(`${event} stops the demo and its probes`, { timeout: 90_000 }, async () => {
    const { code, output } = await runDemo(['--scenario=healthy', FAKE_PROBE], {
      actions: [[/READY/, stop]],
    });
    assert.equal(code, 0, output);
    const [url = ''] = /http:\/\/\S+/.exec(output) ?? [];
    await assert.rejects(fetch(url), /fetch failed/);
  });
}

test('an unknown scenario and a missing program are usage errors', async () => {
  assert.deepEqual((await runDemo(['--scenario=fire'])).code, 2);
  const missing = await runDemo(['--program=nowhere.js']);
  assert.equal(missing.code, 2);
  assert.match(missing.output, /no nowhere\.js: run "npm ci"/);
});
