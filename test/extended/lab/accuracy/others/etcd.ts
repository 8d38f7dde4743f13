import { setTimeout as sleep } from 'node:timers/promises';
import { crash, partition, wipe } from '../../harness/faults.ts';
import { getMember } from '../../harness/members.ts';
import { NEEDS } from '../../harness/requirements.ts';
import { type Place, waitUntil } from '../../harness/system.ts';
import { call, createClient, put, readStatus } from '../../systems/etcd/client.ts';
import { etcd, startEtcd } from '../../systems/etcd/etcd.ts';
import type { AccuracySystem, EnsembleSpec, Lab } from '../types.ts';
import {
  breakFollower,
  type Cluster,
  defineScenario,
  isolateLeader,
  observe,
  observeHealthy,
} from './faults.ts';

const INITIAL_SIZE = 3;
/** How long a new member keeps trying to reach its peers before it bootstraps a cluster. */
const BOOTSTRAP_MS = 6_000;

interface EtcdCluster extends Cluster {
  /** Extra flags for every server that starts from now on. */
  readonly flags: string[];
}

export const ETCD: AccuracySystem = {
  name: 'etcd',
  requirements: NEEDS.etcd,
  scenarios: {
    partitions: defineScenario(
      start,
      observeHealthy,
      isolateLeader,
      breakFollower('follower isolated', { forceStop: true }),
    ),
    'partial-partition': defineScenario(
      start,
      breakFollower('partial partition', { forceStop: true }),
    ),
    hang: defineScenario(start, breakFollower('follower hung', { forceStop: true })),
    nospace: defineScenario(start, fillDatabase),
    learner: defineScenario((lab) => start(lab, 4, [3]), addLearner),
    grown: defineScenario((lab) => start(lab, 5), growAndPartition),
    shrunk: defineScenario(start, shrinkToOne),
    'other-id': defineScenario(start, bootstrapOtherCluster),
  },
};

export async function start(
  lab: Lab,
  size = INITIAL_SIZE,
  observers: readonly number[] = [],
  overrides: Partial<EnsembleSpec> = {},
): Promise<EtcdCluster> {
  const flags = ['--pre-vote=true', '--quota-backend-bytes=8000000'];
  const members = await lab.start({
    ...etcd,
    size,
    observers,
    initialSize: INITIAL_SIZE,
    metricsPort: 2379,
    sampleIntervalMs: 1_000,
    start: (member) =>
      startEtcd(member, {
        flags,
        initialCluster: member.fabric.pods.slice(0, Math.max(INITIAL_SIZE, member.pod.index + 1)),
      }),
    createClient: (member) => createClient(member, observers),
    ...overrides,
  });
  const isLeader = (member: Place) =>
    readStatus(member).then(({ leader, header }) => leader === header.member_id);
  return { lab, members, flags, seconds: 25, isLeader };
}

/** Retries the change, because etcd rejects it until all members have been connected for 5 s. */
function changeMembership(cluster: Cluster, action: 'add' | 'remove', body: object): Promise<void> {
  return waitUntil(
    `member ${action} succeeds`,
    async () => (await call(getMember(cluster, 0), `cluster/member/${action}`, body)).ok,
  );
}

async function addMembers(cluster: EtcdCluster, isLearner: boolean): Promise<void> {
  cluster.flags.push('--initial-cluster-state=existing');
  for (const member of cluster.members.slice(INITIAL_SIZE)) {
    await changeMembership(cluster, 'add', {
      peerURLs: [`http://${member.pod.address}:2380`],
      isLearner,
    });
    await cluster.lab.addMember(member);
    await cluster.lab.waitUntilServing();
  }
}

export async function exceedQuota(cluster: Cluster): Promise<void> {
  const megabyte = Buffer.alloc(1_000_000).toString('base64');
  await waitUntil('the database is full', async () =>
    (await put(getMember(cluster, 0), megabyte)).text.includes('space exceeded'),
  );
}

export async function fillDatabase(cluster: Cluster): Promise<void> {
  await exceedQuota(cluster);
  await cluster.lab.observe({
    label: 'alarm NOSPACE',
    seconds: cluster.seconds,
    rejectsWork: true,
  });
}

async function addLearner(cluster: EtcdCluster): Promise<void> {
  await addMembers(cluster, true);
  await observe(cluster, 'learner added');
  await crash(cluster.members.slice(1, INITIAL_SIZE));
  await observe(cluster, 'one voter and the learner left');
}

/** The first three probes are still configured with three members. */
async function growAndPartition(cluster: EtcdCluster): Promise<void> {
  await addMembers(cluster, false);
  await partition(cluster.lab.fabric, cluster.members.slice(0, 2), cluster.members.slice(2));
  await observe(cluster, 'grown to five, two old members partitioned');
  await cluster.lab.stopFirstAllowed(cluster.members);
}

async function shrinkToOne(cluster: Cluster): Promise<void> {
  for (const member of cluster.members.slice(1)) {
    await changeMembership(cluster, 'remove', { ID: (await readStatus(member)).header.member_id });
    await waitUntil('writes continue', async () => (await put(getMember(cluster, 0), 'YQ==')).ok);
  }
  await observe(cluster, 'shrunk to one');
}

async function bootstrapOtherCluster(cluster: EtcdCluster): Promise<void> {
  const victim = getMember(cluster, 2);
  await wipe(victim);
  const isolation = await cluster.lab.fabric.isolate(victim.pod);
  cluster.flags.push('--initial-cluster-token=other');
  await victim.server.start();
  await sleep(BOOTSTRAP_MS);
  await isolation.heal();
  await observe(cluster, 'other cluster ID');
  await cluster.lab.stopMember(getMember(cluster, 1));
  await observe(cluster, 'other cluster ID, second member killed');
}
