// Release 0.7.0 saved these incidents on Bitnami's charts, with sidecars installed.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isChange } from '../../../../src/cli/diagnose/analyze/change-ranking.ts';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { EMPTY_POD_DETAILS } from '../../../../src/cli/diagnose/collect/pod-details.ts';
import { formatDiagnosis } from '../../../../src/cli/diagnose/format.ts';
import type { ServerStatus } from '../../../../src/common/model/server-status.ts';
import { formatFindingRemedy } from '../../../../src/common/problems/finding-remedies.ts';
import { diagnoseSaved } from './saved-diagnosis.ts';

const FORMAT = { colour: false, width: 2_000 };
const CHANGING_COMMAND =
  /kubectl (?:scale|patch|delete|rollout|apply|label|edit)(?= \S*(?:\/|undo|pod|service|-f))/g;

for (const [name, code, screen, commands] of [
  ['quota-after-upgrade', 'pod-creation-failed', /^.*cannot be created\n/, []],
  ['redis-memory-full-no-login', 'server-rejects-work', /^r-redis-node-2 .* primary$/m, []],
  ['redis-only-our-policies-restarted', 'split-brain', /do +1\. Stop all clients and back up/, []],
  [
    'redis-password-changed',
    'revision-changed',
    /restore the previous password/,
    ['patch', 'rollout', 'patch'],
  ],
  ['redis-scaled-to-one', 'scaled-below-voters', /No quorum.*--replicas=3 -n cache/s, ['scale']],
  ['replica-count-forgotten', 'standalone-mode', /^.*accepts writes alone/, []],
  ['scaled-beyond-the-list', 'scaled-beyond-voters', /--replicas=3 -n shop/, ['scale']],
  ['scaled-to-one-after-install', 'scaled-below-voters', /--replicas=3 -n shop/, ['scale']],
  ['two-frozen-after-upgrade', 'hung', /^.*zk-0 and zk-1 are hung\n/, ['delete']],
] as const) {
  test(`the incident ${name} has one plan, which is that of ${code}`, async (t) => {
    const diagnosis = await diagnoseSaved(t, name);
    const text = formatDiagnosis(diagnosis, FORMAT);
    assert.deepEqual([diagnosis.health, diagnosis.causes[0]?.code], ['not-healthy', code]);
    assert.match(text, screen);
    assert.deepEqual(
      [...(text.match(CHANGING_COMMAND) ?? [])],
      commands.map((verb) => `kubectl ${verb}`),
    );
  });
}

for (const [source, edit] of Object.entries({
  'the log': (pod) => pod,
  'a sidecar': (pod) => ({ ...pod, log: null }),
  'only the status': (pod) => ({ ...pod, log: null, report: null, sidecarFindings: [] }),
} satisfies Record<string, (pod: CollectedPod) => CollectedPod>)) {
  test(`no repair precedes the backup if ${source} shows a member that writes alone`, async (t) => {
    const [first, ...others] = (await diagnoseSaved(t, 'replica-count-forgotten', edit)).causes;
    assert.match(first?.remedy ?? '', /back up/i);
    assert.ok(others.some(({ code }) => code === 'scaled-below-voters'));
    for (const { remedy, commands } of others)
      assert.deepEqual([remedy.startsWith('Resolve '), commands], [true, undefined]);
  });
}

test('the plan for a master without its peers has the backup and then the repair', async (t) => {
  const code = 'accepts-writes-alone';
  const finding = {
    code,
    severity: 'critical',
    certainty: 'confirmed',
    summary: '',
    cause: '',
    remedy: formatFindingRemedy(code),
    evidence: [],
  } as const;
  const { causes, summary } = await diagnoseSaved(t, 'redis-scaled-to-one', (pod) => ({
    ...pod,
    sidecarFindings: [finding],
  }));
  assert.match(summary, /^No quorum/);
  assert.match(causes[0]?.remedy ?? '', /back up.*Scale the StatefulSet back to 3/);
  assert.deepEqual(
    causes.flatMap((cause) => (cause.commands ? cause.code : [])),
    [code],
  );
});

/** Removes the quota's events, so that only the timing is left. */
function hideCause(lastHealthyFrom: string | null) {
  return (pod: CollectedPod): CollectedPod => ({
    ...pod,
    details: pod.details && { ...pod.details, events: [] },
    sidecarState: { lastHealthyFrom },
  });
}

/** A ready pod would only be waiting for the two that are missing. */
function failWithoutCause(lastHealthyFrom: string | null) {
  return (pod: CollectedPod): CollectedPod => ({
    ...hideCause(lastHealthyFrom)(pod),
    facts: { ...pod.facts, ready: pod.facts.phase === 'Absent' ? null : false },
  });
}

test('a change that only the timing links to the failure is named without a command', async (t) => {
  const { causes, summary } = await diagnoseSaved(t, 'quota-after-upgrade', failWithoutCause(null));
  assert.match(summary, /new revision/);
  assert.deepEqual(
    causes.filter(isChange).map(({ severity, commands }) => [severity, commands]),
    [['warning', undefined]],
  );
});

test('a change with which the members have worked is no cause', async (t) => {
  const { causes } = await diagnoseSaved(
    t,
    'quota-after-upgrade',
    failWithoutCause('2026-12-31T10:09:30Z'),
  );
  assert.deepEqual(causes.filter(isChange), []);
});

