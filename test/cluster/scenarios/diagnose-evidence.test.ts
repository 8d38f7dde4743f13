// Stages faults whose obvious explanation is wrong, and carries out the runbook's repair of a volume.
import { before } from 'node:test';
import { clusterCase } from '../harness/case.ts';
import { HEALTHY, START_MS, waitForFirstLine } from '../harness/diagnosing.ts';
import { kubectl, runKubectl } from '../harness/kubernetes.ts';
import { readCodeBlocks } from '../harness/manual.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { apply } from '../harness/overlay.ts';
import { deployZooKeeper, expectFirstScreen, type Setup } from '../harness/plain-zookeeper.ts';
import { openShell } from '../harness/shell.ts';

const POD = 'zookeeper-2';
const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const PERSISTENT: Setup = {
  podSpec: { volumes: [], securityContext: { runAsUser: 1000, fsGroup: 1000 } },
  setSpec: { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM }] },
};
/** The length of a ConnectRequest, followed by its 28 bytes, which may all be zero. */
const CONNECT_REQUEST = `\\0\\0\\0\\034${'\\0'.repeat(28)}`;
let namespace: string;

before(async () => {
  namespace = await makeNamespace('evidence', 'privileged');
  await deployZooKeeper(namespace, PERSISTENT);
});

const run = (...args: string[]): Promise<string> => runKubectl(namespace, args);
const create = (object: object): Promise<unknown> => apply(namespace, JSON.stringify(object));
const scaleDns = (replicas: number): Promise<string> =>
  kubectl(['scale', '--namespace=kube-system', 'deployment/coredns', `--replicas=${replicas}`]);

function waitUntilHealthy(): Promise<string> {
  return waitForFirstLine(namespace, { line: HEALTHY, code: 0, withinMs: START_MS });
}

function replacePod(change: Setup = {}): Promise<void> {
  const podSpec = { ...PERSISTENT.podSpec, ...change.podSpec };
  return deployZooKeeper(namespace, { ...PERSISTENT, ...change, podSpec }, POD);
}

/** Declares a case that starts from a healthy ensemble and ends with `undo`. */
function faultCase(name: string, check: () => Promise<string>, undo: () => Promise<unknown>): void {
  clusterCase('whole', `the first screen explains ${name}`, async () => {
    await waitUntilHealthy();
    try {
      return await check();
    } finally {
      await undo();
    }
  });
}

faultCase(
  'a client Service that also selects another release',
  async () => {
    const labels = { app: 'zookeeper' };
    const { spec } = JSON.parse(await run('get', 'pod', POD, '--output=json'));
    const [{ image }] = spec.containers;
    const script =
      'cd /tmp; printf "dataDir=/tmp\\nclientPort=2181\\n" > zoo.cfg; ZOOCFGDIR=/tmp exec zkServer.sh start-foreground';
    const containers = [{ name: 'zookeeper', image, command: ['bash', '-c', script] }];
    const metadata = { name: 'other-0', labels };
    await create({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } });
    await create({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'client' },
      spec: { selector: labels, ports: [{ port: 2181 }] },
    });
    return expectFirstScreen(
      namespace,
      'client-service-foreign-endpoints',
      /^NOT HEALTHY.*also sends clients to other-0.*Add a label to spec\.selector/,
    );
  },
  () => run('delete', 'pod/other-0', 'service/client', '--now'),
);

faultCase(
  'a label that was removed from a running member',
  async () => {
    await run('label', 'pod', POD, 'app-');
    return expectFirstScreen(
      namespace,
      'pod-not-selected',
      /kubectl label pod zookeeper-2 --overwrite app=zookeeper/,
    );
  },
  () => run('label', 'pod', POD, '--overwrite', 'app=zookeeper'),
);

faultCase(
  'a scheduler that is not installed',
  async () => {
    await replacePod({ podSpec: { schedulerName: 'stork' } });
    return expectFirstScreen(namespace, 'scheduler-missing', /stork.*schedulerName/);
  },
  replacePod,
);

faultCase(
  'a cluster without DNS',
  async () => {
    await scaleDns(0);
    await kubectl(['wait', '-n', 'kube-system', 'pod', '-l', 'k8s-app=kube-dns', '--for=delete']);
    await run('delete', 'pod', POD);
    return expectFirstScreen(namespace, 'dns-unavailable', /cluster's DNS has no ready pod/);
  },
  () => scaleDns(1),
);

faultCase(
  'an option that the JVM does not know',
  async () => {
    await replacePod({ script: 'SERVER_JVMFLAGS=-XX:+UseConcMarkSweepGC' });
    return expectFirstScreen(namespace, 'jvm-option-refused', /UseConcMarkSweepGC/);
  },
  replacePod,
);

faultCase(
  'a full volume',
  async () => {
    const volumes = [{ name: 'small', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }];
    await replacePod({
      podSpec: { volumes },
      container: { volumeMounts: [{ name: 'small', mountPath: '/data' }] },
      script: 'cat /dev/zero > filler',
    });
    return expectFirstScreen(namespace, 'disk-full', /No space left|volume is full/);
  },
  replacePod,
);

clusterCase('whole', "the runbook's commands repair the volume of a crashing pod", async () => {
  await waitUntilHealthy();
  // A request for a new session is a transaction, so it makes each server write a log file.
  const openSession = `exec 3<>/dev/tcp/127.0.0.1/2181; printf '${CONNECT_REQUEST}' >&3; head -c 4 <&3`;
  await run('exec', POD, '--', 'bash', '-c', openSession);
  await replacePod({ config: 'dataLogDir=/data/logs' });
  await expectFirstScreen(namespace, 'data-dirs-mixed-up', /dataLogDir/);

  const shell = await openShell(namespace);
  const [definitions] = readCodeBlocks('deploy/RUNBOOK.md', 'Start here', 'sh');
  const [copy] = readCodeBlocks('deploy/RUNBOOK.md', 'Repairing a volume', 'sh');
  const move = 'mkdir -p /data/logs/version-2 && mv /data/version-2/log.* /data/logs/version-2';
  await shell.run(
    [
      definitions,
      `NAMESPACE=${namespace} POD=${POD}`,
      copy,
      `kube exec "$POD-repair" -c "$CONTAINER" -- bash -c '${move}'`,
      'kube delete pod "$POD-repair" --now',
    ].join('\n'),
  );
  return waitUntilHealthy();
});

async function reinstall(purpose: string): Promise<void> {
  await dropNamespace(namespace);
  namespace = await makeNamespace(purpose, 'privileged');
}

clusterCase('whole', 'the first screen explains one volume that all members share', async () => {
  await reinstall('shared-volume');
  const metadata = { name: 'shared' };
  await create({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: CLAIM });
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: metadata.name } }];
  await deployZooKeeper(namespace, {
    podSpec: { ...PERSISTENT.podSpec, volumes },
    script: 'echo 1 > myid',
  });
  return expectFirstScreen(namespace, 'shared-volume', /its own volume/);
});

clusterCase(
  'whole',
  'the first screen explains a first install that waits for itself',
  async () => {
    await reinstall('deadlock');
    const check = 'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; [[ $(cat <&3) == *Mode:* ]]';
    await deployZooKeeper(namespace, {
      container: { readinessProbe: { exec: { command: ['bash', '-c', check] } } },
      setSpec: { podManagementPolicy: 'OrderedReady' },
    });
    return expectFirstScreen(namespace, 'ordered-start-deadlock', /passes without a quorum/);
  },
);
