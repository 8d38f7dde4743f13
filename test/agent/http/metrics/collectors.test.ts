import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serverProxyAndPeerQueryMetrics } from '../../../../src/agent/http/metrics/collectors.ts';
import type { Sample } from '../../../../src/agent/http/metrics/definition.ts';
import type { SidecarCounters } from '../../../../src/common/model/agent-view.ts';
import type { QueryResultsReport } from '../../../../src/common/model/report.ts';
import { BUILD, createLeaderReport, TOTALS, WATCHED } from '../sample-report.ts';

const NOTHING: QueryResultsReport = { srvr: null, envoy: null, peers: null };

function samples(
  name: string,
  asked: Partial<QueryResultsReport>,
  totals: SidecarCounters = TOTALS,
): readonly Sample[] {
  const definition = serverProxyAndPeerQueryMetrics.find((one) => one.name === name);
  assert.ok(definition);
  const report = createLeaderReport({ asked: { ...NOTHING, ...asked } });
  return definition.samples({
    report,
    ready: report.ready,
    totals,
    watched: WATCHED,
    build: BUILD,
    logLinesDropped: 0,
    process: {
      cpuSeconds: 1,
      residentBytes: 2,
      heapUsedBytes: 3,
      startedAtSeconds: 4,
      eventLoopLagSeconds: 0,
    },
  });
}

test("connect failures are summed over a peer's addresses, and are unknown if the proxy lists none", () => {
  const name = 'quorum_probe_proxy_connect_failures_total';
  const failedConnects = new Map([
    ['10.96.8.1', 7],
    ['10.96.8.2', 0],
    ['10.96.9.9', 5],
  ]);
  assert.deepEqual(
    samples(name, {}, { ...TOTALS, failedConnects }).map(({ value }) => value),
    [null, 7, 0, null],
  );
});

test("a peer's probe is up and has a round-trip time only if it responded", () => {
  const peers = [
    { name: 'zk-0.zk', state: 'answered', roundTripMs: 2, role: 'leader', ready: true },
    { name: 'zk-1.zk', state: 'invalid', roundTripMs: null, role: null, ready: null },
    { name: 'zk-3.zk', state: 'not-understood', roundTripMs: 4, role: null, ready: null },
  ] as const;
  const values = (name: string) => samples(name, { peers: [...peers] }).map(({ value }) => value);
  assert.deepEqual(values('quorum_probe_peer_probe_up'), [1, 0, 1]);
  assert.deepEqual(values('quorum_probe_peer_probe_rtt_seconds'), [0.002, null, 0.004]);
});
