import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRollout } from '../../rollout/fake-rollout.ts';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  createStatefulSet,
  diagnoseAsJson,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  readLogFixture,
  withObjects,
  withPod,
} from '../fake-cluster.ts';
import { listPlanCommands } from './plan-commands.ts';
import { diagnoseSaved } from './saved-diagnosis.ts';

const NOW_MS = Date.UTC(2026, 10, 26);
const DAY_SECONDS = 86_400;
const HEALTHY = loadCapturedCluster('none-basic', 'healthy', 'healthy');
const NAMES = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];

interface History {
  readonly podSeconds?: number;
  readonly restarts?: number;
  readonly uptimeSeconds?: number;
  readonly lastRunSeconds?: number;
  readonly exitCode?: number;
  readonly reason?: string;
  readonly hasProbe?: boolean;
  readonly revision?: string;
}

const NEVER_RESTARTED: History = { restarts: 0 };

function formatAgo(seconds: number): string {
  return new Date(NOW_MS - seconds * 1_000).toISOString();
}

function createStatus(address: string, history: History): object {
  const { restarts = 4, uptimeSeconds = 30, lastRunSeconds = 60 } = history;
  const { exitCode = 143, reason = 'Error' } = history;
  const terminated = {
    reason,
    exitCode,
    startedAt: formatAgo(uptimeSeconds + lastRunSeconds),
    finishedAt: formatAgo(uptimeSeconds),
  };
  return {
    phase: 'Running',
    podIP: address,
    conditions: [{ type: 'Ready', status: 'True' }],
    containerStatuses: [
      {
        name: 'zookeeper',
        ready: true,
        restartCount: restarts,
        state: { running: { startedAt: formatAgo(uptimeSeconds) } },
        lastState: restarts === 0 ? {} : { terminated },
      },
    ],
  };
}

/** Creates a working ensemble. The members without a history have never restarted. */
function createCluster(...histories: History[]): FakeCluster {
  const pods = NAMES.map((name, at) => {
    const history = histories[at] ?? NEVER_RESTARTED;
    const { podSeconds = DAY_SECONDS, hasProbe = true, revision = 'zookeeper-new' } = history;
    const address = ADDRESSES[at] ?? '';
    const livenessProbe = hasProbe ? { tcpSocket: { port: 8080 } } : undefined;
    return pod(name, address, {
      metadata: {
        name,
        namespace: 'zk',
        creationTimestamp: formatAgo(podSeconds),
        labels: { app: 'zookeeper', 'controller-revision-hash': revision },
        ownerReferences: [{ kind: 'StatefulSet', name: 'zookeeper', controller: true }],
      },
      spec: { containers: [{ name: 'zookeeper', image: 'zookeeper:3.9', livenessProbe }] },
      status: createStatus(address, history),
    });
  });
  return withObjects(HEALTHY, { pods });
}

function addRevisions(cluster: FakeCluster, ageSeconds: number): FakeCluster {
  const createRevision = (name: string, revision: number, seconds: number, more: object) => ({
    kind: 'ControllerRevision',
    metadata: {
      name,
      creationTimestamp: formatAgo(seconds),
      ownerReferences: [{ kind: 'StatefulSet', name: 'zookeeper' }],
    },
    revision,
    data: { spec: { template: { spec: { containers: [{ name: 'zookeeper', ...more }] } } } },
  });
  const status = { updateRevision: 'zookeeper-new', currentRevision: 'zookeeper-new' };
  return withObjects(cluster, {
    statefulset: [{ ...createStatefulSet(3), status }],
    controllerrevisions: [
      createRevision('zookeeper-old', 1, 2 * DAY_SECONDS, {}),
      createRevision('zookeeper-new', 2, ageSeconds, {
        livenessProbe: { tcpSocket: { port: 8080 } },
      }),
    ],
  });
}

const LOOPS: readonly (readonly [title: string, History, code: string])[] = [
  ['SIGTERM after the events have expired', {}, 'liveness-probe-failed'],
  ['two kills', { restarts: 2, podSeconds: 170 }, 'liveness-probe-failed'],
  ['SIGTERM without a probe', { hasProbe: false }, 'restart-loop'],
  ['an exit with an error', { exitCode: 1 }, 'restart-loop'],
  ['an exit with 0', { exitCode: 0, reason: 'Completed' }, 'restart-loop'],
  ['a segmentation fault', { exitCode: 139 }, 'restart-loop'],
  ['OOM kills', { exitCode: 137, reason: 'OOMKilled', uptimeSeconds: 400 }, 'oom-killed'],
  ['a slow leak', { exitCode: 137, reason: 'OOMKilled', lastRunSeconds: 1_200 }, 'oom-killed'],
];

for (const [title, history, code] of LOOPS) {
  test(`a working member that keeps restarting is not healthy: ${title}`, async () => {
    const { exitCode, causes, summary } = await diagnoseAsJson(createCluster(history));
    assert.deepEqual([exitCode, causes[0]?.code, causes[0]?.members], [1, code, ['zookeeper-0']]);
    assert.match(causes[0]?.evidence[0] ?? '', RegExp(`exit code ${history.exitCode ?? 143}`));
    assert.doesNotMatch(summary, /can tolerate/);
  });
}

