import { NEEDS } from '../../harness/requirements.ts';
import { fetchConsul, waitForVoters } from '../../systems/consul/consul.ts';
import type { AccuracySystem, Lab, MemberLocation } from '../types.ts';
import { createHttpClient } from './clients.ts';
import {
  breakFollower,
  type Cluster,
  crash,
  defineScenario,
  findRoles,
  getMember,
  isolateLeader,
  killFollowers,
  killLeader,
  observe,
  observeHealthy,
  observeIdle,
} from './faults.ts';

const request = createHttpClient(8500);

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
    createClient: (member) => ({
      write: async () =>
        (await request(member, `/v1/kv/${member.pod.name}`, { method: 'PUT', body: 1 })).ok,
      checks: { chart: async () => (await readLeader(member)) !== '' },
    }),
  });
  return {
    lab,
    members,
    seconds: 35,
    isLeader: async (member) => (await readLeader(member)) === `${member.pod.address}:8300`,
    settle: () => waitForVoters(getMember({ members }, 0), 3),
  };
}

async function readLeader(member: MemberLocation): Promise<string> {
  return JSON.parse((await request(member, '/v1/status/leader')).text);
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
