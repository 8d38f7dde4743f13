import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { listens, member, PEERS, POD, row } from '../agent/connections/rows.ts';
import { createFakeProcDirectory, type FakeProcDirectory } from '../agent/loop/pod.ts';
import { type AgentLog, followLog } from '../support/agent-log.ts';
import { buildProgram, type Environment } from '../support/built-program.ts';
import { eventually } from '../support/eventually.ts';

const LEARNER = [...member(POD, 'other'), row(`${POD}:40000`, `${PEERS[0]}:2888`)];

const built = buildProgram();

function buildServeArgs(pod: FakeProcDirectory): string[] {
  return [
    'serve',
    '--proc',
    pod.root,
    '--members',
    [POD, ...PEERS].join(),
    '--pod-ip',
    POD,
    '--settle',
    '0s',
    '--listen',
    '127.0.0.1:0',
  ];
}

interface Agent {
  readonly child: ChildProcess;
  readonly log: AgentLog;
  get(path: string): Promise<{ readonly status: number; readonly body: string }>;
  /** Polls the path until the response has this status. */
  until(path: string, status: number): Promise<void>;
}

/** Starts the sidecar and waits until it listens. The process is killed when the test ends. */
async function startSidecar(
  t: TestContext,
  argv: readonly string[],
  environment?: Environment,
): Promise<Agent> {
  const child = built.start(argv, environment);
  t.after(() => child.kill('SIGKILL'));
  const log = followLog(child);
  const { port } = await log.watching();
  const get = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      headers: { connection: 'close' },
    });
    return { status: response.status, body: await response.text() };
  };
  return {
    child,
    log,
    get,
    async until(path, status) {
      for (;;) {
        const answer = await get(path);
        if (answer.status === status) return;
        await delay(50);
      }
    },
  };
}

test('serves every endpoint, and fails /readyz before it shuts down', async (t) => {
  const agent = await startSidecar(t, buildServeArgs(createFakeProcDirectory(t, LEARNER)));
  await agent.until('/readyz', 200);
  for (const path of [
    '/livez',
    '/healthz',
    '/readyz/quorum-link',
    '/metrics',
    '/runbook',
    '/runbook/no-quorum',
    '/runbook/member-removed',
    '/api/v1/report',
    '/',
  ]) {
    assert.equal((await agent.get(path)).status, 200, path);
  }
  assert.equal((await agent.get('/readyz/nonsense')).status, 404);
  assert.equal((await agent.get('/nonsense')).status, 404);
  const report = JSON.parse((await agent.get('/api/v1/report')).body);
  assert.deepEqual([report.role, report.verdict], ['learner', 'healthy']);
  assert.match((await agent.get('/metrics')).body, /^quorum_probe_ready 1$/m);

  agent.child.kill('SIGTERM');
  await agent.until('/readyz', 503);
  assert.equal((await agent.get('/livez')).status, 200);
  assert.deepEqual(await agent.log.ended(), { code: 0, signal: null });
  assert.ok(agent.log.lines.some(({ msg, signal }) => msg === 'stopping' && signal === 'SIGTERM'));
});

test('two sidecars in one pod monitor different services and listen on different ports', async (t) => {
  const SENTINEL = 26_379;
  const sentinel = [
    listens(`*:${SENTINEL}`),
    ...PEERS.flatMap((peer, at) => [
      row(`${POD}:${41_000 + at}`, `${peer}:${SENTINEL}`),
      row(`${POD}:${SENTINEL}`, `${peer}:${42_000 + at}`),
    ]),
  ];
  const pod = createFakeProcDirectory(t, [...LEARNER, ...sentinel]);
  const one = await startSidecar(t, buildServeArgs(pod));
  const other = await startSidecar(t, [...buildServeArgs(pod), '--profile', 'redis-sentinel']);
  await Promise.all([one.until('/readyz', 200), other.until('/readyz', 200)]);
  const getProfile = async (agent: Agent): Promise<unknown> =>
    JSON.parse((await agent.get('/api/v1/report')).body).profile;
  assert.deepEqual(await Promise.all([one, other].map(getProfile)), [
    'zookeeper',
    'redis-sentinel',
  ]);
  // If one service fails, only the sidecar that monitors it becomes unready.
  pod.shows(LEARNER);
  await other.until('/readyz', 503);
  assert.equal((await one.get('/readyz')).status, 200);
});

test('a second signal terminates the sidecar immediately', async (t) => {
  const agent = await startSidecar(t, buildServeArgs(createFakeProcDirectory(t, LEARNER)));
  // The test waits for readiness, because during startup the first signal would already terminate
  // the sidecar.
  await agent.until('/readyz', 200);
  agent.child.kill('SIGTERM');
  await agent.until('/readyz', 503);
  agent.child.kill('SIGINT');
  assert.deepEqual(await agent.log.ended(), { code: null, signal: 'SIGINT' });
});

