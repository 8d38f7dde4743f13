import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findMissingPodBlockedByReadiness,
  INITIAL_MISSING_POD_STATE,
  type MissingPodInput,
} from '../../../../src/agent/quorum/readiness/missing-pod.ts';
import type { DnsAnswer, PodIdentity } from '../../../../src/common/model/names.ts';
import type { PodManagementPolicy } from '../../../../src/common/model/settings.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { member, row } from '../../connections/rows.ts';
import { published, unpublished } from '../observation.ts';
import { listByName, type ScanSequence, startScans } from '../scans.ts';

const MINUTE = 60_000;

type PodState = 'missing' | 'silent' | 'looking' | 'serving' | 'observer';

/** Applies the rule to a member whose missing siblings have been missing since time 0. */
function findAt(nowMs: number, everInQuorum: boolean, ...states: readonly PodState[]) {
  const siblings = states.map((state, index) => ({
    name: `zk-${index + 1}`,
    isVoter: state !== 'observer',
    dns: state === 'missing' ? { ...unpublished(nowMs, 0), deniedSinceMs: 0 } : null,
    isReachable: false,
    inQuorum: state === 'looking' || state === 'serving' ? state === 'serving' : null,
  }));
  const voters = siblings.filter(({ isVoter }) => isVoter).length + 1;
  const majority = Math.floor(voters / 2) + 1;
  return findMissingPodBlockedByReadiness(
    { name: 'zk-0', siblings, majority, everInQuorum, nowMs },
    INITIAL_MISSING_POD_STATE,
  );
}

test('the rule has no timeout if the existing voters cannot form a quorum', () => {
  assert.equal(findAt(60 * MINUTE, true, 'missing', 'missing'), 'zk-1');
  assert.equal(findAt(60 * MINUTE, true, 'observer', 'missing', 'missing'), 'zk-2');
});

test('the rule has no timeout during a first start', () => {
  assert.equal(findAt(60 * MINUTE, false, 'silent', 'missing'), 'zk-2');
  assert.equal(findAt(60 * MINUTE, false, 'looking', 'looking', 'looking', 'missing'), 'zk-4');
});

test('the rule ends after five minutes for a member that lost its quorum', () => {
  assert.equal(findAt(5 * MINUTE - 1, true, 'silent', 'silent', 'missing', 'missing'), 'zk-3');
  assert.equal(findAt(5 * MINUTE, true, 'silent', 'silent', 'missing', 'missing'), null);
});

test('the rule ends after two minutes if the other members can form a quorum', () => {
  assert.equal(findAt(2 * MINUTE - 1, true, 'silent', 'silent', 'silent', 'missing'), 'zk-4');
  assert.equal(findAt(2 * MINUTE, true, 'silent', 'silent', 'silent', 'missing'), null);
});

test('a new pod must join the quorum that the other members have', () => {
  assert.equal(findAt(MINUTE, false, 'serving', 'serving', 'serving', 'missing'), null);
});

test('the rule does not apply if no pod is missing', () => {
  assert.equal(findAt(MINUTE, false, 'silent', 'silent'), null);
  assert.equal(findAt(MINUTE, false), null);
});

test('only the pods below a missing ordinal are ready, because the controller waits for no other', () => {
  const dns = { ...unpublished(MINUTE, 0), deniedSinceMs: 0 };
  const findFor = (name: string, ...missing: string[]) =>
    findMissingPodBlockedByReadiness(
      {
        name,
        siblings: missing.map((one) => ({
          name: one,
          isVoter: true,
          dns,
          isReachable: false,
          inQuorum: null,
        })),
        majority: 2,
        everInQuorum: true,
        nowMs: MINUTE,
      },
      INITIAL_MISSING_POD_STATE,
    );
  assert.equal(findFor('zk-2', 'zk-0', 'zk-1'), null);
  assert.equal(findFor('zk-1', 'zk-0', 'zk-2'), 'zk-2');
  assert.equal(findFor('zk-9.zk', 'zk-8.zk', 'zk-10.zk'), 'zk-10.zk');
});

test('a member that a lost shard has stopped waits for a missing pod that it had ignored', () => {
  const nowMs = 60 * MINUTE;
  const peer = { name: 'db-1', isVoter: true, dns: null, isReachable: true, inQuorum: false };
  const dns = { ...unpublished(nowMs, 0), deniedSinceMs: 0 };
  const siblings = [peer, { ...peer, name: 'db-2', dns, isReachable: false, inQuorum: null }];
  const find = (changes: Partial<MissingPodInput>) =>
    findMissingPodBlockedByReadiness(
      {
        name: 'db-0',
        siblings,
        majority: 2,
        lacksShardPod: true,
        everInQuorum: true,
        nowMs,
        ...changes,
      },
      { readySinceMs: null, ignoredPods: ['db-2'] },
    );
  assert.equal(find({}), 'db-2');
  assert.equal(find({ lacksShardPod: false }), null);
  assert.equal(find({ name: 'db-3' }), null);
  assert.equal(find({ podManagementPolicy: 'Parallel' }), null);
  assert.equal(find({ siblings: [peer, { ...peer, name: 'db-2', isReachable: false }] }), null);
});

const IDENTITY: PodIdentity = {
  kind: 'known',
  pod: 'zk-0',
  service: 'zk',
  namespace: 'data',
  domain: 'cluster.local',
};
const ADDRESSES = ['10.0.0.1', '10.0.0.2', '10.0.0.3'] as const;
const LOOKING = member(ADDRESSES[0], 'other');
const LEARNER = [...LOOKING, row(`${ADDRESSES[0]}:40000`, `${ADDRESSES[1]}:2888`)];

