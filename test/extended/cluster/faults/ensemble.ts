// The steps with which the faults start and change a ZooKeeper that has no sidecar.
import { eventually } from '../../../support/eventually.ts';
import { START_MS } from '../harness/diagnosing.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { deployZooKeeper, type Setup } from '../harness/plain-zookeeper.ts';
import { deletePods } from '../harness/pod-deletion.ts';

export const LAST_POD = 'zookeeper-2';
export const ALL_PODS = ['zookeeper-0', 'zookeeper-1', LAST_POD];

export const CLAIM = {
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
};
export const PERSISTENT: Setup = {
  podSpec: { volumes: [], securityContext: { runAsUser: 1000, fsGroup: 1000 } },
  setSpec: { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM }] },
};

/** This command succeeds only while the server is in a quorum. */
export const SERVING_CHECK = [
  'bash',
  '-c',
  'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; [[ $(cat <&3) == *Mode:* ]]',
];

export async function waitUntilServing(namespace: string, ...pods: string[]): Promise<void> {
  for (const pod of pods) {
    await eventually({
      what: `${pod} serves`,
      withinMs: START_MS,
      pollMs: 1_000,
      check: () => runKubectl(namespace, ['exec', pod, '--', ...SERVING_CHECK]),
    });
  }
}

/** Installs the ensemble, and waits until every member serves. */
export async function startEnsemble(namespace: string, setup: Setup = {}): Promise<void> {
  await deployZooKeeper(namespace, setup);
  await waitUntilServing(namespace, ...ALL_PODS.slice(0, setup.replicas));
}

/** Returns a step that starts a healthy ensemble, changes its template, and replaces the given pods. */
export function changeTemplate(change: Setup, pods: readonly string[] = [LAST_POD]) {
  return async (namespace: string): Promise<void> => {
    await startEnsemble(namespace);
    await deployZooKeeper(namespace, change, ...pods);
  };
}

/** Returns a step that starts a healthy ensemble, runs a script in the last pod's volume, and restarts that server. */
export function damageVolume(script: string, setup: Setup = {}) {
  return async (namespace: string): Promise<void> => {
    await startEnsemble(namespace, { ...PERSISTENT, ...setup });
    await runKubectl(namespace, ['exec', LAST_POD, '--', 'bash', '-ec', `cd /data; ${script}`]);
    await deletePods(namespace, LAST_POD);
  };
}

export function patchObject(namespace: string, object: string, change: object): Promise<string> {
  const patch = `--patch=${JSON.stringify(change)}`;
  return runKubectl(namespace, ['patch', object, '--type=merge', patch]);
}
