import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { queryConnectFailures, queryEnvoy } from '../../../../src/agent/evidence/mesh/admin.ts';
import type { EnvoyResponse } from '../../../../src/common/model/evidence.ts';
import {
  drip,
  flood,
  type HostileServer,
  startHostileServer,
  waitUntilClosed,
} from '../hostile-server.ts';
import { readEnvoyFixture } from './fixture.ts';

const RESPONSES: readonly (readonly [string, string])[] = [
  ['/server_info', readEnvoyFixture('server_info')],
  ['/config_dump?resource=dynamic_active_clusters', readEnvoyFixture('clusters-loopback')],
  ['/config_dump?resource=dynamic_listeners', readEnvoyFixture('listeners')],
  ['/clusters?format=json', readEnvoyFixture('cluster-statuses')],
];

function findResponse(request: string): string {
  return RESPONSES.find(([path]) => request.includes(path))?.[1] ?? '{}';
}

interface Admin {
  readonly server: HostileServer;
  readonly requests: string[];
}

/** Serves recorded admin responses, except for the path that the test breaks. */
async function startAdmin(
  t: TestContext,
  faultyPath: string | null,
  injectFault: (socket: Socket) => void = () => undefined,
  host?: string,
): Promise<Admin> {
  const requests: string[] = [];
  const answer = (socket: Socket): void => {
    socket.on('data', (data) => {
      const request = data.toString().split('\r\n')[0] ?? '';
      requests.push(request);
      if (faultyPath !== null && request.includes(faultyPath)) return injectFault(socket);
      const body = findResponse(request);
      socket.write(`HTTP/1.1 200 OK\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`);
    });
  };
  const server = await startHostileServer(answer, 0, host);
  t.after(() => server.close());
  return { server, requests };
}

/** Each request gets only a share of the timeout, which must suffice on a busy machine. */
const query = (port: number, timeoutMs = 8_000): Promise<EnvoyResponse> =>
  queryEnvoy({ watchedPorts: [2181, 2888, 3888], timeoutMs, maxBytes: 524_288, port });

test('the responses yield the delivery, the mTLS mode, failures, versions and causes', async (t) => {
  const { server, requests } = await startAdmin(t, null);
  const answer = await query(server.port);
  assert.ok(answer.kind === 'answered');
  assert.equal(answer.version, '1.28.1');
  assert.equal(answer.istioVersion, '1.20.3');
  assert.deepEqual(answer.ports.get(3888), {
    delivery: { kind: 'loopback', address: '127.0.0.1', port: 3888 },
    mtls: 'permissive',
    causes: [
      'inbound-passthrough-disabled',
      'inbound-traffic-policy-localhost',
      'sidecar-default-endpoint',
    ],
    sidecar: null,
    protocol: 'tcp',
    triesAgain: false,
    sending: { kind: 'unknown', rule: null },
  });
  assert.equal(answer.ports.get(2888)?.mtls, 'strict');
  assert.equal(answer.connectFailures?.length, 2);
  assert.deepEqual(answer.missing, []);
  assert.equal(requests.length, 4);
  assert.ok(requests.every((request) => request.startsWith('GET /')));
});

const faults: readonly (readonly [string, (socket: Socket) => void])[] = [
  ['hangs', () => undefined],
  ['arrives too slowly', (socket) => drip(socket, 'HTTP/1.1 200 OK\r\n\r\n ', 5)],
  [
    'never ends',
    (socket) => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      flood(socket, '{"configs":['.repeat(1000));
    },
  ],
  [
    'redirects',
    (socket) => socket.write('HTTP/1.1 301 Moved\r\nLocation: /x\r\nContent-Length: 0\r\n\r\n'),
  ],
  ['is not JSON', (socket) => socket.end('HTTP/1.1 200 OK\r\n\r\n<html>')],
  ['resets', (socket) => socket.resetAndDestroy()],
  [
    'holds a hundred thousand values',
    (socket) => socket.end(`HTTP/1.1 200 OK\r\n\r\n{"configs":[${'{},'.repeat(100_000)}{}]}`),
  ],
];

