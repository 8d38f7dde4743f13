// Incidents whose cause lies outside the servers. The page must name it, with the help of the cluster's own metrics.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../support/eventually.ts';
import { run } from '../../../support/programs.ts';
import { completeStep, type Deployment, TARGET } from '../acceptance/deployment.ts';
import { NAME } from '../acceptance/servers.ts';
import { registerCleanup } from '../harness/cleanup.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { findVolumeFolder } from './faults.ts';
import type { Drill, Incident } from './incident.ts';
import { findKubeletPath } from './kubernetes-metrics.ts';

const MEMORY_LIMIT_TOO_LOW: Incident = {
  title: 'two pods get a memory limit that the server exceeds',
  alert: 'QuorumLost',
  sentence: /The container zookeeper was OOM-killed on db-1 and db-2/,
  headline: /No quorum/,
  cause: 'oom-killed',
  isCausedByRevision: true,
  async inject({ shell }) {
    await shell.run(`
      kubectl patch ${TARGET} -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'
      kubectl set resources ${TARGET} -c zookeeper --limits=memory=24Mi
      kubectl delete pod db-1 db-2 --wait=false`);
    return { kept: 'db-0' };
  },
};

const VOLUME_MIB = 64;

/** The node's volumes are folders on one disk, so each gets a small file system of its own. */
async function limitVolumes(deployment: Deployment): Promise<void> {
  const { shell, pods } = deployment;
  const folders = await Promise.all(pods.map((pod) => findVolumeFolder(deployment, pod)));
  await shell.run(`
    kubectl scale ${TARGET} --replicas=0
    kubectl wait pod --all --for=delete --timeout=2m`);
  for (const folder of folders) {
    await shell.run(`
      rm -rf saved; cp -a ${folder} saved
      mount -t tmpfs -o size=${VOLUME_MIB}m tmpfs ${folder}
      cp -a saved/. ${folder}`);
    registerCleanup(() => run('umount', ['--lazy', folder]));
  }
  await shell.run(`kubectl scale ${TARGET} --replicas=${pods.length}`);
  await completeStep(deployment, 'assertSynced');
}

const VOLUMES_FULL: Incident = {
  title: 'all volumes fill up',
  alert: 'QuorumLost',
  sentence: /A volume is full on db-0, db-1 and db-2/,
  headline: /a volume is full/,
  cause: 'disk-full',
  actions: ['expand-volumes'],
  async inject(deployment) {
    const { api, namespace, pods, shell } = deployment;
    const folders = await Promise.all(pods.map((pod) => findVolumeFolder(deployment, pod)));
    // The kubelet measures a volume every one to two minutes, and a real volume takes longer than that to fill.
    const filler = Buffer.alloc((VOLUME_MIB - 2) * 1024 * 1024);
    for (const folder of folders) writeFileSync(join(folder, 'filler'), filler);
    const path = await findKubeletPath(deployment);
    const available = new RegExp(`(?<=_available_bytes{namespace="${namespace}".*} ).*`, 'g');
    await eventually({
      what: 'the kubelet has measured the volumes',
      withinMs: 180_000,
      pollMs: 3_000,
      async check() {
        const values = (await api.get(path)).body.match(available) ?? [];
        return values.filter((bytes) => Number(bytes) < 3e6).length === pods.length || null;
      },
    });
    for (const folder of folders) await shell.attempt(`cat /dev/zero >>${folder}/filler`);
  },
};

const POLICY = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'clients-only' },
  spec: {
    podSelector: { matchLabels: { app: NAME } },
    ingress: [{ ports: [{ port: 2181 }, { port: 4888 }] }],
  },
};

const POLICY_WITHOUT_PEER_PORTS: Incident = {
  title: 'two servers restart under a NetworkPolicy that lacks the peer ports',
  alert: 'QuorumLost',
  sentence:
    /A network fault, a policy or a failed node drops the packets (?:to|from) db-\d(?:(?:,| and) db-\d)*/,
  headline: /NetworkPolicy \S+\/clients-only does not allow ports 2888, 3888/,
  cause: 'policy-blocks-peers',
  actions: ['allow-ports'],
  async inject({ namespace, pods, shell }) {
    await shell.run(`kubectl apply -f - <<'END'\n${JSON.stringify(POLICY)}\nEND`);
    // The node enforces no policy, so iptables rules stand in for a network plugin until the policy has changed.
    const faults = await startFaultInjector();
    const undos: (() => Promise<void>)[] = [];
    for (const pod of pods) undos.push(await faults.blockNewConnections(namespace, pod, 'DROP'));
    await Promise.all(['db-0', 'db-1'].map((pod) => faults.kill(namespace, pod, 'zookeeper')));
    return {
      kept: 'db-2',
      async onAction(name) {
        if (name === 'allow-ports') for (const undo of undos) await undo();
      },
    };
  },
};

const ZOOKEEPER = { setup: 'zookeeper', stage: 'created', scrapesKubernetes: true } as const;

export const CAUSE_DRILLS: readonly Drill[] = [
  { ...ZOOKEEPER, incidents: [MEMORY_LIMIT_TOO_LOW] },
  { ...ZOOKEEPER, prepare: limitVolumes, incidents: [VOLUMES_FULL] },
  { ...ZOOKEEPER, incidents: [POLICY_WITHOUT_PEER_PORTS] },
];
