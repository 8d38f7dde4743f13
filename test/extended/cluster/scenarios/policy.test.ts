import assert from 'node:assert/strict';
import { before } from 'node:test';
import { parseAllDocuments } from 'yaml';
import * as z from 'zod';
import { runInject } from '../../../cli/inject/fixtures.ts';
import { eventually } from '../../../support/eventually.ts';
import { findPolicyApiVersion, STABLE_POLICY_API } from '../harness/admission-api.ts';
import { clusterCase } from '../harness/case.ts';
import { registerCleanup } from '../harness/cleanup.ts';
import { IMAGES } from '../harness/images.ts';
import { kubectl, runKubectl } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { deletePods } from '../harness/pod-deletion.ts';

/** A policy takes effect some time after it is created. */
const TIMEOUT_MS = 120_000;

let namespace: string;
let apiVersion: string;

/** A Strimzi cluster. The tests create its pods in place of the operator. */
const cluster = (name: string, replicas: number) => `apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: ${name}, namespace: ${namespace}}
spec: {kafka: {listeners: [{name: plain, port: 9092}]}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: dual, labels: {strimzi.io/cluster: ${name}}}
spec: {replicas: ${replicas}, roles: [controller, broker]}
`;

before(async () => {
  namespace = await makeNamespace('policy');
  apiVersion = await findPolicyApiVersion();
});

interface PolicyOptions {
  readonly image?: string;
  readonly replicas?: number;
  readonly args?: readonly string[];
}

/** Generates and applies the policy for the named cluster. */
async function applyPolicy(
  name: string,
  { image = IMAGES.probe, replicas = 1, args = [] }: PolicyOptions = {},
): Promise<void> {
  const injected = runInject(cluster(name, replicas), '--policy', `--image=${image}`, ...args);
  await applyOutput(injected.text);
}

async function applyOutput(output: string): Promise<void> {
  const text = output.replaceAll(STABLE_POLICY_API, apiVersion);
  await kubectl(['apply', '--filename=-'], text);
  registerCleanup(() => kubectl(['delete', '--ignore-not-found', '--filename=-'], text));
}

interface PodShape {
  readonly ordinal?: number;
  /** Further arguments of the stand-in for the server. */
  readonly args?: readonly string[];
  readonly containers?: readonly object[];
}

function buildPod(name: string, { ordinal = 0, args = [], containers = [] }: PodShape = {}) {
  const pod = `${name}-dual-${ordinal}`;
  const securityContext = {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    runAsNonRoot: true,
    runAsUser: 1001,
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const server = {
    name: 'kafka',
    image: IMAGES.redis,
    command: ['redis-server'],
    args: ['--port', '9090', '--dir', '/tmp', '--protected-mode', 'no', ...args],
    ports: [{ name: 'tcp-ctrlplane', containerPort: 9090 }],
    resources: {
      requests: { cpu: '10m', memory: '32Mi' },
      limits: { cpu: '100m', memory: '64Mi' },
    },
    securityContext,
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: pod,
      labels: {
        'strimzi.io/cluster': name,
        'strimzi.io/controller-role': 'true',
        'strimzi.io/pool-name': 'dual',
      },
    },
    spec: {
      hostname: pod,
      subdomain: `${name}-kafka-brokers`,
      terminationGracePeriodSeconds: 1,
      automountServiceAccountToken: false,
      containers: [server, ...containers],
    },
  };
}

const pod = z.looseObject({
  spec: z.looseObject({ containers: z.array(z.looseObject({ name: z.string() })) }),
  status: z.looseObject({
    conditions: z.array(z.looseObject({ type: z.string(), status: z.string() })).default([]),
    containerStatuses: z
      .array(
        z.looseObject({
          name: z.string(),
          state: z.looseObject({ waiting: z.looseObject({ reason: z.string() }).optional() }),
        }),
      )
      .default([]),
  }),
});

