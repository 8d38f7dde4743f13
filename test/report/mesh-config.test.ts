import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnvoyPortConfig } from '../../src/model/evidence.ts';
import type { Report } from '../../src/model/report.ts';
import type { Socket } from '../../src/model/socket.ts';
import { istioSidecar, POD, PROXY, row } from '../links/rows.ts';
import { admin, createEnvoyEvidence, DEFAULT_ENVOY_PORT } from '../quorum/asked-evidence.ts';
import { getFinding, getLastReport, listCodes, ONE_SHOT, type Step } from '../quorum/scans.ts';
import { LEARNER, LOOKING } from '../quorum/zookeeper-rows.ts';

const scanSockets = (rows: readonly Socket[], step: Partial<Step> = {}): Report =>
  getLastReport([{ rows, ...step }], ONE_SHOT);

const LOOPED = [...istioSidecar(), ...LOOKING];

test('a peer port that falls to a STRICT catch-all is in no Service, unless a Sidecar has an ingress', () => {
  const asked = admin({ kind: 'catch-all' });
  const finding = scanSockets(LOOPED, { asked }).findings.find(
    ({ code }) => code === 'port-in-no-service',
  );
  assert.equal(finding?.certainty, 'suspected');
  assert.match(finding.summary, /the peer ports 2888 and 3888,/);
  assert.match(finding.remedy, /headless Service/);
  const sidecar = { namespace: 'lab', name: 'zk' };
  for (const [rows, other] of [
    [LOOPED, admin({ kind: 'catch-all' }, [], { sidecar })],
    [LOOPED, admin({ kind: 'original-destination', source: '127.0.0.6' })],
    [[...istioSidecar(), ...LEARNER], asked],
  ] as const) {
    assert.ok(!listCodes(scanSockets(rows, { asked: other })).includes('port-in-no-service'));
  }
});

test('a port with a working peer connection is not reported as missing from the Service', () => {
  const asked = admin({ kind: 'catch-all' });
  const rows = [
    ...LOOPED,
    row(`${POD}:3888`, '127.0.0.6:40000'),
    row('127.0.0.6:40000', `${POD}:3888`, PROXY),
  ];
  const finding = scanSockets(rows, { asked }).findings.find(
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
  const asked = createEnvoyEvidence(new Map([[2888, late]]));
  const { remedy } = getFinding(
    scanSockets([...istioSidecar(), ...LEARNER], { asked }),
    'slow-elections',
  );
  assert.match(remedy, /add 2888 to .*excludeInboundPorts.*STRICT/);
});
