import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import type { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Report } from '../../src/common/model/report.ts';
import { listens } from '../agent/connections/rows.ts';
import { drip, flood, startHostileServer } from '../agent/evidence/hostile-server.ts';
import { createLeaderReport } from '../agent/http/sample-report.ts';
import { createFakeProcDirectory } from '../agent/loop/pod.ts';
import { buildProgram } from '../support/built-program.ts';
import { assertWithin, TimingError } from '../support/timing.ts';

const built = buildProgram();

/**
 * The pod and its peers have different loopback addresses, so that all sidecars can use the same
 * port.
 */
const POD = '127.0.0.1';
const PEERS = ['127.0.0.2', '127.0.0.3'] as const;

/**
 * How long the fake servers send malformed responses, and how long a health check may take on a
 * busy machine.
 */
const TEST_DURATION_MS = 8_000;
const MAX_LATENCY_MS = 5_000;
/**
 * The allowed memory growth, which covers a few hundred KiB of responses and uncollected garbage.
 */
const MAX_GROWTH_KB = 48 * 1024;

const OK = 'HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n';
const HEALTHY = JSON.stringify(createLeaderReport());

const MALFORMED_RESPONSES: Readonly<Record<string, (socket: Socket) => void>> = {
  'a gigabyte': (socket) => {
    socket.write(`${OK}Content-Length: 1073741824\r\n\r\n`);
    flood(socket, Buffer.alloc(65_536, 0x20));
  },
  'an endless answer': (socket) => {
    socket.write(`${OK}Transfer-Encoding: chunked\r\n\r\n`);
    flood(socket, '1000\r\n'.concat(' '.repeat(4096), '\r\n'));
  },
  'invalid JSON': (socket) => socket.end(`${OK}Content-Length: 9\r\n\r\n{"ready":`),
  'a redirect': (socket) =>
    socket.end(`HTTP/1.1 302 Found\r\nLocation: http://${POD}:1/\r\nContent-Length: 0\r\n\r\n`),
  'a slow drip': (socket) =>
    drip(socket, `${OK}Content-Length: ${HEALTHY.length}\r\n\r\n${HEALTHY}`, 20),
  silence: () => undefined,
};

/** Returns a handler that sends the next kind of malformed response on each new connection. */
function createRotatingHandler(): (socket: Socket) => void {
  const kinds = Object.values(MALFORMED_RESPONSES);
  let next = 0;
  return (socket) => {
    kinds[next % kinds.length]?.(socket);
    next += 1;
  };
}

interface FakeServer {
  readonly port: number;
  /** Returns the number of accepted connections. */
  connectionCount(): number;
}

/** Starts a TCP server that passes each connection to `behave`, until the test ends. */
async function startFakeServer(
  t: TestContext,
  host: string,
  port: number,
  behave: (socket: Socket) => void,
): Promise<FakeServer> {
  const handler = t.mock.fn(behave);
  const server = await startHostileServer(handler, port, host);
  t.after(() => server.close());
  return { port: server.port, connectionCount: () => handler.mock.callCount() };
}

/** Starts two fake peer sidecars on the same free port of two loopback addresses. */
async function startFaultyPeers(t: TestContext): Promise<readonly [FakeServer, FakeServer]> {
  for (;;) {
    const first = await startFakeServer(t, PEERS[0], 0, createRotatingHandler());
    const second = await startFakeServer(t, PEERS[1], first.port, createRotatingHandler()).catch(
      () => null,
    );
    if (second !== null) return [first, second];
  }
}

async function get(port: number, path: string): Promise<{ status: number; body: string }> {
  const httpRequest = request({ host: POD, port, path, agent: false });
  httpRequest.end();
  return await new Promise((resolve, reject) => {
    httpRequest.on('error', reject);
    httpRequest.on('response', (response) => {
      let body = '';
      response.setEncoding('utf8').on('data', (chunk: string) => {
        body += chunk;
      });
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body }));
    });
  });
}

async function hasScanned(port: number): Promise<boolean> {
  try {
    const report: Report = JSON.parse((await get(port, '/api/v1/report')).body);
    return report.scan.at !== null;
  } catch {
    return false;
  }
}

