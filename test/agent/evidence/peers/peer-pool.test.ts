import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import express, { type RequestHandler } from 'express';
import { createPeerConnectionPool } from '../../../../src/agent/evidence/peers/peer-pool.ts';
import { PEER_REQUEST_LIMITS, queryPeers } from '../../../../src/agent/evidence/peers/peers.ts';
import { createPeerReportPollingRouter } from '../../../../src/agent/http/report-channel.ts';
import { startHttpServer } from '../../../../src/agent/http/server.ts';
import { PEER_REPORT_POLLING_ENDPOINT } from '../../../../src/common/model/report-channel.ts';
import { waitForClose } from '../../../support/closed.ts';
import { createLeaderReport, createLookingReport } from '../../http/sample-report.ts';

const LIMITS = { ...PEER_REQUEST_LIMITS, timeoutMs: 10_000 };
const UPGRADE = `Connection: Upgrade\r\nUpgrade: ${PEER_REPORT_POLLING_ENDPOINT.protocol}\r\n\r\n`;

/** Starts a peer. `handleUpgrade` replaces the real channel endpoint. */
async function startPeer(t: TestContext, handleUpgrade?: RequestHandler) {
  const state = { report: createLeaderReport() };
  const stop = new AbortController();
  const app = express();
  app.get('/api/v1/report', (_request, response) => response.json(state.report));
  app.use(
    handleUpgrade ??
      createPeerReportPollingRouter({
        view: { report: () => state.report, refresh: () => Promise.resolve() },
        stopSignal: stop.signal,
      }),
  );
  const server = await startHttpServer(app, { host: '127.0.0.1', port: 0, onError: assert.fail });
  const targets = [{ name: 'peer', address: '127.0.0.1', port: server.port }];
  const pool = createPeerConnectionPool();
  t.after(async () => {
    await pool([]);
    await server.stop(0);
  });
  const poll = async (limits = LIMITS, query = pool) => (await query(targets, limits)).get('peer');
  const read = async (query = pool) => {
    const response = await poll(LIMITS, query);
    assert.ok(response?.kind === 'answered', response?.kind);
    return response.report;
  };
  const readRevision = async () => {
    const response = await poll();
    assert.ok(response?.kind === 'answered' && response.revision !== undefined);
    return response.revision;
  };
  return { state, stop, server, pool, poll, read, readRevision };
}

function upgradeThen(onRequest: (socket: Socket) => void): RequestHandler {
  return ({ socket }) => {
    socket.on('data', () => onRequest(socket));
    socket.write(`HTTP/1.1 101 Switching Protocols\r\n${UPGRADE}`);
  };
}

test('polls share one connection and return what a plain request returns', async (t) => {
  const { state, server, read } = await startPeer(t);
  await read();
  const first = await read();
  state.report = { ...state.report, at: '2030-01-01T00:00:00.000Z' };
  const unchanged = await read();
  assert.equal(server.connections().accepted, 2);
  assert.equal(unchanged.links, first.links, 'an unchanged report is not sent again');
  assert.deepEqual(unchanged, await read(queryPeers));
  state.report = createLookingReport();
  assert.deepEqual(await read(), await read(queryPeers));
});

test('an expired channel is reopened without a failed poll', async (t) => {
  const { server, read } = await startPeer(t);
  for (let count = 0; count < 320; count += 1) await read();
  assert.equal(server.connections().accepted, 3);
});

for (const status of [403, 404]) {
  test(`a peer that responds to the upgrade with ${status} is polled over plain HTTP`, async (t) => {
    const { server, read } = await startPeer(t, (_request, response) =>
      response.sendStatus(status),
    );
    for (let count = 0; count < 5; count += 1) await read();
    assert.equal(server.connections().accepted, 6);
  });
}

const TRANSPORTS: [string, RequestHandler | undefined][] = [
  ['a channel', undefined],
  ['plain HTTP', (_request, response) => response.sendStatus(404)],
];

for (const [transport, handleUpgrade] of TRANSPORTS) {
  test(`over ${transport}, a new timestamp keeps the revision and new content changes it`, async (t) => {
    const { state, read, readRevision } = await startPeer(t, handleUpgrade);
    const first = await readRevision();
    state.report = { ...state.report, at: '2030-01-01T00:00:00.000Z' };
    assert.equal((await read()).at, state.report.at);
    assert.equal(await readRevision(), first);
    state.report = { ...state.report, ready: false };
    assert.notEqual(await readRevision(), first);
    assert.equal((await read()).ready, false);
  });
}

test('a peer that was removed and added again gets a new revision', async (t) => {
  const { pool, readRevision } = await startPeer(t);
  const first = await readRevision();
  await pool([]);
  assert.notEqual(await readRevision(), first);
});

test('a peer that timed out once is reconnected without a plain request', async (t) => {
  let requests = 0;
  const { server, poll, read } = await startPeer(
    t,
    upgradeThen((socket) => {
      requests += 1;
      if (requests !== 2) socket.write(`${JSON.stringify(createLeaderReport())}\n`);
    }),
  );
  await poll({ ...LIMITS, timeoutMs: 1_500 });
  await read();
  assert.match((await poll())?.kind ?? '', /^(timeout|not-asked)$/);
  await read();
  assert.deepEqual([requests, server.connections().accepted], [3, 3]);
});

test('a response that arrived while this process was paused is used', async (t) => {
  const timeoutMs = 1_000;
  const { poll, read } = await startPeer(
    t,
    upgradeThen((socket) => {
      socket.write(`${JSON.stringify(createLookingReport())}\n`);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, timeoutMs + 50);
    }),
  );
  await poll({ ...LIMITS, timeoutMs });
  assert.equal((await read()).role, 'looking');
});

test('a silent channel never returns a cached report, and the next poll reconnects', async (t) => {
  const { poll, read } = await startPeer(
    t,
    upgradeThen(() => {}),
  );
  await poll({ ...LIMITS, timeoutMs: 1_500 });
  // On a busy machine the timer fires late, which is reported as `not-asked`.
  assert.match((await poll())?.kind ?? '', /^(timeout|not-asked)$/);
  await read();
});

test('an oversized channel response falls back to plain HTTP', async (t) => {
  const { server, read } = await startPeer(
    t,
    upgradeThen((socket) => socket.write('x'.repeat(LIMITS.maxBytes + 1))),
  );
  await read();
  await read();
  assert.equal(server.connections().accepted, 3);
});

test('a stopped peer is reported as refused', async (t) => {
  const { stop, server, poll, read } = await startPeer(t);
  await read();
  await read();
  stop.abort();
  await server.stop(60_000);
  assert.equal((await poll())?.kind, 'refused');
});

test('the server disconnects a client that pipelines channel requests', async (t) => {
  const { server } = await startPeer(t);
  const socket = connect(server.port, '127.0.0.1');
  socket.write(`GET ${PEER_REPORT_POLLING_ENDPOINT.path} HTTP/1.1\r\nHost: peer\r\n${UPGRADE}`);
  const [head] = await once(socket, 'data');
  assert.match(String(head), /^HTTP\/1.1 101/);
  socket.write('\n'.repeat(100));
  await waitForClose(socket);
  assert.equal(socket.bytesRead, head.length);
});
