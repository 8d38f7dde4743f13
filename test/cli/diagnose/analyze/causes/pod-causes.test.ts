import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ADDRESSES } from '../../../scan/captures.ts';
import {
  createService,
  createTempFolder,
  diagnoseAsJson,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  readLogFixture,
  runDiagnose,
  runDiagnoseWith,
  withObjects,
  withPod,
} from '../../fake-cluster.ts';

const NAME = 'zookeeper-0';
const VIEW = ['pods', 'pods/log', 'events', 'statefulsets', 'services'];
const SERVER = { name: 'zookeeper', image: 'zookeeper:3.9' };
const UNREADY = { type: 'Ready', status: 'False', lastTransitionTime: '2026-01-01T00:00:00Z' };
const RUNNING = { name: SERVER.name, state: { running: {} } };

interface Failure {
  readonly status: object;
  readonly spec?: object;
  readonly event?: object;
  readonly log?: string;
}

function createWaiting(reason: string, terminated?: object, name = SERVER.name) {
  return { name, state: { waiting: { reason } }, lastState: { terminated } };
}

function createCrashLoop(exitCode = 1, reason = 'Error'): object {
  return { containerStatuses: [createWaiting('CrashLoopBackOff', { reason, exitCode })] };
}

function changeFirstPod(capture: string, { status, spec, event, log }: Failure): FakeCluster {
  const changes = {
    spec: { nodeName: 'node-a', containers: [SERVER], ...spec },
    status: { phase: 'Running', podIP: ADDRESSES[0], conditions: [UNREADY], ...status },
  };
  const cluster = withObjects(loadCapturedCluster('none-basic', capture, capture), {
    pods: [0, 1, 2].map((index) =>
      pod(`zookeeper-${index}`, ADDRESSES[index] ?? '', index === 0 ? changes : {}),
    ),
    events:
      event === undefined ? [] : [{ kind: 'Event', involvedObject: { name: NAME }, ...event }],
  });
  return withPod(cluster, NAME, { previousLog: log === undefined ? '' : readLogFixture(log) });
}

function stopFirstServer(failure: Failure): FakeCluster {
  return withPod(changeFirstPod('follower-down-3s', failure), NAME, {
    exec: 'error: container not found',
  });
}

const CREATING = {
  phase: 'Pending',
  podIP: null,
  containerStatuses: [createWaiting('ContainerCreating')],
};
const MOUNT_EVENT = { reason: 'FailedMount', message: 'secret "tls" not found' };

const FAILURES: Readonly<Record<string, Failure>> = {
  'corrupt-snapshot': { status: createCrashLoop(), log: 'corrupt-snapshot' },
  'oom-killed': { status: createCrashLoop(137, 'OOMKilled'), log: 'healthy.follower' },
  'member-down': { status: createCrashLoop(), log: 'peer-refuses-connections' },
  'container-start-failed': { status: createCrashLoop(128, 'StartError') },
  'liveness-probe-failed': {
    status: createCrashLoop(143),
    event: {
      reason: 'Killing',
      message: 'Container zookeeper failed liveness probe, will be restarted',
    },
  },
  'pod-unschedulable': {
    spec: { nodeName: null },
    status: {
      phase: 'Pending',
      conditions: [{ type: 'PodScheduled', status: 'False', message: '1 Insufficient cpu' }],
    },
  },
  'pod-evicted': {
    status: { phase: 'Failed', reason: 'Evicted', message: 'The node was low on memory' },
  },
  'volume-mount-failed': { status: CREATING, event: MOUNT_EVENT },
  'pod-sandbox-failed': {
    status: CREATING,
    event: { reason: 'FailedCreatePodSandBox', message: 'no IP addresses' },
  },
  'init-container-failed': {
    status: {
      phase: 'Pending',
      containerStatuses: [createWaiting('PodInitializing')],
      initContainerStatuses: [createWaiting('CrashLoopBackOff', { exitCode: 1 }, 'setup')],
    },
  },
};

for (const [code, failure] of Object.entries(FAILURES)) {
  test(`diagnose names ${code} first, also with only the view role`, async () => {
    const cluster = stopFirstServer(failure);
    for (const restricted of [cluster, { ...cluster, permissions: VIEW }]) {
      const { exitCode, causes, codes } = await diagnoseAsJson(restricted);
      assert.deepEqual([exitCode, causes[0]?.code, causes[0]?.members], [1, code, [NAME]]);
      assert.ok(codes.includes('member-down'));
    }
  });
}

