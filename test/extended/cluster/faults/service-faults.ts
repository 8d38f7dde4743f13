// Faults of the Services, of the labels that they select, and of the cluster's DNS.
import { IMAGES } from '../harness/images.ts';
import { kubectl, runKubectl } from '../harness/kubernetes.ts';
import { apply } from '../harness/overlay.ts';
import { deployZooKeeper } from '../harness/plain-zookeeper.ts';
import { deletePods } from '../harness/pod-deletion.ts';
import {
  ALL_PODS,
  changeTemplate,
  LAST_POD,
  patchObject,
  SERVING_CHECK,
  startEnsemble,
} from './ensemble.ts';
import type { Faults } from './fault.ts';

async function createClientService(namespace: string, app: string): Promise<void> {
  const spec = { selector: { app }, ports: [{ port: 2181 }] };
  const metadata = { name: 'zookeeper-client' };
  await apply(namespace, JSON.stringify({ apiVersion: 'v1', kind: 'Service', metadata, spec }));
}

function scaleDns(replicas: number): Promise<string> {
  return runKubectl('kube-system', ['scale', 'deployment/coredns', `--replicas=${replicas}`]);
}

export const SERVICE_FAULTS = {
  'service-hides-unready': {
    stage: changeTemplate(
      {
        publishNotReadyAddresses: false,
        container: { readinessProbe: { exec: { command: SERVING_CHECK } } },
      },
      ALL_PODS,
    ),
    code: 'service-hides-unready',
    hasViewerFolder: true,
  },
  'client-service-wrong-selector': {
    async stage(namespace) {
      await startEnsemble(namespace);
      await createClientService(namespace, 'zk');
    },
    code: 'client-service-without-endpoints',
  },
  'client-service-selects-other-release': {
    async stage(namespace) {
      await startEnsemble(namespace);
      const script =
        'cd /tmp; printf "dataDir=/tmp\\nclientPort=2181\\n" > zoo.cfg; ZOOCFGDIR=/tmp exec zkServer.sh start-foreground';
      const command = ['bash', '-c', script];
      const spec = {
        terminationGracePeriodSeconds: 1,
        containers: [{ name: 'zookeeper', image: IMAGES.zookeeper, command }],
      };
      const metadata = { name: 'other-0', labels: { app: 'zookeeper' } };
      await apply(namespace, JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec }));
      await createClientService(namespace, 'zookeeper');
    },
    code: 'client-service-foreign-endpoints',
  },
  'headless-service-wrong-selector': {
    async stage(namespace) {
      await startEnsemble(namespace);
      await patchObject(namespace, 'service/zookeeper', { spec: { selector: { app: 'zk' } } });
      await deletePods(namespace, LAST_POD);
    },
    code: 'service-without-member',
  },
  'headless-service-deleted': {
    async stage(namespace) {
      await startEnsemble(namespace);
      await runKubectl(namespace, ['delete', 'service', 'zookeeper']);
      await deletePods(namespace, LAST_POD);
    },
    code: 'service-missing',
  },
  'client-service-as-service-name': {
    async stage(namespace) {
      await createClientService(namespace, 'zookeeper');
      await deployZooKeeper(namespace, { setSpec: { serviceName: 'zookeeper-client' } });
    },
    code: 'names-of-no-pod',
  },
  'label-removed': {
    async stage(namespace) {
      await startEnsemble(namespace);
      await runKubectl(namespace, ['label', 'pod', LAST_POD, 'app-']);
    },
    code: 'pod-not-selected',
  },
  'dns-unavailable': {
    async stage(namespace) {
      await startEnsemble(namespace);
      await scaleDns(0);
      await kubectl(['wait', '-n', 'kube-system', 'pod', '-l', 'k8s-app=kube-dns', '--for=delete']);
      await deletePods(namespace, LAST_POD);
    },
    async undo() {
      await scaleDns(1);
      await runKubectl('kube-system', ['rollout', 'status', 'deployment/coredns']);
    },
    code: 'dns-unavailable',
  },
} satisfies Faults;
