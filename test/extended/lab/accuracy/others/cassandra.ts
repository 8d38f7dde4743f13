import { wipe } from '../../harness/faults.ts';
import { getMember } from '../../harness/members.ts';
import { NEEDS } from '../../harness/requirements.ts';
import { waitUntil } from '../../harness/system.ts';
import { fetchCassandra, writeConfig } from '../../systems/cassandra/cassandra.ts';
import { createClient, createSchema, isUp } from '../../systems/cassandra/client.ts';
import type { AccuracySystem, Lab } from '../types.ts';
import { type Cluster, defineScenario, observe, observeHealthy } from './faults.ts';

export const CASSANDRA: AccuracySystem = {
  name: 'cassandra',
  requirements: NEEDS.jvm,
  download: fetchCassandra,
  scenarios: { failures: defineScenario(start, observeHealthy, isolateNode, changeClusterName) },
};

async function start(lab: Lab): Promise<Cluster> {
  const members = await lab.start({
    ...(await fetchCassandra()),
    sampleIntervalMs: 1_000,
    form: createSchema,
    createClient,
  });
  return { lab, members, seconds: 35, isLeader: async () => false };
}

async function isolateNode(cluster: Cluster): Promise<void> {
  await cluster.lab.fabric.isolate(getMember(cluster, 2).pod);
  await observe(cluster, 'node isolated');
  await cluster.lab.recover();
}

async function changeClusterName(cluster: Cluster): Promise<void> {
  const victim = getMember(cluster, 2);
  await wipe(victim);
  await writeConfig(victim, 'other');
  await victim.server.start();
  await waitUntil('the node is up', () => isUp(victim));
  await observe(cluster, 'other cluster name');
}
