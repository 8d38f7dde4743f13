import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type BuiltProgram, buildProgram } from '../../support/built-program.ts';
import { assertWithin } from '../../support/timing.ts';
import { type HostileAgent, type Probe, startAgent } from './agent.ts';
import { type ClientFlood, startClientFlood } from './client-flood.ts';

const PROBES = 8;
/** The response time limit while any number of other clients have sent incomplete requests. */
const ANSWERED_WITHIN_MS = 1_000;
/**
 * The response time limit while 1,000 clients send complete requests in a loop, each of which needs
 * a response.
 */
const ANSWERED_WHEN_BUSY_MS = 10_000;
/** The memory limit during a flood of clients. The manifests allow 128 MiB. */
const MAX_BYTES = 110 * 1024 * 1024;
const PATHS = ['/livez', '/readyz', '/readyz/quorum-link', '/healthz'];

let program: BuiltProgram;

before(() => {
  program = buildProgram();
});

/** Sends health requests as the kubelet does, each over a new connection. */
async function sendHealthRequests(agent: HostileAgent, port: number): Promise<Probe[]> {
  const probes: Probe[] = [];
  for (let count = 0; count < PROBES; count += 1) {
    probes.push(await agent.probe(PATHS[count % PATHS.length] ?? '/livez', port));
    await delay(250);
  }
  return probes;
}

const UNFINISHED = 'GET /livez HTTP/1.1\r\nX: y';
const ask = (path: string) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`;

/** The client floods to test. `withinMs` is the response time limit for each health request. */
const CLIENT_FLOODS: readonly (readonly [string, ClientFlood & { readonly withinMs: number }])[] = [
  [
    '128 unfinished requests',
    { many: 128, sends: UNFINISHED, reads: true, withinMs: ANSWERED_WITHIN_MS },
  ],
  [
    '1,000 unfinished requests',
    { many: 1_000, sends: UNFINISHED, reads: true, withinMs: ANSWERED_WITHIN_MS },
  ],
  [
    '1,000 connections that send nothing',
    { many: 1_000, sends: '', reads: true, withinMs: ANSWERED_WITHIN_MS },
  ],
  [
    '1,000 idle connections',
    { many: 1_000, sends: ask('/livez'), reads: true, withinMs: ANSWERED_WHEN_BUSY_MS },
  ],
  [
    '1,000 clients that scrape the metrics',
    { many: 1_000, sends: ask('/metrics'), reads: true, withinMs: ANSWERED_WHEN_BUSY_MS },
  ],
  [
    '1,000 clients that request an unknown path',
    { many: 1_000, sends: ask('/none'), reads: true, withinMs: ANSWERED_WHEN_BUSY_MS },
  ],
  [
    '1,000 unread reports',
    {
      many: 1_000,
      sends: ask('/api/v1/report').repeat(50),
      reads: false,
      withinMs: ANSWERED_WHEN_BUSY_MS,
    },
  ],
  [
    '1,000 unread pages',
    { many: 1_000, sends: ask('/').repeat(50), reads: false, withinMs: ANSWERED_WHEN_BUSY_MS },
  ],
  [
    '1,000 unread scrapes',
    {
      many: 1_000,
      sends: ask('/metrics').repeat(80),
      reads: false,
      withinMs: ANSWERED_WHEN_BUSY_MS,
    },
  ],
  [
    '1,000 event streams',
    { many: 1_000, sends: ask('/api/v1/stream'), reads: false, withinMs: ANSWERED_WHEN_BUSY_MS },
  ],
  [
    '300 clients that send headers slowly',
    { many: 300, sends: UNFINISHED, reads: true, drips: 'y', withinMs: ANSWERED_WITHIN_MS },
  ],
  [
    '300 clients that send a body slowly',
    {
      many: 300,
      sends: 'POST /livez HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n',
      reads: true,
      drips: '1\r\na\r\n',
      withinMs: ANSWERED_WITHIN_MS,
    },
  ],
];

for (const [name, clients] of CLIENT_FLOODS) {
  test(`health endpoints respond despite ${name} from one address`, async (t) => {
    const agent = await startAgent(t, program);
    await startClientFlood(t, agent.port, clients);
    const probes = await sendHealthRequests(agent, agent.port);
    const apart = await agent.probe('/readyz', agent.healthPort);
    const peakBytes = agent.peakBytes();
    const maxMs = Math.max(...probes.map(({ tookMs }) => tookMs));
    t.diagnostic(`at most ${maxMs.toFixed(0)} ms, peak ${(peakBytes / 2 ** 20).toFixed(0)} MiB`);
    assert.deepEqual(
      probes.map(({ status }) => status),
      probes.map(() => 200),
    );
    assert.equal(apart.status, 200);
    assert.ok(peakBytes < MAX_BYTES, `${peakBytes} bytes`);
    assert.ok(agent.openFiles() <= 512);
    assertWithin(maxMs, clients.withinMs, 'the slowest response');
    assertWithin(apart.tookMs, clients.withinMs, 'the response on the health port');
  });
}
