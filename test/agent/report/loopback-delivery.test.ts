import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explainUnreachableSidecars } from '../../../src/agent/report/findings/peer-sidecars.ts';
import type { EnvoyPortConfig } from '../../../src/common/model/evidence.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { istioSidecar, listens, POD, PROXY, row } from '../connections/rows.ts';
import { admin, createEnvoyEvidence, DEFAULT_ENVOY_PORT } from '../quorum/asked-evidence.ts';
import { counters } from '../quorum/observation.ts';
import { getFinding, getLastReport, ONE_SHOT, repeatScan, type Step } from '../quorum/scans.ts';
import { LOOKING, PEER } from '../quorum/zookeeper-rows.ts';

const scanSockets = (rows: readonly Socket[], step: Partial<Step> = {}): Report =>
  getLastReport([{ rows, ...step }], ONE_SHOT);

const LOOPED = [...istioSidecar(), ...LOOKING];
const FAILING = { attemptFails: 9, outRsts: 12 };
const toLoopback = { kind: 'loopback', address: '127.0.0.1', port: 3888 } as const;

function scanWithResets(step: Partial<Step> = {}): Report {
  return scanSockets(LOOPED, { counters: counters(FAILING), ...step });
}

test('the remedy names the Sidecar resource that Envoy reports', () => {
  const sidecar = { namespace: 'lab', name: 'zk' };
  const queryResults = admin(toLoopback, ['sidecar-default-endpoint'], { sidecar });
  const finding = findLoopbackFinding(scanWithResets({ queryResults }));
  assert.match(finding?.cause ?? '', /ingress of Sidecar zk in namespace lab/);
  assert.match(finding?.remedy ?? '', /defaultEndpoint from Sidecar lab\/zk/);
});

test('confirmation needs the counters if Envoy does not report excluded ports', () => {
  const queryResults = admin(toLoopback, [], { redirection: 'not-told' });
  assert.equal(findLoopbackFinding(scanWithResets({ queryResults }))?.certainty, 'confirmed');
  assert.equal(findLoopbackFinding(scanSockets(LOOPED, { queryResults }))?.certainty, 'suspected');
});

test('a connection that bypasses the proxy lowers the certainty', () => {
  const queryResults = admin(toLoopback);
  const rows = [...LOOPED, row(`${POD}:3888`, `${PEER}:41000`)];
  const finding = findLoopbackFinding(
    scanSockets(rows, { queryResults, counters: counters(FAILING) }),
  );
  assert.equal(finding?.certainty, 'suspected');
  assert.ok(finding.evidence.some((text) => text.includes(`${PEER}:41000`)));
});

test('excluded ports are never reported as delivered to loopback', () => {
  const more = { ...DEFAULT_ENVOY_PORT, causes: [], sidecar: null };
  const captured: EnvoyPortConfig = { ...more, delivery: toLoopback, mtls: 'strict' };
  const past: EnvoyPortConfig = {
    ...captured,
    delivery: { kind: 'not-captured' },
    mtls: 'not-captured',
  };
  for (const ports of [
    new Map([[3888, past]]),
    new Map([
      [2181, captured],
      [2888, past],
      [3888, past],
    ]),
  ]) {
    const queryResults = createEnvoyEvidence(ports);
    for (const report of [
      scanWithResets({ queryResults }),
      scanSockets(LOOPED, { queryResults }),
    ]) {
      assert.equal(findLoopbackFinding(report), undefined);
    }
  }
});

test('loopback delivery is not a fault if the server listens on loopback', () => {
  const queryResults = admin({ kind: 'loopback', address: '127.0.0.1', port: 13_888 });
  const rows = [...LOOPED, listens('127.0.0.1:13888')];
  assert.equal(findLoopbackFinding(scanSockets(rows, { queryResults })), undefined);
  assert.equal(findLoopbackFinding(scanSockets(LOOPED, { queryResults }))?.certainty, 'confirmed');
});

const PASSTHROUGH = [
  row(`${POD}:3888`, '127.0.0.6:40000'),
  row('127.0.0.6:40000', `${POD}:3888`, PROXY),
];
const TO_LEADER = [row(`${POD}:40000`, `${PEER}:2888`), row(`${POD}:40002`, `${PEER}:2888`, PROXY)];
const FOLLOWING = [...LOOPED, ...TO_LEADER, ...PASSTHROUGH];
const toPod = { kind: 'original-destination', source: '127.0.0.6' } as const;

