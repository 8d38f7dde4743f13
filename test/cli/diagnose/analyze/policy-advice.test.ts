import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  createStatefulSet,
  createTempFolder,
  diagnoseAsJson,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  runDiagnose,
  runDiagnoseWith,
  withObjects,
} from '../fake-cluster.ts';

const SERVER = { name: 'zookeeper', image: 'zookeeper:3.9' };
const SIDECAR = { name: 'quorum-probe', image: 'quorum-probe:1' };

/** The first `count` pods have a sidecar, which waits for `reason`, or runs if that is empty. */
function createCluster({
  reason = 'ErrImagePull',
  count = 1,
  isNative = false,
  template = [SERVER],
  currentRevision = 'zk-new',
  updateRevision = 'zk-new',
}): FakeCluster {
  const createStatus = (name: string, why: string) => ({
    name,
    state: why === '' ? { running: {} } : { waiting: { reason: why } },
  });
  const pods = [0, 1, 2].map((index) => {
    const name = `zookeeper-${index}`;
    const podIP = ADDRESSES[index] ?? '';
    const labels = {
      app: 'zookeeper',
      'controller-revision-hash': index < count ? 'zk-new' : currentRevision,
    };
    const ownerReferences = [{ kind: 'StatefulSet', name: 'zookeeper', controller: true }];
    const metadata = { name, namespace: 'zk', labels, ownerReferences };
    const spec = { nodeName: `node-${index}`, containers: [SERVER] };
    if (index >= count) return pod(name, podIP, { metadata, spec });
    const sidecar = createStatus(SIDECAR.name, reason);
    return pod(name, podIP, {
      metadata,
      spec: isNative
        ? { ...spec, initContainers: [{ ...SIDECAR, restartPolicy: 'Always' }] }
        : { ...spec, containers: [SERVER, SIDECAR] },
      status: {
        phase: isNative ? 'Pending' : 'Running',
        podIP,
        conditions: [{ type: 'Ready', status: reason === '' ? 'True' : 'False' }],
        initContainerStatuses: isNative ? [sidecar] : [],
        containerStatuses: isNative
          ? [createStatus(SERVER.name, 'PodInitializing')]
          : [createStatus(SERVER.name, ''), sidecar],
      },
    });
  });
  const spec = {
    replicas: 3,
    serviceName: 'zookeeper-headless',
    selector: { matchLabels: { app: 'zookeeper' } },
    updateStrategy: { type: 'RollingUpdate' },
    template: { spec: { containers: template } },
  };
  const moment = isNative ? 'follower-down-3s' : 'healthy';
  return withObjects(loadCapturedCluster('none-basic', moment, moment), {
    pods,
    statefulset: [{ ...createStatefulSet(3), spec, status: { currentRevision, updateRevision } }],
  });
}

async function readAdvice(cluster: FakeCluster): Promise<string> {
  const { causes } = await diagnoseAsJson(cluster);
  return causes.flatMap(({ remedy, commands = [] }) => [remedy, ...commands]).join('\n');
}

test('a working sidecar from a policy is queried, and is not a suspicious difference', async () => {
  const { health, codes, calls } = await diagnoseAsJson(createCluster({ reason: '' }));
  assert.deepEqual([health, codes], ['healthy', []]);
  assert.match(calls.join(), /4888/);
});

for (const reason of ['ErrImagePull', 'CrashLoopBackOff']) {
  for (const isNative of [false, true]) {
    test(`${reason} of a ${isNative ? 'native' : 'regular'} sidecar is repaired in its policy`, async () => {
      const advice = await readAdvice(createCluster({ reason, isNative }));
      assert.match(
        advice,
        /correct or delete .*quorum-probe-zk-zookeeper.*\nquorum-probe rollout statefulset\/zookeeper -n zk --restart --only zookeeper-0$/m,
      );
      assert.doesNotMatch(advice, /change to the template|rollout undo|kubectl (patch|delete)/);
    });
  }
}

test('one restart names all failing pods, also from a saved folder', async (t) => {
  const folder = createTempFolder(t);
  const { out } = await runDiagnose(createCluster({ count: 2 }), [
    'statefulset/zookeeper',
    '--save',
    folder,
  ]);
  assert.match(out, /--only\s+'?zookeeper-0,zookeeper-1/);
  assert.equal((await runDiagnoseWith(['--from', folder])).out, out);
});

test('a rolling update that meets a broken policy is not rolled back', async () => {
  const advice = await readAdvice(createCluster({ currentRevision: 'zk-old' }));
  assert.match(advice, /admission policy.*delete one failing pod at a time/);
  assert.doesNotMatch(advice, /rollout undo|--restart/);
});

test('a policy is not blamed for a sidecar that may come from a template', async () => {
  assert.doesNotMatch(
    await readAdvice(createCluster({ template: [SERVER, SIDECAR] })),
    /admission policy/,
  );
  assert.match(
    await readAdvice(createCluster({ updateRevision: 'zk-newer' })),
    /change the pod template.*If an admission policy added/,
  );
});
