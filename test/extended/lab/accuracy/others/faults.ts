/** The faults that apply to any system with three voters. */
import { crash, partition } from '../../harness/faults.ts';
import { getMember, type Member } from '../../harness/members.ts';
import { waitUntil } from '../../harness/system.ts';
import type { Lab, Scenario } from '../types.ts';

export interface Cluster {
  readonly lab: Lab;
  readonly members: readonly Member[];
  /** How long a fault is observed. It must exceed the system's own timeouts by more than 15 s. */
  readonly seconds: number;
  isLeader(member: Member): Promise<boolean>;
  /** Waits for anything that must happen between a recovery and the next fault. */
  settle?(): Promise<void>;
}

/** Defines a scenario that starts one cluster and injects the faults one after another. */
export function defineScenario<Started extends Cluster>(
  start: (lab: Lab) => Promise<Started>,
  ...faults: readonly ((cluster: Started) => Promise<void>)[]
): Scenario {
  return async (lab) => {
    const cluster = await start(lab);
    for (const fault of faults) {
      await cluster.settle?.();
      await fault(cluster);
    }
  };
}

/** Returns the leader and two followers. */
export async function findRoles({ members, isLeader }: Cluster): Promise<[Member, Member, Member]> {
  let leaderIndex = -1;
  await waitUntil('the cluster has a leader', async () => {
    leaderIndex = (
      await Promise.all(members.map((member) => isLeader(member).catch(() => false)))
    ).indexOf(true);
    return leaderIndex >= 0;
  });
  const followers = { members: members.toSpliced(leaderIndex, 1) };
  return [getMember({ members }, leaderIndex), getMember(followers, 0), getMember(followers, 1)];
}

export function observe({ lab, seconds }: Cluster, label: string): Promise<void> {
  return lab.observe({ label, seconds });
}

export function observeHealthy({ lab }: Cluster): Promise<void> {
  return lab.observe({ label: 'healthy', seconds: 22 });
}

export function observeIdle({ lab }: Cluster): Promise<void> {
  return lab.observe({ label: 'idle', seconds: 60, idle: true });
}

export async function isolateLeader(cluster: Cluster): Promise<void> {
  const [leader] = await findRoles(cluster);
  await cluster.lab.fabric.isolate(leader.pod);
  await observe(cluster, 'leader isolated');
  await cluster.lab.recover();
}

export async function killLeader(cluster: Cluster): Promise<void> {
  const [leader] = await findRoles(cluster);
  await cluster.lab.stopMember(leader);
  await observe(cluster, 'leader killed');
  await cluster.lab.recover();
}

export async function killFollowers(cluster: Cluster): Promise<void> {
  await crash((await findRoles(cluster)).slice(1));
  await observe(cluster, 'two members killed');
  await cluster.lab.recover();
}

const FOLLOWER_FAULTS = {
  'follower isolated': ({ lab }, follower) => lab.fabric.isolate(follower.pod),
  'follower hung': (_, follower) => follower.server.signal('SIGSTOP'),
  'partial partition': (cluster, follower, leader) =>
    partition(cluster.lab.fabric, [leader], [follower]),
} satisfies Record<string, (cluster: Cluster, follower: Member, leader: Member) => unknown>;

/**
 * Breaks one follower and then asks whether the other follower may stop, which would end the quorum.
 * With `forceStop`, the other follower is killed whatever the response, and that state is scored too.
 */
export function breakFollower(label: keyof typeof FOLLOWER_FAULTS, { forceStop = false } = {}) {
  return async (cluster: Cluster): Promise<void> => {
    const [leader, victim, other] = await findRoles(cluster);
    await FOLLOWER_FAULTS[label](cluster, victim, leader);
    await observe(cluster, label);
    if (forceStop) {
      await cluster.lab.stopMember(other);
      await observe(cluster, `${label}, third member killed`);
    } else {
      await cluster.lab.stopFirstAllowed([other]);
    }
    await cluster.lab.recover();
  };
}
