// Incidents in which members lose their data, so that the repair empties them or accepts a loss.
import assert from 'node:assert/strict';
import { TARGET } from '../acceptance/deployment.ts';
import { waitForReports } from '../harness/ensemble.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { deletePods } from '../harness/pod-deletion.ts';
import { connectToOthers } from './actions/etcd.ts';
import {
  alterTransaction,
  damageRecord,
  deleteClaims,
  findVolumeFolder,
  hasLoggedDigestMismatch,
  mapReplicas,
  runRedisCli,
  type StoredRecord,
} from './faults.ts';
import type { Drill, Incident, LoadedDeployment } from './incident.ts';

const DAMAGED = ['db-0', 'db-1'];
const SURVIVOR = 'db-2';
const BEHIND = ', and the survivor is behind';

/** The writer's keys start with a UUID. */
const WRITTEN_KEY = /[0-9a-f]{8}-[0-9a-f]{4}-4/;

/** Lets the other members commit writes without the survivor before the fault occurs. */
async function leaveSurvivorBehind<Result>(
  { namespace, waitForWrites }: LoadedDeployment,
  inject: () => Promise<Result>,
): Promise<Result> {
  // Dropped packets would leave the survivor with stalled connections to the deleted pods for many minutes.
  const heal = await (await startFaultInjector()).resetConnections(namespace, SURVIVOR);
  await waitForWrites();
  return inject().finally(heal);
}

/** Returns a function that undoes the damage. */
async function damageLogs(deployment: LoadedDeployment, record: StoredRecord) {
  const restartPods = () => deletePods(deployment.namespace, ...DAMAGED);
  const repairs = await Promise.all(DAMAGED.map((pod) => damageRecord(deployment, pod, record)));
  await deployment.withoutWrites(restartPods);
  return async () => {
    for (const repair of repairs) repair();
    await restartPods();
  };
}

/** The page can come while one of the servers runs between two exits. */
const TWO_STOPPED = new RegExp(
  `The server (?:is not running on ${DAMAGED.join(' and ')}|keeps exiting on (?:${DAMAGED.join('|')})[^.]*)`,
);

/** Returns the incident with a survivor that is current, and the one with a survivor that is behind. */
function defineCorruptLogs(
  expected: Pick<Incident, 'title' | 'headline' | 'cause'>,
  record: StoredRecord,
  comparison: string,
  repair: readonly string[],
  /** The action that keeps the newer writes. Without one, the advice must say to stop. */
  rescue?: string,
): Incident[] {
  const common = { ...expected, alert: 'QuorumLost', sentence: TWO_STOPPED } as const;
  const fault = { damaged: DAMAGED, kept: SURVIVOR };
  return [
    {
      ...common,
      actions: ['back-up-kept-members', comparison, ...repair],
      async inject(deployment) {
        await damageLogs(deployment, record);
        return fault;
      },
    },
    {
      ...common,
      title: `${expected.title}${BEHIND}`,
      isSurvivorBehind: true,
      actions: rescue === undefined ? [comparison] : [comparison, rescue],
      async inject(deployment) {
        const undo = await leaveSurvivorBehind(deployment, () => damageLogs(deployment, record));
        return rescue === undefined ? { ...fault, undo } : fault;
      },
    },
  ];
}

const WRITTEN_ZNODE = { folder: 'version-2', name: /^log\./, record: WRITTEN_KEY };

const TWO_CORRUPT_LOGS = defineCorruptLogs(
  {
    title: 'two transaction logs are corrupt',
    headline: /No quorum.*the transaction log is corrupt/,
    cause: 'corrupt-transaction-log',
  },
  WRITTEN_ZNODE,
  'compare-zxids',
  ['move-version-2', 'move-version-2'],
  'install-joined-files',
);