function readRssKb(pid: number): number {
  const match = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  return Number(match?.[1] ?? Number.NaN);
}

test('malformed responses from peers, server and proxy do not affect the verdict, latency or memory', async (t) => {
  const [first, second] = await startFaultyPeers(t);
  const server = await startFakeServer(t, POD, 0, (socket) =>
    flood(socket, 'Zookeeper version: 3.9\n'),
  );
  const proxy = await startFakeServer(t, POD, 0, () => undefined);
  // The member is neither the leader nor connected to one. No response may change that result.
  const pod = createFakeProcDirectory(t, [listens(`*:${server.port}`), listens(`${POD}:3888`)]);

  const child = built.start([
    'serve',
    `--proc=${pod.root}`,
    `--listen=${POD}:${first.port}`,
    `--pod-ip=${POD}`,
    `--members=${[POD, ...PEERS].join(',')}`,
    `--ports=client=${server.port}`,
    '--ask=srvr,envoy,peers',
    `--envoy-admin=${proxy.port}`,
    '--log-level=warn',
  ]);
  let logOutput = '';
  for (const output of [child.stdout, child.stderr]) {
    output?.setEncoding('utf8').on('data', (text: string) => {
      logOutput += text;
    });
  }
  const ended = once(child, 'exit');
  t.after(() => child.kill('SIGKILL'));
  const { pid } = child;
  assert.ok(pid !== undefined);
  const { port } = first;
  const deadlineMs = performance.now() + 20_000;
  while (!(await hasScanned(port))) {
    assert.equal(child.exitCode, null, logOutput);
    if (performance.now() >= deadlineMs)
      throw new TimingError(`no scan has finished: ${logOutput}`);
    await delay(100);
  }

  const scanAt: (string | null)[] = [];
  const states = new Set<string>();
  let startKb = 0;
  let slowestMs = 0;
  const untilMs = performance.now() + TEST_DURATION_MS;
  const hasFailedEverywhere = (): boolean =>
    ['srvr failed', 'peer invalid', 'envoy failed'].every((state) => states.has(state));
  // A busy machine can need longer than the test's duration to query every source.
  while (performance.now() < untilMs + (hasFailedEverywhere() ? 0 : 30_000)) {
    const askedMs = performance.now();
    const [live, ready] = await Promise.all([get(port, '/livez'), get(port, '/readyz')]);
    slowestMs = Math.max(slowestMs, performance.now() - askedMs);
    assert.equal(live.status, 200);
    assert.equal(ready.status, 503);
    const report: Report = JSON.parse((await get(port, '/api/v1/report')).body);
    assert.equal(report.role, 'looking');
    assert.equal(report.verdict, 'broken');
    assert.ok(report.asked.peers?.every(({ state }) => state !== 'answered') ?? true);
    for (const { state } of report.asked.peers ?? []) states.add(`peer ${state}`);
    if (report.asked.srvr !== null) states.add(`srvr ${report.asked.srvr.state}`);
    if (report.asked.envoy !== null) states.add(`envoy ${report.asked.envoy.state}`);
    scanAt.push(report.scan.at);
    if (startKb === 0 && first.connectionCount() > 3) startKb = readRssKb(pid);
    await delay(100);
  }
  assert.ok(new Set(scanAt).size >= 2, 'the sidecar stopped scanning');
  assert.ok(
    first.connectionCount() >= 3 && second.connectionCount() >= 3 && server.connectionCount() >= 1,
  );
  assert.ok(states.has('srvr failed'), [...states].join());
  assert.ok(states.has('peer invalid'), [...states].join());
  assert.ok(states.has('envoy failed'), [...states].join());
  const grownKb = readRssKb(pid) - startKb;
  t.diagnostic(`grew by ${grownKb} KiB, slowest answer ${slowestMs.toFixed(0)} ms`);
  assert.ok(startKb > 0 && grownKb < MAX_GROWTH_KB, `grew by ${grownKb} KiB`);
  assertWithin(slowestMs, MAX_LATENCY_MS, 'the slowest response');

  child.kill('SIGTERM');
  const [code] = await ended;
  assert.equal(code, 0, logOutput);
});
