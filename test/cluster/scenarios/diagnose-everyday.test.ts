// Stages 22 everyday faults of Kubernetes objects and servers, and checks the first screen of `diagnose`.
import { before } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { HEALTHY, START_MS, waitForFirstLine, ZOOKEEPER } from '../harness/diagnosing.ts';
import { IMAGES } from '../harness/images.ts';
import { kubectl, runKubectl } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply } from '../harness/overlay.ts';
import { deployZooKeeper, expectFirstScreen, type Setup } from '../harness/plain-zookeeper.ts';
import { defineEtcd } from '../harness/systems.ts';

const POD = 'zookeeper-2';
let namespace: string;

before(async () => {
  namespace = await makeNamespace('everyday', 'privileged');
  await deployZooKeeper(namespace, {});
  await waitUntilHealthy();
});

function waitUntilHealthy(target = ZOOKEEPER): Promise<string> {
  return waitForFirstLine(namespace, { line: HEALTHY, code: 0, withinMs: START_MS, target });
}

const run = (...args: string[]): Promise<string> => runKubectl(namespace, args);
const patch = (object: string, change: object): Promise<string> =>
  run('patch', object, '--type=merge', `--patch=${JSON.stringify(change)}`);
const replacePod = (setup: Setup) => (): Promise<void> => deployZooKeeper(namespace, setup, POD);
const enforcePodSecurity = (level: string): Promise<string> =>
  kubectl([
    'label',
    'namespace',
    namespace,
    '--overwrite',
    `pod-security.kubernetes.io/enforce=${level}`,
  ]);

async function reinstall(setup: Setup): Promise<void> {
  await run('delete', ZOOKEEPER, '--cascade=foreground', '--ignore-not-found');
  await deployZooKeeper(namespace, setup);
}

async function createClientService(app: string): Promise<void> {
  const spec = { selector: { app }, ports: [{ port: 2181 }] };
  const metadata = { name: 'zookeeper-client' };
  await apply(namespace, JSON.stringify({ apiVersion: 'v1', kind: 'Service', metadata, spec }));
}

interface Fault {
  readonly name: string;
  readonly stage: () => Promise<unknown>;
  /** Removes what the next `deployZooKeeper` would not remove. */
  readonly undo?: () => Promise<unknown>;
  readonly code: string;
  /** The cause and the fix that the first screen must show. */
  readonly screen: RegExp;
  readonly target?: string;
}

const DATA = { name: 'data', emptyDir: {} };
const RUOK =
  'exec 3<>/dev/tcp/127.0.0.1/2181; echo ruok >&3; read -r line <&3; echo "$line"; [ "$line" = imok ]';
const ETCD = 'statefulset/etcd';
const runEtcdctl = (...args: string[]): Promise<string> =>
  run('exec', 'etcd-0', '--', 'etcdctl', ...args);

