// Faults in the data and the settings of a server.
import { HEALTHY, START_MS, waitForFirstLine } from '../harness/diagnosing.ts';
import { IMAGES } from '../harness/images.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { apply } from '../harness/overlay.ts';
import { deployZooKeeper } from '../harness/plain-zookeeper.ts';
import { deletePods } from '../harness/pod-deletion.ts';
import { defineEtcd } from '../harness/systems.ts';
import {
  ALL_PODS,
  changeTemplate,
  damageVolume,
  LAST_POD,
  PERSISTENT,
  startEnsemble,
} from './ensemble.ts';
import type { Faults } from './fault.ts';

const ETCD = 'statefulset/etcd';
/** The length of a ConnectRequest, followed by its 28 bytes, which may all be zero. */
const CONNECT_REQUEST = `\\0\\0\\0\\034${'\\0'.repeat(28)}`;
const WRITE_EPOCHS =
  'mkdir -p version-2; printf 2 > version-2/currentEpoch; printf 1 > version-2/acceptedEpoch';

async function startEtcd(namespace: string, ...flags: readonly string[]): Promise<void> {
  const items = JSON.stringify(Object.values(defineEtcd(IMAGES.etcd).objects)).replace(
    '"--data-dir',
    `${flags.map((flag) => `"${flag}",`).join('')}"--data-dir`,
  );
  await apply(namespace, `{"apiVersion":"v1","kind":"List","items":${items}}`);
  await waitForFirstLine(namespace, { line: HEALTHY, code: 0, withinMs: START_MS, target: ETCD });
}

export const SERVER_FAULTS = {
  'corrupt-snapshot': {
    // A snapshot that ends with this marker passes the check for truncation.
    stage: damageVolume(
      String.raw`rm -f version-2/snapshot.*; printf 'this is not a snapshot\0\0\0\1/' > version-2/snapshot.1`,
    ),
    code: 'corrupt-snapshot',
    hasViewerFolder: true,
  },
  'epoch-mismatch': {
    stage: damageVolume(WRITE_EPOCHS),
    code: 'epoch-mismatch',
    hasViewerFolder: true,
  },
  'myid-not-in-server-list': {
    stage: damageVolume('echo 7 > myid'),
    code: 'myid-not-in-server-list',
    hasViewerFolder: true,
  },
  'own-address-not-local': {
    stage: damageVolume('echo 2 > myid'),
    code: 'own-address-not-local',
    hasViewerFolder: true,
  },
  'duplicate-myid': {
    stage: damageVolume('echo 2 > myid', { config: 'quorumListenOnAllIPs=true' }),
    code: 'duplicate-myid',
    hasViewerFolder: true,
  },
  'data-dir-not-writable': {
    stage: damageVolume('chmod 555 version-2', { script: 'chmod 555 version-2 2> /dev/null' }),
    code: 'data-dir-not-writable',
    hasViewerFolder: true,
  },
  'template-writes-epochs': {
    stage: changeTemplate({ script: WRITE_EPOCHS }),
    code: 'epoch-mismatch',
  },
  'template-writes-unknown-myid': {
    stage: changeTemplate({ script: 'echo 7 > myid' }),
    code: 'myid-not-in-server-list',
  },
  'template-writes-other-myid': {
    stage: changeTemplate({ script: 'echo 2 > myid' }),
    code: 'own-address-not-local',
  },
  'template-writes-duplicate-myid': {
    stage: changeTemplate({ script: 'echo 2 > myid; echo quorumListenOnAllIPs=true >> zoo.cfg' }),
    code: 'duplicate-myid',
  },
  'template-protects-data-dir': {
    stage: changeTemplate({ script: 'mkdir -p -m 555 version-2' }),
    code: 'data-dir-not-writable',
  },
  'data-dirs-mixed-up': {
    async stage(namespace) {
      await startEnsemble(namespace, PERSISTENT);
      // A request for a new session is a transaction, so it makes each server write a log file.
      const openSession = `exec 3<>/dev/tcp/127.0.0.1/2181; printf '${CONNECT_REQUEST}' >&3; head -c 4 <&3`;
      await runKubectl(namespace, ['exec', LAST_POD, '--', 'bash', '-c', openSession]);
      const setup = { ...PERSISTENT, config: 'dataLogDir=/data/logs' };
      await deployZooKeeper(namespace, setup, LAST_POD);
    },
    code: 'data-dirs-mixed-up',
  },
  'invalid-configuration': {
    stage: changeTemplate({ config: 'tickTime=2s' }),
    code: 'invalid-configuration',
  },
  'jvm-option-refused': {
    stage: changeTemplate({ script: 'SERVER_JVMFLAGS=-XX:+UseConcMarkSweepGC' }),
    code: 'jvm-option-refused',
  },
  'heap-exhausted': {
    stage: changeTemplate({ script: 'SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Xms4m -Xmx4m"' }),
    code: 'heap-exhausted',
  },
  'disk-full': {
    stage: changeTemplate({
      podSpec: { volumes: [{ name: 'data', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }] },
      script: 'cat /dev/zero > filler',
    }),
    code: 'disk-full',
  },
  'quorum-tls-on-one-member': {
    stage: changeTemplate({ config: 'sslQuorum=true' }),
    code: 'tls-handshake-failed',
  },
  'other-server-list': {
    stage: (namespace) =>
      changeTemplate({
        config: `server.4=zookeeper-3.zookeeper.${namespace}.svc.cluster.local:2888:3888`,
        script: 'sed /^server.1=/d zoo.cfg > edited.cfg; cat edited.cfg > zoo.cfg',
      })(namespace),
    code: 'voter-lists-differ',
  },
  'standalone-mode': {
    stage: changeTemplate({ voters: 0 }, ALL_PODS),
    code: 'standalone-mode',
    hasViewerFolder: true,
  },
  'wrong-cluster-domain': {
    stage: changeTemplate({ domain: 'wrong.local' }, ALL_PODS),
    code: 'own-name-unresolved',
    hasViewerFolder: true,
  },
  'etcd-over-quota': {
    async stage(namespace) {
      await startEtcd(namespace, '--quota-backend-bytes=40000');
      const put = ['exec', 'etcd-0', '--', 'etcdctl', 'put', 'key', 'x'.repeat(50_000)];
      await runKubectl(namespace, put).catch(() => 'the write is rejected');
    },
    code: 'server-rejects-work',
    target: ETCD,
  },
  'etcd-data-lost': {
    async stage(namespace) {
      await startEtcd(namespace);
      // The controller creates a claim with the same name at once, and kubectl can then wait for ever.
      await runKubectl(namespace, ['delete', 'pvc/data-etcd-2', '--wait=false']);
      await deletePods(namespace, 'etcd-2');
    },
    code: 'member-data-lost',
    target: ETCD,
  },
} satisfies Faults;
