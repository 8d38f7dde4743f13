import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { listCheckNames } from '../../../src/agent/report/checks.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { TCP_STATES } from '../../../src/common/model/socket.ts';
import { FINDING_CODES } from '../../../src/common/problems/findings.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { skipWithout, toolPath } from '../../support/tools.ts';
import { formatSeriesKey, parseExposition, type Series } from './metrics/parse.ts';
import { createResponses, TCP_INFO } from './metrics/sample-sources.ts';
import { connectRawClient, formatRequest, type RawClient } from './raw-client.ts';
import {
  createBlankReport,
  createCheck,
  createFakeView,
  createLeaderReport,
  createLookingReport,
  PEERS,
  TOTALS,
  WATCHED,
} from './sample-report.ts';
import { serve, waitUntil } from './test-server.ts';

const GOLDEN = new URL('../../fixtures/http/metrics.txt', import.meta.url);

/** Lists the series that every sidecar exports from its first scrape. */
function listPermanentSeries(): string[] {
  const names: string[] = [];
  const add = (name: string, labels: Record<string, string> = {}) => {
    names.push(formatSeriesKey({ name: `quorum_probe_${name}`, labels }));
  };
  for (const name of [
    ...['ready', 'in_quorum', 'bootstrap', 'voters', 'majority', 'quorum_margin'],
    ...['writes_blocked', 'quorum_lost', 'quorum_losses_total', 'primary', 'primary_group'],
    ...['scan_duration_seconds', 'last_scan_timestamp_seconds', 'log_lines_dropped_total'],
  ]) {
    add(name);
  }
  for (const verdict of ['healthy', 'degraded', 'broken', 'unknown']) {
    add('verdict', { verdict });
  }
  for (const role of 'leader learner looking standalone absent member unknown'.split(' ')) {
    add('member_role', { role });
  }
  add('finding', { code: 'accepts-writes-alone', severity: 'critical' });
  add('finding', { code: 'replication-broken', severity: 'warning' });
  for (const { port, role } of WATCHED.ports) {
    const labels = { port: String(port), port_role: role };
    add('listening', labels);
    for (const state of TCP_STATES) {
      add('sockets', { ...labels, state });
    }
  }
  for (const peer of PEERS) {
    add('peer_linked', { peer });
  }
  for (const reason of ['start', 'change', 'max-age', 'confirm']) {
    add('scans_total', { reason });
  }
  add('build_info', { version: '1.2.3', node: 'v20.20.2' });
  return names;
}

test('a scrape before the first scan has every permanent series exactly once', async (t) => {
  const { get } = await serve(t, createFakeView(createBlankReport()));
  const keys = parseExposition((await get('/metrics')).body).map(formatSeriesKey);
  assert.equal(new Set(keys).size, keys.length);
  for (const key of listPermanentSeries()) {
    assert.ok(keys.includes(key), key);
  }
});

test('unknown values before the first scan are not reported as 0', async (t) => {
  const { get } = await serve(t, createFakeView(createBlankReport()));
  const values = parseValues((await get('/metrics')).body);
  for (const key of [
    'quorum_probe_in_quorum',
    'quorum_probe_quorum_margin',
    'quorum_probe_listening{port=2888,port_role=quorum}',
    'quorum_probe_sockets{port=2888,port_role=quorum,state=established}',
    'quorum_probe_peer_linked{peer=zk-0.zk}',
  ]) {
    assert.equal(values.get(key), 'NaN', key);
  }
  assert.equal(values.get('quorum_probe_tcp_out_rsts_total'), undefined);
  assert.equal(values.get('quorum_probe_ready'), '0');
  assert.equal(values.get('quorum_probe_check{check=scan,status=unknown}'), '1');
  assert.equal(values.get('quorum_probe_last_scan_timestamp_seconds'), '0');
});

/** Scrapes a healthy ZooKeeper follower without a mesh, whose sockets are read through netlink. */
async function scrapeFollower(
  t: TestContext,
  peers: readonly string[],
  asked: Report['asked'],
): Promise<readonly Series[]> {
  const checks = listCheckNames(zookeeper);
  const leader = createLeaderReport();
  const report = createLeaderReport({
    role: 'learner',
    mesh: { kind: 'none', inbound: 'unknown' },
    checks: checks.map((name) => createCheck(name)),
    ports: leader.ports.map(({ listener, links, ...port }) => ({
      ...port,
      listener: listener && port.role !== 'quorum' ? { ...listener, acceptQueueLimit: 50 } : null,
      links: { ...links, expected: port.role === 'client' ? null : 1 },
    })),
    peers: leader.peers.map((peer) => ({ ...peer, vitals: TCP_INFO })),
    asked,
  });
  const ports = zookeeper.ports.flatMap(({ role, ports }) => ports.map((port) => ({ port, role })));
  const { get } = await serve(t, createFakeView(report), { watched: { ports, checks, peers } });
  return parseExposition((await get('/metrics')).body);
}

