import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnvoyPortConfig } from '../../../src/common/model/evidence.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { istioSidecar, listens, POD, PROXY, row } from '../connections/rows.ts';
import { PERMISSIVE, queryRecordedPath } from '../evidence/mesh/recorded-paths.ts';
import { admin, createEnvoyEvidence, DEFAULT_ENVOY_PORT } from '../quorum/asked-evidence.ts';
import {
  getFinding,
  getLastReport,
  listCodes,
  ONE_SHOT,
  repeatScan,
  type Step,
} from '../quorum/scans.ts';
import { LEARNER, LOOKING, PROXIED_LEARNER } from '../quorum/zookeeper-rows.ts';

const scanSockets = (rows: readonly Socket[], step: Partial<Step> = {}): Report =>
  getLastReport([{ rows, ...step }], ONE_SHOT);

const LOOPED = [...istioSidecar(), ...LOOKING];

test('a peer port that falls to a STRICT catch-all is in no Service, unless a Sidecar has an ingress', () => {
  const queryResults = admin({ kind: 'catch-all' });
  const finding = scanSockets(LOOPED, { queryResults }).findings.find(
    ({ code }) => code === 'port-in-no-service',
  );
  assert.equal(finding?.certainty, 'suspected');
  assert.match(finding.summary, /the peer ports 2888 and 3888,/);
  assert.match(finding.remedy, /headless Service/);
  const sidecar = { namespace: 'lab', name: 'zk' };
  for (const [rows, other] of [
    [LOOPED, admin({ kind: 'catch-all' }, [], { sidecar })],
    [LOOPED, admin({ kind: 'original-destination', source: '127.0.0.6' })],
    [[...istioSidecar(), ...LEARNER], queryResults],
  ] as const) {
    assert.ok(
      !listCodes(scanSockets(rows, { queryResults: other })).includes('port-in-no-service'),
    );
  }
});

test('a port with a working peer connection is not reported as missing from the Service', () => {
  const queryResults = admin({ kind: 'catch-all' });
  const rows = [
    ...LOOPED,
    row(`${POD}:3888`, '127.0.0.6:40000'),
    row('127.0.0.6:40000', `${POD}:3888`, PROXY),
  ];
  const finding = scanSockets(rows, { queryResults }).findings.find(
    ({ code }) => code === 'port-in-no-service',
  );
  assert.match(finding?.summary ?? '', /peer port 2888,/);
});

test('the remedy for an older Istio is to exclude the port', () => {
  const late: EnvoyPortConfig = {
    ...DEFAULT_ENVOY_PORT,
    delivery: { kind: 'original-destination', source: '127.0.0.6' },
    mtls: 'strict',
    causes: [],
    sidecar: null,
    triesAgain: false,
  };
  const queryResults = createEnvoyEvidence(new Map([[2888, late]]));
  const { remedy } = getFinding(scanSockets(PROXIED_LEARNER, { queryResults }), 'slow-elections');
  assert.match(remedy, /add 2888 to .*excludeInboundPorts.*STRICT/);
});

async function askRecordedProxy(...recording: Parameters<typeof queryRecordedPath>) {
  const { answer } = await queryRecordedPath(...recording);
  return { queryResults: { envoy: { answer, atMs: 0 } } };
}

for (const [recording, mode, cause, certainty] of [
  ['narrow-egress', 'STRICT', /egress hosts of a Sidecar.*STRICT/, 'confirmed'],
  ['registry-only', 'PERMISSIVE', /egress hosts of a Sidecar.*REGISTRY_ONLY/, 'confirmed'],
  ['tls-simple', 'STRICT', /SIMPLE in DestinationRule tls-simple/, 'confirmed'],
  ['tls-simple', 'PERMISSIVE', /SIMPLE in DestinationRule tls-simple/, 'confirmed'],
  ['tls-mutual', 'STRICT', /MUTUAL in DestinationRule tls-mutual/, 'suspected'],
] as const) {
  test(`${recording} in ${mode} mode is named before and during the outage`, async (t) => {
    const step = await askRecordedProxy(t, recording, mode === 'STRICT' ? {} : PERMISSIVE);
    for (const [rows, code] of [
      [PROXIED_LEARNER, 'quorum-at-risk'],
      [LOOPED, 'mesh-refuses-peers'],
    ] as const) {
      const found = scanSockets(rows, step).findings.filter((finding) => finding.code === code);
      assert.deepEqual(
        found.map((finding) => finding.certainty),
        [certainty],
      );
      assert.match(found[0]?.cause ?? '', cause);
    }
  });
}

test('narrow egress is harmless in PERMISSIVE mode, or if the connections bypass the proxy', async (t) => {
  for (const [rows, variation] of [
    [PROXIED_LEARNER, PERMISSIVE],
    [[...istioSidecar(), ...LEARNER], {}],
  ] as const) {
    const step = await askRecordedProxy(t, 'narrow-egress', variation);
    assert.equal(scanSockets(rows, step).quorum.atRisk, undefined);
  }
});

test('an excluded address range is a risk unless the inbound ports are excluded too', async (t) => {
  for (const [excludeInboundPorts, atRisk] of [
    ['', true],
    ['2888,3888', undefined],
  ] as const) {
    const traffic = { includeOutboundIPRanges: '10.96.0.0/12', excludeInboundPorts };
    const step = await askRecordedProxy(t, 'healthy', { traffic });
    assert.equal(scanSockets([...istioSidecar(), ...LEARNER], step).quorum.atRisk, atRisk);
  }
});

const STRICT_PORT: EnvoyPortConfig = {
  ...DEFAULT_ENVOY_PORT,
  delivery: { kind: 'original-destination', source: '127.0.0.6' },
  mtls: 'strict',
  causes: [],
  sidecar: null,
};

test('the remedy for a port without mutual TLS names only a DestinationRule that exists', () => {
  for (const [rule, remedy] of [
    [null, /PERMISSIVE.*create a DestinationRule/],
    [{ namespace: 'data', name: 'zk' }, /DISABLE .* in DestinationRule zk /],
  ] as const) {
    const port: EnvoyPortConfig = {
      ...STRICT_PORT,
      mtls: 'disable',
      sending: { kind: 'tls', rule },
    };
    const queryResults = createEnvoyEvidence(new Map([[2888, port]]));
    assert.match(
      getFinding(scanSockets(LOOPED, { queryResults }), 'mesh-refuses-peers').remedy,
      remedy,
    );
  }
});

test('an HTTP port of members that may use HTTP is a note until an outage lasts', () => {
  const queryResults = createEnvoyEvidence(new Map([[2380, { ...STRICT_PORT, protocol: 'http' }]]));
  const rows = [...istioSidecar(), listens('*:2379'), listens('*:2380')];
  const scanFor = (seconds: number) =>
    getLastReport(repeatScan(rows, seconds, { queryResults }), { profile: etcd });
  assert.deepEqual(
    listCodes(scanFor(2)).filter((code) => /^mesh-|at-risk/.test(code)),
    ['mesh-policy-unverified'],
  );
  assert.equal(getFinding(scanFor(60), 'mesh-refuses-peers').certainty, 'suspected');
});
