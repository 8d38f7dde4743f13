import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { completeStep, type Deployment, TARGET } from '../acceptance/deployment.ts';
import { NAME, PASSWORD } from '../acceptance/servers.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { readGuideFault } from './guide-drill.ts';
import type { ExpectedResponse } from './responder.ts';

export interface Incident {
  readonly title: string;
  readonly pageWithinMs?: number;
  readonly alert: 'QuorumLost' | 'QuorumWritesFailing';
  readonly inject: (deployment: Deployment) => Promise<ExpectedResponse>;
}

/** Incidents that follow each other on one installation. */
export interface Drill {
  readonly setup: 'zookeeper' | 'redis-sentinel' | 'redis-cluster' | 'etcd';
  /**
   * `created` means that the pods have had the sidecar since their first start. `upgraded` means that a
   * harmless change of the pod template has just been rolled out.
   */
  readonly stage: 'created' | 'installed' | 'upgraded';
  readonly editManifest?: (manifest: string) => string;
  /** Further flags of `inject` for the stage `created`. */
  readonly injectFlags?: string;
  readonly prepare?: (deployment: Deployment) => Promise<void>;
  readonly incidents: readonly Incident[];
}

const SCALED_TO_ONE: Incident = {
  title: 'the StatefulSet is scaled to one pod',
  alert: 'QuorumLost',
  async inject({ shell }) {
    await shell.run(readGuideFault().replaceAll('zookeeper', NAME));
    return { firstLine: /No quorum/, cause: 'scaled-below-voters' };
  },
};

const MISSING_COMMAND: Incident = {
  title: 'two pods get a command that does not exist',
  alert: 'QuorumLost',
  async inject({ shell }) {
    const containers = [{ name: 'zookeeper', command: ['/missing'] }];
    const spec = {
      updateStrategy: { type: 'OnDelete', rollingUpdate: null },
      template: { spec: { containers } },
    };
    await shell.run(
      `kubectl patch ${TARGET} -p '${JSON.stringify({ spec })}'; kubectl delete pod db-1 db-2 --wait=false`,
    );
    return { firstLine: /No quorum.*new revision/, cause: 'container-start-failed' };
  },
};

const TWO_FROZEN: Incident = {
  title: 'two servers are frozen',
  alert: 'QuorumLost',
  async inject({ namespace, shell }) {
    const faults = await startFaultInjector();
    await Promise.all(
      ['db-0', 'db-1'].map((pod) => faults.signal(namespace, pod, 'zookeeper', 'STOP')),
    );
    const act = () => shell.run('kubectl delete pod db-0; kubectl delete pod db-1');
    return {
      firstLine: /No quorum.*db-0 and db-1 are hung$/,
      cause: 'hung',
      prose: { says: /delete the pod\. Then do the same for db-1/, act },
    };
  },
};

const QUOTA: Incident = {
  title: 'a quota keeps two deleted pods from returning',
  alert: 'QuorumLost',
  async inject({ shell }) {
    await shell.run('kubectl create quota small --hard=pods=1; kubectl delete pod db-1 db-2');
    const act = () => shell.run(`kubectl patch quota small -p '{"spec":{"hard":{"pods":3}}}'`);
    return {
      firstLine: /No quorum.*cannot be created$/,
      cause: 'pod-creation-failed',
      prose: { says: /quota: small.*Change the pod template, or the quota/, act },
    };
  },
};

export function runRedisCli(
  { shell, servers }: Deployment,
  args: string,
  pod = 'db-0',
): Promise<string> {
  const address = servers.addresses.get(pod) ?? assert.fail(`${pod} has no address`);
  return shell.run(`REDISCLI_AUTH=${PASSWORD} redis-cli -e -h ${address} ${args}`);
}

/** The node's volumes are local folders, so a test reaches a pod's files without a copy of the pod. */
export async function findVolumeFolder({ shell }: Deployment, pod: string): Promise<string> {
  const volume = await shell.run(`kubectl get pvc data-${pod} -o jsonpath='{.spec.volumeName}'`);
  return shell.run(`kubectl get pv ${volume} -o jsonpath='{.spec..path}'`);
}

