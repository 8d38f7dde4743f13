import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Ensemble, startEnsemble, waitUntilHealthy } from '../harness/ensemble.ts';
import {
  applyPartition,
  formatRaised,
  listPairs,
  listPairsAcross,
  type Partition,
  trackPartitionFindings,
} from '../harness/partial.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { runInPod } from '../harness/system.ts';
import { etcd } from '../systems/etcd/etcd.ts';

const skip = await checkRequirements(NEEDS.etcd);

const WATCHED_MS = 25_000;

const TOOL_TIMEOUT_SECONDS = 5;
const LEADER_TRIES = 10;

/** Returns the index of the member that reports itself as the leader, or -1. */
async function findLeader({ members }: Ensemble): Promise<number> {
  const command = ['etcdctl', '--command-timeout=4s', 'endpoint', 'status', '--write-out=simple'];
  for (let tries = 0; tries < LEADER_TRIES; tries += 1) {
    const leads = await Promise.all(
      members.map((member) =>
        runInPod(member, ['env', 'ETCDCTL_API=3', ...command], TOOL_TIMEOUT_SECONDS),
      ),
    );
    const leader = leads.findIndex((output) => output?.split(', ')[4] === 'true');
    if (leader >= 0) return leader;
  }
  return -1;
}

interface Roles {
  readonly leader: number;
  readonly hub: number;
  readonly others: readonly number[];
}

function describeRoles(size: number, leader: number): Roles {
  const [hub = 0, ...others] = Array.from({ length: size }, (_, index) => index).filter(
    (index) => index !== leader,
  );
  return { leader, hub, others };
}

/** Chooses the partition, given the current leader. */
type Scenario = readonly [
  name: string,
  expectsFinding: boolean,
  choosePartition: (roles: Roles) => Partition,
];

const CHAINED: Scenario = [
  'chained',
  true,
  ({ leader, others }) => ({ pairs: [[leader, others.at(-1) ?? leader]], both: true }),
];

const OF_FIVE: readonly Scenario[] = [
  CHAINED,
  [
    'quorum-loss',
    true,
    ({ leader, others }) => ({ pairs: listPairs([leader, ...others]), both: true }),
  ],
  [
    'constrained election',
    true,
    ({ leader, hub, others }) => ({
      pairs: [...listPairsAcross([leader], [hub, ...others]), ...listPairs(others)],
      both: true,
    }),
  ],
  [
    'partial, two and two',
    true,
    ({ leader, others: [a = 0, ...rest] }) => ({
      pairs: listPairsAcross([leader, a], rest),
      both: true,
    }),
  ],
  [
    'complete, two and three',
    false,
    ({ leader, hub, others: [a = 0, ...rest] }) => ({
      pairs: listPairsAcross([leader, a], [hub, ...rest]),
      both: true,
    }),
  ],
  [
    'simplex, two to three',
    false,
    ({ leader, hub, others: [a = 0, ...rest] }) => ({
      pairs: listPairsAcross([leader, a], [hub, ...rest]),
      both: false,
    }),
  ],
];

async function runPartition(
  ensemble: Ensemble,
  [name, expectsFinding, choosePartition]: Scenario,
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const { watch, serverStatus, fabric, members, system } = ensemble;
  const roles = describeRoles(members.length, await findLeader(ensemble));
  assert.ok(roles.leader >= 0, 'the cluster has no leader');
  const follow = trackPartitionFindings(watch);
  const lost = members.map(({ pod }) => serverStatus.when(pod.index, WATCHED_MS, false));
  const partition = await applyPartition(fabric, choosePartition(roles));
  await sleep(WATCHED_MS);
  const refused = (await Promise.all(lost)).map((ms, at) =>
    ms === null ? '' : ` zk-${at} after ${(ms / 1000).toFixed(1)} s`,
  );
  const now = await findLeader(ensemble);
  console.log(
    `${system.label}, ${name}: leader zk-${roles.leader}, hub zk-${roles.hub}\n${formatRaised(follow.raised)}\n  failed the etcd health check:${refused.join('') || ' none'}; leader at the end: ${now < 0 ? 'none' : `zk-${now}`}`,
  );
  await partition.heal();
  await waitUntilHealthy(ensemble);
  follow.stop();
  const [first] = follow.raised;
  record({
    ...createEmptyOutcome(`${system.label}, \`--ask peers\``, name),
    finding: first === undefined ? null : { name: 'partial-partition', seconds: first.seconds },
  });
  const isSure = follow.raised.some(
    ({ pod, certainty }) => pod === roles.hub && certainty === 'confirmed',
  );
  if (expectsFinding) assert.ok(isSure, formatRaised(follow.raised));
  else assert.deepEqual(follow.raised, []);
}

describe('etcd members in a partial network partition', { skip }, () => {
  it('reports a partition between two of three members, as in the outage of 2020-11-02', async () => {
    const ensemble = await startEnsemble({ ...etcd, label: 'etcd3' }, ['--ask=peers']);
    try {
      await runPartition(ensemble, CHAINED);
    } finally {
      await ensemble.stop();
    }
  });

  it('reports partial partitions of five members, but not complete ones', async () => {
    const ensemble = await startEnsemble({ ...etcd, label: 'etcd5', size: 5 }, ['--ask=peers']);
    try {
      for (const scenario of OF_FIVE) await runPartition(ensemble, scenario);
    } finally {
      await ensemble.stop();
    }
  });
});
