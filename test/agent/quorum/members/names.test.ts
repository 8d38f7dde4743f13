import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolveMembers } from '../../../../src/agent/quorum/members/resolve-members.ts';
import type { DnsAnswer, PodIdentity } from '../../../../src/common/model/names.ts';
import type { EvaluationSettings } from '../../../../src/common/model/settings.ts';
import { POD, row } from '../../connections/rows.ts';
import { published, unpublished } from '../observation.ts';
import {
  getCheckStatus,
  getFinding,
  listByAddress,
  listByName,
  listCodes,
  type ScanSequence,
  scanOnce,
  startScans,
} from '../scans.ts';
import { LEADER, OTHER, PEER } from '../zookeeper-rows.ts';

const IDENTITY: PodIdentity = {
  kind: 'known',
  pod: 'zk-0',
  service: 'zk',
  namespace: 'data',
  domain: 'cluster.local',
};
const NAMES = ['zk-0.zk', 'zk-1.zk', 'zk-2.zk'] as const;

function answers(...given: readonly DnsAnswer[]): ReadonlyMap<string, DnsAnswer> {
  return new Map(given.map((answer, at) => [NAMES[at] ?? '', answer]));
}

function startSidecar(changes: Partial<EvaluationSettings> = {}): ScanSequence {
  return startScans({
    ensemble: listByName(...NAMES),
    podName: 'zk-0',
    identity: IDENTITY,
    ...changes,
  });
}

const FAILED: DnsAnswer = {
  kind: 'failed',
  addresses: [],
  atMs: 0,
  reason: 'getaddrinfo EAI_AGAIN zk-2.zk',
};

test('names that never resolved are reported after two minutes, and not as missing peers', () => {
  const zk = startSidecar();
  const names = answers(published(0, POD), published(0, PEER), unpublished(0, 0));
  const rows = LEADER.filter(({ remote }) => remote.address !== OTHER);
  for (let nowMs = 0; nowMs < 120_000; nowMs += 5_000) {
    assert.ok(!listCodes(zk.scan(nowMs, rows, { names })).includes('members-unresolved'));
  }
  const late = zk.scan(120_000, rows, { names });
  const finding = getFinding(late, 'members-unresolved');
  assert.match(finding.summary, / zk-2\.zk\.$/);
  assert.match(finding.remedy, /own full name is zk-0\.zk\.data\.svc\.cluster\.local/);
  assert.equal(finding.certainty, 'confirmed');
  assert.equal(finding.severity, 'warning');
  assert.ok(!listCodes(late).includes('peer-missing'));
  assert.equal(getCheckStatus(late, 'peers'), 'warn');
  assert.equal(late.verdict, 'degraded');
});

test('a name that resolved once is a missing peer, however long it has been unpublished', () => {
  const zk = startSidecar();
  const gone: DnsAnswer = {
    kind: 'unpublished',
    addresses: [OTHER],
    atMs: 0,
    sinceMs: 0,
    deniedSinceMs: null,
  };
  const names = answers(published(0, POD), published(0, PEER), gone);
  const rows = LEADER.filter(({ remote }) => remote.address !== OTHER);
  for (let nowMs = 0; nowMs <= 300_000; nowMs += 5_000) zk.scan(nowMs, rows, { names });
  const { report } = zk.last();
  assert.ok(listCodes(report).includes('peer-missing'));
  assert.ok(!listCodes(report).includes('members-unresolved'));
});

test('DNS failures that last two minutes give a suspected finding with the error', () => {
  const zk = startSidecar();
  const names = answers(published(0, POD), published(0, PEER), FAILED);
  for (let nowMs = 0; nowMs <= 125_000; nowMs += 5_000) zk.scan(nowMs, LEADER, { names });
  const finding = getFinding(zk.last().report, 'members-unresolved');
  assert.equal(finding.certainty, 'suspected');
  assert.deepEqual(finding.evidence, ['zk-2.zk: getaddrinfo EAI_AGAIN zk-2.zk']);
});

test('a one-shot scan suspects unresolved names and ignores names that were not looked up', () => {
  const ensemble = listByName(...NAMES);
  const names = answers(published(0, POD), unpublished(0, 0), unpublished(0, 0));
  const report = scanOnce(LEADER, { ensemble, podName: 'zk-0' }, { names });
  assert.equal(getFinding(report, 'members-unresolved').certainty, 'suspected');
  const capture = scanOnce(LEADER, { ensemble, podName: 'captured' });
  assert.ok(!listCodes(capture).includes('members-unresolved'));
  assert.ok(!listCodes(capture).includes('not-a-member'));
});

