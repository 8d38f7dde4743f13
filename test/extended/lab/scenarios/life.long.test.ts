/** Takes Debian's servers through the states of `test/extended/life/table.ts`. */
import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { PASSWORD } from '../harness/credentials.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { runInPod, type System } from '../harness/system.ts';
import { etcd, startEtcd } from '../systems/etcd/etcd.ts';
import { rabbitmq } from '../systems/rabbitmq/rabbitmq.ts';
import { defineRedisCluster, redisSentinel, runCli } from '../systems/redis/redis.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';
import { testLife, testVariant } from './shared/life.ts';

const skip = await checkRequirements([...NEEDS.ensemble, ...NEEDS.etcd, ...NEEDS.sentinel]);
const ALONE = 'is alone although DNS lists other pods';
const LOGIN = ['--no-auth-warning', '-a', PASSWORD];

for (const [system, needs] of [
  [defineZooKeeper({ label: 'zookeeper' }), NEEDS.ensemble],
  [etcd, NEEDS.etcd],
  [defineRedisCluster(0), NEEDS.redis],
  [redisSentinel, NEEDS.sentinel],
  [rabbitmq, NEEDS.rabbitmq],
] as const) {
  const skip = await checkRequirements(needs);
  test(`the life of ${system.profile}`, { skip }, (t) => testLife(t, system));
}

for (const ports of ['2889:3889', '2887:3888'])
  test(`ZooKeeper with the peer ports ${ports} is healthy`, { skip }, async (t) => {
    const system = defineZooKeeper({
      label: `peer-ports-${ports.slice(0, 4)}`,
      serverOfPod: (_, { pods }) => ({
        serverLines: pods.map(({ index, address }) => `server.${index + 1}=${address}:${ports}`),
      }),
    });
    const { waitForReports } = await testVariant(t, system, 'has another peer port');
    await waitForReports((reports) => reports.filter(({ verdict }) => verdict !== 'healthy'));
  });

test('ZooKeeper with another client port', { skip }, async (t) => {
  const system = defineZooKeeper({
    label: 'client-port',
    server: { configuration: ['clientPort=2182'] },
  });
  await testVariant(t, { ...system, srvrPort: 2182 }, 'has another client port');
});

test('standalone ZooKeeper servers', { skip }, async (t) => {
  await testVariant(
    t,
    defineZooKeeper({ label: 'standalone', server: { serverLines: [] } }),
    ALONE,
  );
});

test('etcd members that each form a cluster', { skip }, async (t) => {
  const start: System['start'] = (place) => startEtcd(place, { initialCluster: [place.pod] });
  await testVariant(t, { ...etcd, label: 'etcd-alone', start }, ALONE);
});

test('etcd with another peer port', { skip }, async (t) => {
  const getUrl = ({ address }: { address: string }) => `http://${address}:2383`;
  const start: System['start'] = (place) =>
    startEtcd(place, {
      flags: [
        `--listen-peer-urls=${getUrl(place.pod)}`,
        `--initial-advertise-peer-urls=${getUrl(place.pod)}`,
        `--initial-cluster=${place.fabric.pods.map((pod) => `${pod.name}=${getUrl(pod)}`)}`,
      ],
    });
  await testVariant(t, { ...etcd, label: 'etcd-port', start }, 'has another peer port');
});

test('Sentinel behind a password, whose master is then lost', { skip }, async (t) => {
  const { form, ...base } = redisSentinel;
  const system: System = {
    ...base,
    label: 'password',
    async prepare(place) {
      await redisSentinel.prepare(place);
      const add = (file: string, ...lines: string[]) =>
        appendFile(
          join(place.directory, file),
          [`requirepass ${PASSWORD}`, ...lines, ''].join('\n'),
        );
      await add('redis.conf', `masterauth ${PASSWORD}`, 'replica-priority 0');
      await add('sentinel.conf', `sentinel auth-pass lab ${PASSWORD}`);
    },
    isServing: async (place) =>
      /slaves=2,sentinels=3/.test((await runCli(place, [...LOGIN, '-p', '26379', 'INFO'])) ?? ''),
  };
  const { ensemble, restartSidecars, waitForReports } = await testVariant(
    t,
    system,
    'healthy without the password',
  );
  const master = getMember(ensemble, 0);
  const warnings = (await master.agentLog())
    .split('\n')
    .filter((line) => line.includes('"level":"warn"'));
  assert.match(
    warnings.find((line) => /password|--ensemble-size/.test(line)) ?? '',
    /password is missing/,
  );

  // With the gate's size, the members are in a quorum without the login.
  await restartSidecars('starts cold behind the gate');
  await waitForReports((reports) =>
    reports.flatMap(({ inQuorum }) => (inQuorum === true ? [] : [inQuorum])),
  );
  await runInPod(master, ['redis-cli', ...LOGIN, 'SHUTDOWN', 'NOSAVE']);
  await waitForReports((reports) => reports.flatMap(({ inQuorum }) => inQuorum ?? []));
});
