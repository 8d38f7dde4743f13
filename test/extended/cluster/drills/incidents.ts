// Incidents that need no data to be discarded, on ensembles that got the sidecar later.
import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';
import { completeStep, type Deployment, TARGET } from '../acceptance/deployment.ts';
import { NAME } from '../acceptance/servers.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { SNAPSHOTS_DELETED } from './data-incidents.ts';
import { findVolumeFolder, runRedisCli } from './faults.ts';
import { readGuideFault } from './guide-drill.ts';
import type { Drill, Incident } from './incident.ts';

const SCALED_TO_ONE: Incident = {
  title: 'the StatefulSet is scaled to one pod',
  alert: 'QuorumLost',
  sentence: /DNS shows no pod for db-1 and db-2/,
  headline: /No quorum/,
  cause: 'scaled-below-voters',
  async inject({ shell }) {
    await shell.run(readGuideFault().replaceAll('zookeeper', NAME));
  },
};

const MISSING_COMMAND: Incident = {
  title: 'two pods get a command that does not exist',
  alert: 'QuorumLost',
  sentence: /The server is not running on db-1 and db-2/,
  headline: /No quorum.*new revision/,
  cause: 'container-start-failed',
  isCausedByRevision: true,
  async inject({ shell }) {
    const containers = [{ name: 'zookeeper', command: ['/missing'] }];
    const spec = {
      updateStrategy: { type: 'OnDelete', rollingUpdate: null },
      template: { spec: { containers } },
    };
    await shell.run(
      `kubectl patch ${TARGET} -p '${JSON.stringify({ spec })}'; kubectl delete pod db-1 db-2 --wait=false`,
    );
    return { kept: 'db-0' };
  },
};

const TWO_FROZEN: Incident = {
  title: 'two servers are frozen',
  alert: 'QuorumLost',
  sentence: /The server does not respond on db-0 and db-1/,
  headline: /No quorum.*db-0 and db-1 are hung$/,
  cause: 'hung',
  async inject({ namespace }) {
    const faults = await startFaultInjector();
    await Promise.all(
      ['db-0', 'db-1'].map((pod) => faults.signal(namespace, pod, 'zookeeper', 'STOP')),
    );
    return { kept: 'db-2' };
  },
};

const QUOTA: Incident = {
  title: 'a quota keeps two deleted pods from returning',
  alert: 'QuorumLost',
  sentence: /DNS shows no pod for db-1 and db-2/,
  headline: /No quorum.*cannot be created$/,
  cause: 'pod-creation-failed',
  actions: ['raise-quota'],
  async inject({ shell }) {
    await shell.run('kubectl create quota small --hard=pods=1; kubectl delete pod db-1 db-2');
    return { kept: 'db-0' };
  },
};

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
  action: string,
): Omit<Incident, 'title' | 'sentence' | 'inject'> {
  return {
    alert: 'QuorumWritesFailing',
    headline: new RegExp(`Writes are failing \\(${reason}\\)`),
    cause: 'server-rejects-work',
    actions: [action],
  };
}

const MEMORY_FULL: Incident = {
  title: 'the master reaches maxmemory',
  sentence: /The server has reached its memory limit on db-0/,
  ...expectRefusal('memory-full', 'raise-maxmemory'),
  async inject(deployment) {
    await runRedisCli(deployment, 'config set maxmemory 100kb');
    return { kept: 'db-0' };
  },
};

const SAVE_FAILED: Incident = {
  title: 'the master may not write to its volume',
  sentence: /The server cannot save its data to disk on db-0/,
  ...expectRefusal('save-failed', 'correct-permissions'),
  async inject(deployment) {
    // Such a master also rejects PING, so the Sentinels would otherwise end the outage before it pages.
    for (const pod of deployment.pods)
      await runRedisCli(
        deployment,
        '-p 26379 sentinel set mymaster down-after-milliseconds 600000',
        pod,
      );
    await deployment.shell.run(`chmod a-w '${await findVolumeFolder(deployment, 'db-0')}'`);
    await runRedisCli(deployment, "config set save '5 1'");
    return { kept: 'db-0' };
  },
};

const REPLICA_FROZEN: Incident = {
  title: 'a replica that min-replicas-to-write needs is frozen',
  sentence: /Fewer replicas than a write requires follow db-0/,
  ...expectRefusal('replicas-missing', 'restart-silent-replicas'),
  async inject(deployment) {
    const faults = await startFaultInjector();
    await runRedisCli(deployment, 'config set min-replicas-to-write 2');
    await faults.signal(deployment.namespace, 'db-2', 'redis', 'STOP');
    return { kept: 'db-0' };
  },
};

const MASTER_LEFT_ALONE: Incident = {
  ...SCALED_TO_ONE,
  sentence: /The server on db-0 accepts writes without the other members of \S+/,
  cause: 'accepts-writes-alone',
  actions: ['back-up-lone-writer'],
};

/** The latest revision has added the sidecar, so a rollback would uninstall it. */
const OUTAGE_AFTER_INSTALLATION: Incident = {
  ...SNAPSHOTS_DELETED,
  title: 'two servers crash minutes after the installation of the sidecar',
};

const REDIS = { setup: 'redis-sentinel', prepare: moveMasterToFirstPod } as const;

export const DRILLS: readonly Drill[] = [
  { setup: 'zookeeper', stage: 'installed', incidents: [SCALED_TO_ONE, MISSING_COMMAND] },
  { setup: 'zookeeper', stage: 'installed', incidents: [OUTAGE_AFTER_INSTALLATION] },
  { ...REDIS, stage: 'installed', incidents: [SAVE_FAILED, REPLICA_FROZEN] },
  { setup: 'zookeeper', stage: 'upgraded', incidents: [TWO_FROZEN, QUOTA] },
  { ...REDIS, stage: 'upgraded', incidents: [MEMORY_FULL, MASTER_LEFT_ALONE] },
];
