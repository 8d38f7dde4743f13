import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, get, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import express from 'express';
import { FINDING_CODES } from '../../src/common/problems/findings.ts';
import { STATUS_PAGE_SECTIONS } from '../../src/page/render.ts';
import { createPageRouter } from '../../src/page/router.ts';
import { createRunbookRouter } from '../../src/page/runbook/router.ts';
import { STREAM_LIMITS, type StreamLimits } from '../../src/page/stream.ts';
import { PROFILES_WITH_LOGS } from '../../src/systems/logs.ts';
import { createFakePageView, type FakeView } from './fake-view.ts';
import { createPageState, STATES } from './states.ts';

interface Served extends FakeView {
  readonly url: string;
  readonly server: Server;
}

async function serve(t: TestContext, limits: Partial<StreamLimits> = {}): Promise<Served> {
  const fake = createFakePageView(STATES.leader);
  const server = createServer(
    express().use(
      createPageRouter(fake.view, { ...STREAM_LIMITS, ...limits }),
      createRunbookRouter({
        builtInProfiles: [...PROFILES_WITH_LOGS.values()],
        profile: STATES.leader.profile,
        getReport: fake.view.report,
      }),
    ),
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
  /** Waits for the next event. */
  next(): Promise<{ readonly name: string; readonly data: Record<string, unknown> }>;
}

function openStream(url: string): Promise<Stream> {
  return new Promise((resolve, reject) => {
    get(`${url}/api/v1/stream`, (response) => resolve(parseStream(response))).on('error', reject);
  });
}

function parseStream(response: IncomingMessage): Stream {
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

test('the page has a strict content security policy', async (t) => {
  const { url } = await serve(t);
  const response = await fetch(url);
  const policy = response.headers.get('content-security-policy') ?? '';
  assert.equal(response.status, 200);
  assert.match(
    policy,
    /^default-src 'none'; style-src 'sha256-[^']+'; script-src 'sha256-[^']+'; /,
  );
  assert.doesNotMatch(policy, /unsafe|\*/);

  assert.match(await response.text(), /Leading the quorum/);
});

test('HEAD opens no stream', async (t) => {
  const { url } = await serve(t);
  const response = await fetch(`${url}/api/v1/stream`, { method: 'HEAD' });
  assert.equal(response.status, 200);
  assert.match(response.headers.get('content-type') ?? '', /^text\/event-stream/);
});

test('the stream sends page and changed events at the start and after each report', async (t) => {
  const { url, show } = await serve(t);
  const stream = await openStream(url);
  const first = await stream.next();
  assert.equal(first.name, 'page');
  assert.deepEqual(Object.keys(first.data), [
    'nowMs',
    'title',
    'verdict',
    'icon',
    'spoken',
    'sections',
  ]);
  assert.deepEqual(Object.keys(first.data['sections'] ?? {}), [
    'member',
    ...Object.keys(STATUS_PAGE_SECTIONS),
  ]);
  assert.equal((await stream.next()).name, 'changed');
  show(createPageState({ ready: false, verdict: 'degraded' }));
  const { name, data } = await stream.next();
  assert.equal(name, 'changed');
  assert.ok(Number(data['nowMs']) > 0);
  const update = await stream.next();
  assert.deepEqual([update.name, update.data['verdict']], ['page', 'degraded']);
  const changed = Object.keys(update.data['sections'] ?? {});
  assert.ok(changed.includes('verdict') && !changed.includes('ports'));
  assert.match(await (await fetch(url)).text(), /data-verdict="degraded"/);
});

test('a tab without a stream gets the same data as JSON', async (t) => {
  const { url } = await serve(t);
  const { data } = await (await openStream(url)).next();
  const polled = await (await fetch(`${url}/?format=json`)).json();
  assert.ok(typeof polled === 'object' && polled !== null && 'verdict' in polled);
  assert.deepEqual(Object.keys(polled), Object.keys(data));
  assert.equal(polled.verdict, 'healthy');
});

test('a stream above the limit is rejected with Retry-After', async (t) => {
  const { url } = await serve(t, { maxStreams: 2 });
  await Promise.all([openStream(url), openStream(url)]);
  const third = await fetch(`${url}/api/v1/stream`);
  assert.equal(third.status, 503);
  assert.equal(third.headers.get('retry-after'), '10');
});

test('each heartbeat consists of a beat and an alive event', async (t) => {
  const { url } = await serve(t, { heartbeatMs: 5 });
  const stream = await openStream(url);
  await stream.next();
  for (const expected of ['changed', 'beat', 'alive']) {
    const { name, data } = await stream.next();
    assert.deepEqual([name, Object.keys(data)], [expected, ['nowMs']]);
  }
});

test('all streams end when the agent stops, and no new one opens', async (t) => {
  const { url, stop } = await serve(t);
  const stream = await openStream(url);
  await stream.next();
  await stream.next();
  stop();
  await assert.rejects(stream.next(), /the stream ended/);
  assert.equal((await fetch(`${url}/api/v1/stream`)).status, 503);
});

test('non-browser clients get a runbook section as text, and cannot read other files', async (t) => {
  const { url } = await serve(t);
  const section = await fetch(`${url}/runbook/no-quorum`);
  assert.match(section.headers.get('content-type') ?? '', /^text\/plain/);
  assert.match(await section.text(), /^### no-quorum\n/);
  for (const other of ['nothing', '..%2fREADME.md', 'SECURITY.md', 'build.ts']) {
    assert.equal((await fetch(`${url}/runbook/${other}`)).status, 404);
  }
});

test('browsers get runbook pages with working links and the names of this pod', async (t) => {
  const { url } = await serve(t);
  const anchors = new Set<string>(FINDING_CODES.map(({ code }) => code));
  const manualLinks = new Set<string>();
  for (const anchor of anchors) {
    const response = await fetch(`${url}/runbook/${anchor}`, {
      headers: { accept: 'text/html,*/*;q=0.8' },
    });
    assert.match(response.headers.get('content-type') ?? '', /^text\/html/, anchor);
    const [main = ''] = /<main.*<\/main>/s.exec(await response.text()) ?? [];
    assert.match(main, /NAMESPACE=prod.*POD=zk-0 .*kube\(\)/s, anchor);
    assert.doesNotMatch(main, /```|\]\(#/, anchor);
    for (const linked of main.match(/(?<=href="\.\/)[^"]+/g) ?? [])
      (linked.includes('.md') ? manualLinks : anchors).add(linked);
  }
  assert.ok(manualLinks.size > 0);
  for (const link of manualLinks) {
    const response = await fetch(`${url}/runbook/${link}`, { headers: { accept: 'text/html' } });
    const html = await response.text();
    const [, anchor] = link.split('#');
    assert.ok(response.ok && (!anchor || html.includes(`id="${anchor}"`)), link);
    for (const linked of html.match(/(?<=href="\.\/)[^"]+/g) ?? []) manualLinks.add(linked);
  }
});

for (const [accept, link] of [
  ['text/html', /(?<=href=")(?!https?:|#|data:|\.\.\/)[^"]*/g],
  ['text/plain', /(?<=[^\\]\]\()(?!https?:)[^)]*/g],
] as const)
  test(`as ${accept}, no runbook entry refers to a file that the sidecar does not serve`, async (t) => {
    const { url } = await serve(t);
    const addresses = new Set([`${url}/runbook/`]);
    for (const address of addresses) {
      const response = await fetch(address, { headers: { accept } });
      const text = await response.text();
      assert.equal(response.status, 200, address);
      // The other pages of the manual also name files to install.
      if (address.endsWith('.md')) continue;
      assert.doesNotMatch(text, /(?<![\w./-])deploy\/|in the source code/, address);
      for (const target of text.match(link) ?? []) {
        assert.doesNotMatch(target, /^#/, address);
        addresses.add(new URL(target.replace(/#.*/, ''), address).href);
      }
    }
    assert.ok(addresses.size > 200);
  });

test('every link on a runbook page works, even after a wrong name or a trailing slash', async (t) => {
  const { url } = await serve(t);
  const open = (target: string | URL) => fetch(target, { headers: { accept: 'text/html' } });
  for (const [path, status] of [
    ['no-quorum', 200],
    ['no-quorum/', 200],
    ['nope', 404],
    ['nope/', 404],
    ['%2F%2Fexample.org/', 404],
  ] as const) {
    const response = await open(`${url}/runbook/${path}`);
    assert.equal(response.status, status, path);
    const html = await response.text();
    const [, back = ''] = /href="([^"]*)">Status of/.exec(html) ?? [];
    assert.equal(new URL(back, response.url).href, `${url}/`, path);
    for (const link of html.match(/(?<=href=")\.\/[^"]*/g) ?? [])
      assert.equal((await open(new URL(link, response.url))).status, 200, `${path}: ${link}`);
  }
});
