import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { istioSidecar } from '../connections/rows.ts';
import { denyPeerPort } from '../quorum/asked-evidence.ts';
import { getFinding, getLastReport, listCodes, repeatScan, scanOnce } from '../quorum/scans.ts';
import { LEADER, LEARNER, LOOKING, PROXIED_LEARNER } from '../quorum/zookeeper-rows.ts';

const ELECTING = [...istioSidecar(), ...LOOKING];

for (const action of ['DENY', 'ALLOW'] as const) {
  test(`a ${action} policy is named before and during the outage`, () => {
    const queryResults = denyPeerPort({ action });
    const before = scanOnce(PROXIED_LEARNER, {}, { queryResults });
    const risk = getFinding(before, 'quorum-at-risk');
    assert.equal(before.ready, true);
    assert.match(risk.cause, /^AuthorizationPolicy data\/lockdown .* port 2888\./);
    assert.match(risk.remedy, action === 'DENY' ? /^Delete Auth/ : /^Allow port 2888 /);
    const [first] = scanOnce(ELECTING, {}, { queryResults }).findings;
    assert.deepEqual(
      [first?.code, first?.certainty, first?.cause, first?.remedy],
      ['mesh-refuses-peers', 'confirmed', risk.cause, risk.remedy],
    );
  });
}

test('a policy that cannot be evaluated is a note until an outage lasts', () => {
  const queryResults = denyPeerPort({ certainty: 'suspected' });
  const healthy = scanOnce(PROXIED_LEARNER, {}, { queryResults });
  assert.deepEqual([healthy.verdict, healthy.quorum.atRisk], ['healthy', undefined]);
  assert.equal(getFinding(healthy, 'mesh-policy-unverified').certainty, 'suspected');
  const scanOutage = (seconds: number) =>
    getLastReport(repeatScan(ELECTING, seconds, { queryResults }));
  assert.ok(!listCodes(scanOutage(3)).includes('mesh-refuses-peers'));
  assert.equal(getFinding(scanOutage(15), 'mesh-refuses-peers').certainty, 'suspected');
});

test('rules that spare HTTP are certain only for a server that does not use HTTP', () => {
  const forZooKeeper = scanOnce(
    PROXIED_LEARNER,
    {},
    { queryResults: denyPeerPort({ sparesHttp: true }) },
  );
  assert.ok(listCodes(forZooKeeper).includes('quorum-at-risk'));
  const queryResults = denyPeerPort({ sparesHttp: true }, 2380);
  const forEtcd = scanOnce(istioSidecar(), { profile: etcd }, { queryResults });
  assert.ok(listCodes(forEtcd).includes('mesh-policy-unverified'));
});

test('a denied client port is not a fault of the quorum', () => {
  assert.equal(
    scanOnce(PROXIED_LEARNER, {}, { queryResults: denyPeerPort({}, 2181) }).verdict,
    'healthy',
  );
});

test('a denial is only a note if the peer connections bypass the proxy', () => {
  for (const rows of [LEADER, LEARNER]) {
    const report = scanOnce([...istioSidecar(), ...rows], {}, { queryResults: denyPeerPort({}) });
    assert.equal(report.quorum.atRisk, undefined);
    assert.match(getFinding(report, 'mesh-policy-unverified').summary, /bypass the mesh proxy/);
  }
});