async function create(manifest: object, ...flags: string[]) {
  const args = ['create', '--output=json', ...flags, '--filename=-'];
  return pod.parse(JSON.parse(await runKubectl(namespace, args, JSON.stringify(manifest))));
}

/** Waits until a pod would get the probe. */
async function waitForPolicy(name: string): Promise<void> {
  await eventually({
    what: `the policy for ${name}`,
    withinMs: TIMEOUT_MS,
    check: async () => {
      const { spec } = await create(buildPod(name), '--dry-run=server');
      return spec.containers.some((one) => one.name === 'quorum-probe') ? true : null;
    },
  });
}

async function read(name: string, ordinal = 0) {
  const args = ['get', 'pod', `${name}-dual-${ordinal}`, '--output=json'];
  return pod.parse(JSON.parse(await runKubectl(namespace, args)));
}

/** Waits until a pod's Ready condition has the wanted status. */
async function waitForReadiness(
  name: string,
  ordinal: number,
  wanted: 'True' | 'False',
): Promise<void> {
  await eventually({
    what: `${name}-dual-${ordinal}: Ready is ${wanted}`,
    withinMs: TIMEOUT_MS,
    check: async () => {
      const { conditions } = (await read(name, ordinal)).status;
      return conditions.some(({ type, status }) => type === 'Ready' && status === wanted) || null;
    },
  });
}

clusterCase(
  'whole',
  "a policy adds the probe to an operator's pod, once, and within a quota",
  async () => {
    const quota = {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'all' },
      spec: {
        hard: {
          'limits.cpu': '4',
          'limits.memory': '2Gi',
          'requests.cpu': '2',
          'requests.memory': '2Gi',
        },
      },
    };
    await runKubectl(namespace, ['apply', '--filename=-'], JSON.stringify(quota));
    try {
      await applyPolicy('ok');
      await waitForPolicy('ok');
      const own = { ...buildPod('ok').spec.containers[0], name: 'quorum-probe', ports: [] };
      const { spec } = await create(buildPod('ok', { containers: [own] }), '--dry-run=server');
      assert.equal(spec.containers.length, 2);
      await create(buildPod('ok'));
      await waitForReadiness('ok', 0, 'True');
    } finally {
      await runKubectl(namespace, ['delete', 'resourcequota', quota.metadata.name]);
    }
    return 'ready with the probe, under Pod Security restricted and a quota on CPU and memory';
  },
);

clusterCase(
  'whole',
  "a policy with --gate makes an operator's pods ready only while they have a quorum",
  async () => {
    const name = 'gated';
    // Replicas hold a connection to their master, as followers of Kafka's controllers do.
    const follow = ['--replicaof', `${name}-dual-0.${name}-kafka-brokers`, '9090'];
    // The sidecar expects Kafka's frequent heartbeats, and Redis pings its replicas only every 10 s by default.
    const lead = ['--repl-ping-replica-period', '1'];
    const service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: `${name}-kafka-brokers` },
      spec: {
        clusterIP: 'None',
        publishNotReadyAddresses: true,
        selector: { 'strimzi.io/cluster': name },
        ports: [{ name: 'tcp-ctrlplane', port: 9090 }],
      },
    };
    await runKubectl(namespace, ['apply', '--filename=-'], JSON.stringify(service));
    await applyPolicy(name, { replicas: 3, args: ['--gate'] });
    await waitForPolicy(name);
    for (const ordinal of [0, 1, 2]) {
      await create(buildPod(name, { ordinal, args: ordinal === 0 ? lead : follow }));
    }
    for (const ordinal of [0, 1, 2]) await waitForReadiness(name, ordinal, 'True');
    await deletePods(namespace, `${name}-dual-1`, `${name}-dual-2`);
    await waitForReadiness(name, 0, 'False');
    return 'all three pods were ready, and the last one became unready after the others were deleted';
  },
);

