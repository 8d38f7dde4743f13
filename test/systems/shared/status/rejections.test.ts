import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { loadStatusAdapter } from '../../../../src/agent/evidence/server/query.ts';
import { PROFILES } from '../../../../src/systems/index.ts';
import type { ServerTarget } from '../../../../src/systems/shared/status/connection.ts';
import { startHostileServer } from '../../../agent/evidence/hostile-server.ts';
import { serveHttp, serveRedis, serveTcp } from '../../../agent/evidence/server/fake-servers.ts';
import { eventually } from '../../../support/eventually.ts';
import { startFakeZooKeeper } from '../../zookeeper/status/fake-zookeeper.ts';

const HOUR_S = 3_600;
const LOGIN = { tls: null, authorization: 'Bearer token' };
const NOAUTH = '-NOAUTH Authentication required.';

/** Creates the adapter of a sidecar, with a clock that the test moves. */
async function startPolling(profile: string, port: number, more: Partial<ServerTarget> = {}) {
  const query = PROFILES.get(profile)?.status ?? assert.fail(`${profile} has no status request`);
  let nowMs = 0;
  const adapter = await loadStatusAdapter(query, {
    clock: () => nowMs,
    srvrOnly: false,
    isOneShot: false,
  });
  let target = { host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: 65_536, ...more };
  async function poll(changes: Partial<ServerTarget> = {}) {
    target = { ...target, ...changes };
    return (await adapter.query(target)).status;
  }
  /** Polls until just before the given time, and returns the last status. */
  async function pollUntil(endSeconds: number, stepSeconds = 5) {
    let status = await poll();
    while (nowMs + stepSeconds * 1_000 < endSeconds * 1_000) {
      nowMs += stepSeconds * 1_000;
      status = await poll();
    }
    return status;
  }
  return { poll, pollUntil };
}

async function serveCode(t: TestContext, code: number) {
  const server = { code, requests: 0 };
  const port = await serveHttp(t, (_, response) => {
    server.requests += 1;
    response.writeHead(server.code).end(server.code === 200 ? '{"status":"ok"}' : '');
  });
  return { server, port };
}

for (const [title, code, state] of [
  ['a denied request', 401, 'unauthorized'],
  ['plain text to an HTTPS server', 400, 'unknown'],
  ['a request to another program', 404, 'unknown'],
] as const) {
  test(`${title} is sent five times in the first hour, and then hourly`, async (t) => {
    const { server, port } = await serveCode(t, code);
    const { pollUntil } = await startPolling('opensearch', port);
    assert.equal((await pollUntil(HOUR_S)).state, state);
    assert.equal(server.requests, 5);
    await pollUntil(4 * HOUR_S);
    assert.equal(server.requests, 8);
  });
}

for (const [title, changes] of [
  ['a restart on the same port', { listenerId: '2' }],
  ['a new login', { client: LOGIN }],
] as const) {
  test(`${title} ends the pause at once`, async (t) => {
    const { server, port } = await serveCode(t, 403);
    const { poll, pollUntil } = await startPolling('nats', port, { listenerId: '1' });
    await pollUntil(1_200);
    server.code = 200;
    assert.equal((await poll()).state, 'unauthorized');
    assert.equal((await poll(changes)).state, 'serving');
  });
}

test('a rejected login is finally sent 30 times an hour', async (t) => {
  const { server, port } = await serveCode(t, 401);
  const { pollUntil } = await startPolling('nats', port, { client: LOGIN });
  await pollUntil(HOUR_S);
  server.requests = 0;
  await pollUntil(2 * HOUR_S);
  assert.equal(server.requests, 30);
});

test('a server that is still starting is asked with every poll', async (t) => {
  const { server, port } = await serveCode(t, 503);
  const { poll, pollUntil } = await startPolling('nifi', port);
  assert.equal((await pollUntil(HOUR_S, 60)).state, 'unknown');
  await poll();
  assert.equal(server.requests, 61);
});

