import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { readMemberReport } from '../../../../src/agent/evidence/peers/peer-report.ts';
import { PEER_REQUEST_LIMITS, queryPeers } from '../../../../src/agent/evidence/peers/peers.ts';
import { serializePeerView } from '../../../../src/agent/http/peer-view.ts';
import type { PeerResponse } from '../../../../src/common/model/evidence.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import {
  createBlankReport,
  createLeaderReport,
  createLookingReport,
} from '../../http/sample-report.ts';
import {
  drip,
  flood,
  type HostileServer,
  startHostileServer,
  waitUntilClosed,
} from '../hostile-server.ts';

const REPORT = JSON.stringify(createLeaderReport());
const OK = 'HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n';
const withBody = (body: string): string =>
  `${OK}Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;

async function serve(t: TestContext, behave: (socket: Socket) => void): Promise<HostileServer> {
  const server = await startHostileServer(behave);
  t.after(() => server.close());
  return server;
}

async function queryPort(port: number, timeoutMs = 5000): Promise<PeerResponse> {
  const target = { name: 'zk-1.zk', address: '127.0.0.1', port };
  const answers = await queryPeers([target], { ...PEER_REQUEST_LIMITS, timeoutMs });
  const answer = answers.get('zk-1.zk');
  assert.ok(answer);
  return answer;
}

test("a peer's report is returned with the round-trip time", async (t) => {
  const requests: string[] = [];
  const server = await serve(t, (socket) => {
    socket.on('data', (data) => {
      requests.push(data.toString().split('\r\n')[0] ?? '');
      socket.write(withBody(REPORT));
    });
  });
  const answer = await queryPort(server.port);
  assert.ok(answer.kind === 'answered');
  assert.equal(answer.report.role, 'leader');
  assert.deepEqual(answer.report.quorum, { size: 5, votes: 5 });
  assert.ok(answer.rttMs > 0 && answer.rttMs < 2000);
  assert.deepEqual(requests, ['GET /api/v1/report?view=peer HTTP/1.1']);
  await waitUntilClosed(server);
});

test('results are in the order of the targets, regardless of which peer responds first', async () => {
  const targets = ['slow', 'fast'].map((name) => ({ name, address: '127.0.0.1', port: 0 }));
  const answers = await queryPeers(targets, PEER_REQUEST_LIMITS, undefined, async ({ name }) => {
    if (name === 'slow') await new Promise(setImmediate);
    return { kind: 'invalid', reason: name };
  });
  assert.deepEqual([...answers.keys()], ['slow', 'fast']);
});

test('the fields selected for peers give the same result as the full report', () => {
  const leader = createLeaderReport();
  const reports: Report[] = [
    leader,
    createLookingReport(),
    createBlankReport(),
    { ...leader, quorum: { ...leader.quorum, fault: 'hung' } },
    { ...leader, stopping: { state: 'held', since: leader.at, reason: 'a voter is down' } },
  ];
  for (const report of reports) {
    const selected = JSON.parse(String(serializePeerView(report)));
    assert.deepEqual(readMemberReport(selected), readMemberReport(report));
  }
});

const hostile: readonly {
  readonly title: string;
  readonly behave: (socket: Socket) => void;
  readonly kind: PeerResponse['kind'];
  readonly timeoutMs?: number;
}[] = [
  {
    title: 'a peer that accepts the connection but never responds',
    behave: () => undefined,
    kind: 'timeout',
    timeoutMs: 1000,
  },
  {
    title: 'a response that arrives too slowly',
    behave: (socket) => drip(socket, withBody(REPORT), 5),
    kind: 'invalid',
    timeoutMs: 1500,
  },
  {
    title: 'an endless stream of 1xx responses',
    behave: (socket) => flood(socket, 'HTTP/1.1 103 Early Hints\r\n\r\n'.repeat(100)),
    kind: 'invalid',
  },
  {
    title: 'a response with a Content-Length of 1 GiB',
    behave: (socket) => {
      socket.write(`${OK}Content-Length: 1073741824\r\n\r\n`);
      flood(socket, Buffer.alloc(65_536, 0x20));
    },
    kind: 'invalid',
  },
  {
    title: 'an endless chunked response',
    behave: (socket) => {
      socket.write(`${OK}Transfer-Encoding: chunked\r\n\r\n`);
      flood(socket, '1\r\n[\r\n'.repeat(1000));
    },
    kind: 'invalid',
  },
  {
    title: 'endless headers',
    behave: (socket) => {
      socket.write(OK);
      flood(socket, `X-A: ${'a'.repeat(1000)}\r\n`);
    },
    kind: 'invalid',
  },
  {
    title: 'a response that is not JSON',
    behave: (socket) => socket.write(withBody('<html>')),
    kind: 'invalid',
  },
  {
    title: 'JSON that is not a report',
    behave: (socket) => socket.write(withBody('{"ready":true}')),
    kind: 'invalid',
  },
  {
    title: 'a report with a non-numeric schema version',
    behave: (socket) =>
      socket.write(withBody(REPORT.replace('"schemaVersion":1', '"schemaVersion":"1"'))),
    kind: 'invalid',
  },
  {
    title: 'a report without any known field',
    behave: (socket) => socket.write(withBody('{"schemaVersion":2,"standing":{}}')),
    kind: 'not-understood',
  },
  {
    title: 'deeply nested JSON',
    behave: (socket) => socket.write(withBody('['.repeat(200_000))),
    kind: 'invalid',
  },
  {
    title: 'another protocol',
    behave: (socket) => socket.write('+PONG\r\n'.repeat(10)),
    kind: 'invalid',
  },
  {
    title: 'a redirect',
    behave: (socket) =>
      socket.write(
        'HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: 0\r\n\r\n',
      ),
    kind: 'http-error',
  },
  {
    title: 'a switch of protocols',
    behave: (socket) =>
      socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n'),
    kind: 'reset',
  },
  {
    title: 'a 503 response from a proxy',
    behave: (socket) =>
      socket.write('HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n'),
    kind: 'http-error',
  },
  { title: 'a reset', behave: (socket) => socket.resetAndDestroy(), kind: 'reset' },
  {
    title: 'a truncated report',
    behave: (socket) => socket.end(withBody(REPORT).slice(0, 600)),
    kind: 'reset',
  },
];

for (const { title, behave, kind, timeoutMs } of hostile) {
  test(`${title} is ${kind}, and the connection is dropped`, async (t) => {
    const server = await serve(t, behave);
    let answer = await queryPort(server.port, timeoutMs);
    // The client discards a timeout if a busy machine has delayed its timer.
    for (let tries = 1; answer.kind === 'not-asked' && tries < 10; tries++)
      answer = await queryPort(server.port, timeoutMs);
    assert.equal(answer.kind, kind, JSON.stringify(answer));
    await waitUntilClosed(server);
    assert.ok(server.sentBytes() < 16_000_000, `took ${server.sentBytes()} bytes`);
  });
}

for (const [title, entry] of [
  ['objects', '{}'],
  ['lists', '[]'],
  ['numbers', '1'],
] as const) {
  test(`256 KiB of empty ${title} is rejected before it can block the process`, async (t) => {
    const links = Array.from({ length: 80_000 }, () => entry).join(',');
    const report = REPORT.replace(/"links":\[.*?\]/, `"links":[${links}]`);
    assert.ok(report.length < PEER_REQUEST_LIMITS.maxBytes && report.length > 150_000);
    const server = await serve(t, (socket) => socket.write(withBody(report)));
    // CPU time shows how long the event loop would be blocked, however busy the machine is.
    const before = process.cpuUsage();
    assert.equal((await queryPort(server.port)).kind, 'invalid');
    const usedMs = process.cpuUsage(before).user / 1000;
    assert.ok(usedMs < 250, `used ${usedMs} ms`);
  });
}

for (const [title, field] of [
  ['a name of sixty thousand letters', { name: 'a'.repeat(60_000) }],
  ['a name with a terminal escape sequence', { name: '\u001b[2J' }],
] as const) {
  test(`${title} is not accepted as a member's report`, async (t) => {
    const report = createLeaderReport({
      peers: [{ addresses: [], status: 'linked', reach: 'unknown', vitals: null, ...field }],
    });
    const server = await serve(t, (socket) => socket.write(withBody(JSON.stringify(report))));
    const answer = await queryPort(server.port);
    assert.ok(answer.kind === 'answered');
    assert.deepEqual(answer.report.peers, { entries: [], isWhole: false });
  });
}