test('a recent revision and ConfigMap are only notes beside an observed fault', async (t) => {
  const { causes, summary } = await diagnoseSaved(
    t,
    'two-frozen-after-upgrade',
    hideCause(null),
    (history) => ({
      ...history,
      configMaps: [
        { name: 'config', ageMs: 1_200_000, owner: null, pods: ['zk-0', 'zk-1', 'zk-2'] },
      ],
    }),
  );
  assert.deepEqual(
    causes.filter(isChange).map(({ severity, commands }) => [severity, commands]),
    Array(2).fill(['info', undefined]),
  );
  assert.doesNotMatch(summary, /revision|ConfigMap/);
});

test("an operator's replicas are changed in its resource", async (t) => {
  const { causes } = await diagnoseSaved(
    t,
    'scaled-to-one-after-install',
    undefined,
    (history) => ({
      ...history,
      set: history.set && {
        ...history.set,
        owner: { kind: 'operator', name: 'ZookeeperCluster/zk' },
      },
    }),
  );
  assert.match(causes[0]?.remedy ?? '', /in ZookeeperCluster\/zk/);
  assert.equal(causes[0]?.commands, undefined);
});

test("a sidecar's larger list is outdated if the server misses no voter", async (t) => {
  const { causes } = await diagnoseSaved(t, 'redis-scaled-to-one', (pod) => ({
    ...pod,
    report: pod.report && { ...pod.report, fault: undefined },
    sidecarFindings: [],
  }));
  assert.equal(causes[0]?.code, 'policy-outdated');
});

test('an added pod is not scaled away if its configuration lists it', async (t) => {
  const added = { hosts: ['zk-3'], voter: true, self: false };
  const { causes } = await diagnoseSaved(t, 'scaled-beyond-the-list', (pod) => ({
    ...pod,
    configuredMembers: [...(pod.configuredMembers ?? []), added],
  }));
  assert.equal(causes[0]?.code, 'myid-not-in-server-list');
});

/** Changes the status of every server that has answered. */
function editStatus(edit: (status: ServerStatus) => Partial<ServerStatus>) {
  return (pod: CollectedPod): CollectedPod => ({
    ...pod,
    server: pod.server && {
      ...pod.server,
      status: { ...pod.server.status, ...edit(pod.server.status) },
    },
  });
}

test('an added pod is not scaled away if it may vote under another name', async (t) => {
  const aliases = ['a.example', 'b.example'].map((host) => ({
    hosts: [host],
    voter: true,
    self: false,
  }));
  const { causes } = await diagnoseSaved(
    t,
    'scaled-beyond-the-list',
    editStatus(({ members }) => ({ members: members && [...members, ...aliases] })),
  );
  assert.ok(causes.every(({ code }) => code !== 'scaled-beyond-voters'));
});

test('a list that the servers maintain proves a scale-up only together with the configuration', async (t) => {
  const makeDynamic = editStatus(() => ({ isMemberListDynamic: true }));
  const configured = await diagnoseSaved(t, 'scaled-beyond-the-list', makeDynamic);
  assert.equal(configured.causes[0]?.code, 'scaled-beyond-voters');
  const { causes } = await diagnoseSaved(t, 'scaled-beyond-the-list', (pod) => ({
    ...makeDynamic(pod),
    configuredMembers: null,
  }));
  assert.equal(causes[0]?.code, 'myid-not-in-server-list');
});

for (const [situation, problem, knownVoters, isAlone] of [
  ['has lost its peers', 'has no synced replica', 3, true],
  ['still has a synced replica', null, 3, false],
  ['has never had a peer', 'has no synced replica', undefined, false],
] as const) {
  test(`without a sidecar, a master that ${situation} is ${isAlone ? '' : 'not '}backed up first`, async (t) => {
    const stopped = {
      kind: 'failed',
      why: 'not-running',
      reason: 'the container is not running',
    } as const;
    const edit = editStatus(({ failover }) => ({
      replication: { role: 'primary', group: 'mymaster', problem },
      failover: failover && { ...failover, knownVoters },
    }));
    const { causes } = await diagnoseSaved(t, 'two-masters', (pod) =>
      pod.facts.name === 'db-2'
        ? edit(pod)
        : { ...pod, server: null, details: EMPTY_POD_DETAILS, reads: [stopped, stopped] },
    );
    assert.equal(causes[0]?.code === 'accepts-writes-alone', isAlone);
    if (isAlone) assert.match(causes[0]?.remedy ?? '', /back up.*Continue only after the backup/);
  });
}

test('an inferred outage of a member precedes a warning about the same member', async (t) => {
  const report = (code: 'stale-peer-address' | 'isolated', severity: 'warning' | 'critical') =>
    ({
      code,
      severity,
      certainty: severity === 'warning' ? 'confirmed' : 'suspected',
      summary: '',
      cause: '',
      remedy: 'Check the network.',
      evidence: [],
    }) as const;
  const { causes } = await diagnoseSaved(t, 'istio-healthy-readme-install', (pod) => ({
    ...pod,
    ...(pod.server?.status.role === 'leader' && {
      report: pod.report && { ...pod.report, verdict: 'broken' },
      sidecarFindings: [report('stale-peer-address', 'warning'), report('isolated', 'critical')],
    }),
  }));
  assert.deepEqual(
    causes.slice(0, 2).map(({ code }) => code),
    ['isolated', 'stale-peer-address'],
  );
});