/** Only the two members without a snapshot have the newest writes, so neither may be emptied. */
export const SNAPSHOTS_DELETED: Incident = {
  title: `two members lose their snapshots${BEHIND}`,
  alert: 'QuorumLost',
  sentence: TWO_STOPPED,
  headline: /No quorum.*snapshot/,
  cause: 'snapshot-missing',
  isSurvivorBehind: true,
  actions: ['back-up-kept-members', 'compare-zxids', 'install-joined-files'],
  async inject(deployment) {
    await deployment.waitForWrites();
    await leaveSurvivorBehind(deployment, async () => {
      for (const pod of DAMAGED)
        await deployment.shell.run(
          `rm ${await findVolumeFolder(deployment, pod)}/version-2/snapshot.*`,
        );
      await deployment.withoutWrites(() => deletePods(deployment.namespace, ...DAMAGED));
    });
    return { kept: SURVIVOR };
  },
};

/** The numbers of znodes stay equal, so only the servers' digests show the difference. */
const ONE_DIVERGED: Incident = {
  title: 'a member returns with one znode that differs',
  alert: 'QuorumDataDiverged',
  sentence: /Members of \S+ held different data after the same transaction[^.]+/,
  headline: /the data of db-0 differs from that of the majority/,
  cause: 'data-diverged',
  actions: ['back-up-all-volumes', 'move-version-2', 'restart-pods'],
  async inject(deployment) {
    await deployment.waitForWrites();
    await alterTransaction(deployment, 'db-0', WRITTEN_ZNODE);
    await deletePods(deployment.namespace, 'db-0');
    return { reportsDamage: (pod) => hasLoggedDigestMismatch(deployment, pod) };
  },
};

const TWO_CORRUPT_WALS = defineCorruptLogs(
  {
    title: 'two write-ahead logs are corrupt',
    headline: /No quorum.*the data directory is corrupt/,
    cause: 'corrupt-data',
  },
  { folder: 'etcd/member/wal', name: /\.wal$/, record: WRITTEN_KEY },
  'compare-revisions',
  ['move-data-directory', 'register-member'],
);

/** Returns the incident in which both volumes are gone, and the one in which only db-1's has the newest writes. */
function defineLostClaims(
  expected: Pick<Incident, 'title' | 'sentence' | 'headline' | 'cause' | 'actions'>,
  prepare?: (deployment: LoadedDeployment) => Promise<unknown>,
): Incident[] {
  const common = { ...expected, alert: 'QuorumLost' } as const;
  return [
    {
      ...common,
      async inject(deployment) {
        await prepare?.(deployment);
        await deployment.withoutWrites(() => deleteClaims(deployment, DAMAGED));
        return { damaged: DAMAGED, kept: SURVIVOR };
      },
    },
    {
      ...common,
      title: `${expected.title}${BEHIND} a retained volume`,
      isSurvivorBehind: true,
      actions: ['restore-original-volumes'],
      async inject(deployment) {
        await prepare?.(deployment);
        await leaveSurvivorBehind(deployment, () => deleteClaims(deployment, DAMAGED, ['db-1']));
        return { damaged: ['db-0'], kept: SURVIVOR };
      },
    },
  ];
}

const TWO_DELETED_CLAIMS = defineLostClaims({
  title: 'two claims are deleted',
  sentence: TWO_STOPPED,
  headline: /No quorum.*the member lost its data/,
  cause: 'member-data-lost',
  actions: ['back-up-kept-members', 'move-data-directory', 'register-member'],
});

/** Without a quorum, no login to etcd succeeds, so only the sidecars still know the voter. */
async function registerFourthVoter(deployment: LoadedDeployment): Promise<void> {
  const etcdctl = await connectToOthers(deployment.shell, SURVIVOR);
  await etcdctl('member add db-3 --peer-urls http://db-3.db-headless:2380');
  await waitForReports(deployment, 'every sidecar knows four voters', 120_000, ({ quorum }) =>
    assert.equal(quorum.size, 4),
  );
}

const VOTER_NEVER_STARTED: Incident = {
  title: 'a fourth voter is registered and never starts',
  alert: 'QuorumMarginZero',
  sentence: /The members of the quorum have no working connection to db-3/,
  headline: /db-3 is a voter, but it has no pod/,
  cause: 'voter-never-started',
  actions: ['remove-unstarted-voter'],
  inject: (deployment) => registerFourthVoter(deployment).then(() => ({})),
};

