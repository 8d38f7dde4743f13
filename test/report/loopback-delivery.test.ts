import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnvoyPortConfig } from '../../src/model/evidence.ts';
import type { Report } from '../../src/model/report.ts';
import type { Socket } from '../../src/model/socket.ts';
import { istioSidecar, listens, POD, row } from '../links/rows.ts';
import { admin, createEnvoyEvidence, DEFAULT_ENVOY_PORT } from '../quorum/asked-evidence.ts';
import { counters } from '../quorum/observation.ts';
import { getLastReport, ONE_SHOT, type Step } from '../quorum/scans.ts';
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
  const asked = admin(toLoopback, ['sidecar-default-endpoint'], { sidecar });
  const finding = findLoopbackFinding(scanWithResets({ asked }));
  assert.match(finding?.cause ?? '', /ingress of Sidecar zk in namespace lab/);
  assert.match(finding?.remedy ?? '', /defaultEndpoint from Sidecar lab\/zk/);
});

test('confirmation needs the counters if Envoy does not report excluded ports', () => {
  const asked = admin(toLoopback, [], { redirection: 'not-told' });
  assert.equal(findLoopbackFinding(scanWithResets({ asked }))?.certainty, 'confirmed');
  assert.equal(findLoopbackFinding(scanSockets(LOOPED, { asked }))?.certainty, 'suspected');
});

test('a connection that bypasses the proxy lowers the certainty', () => {
  const asked = admin(toLoopback);
  const rows = [...LOOPED, row(`${POD}:3888`, `${PEER}:41000`)];
  const finding = findLoopbackFinding(scanSockets(rows, { asked, counters: counters(FAILING) }));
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
    const asked = createEnvoyEvidence(ports);
    for (const report of [scanWithResets({ asked }), scanSockets(LOOPED, { asked })]) {
      assert.equal(findLoopbackFinding(report), undefined);
    }
  }
});

test('loopback delivery is not a fault if the server listens on loopback', () => {
  const asked = admin({ kind: 'loopback', address: '127.0.0.1', port: 13_888 });
  const rows = [...LOOPED, listens('127.0.0.1:13888')];
  assert.equal(findLoopbackFinding(scanSockets(rows, { asked })), undefined);
  assert.equal(findLoopbackFinding(scanSockets(LOOPED, { asked }))?.certainty, 'confirmed');
});

function findLoopbackFinding(report: Report) {
  return report.findings.find(({ code }) => code === 'mesh-loopback-delivery');
}
