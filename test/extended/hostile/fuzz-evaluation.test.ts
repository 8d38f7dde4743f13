import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { createMetricsRenderer, METRICS } from '../../../src/agent/http/metrics.ts';
import { buildEnsembleView } from '../../../src/agent/quorum/ensemble/view.ts';
import { listCheckNames } from '../../../src/agent/report/checks.ts';
import type { PeerResponse, SrvrResponse } from '../../../src/common/model/evidence.ts';
import type { DnsAnswer } from '../../../src/common/model/names.ts';
import type { Profile } from '../../../src/common/model/profile.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { reportSchema } from '../../../src/common/model/report-schema.ts';
import type { Ensemble } from '../../../src/common/model/settings.ts';
import { PEER_REACHABILITY_STATES } from '../../../src/common/model/vocabulary.ts';
import { EMPTY_ENSEMBLE_HISTORY, recordEnsemble } from '../../../src/page/ensemble-history.ts';
import { renderPage } from '../../../src/page/render.ts';
import { EMPTY_TIMELINE } from '../../../src/page/timeline.ts';
import { PROFILES } from '../../../src/systems/index.ts';
import { PEERS as PEER_NAMES, POD } from '../../agent/connections/rows.ts';
import { parseExposition } from '../../agent/http/metrics/parse.ts';
import { BUILD, TOTALS } from '../../agent/http/sample-report.ts';
import { peers, SERVING, silent, srvr } from '../../agent/quorum/asked-evidence.ts';
import { published, unpublished } from '../../agent/quorum/observation.ts';
import {
  createSizedEnsemble,
  listByAddress,
  listByName,
  startScans,
} from '../../agent/quorum/scans.ts';
import { HOSTILE } from '../../page/hostile.ts';
import { NOW_MS } from '../../page/states.ts';
import { ADDRESSES, anyRows } from './any-rows.ts';
import { iterations } from './iterations.ts';

/**
 * The series limit that REFERENCE.md documents for three members, and the allowance for each
 * additional member.
 */
const MAX_SERIES = 380;
const MORE_SERIES = 9;
const NAMES = ['zk-0.zk', 'zk-1.zk', `zk-2.${'x'.repeat(200)}`, HOSTILE] as const;

const address = fc.constantFrom(POD, ...ADDRESSES);
const ensemble: fc.Arbitrary<Ensemble> = fc.oneof(
  fc.uniqueArray(address, { minLength: 1 }).map((some) => listByAddress(...some)),
  fc
    .uniqueArray(fc.constantFrom(...NAMES, '*zk-3.zk'), { minLength: 1 })
    .map((some) => listByName(...some)),
  fc
    .tuple(fc.integer({ min: 1, max: 7 }), fc.nat(2))
    .map(([size, observers]) => createSizedEnsemble(size, observers)),
  fc.constant<Ensemble>({ kind: 'unset' }),
);

const nameAnswer = (nowMs: number): fc.Arbitrary<DnsAnswer> =>
  fc.oneof(
    fc.array(address, { maxLength: 3 }).map((some) => published(nowMs, ...some)),
    fc.constant(unpublished(nowMs, nowMs - 40_000)),
    fc.constant<DnsAnswer>({ kind: 'failed', addresses: [], atMs: nowMs, reason: HOSTILE }),
  );

const server: fc.Arbitrary<SrvrResponse> = fc.oneof(
  fc.constantFrom<SrvrResponse>(
    { kind: 'not-serving' },
    { kind: 'not-whitelisted' },
    { kind: 'failed', reason: 'timeout', detail: HOSTILE },
  ),
  fc
    .constantFrom(
      'leader' as const,
      'follower' as const,
      'standalone' as const,
      'read-only' as const,
    )
    .map((mode): SrvrResponse => ({ ...SERVING, mode })),
);

const peerAnswer: fc.Arbitrary<PeerResponse> = fc.oneof(
  fc.constantFrom<PeerResponse>(
    { kind: 'timeout', reason: HOSTILE },
    { kind: 'refused', reason: HOSTILE },
    { kind: 'not-understood', rttMs: 1, reason: HOSTILE },
  ),
  fc
    .record({
      member: address,
      role: fc.constantFrom('leader' as const, 'learner' as const, 'looking' as const),
      inQuorum: fc.constantFrom(true, false, null),
      peer: fc.option(address),
      schema: fc.constantFrom('same' as const, 'other' as const),
      state: fc.constantFrom('up' as const, 'unknown' as const),
      isWhole: fc.boolean(),
      reach: fc.constantFrom(...PEER_REACHABILITY_STATES, null),
    })
    .map(
      ({ member, role, inQuorum, peer, schema, state, isWhole, reach }): PeerResponse => ({
        kind: 'answered',
        rttMs: 1,
        report: {
          schema,
          at: new Date(NOW_MS).toISOString(),
          member: { name: HOSTILE, addresses: [member] },
          role,
          inQuorum,
          ready: inQuorum === true,
          verdict: 'healthy',
          stopping: null,
          quorum: { size: 3, votes: 3 },
          mesh: null,
          links: { entries: [{ role: 'quorum', peer, state }], isWhole },
          peers: { entries: [{ name: HOSTILE, addresses: [member], reach }], isWhole },
        },
      }),
    ),
);

