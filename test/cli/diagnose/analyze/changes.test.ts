import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  createTempFolder,
  diagnoseAsJson,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  runDiagnose,
  runDiagnoseWith,
  withObjects,
} from '../fake-cluster.ts';

const TARGET = 'statefulset/zookeeper';
const SERVER = {
  name: 'zookeeper',
  image: 'zookeeper:3.9',
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
  envFrom: [{ configMapRef: { name: 'config' } }],
};
const OWNERS = [{ kind: 'StatefulSet', name: 'zookeeper', controller: true }];
const UNDO = `kubectl rollout undo ${TARGET} -n zk --to-revision=4`;
const DELETE = 'kubectl delete pod zookeeper-0 -n zk';
const DAY_SECONDS = 86_400;
const formatPastTime = (seconds: number) =>
  new Date(Date.UTC(2026, 10, 26) - seconds * 1_000).toISOString();

const DEFAULTS = {
  revisions: ['zk-new', 'zk-old', 'zk-old'],
  updateRevision: 'zk-new',
  failing: [0],
  reason: 'CrashLoopBackOff',
  changeAgeSeconds: 100,
  /** If true, zk-new was created before zk-old, and a rollback has made it the latest revision again. */
  isRestored: false,
  configAgeSeconds: 9 * DAY_SECONDS,
  strategy: 'OnDelete',
};

/** Creates an ensemble whose failing pods are 20 s old, and whose other pods are one day old. */
function createCluster(
  options: Partial<typeof DEFAULTS & { change: object; setMetadata: object }> = {},
): FakeCluster {
  const {
    revisions,
    updateRevision,
    failing,
    reason,
    changeAgeSeconds,
    isRestored,
    configAgeSeconds,
    strategy,
  } = { ...DEFAULTS, ...options };
  const { change = { env: [{ name: 'JVMFLAGS', value: 'hunter2' }] }, setMetadata } = options;
  const listContainers = (revision: string) => [
    { ...SERVER, ...(revision === 'zk-new' && change) },
  ];
  const pods = revisions.map((revision, index) => {
    const name = `zookeeper-${index}`;
    const fails = failing.includes(index);
    const creationTimestamp = formatPastTime(fails ? 20 : DAY_SECONDS);
    const labels = { app: 'zookeeper', 'controller-revision-hash': revision };
    return pod(name, ADDRESSES[index] ?? '', {
      metadata: { name, namespace: 'zk', creationTimestamp, labels, ownerReferences: OWNERS },
      spec: {
        nodeName: `node-${index}`,
        hostname: name,
        containers: listContainers(revision),
        volumes: [
          { name: `kube-api-access-${index}` },
          { name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } },
        ],
      },
      ...(fails && {
        status: {
          phase: 'Pending',
          conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: creationTimestamp }],
          containerStatuses: [{ name: SERVER.name, state: { waiting: { reason } } }],
        },
      }),
    });
  });
  const moment = failing.length === 0 ? 'healthy' : 'follower-down-3s';
  return withObjects(loadCapturedCluster('none-basic', moment, moment), {
    pods,
    statefulset: [
      {
        kind: 'StatefulSet',
        metadata: { name: 'zookeeper', namespace: 'zk', ...setMetadata },
        spec: {
          replicas: 3,
          serviceName: 'zookeeper-headless',
          selector: { matchLabels: { app: 'zookeeper' } },
          updateStrategy: { type: strategy },
        },
        status: { currentRevision: 'zk-old', updateRevision },
      },
    ],
    controllerrevisions: ['zk-old', 'zk-new'].map((name, index) => ({
      kind: 'ControllerRevision',
      metadata: {
        name,
        ownerReferences: OWNERS,
        creationTimestamp: formatPastTime(changeAgeSeconds),
        ...(isRestored &&
          name === 'zk-new' && {
            creationTimestamp: formatPastTime(DAY_SECONDS),
            managedFields: [{ time: formatPastTime(30), fieldsV1: { 'f:revision': {} } }],
          }),
      },
      revision: 4 + index,
      data: { spec: { template: { spec: { containers: listContainers(name) } } } },
    })),
    configmaps: [
      {
        kind: 'ConfigMap',
        metadata: {
          name: 'config',
          creationTimestamp: formatPastTime(9 * DAY_SECONDS),
          managedFields: [
            { time: formatPastTime(configAgeSeconds), fieldsV1: { 'f:data': {} } },
            { time: formatPastTime(50), fieldsV1: { 'f:metadata': {} } },
          ],
        },
      },
    ],
  });
}

async function findChange(cluster: FakeCluster) {
  return (await diagnoseAsJson(cluster)).causes.find(({ commands }) => commands !== undefined);
}