test('refused connections do not delay the first answer', async (t) => {
  const closed = await startHostileServer(() => {});
  await closed.close();
  const { poll, pollUntil } = await startPolling('zookeeper', closed.port);
  assert.match((await pollUntil(1_200, 60)).reason ?? '', /ECONNREFUSED/);
  const server = createServer((socket) =>
    socket.once('data', () =>
      socket.end('This ZooKeeper instance is not currently serving requests\n'),
    ),
  );
  await once(server.listen(closed.port, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  assert.equal((await poll()).state, 'not-serving');
});

test('timeouts do not delay the first answer', async (t) => {
  let state: 'hung' | 'working' = 'hung';
  const port = await serveHttp(t, (_, response) => {
    if (state === 'working') response.end('{"status":"ok"}');
  });
  const { poll, pollUntil } = await startPolling('nats', port, { timeoutMs: 10 });
  assert.equal((await pollUntil(1_200, 100)).state, 'unresponsive');
  state = 'working';
  await eventually({
    what: 'the server is asked again without any time passing',
    withinMs: 30_000,
    check: async () => (await poll()).state === 'serving' || null,
  });
});

test('a listener that has answered before is asked with every poll', async (t) => {
  const { server, port } = await serveCode(t, 200);
  const { poll, pollUntil } = await startPolling('nats', port);
  await poll();
  server.code = 404;
  await pollUntil(1_200, 60);
  assert.equal(server.requests, 21);
});

for (const profile of ['zookeeper', 'redis-cluster', 'redis-sentinel', 'etcd', 'cassandra']) {
  test(`a TLS listener of ${profile} gets five requests and one test in the first hour`, async (t) => {
    const sockets: Socket[] = [];
    const port = await serveTcp(t, (socket) => {
      sockets.push(socket);
      socket.once('data', () => socket.end());
    });
    const { pollUntil } = await startPolling(profile, port);
    assert.equal((await pollUntil(HOUR_S)).state, 'unknown');
    assert.ok(sockets.length >= 5 && sockets.length <= 6, `${sockets.length} connections`);
  });
}

for (const [profile, denied, responses] of [
  ['consul', '/v1/operator/raft/configuration?stale', '"10.0.0.1:8300"'],
  ['vault', '/v1/sys/storage/raft/configuration', '{"initialized":true,"sealed":false}'],
  ['etcd', '/v3/maintenance/status', '{"health":"true"}'],
] as const) {
  test(`a denied optional request of ${profile} is sent five times an hour, and again after a restart`, async (t) => {
    let denials = 0;
    const port = await serveHttp(t, ({ url }, response) => {
      if (url === denied) denials += 1;
      response.writeHead(url === denied ? 403 : 200).end(responses);
    });
    const { poll, pollUntil } = await startPolling(profile, port, { listenerId: '1' });
    await pollUntil(HOUR_S, 60);
    assert.equal(denials, 5);
    await poll({ listenerId: '2' });
    assert.equal(denials, 6);
  });
}

for (const locked of ['sentinel', 'data server'] as const) {
  test(`a ${locked} with a password is asked rarely, and the server beside it with every poll`, async (t) => {
    const commands: Record<typeof locked, string[]> = { sentinel: [], 'data server': [] };
    const serve = (name: keyof typeof commands) =>
      serveRedis(t, (command) => {
        commands[name].push(command);
        if (name === locked) return NOAUTH;
        return command.startsWith('INFO') ? 'role:slave\r\nmaster_link_status:up' : [];
      });
    const dataServer = { host: '127.0.0.1', port: await serve('data server') };
    const { pollUntil } = await startPolling('redis-sentinel', await serve('sentinel'), {
      dataServer,
    });
    await pollUntil(HOUR_S, 60);
    const polls = {
      sentinel: commands.sentinel.filter((sent) => sent === 'SENTINEL MASTERS').length,
      'data server': commands['data server'].filter((sent) => sent === 'INFO persistence').length,
    };
    assert.equal(polls[locked === 'sentinel' ? 'data server' : 'sentinel'], 60);
    assert.equal(commands[locked].length, 5 * 2, 'each request has two commands');
  });
}

test('a Redis server that is at maxclients from the start is reported, and so is its recovery', async (t) => {
  let reply = '-ERR max number of clients reached\r\n';
  const port = await serveTcp(t, (socket) => socket.once('data', () => socket.end(reply)));
  const { poll, pollUntil } = await startPolling('redis-cluster', port);
  const { connectionRefusal } = await pollUntil(1_200, 60);
  assert.equal(connectionRefusal?.code, 'primary-refuses-connections');
  reply = '-LOADING\r\n'.repeat(3);
  assert.equal((await poll()).state, 'not-serving');
});

test('a ZooKeeper server that requires SASL denies no request after an election', async (t) => {
  const { server, port } = await startFakeZooKeeper(t, { requiresSasl: true, allowList: ['srvr'] });
  const { poll, pollUntil } = await startPolling('zookeeper', port, { listenerId: '1' });
  const waitForSessions = (count: number, denials: number) =>
    eventually({
      what: `session ${count} has ended`,
      withinMs: 30_000,
      check: async () => (server.sessions === count && server.denials === denials) || null,
    });
  await poll();
  await waitForSessions(1, 1);
  server.mode = 'read-only';
  await pollUntil(60);
  server.mode = 'follower';
  await pollUntil(120);
  await waitForSessions(2, 1);
  await poll({ listenerId: '2' });
  await waitForSessions(3, 2);
});