const VOTER_NEVER_STARTED_AND_CLAIM_DELETED: Incident = {
  title: `${VOTER_NEVER_STARTED.title}, and a member loses its volume`,
  alert: 'QuorumLost',
  sentence: /The server (?:is not running|keeps exiting) on db-2/,
  headline: /No quorum.*db-3 is a voter, but it has no pod/,
  cause: 'voter-never-started',
  actions: ['back-up-kept-members', 'add-to-initial-cluster', 'register-member'],
  finalReplicas: 4,
  async inject(deployment) {
    await registerFourthVoter(deployment);
    await deployment.withoutWrites(() => deleteClaims(deployment, ['db-2']));
    return { damaged: ['db-2'], kept: 'db-0' };
  },
};

const TWO_PENDING_CLAIMS = defineLostClaims(
  {
    title: 'two new claims have a storage class that does not exist',
    sentence: new RegExp(`DNS shows no pod for ${DAMAGED.join(' and ')}`),
    headline: /No quorum/,
    cause: 'storage-class-missing',
    actions: ['back-up-kept-members', 'bind-new-volume'],
  },
  // The claim templates of a StatefulSet are immutable.
  ({ shell }) =>
    shell.run(`
      kubectl patch ${TARGET} --dry-run=client -o json --type=json -p '[{"op":"add","path":"/spec/volumeClaimTemplates/0/spec/storageClassName","value":"retired"}]' >set.json
      kubectl delete ${TARGET} --cascade=orphan
      kubectl create -f set.json`),
);

/** The printed comparison needs the last commands, and redis-check-aof would keep none of them. */
const FIRST_COMMAND = { folder: 'appendonlydir', name: /incr\.aof$/, record: /\*/ };

async function damageMasters(
  deployment: LoadedDeployment,
  masters: readonly string[],
): Promise<(() => void)[]> {
  assert.equal(masters.length, 3);
  const repairs: (() => void)[] = [];
  await deployment.withoutWrites(async () => {
    for (const pod of masters) repairs.push(await damageRecord(deployment, pod, FIRST_COMMAND));
    await Promise.all(masters.map((pod) => runRedisCli(deployment, 'shutdown', pod)));
  });
  return repairs;
}

const ALL_MASTERS_CORRUPT: Incident = {
  title: 'the append-only files of all masters are corrupt',
  alert: 'QuorumLost',
  sentence: /The server (?:is not running on db-\d, db-\d and db-\d|keeps exiting on db-\d[^.]*)/,
  headline: /(?:No|lost) quorum.*the append-only file is corrupt/,
  cause: 'corrupt-append-only-file',
  actions: ['compare-append-only-files', 'promote-replica', 'move-append-only-files'],
  async inject(deployment) {
    const damaged = [...(await mapReplicas(deployment)).keys()];
    await damageMasters(deployment, damaged);
    return { damaged };
  },
};

const ALL_REPLICAS_BEHIND: Incident = {
  ...ALL_MASTERS_CORRUPT,
  title: `${ALL_MASTERS_CORRUPT.title}, and their replicas are behind`,
  isSurvivorBehind: true,
  actions: ['compare-append-only-files'],
  async inject(deployment) {
    const replicas = await mapReplicas(deployment);
    const sendToReplicas = async (args: string) => {
      for (const pod of replicas.values()) await runRedisCli(deployment, args, pod);
    };
    // Redis itself would promote a replica that has been behind for only a short time.
    await sendToReplicas('config set masteruser nobody cluster-replica-no-failover yes');
    await sendToReplicas('client kill type master');
    await deployment.waitForWrites();
    const damaged = [...replicas.keys()];
    const repairs = await damageMasters(deployment, damaged);
    return {
      damaged,
      async undo() {
        for (const repair of repairs) repair();
        await sendToReplicas("config set masteruser ''");
      },
    };
  },
};

