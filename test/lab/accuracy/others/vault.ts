import assert from 'node:assert/strict';
import { NEEDS } from '../../harness/requirements.ts';
import { fetchVault, type Vault } from '../../systems/vault/vault.ts';
import type { AccuracySystem, Lab, MemberLocation } from '../types.ts';
import { createHttpClient } from './clients.ts';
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

const request = createHttpClient(8200);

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
    createClient: (member) => ({
      write: () => put(vault, member, `kv/${member.pod.name}`),
      // HashiCorp's chart runs `vault status`, which succeeds if the server is unsealed.
      checks: {
        chart: async () =>
          (await request(member, '/v1/sys/seal-status')).text.includes('"sealed":false'),
      },
    }),
  });
  return {
    lab,
    members,
    vault,
    seconds: 35,
    isLeader: async (member) => (await request(member, '/v1/sys/health')).ok,
  };
}

async function put(vault: Vault, member: MemberLocation, path: string): Promise<boolean> {
  const headers = { 'x-vault-token': vault.getToken() };
  return (await request(member, `/v1/${path}`, { method: 'PUT', body: { value: 1 }, headers })).ok;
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