test('reports unknown while the socket table is unreadable, and then recovers', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const agent = await startSidecar(t, buildServeArgs(pod));
  await agent.until('/readyz', 200);
  pod.shows(LEARNER);
  pod.breaks('tcp', null);
  await agent.until('/readyz', 503);
  const report = JSON.parse((await agent.get('/api/v1/report')).body);
  assert.equal(report.verdict, 'unknown');
  assert.equal((await agent.get('/healthz')).status, 503);
  assert.equal((await agent.get('/livez')).status, 200);
  const metrics = (await agent.get('/metrics')).body;
  assert.match(metrics, /^quorum_probe_scan_errors_total\{reason="table-unreadable"\} [1-9]/m);
  assert.match(metrics, /^quorum_probe_ready 0$/m);
  pod.shows(LEARNER);
  await agent.until('/readyz', 200);
});

test('fails /readyz and logs a warning if the connection to the leader is lost', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const agent = await startSidecar(t, buildServeArgs(pod));
  await agent.until('/readyz', 200);
  pod.shows(member(POD, 'other'));
  await agent.until('/readyz', 503);
  assert.match((await agent.get('/readyz')).body, /\[-\]quorum-link failed/);
  assert.equal((await agent.get('/readyz/quorum-link')).status, 503);
  await agent.log.until(({ level }) => level === 'warn');
});

test('ignores the variables that Kubernetes injects for a Service named quorum-probe', async (t) => {
  const agent = await startSidecar(t, buildServeArgs(createFakeProcDirectory(t, LEARNER)), {
    QUORUM_PROBE_SERVICE_HOST: '10.255.0.9',
    QUORUM_PROBE_SERVICE_PORT: '4888',
    QUORUM_PROBE_SERVICE_PORT_HTTP: '4888',
    QUORUM_PROBE_PORT: 'tcp://10.255.0.9:4888',
    QUORUM_PROBE_PORT_4888_TCP: 'tcp://10.255.0.9:4888',
    QUORUM_PROBE_PORT_4888_TCP_ADDR: '10.255.0.9',
    QUORUM_PROBE_PORT_4888_TCP_PORT: '4888',
    QUORUM_PROBE_PORT_4888_TCP_PROTO: 'tcp',
  });
  await agent.until('/readyz', 200);
});

function expectStartupError(argv: readonly string[], environment?: Environment): string {
  const { status, stdout, stderr } = built.run(argv, environment);
  assert.deepEqual([status, stdout], [2, ''], stderr);
  assert.match(stderr, /^quorum-probe: [^\n]+\n$/);
  return stderr;
}

test('prints one error line and exits with code 2 if the port is in use', async (t) => {
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  t.after(() => other.close());
  const address = other.address();
  assert.ok(address !== null && typeof address === 'object');
  const argv = [
    ...buildServeArgs(createFakeProcDirectory(t, LEARNER)).slice(0, -1),
    `127.0.0.1:${address.port}`,
  ];
  assert.match(
    expectStartupError(argv),
    new RegExp(`127\\.0\\.0\\.1:${address.port}: the port is in use`),
  );
});

test('prints one error line and exits with code 2 if the socket table is unreadable', (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  rmSync(join(pod.root, 'net', 'tcp'));
  assert.match(expectStartupError(buildServeArgs(pod)), /net\/tcp/);
});

test('stays alive but unready until the server has written the members file', async (t) => {
  const pod = createFakeProcDirectory(t, [
    listens('*:2182'),
    listens('*:3890'),
    row(`${POD}:40000`, `${PEERS[0]}:2890`),
  ]);
  const file = join(pod.root, 'zoo.cfg');
  const options = ['--members-file', file, '--pod-ip', POD, '--settle', '0s'];
  const agent = await startSidecar(t, [
    'serve',
    '--proc',
    pod.root,
    '--listen',
    '127.0.0.1:0',
    ...options,
  ]);
  const awaitResponse = (pattern: RegExp) =>
    eventually({
      what: `/readyz matches ${pattern}`,
      withinMs: 120_000,
      async check() {
        const { status, body } = await agent.get('/readyz');
        assert.match(`${status} ${body}`, pattern);
        return true;
      },
    });
  await awaitResponse(/^503 .*members file.*zoo\.cfg does not exist/s);
  assert.equal((await agent.get('/livez')).status, 200);
  writeFileSync(file, 'clientPort=2182\ndynamicConfigFile=/conf/zoo.cfg.dynamic\n');
  await awaitResponse(/^503 .*dynamicConfigFile/s);
  const lines = [POD, ...PEERS].map((host, at) => `server.${at + 1}=${host}:2890:3890\n`);
  writeFileSync(`${file}.dynamic`, lines.join(''));
  await awaitResponse(/^200 /);
});