clusterCase('whole', 'a policy whose image cannot be pulled leaves the pod unready', async () => {
  await applyPolicy('bad', { image: 'registry.invalid/quorum-probe:none' });
  await waitForPolicy('bad');
  await create(buildPod('bad'));
  const reason = await eventually({
    what: 'the probe container reports why it is waiting',
    withinMs: TIMEOUT_MS,
    check: async () => {
      const { status } = await read('bad');
      const probe = status.containerStatuses.find((one) => one.name === 'quorum-probe');
      const why = probe?.state.waiting?.reason ?? null;
      return why === 'ContainerCreating' ? null : why;
    },
  });
  const { status } = await read('bad');
  assert.ok(status.conditions.some((one) => one.type === 'Ready' && one.status === 'False'));
  return `${reason}: the server runs, and its pod is not ready, as the reference says`;
});

/** Builds a Service and a StatefulSet that are ready for the gate. The server is the second container. */
function buildSet(name: string, excludedPorts: string | null): string {
  const {
    containers: [server],
  } = buildPod(name).spec;
  const metadata = { name, namespace };
  const labels = { app: name };
  const annotations =
    excludedPorts === null
      ? undefined
      : { 'traffic.sidecar.istio.io/excludeInboundPorts': excludedPorts };
  const env = [
    { name: 'ETCD_ROOT_PASSWORD', valueFrom: { secretKeyRef: { name, key: 'password' } } },
  ];
  const containers = [
    { ...server, name: 'exporter' },
    { ...server, name: 'etcd', image: 'bitnami/etcd:3.5', ports: [], env },
  ];
  const template = {
    metadata: { labels, annotations },
    spec: { automountServiceAccountToken: false, containers },
  };
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata,
      spec: {
        serviceName: name,
        replicas: 3,
        minReadySeconds: 20,
        selector: { matchLabels: labels },
        template,
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { clusterIP: 'None', publishNotReadyAddresses: true, selector: labels },
    },
  ]
    .map((object) => JSON.stringify(object))
    .join('\n---\n');
}

const podMetadata = z.object({ labels: z.unknown(), annotations: z.unknown().optional() });

/** Returns the pod that the API server would store for the first manifest's template. */
async function admitPod(manifests: string, owner: string) {
  const { metadata, spec } = parseAllDocuments(manifests).map((one) => one.toJS())[0].spec.template;
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: owner, uid: owner }];
  const admitted = await create(
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...metadata, name: 'member-0', ownerReferences },
      spec,
    },
    '--dry-run=server',
  );
  return { metadata: podMetadata.parse(admitted['metadata']), spec: admitted.spec };
}

clusterCase(
  'whole',
  "a StatefulSet's policy makes the same pod as an edited template",
  async () => {
    const variants = [
      ['--ask=server,peers', '--pod-login'],
      ['--gate', '--native-sidecar', '--server-client-secret=login'],
    ];
    for (const [index, options] of variants.entries()) {
      const name = `set-${index}`;
      const args = ['--profile=etcd', ...options];
      const original = buildSet(name, null);
      const unchanged = await admitPod(original, name);
      await applyOutput(runInject(original, '--policy', ...args).text);
      await eventually({
        what: `the policy for ${name}`,
        withinMs: TIMEOUT_MS,
        check: async () =>
          JSON.stringify(await admitPod(original, name)).includes(
            'QUORUM_PROBE_SERVER_CLIENT_CONFIG',
          ) || null,
      });
      assert.deepEqual(await admitPod(original, 'another-set'), unchanged);
      // An upgrade may change the annotation after the policy was generated.
      for (const excludedPorts of [null, '', '2888,3888', '2888, 4888', '*']) {
        const upgraded = buildSet(name, excludedPorts);
        assert.deepEqual(
          await admitPod(upgraded, name),
          await admitPod(runInject(upgraded, ...args).text, name),
        );
      }
    }
    return "the pods are equal, also with the gate and with the pod's own Istio annotation";
  },
);