const NOTHING_ASKED = { srvr: null, envoy: null, peers: null };
const TWO_PEERS = PEERS.slice(0, 2);

for (const [options, asked] of [
  ['without --ask', NOTHING_ASKED],
  ['with --ask server,peers', createResponses('follower', TWO_PEERS)],
] as const) {
  test(`a ZooKeeper follower of three has at most 180 series ${options}`, async (t) => {
    const series = await scrapeFollower(t, TWO_PEERS, asked);
    t.diagnostic(`${series.length} series`);
    assert.ok(series.length <= 180, `${series.length} series`);
    assert.equal(series.filter(({ name }) => name === 'quorum_probe_sockets').length, 44);
  });
}

test('each further member adds eight series', async (t) => {
  const three = await scrapeFollower(t, TWO_PEERS, createResponses('follower', TWO_PEERS));
  const five = await scrapeFollower(t, PEERS, createResponses('follower', PEERS));
  assert.equal(five.length, three.length + 2 * 8);
});

test('sources that are not queried have no series, and an unused port has only two metrics', async (t) => {
  const series = await scrapeFollower(t, TWO_PEERS, NOTHING_ASKED);
  const optional = /_(server|proxy|mtls|peer_probe|data|commits|certificate)_|_stopping$|_failing$/;
  assert.deepEqual(
    series.filter(({ name }) => optional.test(name)),
    [],
  );
  assert.deepEqual(
    new Set(series.filter(({ labels }) => labels['port'] === '2281').map(({ name }) => name)),
    new Set(['quorum_probe_sockets', 'quorum_probe_listening']),
  );
});

test('a port that has had connections to other members keeps its series without a socket', async (t) => {
  const ports = createLeaderReport().ports.map((port) => ({
    ...port,
    listener: null,
    links: { inbound: 0, outbound: 0, stalled: 0, connecting: 0, expected: null },
    states: {},
  }));
  const { get } = await serve(t, createFakeView(createLookingReport({ ports })));
  const values = parseValues((await get('/metrics')).body);
  assert.equal(values.get('quorum_probe_stalled_links{port=2888,port_role=quorum}'), '0');
  assert.equal(values.get('quorum_probe_link_lost_total{port=2888,port_role=quorum}'), '5');
});

test('a finding and a reason for failing writes end with the value 0', async (t) => {
  const quorum = { ...createLookingReport().quorum, writesFailing: 'memory-full' } as const;
  const view = createFakeView(createLookingReport({ quorum }));
  const { get } = await serve(t, view);
  const readValues = async () => {
    const values = parseValues((await get('/metrics')).body);
    return [
      'quorum_probe_finding{code=no-quorum,severity=critical}',
      'quorum_probe_writes_failing{reason=memory-full}',
      'quorum_probe_check{check=quorum-link,status=fail}',
    ].map((key) => values.get(key));
  };
  assert.deepEqual(await readValues(), ['1', '1', '1']);
  view.current = createLeaderReport();
  assert.deepEqual(await readValues(), ['0', '0', undefined]);
});

test("a leader's metrics match the golden file, except for the process metrics", async (t) => {
  const { get } = await serve(t, createFakeView());
  const { status, headers, body } = await get('/metrics');
  assert.equal(status, 200);
  assert.equal(headers['content-type'], 'text/plain; version=0.0.4; charset=utf-8');
  const served = withoutProcessValues(body);
  if (process.env['UPDATE_GOLDEN']) {
    writeFileSync(GOLDEN, served);
  }
  assert.equal(served, readFileSync(GOLDEN, 'utf8'), 'if meant, run once with UPDATE_GOLDEN=1');
});

test('the format does not depend on the Accept header', async (t) => {
  const { get } = await serve(t, createFakeView());
  const accept = 'application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5';
  const first = await get('/metrics', { accept });
  const second = await get('/metrics');
  assert.equal(first.headers['content-type'], second.headers['content-type']);
  assert.equal(withoutProcessValues(first.body), withoutProcessValues(second.body));
});

test('promtool check metrics reports no problem', {
  skip: skipWithout('promtool'),
}, async (t) => {
  const view = createFakeView();
  const { get } = await serve(t, view);
  for (const report of [createLeaderReport(), createLookingReport(), createBlankReport()]) {
    view.current = report;
    const input = (await get('/metrics')).body;
    const { status, stdout, stderr } = spawnSync(toolPath('promtool'), ['check', 'metrics'], {
      input,
      encoding: 'utf8',
    });
    assert.deepEqual({ status, stdout, stderr }, { status: 0, stdout: '', stderr: '' });
  }
});

