// Incidents in which most members fail, so that the repair takes several steps and has no quorum to rely on.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import {
  closeSync,
  cpSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeCreate } from '../../lab/systems/zookeeper/jute.ts';
import { openSession } from '../../lab/systems/zookeeper/zookeeper-client.ts';
import { eventually } from '../../support/eventually.ts';
import { type Deployment, TARGET } from '../acceptance/deployment.ts';
import { PASSWORD } from '../acceptance/servers.ts';
import { type Drill, findVolumeFolder, type Incident, runRedisCli } from './incidents.ts';
import type { ProseStep } from './responder.ts';
import { logWriteGaps } from './write-gaps.ts';

const USE_ON_DELETE = `kubectl patch ${TARGET} -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'`;

/** The writer's keys start with a UUID. */
const WRITTEN_KEY = /[0-9a-f]{8}-[0-9a-f]{4}-4/;

/** Overwrites the first byte of a record in the newest file of a folder whose name matches. */
async function damageNewestFile(
  deployment: Deployment,
  pod: string,
  {
    folder,
    name,
    record,
  }: { readonly folder: string; readonly name: RegExp; readonly record: RegExp },
): Promise<void> {
  const parent = join(await findVolumeFolder(deployment, pod), folder);
  const [path = assert.fail(`${parent} has no file that matches ${name}`)] = readdirSync(parent)
    .filter((file) => name.test(file))
    .map((file) => join(parent, file))
    .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  const offset = readFileSync(path).toString('latin1', 0, 1_000_000).search(record);
  assert.ok(offset >= 0, `${path} has no record that matches ${record}`);
  const file = openSync(path, 'r+');
  writeSync(file, 'X', offset);
  closeSync(file);
}

async function moveToBackup(deployment: Deployment, pod: string, folder: string): Promise<void> {
  const path = join(await findVolumeFolder(deployment, pod), folder);
  renameSync(path, `${path}.backup`);
}

function splitNames(names: string): string[] {
  return names.split(/, | and /);
}

/** The step fails if the remedy calls a member intact that the drill has damaged and not yet repaired. */
function backUpIntactMembers(deployment: Deployment, damaged: ReadonlySet<string>): ProseStep {
  return {
    says: /The data of (.+?) (?:is|seems) intact/,
    async act(names = '') {
      for (const pod of splitNames(names)) {
        assert.ok(!damaged.has(pod), `${pod} is not intact`);
        const copy = join(deployment.shell.folder, `backup-${pod}`);
        cpSync(await findVolumeFolder(deployment, pod), copy, { recursive: true });
      }
    },
  };
}

/** Records that one of two damaged members is emptied. The second one must wait until writes commit again. */
async function assertSafeToEmpty(
  { setup, servers }: Deployment,
  damaged: Set<string>,
  pod: string,
): Promise<void> {
  assert.ok(damaged.delete(pod), `${pod} is not damaged`);
  if (damaged.size > 0) return;
  const pickAddress = () => servers.addresses.get('db-2') ?? assert.fail('db-2 has no address');
  const [lane = assert.fail('the setup has no lane')] = setup.listLanes({
    ...servers,
    pickAddress,
  });
  const client = await lane.connect(randomUUID());
  await client.write(0).finally(() => client.close());
}

const TWO_CORRUPT_LOGS: Incident = {
  title: 'two transaction logs are corrupt',
  alert: 'QuorumLost',
  async inject(deployment) {
    const { run } = deployment.shell;
    const damaged = new Set(['db-0', 'db-1']);
    for (const pod of damaged)
      await damageNewestFile(deployment, pod, {
        folder: 'version-2',
        name: /^log\./,
        record: WRITTEN_KEY,
      });
    await run('kubectl delete pod db-0 db-1 --wait=false');
    const resync: ProseStep = {
      says: /repair (?:only )?(db-\d): move version-2 .* and restart the pod/,
      async act(pod = '') {
        await assertSafeToEmpty(deployment, damaged, pod);
        await moveToBackup(deployment, pod, 'version-2');
        await run(`kubectl delete pod ${pod}`);
      },
    };
    return {
      firstLine: /No quorum.*the transaction log is corrupt/,
      cause: 'corrupt-transaction-log',
      steps: [backUpIntactMembers(deployment, damaged), resync],
    };
  },
};