/** The faults address db-0. A scale-down of the master could also lose writes before any repair has begun. */
async function moveMasterToFirstPod(deployment: Deployment): Promise<void> {
  await runRedisCli(deployment, 'config set replica-priority 1');
  await eventually({
    what: 'db-0 is the master of both replicas',
    withinMs: 180_000,
    pollMs: 3_000,
    async check() {
      const info = await runRedisCli(deployment, 'info replication');
      if (info.includes('role:master')) return info.includes('connected_slaves:2') || null;
      assert.match(
        await runRedisCli(deployment, '-p 26379 sentinel replicas mymaster'),
        /priority\n1\n/,
      );
      await runRedisCli(deployment, '-p 26379 sentinel failover mymaster');
      return null;
    },
  });
  await completeStep(deployment, 'assertSynced');
}

function expectRefusal(
  reason: string,
  says: RegExp,
  act: () => Promise<unknown>,
): ExpectedResponse {
  return {
    firstLine: new RegExp(`Writes are failing \\(${reason}\\)`),
    cause: 'server-rejects-work',
    prose: { says, act },
  };
}

const MEMORY_FULL: Incident = {
  title: 'the master reaches maxmemory',
  alert: 'QuorumWritesFailing',
  async inject(deployment) {
    await runRedisCli(deployment, 'config set maxmemory 100kb');
    return expectRefusal('memory-full', /raise maxmemory/, () =>
      runRedisCli(deployment, 'config set maxmemory 100mb'),
    );
  },
};

const SAVE_FAILED: Incident = {
  title: 'the master may not write to its volume',
  alert: 'QuorumWritesFailing',
  async inject(deployment) {
    const { run } = deployment.shell;
    const folder = await findVolumeFolder(deployment, 'db-0');
    const setMode = (mode: string) => run(`chmod ${mode} '${folder}'`);
    // Such a master also rejects PING, so the Sentinels would otherwise end the outage before it pages.
    for (const pod of deployment.pods)
      await runRedisCli(
        deployment,
        '-p 26379 sentinel set mymaster down-after-milliseconds 600000',
        pod,
      );
    await setMode('a-w');
    await runRedisCli(deployment, "config set save '5 1'");
    return expectRefusal('save-failed', /correct its permissions/, () => setMode('a+w'));
  },
};

const REPLICA_FROZEN: Incident = {
  title: 'a replica that min-replicas-to-write needs is frozen',
  alert: 'QuorumWritesFailing',
  async inject(deployment) {
    const faults = await startFaultInjector();
    const signal = (name: 'STOP' | 'CONT') =>
      faults.signal(deployment.namespace, 'db-2', 'redis', name);
    await runRedisCli(deployment, 'config set min-replicas-to-write 2');
    await signal('STOP');
    return expectRefusal('replicas-missing', /start or repair the replicas/, () => signal('CONT'));
  },
};

/** The client keeps writing although the remedy says to stop it, which can only lose more writes. */
const MASTER_LEFT_ALONE: Incident = {
  ...SCALED_TO_ONE,
  async inject(deployment) {
    const act = () => runRedisCli(deployment, '--rdb backup.rdb');
    return {
      ...(await SCALED_TO_ONE.inject(deployment)),
      cause: 'accepts-writes-alone',
      prose: { says: /back up this server's data/, act },
    };
  },
};

const REDIS = { setup: 'redis-sentinel', prepare: moveMasterToFirstPod } as const;

export const DRILLS: readonly Drill[] = [
  { setup: 'zookeeper', stage: 'installed', incidents: [SCALED_TO_ONE, MISSING_COMMAND] },
  { ...REDIS, stage: 'installed', incidents: [SAVE_FAILED, REPLICA_FROZEN] },
  { setup: 'zookeeper', stage: 'upgraded', incidents: [TWO_FROZEN, QUOTA] },
  { ...REDIS, stage: 'upgraded', incidents: [MEMORY_FULL, MASTER_LEFT_ALONE] },
];
