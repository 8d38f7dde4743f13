// Build d385f92e saved most of these folders on a real Kubernetes node.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import {
  createDiagnosedProblem,
  evaluateMemberQuorumState,
} from '../../../../src/cli/diagnose/analyze/evaluate-member.ts';
import { putFailingMemberFirst } from '../../../../src/cli/diagnose/analyze/verify-causes.ts';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { loadCollectedData } from '../../../../src/cli/diagnose/collect/folder.ts';
import { analyzeCollectedData } from '../../../../src/cli/diagnose/inspect.ts';
import { describeRolloutMembers } from '../../../../src/cli/rollout/member-status.ts';
import {
  EMPTY_ROLLOUT_MEMORY,
  needsAnotherComparison,
  rememberInspection,
} from '../../../../src/cli/rollout/memory.ts';
import { ZOOKEEPER_LOG_RULES } from '../../../../src/systems/zookeeper/logs.ts';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  pod as createPod,
  createTempFolder,
  diagnoseAsJson,
  loadCapturedCluster,
} from '../fake-cluster.ts';
import { NO_OVERRIDES } from './saved-diagnosis.ts';

async function analyzeSaved(t: TestContext, name: string, edit = (pod: CollectedPod) => pod) {
  const folder = createTempFolder(t);
  execFileSync('tar', [
    '-xzf',
    join(import.meta.dirname, `../../../fixtures/saved/${name}.tar.gz`),
    '-C',
    folder,
  ]);
  const saved = await loadCollectedData(folder);
  // Without the history of changes, only the verified causes decide the result.
  const collection = { ...saved, changes: undefined, pods: saved.pods.map(edit) };
  const located = {
    set: null,
    pods: [],
    names: [],
    surplus: [],
    configMaps: [],
    namespace: null,
    size: saved.size,
    gaps: [],
  };
  return { located, collection, ...analyzeCollectedData(collection, NO_OVERRIDES) };
}

for (const [name, expected, wrong] of [
  [
    'swapped-ports-configmap',
    /ports of zk-0 are swapped.*zk-1 and zk-2 will change/,
    /closed on zk-2/,
  ],
  ['swapped-ports', /ports of zk-2 seem to be swapped$/, /is the leader but|names-of-no-pod/],
  [
    'observer-same-service',
    /seem to be in the quorum.*run diagnose again$/,
    /server-unresponsive|names-of-no-pod/,
  ],
  ['observer-set-own', /zk-0, zk-1 and zk-2 are not among the inspected pods; select/, /critical/],
  ['socks-proxy', /zk-2/, /quorumListenOnAllIPs/],
  ['different-server-list', /list of zk-2 differs/, /restart only|members-unresolved/],
] as const) {
  test(`the diagnosis of ${name} claims only what the facts support`, async (t) => {
    const { diagnosis } = await analyzeSaved(t, name);
    assert.match(diagnosis.summary, expected);
    assert.doesNotMatch(JSON.stringify(diagnosis.causes), wrong);
  });
}

for (const { readMs, health, serving } of [
  { readMs: 5_000, health: 'unknown', serving: null },
  { readMs: 300, health: 'not-healthy', serving: false },
]) {
  test(`a status timeout gives the result ${health} if kubectl exec takes ${readMs} ms`, async (t) => {
    const inspection = await analyzeSaved(t, 'observer-same-service', (pod) => {
      const readAt = (startMs: number) => ({ ...pod.reads[0], startMs, endMs: startMs + readMs });
      return { ...pod, reads: [readAt(0), readAt(8_000)] };
    });
    assert.equal(inspection.diagnosis.health, health);
    const memory = rememberInspection(EMPTY_ROLLOUT_MEMORY, inspection, 0);
    for (const risks of [[], ['status-unreadable']] as const) {
      const leader = describeRolloutMembers(inspection, memory, { acceptedRisks: risks })
        .members[2];
      assert.deepEqual([leader?.vote, leader?.isAbsenceConfirmed], ['guessed', false]);
      assert.equal(leader?.serving, serving);
    }
  });
}

test('a rollout sees which members would change their ports after a swap', async (t) => {
  const inspection = await analyzeSaved(t, 'swapped-ports-configmap');
  const memory = rememberInspection(EMPTY_ROLLOUT_MEMORY, inspection, 0);
  assert.deepEqual(
    describeRolloutMembers(inspection, memory, { acceptedRisks: [] }).members.map((one) => [
      one.vote,
      one.hasOtherPeerPorts,
    ]),
    [
      ['none', false],
      ['confirmed', true],
      ['confirmed', true],
    ],
  );
});

