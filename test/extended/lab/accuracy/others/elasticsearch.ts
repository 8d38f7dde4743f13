import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { ADMIN_TIMEOUT_MS } from '../../harness/client.ts';
import { wipe } from '../../harness/faults.ts';
import { getMember, type Member } from '../../harness/members.ts';
import { NEEDS } from '../../harness/requirements.ts';
import type { Place } from '../../harness/system.ts';
import {
  createClient,
  createIndices,
  request,
  waitForResponses,
} from '../../systems/elasticsearch/client.ts';
import { fetchElasticsearch, writeConfig } from '../../systems/elasticsearch/elasticsearch.ts';
import type { AccuracySystem, EnsembleSpec, Lab } from '../types.ts';
import { breakFollower, type Cluster, defineScenario, observe, observeHealthy } from './faults.ts';

/** Long enough for the probes to read the voting configuration again. */
const VOTING_CONFIG_POLL_MS = 35_000;

export const ELASTICSEARCH: AccuracySystem = {
  name: 'elasticsearch',
  requirements: NEEDS.elasticsearch,
  download: fetchElasticsearch,
  scenarios: {
    partitions: defineScenario(
      start,
      observeHealthy,
      breakFollower('partial partition'),
      breakFollower('follower isolated'),
    ),
    'two-clusters': defineScenario(start, bootstrapSecondCluster),
    'other-uuid': defineScenario(start, replaceMajority),
    excluded: defineScenario(start, leaveVotingExclusions),
    'never-bootstrapped': async (lab) => observe(await start(lab, false), 'never bootstrapped'),
  },
};

export async function start(
  lab: Lab,
  isBootstrapped = true,
  overrides: Partial<EnsembleSpec> = {},
): Promise<Cluster> {
  const system = await fetchElasticsearch();
  const members = await lab.start({
    ...system,
    startsBroken: !isBootstrapped,
    sampleIntervalMs: 1_000,
    async prepare(member) {
      await system.prepare(member);
      if (!isBootstrapped) await writeConfig(member, []);
    },
    form: (all) => (isBootstrapped ? createIndices(all) : waitForResponses(all, '/_cat')),
    createClient,
    ...overrides,
  });
  const isLeader = async (member: Place) =>
    (await request(member, '/_cat/master?local=true&h=node')).text.trim() === member.pod.name;
  return { lab, members, seconds: 50, isLeader };
}

/** Deletes the members' data and lets them form a new cluster while the last member is isolated. */
async function formNewCluster(cluster: Cluster, members: readonly Member[]): Promise<void> {
  await Promise.all(members.map(wipe));
  const isolation = await cluster.lab.fabric.isolate(getMember(cluster, 2).pod);
  for (const member of members) {
    await writeConfig(
      member,
      members.map(({ pod }) => pod),
    );
    await member.server.start();
  }
  await waitForResponses(members, '/_cluster/health');
  await isolation.heal();
}

async function bootstrapSecondCluster(cluster: Cluster): Promise<void> {
  await formNewCluster(cluster, cluster.members.slice(2));
  await cluster.lab.observe({ label: 'one node formed its own cluster', seconds: 25 });
  await cluster.lab.stopFirstAllowed(cluster.members);
}

async function replaceMajority(cluster: Cluster): Promise<void> {
  const majority = cluster.members.slice(0, 2);
  await formNewCluster(cluster, majority);
  await createIndices(majority);
  await observe(cluster, 'one node has the old cluster UUID');
  await cluster.lab.stopFirstAllowed(majority);
}

async function leaveVotingExclusions(cluster: Cluster): Promise<void> {
  const onlyVoter = getMember(cluster, 0);
  const names = cluster.members.slice(1).map(({ pod }) => pod.name);
  const { ok, text } = await request(
    onlyVoter,
    `/_cluster/voting_config_exclusions?node_names=${names.join(',')}`,
    { method: 'POST', timeoutMs: ADMIN_TIMEOUT_MS },
  );
  assert.ok(ok, text);
  await sleep(VOTING_CONFIG_POLL_MS);
  await cluster.lab.stopMember(onlyVoter);
  await cluster.lab.observe({
    label: 'voting exclusions left behind, only voter killed',
    seconds: 28,
  });
}