const LARGE_VALUE = 'x'.repeat(200_000);
/** The values add up to more than the small heap, and to much less than the large one. */
const MAX_LARGE_VALUES = 400;

/** Writes large values until the heap has been raised, as an application would that keeps retrying. */
async function fillHeap({ servers }: Deployment, isOver: () => boolean): Promise<void> {
  let attempt = 0;
  for (let written = 0; written < MAX_LARGE_VALUES && !isOver(); await sleep(200)) {
    try {
      const session = await openSession(servers.pickAddress(), 2181, 3_000);
      try {
        for (; written < MAX_LARGE_VALUES && !isOver(); written++)
          await session.request((xid) => encodeCreate(xid, `/large-${attempt++}`, LARGE_VALUE));
      } finally {
        session.destroy();
      }
    } catch {
      // The servers fail as intended, and the next attempt opens another session.
    }
  }
}

/**
 * The heaps are full within seconds, but the restarted servers keep regaining their quorum. The sidecars page once
 * the interruptions fill more than half of three minutes, and the drill's shortened timers add less than 30 s.
 */
const CRASH_LOOP_PAGE_MS = 210_000;

const HEAP_TOO_SMALL: Incident = {
  title: 'the data outgrows the heap',
  pageWithinMs: CRASH_LOOP_PAGE_MS,
  alert: 'QuorumLost',
  async inject(deployment) {
    let isRaised = false;
    const endMs = performance.now() + CRASH_LOOP_PAGE_MS + 60_000;
    const isOver = () => isRaised || performance.now() > endMs;
    const filling = Promise.all([fillHeap(deployment, isOver), logWriteGaps(deployment, isOver)]);
    const raiseHeap: ProseStep = {
      says: /raise the heap size \(-Xmx\)/,
      async act() {
        isRaised = true;
        await deployment.shell.run(
          `kubectl set env ${TARGET} -c zookeeper SERVER_JVMFLAGS=-Xmx512m`,
        );
        await filling;
      },
    };
    return { firstLine: /the JVM ran out of memory/, cause: 'heap-exhausted', steps: [raiseHeap] };
  },
};

const UNMATCHED_NODE_SELECTOR: Incident = {
  title: 'two pods get a nodeSelector that matches no node',
  alert: 'QuorumLost',
  async inject({ shell }) {
    await shell.run(`
      ${USE_ON_DELETE}
      kubectl patch ${TARGET} -p '{"spec":{"template":{"spec":{"nodeSelector":{"pool":"databases"}}}}}'
      kubectl delete pod db-0 db-1 --wait=false`);
    return { firstLine: /No quorum.*nodeSelector\.pool/, cause: 'pod-unschedulable', steps: [] };
  },
};

const TWO_CORRUPT_WALS: Incident = {
  title: 'two write-ahead logs are corrupt',
  alert: 'QuorumLost',
  async inject(deployment) {
    const { shell, servers } = deployment;
    const damaged = new Set(['db-0', 'db-1']);
    for (const pod of damaged)
      await damageNewestFile(deployment, pod, {
        folder: 'etcd/member/wal',
        name: /\.wal$/,
        record: WRITTEN_KEY,
      });
    await shell.run('kubectl delete pod db-0 db-1 --wait=false');
    const etcdctl = (args: string) =>
      shell.run(
        `etcdctl --endpoints ${servers.addresses.get('db-2')}:2379 --user root:${PASSWORD} ${args}`,
      );
    async function registerAgain(pod: string): Promise<void> {
      const member = (await etcdctl('member list')).split('\n').find((line) => line.includes(pod));
      // etcd refuses a change of its members until they have been connected for five seconds.
      for (const change of [
        `remove ${member?.split(',', 1)[0]}`,
        `add ${pod} --peer-urls http://${pod}.db-headless:2380`,
      ])
        await eventually({
          what: `etcd accepts member ${change}`,
          withinMs: 60_000,
          check: () => etcdctl(`member ${change}`),
        });
    }
    const replace: ProseStep = {
      says: /repair (?:only )?(db-\d): move its data directory to a backup folder, (register it again)?.*?--initial-cluster-state=existing/,
      async act(pod = '', registers = '') {
        await assertSafeToEmpty(deployment, damaged, pod);
        if (registers !== '') await registerAgain(pod);
        await shell.run(
          `${USE_ON_DELETE}; kubectl set env ${TARGET} -c etcd ETCD_INITIAL_CLUSTER_STATE=existing`,
        );
        await moveToBackup(deployment, pod, 'etcd');
        await shell.run(`kubectl delete pod ${pod}`);
      },
    };
    return {
      firstLine: /No quorum.*the data directory is corrupt/,
      cause: 'corrupt-data',
      steps: [backUpIntactMembers(deployment, damaged), replace],
    };
  },
};

