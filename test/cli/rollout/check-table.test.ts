// This file pins which checks a stop gets, so that none can disappear unnoticed.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { readRolloutArguments } from '../../../src/cli/rollout/arguments.ts';
import { createRolloutClusterClient } from '../../../src/cli/rollout/cluster.ts';
import { NO_QUERY_RESULTS } from '../../../src/common/model/evidence.ts';
import type { Profile } from '../../../src/common/model/profile.ts';
import {
  createServerStatus,
  recordServerStatus,
  type ServerStatus,
} from '../../../src/common/model/server-status.ts';
import { assessStop } from '../../../src/hold/checks/assess-stop.ts';
import { createStopDecider } from '../../../src/hold/stop-decider.ts';
import {
  createStopObserver,
  type StopObserverDependencies,
} from '../../../src/hold/stop-observer.ts';
import { createStopTests, type StopTestDependencies } from '../../../src/hold/stop-tests.ts';
import { PROFILES } from '../../../src/systems/index.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { listens } from '../../agent/connections/rows.ts';
import { scanOnce } from '../../agent/quorum/scans.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { createFakeDependencies } from '../diagnose/fake-cluster.ts';
import { buildCluster, writeProcFolder } from './fake-rollout.ts';

const MAJORITY = 'quorum voter-list election confirmed-votes';
const EVERYONE = 'turn other-members confirmed-votes';

/** The hold and `rollout` get the same checks. Both add `mesh` in a service mesh. */
const CHECKS: Readonly<Record<string, string>> = {
  zookeeper: `same-data transaction-logs ${MAJORITY}`,
  'clickhouse-keeper': MAJORITY,
  consul: MAJORITY,
  etcd: MAJORITY,
  galera: MAJORITY,
  vault: MAJORITY,
  'kafka-kraft': `data-copy ${MAJORITY}`,
  nats: `data-copy ${MAJORITY}`,
  rabbitmq: `data-copy ${MAJORITY}`,
  elasticsearch: `server-status data-copy ${MAJORITY}`,
  opensearch: `server-status data-copy ${MAJORITY}`,
  'redis-sentinel': `server-status data-copy handover ${MAJORITY}`,
  'redis-cluster':
    'server-status data-copy handover turn quorum other-members voter-list election confirmed-votes',
  cassandra: `server-status data-copy ${EVERYONE}`,
  hazelcast: `data-copy ${EVERYONE}`,
  nifi: `data-copy ${EVERYONE}`,
};

/** The open ports in consecutive scans. Null stands for a socket table that cannot be read. */
type Scans = readonly (readonly number[] | null)[];

const listSockets = (ports: readonly number[]) => ports.map((port) => listens(`*:${port}`));

function askHold(profile: Profile, scans: Scans, status?: ServerStatus) {
  let nowMs = 0;
  let ports: Scans[number] = null;
  const report = () => scanOnce(listSockets(ports ?? []), { profile });
  const listeners: ((latest: ReturnType<typeof report>) => void)[] = [];
  const dependencies: StopObserverDependencies & StopTestDependencies = {
    profile,
    report,
    onReport: (listener) => listeners.push(listener),
    getQueryResults: () => ({
      ...NO_QUERY_RESULTS,
      server: status ? recordServerStatus(null, status, nowMs) : null,
    }),
    queries: { server: status !== undefined, peers: false },
    hasMembersFile: false,
    electionCheck: null,
    refreshEnvoy: () => Promise.resolve(),
    listOpenPorts: () => ports,
    observers: () => new Set(),
    clock: () => nowMs,
    wallClock: () => new Date(nowMs),
  };
  const decide = createStopDecider(createStopObserver(dependencies), createStopTests(dependencies));
  for (ports of scans) {
    for (const listener of listeners) listener(report());
    nowMs += 10_000;
  }
  return decide(null)
    .checks.map(({ name }) => name)
    .join(' ');
}

async function askRollout(t: TestContext, profile: Profile, scans: Scans) {
  const settings = await readRolloutArguments(['sts/zookeeper', `--profile=${profile.name}`]);
  const cluster = { ...buildCluster({ listMembers: () => [] }) };
  const client = createRolloutClusterClient(settings, createFakeDependencies(cluster, [], []));
  let names = '';
  for (const ports of scans) {
    const reads = [writeProcFolder(t, ports ? [fileText(listSockets(ports)), fileText([])] : [])];
    const listMembers = () => [1, 2, 3].map((host) => ({ address: `10.96.6.${host}`, reads }));
    Object.assign(cluster, buildCluster({ listMembers }));
    names = assessStop((await client.readState()).facts, 'zookeeper-0')
      .map(({ name }) => name)
      .join(' ');
  }
  return names;
}

for (const profile of PROFILES.values()) {
  test(`${profile.name} gets all its checks from both callers, whatever evidence is missing`, async (t) => {
    const ports = profile.ports.flatMap((spec) => spec.ports);
    for (const scans of [[ports], [ports, []], [null]]) {
      assert.equal(await askRollout(t, profile, scans), CHECKS[profile.name]);
      for (const status of [
        undefined,
        createServerStatus('unauthorized'),
        createServerStatus('serving'),
      ])
        assert.equal(askHold(profile, scans, status), CHECKS[profile.name]);
    }
  });
}

test('a sentinel loses its data checks only if no listener can be a data server', async (t) => {
  const [all, few] = [CHECKS['redis-sentinel'], `server-status ${MAJORITY}`];
  const monitoring = (port: number, activity: string | null = null) =>
    createServerStatus('serving', { failover: { activity, ports: [port] } });
  assert.equal(await askRollout(t, redisSentinel, [[26379]]), few);
  assert.equal(await askRollout(t, redisSentinel, [[26379, 6380]]), all);
  assert.equal(askHold(redisSentinel, [[26379]]), few);
  assert.equal(askHold(redisSentinel, [[26379, 6380]]), all);
  assert.equal(askHold(redisSentinel, [[26379, 6380]], monitoring(6380)), all);
  assert.equal(askHold(redisSentinel, [[26379, 9121]], monitoring(6380)), few);
  assert.equal(askHold(redisSentinel, [[26379]], monitoring(6379, 'the master is down')), all);
});