test('a pod that is missing from its own member list gets a finding', () => {
  const zk = startScans({ ensemble: listByAddress(PEER, OTHER, '10.96.9.9'), podName: 'zk-0' });
  assert.ok(!listCodes(zk.scan(0, LEADER)).includes('not-a-member'));
  const finding = getFinding(zk.scan(10_000, LEADER), 'not-a-member');
  assert.equal(finding.certainty, 'confirmed');
  assert.match(finding.summary, new RegExp(`zk-0 \\(${POD}\\)`));
  assert.deepEqual(finding.evidence, [PEER, OTHER, '10.96.9.9']);
});

test('an unresolved name that may belong to this pod delays the finding by two minutes', () => {
  const zk = startSidecar({ podName: 'db-7' });
  const names = answers(published(0, OTHER), published(0, PEER), unpublished(0, 0));
  for (let nowMs = 0; nowMs < 120_000; nowMs += 10_000) {
    assert.ok(!listCodes(zk.scan(nowMs, LEADER, { names })).includes('not-a-member'));
  }
  assert.equal(
    getFinding(zk.scan(120_000, LEADER, { names }), 'not-a-member').certainty,
    'suspected',
  );
});

test('a pod that is in its list by name or by address is a member', () => {
  const byName = startSidecar();
  const byAddress = startSidecar({ podName: 'db-7' });
  const names = answers(published(0, POD), published(0, PEER), published(0, OTHER));
  for (let nowMs = 0; nowMs <= 300_000; nowMs += 10_000) {
    for (const zk of [byName, byAddress]) {
      assert.ok(!listCodes(zk.scan(nowMs, LEADER, { names })).includes('not-a-member'));
    }
  }
});

test('a wrong Service name is reported immediately, regardless of DNS', () => {
  const names = new Map(
    NAMES.map((name, at) => [name, published(0, [POD, PEER, OTHER][at] ?? '')]),
  );
  const judged = (name: string, identity: PodIdentity) =>
    scanOnce(
      LEADER,
      {
        ensemble: listByName(...NAMES),
        podName: 'zk-0',
        identity,
        service: { from: 'option', name },
      },
      { names },
    );
  const finding = getFinding(judged('zok', IDENTITY), 'service-mismatch');
  assert.equal(finding.certainty, 'confirmed');
  assert.match(finding.remedy, /--service=zk\b/);
  assert.deepEqual(finding.evidence, [
    '/etc/hosts: zk-0.zk.data.svc.cluster.local',
    '--service: zok',
  ]);
  for (const own of ['zk', 'zk.data', 'zk.data.svc.cluster.local']) {
    assert.ok(!listCodes(judged(own, IDENTITY)).includes('service-mismatch'));
  }
  assert.ok(!listCodes(judged('zok', { kind: 'unknown' })).includes('service-mismatch'));
});

test('an unknown address on the election port is ignored without a member list', () => {
  const rows = [...LEADER, row(`${POD}:3888`, '10.99.9.9:4711')];
  const report = scanOnce(rows, { ensemble: { kind: 'size', voters: 3, observers: 0 } });
  assert.ok(!listCodes(report).includes('not-a-member'));
});

test('the address identifies the pod if two members share its name', () => {
  const members = ['zk-0.zk.eu', 'zk-1.zk.eu', 'zk-0.zk.us'].map((name) => ({
    name,
    observer: false,
    literal: false,
  }));
  const names = new Map<string, DnsAnswer>(
    members.map(({ name }, index) => [
      name,
      { kind: 'published', addresses: [`10.0.0.${index}`], atMs: 0 },
    ]),
  );
  const own = (podAddresses: string[]) =>
    resolveMembers({ kind: 'members', members }, names, 'zk-0', podAddresses)
      .filter(({ self }) => self)
      .map(({ name }) => name);
  assert.deepEqual(own(['10.0.0.2']), ['zk-0.zk.us']);
  assert.deepEqual(own(['10.0.0.0']), ['zk-0.zk.eu']);
  // Until DNS has answered, neither member is queried or counted as a peer.
  assert.deepEqual(own([]), ['zk-0.zk.eu', 'zk-0.zk.us']);
});