test('exits with code 0 if it is stopped while it waits for the members file', async (t) => {
  const { root } = createFakeProcDirectory(t, LEARNER);
  const argv = ['serve', '--proc', root, '--listen', '127.0.0.1:0'];
  const { child } = await startSidecar(t, [...argv, '--members-file', join(root, 'zoo.cfg')]);
  child.kill('SIGTERM');
  assert.deepEqual(await once(child, 'exit'), [0, null]);
});

test('prints one error line and exits with code 2 if the members file is invalid', (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const argv = ['serve', '--proc', pod.root, '--listen', '127.0.0.1:0'];
  assert.match(
    expectStartupError([...argv, '--members-file', join(pod.root, 'net', 'tcp')]),
    /members file/,
  );
});

test('prints one error line and exits with code 2 for an unknown flag or environment variable', (t) => {
  const argv = buildServeArgs(createFakeProcDirectory(t, LEARNER));
  assert.match(expectStartupError([...argv, '--settel', '5s']), /--settle/);
  assert.match(expectStartupError(argv, { QUORUM_PROBE_SETTEL: '5s' }), /QUORUM_PROBE_SETTLE/);
});

test('without settings, the sidecar recognizes a server that starts later, and keeps its port', async (t) => {
  const pod = createFakeProcDirectory(t, [row('127.0.0.1:40000', '127.0.0.1:40001')]);
  const agent = await startSidecar(t, ['--proc', pod.root, '--listen', '127.0.0.1:0']);
  const awaitReport = (pattern: RegExp) =>
    eventually({
      what: `the report matches ${pattern}`,
      withinMs: 30_000,
      check: async () => pattern.test((await agent.get('/api/v1/report')).body) || null,
    });
  await awaitReport(/"role":"absent"/);
  pod.shows([listens('*:9141')]);
  await awaitReport(/"inQuorum":false.*No known server listens.*9141/);
  for (const path of ['/api/v1/report', '/healthz?verbose', '/metrics'])
    assert.doesNotMatch((await agent.get(path)).body, /^[^#].*zookeeper/im, path);
  pod.shows([listens('*:6379')]);
  await awaitReport(/"inQuorum":null.*specify --profile redis-cluster or/);
  pod.shows([listens('*:2379')]);
  await awaitReport(/"certainty":"suspected".*assumes etcd only because port 2379 listens/);
  assert.equal((await agent.get('/healthz')).status, 503);
  pod.shows([listens('*:2379'), listens('*:2380')]);
  await awaitReport(/"profile":"etcd"(?!.*assumes etcd)/);
  assert.match((await agent.get('/metrics')).body, /^quorum_probe_sockets\{port="2380"/m);
  pod.shows([2379, 2380, 8200, 8201].map((port) => listens(`*:${port}`)));
  await awaitReport(/watches only etcd, but this pod also runs vault/);
});

test('without settings, a Strimzi pod that is only a broker is not broken, unless it stops', async (t) => {
  const broker = [9091, 9092, 9093, 8443].map((port) => listens(`*:${port}`));
  const pod = createFakeProcDirectory(t, [...broker, row(`${POD}:40000`, `${PEERS[0]}:9090`)]);
  const agent = await startSidecar(t, ['--proc', pod.root, '--listen', '127.0.0.1:0']);
  const awaitReport = (pattern: RegExp) =>
    eventually({
      what: `the report matches ${pattern}`,
      withinMs: 30_000,
      check: async () => pattern.test((await agent.get('/api/v1/report')).body) || null,
    });
  await awaitReport(
    /^(?=.*"profile":"kafka-kraft")(?=.*"inQuorum":null).*port 9090 is closed.*--observers/,
  );
  pod.shows([listens('*:9404')]);
  await awaitReport(/"inQuorum":false/);
});

test("the kubelet's first probe fails if a cold start would deadlock, and the answer names the setting", async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  async function probe(...settings: string[]) {
    const common = ['--proc', pod.root, '--pod-ip', POD, '--settle=0s', '--listen=127.0.0.1:0'];
    const agent = await startSidecar(t, [
      'serve',
      ...common,
      '--profile=zookeeper',
      '--ask=none',
      ...settings,
    ]);
    await agent.until('/readyz', 200);
    const { port } = await agent.log.watching();
    const headers = { 'user-agent': 'kube-probe/1.34', connection: 'close' };
    const response = await fetch(`http://127.0.0.1:${port}/readyz`, { headers });
    assert.equal((await agent.get('/healthz')).status, 200);
    assert.equal((await agent.get('/readyz')).status, response.status);
    return `${response.status} ${await response.text()}`;
  }
  const [unset, sized, listed, parallel] = await Promise.all([
    probe(),
    probe('--ensemble-size=3'),
    probe(`--members=${[POD, ...PEERS].join()}`),
    probe('--pod-management-policy=Parallel'),
  ]);
  for (const answer of [unset, sized]) assert.match(answer, /^503 .*QUORUM_PROBE_REPLICAS/);
  assert.deepEqual([listed, parallel], ['200 ok', '200 ok']);
});
