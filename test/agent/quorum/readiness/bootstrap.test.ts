import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswer, PodIdentity } from '../../../../src/common/model/names.ts';
import type { EvaluationSettings } from '../../../../src/common/model/settings.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { member, row } from '../../connections/rows.ts';
import { srvr } from '../asked-evidence.ts';
import { published, unpublished } from '../observation.ts';
import { getFinding, listByName, listCodes, type ScanSequence, startScans } from '../scans.ts';

const [A, B, C] = ['10.1.0.1', '10.1.0.2', '10.1.0.3'] as const;
const ADDRESSES: readonly string[] = [A, B, C];
const ALONE = member(A, 'other');
const LEARNER = [...ALONE, row(`${A}:40000`, `${C}:2888`)];
const MINUTE = 60_000;

const IDENTITY: PodIdentity = {
  kind: 'known',
  pod: 'zk-0',
  service: 'zk',
  namespace: 'data',
  domain: 'cluster.local',
};

function startSidecar(changes: Partial<EvaluationSettings> = {}): ScanSequence {
  const ensemble = listByName('zk-0.zk', 'zk-1.zk', 'zk-2.zk');
  return startScans({ ensemble, podName: 'zk-0', identity: IDENTITY, bootstrap: true, ...changes });
}

function withOwnDnsAnswer(answer: DnsAnswer): {
  names: ReadonlyMap<string, DnsAnswer>;
  podAddresses: string[];
} {
  return { names: new Map([['zk-0.zk', answer]]), podAddresses: [A] };
}

test('the bootstrap rule does not apply if the configured Service is not the Service of the pod', () => {
  const ensemble = listByName('zk-0.zok', 'zk-1.zok', 'zk-2.zok');
  const zk = startSidecar({ ensemble, service: { from: 'option', name: 'zok' } });
  for (let nowMs = 0; nowMs <= 20 * MINUTE; nowMs += 5_000) {
    const names = new Map([['zk-0.zok', unpublished(nowMs, 0)]]);
    const report = zk.scan(nowMs, ALONE, { names, podAddresses: [A] });
    assert.deepEqual([report.ready, report.bootstrap], [false, false]);
    assert.ok(!listCodes(report).includes('bootstrap-unpublished'));
  }
});

test('the configured name is used if the pod cannot determine its DNS name, as on the host network', () => {
  const zk = startSidecar({ identity: { kind: 'unknown' } });
  assert.equal(zk.scan(31_000, ALONE, withOwnDnsAnswer(unpublished(31_000, 0))).bootstrap, true);
});

test('the bootstrap rule stays active after DNS publishes the name', () => {
  const zk = startSidecar();
  assert.equal(zk.scan(30_000, ALONE, withOwnDnsAnswer(unpublished(30_000, 0))).ready, true);
  for (let nowMs = 31_000; nowMs < 10 * MINUTE; nowMs += 5_000) {
    const report = zk.scan(nowMs, ALONE, withOwnDnsAnswer(published(nowMs, A)));
    assert.deepEqual([report.ready, report.bootstrap, report.verdict], [true, true, 'broken']);
    assert.equal(getFinding(report, 'bootstrap-unpublished').certainty, 'confirmed');
  }
});

test('the bootstrap rule ends permanently after ten minutes', () => {
  const zk = startSidecar();
  assert.equal(zk.scan(30_000, ALONE, withOwnDnsAnswer(unpublished(30_000, 0))).ready, true);
  assert.equal(
    zk.scan(30_000 + 10 * MINUTE - 1, ALONE, withOwnDnsAnswer(published(30_000, A))).ready,
    true,
  );
  for (let nowMs = 30_000 + 10 * MINUTE; nowMs < 60 * MINUTE; nowMs += 10_000) {
    assert.equal(zk.scan(nowMs, ALONE, withOwnDnsAnswer(unpublished(nowMs, 30_000))).ready, false);
  }
});

test('a server that restarts during bootstrap is not ready while its ports are closed', () => {
  const zk = startSidecar();
  assert.equal(zk.scan(30_000, ALONE, withOwnDnsAnswer(unpublished(30_000, 0))).ready, true);
  assert.equal(zk.scan(31_000, [], withOwnDnsAnswer(published(31_000, A))).ready, false);
  assert.equal(zk.scan(32_000, ALONE, withOwnDnsAnswer(published(31_000, A))).ready, true);
});

test('a server that is not serving yet stays ready during bootstrap so that its peers can find it', () => {
  const zk = startSidecar();
  zk.scan(30_000, ALONE, withOwnDnsAnswer(unpublished(30_000, 0)));
  for (let nowMs = 31_000; nowMs < 45_000; nowMs += 1_000) {
    const queryResults = srvr({ kind: 'not-serving' }, nowMs);
    assert.equal(
      zk.scan(nowMs, LEARNER, { ...withOwnDnsAnswer(published(31_000, A)), queryResults }).ready,
      true,
    );
  }
});