for (const [title, injectFault] of faults) {
  test(`a clusters response that ${title} leaves the delivery unknown`, async (t) => {
    const { server } = await startAdmin(t, 'dynamic_active_clusters', injectFault);
    const answer = await query(server.port);
    assert.ok(answer.kind === 'answered');
    const port = answer.ports.get(3888);
    assert.deepEqual(port?.delivery, { kind: 'unknown' });
    assert.deepEqual(port.causes, []);
    assert.equal(port.mtls, 'permissive');
    assert.equal(answer.connectFailures?.length, 2);
    assert.match(answer.missing[0] ?? '', /^\/config_dump\?resource=dynamic_active_clusters: /);
    await waitUntilClosed(server);
  });

  test(`the query fails within its timeout if the first response ${title}`, async (t) => {
    const { server } = await startAdmin(t, '/', injectFault);
    const started = performance.now();
    const answer = await query(server.port, 200);
    assert.equal(answer.kind, 'failed');
    assert.ok(performance.now() - started < 10_000);
    await waitUntilClosed(server);
  });
}

test('the cheapest request is sent first, and a hanging request leaves time for the others', async () => {
  const totalMs = 600_000;
  for (const [faultyPath, known] of [
    ['dynamic_listeners', { delivery: 'loopback', mtls: 'unknown', failures: 2 }],
    ['dynamic_active_clusters', { delivery: 'unknown', mtls: 'strict', failures: 2 }],
    ['/clusters', { delivery: 'loopback', mtls: 'strict', failures: undefined }],
  ] as const) {
    const requests: string[] = [];
    const timeoutsMs: number[] = [];
    const answer = await queryEnvoy({
      watchedPorts: [2181, 2888, 3888],
      timeoutMs: totalMs,
      maxBytes: 524_288,
      async get(request, { timeoutMs }) {
        requests.push(request);
        timeoutsMs.push(timeoutMs);
        return request.includes(faultyPath)
          ? { kind: 'timeout', reason: 'no response' }
          : { kind: 'body', text: findResponse(request), elapsedMs: 0 };
      },
    });
    assert.ok(Math.max(...timeoutsMs.slice(0, -1)) <= totalMs / 2, String(timeoutsMs));
    // Each share is taken from the remaining time, so it is smaller than the one before.
    const [infoMs = 0, listenersMs = 0, clustersMs = 0] = timeoutsMs;
    assert.ok(infoMs > listenersMs && listenersMs > clustersMs, String(timeoutsMs));
    assert.ok(answer.kind === 'answered');
    const port = answer.ports.get(2888);
    assert.deepEqual(
      {
        delivery: port?.delivery.kind,
        mtls: port?.mtls,
        failures: answer.connectFailures?.length,
      },
      known,
    );
    assert.equal(answer.missing.length, 1);
    assert.deepEqual(
      requests.map((request) => /\/\w+(?:\?resource=\w+)?/.exec(request)?.[0]),
      [
        '/server_info',
        '/config_dump?resource=dynamic_listeners',
        '/config_dump?resource=dynamic_active_clusters',
        '/clusters',
      ],
    );
  }
});

test('the inbound listeners are read if Envoy rejects the filter for all listeners', async (t) => {
  const { server } = await startAdmin(t, 'virtualOutbound', (socket) =>
    socket.end('HTTP/1.1 400 Bad Request\r\ncontent-length: 0\r\n\r\n'),
  );
  const answer = await query(server.port, 10_000);
  assert.ok(answer.kind === 'answered');
  assert.deepEqual([answer.ports.get(2888)?.mtls, answer.missing.length], ['strict', 1]);
});