interface Campaign {
  readonly profile: Profile;
  readonly report: Report;
}

/** Evaluates sequences of random scans and passes every report to `check`. */
async function fuzzScans(profile: Profile, runs: number, check: (campaign: Campaign) => void) {
  const step = fc.record({
    rows: anyRows(profile, 14),
    afterMs: fc.constantFrom(200, 1_000, 5_000, 15_000),
    name: fc.constantFrom(...NAMES),
    answer: nameAnswer(0),
    server: fc.constant(null),
    srvr: fc.option(server),
    peer: fc.option(peerAnswer),
    timeouts: fc.nat(3),
    knowsPod: fc.boolean(),
  });
  const settings = fc.record({
    ensemble,
    podName: fc.constantFrom(POD, 'zk-0', HOSTILE),
    mesh: fc.constantFrom(
      'auto' as const,
      'none' as const,
      'istio-sidecar' as const,
      'linkerd' as const,
    ),
    settleMs: fc.constantFrom(0, 5_000),
    persistMs: fc.constantFrom(0, 10_000),
    bootstrap: fc.boolean(),
  });
  await fc.assert(
    fc.property(settings, fc.array(step, { minLength: 1, maxLength: 7 }), (given, steps) => {
      const scans = startScans({ ...given, profile });
      let nowMs = 100_000;
      const names = new Map<string, DnsAnswer>();
      for (const {
        rows,
        afterMs,
        name,
        answer,
        peer,
        timeouts,
        knowsPod,
        ...queryResults
      } of steps) {
        nowMs += afterMs;
        names.set(name, { ...answer, atMs: nowMs });
        const answers = new Map(peer === null ? [] : [[PEER_NAMES[0], peer]]);
        const report = scans.scan(nowMs, rows, {
          names: new Map(names),
          podAddresses: knowsPod ? [POD] : null,
          queryResults: {
            ...(queryResults.srvr === null ? {} : srvr(queryResults.srvr, nowMs - 500)),
            ...peers([silent(nowMs - 2_000, timeouts), silent(null, timeouts)], answers),
          },
        });
        check({ profile, report });
      }
    }),
    iterations(runs),
  );
}

function assertConsistent({ report, profile }: Campaign): void {
  const { ready, bootstrap, inQuorum, verdict } = report;
  if (verdict === 'healthy' || verdict === 'degraded')
    assert.equal(inQuorum, true, `${verdict} without a quorum`);
  // Readiness follows the connections if only the server could tell whether a shard is lost.
  const mayLackShard = profile.name === 'redis-cluster' && inQuorum === null;
  if (!ready || bootstrap || mayLackShard) return;
  assert.equal(inQuorum, true, 'ready without a quorum');
  assert.ok(verdict !== 'broken' && verdict !== 'unknown', `ready and ${verdict}`);
}

function assertPage({ report, profile }: Campaign): void {
  const ensemble = buildEnsembleView({ own: report, answers: null, profile, observers: new Set() });
  const page = renderPage({
    nowMs: NOW_MS,
    report,
    profile,
    timeline: EMPTY_TIMELINE,
    probePort: 4888,
    transitions: [],
    history: recordEnsemble(EMPTY_ENSEMBLE_HISTORY, { report, ensemble, profile }),
    ensemble,
    runbookUrl: null,
  });
  assert.ok(!page.includes('<img'), 'markup came through');
  for (const control of ['\0', '\u202e'])
    assert.ok(!page.includes(control), 'controls came through');
}

async function assertMetrics({ report, profile }: Campaign): Promise<void> {
  const { render } = createMetricsRenderer(METRICS, () =>
    assert.fail('a metric could not be collected'),
  );
  const text = await render({
    report,
    ready: report.ready,
    totals: TOTALS,
    watched: {
      ports: profile.ports.flatMap(({ ports, role }) => ports.map((port) => ({ port, role }))),
      checks: listCheckNames(profile),
      peers: [...NAMES],
    },
    build: BUILD,
    process: {
      cpuSeconds: 1,
      residentBytes: 1,
      heapUsedBytes: 1,
      startedAtSeconds: 1,
      eventLoopLagSeconds: 0,
    },
    logLinesDropped: 0,
  });
  const maxSeries = MAX_SERIES + (NAMES.length - 2) * MORE_SERIES;
  const { length } = parseExposition(text);
  assert.ok(length <= maxSeries, `${length} series`);
}

for (const profile of PROFILES.values()) {
  test(`${profile.name}: arbitrary input yields a complete and consistent report`, async () => {
    await fuzzScans(profile, 250, (one) => {
      assertConsistent(one);
      // Validate the report after a JSON round trip, because clients receive it in that form.
      reportSchema.parse(JSON.parse(JSON.stringify(one.report)));
    });
  });

  test(`${profile.name}: page and metrics of any report are well-formed`, async () => {
    const some: Campaign[] = [];
    await fuzzScans(profile, 40, (one) => {
      assertPage(one);
      some.push(one);
    });
    for (const one of some.slice(0, 40)) await assertMetrics(one);
  });
}