test('the first screen shows a confirmed cause, the change and the rollback', async () => {
  const cluster = createCluster({ reason: 'ErrImagePull', change: { image: 'zookeeper:9' } });
  const { first, out } = await runDiagnose(cluster, [TARGET]);
  assert.match(first, /cannot be pulled; zookeeper-0 fails on a new revision \(changed: image\)/);
  const screen = out.split('\n').slice(0, 24).join('\n');
  for (const text of [UNDO, DELETE, 'zookeeper:3.9 -> zookeeper:9'])
    assert.ok(screen.includes(text), screen);
  assert.doesNotMatch(out, /quorum-probe\s+rollout/);
});

test('no secret is printed or saved, and the saved folder gives the same output', async (t) => {
  const secret = 'hunter2';
  const change = {
    env: [{ name: 'image', value: secret }],
    args: [secret],
    livenessProbe: { exec: { command: [secret] }, periodSeconds: 1 },
    startupProbe: { httpGet: { path: secret, httpHeaders: [{ name: 'X', value: secret }] } },
    futureField: { image: secret },
  };
  const folder = createTempFolder(t);
  const { out } = await runDiagnose(createCluster({ change }), [TARGET, '--save', folder]);
  assert.match(out, /livenessProbe: added \(periodSeconds=1\)/);
  assert.match(out, /futureField.image: added/);
  assert.doesNotMatch(out + readFileSync(join(folder, 'collection.json'), 'utf8'), /hunter2/);
  assert.equal((await runDiagnoseWith(['--from', folder])).out, out);
});

test('the pods are compared without their own fields if RBAC hides the revisions', async () => {
  const change = await findChange(
    withObjects(createCluster(), { controllerrevisions: 'it is forbidden' }),
  );
  assert.deepEqual(change?.evidence, ['containers[zookeeper].env[JVMFLAGS]: added']);
  assert.match(change?.commands?.[0] ?? '', /get controllerrevision zk-old/);
});

for (const [situation, options] of Object.entries({
  'the new pod is only starting': { reason: 'ContainerCreating' },
  'another pod works with it': { revisions: ['zk-new', 'zk-new', 'zk-old'] },
  'no field differs': { change: {} },
})) {
  test(`a revision is not blamed if ${situation}`, async () => {
    assert.equal(await findChange(createCluster(options)), undefined);
  });
}

test('a failing pod that lacks the revision of the working pods is replaced, without a rollback', async () => {
  const cluster = createCluster({ revisions: ['zk-old', 'zk-new', 'zk-new'] });
  assert.deepEqual((await findChange(cluster))?.commands, [DELETE]);
});

for (const [situation, options, headline] of [
  ['its fields rarely cause the fault', { reason: 'ErrImagePull' }, 'fails on a new revision'],
  ['the new pod is only starting', { reason: 'ContainerCreating' }, 'starts on a new revision'],
  [
    'only the working pods have it',
    { revisions: ['zk-old', 'zk-new', 'zk-new'] },
    'lacks the revision of the working pods',
  ],
] satisfies [string, Partial<typeof DEFAULTS>, string][]) {
  test(`a revision ranks second, but the first line names it, if ${situation}`, async () => {
    const { summary, causes } = await diagnoseAsJson(createCluster(options));
    assert.ok(summary.includes(`zookeeper-0 ${headline} (changed: env[JVMFLAGS])`), summary);
    assert.deepEqual([causes[1]?.code, causes[1]?.severity], ['revision-changed', 'warning']);
  });
}

test('the previous revision is used only if all pods failed soon after the change', async () => {
  const all = { revisions: ['zk-new', 'zk-new', 'zk-new'], failing: [0, 1, 2] };
  const change = await findChange(createCluster(all));
  assert.deepEqual([change?.certainty, change?.commands?.[0]], ['suspected', UNDO]);
  assert.equal(
    await findChange(createCluster({ ...all, changeAgeSeconds: DAY_SECONDS })),
    undefined,
  );
});

test('the timing alone never advises undoing a rollback, also in a saved folder', async (t) => {
  const all = { revisions: ['zk-new', 'zk-new', 'zk-new'], failing: [0, 1, 2] };
  const cluster = createCluster({ ...all, isRestored: true });
  const { summary, causes } = await diagnoseAsJson(cluster);
  const change = causes.find(({ code }) => code === 'revision-changed');
  assert.deepEqual([change?.severity, change?.commands], ['info', undefined]);
  assert.doesNotMatch(summary, /revision/);
  const folder = createTempFolder(t);
  const live = await runDiagnose(cluster, [TARGET, '--save', folder]);
  const saved = await runDiagnoseWith(['--from', folder]);
  for (const { out } of [live, saved]) {
    assert.match(out, /rolled back/);
    assert.doesNotMatch(out, /rollout undo/);
  }
});

