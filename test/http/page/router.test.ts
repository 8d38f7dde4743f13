import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, get, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import express from 'express';
import {
  createPageRouter,
  STREAM_LIMITS,
  type StreamLimits,
} from '../../../src/http/page/router.ts';
import { createFakePageView, type FakeView } from './fake-view.ts';
import { createPageState, STATES } from './states.ts';

interface Served extends FakeView {
  readonly url: string;
  readonly server: Server;
}

async function serve(t: TestContext, limits: Partial<StreamLimits> = {}): Promise<Served> {
  const fake = createFakePageView(STATES.leader);
  const server = createServer(
    express().use(createPageRouter(fake.view, { ...STREAM_LIMITS, ...limits })),
  );
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return { ...fake, server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

interface Stream {
  readonly response: IncomingMessage;
  /** The next event, as its name and data. */
  next(): Promise<{ readonly name: string; readonly data: Record<string, unknown> }>;
}

function openStream(url: string): Promise<Stream> {
  return new Promise((resolve, reject) => {
    get(`${url}/api/v1/stream`, (response) => resolve(streamOf(response))).on('error', reject);
  });
}

function streamOf(response: IncomingMessage): Stream {
  response.setEncoding('utf8');
  const chunks = response[Symbol.asyncIterator]();
  let text = '';
  async function next(): ReturnType<Stream['next']> {
    const end = text.indexOf('\n\n');
    if (end >= 0) {
      const match = /^event: (.*)\ndata: (.*)$/.exec(text.slice(0, end));
      assert.ok(match, `not an event: ${text.slice(0, end)}`);
      text = text.slice(end + 2);
      return { name: match[1] ?? '', data: JSON.parse(match[2] ?? '') };
    }
    const chunk = await chunks.next();
    assert.ok(!chunk.done, 'the stream ended');
    text += chunk.value;
    return next();
  }
  return { response, next };
}

test('the page comes with one strict policy and is not stored', async (t) => {
  const { url } = await serve(t);
  const response = await fetch(url);
  const policy = response.headers.get('content-security-policy') ?? '';
  assert.equal(response.status, 200);
  assert.match(
    policy,
    /^default-src 'none'; style-src 'sha256-[^']+'; script-src 'sha256-[^']+'; /,
  );
  assert.doesNotMatch(policy, /unsafe|\*/);
  assert.equal(response.headers.get('cache-control'), 'no-store');
  assert.match(await response.text(), /Leading the quorum/);
});

test('HEAD opens no stream', async (t) => {
  const { url } = await serve(t);
  const response = await fetch(`${url}/api/v1/stream`, { method: 'HEAD' });
  assert.equal(response.status, 200);
  assert.match(response.headers.get('content-type') ?? '', /^text\/event-stream/);
});

test('a stream says at once and after each report that the page has changed', async (t) => {
  const { url, show } = await serve(t);
  const stream = await openStream(url);
  assert.equal((await stream.next()).name, 'changed');
  show(createPageState({ ready: false, verdict: 'degraded' }));
  const { name, data } = await stream.next();
  assert.equal(name, 'changed');
  assert.ok(Number(data['nowMs']) > 0);
  assert.match(await (await fetch(url)).text(), /data-verdict="degraded"/);
});

test('streams are bounded and one more is told to come back', async (t) => {
  const { url } = await serve(t, { maxStreams: 2 });
  await Promise.all([openStream(url), openStream(url)]);
  const third = await fetch(`${url}/api/v1/stream`);
  assert.equal(third.status, 503);
  assert.equal(third.headers.get('retry-after'), '10');
});

test('a heartbeat tells silence from loss', async (t) => {
  const { url } = await serve(t, { heartbeatMs: 5 });
  const stream = await openStream(url);
  await stream.next();
  const beat = await stream.next();
  assert.equal(beat.name, 'alive');
  assert.ok(Number(beat.data['nowMs']) > 0);
});

test('all streams end when the agent stops, and no new one opens', async (t) => {
  const { url, stop } = await serve(t);
  const stream = await openStream(url);
  await stream.next();
  stop();
  await assert.rejects(stream.next(), /the stream ended/);
  assert.equal((await fetch(`${url}/api/v1/stream`)).status, 503);
});

test('the runbook’s section of a finding is served as text, and nothing else of the file system', async (t) => {
  const { url } = await serve(t);
  const section = await fetch(`${url}/runbook/no-quorum`);
  assert.match(section.headers.get('content-type') ?? '', /^text\/plain/);
  assert.match(await section.text(), /^### no-quorum\n[^#]*\*\*Do:\*\*/);
  for (const other of ['nothing', '..%2fREADME.md']) {
    assert.equal((await fetch(`${url}/runbook/${other}`)).status, 404);
  }
});