test("the StatefulSet's events explain a pod that cannot be created", async () => {
  const event = {
    involvedObject: { name: 'zookeeper' },
    reason: 'FailedCreate',
    message: `create Pod ${NAME} failed: exceeded quota`,
  };
  const pods = [1, 2].map((index) => pod(`zookeeper-${index}`, ADDRESSES[index] ?? ''));
  const { codes } = await diagnoseAsJson(
    withObjects(stopFirstServer({ status: {}, event }), { pods }),
  );
  assert.equal(codes[0], 'pod-creation-failed');
});

test('a claim that is being deleted is not blamed on the template or a policy', async () => {
  const event = {
    involvedObject: { name: 'zookeeper' },
    reason: 'FailedCreate',
    message: `create Pod ${NAME} in StatefulSet zookeeper failed error: pvc data-${NAME} is being deleted`,
  };
  const pods = [1, 2].map((index) => pod(`zookeeper-${index}`, ADDRESSES[index] ?? ''));
  const { causes } = await diagnoseAsJson(
    withObjects(stopFirstServer({ status: {}, event }), { pods }),
  );
  assert.match(causes[0]?.summary ?? '', /is being deleted/);
  assert.doesNotMatch(`${causes[0]?.cause} ${causes[0]?.remedy}`, /template|policy/);
});

test('a password in the URL of an event is neither printed nor saved', async (t) => {
  const event = { reason: 'FailedMount', message: 'cannot mount smb://user:hunter2@files/data' };
  const folder = createTempFolder(t);
  const { out } = await runDiagnose(stopFirstServer({ status: CREATING, event }), [
    'statefulset/zookeeper',
    '--save',
    folder,
  ]);
  for (const text of [out, readFileSync(join(folder, 'collection.json'), 'utf8')]) {
    assert.ok(text.includes('smb://user:***@files'));
    assert.doesNotMatch(text, /hunter2/);
  }
});

test('an event explains a pod whose node is unreachable', async () => {
  const event = { reason: 'NodeNotReady', message: 'Node is not ready' };
  const cluster = changeFirstPod('follower-down-3s', {
    status: { containerStatuses: [RUNNING] },
    event,
  });
  const { codes } = await diagnoseAsJson(withPod(cluster, NAME, { exec: 'error dialing backend' }));
  assert.equal(codes[0], 'node-not-ready');
});

test('events of an earlier pod or an earlier state are ignored', async () => {
  const ofEarlierPod = { ...MOUNT_EVENT, involvedObject: { name: NAME, uid: 'earlier' } };
  for (const failure of [
    { status: CREATING, event: ofEarlierPod },
    { status: createCrashLoop(), event: MOUNT_EVENT },
  ]) {
    assert.equal((await diagnoseAsJson(stopFirstServer(failure))).codes[0], 'member-down');
  }
});

test('a missing publishNotReadyAddresses is the cause of DNS errors, but not of other crashes', async () => {
  const services = [createService({ publishNotReadyAddresses: false })];
  for (const [log, code] of Object.entries({
    'own-name-unresolved': 'service-hides-unready',
    'disk-full': 'disk-full',
  })) {
    const cluster = withObjects(stopFirstServer({ status: createCrashLoop(), log }), { services });
    assert.equal((await diagnoseAsJson({ ...cluster, permissions: VIEW })).codes[0], code);
  }
});

test('an error in a log does not decide the verdict', async () => {
  const cluster = withPod(loadCapturedCluster('none-basic', 'healthy', 'healthy'), NAME, {
    log: readLogFixture('duplicate-myid'),
  });
  const withSockets = await diagnoseAsJson(cluster);
  assert.deepEqual([withSockets.health, withSockets.codes], ['healthy', []]);
  const withoutSockets = await diagnoseAsJson({ ...cluster, permissions: VIEW });
  assert.deepEqual([withoutSockets.health, withoutSockets.codes], ['unknown', ['duplicate-myid']]);
});

test('a server runs although the missing image of its sidecar keeps the pod Pending', async () => {
  const { codes, ensemble } = await diagnoseAsJson(
    changeFirstPod('healthy', {
      spec: { containers: [SERVER, { name: 'quorum-probe' }] },
      status: {
        phase: 'Pending',
        containerStatuses: [RUNNING, createWaiting('ErrImagePull', undefined, 'quorum-probe')],
      },
    }),
  );
  assert.deepEqual([codes, ensemble?.inQuorum], [['sidecar-failing'], 3]);
});

test('a working member whose pod stays unready is reported', async () => {
  const { codes } = await diagnoseAsJson(
    changeFirstPod('healthy', { status: { containerStatuses: [RUNNING] } }),
  );
  assert.deepEqual(codes, ['pod-not-ready']);
});