function startProbe(bootstrap = false, podManagementPolicy?: PodManagementPolicy): ScanSequence {
  return startScans({
    ensemble: listByName('zk-0.zk', 'zk-1.zk', 'zk-2.zk'),
    podName: 'zk-0',
    identity: IDENTITY,
    bootstrap,
    ...(podManagementPolicy && { podManagementPolicy }),
  });
}

/** The DNS result for a pod. The object form means NXDOMAIN since the given time. */
type DnsState = 'published' | 'unpublished' | { readonly deniedSinceMs: number };

function buildAnswers(nowMs: number, states: readonly DnsState[]): ReadonlyMap<string, DnsAnswer> {
  return new Map(
    states.map((one, at) => {
      const answer =
        one === 'published'
          ? published(nowMs, ADDRESSES[at] ?? '')
          : { ...unpublished(nowMs, 0), ...(typeof one === 'string' ? {} : one) };
      return [`zk-${at}.zk`, answer];
    }),
  );
}

function scan(
  zk: ScanSequence,
  nowMs: number,
  rows: readonly Socket[],
  ...states: readonly DnsState[]
) {
  return zk.scan(nowMs, rows, { names: buildAnswers(nowMs, states), podAddresses: [ADDRESSES[0]] });
}

const NXDOMAIN = { deniedSinceMs: 0 };

test('the first pod of a StatefulSet is ready until the second exists, and reports the missing pod', () => {
  const zk = startProbe();
  assert.equal(scan(zk, 0, LOOKING, 'published', NXDOMAIN, NXDOMAIN).ready, false);
  const { ready, bootstrap, verdict, readiness } = scan(
    zk,
    3_000,
    LOOKING,
    'published',
    NXDOMAIN,
    NXDOMAIN,
  );
  assert.deepEqual([ready, bootstrap, verdict], [true, true, 'broken']);
  assert.equal(readiness.by, 'missing-pod');
  assert.match(readiness.reason, /zk-1\.zk/);
  assert.equal(scan(zk, 6_000, LOOKING, 'published', 'published', NXDOMAIN).ready, true);
  assert.equal(scan(zk, 9_000, LOOKING, 'published', 'published', 'published').ready, false);
});

test('readiness has no gap while the first quorum settles', () => {
  const zk = startProbe();
  for (let nowMs = 0; nowMs < 60_000; nowMs += 1_000) {
    const rows = nowMs < 20_000 ? LOOKING : LEARNER;
    const { ready } = scan(zk, nowMs, rows, 'published', 'published', NXDOMAIN);
    assert.equal(ready, nowMs >= 2_000, `at ${nowMs} ms`);
  }
  const { readiness, verdict } = zk.last().report;
  assert.deepEqual([readiness.by, verdict], ['settled', 'healthy']);
});

test('a pod that a scale-down removed does not make a member ready without a quorum', () => {
  const zk = startProbe();
  for (let nowMs = 0; nowMs < 60_000; nowMs += 1_000) {
    scan(
      zk,
      nowMs,
      LEARNER,
      'published',
      'published',
      nowMs < 58_000 ? 'published' : 'unpublished',
    );
  }
  const removed = { deniedSinceMs: 60_000 };
  assert.equal(scan(zk, 70_000, LOOKING, 'published', 'published', removed).ready, false);
  // The rule applies again if the pod comes back and is then deleted.
  scan(zk, 71_000, LOOKING, 'published', 'published', 'published');
  assert.equal(scan(zk, 80_000, LOOKING, 'published', 'published', removed).ready, true);
});

const NOT_MISSING: readonly (readonly [string, readonly DnsState[]])[] = [
  [
    'DNS has no address for it but did not return NXDOMAIN',
    ['published', 'unpublished', 'unpublished'],
  ],
  ["DNS does not know this pod's own name either", [NXDOMAIN, NXDOMAIN, NXDOMAIN]],
  ['DNS returned NXDOMAIN only once', ['published', { deniedSinceMs: 59_000 }, 'published']],
];

for (const [what, states] of NOT_MISSING) {
  test(`a pod does not count as missing if ${what}`, () => {
    assert.equal(scan(startProbe(), 60_000, LOOKING, ...states).ready, false);
  });
}

test('an NXDOMAIN response expires after ten seconds', () => {
  const zk = startProbe();
  const names = buildAnswers(3_000, ['published', NXDOMAIN, NXDOMAIN]);
  const seen = { names, podAddresses: [ADDRESSES[0]] };
  assert.equal(zk.scan(13_000, LOOKING, seen).ready, true);
  assert.equal(zk.scan(13_001, LOOKING, seen).ready, false);
});

test('the rule does not apply if the peer ports are closed', () => {
  const [client] = LOOKING;
  assert.equal(scan(startProbe(), 60_000, [], 'published', NXDOMAIN, NXDOMAIN).ready, false);
  assert.equal(
    scan(startProbe(), 60_000, client ? [client] : [], 'published', NXDOMAIN, NXDOMAIN).ready,
    false,
  );
});

test('the rule does not apply if the bootstrap rule is enabled', () => {
  assert.equal(
    scan(startProbe(true), 60_000, LOOKING, 'published', NXDOMAIN, NXDOMAIN).ready,
    false,
  );
});

for (const [podManagementPolicy, expected] of [
  ['Parallel', { ready: false, verdict: 'broken' }],
  ['OrderedReady', { ready: true, verdict: 'broken' }],
] as const) {
  test(`the last of three pods is ${expected.ready ? 'ready' : 'unready'} with ${podManagementPolicy}`, () => {
    const probe = startProbe(false, podManagementPolicy);
    const gone = { deniedSinceMs: 0 };
    const names = buildAnswers(MINUTE, ['published', gone, gone]);
    const { ready, verdict } = probe.scan(MINUTE, LOOKING, { names });
    assert.deepEqual({ ready, verdict }, expected);
  });
}