/** The first faults replace one pod of a working ensemble. The later ones reinstall it. */
const FAULTS: readonly Fault[] = [
  {
    name: 'a client Service with a wrong selector',
    stage: () => createClientService('zk'),
    undo: () => createClientService('zookeeper'),
    code: 'client-service-without-endpoints',
    screen: /Change spec\.selector.*selects app=zk, but zookeeper-0 has app=zookeeper/,
  },
  {
    name: 'a finalizer on a deleted pod',
    async stage() {
      await patch(`pod/${POD}`, { metadata: { finalizers: ['example.com/backup'] } });
      await run('delete', 'pod', POD, '--wait=false');
      await run('wait', `pod/${POD}`, '--for=jsonpath={.status.phase}=Failed');
    },
    undo: () => patch(`pod/${POD}`, { metadata: { finalizers: null } }),
    code: 'pod-terminating',
    screen: /finalizer example\.com\/backup.*remove the finalizer/,
  },
  {
    name: 'a missing ConfigMap',
    stage: replacePod({
      podSpec: { volumes: [DATA, { name: 'config', configMap: { name: 'absent' } }] },
      container: { volumeMounts: [{ name: 'config', mountPath: '/config' }] },
    }),
    code: 'volume-mount-failed',
    screen: /configmap "absent" not found.*Create the object or key/,
  },
  {
    name: 'a missing Secret',
    stage: replacePod({ container: { envFrom: [{ secretRef: { name: 'absent' } }] } }),
    code: 'container-start-failed',
    screen: /secret "absent" not found.*Correct the .*Secret/,
  },
  {
    name: 'a failing init container',
    stage: replacePod({
      podSpec: {
        initContainers: [
          { name: 'setup', image: IMAGES.zookeeper, command: ['bash', '-c', 'exit 3'] },
        ],
      },
    }),
    code: 'init-container-failed',
    screen: /kubectl logs zookeeper-2 -c setup/,
  },
  {
    name: 'an image that does not exist',
    stage: replacePod({ container: { image: 'zookeeper:absent', imagePullPolicy: 'Never' } }),
    code: 'image-pull-failed',
    screen: /correct its name/,
  },
  {
    name: 'an exhausted ResourceQuota',
    async stage() {
      await run('create', 'quota', 'pods', '--hard=pods=2');
      await deployZooKeeper(namespace, {}, POD);
    },
    undo: () => run('delete', 'quota', 'pods'),
    code: 'pod-creation-failed',
    screen: /quota: pods.*Change the pod template, or the quota/,
  },
  {
    name: 'a stricter Pod Security level',
    async stage() {
      await enforcePodSecurity('restricted');
      // The change makes the controller try again at once.
      await patch(ZOOKEEPER, { metadata: { annotations: { retry: '1' } } });
      await run('delete', 'pod', POD, '--ignore-not-found');
      await waitForEvent(/violates PodSecurity/);
    },
    async undo() {
      await enforcePodSecurity('privileged');
      await patch(ZOOKEEPER, { metadata: { annotations: { retry: '2' } } });
      await run('wait', `pod/${POD}`, '--for=create', '--timeout=120s');
    },
    code: 'pod-creation-failed',
    screen: /violates PodSecurity.*Change the pod template/,
  },
  {
    name: 'a liveness probe that kills a slow start',
    stage: replacePod({
      script: 'sleep 60',
      container: { livenessProbe: { tcpSocket: { port: 2181 }, periodSeconds: 1 } },
    }),
    code: 'liveness-probe-failed',
    screen: /startupProbe/,
  },
  {
    name: 'a heap that is too small',
    stage: replacePod({ script: 'SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Xms4m -Xmx4m"' }),
    code: 'heap-exhausted',
    screen: /-Xmx/,
  },
  {
    name: 'an invalid value in zoo.cfg',
    stage: replacePod({ config: 'tickTime=2s' }),
    code: 'invalid-configuration',
    screen: /Correct the setting.*"2s"/,
  },
  {
    name: 'quorum TLS on one member',
    stage: replacePod({ config: 'sslQuorum=true' }),
    code: 'tls-handshake-failed',
    screen: /sslQuorum/,
  },
  {
    name: 'another server list on one member',
    stage: replacePod({
      get config() {
        return `server.4=zookeeper-3.zookeeper.${namespace}.svc.cluster.local:2888:3888`;
      },
      script: 'sed /^server.1=/d zoo.cfg > edited.cfg; cat edited.cfg > zoo.cfg',
    }),
    code: 'voter-lists-differ',
    screen: /voter list of zookeeper-2 differs.*(?:restart only zookeeper-2|not confirmed)/,
  },
  {
    name: 'a CPU limit that starves the server',
    stage: replacePod({ container: { resources: { limits: { cpu: '20m' } } } }),
    code: 'cpu-throttled',
    screen: /CPU limit of 20m.*resources\.limits\.cpu/,
  },
  {
    name: 'a readiness check that the server does not allow',
    stage: replacePod({
      container: { readinessProbe: { exec: { command: ['bash', '-c', RUOK] } } },
    }),
    code: 'pod-not-ready',
    screen: /4lw\.commands\.whitelist.*ruok is not executed/,
  },
  {
    name: 'a headless Service with a wrong selector',
    async stage() {
      await deployZooKeeper(namespace, {});
      await patch('service/zookeeper', { spec: { selector: { app: 'zk' } } });
      await run('delete', 'pod', POD);
    },
    code: 'service-without-member',
    screen: /^NOT HEALTHY.*selector of the Service zookeeper does not match.*Change spec\.selector/,
  },
  {
    name: 'a deleted headless Service',
    async stage() {
      await run('delete', 'service', 'zookeeper');
      await run('delete', 'pod', POD);
    },
    code: 'service-missing',
    screen: /^NOT HEALTHY.*Create a headless service zookeeper/,
  },
  {
    name: 'the client Service as serviceName',
    stage: () => reinstall({ setSpec: { serviceName: 'zookeeper-client' } }),
    code: 'names-of-no-pod',
    screen: /Set serviceName: zookeeper\./,
  },
  {
    name: 'a storage class that does not exist',
    stage: () =>
      reinstall({
        podSpec: { volumes: [] },
        setSpec: {
          volumeClaimTemplates: [
            {
              metadata: { name: 'data' },
              spec: {
                storageClassName: 'fast-ssd',
                accessModes: ['ReadWriteOnce'],
                resources: { requests: { storage: '1Gi' } },
              },
            },
          ],
        },
      }),
    code: 'storage-class-missing',
    screen: /"fast-ssd" not found.*Create that StorageClass/,
  },
  {
    name: 'a first install that Pod Security rejects',
    async stage() {
      await enforcePodSecurity('restricted');
      await reinstall({});
    },
    async undo() {
      await run('delete', ZOOKEEPER);
      await enforcePodSecurity('privileged');
    },
    code: 'pod-creation-failed',
    screen: /violates PodSecurity.*Change the pod template/,
  },
  {
    name: 'an etcd that exceeds its quota',
    async stage() {
      const { objects } = defineEtcd(IMAGES.etcd);
      const limited = JSON.stringify(Object.values(objects)).replace(
        '"--data-dir',
        '"--quota-backend-bytes=40000","--data-dir',
      );
      await apply(namespace, `{"apiVersion":"v1","kind":"List","items":${limited}}`);
      await waitUntilHealthy(ETCD);
      await runEtcdctl('put', 'key', 'x'.repeat(50_000)).catch(() => 'the write is rejected');
    },
    code: 'server-rejects-work',
    screen: /\(critical\).*NOSPACE.*compact.*defrag.*alarm disarm/,
    target: ETCD,
  },
  {
    name: 'an etcd member that has lost its data',
    async stage() {
      // The controller creates a claim with the same name at once, and kubectl can then wait for ever.
      await run('delete', 'pvc/data-etcd-2', '--wait=false');
      await run('delete', 'pod/etcd-2');
    },
    code: 'member-data-lost',
    screen: /member remove/,
    target: ETCD,
  },
];

function waitForEvent(pattern: RegExp): Promise<boolean> {
  return eventually({
    what: `an event matches ${pattern.source}`,
    withinMs: START_MS,
    check: async () => pattern.test(await run('get', 'events')) || null,
  });
}

for (const { name, stage, undo, code, screen, target = ZOOKEEPER } of FAULTS) {
  clusterCase('whole', `the first screen explains ${name}`, async () => {
    try {
      await stage();
      return await expectFirstScreen(namespace, code, screen, { target });
    } finally {
      await undo?.();
    }
  });
}
