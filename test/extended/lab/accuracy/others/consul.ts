import { crash } from '../../harness/faults.ts';
import { getMember } from '../../harness/members.ts';
import { NEEDS } from '../../harness/requirements.ts';
import { createClient, readLeader } from '../../systems/consul/client.ts';
import { fetchConsul, waitForVoters } from '../../systems/consul/consul.ts';
import type { AccuracySystem, Lab } from '../types.ts';
import {
  breakFollower,
  type Cluster,
  defineScenario,
  findRoles,
  isolateLeader,
  killFollowers,
  killLeader,
  observe,
  observeHealthy,
  observeIdle,
} from './faults.ts';

export const CONSUL: AccuracySystem = {
  name: 'consul',
  requirements: NEEDS.conda,
  download: () => fetchConsul(),
  scenarios: {
    healthy: defineScenario(start, observeHealthy, observeIdle),
    partitions: defineScenario(
      start,
      breakFollower('follower isolated'),
      isolateLeader,
      breakFollower('partial partition'),
    ),
    crashes: defineScenario(start, killLeader, killFollowers),
    rejoined: defineScenario(start, stopLeaderBeforePromotion),
    'never-bootstrapped': async (lab) => observe(await start(lab, 5), 'never bootstrapped'),
  },
};

async function start(lab: Lab, bootstrapExpect = 3): Promise<Cluster> {
  const members = await lab.start({
    ...(await fetchConsul(bootstrapExpect)),
    startsBroken: bootstrapExpect > 3,
    sampleIntervalMs: 1_000,
    createClient,
  });
  return {
    lab,
    members,
    seconds: 35,
    isLeader: async (member) => (await readLeader(member)) === `${member.pod.address}:8300`,
    settle: () => waitForVoters(getMember({ members }, 0), 3),
  };
}

/** A server that autopilot has removed returns without a vote, although it already serves. */
async function stopLeaderBeforePromotion(cluster: Cluster): Promise<void> {
  const [leader, follower] = await findRoles(cluster);
  await crash([follower]);
  await waitForVoters(leader, 2);
  await cluster.lab.recover();
  await cluster.lab.stopMember(leader);
  await observe(cluster, 'leader killed before a returning server votes');
}