test('a rollback is undone if its pod fails while the others work without it', async () => {
  const change = await findChange(createCluster({ isRestored: true }));
  assert.deepEqual(change?.commands, [UNDO, DELETE]);
});

test('a pod that cannot be created is compared through its revision', async () => {
  const cluster = createCluster();
  const events = [
    {
      kind: 'Event',
      type: 'Warning',
      involvedObject: { kind: 'StatefulSet', name: 'zookeeper' },
      reason: 'FailedCreate',
      message: 'create Pod zookeeper-0 in StatefulSet zookeeper failed error: exceeded quota',
    },
  ];
  const pods = cluster.objects['pods']?.slice(1) ?? [];
  assert.deepEqual((await findChange(withObjects(cluster, { pods, events })))?.commands, [UNDO]);
});

test('a pod that is stuck after a rollback only has to be deleted', async () => {
  assert.deepEqual((await findChange(createCluster({ updateRevision: 'zk-old' })))?.commands, [
    DELETE,
  ]);
});

test('automatic updates are turned off only if the rollback would replace a voter', async () => {
  const strategy = 'RollingUpdate';
  assert.deepEqual((await findChange(createCluster({ strategy })))?.commands, [UNDO, DELETE]);
  const change = await findChange(
    createCluster({ strategy, revisions: ['zk-new', 'zk-old', 'zk-older'] }),
  );
  assert.match(change?.commands?.[0] ?? '', /kubectl patch .*OnDelete/);
});

test('the rollback goes through the owner of the StatefulSet', async () => {
  const findWithAnnotation = (key: string) =>
    findChange(createCluster({ setMetadata: { annotations: { [key]: 'prod' } } }));
  assert.match(
    (await findWithAnnotation('meta.helm.sh/release-name'))?.remedy ?? '',
    /Revert the values of Helm release prod /,
  );
  const change = await findWithAnnotation('argocd.argoproj.io/tracking-id');
  assert.match(change?.remedy ?? '', /in Git/);
  assert.deepEqual(change?.commands, [DELETE]);
});

test('a Helm release is rolled back with kubectl, which keeps the pause', async () => {
  const change = await findChange(
    createCluster({
      strategy: 'RollingUpdate',
      revisions: ['zk-new', 'zk-old', 'zk-older'],
      setMetadata: { annotations: { 'meta.helm.sh/release-name': 'prod' } },
    }),
  );
  assert.match(change?.commands?.[0] ?? '', /kubectl patch .*OnDelete/);
  assert.deepEqual(change?.commands?.slice(1), [UNDO, DELETE]);
  assert.match(change?.remedy ?? '', /Avoid helm rollback/);
});

test('a ConfigMap is suspected only if it changed between the starts of the servers', async () => {
  const findCode = async (configAgeSeconds: number) =>
    (await findChange(createCluster({ change: {}, configAgeSeconds })))?.code;
  assert.deepEqual(await Promise.all([5, 600, 2 * DAY_SECONDS].map(findCode)), [
    undefined,
    'configmap-changed',
    undefined,
  ]);
});

test('a pod that was edited in place is compared with the others', async () => {
  const cluster = createCluster({ change: { image: 'zookeeper:9' } });
  const pods = JSON.parse(JSON.stringify(cluster.objects['pods']).replace('zk-new', 'zk-old'));
  const change = await findChange(withObjects(cluster, { pods }));
  assert.deepEqual([change?.code, change?.commands], ['pod-spec-differs', [DELETE]]);
});

test('a stopped member is backed up first if another one has a new claim', async () => {
  const findFirstStep = async (name: string) => {
    const persistentvolumeclaims = [0, 1, 2]
      .map((ordinal) => `data-zookeeper-${ordinal}`)
      .concat('data-other-zookeeper-1')
      .map((claim) => ({
        kind: 'PersistentVolumeClaim',
        metadata: {
          name: claim,
          creationTimestamp: formatPastTime(claim === name ? 30 : DAY_SECONDS),
        },
      }));
    const { causes } = await diagnoseAsJson(
      withObjects(createCluster(), { persistentvolumeclaims }),
    );
    return causes[0]?.steps[0];
  };
  const backup = await findFirstStep('data-zookeeper-1');
  assert.deepEqual([backup?.action, backup?.pods], ['back-up', ['zookeeper-0']]);
  assert.notEqual((await findFirstStep('data-other-zookeeper-1'))?.action, 'back-up');
});

test('a healthy diagnosis requests no history', async () => {
  const { health, calls } = await diagnoseAsJson(createCluster({ failing: [] }));
  assert.equal(health, 'healthy');
  assert.doesNotMatch(calls.join(), /controllerrevisions/);
  assert.equal(calls.filter((call) => call.startsWith('get configmaps')).length, 1);
});
