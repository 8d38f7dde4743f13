import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../../src/common/model/report.ts';
import { resolveTestPath } from '../../runner/parts.ts';
import { followLog, type LogLine } from '../../support/agent-log.ts';
import { buildProgram } from '../../support/built-program.ts';
import { copyImageFiles } from '../../support/image-layout.ts';
import { isInstalled } from '../../support/tools.ts';

const built = buildProgram();
const REFUSING = ['python3', resolveTestPath('agent/sockets/without-netlink.py')];
const WITHOUT_NETLINK = [...REFUSING, 'open'];
const noPython = isInstalled('python3') ? false : 'python3 is missing: install the Debian package';
/** Runs a command as a non-root user without capabilities, as in a pod. */
const AS_IN_A_POD = [
  ...['setpriv', '--reuid', '65532', '--regid', '65532', '--clear-groups'],
  ...['--no-new-privs', '--inh-caps=-all', '--bounding-set=-all'],
];
const notRoot = process.getuid?.() === 0 ? false : 'root is needed to become another user';

/** Starts the sidecar in the current network namespace through `launcher`. */
async function startSidecar(
  t: TestContext,
  { launcher = [], program = built.path }: { launcher?: string[]; program?: string },
) {
  const [file = '', ...args] = [
    ...[...launcher, process.execPath, program, 'serve', '--listen=127.0.0.1:0'],
    ...['--ensemble-size=3', '--bootstrap=false'],
  ];
  const child = spawn(file, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.kill('SIGKILL'));
  const log = followLog(child);
  const { port } = await log.watching();
  const get = async (path: string): Promise<string> =>
    (await fetch(`http://127.0.0.1:${port}${path}`, { headers: { connection: 'close' } })).text();
  return {
    log,
    get,
    async report(): Promise<Report> {
      return JSON.parse(await get('/api/v1/report'));
    },
    async ends(): Promise<void> {
      child.kill('SIGTERM');
      await log.ended();
    },
  };
}

type Serving = Awaited<ReturnType<typeof startSidecar>>;

/** Waits for a line of the log, and for a scan after it. */
async function waitForLogLineAndScan(agent: Serving, isWanted: (line: LogLine) => boolean) {
  await agent.log.until(isWanted);
  const { at } = (await agent.report()).scan;
  for (;;) {
    // Poll slowly, because each request leaves a TIME_WAIT socket that later scans must read.
    await sleep(250);
    const report = await agent.report();
    if (report.scan.at !== at) return report;
  }
}

test('an unprivileged agent switches to netlink once it agrees with /proc', {
  skip: notRoot,
  timeout: 60_000,
}, async (t) => {
  const agent = await startSidecar(t, { launcher: readableBy(t) });
  const report = await waitForLogLineAndScan(agent, ({ source }) => source === 'netlink');
  assert.equal(report.scan.source, 'netlink');
  assert.equal(report.scan.error, null);
  const metrics = await agent.get('/metrics');
  assert.match(metrics, /^quorum_probe_scan_source\{source="netlink"\} 1$/m);
  assert.doesNotMatch(metrics, /source="proc"/);
  assert.doesNotMatch(metrics, /reason="netlink-failed"/);
  await agent.ends();
});

/**
 * Returns an unprivileged launcher. If only root can read the test's folders, the sidecar runs as
 * root without capabilities.
 */
function readableBy(_t: TestContext): string[] {
  const tried = spawnSync('setpriv', [...AS_IN_A_POD.slice(1), 'test', '-r', built.path]);
  return tried.status === 0 ? AS_IN_A_POD : ['setpriv', '--no-new-privs', '--bounding-set=-all'];
}

test('if netlink is denied, the fallback to /proc is logged once and counted', {
  skip: noPython,
  timeout: 60_000,
}, async (t) => {
  const agent = await startSidecar(t, { launcher: WITHOUT_NETLINK });
  const report = await waitForLogLineAndScan(agent, ({ what }) => what === 'netlink');
  assert.equal(report.scan.source, 'proc');
  assert.equal(report.scan.error, null);
  assert.match(await agent.get('/metrics'), /scan_errors_total\{reason="netlink-failed"\} 1$/m);
  await agent.ends();
  const lines = agent.log.lines.filter(({ what }) => what === 'netlink');
  assert.deepEqual(
    lines.map(({ reason }) => reason),
    ['socket(AF_NETLINK): EPERM'],
  );
});

test('if the kernel rejects all requests, the fallback to /proc is logged once and counted', {
  skip: noPython,
  timeout: 60_000,
}, async (t) => {
  const agent = await startSidecar(t, { launcher: [...REFUSING, 'ask'] });
  const report = await waitForLogLineAndScan(agent, ({ what }) => what === 'netlink');
  assert.equal(report.scan.source, 'proc');
  assert.equal(report.scan.error, null);
  assert.match(await agent.get('/metrics'), /scan_errors_total\{reason="netlink-failed"\} 1$/m);
  await agent.ends();
  const reasons = agent.log.lines
    .filter(({ what }) => what === 'netlink')
    .map(({ reason }) => reason);
  assert.deepEqual(reasons, ['the netlink request failed with EPERM']);
});

test('if koffi is not installed, /proc is used without an error', {
  timeout: 60_000,
}, async (t) => {
  const agent = await startSidecar(t, { program: withoutKoffi(t) });
  const report = await waitForLogLineAndScan(agent, ({ msg }) => msg === 'socket source');
  assert.equal(report.scan.source, 'proc');
  const metrics = await agent.get('/metrics');
  assert.match(metrics, /^quorum_probe_scan_source\{source="proc"\} 1$/m);
  assert.doesNotMatch(metrics, /reason="netlink-failed"/);
  await agent.ends();
  const lines = agent.log.lines.filter(({ msg }) => msg === 'socket source');
  assert.equal(lines.length, 1);
  assert.match(
    String(lines[0]?.['reason']),
    /^cannot load the optional npm package koffi, which netlink access requires: Cannot find package 'koffi'/,
  );
  assert.ok(agent.log.lines.every(({ what }) => what !== 'netlink'));
});

/** Creates a copy of the program with all dependencies except koffi. */
function withoutKoffi(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-without-koffi-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  copyImageFiles('.', folder, dirname(built.path));
  rmSync(join(folder, 'node_modules/koffi'), { recursive: true });
  return join(folder, 'dist', 'main.js');
}

test('if netlink is required but denied, startup fails with a one-line remedy', {
  skip: noPython,
}, () => {
  for (const command of ['serve', 'scan']) {
    const [file = '', ...args] = WITHOUT_NETLINK;
    const ran = spawnSync(
      file,
      [
        ...args,
        process.execPath,
        built.path,
        command,
        '--profile=zookeeper',
        '--socket-source=netlink',
      ],
      { encoding: 'utf8' },
    );
    assert.equal(ran.status, 2, ran.stderr);
    assert.equal(
      ran.stderr,
      'quorum-probe: cannot read the socket table through netlink: socket(AF_NETLINK): EPERM; use --socket-source auto or proc\n',
    );
  }
});

test('the scan command reports netlink as its source', async (t) => {
  // A scan of an empty socket table fails, and the host may have no other socket.
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { stdout } = built.run([
    'scan',
    '--json',
    '--profile=zookeeper',
    '--socket-source=netlink',
  ]);
  const report: Report = JSON.parse(stdout);
  assert.equal(report.scan.source, 'netlink');
  assert.equal(report.scan.error, null);
});
