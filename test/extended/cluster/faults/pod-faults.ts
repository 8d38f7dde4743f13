// Faults that keep a pod from being created, from starting, or from becoming ready.
import { IMAGES } from '../harness/images.ts';
import { kubectl, runKubectl } from '../harness/kubernetes.ts';
import { apply } from '../harness/overlay.ts';
import { deployZooKeeper } from '../harness/plain-zookeeper.ts';
import {
  CLAIM,
  changeTemplate,
  LAST_POD,
  PERSISTENT,
  patchObject,
  SERVING_CHECK,
  startEnsemble,
} from './ensemble.ts';
import type { Faults } from './fault.ts';

const POD = `pod/${LAST_POD}`;
const RUOK =
  'exec 3<>/dev/tcp/127.0.0.1/2181; echo ruok >&3; read -r line <&3; echo "$line"; [ "$line" = imok ]';

function restrictPodSecurity(namespace: string): Promise<string> {
  const label = 'pod-security.kubernetes.io/enforce=restricted';
  return kubectl(['label', 'namespace', namespace, '--overwrite', label]);
}

export const POD_FAULTS = {
  'oom-killed': {
    stage: changeTemplate({ container: { resources: { limits: { memory: '24Mi' } } } }),
    code: 'oom-killed',
    hasViewerFolder: true,
  },
  'cpu-request-too-large': {
    stage: changeTemplate({ container: { resources: { requests: { cpu: 1000 } } } }),
    code: 'pod-unschedulable',
    hasViewerFolder: true,
  },
  'cpu-throttled': {
    stage: changeTemplate({ container: { resources: { limits: { cpu: '20m' } } } }),
    code: 'cpu-throttled',
  },
  'scheduler-missing': {
    stage: changeTemplate({ podSpec: { schedulerName: 'stork' } }),
    code: 'scheduler-missing',
  },
  finalizer: {
    async stage(namespace) {
      await startEnsemble(namespace);
      await patchObject(namespace, POD, { metadata: { finalizers: ['example.com/backup'] } });
      await runKubectl(namespace, ['delete', POD, '--wait=false']);
      await runKubectl(namespace, ['wait', POD, '--for=jsonpath={.status.phase}=Failed']);
    },
    undo: (namespace) => patchObject(namespace, POD, { metadata: { finalizers: null } }),
    code: 'pod-terminating',
  },
  'config-map-missing': {
    stage: changeTemplate({
      podSpec: {
        volumes: [
          { name: 'data', emptyDir: {} },
          { name: 'config', configMap: { name: 'absent' } },
        ],
      },
      container: { volumeMounts: [{ name: 'config', mountPath: '/config' }] },
    }),
    code: 'volume-mount-failed',
  },
  'secret-missing': {
    stage: changeTemplate({ container: { envFrom: [{ secretRef: { name: 'absent' } }] } }),
    code: 'container-start-failed',
  },
  'init-container-fails': {
    stage: changeTemplate({
      podSpec: {
        initContainers: [
          { name: 'setup', image: IMAGES.zookeeper, command: ['bash', '-c', 'exit 3'] },
        ],
      },
    }),
    code: 'init-container-failed',
  },
  'image-missing': {
    stage: changeTemplate({ container: { image: 'zookeeper:absent', imagePullPolicy: 'Never' } }),
    code: 'image-pull-failed',
  },
  'quota-exhausted': {
    async stage(namespace) {
      await startEnsemble(namespace);
      await runKubectl(namespace, ['create', 'quota', 'pods', '--hard=pods=2']);
      const counted = '--for=jsonpath={.status.used.pods}=3';
      await runKubectl(namespace, ['wait', 'quota/pods', counted]);
      await runKubectl(namespace, ['delete', POD]);
    },
    code: 'pod-creation-failed',
  },
  'pod-security-tightened': {
    async stage(namespace) {
      await startEnsemble(namespace);
      await restrictPodSecurity(namespace);
      await runKubectl(namespace, ['delete', POD]);
    },
    code: 'pod-creation-failed',
  },
  'pod-security-rejects-install': {
    async stage(namespace) {
      await restrictPodSecurity(namespace);
      await deployZooKeeper(namespace, {});
    },
    code: 'pod-creation-failed',
  },
  'liveness-kills-slow-start': {
    stage: changeTemplate({
      script: 'sleep 60',
      container: { livenessProbe: { tcpSocket: { port: 2181 }, periodSeconds: 1 } },
    }),
    code: 'liveness-probe-failed',
  },
  'readiness-command-not-allowed': {
    stage: changeTemplate({
      container: { readinessProbe: { exec: { command: ['bash', '-c', RUOK] } } },
    }),
    code: 'pod-not-ready',
  },
  'storage-class-missing': {
    stage: (namespace) =>
      deployZooKeeper(namespace, {
        podSpec: { volumes: [] },
        setSpec: {
          volumeClaimTemplates: [
            { metadata: { name: 'data' }, spec: { ...CLAIM, storageClassName: 'fast-ssd' } },
          ],
        },
      }),
    code: 'storage-class-missing',
  },
  'shared-volume': {
    async stage(namespace) {
      const metadata = { name: 'shared' };
      const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: CLAIM };
      await apply(namespace, JSON.stringify(claim));
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: metadata.name } }];
      await deployZooKeeper(namespace, {
        podSpec: { ...PERSISTENT.podSpec, volumes },
        script: 'echo 1 > myid',
      });
    },
    code: 'shared-volume',
  },
  'ordered-start-deadlock': {
    stage: (namespace) =>
      deployZooKeeper(namespace, {
        container: { readinessProbe: { exec: { command: SERVING_CHECK } } },
        setSpec: { podManagementPolicy: 'OrderedReady' },
      }),
    code: 'ordered-start-deadlock',
  },
} satisfies Faults;