const HARMLESS: Readonly<Record<string, History>> = {
  'a single restart': { restarts: 1, podSeconds: 400, lastRunSeconds: 370 },
  'restarts hours ago': { restarts: 9, uptimeSeconds: 3 * 3_600 },
  'one restart now, and others long ago': { restarts: 9, lastRunSeconds: 5 * 3_600 },
  'two reboots of the node': { restarts: 2, exitCode: 255, reason: 'Unknown' },
  'a finished rollout': { restarts: 0, podSeconds: 40 },
  'a first start': { restarts: 3, exitCode: 1, podSeconds: 150, lastRunSeconds: 30 },
  'a repaired fault that ended each start': { restarts: 6, exitCode: 1, lastRunSeconds: 3 },
  'a repaired outage in which a probe failed': { restarts: 6, uptimeSeconds: 200 },
};

for (const [title, history] of Object.entries(HARMLESS)) {
  test(`the ensemble is healthy after ${title}`, async () => {
    const { exitCode, codes } = await diagnoseAsJson(createCluster(history, history, history));
    assert.deepEqual([exitCode, codes], [0, []]);
  });
}

test('kills while the other pods did not exist belong to the first start', async () => {
  const created = { restarts: 0, podSeconds: 40 };
  const { exitCode } = await diagnoseAsJson(createCluster({ podSeconds: 600 }, created, created));
  assert.equal(exitCode, 0);
});

test("an event confirms the probe, and the probe's output is quoted", async () => {
  const events = [
    { reason: 'Killing', message: 'Container zookeeper failed liveness probe, will be restarted' },
    { reason: 'Unhealthy', message: 'Liveness probe failed: port 8080 refused', type: 'Warning' },
  ].map((event) => ({ kind: 'Event', involvedObject: { name: 'zookeeper-0' }, ...event }));
  const cluster = withObjects(createCluster({ exitCode: 0, reason: 'Completed' }), { events });
  const [first] = (await diagnoseAsJson(cluster)).causes;
  assert.deepEqual([first?.code, first?.certainty], ['liveness-probe-failed', 'confirmed']);
  assert.match(first?.evidence.join() ?? '', /port 8080 refused/);
});

test('the previous log explains the exits, but never leads to a repair of working files', async () => {
  const expected = { 'heap-exhausted': 'heap-exhausted', 'corrupt-snapshot': 'restart-loop' };
  for (const [fixture, code] of Object.entries(expected)) {
    const cluster = withPod(createCluster({ exitCode: 1 }), 'zookeeper-0', {
      previousLog: readLogFixture(fixture),
      log: readLogFixture('healthy.follower'),
    });
    assert.deepEqual((await diagnoseAsJson(cluster)).codes, [code]);
  }
});

const ROLLBACKS: Readonly<Record<string, readonly [ageSeconds: number, ...History[]]>> = {
  'all members work': [500, { podSeconds: 470 }, { podSeconds: 480 }, { podSeconds: 490 }],
  'some members have restarted only once': [
    200,
    { podSeconds: 130, restarts: 1 },
    { podSeconds: 140, restarts: 1 },
    { podSeconds: 190, restarts: 2 },
  ],
  'only one member has the revision': [
    500,
    { podSeconds: 490 },
    { restarts: 0, revision: 'zookeeper-old' },
    { restarts: 0, revision: 'zookeeper-old' },
  ],
  'the loop has lasted for hours': [
    10_900,
    ...NAMES.map(() => ({ podSeconds: 10_800, restarts: 33 })),
  ],
};

for (const [title, [ageSeconds, ...histories]] of Object.entries(ROLLBACKS)) {
  test(`the rollback is printed, and no voter is deleted, if ${title}`, async () => {
    const { causes } = await diagnoseAsJson(addRevisions(createCluster(...histories), ageSeconds));
    const commands = listPlanCommands(causes).join('\n');
    assert.match(commands, /OnDelete.*\n.*rollout undo .* --to-revision=1$/);
  });
}

test('a revision that had worked for a day is not blamed', async () => {
  const { codes } = await diagnoseAsJson(addRevisions(createCluster({}, {}, {}), DAY_SECONDS));
  assert.deepEqual(codes, ['liveness-probe-failed']);
});

test('a folder without times shows a loop by its counts and exit codes', async (t) => {
  const { health, causes } = await diagnoseSaved(t, 'liveness-between-kills');
  assert.deepEqual([health, causes[0]?.code], ['not-healthy', 'liveness-probe-failed']);
  const firstStart = await diagnoseSaved(t, 'liveness-between-kills', (saved) => ({
    ...saved,
    details: saved.details && {
      ...saved.details,
      containers: saved.details.containers.map((one) => ({
        ...one,
        lastExit: one.lastExit && { ...one.lastExit, code: 1 },
      })),
    },
  }));
  assert.equal(firstStart.health, 'healthy');
});

test('members that work between two kills do not clear the revision', async (t) => {
  const { causes } = await diagnoseSaved(t, 'liveness-one-down');
  assert.equal(causes[0]?.code, 'liveness-probe-failed');
  assert.deepEqual(listPlanCommands(causes).slice(1), [
    'kubectl rollout undo statefulset/zk -n d13-flap --to-revision=1',
    'kubectl delete pod zk-2 -n d13-flap',
  ]);
});

test('rollout replaces the pods of a restart loop', async () => {
  const result = await runRollout({
    listMembers: (replaced) =>
      NAMES.map((name, at) => {
        const address = ADDRESSES[at] ?? '';
        const status = createStatus(address, replaced.includes(name) ? NEVER_RESTARTED : {});
        return { reads: [], ...HEALTHY.pods[name], address, status };
      }),
  });
  assert.deepEqual([result.outcome, result.evicted.length], ['complete', 3]);
});
