import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { connectRawClient, formatRequest, type RawClient } from '../../agent/http/raw-client.ts';
import { type BuiltProgram, buildProgram } from '../../support/built-program.ts';
import { assertWithin } from '../../support/timing.ts';
import { startAgent } from './agent.ts';

const PATHS = [
  '/livez',
  '/readyz?verbose',
  '/metrics',
  '/api/v1/report',
  '/api/v1/report/schema',
  '/api/v1/events',
  '/api/v1/ensemble',
  '/',
  '/nowhere',
];
const MAX_BYTES = 110 * 1024 * 1024;

let program: BuiltProgram;

before(() => {
  program = buildProgram();
});

test('3 KB of pipelined requests do not affect other connections or delay probes', async (t) => {
  const agent = await startAgent(t, program);
  const stream = await connectRawClient(t, agent.port);
  stream.send(formatRequest('/api/v1/stream'));
  const waiting = await connectRawClient(t, agent.port);
  let slowest = { path: '', tookMs: 0 };
  for (const path of PATHS) {
    for (const method of ['GET', 'HEAD']) {
      const text = formatRequest(path, method);
      const client = await connectRawClient(t, agent.port);
      client.send(text.repeat(Math.ceil(3_000 / text.length)));
      const { status, tookMs } = await agent.probe('/livez');
      assert.equal(status, 200, path);
      if (tookMs > slowest.tookMs) slowest = { path, tookMs };
      assert.match(await client.closed(), /^HTTP\/1\.1 (?:200|404)/, path);
    }
  }
  assert.ok([stream, waiting].every((client) => !client.isClosed()));
  assertWithin(slowest.tookMs, 1_000, `/livez during requests for ${slowest.path}`);
});

test('120 connections that pipeline requests without reading use bounded resources', async (t) => {
  const agent = await startAgent(t, program);
  for (const path of ['/metrics', '/', '/api/v1/report', '/livez']) {
    const clients: RawClient[] = [];
    for (let index = 0; index < 120; index += 1) {
      const client = await connectRawClient(t, agent.port);
      client.socket.pause();
      client.send(formatRequest(path).repeat(2_000));
      clients.push(client);
    }
    assert.equal((await agent.probe('/livez')).status, 200, path);
    assert.ok(agent.peakBytes() < MAX_BYTES, `${path}: ${agent.peakBytes()} bytes`);
    for (const client of clients) client.socket.destroy();
  }
  t.diagnostic(`peak ${(agent.peakBytes() / 2 ** 20).toFixed(0)} MiB`);
});