test("the proxy's configuration outranks old sockets and earlier scans", () => {
  const queryResults = admin(toLoopback, ['sidecar-default-endpoint']);
  const before = [
    ...repeatScan(FOLLOWING, 5, { queryResults: admin(toPod) }),
    { rows: FOLLOWING, queryResults, atMs: 6_000 },
  ];
  const risk = getFinding(getLastReport(before), 'quorum-at-risk');
  for (const rows of [LOOPED, [...LOOPED, ...PASSTHROUGH]]) {
    const report = getLastReport([...before, { rows, queryResults, atMs: 7_000 }]);
    assert.equal(report.findings[0]?.code, 'mesh-loopback-delivery');
    assert.equal(report.findings[0].remedy, risk.remedy);
    assert.equal(report.mesh.inbound, 'loopback');
  }
});

test("the proxy's configuration clears the finding while the counters still rise", () => {
  const report = getLastReport([
    { rows: LOOPED, queryResults: admin(toLoopback), counters: counters(FAILING) },
    {
      rows: LOOPED,
      queryResults: admin(toPod),
      counters: counters({ attemptFails: 90, outRsts: 120 }),
    },
  ]);
  assert.equal(findLoopbackFinding(report), undefined);
});

test("a member that does not lead reports loopback delivery of the leader's port", () => {
  const delivery = { ...toLoopback, port: 2888 };
  const port = { ...DEFAULT_ENVOY_PORT, causes: [], sidecar: null, delivery };
  const queryResults = createEnvoyEvidence(new Map([[2888, { ...port, mtls: 'strict' }]]));
  assert.equal(findLoopbackFinding(scanSockets(LOOPED, { queryResults }))?.certainty, 'confirmed');
});

test("without the proxy's configuration, failing connections outrank remembered passthrough", () => {
  const outage = Array.from({ length: 30 }, (_, scan) => ({
    rows: LOOPED,
    atMs: 6_000 + scan * 1_000,
    counters: counters({ attemptFails: scan, outRsts: 2 * scan }),
  }));
  const report = getLastReport([...repeatScan(FOLLOWING, 5), ...outage]);
  assert.equal(findLoopbackFinding(report)?.certainty, 'suspected');
});

test("the proxy's open loopback connection outranks remembered passthrough", () => {
  const scanAfterPassthrough = (owner?: typeof PROXY) => {
    const rows = [...LOOPED, ...TO_LEADER, row('127.0.0.1:40000', '127.0.0.1:3888', owner)];
    return getLastReport([...repeatScan(FOLLOWING, 5), { rows, atMs: 6_000 }]).mesh.inbound;
  };
  assert.equal(scanAfterPassthrough(PROXY), 'loopback');
  assert.equal(scanAfterPassthrough(), 'passthrough');
});

function findLoopbackFinding(report: Report) {
  return report.findings.find(({ code }) => code === 'mesh-loopback-delivery');
}

test('resets that failed connection attempts do not account for are not loopback delivery', () => {
  const outage = Array.from({ length: 30 }, (_, scan) => ({
    rows: LOOPED,
    atMs: 6_000 + scan * 1_000,
    counters: counters({ attemptFails: scan, outRsts: 8 * scan }),
  }));
  for (const report of [
    getLastReport([...repeatScan(FOLLOWING, 5), ...outage]),
    scanSockets(LOOPED, { counters: counters({ attemptFails: 75, outRsts: 429 }) }),
  ]) {
    assert.equal(findLoopbackFinding(report), undefined);
    assert.match(getFinding(report, 'no-quorum').cause, /service mesh/);
  }
});

test('an outage keeps the hint about the mesh if the configuration shows no known fault', () => {
  const report = scanSockets(LOOPED, { queryResults: admin(toPod) });
  assert.match(getFinding(report, 'no-quorum').cause, /service mesh/);
});

test("behind ztunnel, the advice names the tunnel's port instead of loopback or port exclusions", () => {
  const ztunnel = [15001, 15006, 15008].map((port) => listens(`*:${port}`, PROXY));
  const report = scanSockets([...ztunnel, ...LOOKING], { counters: counters(FAILING) });
  for (const { cause, remedy } of [
    getFinding(report, 'no-quorum'),
    explainUnreachableSidecars(report.mesh.kind),
  ]) {
    assert.match(remedy, /15008/);
    assert.doesNotMatch(cause + remedy, /loopback|exclude|envoy|3888/);
  }
});