test('a finding and a failed check are seen in their series', async (t) => {
  const { get } = await serve(t, createFakeView(createLookingReport()));
  const values = parseValues((await get('/metrics')).body);
  assert.equal(values.get('quorum_probe_finding{code=no-quorum,severity=critical}'), '1');
  assert.equal(values.get('quorum_probe_finding{code=stalled-link,severity=warning}'), undefined);
  assert.equal(values.get('quorum_probe_check{check=quorum-link,status=fail}'), '1');
  assert.equal(values.get('quorum_probe_check{check=quorum-link,status=pass}'), undefined);
  assert.equal(values.get('quorum_probe_ready'), '0');
  assert.equal(values.get('quorum_probe_quorum_margin'), 'NaN');
  assert.equal(values.get('quorum_probe_member_role{role=looking}'), '1');
});

test('the ready metric matches /readyz, also during shutdown', async (t) => {
  const view = createFakeView();
  const { get } = await serve(t, view);
  assert.equal(parseValues((await get('/metrics')).body).get('quorum_probe_ready'), '1');
  view.isStopping = true;
  assert.equal(parseValues((await get('/metrics')).body).get('quorum_probe_ready'), '0');
});

test('a kernel counter that cannot be read keeps its last value', async (t) => {
  const view = createFakeView();
  const { get } = await serve(t, view);
  await get('/metrics');
  view.current = createLeaderReport({
    counters: { ...createLeaderReport().counters, outRsts: null },
  });
  for (const _ of ['once', 'and again']) {
    const values = parseValues((await get('/metrics')).body);
    assert.equal(values.get('quorum_probe_tcp_out_rsts_total'), '4');
    assert.equal(values.get('quorum_probe_tcp_estab_resets_total'), '2');
  }
  view.current = createLeaderReport({
    counters: { ...createLeaderReport().counters, outRsts: 11 },
  });
  const values = parseValues((await get('/metrics')).body);
  assert.equal(values.get('quorum_probe_tcp_out_rsts_total'), '11');
});

test('a metric that cannot be collected is counted and leaves the others alone', async (t) => {
  const view = createFakeView();
  const { get } = await serve(t, view);
  const before = parseExposition((await get('/metrics')).body).map(formatSeriesKey);
  view.totals = () => ({
    ...TOTALS,
    get linksLost(): never {
      throw new Error('lost');
    },
  });
  view.current = {
    ...createLeaderReport(),
    get mesh(): never {
      throw new Error('lost');
    },
  };
  const { status, body } = await get('/metrics');
  assert.equal(status, 200);
  assert.deepEqual(view.errors, ['collect-failed', 'collect-failed']);
  assert.deepEqual(parseExposition(body).map(formatSeriesKey), before);
  const values = parseValues(body);
  assert.equal(values.get('quorum_probe_mesh_info{inbound=passthrough,kind=istio-sidecar}'), 'NaN');
  assert.equal(values.get('quorum_probe_link_lost_total{port=2888,port_role=quorum}'), '5');
  assert.equal(values.get('quorum_probe_ready'), '1');
});

test('hostile names stay inside their labels', async (t) => {
  const peer = 'a"} 1\nquorum_probe_ready 1\n#\\';
  const report = createLookingReport({
    peers: [{ name: peer, addresses: [], status: 'missing', reach: 'unknown', vitals: null }],
  });
  const { get } = await serve(t, createFakeView(report), {
    watched: { ...WATCHED, peers: [peer] },
  });
  const series = parseExposition((await get('/metrics')).body);
  assert.deepEqual(
    series.filter(({ name }) => name === 'quorum_probe_peer_linked'),
    [{ name: 'quorum_probe_peer_linked', labels: { peer }, value: '0' }],
  );
  assert.equal(series.filter(({ name }) => name === 'quorum_probe_ready').length, 1);
});

test('finding codes are unique', () => {
  const codes = FINDING_CODES.map(({ code }) => code);
  assert.equal(new Set(codes).size, codes.length);
});

function parseValues(text: string): ReadonlyMap<string, string> {
  return new Map(parseExposition(text).map((series) => [formatSeriesKey(series), series.value]));
}

function withoutProcessValues(text: string): string {
  return text.replaceAll(/^((?:process|nodejs)_\w+) .*$/gm, '$1');
}

test('concurrent scrapes share one rendering', async (t) => {
  let read = 0;
  const view = createFakeView();
  const counted = {
    ...view,
    totals: () => {
      read += 1;
      return view.totals();
    },
  };
  const { server } = await serve(t, counted);
  const scrapers: RawClient[] = [];
  for (let count = 0; count < 40; count += 1) scrapers.push(await connectRawClient(t, server.port));
  await waitUntil(() => server.connections().accepted === scrapers.length);
  for (const scraper of scrapers) scraper.send(formatRequest('/metrics'));
  await waitUntil(() =>
    scrapers.every((scraper) => scraper.text().includes('process_cpu_seconds')),
  );
  assert.ok(read < scrapers.length / 2, `${scrapers.length} scrapes were rendered ${read} times`);
});
