import assert from 'node:assert/strict';
import { NEEDS } from '../../harness/requirements.ts';
import { createClient, put, request } from '../../systems/vault/client.ts';
import { fetchVault, type Vault } from '../../systems/vault/vault.ts';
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

interface VaultCluster extends Cluster {
  readonly vault: Vault;
}

export const VAULT: AccuracySystem = {
  name: 'vault',
  requirements: NEEDS.conda,
  download: () => fetchVault(),
  scenarios: {
    operations: defineScenario(start, observeHealthy, observeIdle, stepDown, sealLeader),
    partitions: defineScenario(
      start,
      breakFollower('follower isolated'),
      isolateLeader,
      breakFollower('partial partition', { forceStop: true }),
    ),
    crashes: defineScenario(start, killLeader, killFollowers),
  },
};

async function start(lab: Lab): Promise<VaultCluster> {
  const vault = await fetchVault();
  const members = await lab.start({
    ...vault,
    sampleIntervalMs: 1_000,
    createClient: (member) => createClient(member, vault),
  });
  return {
    lab,
    members,
    vault,
    seconds: 35,
    isLeader: async (member) => (await request(member, '/v1/sys/health')).ok,
  };
}

async function stepDown(cluster: VaultCluster): Promise<void> {
  const [leader] = await findRoles(cluster);
  assert.ok(await put(cluster.vault, leader, 'sys/step-down'));
  await observe(cluster, 'leader stepped down');
}

async function sealLeader(cluster: VaultCluster): Promise<void> {
  const [leader] = await findRoles(cluster);
  assert.ok(await put(cluster.vault, leader, 'sys/seal'));
  await observe(cluster, 'leader sealed');
  await cluster.vault.unseal(leader);
  await cluster.lab.recover();
}
