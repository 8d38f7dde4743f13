import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ADDRESSES } from '../../../scan/captures.ts';
import {
  createDisruptionBudget,
  createService,
  createStatefulSet,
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

const SERVER = { name: 'zookeeper', image: 'zookeeper:3.9' };
const LABELS = { app: 'zookeeper' };
const UNREADY = { type: 'Ready', status: 'False', lastTransitionTime: '2026-01-01T00:00:00Z' };
const RUNNING = { name: SERVER.name, state: { running: {} } };
const healthy = (): FakeCluster => loadCapturedCluster('none-basic', 'healthy', 'healthy');

function withPods(cluster: FakeCluster, change: (index: number) => object): FakeCluster {
  const pods = ADDRESSES.slice(0, 3).map((address, at) =>
    pod(`zookeeper-${at}`, address, change(at)),
  );
  return withObjects(cluster, { pods });
}

/** Returns an ensemble whose first member is out of the quorum, with the given Pod fields. */
function breakFirstPod(fields: object): FakeCluster {
  const cluster = loadCapturedCluster('none-basic', 'follower-down-3s', 'follower-down-3s');
  return withPods(cluster, (index) => (index === 0 ? fields : {}));
}

function createSlice(service: string, addresses: readonly string[]): object {
  return {
    kind: 'EndpointSlice',
    metadata: { name: `${service}-a`, labels: { 'kubernetes.io/service-name': service } },
    endpoints: addresses.map((address) => ({ addresses: [address] })),
  };
}

function createClientService(name: string, selector: object): object {
  return { kind: 'Service', metadata: { name }, spec: { selector, ports: [{ port: 2181 }] } };
}

function createEvent(kind: string, name: string, reason: string, message: string): object {
  return { kind: 'Event', involvedObject: { kind, name }, reason, message };
}

test('a client Service without endpoints makes a working ensemble not healthy', async () => {
  const diagnose = (...services: object[]) =>
    diagnoseAsJson(
      withObjects(healthy(), { services: [createService(), ...services], endpointslices: [] }),
    );
  const wrong = createClientService('zookeeper-client', { app: 'zk' });
  const { exitCode, codes, causes } = await diagnose(wrong);
  assert.deepEqual([exitCode, codes], [1, ['client-service-without-endpoints']]);
  assert.match(causes[0]?.evidence[0] ?? '', /selects app=zk, but zookeeper-0 has app=zookeeper/);
  const harmless = [
    [wrong, createClientService('zookeeper', LABELS)],
    [createClientService('other-ensemble', { app: 'other' })],
    [createClientService('zookeeper-3', { 'statefulset.kubernetes.io/pod-name': 'zookeeper-3' })],
  ];
  for (const services of harmless) assert.deepEqual((await diagnose(...services)).codes, []);
});

test('a missing or mismatched Service outranks the DNS errors that it causes', async () => {
  const cluster = withPod(breakFirstPod({}), 'zookeeper-0', {
    log: readLogFixture('own-name-unresolved'),
  });
  const mismatched = {
    services: [createService({ selector: { app: 'zk' } })],
    endpointslices: [createSlice('zookeeper-headless', [])],
  };
  for (const [objects, code] of [
    [{ services: [] }, 'service-missing'],
    [mismatched, 'service-without-member'],
  ] as const) {
    const { causes } = await diagnoseAsJson(withObjects(cluster, objects));
    assert.deepEqual([causes[0]?.code, causes[0]?.severity], [code, 'critical']);
    assert.equal(causes.find((cause) => cause.code === 'own-name-unresolved')?.follows, true);
  }
});

test('a finalizer on a terminating pod is named, and the Service is not blamed', async () => {
  const cluster = breakFirstPod({
    metadata: {
      name: 'zookeeper-0',
      labels: LABELS,
      ownerReferences: [{ kind: 'StatefulSet', name: 'zookeeper', controller: true }],
      deletionTimestamp: '2026-01-01T00:00:00Z',
      finalizers: ['example.com/backup'],
    },
    status: {
      phase: 'Failed',
      podIP: ADDRESSES[0],
      containerStatuses: [{ name: SERVER.name, state: { terminated: { exitCode: 143 } } }],
    },
  });
  const endpointslices = [createSlice('zookeeper-headless', ADDRESSES.slice(1))];
  const { summary, codes } = await diagnoseAsJson(withObjects(cluster, { endpointslices }));
  assert.match(summary, /because of the finalizer example\.com\/backup/);
  assert.ok(!codes.includes('service-without-member'));
});

test("a missing storage class is read from the events of the pod's claim", async () => {
  const message = '0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.';
  const cluster = breakFirstPod({
    spec: { containers: [SERVER], volumes: [{ persistentVolumeClaim: { claimName: 'data-0' } }] },
    status: { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', message }] },
  });
  assert.match((await diagnoseAsJson(cluster)).summary, /its volume claim is not bound/);
  const missing = 'storageclass.storage.k8s.io "fast-ssd" not found';
  const events = [createEvent('PersistentVolumeClaim', 'data-0', 'ProvisioningFailed', missing)];
  const { causes } = await diagnoseAsJson(withObjects(cluster, { events }));
  assert.equal(causes[0]?.code, 'storage-class-missing');
  assert.match(causes[0]?.summary ?? '', /fast-ssd/);
});

test('a CPU limit is blamed only if it has throttled the server for most of its run', async (t) => {
  const spec = { containers: [{ ...SERVER, resources: { limits: { cpu: '20m' } } }] };
  const throttle = (periods: number, throttled: number): FakeCluster =>
    withPod(breakFirstPod({ spec }), 'zookeeper-0', {
      cpuStat: `nr_periods ${periods}\nnr_throttled ${throttled}\n`,
    });
  const folder = createTempFolder(t);
  const { summary } = await diagnoseAsJson(throttle(400, 398), ['--save', folder]);
  assert.match(summary, /zookeeper-0: the CPU limit of 20m starves the server/);
  assert.match((await runDiagnoseWith(['--from', folder])).first, /CPU limit of 20m/);
  for (const cluster of [throttle(90_000, 400), throttle(60, 60)])
    assert.ok(!(await diagnoseAsJson(cluster)).codes.includes('cpu-throttled'));
});

test('the output of a failing readiness check is quoted', async () => {
  const status = {
    phase: 'Running',
    podIP: ADDRESSES[0],
    conditions: [UNREADY],
    containerStatuses: [RUNNING],
  };
  const message =
    'Readiness probe failed: ruok is not executed because it is not in the whitelist.';
  const cluster = withObjects(
    withPods(healthy(), (index) => (index === 0 ? { status } : {})),
    { events: [createEvent('Pod', 'zookeeper-0', 'Unhealthy', message)] },
  );
  const { causes } = await diagnoseAsJson(cluster);
  assert.deepEqual(causes[0]?.evidence, [`zookeeper-0: ${message}`]);
  assert.match(causes[0]?.remedy ?? '', /4lw\.commands\.whitelist/);
});

test('the system of a StatefulSet without pods is detected from its template', async () => {
  const statefulset = [
    {
      kind: 'StatefulSet',
      metadata: { name: 'zookeeper' },
      spec: { replicas: 3, template: { spec: { containers: [SERVER] } } },
    },
  ];
  const message = 'create Pod zookeeper-0 in StatefulSet zookeeper failed: violates PodSecurity';
  const events = [createEvent('StatefulSet', 'zookeeper', 'FailedCreate', message)];
  const { codes, profile } = await diagnoseAsJson(
    withObjects(healthy(), { statefulset, pods: [], events }),
  );
  assert.deepEqual([profile.name, codes[0]], ['zookeeper', 'pod-creation-failed']);
});

test('a StatefulSet that is scaled to zero is named as such', async () => {
  const cluster = withObjects(healthy(), { statefulset: [createStatefulSet(0)], pods: [] });
  const { code, error } = await runDiagnose(cluster, ['statefulset/zookeeper']);
  assert.equal(code, 2);
  assert.match(error, /scaled to 0 replicas.*kubectl scale statefulset\/zookeeper/);
});

function createBudget(limit: object, expectedPods?: number, desiredHealthy?: number): object {
  return {
    kind: 'PodDisruptionBudget',
    metadata: { name: 'strict', generation: 1 },
    spec: { ...limit, selector: { matchLabels: LABELS } },
    status: { observedGeneration: 1, expectedPods, desiredHealthy },
  };
}

test('a budget that also selects another StatefulSet is judged by all its pods', async () => {
  for (const [budget, expected] of [
    [createBudget({ minAvailable: 5 }, 6, 5), []],
    [createBudget({ minAvailable: 5 }), []],
    [createBudget({ minAvailable: 6 }, 6, 6), ['disruption-budget-blocks-evictions']],
    [createBudget({ minAvailable: 2 }, 6, 2), ['disruption-budget-too-wide']],
  ] as const) {
    const { codes } = await diagnoseAsJson(
      withObjects(healthy(), { poddisruptionbudgets: [budget] }),
    );
    assert.deepEqual(codes, expected);
  }
});

test('budgets that block every eviction are warnings that keep the exit code', async () => {
  for (const [poddisruptionbudgets, code] of [
    [[createBudget({ maxUnavailable: 0 })], 'disruption-budget-blocks-evictions'],
    [[createBudget({ minAvailable: '75%' }, 3, 3)], 'disruption-budget-blocks-evictions'],
    [[createDisruptionBudget(), createBudget({ minAvailable: 2 })], 'disruption-budgets-overlap'],
  ] as const) {
    const { exitCode, codes } = await diagnoseAsJson(
      withObjects(healthy(), { poddisruptionbudgets }),
    );
    assert.deepEqual([exitCode, codes], [0, [code]]);
  }
});

async function diagnosePlacement(nodeNames: readonly string[], nodes: readonly object[] | string) {
  const cluster = withPods(healthy(), (at) => ({
    spec: { nodeName: nodeNames[at], containers: [SERVER] },
  }));
  const { exitCode, causes, gaps } = await diagnoseAsJson(withObjects(cluster, { nodes }));
  assert.deepEqual([exitCode, gaps.filter((gap) => gap.includes('nodes'))], [0, []]);
  return causes.filter(({ code }) => code.startsWith('quorum-')).map(({ summary }) => summary);
}

test('a note names the node or zone whose failure would end the quorum', async () => {
  const inZones = (...zones: string[]): object[] =>
    zones.map((zone, at) => ({
      kind: 'Node',
      metadata: { name: `n${at}`, labels: { 'topology.kubernetes.io/zone': zone } },
    }));
  const spread = ['n0', 'n1', 'n2'];
  const forbidden = 'Error from server (Forbidden): nodes is forbidden';
  assert.deepEqual(await diagnosePlacement(spread, inZones('a', 'b', 'c')), []);
  assert.deepEqual(await diagnosePlacement(spread, forbidden), []);
  assert.deepEqual(await diagnosePlacement(spread, inZones('a', 'b', 'b')), [
    'A failure of zone b would end the quorum, because it holds 2 of 3 voters (zookeeper-1 and zookeeper-2).',
  ]);
  assert.deepEqual(await diagnosePlacement(['n0', 'n1', 'n0'], forbidden), [
    'A failure of node n0 would end the quorum, because it holds 2 of 3 voters (zookeeper-0 and zookeeper-2).',
  ]);
});

test('a note lists the pods that an OnDelete StatefulSet has not updated', async () => {
  const statefulset = [
    {
      kind: 'StatefulSet',
      metadata: { name: 'zookeeper' },
      spec: { replicas: 3, updateStrategy: { type: 'OnDelete' } },
      status: { updateRevision: 'new' },
    },
  ];
  const diagnose = async (...revisions: string[]) => {
    const cluster = withPods(healthy(), (at) => ({
      metadata: {
        name: `zookeeper-${at}`,
        labels: { ...LABELS, 'controller-revision-hash': revisions[at] },
        ownerReferences: [{ kind: 'StatefulSet', name: 'zookeeper', controller: true }],
      },
    }));
    const { exitCode, causes } = await diagnoseAsJson(withObjects(cluster, { statefulset }));
    assert.equal(exitCode, 0);
    return causes.find(({ code }) => code === 'pods-outdated');
  };
  assert.equal(await diagnose('new', 'new', 'new'), undefined);
  const note = await diagnose('old', 'new', 'old');
  assert.match(
    `${note?.summary} ${note?.commands}`,
    /zookeeper-0 and zookeeper-2\. quorum-probe rollout/,
  );
});

function diagnoseClientService(
  port: number,
  endpoints: readonly (readonly [string, string])[],
  protocol = 'TCP',
) {
  const slice = {
    ...createSlice('clients', []),
    ports: [{ name: '', port, protocol }],
    endpoints: endpoints.map(([name, address]) => ({ addresses: [address], targetRef: { name } })),
  };
  const services = [createService(), createClientService('clients', LABELS)];
  return diagnoseAsJson(withObjects(healthy(), { services, endpointslices: [slice] }));
}

test('an ensemble is healthy only if its client Service leads to listening members', async () => {
  const members = ADDRESSES.slice(0, 3).map((address, at) => [`zookeeper-${at}`, address] as const);
  for (const [port, endpoints, expected] of [
    [2181, members, []],
    [2181, [...members, ['other-0', '10.9.9.9']], ['client-service-foreign-endpoints']],
    [2182, members, ['client-service-wrong-port']],
  ] as const) {
    const { exitCode, codes } = await diagnoseClientService(port, endpoints);
    assert.deepEqual([exitCode, codes], [expected.length, expected]);
  }
  const udp = await diagnoseClientService(2181, members, 'UDP');
  assert.deepEqual(udp.codes, ['client-service-wrong-port']);
});

test('a pod that has lost its label is found by name, and counts as a running member', async () => {
  const metadata = { name: 'zookeeper-0', namespace: 'zk', labels: {} };
  const cluster = withPods(healthy(), (index) => (index === 0 ? { metadata } : {}));
  const { summary, codes, causes } = await diagnoseAsJson(cluster);
  assert.match(summary, /^3 of 3/);
  assert.deepEqual(codes, ['pod-not-selected']);
  assert.match(
    causes[0]?.commands?.[0] ?? '',
    /kubectl label pod zookeeper-0 --overwrite app=zookeeper/,
  );
});

test('no advice about myid or data is given if the pods share their data volume', async () => {
  const diagnose = (getClaim: (index: number) => string, log: string) => {
    const down = loadCapturedCluster('none-basic', 'follower-down-3s', 'follower-down-3s');
    const cluster = withPods(down, (index) => ({
      spec: {
        nodeName: 'node-a',
        containers: [{ ...SERVER, volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: getClaim(index) } }],
      },
    }));
    return diagnoseAsJson(withPod(cluster, 'zookeeper-0', { log: readLogFixture(log) }));
  };
  for (const log of ['own-address-not-local', 'corrupt-snapshot', 'epoch-mismatch']) {
    const shared = await diagnose(() => 'shared', log);
    assert.equal(shared.codes[0], 'shared-volume');
    assert.match(
      shared.causes.find(({ code }) => code === log)?.remedy ?? '',
      /^Resolve shared-volume/,
    );
    assert.equal((await diagnose((index) => `data-${index}`, log)).codes[0], log);
  }
});

/** Diagnoses a first pod with DNS errors. The pods with the given ordinals were created 10 s ago. */
function diagnoseLookup(getentExitCode: number, newOrdinals: readonly number[] = []) {
  const endpointslices = [
    {
      ...createSlice('zookeeper-headless', []),
      endpoints: ADDRESSES.slice(0, 3).map((address, at) => ({
        addresses: [address],
        hostname: `zookeeper-${at}`,
      })),
    },
  ];
  const cluster = withPods(breakFirstPod({}), (at) => ({
    metadata: {
      name: `zookeeper-${at}`,
      namespace: 'zk',
      labels: LABELS,
      ownerReferences: [{ kind: 'StatefulSet', name: 'zookeeper', controller: true }],
      creationTimestamp: newOrdinals.includes(at) ? '2026-11-25T23:59:50Z' : '2026-11-25T23:58:00Z',
    },
  }));
  return diagnoseAsJson(
    withPod(withObjects(cluster, { endpointslices }), 'zookeeper-0', {
      log: readLogFixture('peer-name-unresolved'),
      getentExitCode,
    }),
  );
}

test('a lookup in the container confirms or rules out a fault of the resolver', async () => {
  const failed = await diagnoseLookup(2);
  assert.deepEqual(
    [failed.codes[0], failed.causes[0]?.certainty],
    ['dns-unavailable', 'confirmed'],
  );
  assert.ok(failed.calls.some((call) => call.endsWith('zookeeper-1.zookeeper-headless.zk.svc')));
  assert.ok(!(await diagnoseLookup(0)).codes.includes('dns-unavailable'));
});

test('the lookup prefers the name of a peer that DNS has had time to publish', async () => {
  const { codes, calls } = await diagnoseLookup(2, [1]);
  assert.equal(codes[0], 'dns-unavailable');
  assert.ok(calls.some((call) => call.endsWith('zookeeper-2.zookeeper-headless.zk.svc')));
});

test("a failed lookup of a new pod's name is no evidence of a broken resolver", async () => {
  const { codes, exitCode } = await diagnoseLookup(2, [0, 1, 2]);
  assert.ok(!codes.includes('dns-unavailable'));
  assert.equal(exitCode, 1);
});

test('a DNS Service without a ready pod is named', async () => {
  const dns = {
    kind: 'EndpointSlice',
    metadata: { name: 'kube-dns-a', labels: { 'k8s-app': 'kube-dns' } },
    endpoints: [{ addresses: ['10.0.0.10'], conditions: { ready: false } }],
  };
  const endpointslices = [createSlice('zookeeper-headless', ADDRESSES), dns];
  const { summary } = await diagnoseAsJson(
    withPod(withObjects(breakFirstPod({}), { endpointslices }), 'zookeeper-0', {
      log: readLogFixture('peer-name-unresolved'),
    }),
  );
  assert.match(summary, /the cluster's DNS has no ready pod/);
});

test('the log of a failing init container is quoted without its password', async () => {
  const cluster = breakFirstPod({
    spec: { nodeName: 'node-a', initContainers: [{ name: 'setup' }], containers: [SERVER] },
    status: {
      phase: 'Pending',
      conditions: [UNREADY],
      initContainerStatuses: [{ name: 'setup', state: { terminated: { exitCode: 1 } } }],
    },
  });
  const { out } = await runDiagnose(
    withPod(cluster, 'zookeeper-0', { log: 'cannot log in with password=hunter2\n' }),
    ['statefulset/zookeeper'],
  );
  assert.match(out, /cannot log in with password=/);
  assert.doesNotMatch(out, /hunter2/);
});

test('only an OrderedReady StatefulSet is said to wait for an unready pod', async () => {
  const explain = async (podManagementPolicy: string) => {
    const set = {
      kind: 'StatefulSet',
      metadata: { name: 'zookeeper', namespace: 'zk' },
      spec: { replicas: 3, podManagementPolicy, selector: { matchLabels: LABELS } },
    };
    const [first = '', second = ''] = ADDRESSES;
    const status = {
      phase: 'Running',
      podIP: first,
      conditions: [UNREADY],
      containerStatuses: [RUNNING],
    };
    const pods = [pod('zookeeper-0', first, { status }), pod('zookeeper-1', second)];
    const { causes } = await diagnoseAsJson(withObjects(healthy(), { statefulset: [set], pods }));
    return causes.find(({ code }) => code === 'member-down')?.cause ?? '';
  };
  assert.match(await explain('OrderedReady'), /only after zookeeper-0 is Ready/);
  assert.match(await explain('Parallel'), /unknown why it has not been created/);
});

test('the target port of a headless Service does not concern its clients', async () => {
  const endpointslices = [
    {
      ...createSlice('zookeeper-headless', ADDRESSES.slice(0, 3)),
      ports: [{ name: '', port: 2182 }],
    },
  ];
  const services = [createService({ ports: [{ port: 2181, targetPort: 2182 }] })];
  const { codes } = await diagnoseAsJson(withObjects(healthy(), { services, endpointslices }));
  assert.deepEqual(codes, []);
});

test('a scheduling gate is not blamed on the nodes', async () => {
  const message = 'Scheduling is blocked due to non-empty scheduling gates';
  const cluster = breakFirstPod({
    spec: { containers: [SERVER] },
    status: { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', message }] },
  });
  assert.match((await diagnoseAsJson(cluster)).summary, /a scheduling gate holds the pod back/);
});

test('a known error outranks an error that the start script survived', async () => {
  const log = [
    'bash: line 1: zoo.cfg: Read-only file system',
    'Using config: /data/zoo.cfg',
    '06:15:35.707 [main] INFO QuorumPeerConfig - Reading configuration from: /data/zoo.cfg',
    '06:15:35.709 [main] ERROR QuorumPeerMain - Invalid config, exiting abnormally',
    'org.apache.zookeeper.server.quorum.QuorumPeerConfig$ConfigException: Error processing /data/zoo.cfg',
  ].join('\n');
  const { causes } = await diagnoseAsJson(withPod(breakFirstPod({}), 'zookeeper-0', { log }));
  assert.equal(causes[0]?.code, 'invalid-configuration');
  const survived = causes.find(({ code }) => code === 'start-failed');
  assert.equal(survived?.severity, 'warning');
  assert.match(survived?.evidence[0] ?? '', /Read-only file system/);
});

test('a known error is named if the start script and the server both log it', async () => {
  const log = [
    'cat: write error: No space left on device',
    '15:02:49.707 [main] INFO QuorumPeerConfig - Reading configuration from: /data/zoo.cfg',
    '15:02:50.646 [main] ERROR QuorumPeerMain - Unexpected exception, exiting abnormally',
    'java.lang.RuntimeException: Unable to run quorum server',
    'Caused by: java.io.IOException: No space left on device',
  ].join('\n');
  const { causes } = await diagnoseAsJson(withPod(breakFirstPod({}), 'zookeeper-0', { log }));
  assert.equal(causes[0]?.code, 'disk-full');
});

test("the kubelet's notice of a removed log is not quoted as a log line", async () => {
  const log = 'unable to retrieve container logs for containerd://81a2e3dea4cf';
  const cluster = withPod(breakFirstPod({}), 'zookeeper-0', { log });
  assert.doesNotMatch((await runDiagnose(cluster, ['statefulset/zookeeper'])).out, /retrieve/);
});
