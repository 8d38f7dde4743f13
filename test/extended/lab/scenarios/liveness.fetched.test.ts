// Runs the advised liveness probes against the servers that CI does not install.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { waitUntil } from '../harness/system.ts';
import { fetchCassandra } from '../systems/cassandra/cassandra.ts';
import { fetchConsul } from '../systems/consul/consul.ts';
import { fetchElasticsearch } from '../systems/elasticsearch/elasticsearch.ts';
import { buildNewestProgram } from '../systems/etcd/etcd.ts';
import { defineGalera } from '../systems/galera/galera.ts';
import { fetchHazelcast } from '../systems/hazelcast/hazelcast.ts';
import { fetchKafka } from '../systems/kafka/kafka.ts';
import { buildNats } from '../systems/nats/nats.ts';
import { fetchNifi, PORTS as NIFI_PORTS } from '../systems/nifi/nifi.ts';
import { fetchOpenSearch } from '../systems/opensearch/opensearch.ts';
import { fetchVault } from '../systems/vault/vault.ts';
import {
  createPods,
  prepareProbes,
  testEtcdStates,
  testStartWithoutQuorum,
} from './shared/liveness.ts';

const SEARCH_TARGET = { ports: { 'the client port': 9200 } };

for (const [title, needs, fetchSystem, target] of [
  ['Consul', NEEDS.conda, fetchConsul, { host: '127.0.0.1', ports: { 'the client port': 8500 } }],
  ['NATS', NEEDS.nats, buildNats, { ports: { 'the client port': 4222 } }],
  ['Hazelcast', NEEDS.hazelcast, fetchHazelcast, { ports: { 'the member port': 5701 } }],
  ['Elasticsearch', NEEDS.elasticsearch, fetchElasticsearch, SEARCH_TARGET],
  ['OpenSearch', NEEDS.elasticsearch, fetchOpenSearch, SEARCH_TARGET],
  [
    'Kafka',
    NEEDS.jvm,
    () => fetchKafka('broker,controller'),
    { ports: { 'the controller listener': 9093 } },
  ],
  ['Cassandra', NEEDS.jvm, fetchCassandra, { ports: { 'the storage port': 7000 } }],
  ['NiFi', NEEDS.nifi, fetchNifi, { ports: { 'the client port': NIFI_PORTS.web } }],
] as const) {
  test(
    `${title} stays alive without its peers`,
    { skip: await checkRequirements(needs) },
    async (t) => testStartWithoutQuorum(t, await fetchSystem(), target),
  );
}

test(
  'the newest etcd stays alive with a full database and without a quorum',
  {
    skip: await checkRequirements(NEEDS.newestEtcd),
  },
  async (t) => testEtcdStates(t, await buildNewestProgram()),
);

test('Vault stays alive while it is sealed, and after it has lost its quorum', {
  skip: await checkRequirements(NEEDS.conda),
}, async (t) => {
  const vault = await fetchVault();
  const pods = await createPods(t, vault);
  const standby = getMember(pods, 2);
  const probes = prepareProbes(standby, vault.profile, { ports: { 'the client port': 8200 } });
  await Promise.all(pods.members.map(({ server }) => server.start()));
  await probes.waitUntilPassing();
  await vault.form?.(pods.members);
  const passes = async (query: string) =>
    (await vault.call(standby, `sys/health?${query}`)) !== null;
  await waitUntil('the standby is healthy', () => passes('standbyok=true'));

  await Promise.all([0, 1].map((index) => getMember(pods, index).server.stop('SIGKILL')));
  await waitUntil(
    'the probe that inject warns about fails',
    async () => !(await passes('standbyok=true&sealedcode=204&uninitcode=204')),
  );
  assert.ok(await passes('standbyok=true&haunhealthycode=204'), 'the probe that inject accepts');
  await probes.assertPassing('without a quorum');
  await probes.assertFailingAfterStop();
});

test('Galera stays alive outside the primary component', {
  skip: await checkRequirements(NEEDS.galera),
}, async (t) => {
  const galera = defineGalera();
  const pods = await createPods(t, galera);
  const [member, peer] = [getMember(pods, 0), getMember(pods, 1)];
  const probes = prepareProbes(member, galera.profile, { ports: { 'the group port': 4567 } });
  for (const node of [member, peer]) {
    await node.server.start();
    await waitUntil('the node is primary', () => galera.isServing(node));
  }
  await peer.server.stop('SIGKILL');
  await waitUntil('the node is not primary', async () => !(await galera.isServing(member)));
  await probes.assertPassing('outside the primary component');
  await probes.assertFailingAfterStop();
});