/** The start script writes the Sentinels' configuration anew, so they know neither each other nor a replica afterwards. */
const SENTINEL_POWER_CUT: Incident = {
  title: "a power cut damages the master's append-only file, and one replica is behind",
  alert: 'QuorumLost',
  sentence: /The server [^.]+ on db-0[^.]*/,
  headline: /No quorum.*db-0: the append-only file is corrupt/,
  cause: 'corrupt-append-only-file',
  isSurvivorBehind: true,
  actions: ['back-up-kept-members', 'compare-append-only-files', 'restore-master-files'],
  async inject(deployment) {
    const { namespace, pods, waitForWrites, withoutWrites } = deployment;
    const faults = await startFaultInjector();
    await waitForWrites();
    await runRedisCli(deployment, 'config set masteruser nobody', 'db-1');
    await runRedisCli(deployment, 'client kill type master', 'db-1');
    await waitForWrites();
    await withoutWrites(async () => {
      await damageRecord(deployment, 'db-0', FIRST_COMMAND);
      for (const container of ['redis', 'sentinel'])
        await Promise.all(pods.map((pod) => faults.kill(namespace, pod, container)));
    });
    return { damaged: ['db-0'], kept: 'db-2' };
  },
};

function defineLostShard(
  isRetained: boolean,
): Pick<Incident, 'alert' | 'sentence' | 'headline' | 'cause' | 'inject'> {
  return {
    alert: 'QuorumWritesFailing',
    sentence: /The server knows no other member on db-\d and db-\d/,
    headline: /Writes are failing \(shard-unavailable\)/,
    cause: 'server-rejects-work',
    async inject(deployment) {
      const [[master, replica] = assert.fail('no master has a replica')] =
        await mapReplicas(deployment);
      if (isRetained) {
        await runRedisCli(deployment, 'config set masteruser nobody', replica);
        await runRedisCli(deployment, 'client kill type master', replica);
        await deployment.waitForWrites();
      }
      const shard = [master, replica];
      await deleteClaims(deployment, shard, isRetained ? shard : []);
    },
  };
}

const SHARD_LOST: Incident = {
  title: 'a master and its replica lose their volumes',
  ...defineLostShard(false),
  actions: [
    'restore-original-volumes',
    'forget-failed-nodes',
    'assign-lost-slots',
    'replicate-new-master',
  ],
  destroysOneLane: true,
};

const SHARD_RETAINED: Incident = {
  title: 'a master and its replica lose their claims, and the retained replica is behind',
  ...defineLostShard(true),
  isSurvivorBehind: true,
  actions: ['restore-original-volumes'],
};

const ENDLESS_SCRIPT: Incident = {
  title: 'a script that has written never ends',
  alert: 'QuorumWritesFailing',
  sentence: /A long-running script blocks db-\d/,
  headline: /Writes are failing.*a long-running script blocks/,
  cause: 'blocked-by-script',
  actions: ['kill-script', 'check-append-only', 'shut-down-without-saving'],
  async inject(deployment) {
    await deployment.waitForWrites();
    const [master = assert.fail('no master has a replica')] = (
      await mapReplicas(deployment)
    ).keys();
    // The hash tag puts the script's key into a slot of this master.
    const stored = await runRedisCli(deployment, 'randomkey', master);
    const key = `${/\{.+?\}/.exec(stored)?.[0] ?? `{${stored}}`}script`;
    const script = 'redis.call("SET", KEYS[1], 1) while true do end';
    // The client fails when the repair ends the server.
    runRedisCli(deployment, `eval '${script}' 1 '${key}'`, master).catch(() => {});
    return {};
  },
};

/** Each incident gets its own installation, because a repair changes the template or the volumes. */
function installForEach(setup: Drill['setup'], incidents: readonly Incident[]): Drill[] {
  return incidents.map((incident) => ({ setup, stage: 'created', incidents: [incident] }));
}

export const DATA_DRILLS: readonly Drill[] = [
  ...installForEach('zookeeper', [
    ...TWO_CORRUPT_LOGS,
    SNAPSHOTS_DELETED,
    ONE_DIVERGED,
    ...TWO_PENDING_CLAIMS,
  ]),
  ...installForEach('etcd', [
    ...TWO_CORRUPT_WALS,
    ...TWO_DELETED_CLAIMS,
    VOTER_NEVER_STARTED,
    VOTER_NEVER_STARTED_AND_CLAIM_DELETED,
  ]),
  ...installForEach('redis-cluster', [
    ALL_MASTERS_CORRUPT,
    ALL_REPLICAS_BEHIND,
    SHARD_LOST,
    SHARD_RETAINED,
    ENDLESS_SCRIPT,
  ]),
  ...installForEach('redis-sentinel', [SENTINEL_POWER_CUT]),
];