function addLoggedError(pod: CollectedPod, code: string): CollectedPod {
  const signature = ZOOKEEPER_LOG_RULES.signatures.find((one) => one.code === code);
  assert.ok(signature);
  return { ...pod, log: pod.log && { ...pod.log, match: { signature, lines: ['error'] } } };
}

test('a logged startup error is no cause if the server answers', async (t) => {
  const { diagnosis } = await analyzeSaved(t, 'socks-proxy', (pod) =>
    addLoggedError(pod, 'invalid-configuration'),
  );
  assert.equal(diagnosis.causes[0]?.code, 'no-quorum');
});

test('a suspected cause does not advise moving files', async (t) => {
  const unread = { kind: 'failed', why: 'forbidden', reason: 'forbidden' } as const;
  const { diagnosis } = await analyzeSaved(t, 'socks-proxy', (pod) => ({
    ...addLoggedError(pod, 'corrupt-snapshot'),
    server: null,
    reads: [unread, unread],
  }));
  assert.match(
    diagnosis.causes[0]?.remedy ?? '',
    /^This cause is not confirmed, so restart no member.*explain corrupt-snapshot/,
  );
});

test('a serving member comes first only with a cause of its own', async (t) => {
  const { parsed } = await analyzeSaved(t, 'socks-proxy');
  const members = parsed.members.map((one) => evaluateMemberQuorumState(one, parsed.settings));
  const create = (code: string, name: string) =>
    createDiagnosedProblem({
      code,
      members: [name],
      headline: '',
      summary: '',
      cause: '',
      steps: [],
      evidence: [],
    });
  const findFirst = (code: string) =>
    putFailingMemberFirst([create(code, 'zk-0'), create('no-quorum', 'zk-2')], members)[0]?.code;
  assert.equal(findFirst('peer-port-closed'), 'no-quorum');
  assert.equal(findFirst('data-diverged'), 'data-diverged');
});

for (const [text, isReported] of [
  ['s/2888:3888/3888:2888/', false],
  ['observer-0.zookeeper-headless:2888', false],
  ['observer-1.zookeeper-headless:2888', true],
] as const) {
  test(`${text} is ${isReported ? '' : 'not '}reported as the name of no pod`, async () => {
    const cluster = loadCapturedCluster('none-basic', 'healthy', 'healthy');
    const spec = { containers: [{ name: 'zookeeper', image: 'zookeeper:3.9', args: [text] }] };
    const pods = ADDRESSES.slice(0, 3).map((address, at) =>
      createPod(`zookeeper-${at}`, address, { spec }),
    );
    const endpointslices = [
      {
        kind: 'EndpointSlice',
        metadata: { name: 'peers', labels: { 'kubernetes.io/service-name': 'zookeeper-headless' } },
        endpoints: [{ addresses: ['10.96.9.9'], hostname: 'observer-0' }],
      },
    ];
    const { codes } = await diagnoseAsJson({
      ...cluster,
      objects: { ...cluster.objects, pods, endpointslices },
    });
    assert.equal(codes.includes('names-of-no-pod'), isReported);
  });
}

test('a rollout forgets an unconfirmed difference only once the data has been equal', async (t) => {
  const inspection = await analyzeSaved(t, 'swapped-ports-configmap');
  for (const [between, expected] of [
    ['equal', 1],
    ['not-comparable', 2],
  ] as const) {
    let memory = EMPTY_ROLLOUT_MEMORY;
    for (const kind of ['pending', between, 'pending'] as const)
      memory = rememberInspection(memory, { ...inspection, data: { kind } }, 0);
    assert.equal(memory.dataDifferences, expected);
  }
});

test('a rollout repeats a comparison that writes interrupt twice, and then only after one has succeeded', async (t) => {
  const saved = await analyzeSaved(t, 'swapped-ports-configmap');
  const inspect = (kind: 'equal' | 'not-comparable', positions: readonly string[]) => {
    const members = saved.parsed.members.map((member, index) => {
      const position = positions[index];
      const commits = { position, entries: 5, pending: 0 };
      return {
        ...member,
        server: position ? { state: 'serving', role: 'follower', commits } : null,
      };
    });
    return { ...saved, data: { kind }, parsed: { ...saved.parsed, members } } as typeof saved;
  };
  const busy = inspect('not-comparable', ['0x1', '0x2', '0x2']);
  const idle = inspect('equal', ['0x2', '0x2', '0x2']);
  const unread = inspect('not-comparable', []);
  let memory = EMPTY_ROLLOUT_MEMORY;
  const repeats = [unread, busy, busy, busy, busy, idle, busy].map((inspection) => {
    memory = rememberInspection(memory, inspection, 0);
    return needsAnotherComparison(memory);
  });
  assert.deepEqual(repeats, [false, true, true, false, false, false, true]);
});
