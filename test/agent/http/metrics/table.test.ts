import assert from 'node:assert/strict';
import { test } from 'node:test';
import { METRICS } from '../../../../src/agent/http/metrics.ts';
import { HEAP_LIMIT_MIB } from '../../../support/image-flags.ts';
import { createFakeView, createLeaderReport, PEERS, TOTALS } from '../sample-report.ts';
import { serve } from '../test-server.ts';
import { parseExposition } from './parse.ts';
import { createResponses, ENVOY, TCP_INFO } from './sample-sources.ts';

test('the table documents exactly what is served: names, types, help and labels', async (t) => {
  const leader = createLeaderReport();
  const expiry = '2027-01-01T00:00:00.000Z';
  // Every metric applies to this member.
  const view = createFakeView({
    ...leader,
    quorum: { ...leader.quorum, writesFailing: 'memory-full' },
    stopping: { since: leader.at, state: 'held', reason: 'a peer is missing' },
    ports: leader.ports.map(({ listener, ...port }) => ({
      ...port,
      listener: listener && { ...listener, acceptQueueLimit: 50 },
    })),
    peers: leader.peers.map((peer) => ({ ...peer, vitals: TCP_INFO })),
    asked: { ...createResponses('leader', PEERS), envoy: ENVOY },
    certificate: { subject: 'CN=zk-2', notBefore: expiry, notAfter: expiry },
  });
  view.totals = () => ({
    ...TOTALS,
    scanErrors: { ...TOTALS.scanErrors, 'names-failed': 1 },
    failedConnects: new Map([['10.96.8.1', 7]]),
  });
  const { get } = await serve(t, view);
  const { body } = await get('/metrics');
  const heads = METRICS.map(
    ({ name, type, help }) => `# HELP ${name} ${help}\n# TYPE ${name} ${type}`,
  );
  assert.deepEqual(body.match(/^# HELP .*\n# TYPE .*$/gm), heads);
  const labels = new Map(METRICS.map((metric) => [metric.name, new Set(metric.labels)]));
  for (const series of parseExposition(body)) {
    assert.deepEqual(new Set(Object.keys(series.labels)), labels.get(series.name), series.name);
  }
});

test('every help text consists of sentences that fit in a Markdown table cell', () => {
  for (const { name, help } of METRICS) {
    assert.match(help, /^[A-Z][^\n|]{10,}\.$/, name);
  }
});

test("the heap's limit is documented as the image's flags set it", () => {
  const heap = METRICS.find(({ name }) => name === 'nodejs_heap_size_used_bytes');
  assert.match(heap?.help ?? '', new RegExp(`limit it to ${HEAP_LIMIT_MIB} MiB`));
});