test('an oversized part is reported, and it can be skipped', async (t) => {
  const { server, requests } = await startAdmin(t, '/clusters', (socket) =>
    socket.write('HTTP/1.1 200 OK\r\nContent-Length: 9999999\r\n\r\n'),
  );
  const answer = await query(server.port);
  assert.ok(answer.kind === 'answered');
  assert.deepEqual(answer.tooLong, ['peers']);
  const options = { watchedPorts: [3888], timeoutMs: 8000, maxBytes: 524_288, port: server.port };
  const next = await queryEnvoy({ ...options, skip: ['peers'] });
  assert.ok(next.kind === 'answered');
  assert.match(next.missing.join(), /^\/clusters\?format=json: skipped/);
  assert.equal(requests.filter((request) => request.includes('/clusters')).length, 1);
  assert.deepEqual(await queryConnectFailures(options), { kind: 'too-long' });
});

test('too many JSON values count as oversized, but truncated JSON does not', async (t) => {
  for (const [body, tooLong] of [
    [`{"configs":[${'{},'.repeat(100_000)}{}]}`, ['clusters']],
    ['{"configs":[{"cluster":{"name":"inbound|3888||","ty', []],
  ] as const) {
    const { server } = await startAdmin(t, 'dynamic_active_clusters', (socket) =>
      socket.end(`HTTP/1.1 200 OK\r\n\r\n${body}`),
    );
    const answer = await query(server.port);
    assert.ok(answer.kind === 'answered');
    assert.deepEqual(answer.tooLong, tooLong);
    assert.deepEqual(answer.ports.get(3888)?.delivery, { kind: 'unknown' });
  }
});

test('the request for connection failures filters by peer port', async (t) => {
  const { server, requests } = await startAdmin(t, null);
  const shown = await queryConnectFailures({
    watchedPorts: [2181, 2888, 3888],
    peerPorts: [3888],
    timeoutMs: 8000,
    maxBytes: 524_288,
    port: server.port,
  });
  assert.ok(shown.kind === 'shown');
  assert.deepEqual(
    shown.failures.map(({ port }) => port),
    [3888, 3888],
  );
  const [request = ''] = requests;
  assert.equal(requests.length, 1);
  const filter = new RegExp(decodeURIComponent(/filter=(\S+)/.exec(request)?.[1] ?? ''));
  for (const [name, matches] of [
    ['outbound|3888||zk-headless.lab.svc.cluster.local', true],
    ['PassthroughCluster', true],
    ['outbound|13888||other', false],
    ['outbound|2181||zk.lab.svc.cluster.local', false],
    ['InboundPassthroughCluster', false],
    ['inbound|3888||', false],
  ] as const) {
    assert.equal(filter.test(name), matches, name);
  }
});

test('an admin interface on ::1 is found', async (t) => {
  const { server } = await startAdmin(t, null, undefined, '::1');
  assert.equal((await query(server.port)).kind, 'answered');
});

test('JSON from another server is not mistaken for Envoy', async (t) => {
  const { server } = await startAdmin(t, '/server_info', (socket) =>
    socket.write('HTTP/1.1 200 OK\r\nContent-Length: 16\r\n\r\n{"version":"x1"}'),
  );
  assert.equal((await query(server.port)).kind, 'failed');
});

test('the delivery is unknown without clusters and an inbound listener', async (t) => {
  const { server } = await startAdmin(t, '/config_dump', (socket) =>
    socket.write('HTTP/1.1 200 OK\r\nContent-Length: 14\r\n\r\n{"configs":[]}'),
  );
  const answer = await query(server.port);
  assert.ok(answer.kind === 'answered');
  assert.deepEqual(answer.ports.get(3888), {
    delivery: { kind: 'unknown' },
    mtls: 'unknown',
    causes: [],
    sidecar: null,
    protocol: 'unknown',
    triesAgain: null,
    sending: { kind: 'unknown', rule: null },
  });
});

test('the query fails if nothing listens', async () => {
  const server = await startHostileServer(() => undefined);
  await server.close();
  assert.equal((await query(server.port)).kind, 'failed');
});