test('--save keeps only the error and the end of the log, and --from gives the same diagnosis', async (t) => {
  const folder = createTempFolder(t);
  const cluster = stopFirstServer({ status: createCrashLoop(), log: 'epoch-mismatch' });
  const live = await runDiagnose(cluster, ['statefulset/zookeeper', '--save', folder]);
  const saved = readFileSync(join(folder, 'collection.json'), 'utf8');
  assert.match(saved, /The current epoch, 0/);
  const { match, tail } = JSON.parse(saved).pods[0].log;
  assert.ok(match.lines.length + tail.length <= 6);
  assert.equal((await runDiagnoseWith(['--from', folder])).out, live.out);
});

test('an unexplained crash starts with its last words, the state and the newest warning, without passwords', async (t) => {
  const event = {
    type: 'Warning',
    reason: 'FailedPostStartHook',
    message: 'redis-cli -a hunter2 ping',
  };
  const cluster = withPod(stopFirstServer({ status: createCrashLoop(3), event }), NAME, {
    log: 'Preparing the node\nthe licence server says no\n',
  });
  const folder = createTempFolder(t);
  const { out } = await runDiagnose(cluster, ['statefulset/zookeeper', '--save', folder]);
  const screen = out.split('\n').slice(0, 16).join(' ');
  assert.match(screen, /exits with "the licence server says no".*code 3.*FailedPostStartHook/);
  assert.doesNotMatch(out, /restart the server/);
  assert.doesNotMatch(out + readFileSync(join(folder, 'collection.json'), 'utf8'), /hunter2/);
});

test("pauses a rolling update that could restart a voter, and then restores the StatefulSet's own strategy", async () => {
  const cluster = stopFirstServer({ status: createCrashLoop(137, 'OOMKilled') });
  for (const rollingUpdate of [undefined, { partition: 1, maxUnavailable: 1 }]) {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate };
    const spec = { replicas: 3, selector: { matchLabels: { app: 'zookeeper' } }, updateStrategy };
    const set = { kind: 'StatefulSet', metadata: { name: 'zookeeper', namespace: 'zk' }, spec };
    const { causes } = await diagnoseAsJson(withObjects(cluster, { statefulset: [set] }));
    const { steps, commands = [] } = causes[0] ?? assert.fail();
    assert.match(commands[0] ?? '', /OnDelete/);
    assert.ok(steps.at(-1)?.commands?.[0]?.includes(JSON.stringify({ updateStrategy })));
    assert.doesNotMatch(commands.join(), /RollingUpdate/);
  }
});

const ATTACH_FAILURE = ['FailedAttachVolume', 'AttachVolume.Attach failed for volume "a"'] as const;
const READY_AFTER_KILL = {
  conditions: [{ type: 'Ready', status: 'True' }],
  containerStatuses: [
    { ...RUNNING, lastState: { terminated: { reason: 'Error', exitCode: 143 } } },
  ],
};

// The events are listed from the oldest to the newest.
for (const [name, failure, events, expected] of [
  [
    "the pod's condition outranks an event",
    FAILURES['pod-unschedulable'],
    [['FailedScheduling', 'pod has unbound immediate PersistentVolumeClaims']],
    /cannot be scheduled$/,
  ],
  [
    'the newest event outranks an older one',
    { status: CREATING },
    [ATTACH_FAILURE, ['FailedCreatePodSandBox', 'no IP addresses']],
    /sandbox/,
  ],
  [
    'a success resolves an event',
    { status: CREATING },
    [ATTACH_FAILURE, ['SuccessfulAttachVolume', 'succeeded for volume "a"']],
    /is not running/,
  ],
  [
    'the success of another volume resolves nothing',
    { status: CREATING },
    [ATTACH_FAILURE, ['SuccessfulAttachVolume', 'succeeded for volume "b"']],
    /cannot be mounted/,
  ],
  [
    'events count for a ready pod that is out of the quorum',
    { status: READY_AFTER_KILL },
    [['Killing', 'Container zookeeper failed liveness probe']],
    /liveness/,
  ],
  [
    "a sidecar's liveness probe does not explain the server's exit",
    { status: createCrashLoop(143) },
    [['Killing', 'Container exporter failed liveness probe']],
    /is not running/,
  ],
] as const) {
  test(name, async () => {
    assert.ok(failure);
    const cluster = withObjects(stopFirstServer(failure), {
      events: events.map(([reason, message]) => ({
        kind: 'Event',
        involvedObject: { name: NAME },
        reason,
        message,
      })),
    });
    const { out } = await runDiagnose(cluster, ['statefulset/zookeeper']);
    assert.match(out.split('\n')[0] ?? '', expected);
  });
}