/** Returns the pod of each master's replica, by the master's pod. */
async function mapReplicas(deployment: Deployment): Promise<Map<string, string>> {
  const replicas = new Map<string, string>();
  for (const pod of deployment.pods) {
    const host = /master_host:(\S+)/.exec(
      await runRedisCli(deployment, 'info replication', pod),
    )?.[1];
    const master = [...deployment.servers.addresses].find(([, address]) => address === host);
    if (master !== undefined) replicas.set(master[0], pod);
  }
  return replicas;
}

const ALL_MASTERS_CORRUPT: Incident = {
  title: 'the append-only files of all masters are corrupt',
  alert: 'QuorumLost',
  async inject(deployment) {
    const replicas = await mapReplicas(deployment);
    const damaged = new Set(replicas.keys());
    assert.equal(damaged.size, 3);
    for (const pod of damaged)
      await damageNewestFile(deployment, pod, {
        folder: 'appendonlydir',
        name: /incr\.aof$/,
        record: /\*/,
      });
    await Promise.all([...damaged].map((pod) => runRedisCli(deployment, 'shutdown', pod)));
    const resync: ProseStep = {
      says: /repair (?:only )?(db-\d): if it is still a master, promote its replica with (CLUSTER FAILOVER \w+).*move the append-only files/,
      async act(pod = '', failover = '') {
        const replica = replicas.get(pod) ?? assert.fail(`${pod} was no master`);
        const isMaster = async () => /^master/.test(await runRedisCli(deployment, 'role', replica));
        if (!(await isMaster())) await runRedisCli(deployment, failover, replica);
        // The remedy says to continue only if another member is the master of the data.
        if (!(await isMaster())) return;
        assert.ok(damaged.delete(pod), `${pod} is not damaged`);
        await moveToBackup(deployment, pod, 'appendonlydir');
        await deployment.shell.run(`kubectl delete pod ${pod}`);
      },
    };
    return {
      firstLine: /(?:No|lost) quorum.*the append-only file is corrupt/,
      cause: 'corrupt-append-only-file',
      steps: [backUpIntactMembers(deployment, damaged), resync],
    };
  },
};

export const MAJORITY_DRILLS: readonly Drill[] = [
  { setup: 'zookeeper', stage: 'created', incidents: [TWO_CORRUPT_LOGS] },
  {
    setup: 'zookeeper',
    stage: 'created',
    editManifest: (manifest) =>
      manifest
        .replace('podManagementPolicy: Parallel', 'podManagementPolicy: OrderedReady')
        .replace(
          /^( +)image: zookeeper.*\n/m,
          '$&$1env: [{name: SERVER_JVMFLAGS, value: -Xmx48m}]\n',
        ),
    injectFlags: '--gate',
    incidents: [HEAP_TOO_SMALL],
  },
  {
    setup: 'redis-sentinel',
    stage: 'created',
    // The hooks would hand the master's role to the remaining pod, which is the incident of a lone writer.
    editManifest: (manifest) => manifest.replace(/^ +lifecycle:.*\n/gm, ''),
    incidents: [UNMATCHED_NODE_SELECTOR],
  },
  { setup: 'etcd', stage: 'created', incidents: [TWO_CORRUPT_WALS] },
  { setup: 'redis-cluster', stage: 'created', incidents: [ALL_MASTERS_CORRUPT] },
];