test('a closed port is reported as refused, not as a timeout', async () => {
  const server = await startHostileServer(() => undefined);
  await server.close();
  assert.equal((await queryPort(server.port)).kind, 'refused');
});

test('a name that does not resolve is not reported as a timeout', async () => {
  // A DNS label has at most 63 characters, so the resolver fails without sending a query.
  const target = { name: 'zk-1.zk', address: `${'x'.repeat(64)}.invalid`, port: 4888 };
  const answers = await queryPeers([target], { ...PEER_REQUEST_LIMITS, timeoutMs: 5000 });
  assert.equal(answers.get('zk-1.zk')?.kind, 'not-asked');
});

test('a timeout is ignored if this process was suspended', async (t) => {
  const server = await serve(t, () => undefined);
  const answering = queryPort(server.port, 100);
  await new Promise((resolve) => setImmediate(resolve));
  const until = performance.now() + 300;
  while (performance.now() < until);
  assert.equal((await answering).kind, 'not-asked');
});

test('peers are queried concurrently, up to the limit', async (t) => {
  let waiting = 0;
  let maxConcurrent = 0;
  const held: (() => void)[] = [];
  const server = await serve(t, (socket) => {
    waiting += 1;
    maxConcurrent = Math.max(maxConcurrent, waiting);
    held.push(() => {
      waiting -= 1;
      socket.write(withBody(REPORT));
    });
    // No response is sent before the limit is reached. The delay lets any excess request arrive.
    if (maxConcurrent >= 3) for (const respond of held.splice(0)) setTimeout(respond, 20);
  });
  const targets = Array.from({ length: 9 }, (_, index) => ({
    name: `zk-${index}`,
    address: '127.0.0.1',
    port: server.port,
  }));
  const answers = await queryPeers(targets, { ...PEER_REQUEST_LIMITS, timeoutMs: 5000, atOnce: 3 });
  assert.equal(answers.size, 9);
  assert.ok([...answers.values()].every(({ kind }) => kind === 'answered'));
  assert.equal(maxConcurrent, 3);
});