for (const isOn of [false, true]) {
  test(`a sidecar that restarts during a network partition ${isOn ? 'reports ready for at most ten minutes with the bootstrap rule' : 'never reports ready without the bootstrap rule'}`, () => {
    const before = startSidecar({ bootstrap: isOn });
    for (let nowMs = 0; nowMs <= 20_000; nowMs += 1_000) {
      before.scan(nowMs, LEARNER, withOwnDnsAnswer(published(nowMs, A)));
    }
    assert.equal(before.last().report.ready, true);
    // A network partition makes the member unready, so DNS removes its name. The sidecar then
    // restarts.
    const after = startSidecar({ bootstrap: isOn });
    let readyMs = 0;
    for (let nowMs = 21_000; nowMs < 15 * MINUTE; nowMs += 1_000) {
      const { ready, verdict } = after.scan(
        nowMs,
        ALONE,
        withOwnDnsAnswer(unpublished(nowMs, 21_000)),
      );
      assert.notEqual(verdict, 'healthy');
      if (ready) readyMs += 1_000;
    }
    assert.ok(readyMs <= (isOn ? 10 * MINUTE : 0), `${readyMs} ms`);
    assert.equal(readyMs > 0, isOn);
  });
}

test('the finding explains that the bootstrap rule does not apply if short host names keep the election port closed', () => {
  const clientOnly = ALONE.slice(0, 1);
  const zk = startSidecar();
  const report = zk.scan(60_000, clientOnly, withOwnDnsAnswer(unpublished(60_000, 0)));
  assert.equal(report.ready, false);
  const { certainty, remedy } = getFinding(report, 'bootstrap-unpublished');
  assert.equal(certainty, 'suspected');
  assert.match(remedy, /Nothing listens on port 3888/);
  assert.match(remedy, /zk-0\.zk\.data\.svc\.cluster\.local/);
  assert.match(remedy, /quorumListenOnAllIPs=true/);
});

test('the member is broken and the finding names the Service if serviceName refers to a missing Service', () => {
  const zk = startSidecar();
  const report = zk.scan(30_000, ALONE, withOwnDnsAnswer(unpublished(30_000, 0)));
  assert.equal(report.verdict, 'broken');
  const { cause, remedy } = getFinding(report, 'bootstrap-unpublished');
  assert.match(cause, /serviceName is zk\b/);
  assert.match(remedy, /kubectl get service/);
});

/** One pod of an OrderedReady StatefulSet whose readiness depends on the quorum. */
interface Pod {
  readonly zk: ScanSequence;
  readonly ordinal: number;
  /** The result of the kubelet's latest readinessProbe. */
  ready: boolean;
  readySinceMs: number;
  reports: boolean[];
}

const KUBELET_MS = 3_000;

/**
 * Simulates a StatefulSet that creates its pods in order, with DNS publishing only the ready pods.
 */
function simulateOrderedReady(minReadyMs: number, untilMs: number): readonly Pod[] {
  const pods: Pod[] = [];
  const answers = new Map<string, DnsAnswer>();
  let leader: number | null = null;
  for (let nowMs = 0; nowMs <= untilMs; nowMs += 1_000) {
    const last = pods.at(-1);
    const isAvailable = last?.ready === true && nowMs - last.readySinceMs >= minReadyMs;
    if (pods.length < 3 && (last === undefined || isAvailable)) {
      const ordinal = pods.length;
      const identity = { ...IDENTITY, pod: `zk-${ordinal}` };
      const zk = startSidecar({ podName: `zk-${ordinal}`, identity });
      pods.push({ zk, ordinal, ready: false, readySinceMs: 0, reports: [] });
    }
    // The first two ready pods elect the newer one as the leader. Later pods become followers.
    const findable = pods.filter(({ ready }) => ready);
    if (findable.length >= 2) leader ??= findable.at(-1)?.ordinal ?? null;
    for (const pod of pods) {
      for (const { ordinal, ready } of pods) {
        const name = `zk-${ordinal}.zk`;
        const before = answers.get(name);
        if (nowMs % 3_000 !== 0 && before !== undefined) continue;
        const sinceMs = before?.kind === 'unpublished' ? before.sinceMs : nowMs;
        const address = ADDRESSES[ordinal] ?? '';
        answers.set(name, ready ? published(nowMs, address) : unpublished(nowMs, sinceMs));
      }
      const podAddresses = [ADDRESSES[pod.ordinal] ?? ''];
      const seen = { names: new Map(answers), podAddresses };
      const report = pod.zk.scan(
        nowMs,
        createMemberSockets(pod.ordinal, leader, pods.length),
        seen,
      );
      pod.reports.push(report.ready);
      if (nowMs % KUBELET_MS === 0 && pod.ready !== report.ready) {
        pod.ready = report.ready;
        pod.readySinceMs = nowMs;
      }
    }
  }
  return pods;
}

function createMemberSockets(
  ordinal: number,
  leader: number | null,
  count: number,
): readonly Socket[] {
  const address = ADDRESSES[ordinal] ?? '';
  if (leader === null) return member(address, 'other');
  if (ordinal !== leader) {
    return [...member(address, 'other'), row(`${address}:40000`, `${ADDRESSES[leader]}:2888`)];
  }
  const others = ADDRESSES.slice(0, count).filter((other) => other !== address);
  return [
    ...member(address, 'leader'),
    ...others.map((other) => row(`${address}:2888`, `${other}:40000`)),
  ];
}

for (const minReadySeconds of [0, 20, 60]) {
  test(`an OrderedReady StatefulSet bootstraps without readiness flapping if minReadySeconds is ${minReadySeconds}`, () => {
    const pods = simulateOrderedReady(minReadySeconds * 1_000, 5 * MINUTE);
    assert.equal(pods.length, 3);
    for (const { zk, reports, ordinal } of pods) {
      const flaps = reports.filter((ready, at) => !ready && reports[at - 1] === true).length;
      assert.equal(flaps, 0, `zk-${ordinal}`);
      const { report } = zk.last();
      assert.deepEqual([report.ready, report.bootstrap, report.inQuorum], [true, false, true]);
    }
  });
}
