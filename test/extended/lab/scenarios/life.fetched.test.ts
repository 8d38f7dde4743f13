/** Takes the servers that CI does not install through the states of `test/extended/life/table.ts`. */
import { test } from 'node:test';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { fetchCassandra } from '../systems/cassandra/cassandra.ts';
import { fetchConsul } from '../systems/consul/consul.ts';
import { fetchElasticsearch } from '../systems/elasticsearch/elasticsearch.ts';
import { defineGalera } from '../systems/galera/galera.ts';
import { fetchHazelcast } from '../systems/hazelcast/hazelcast.ts';
import { fetchKafka } from '../systems/kafka/kafka.ts';
import { buildNats } from '../systems/nats/nats.ts';
import { fetchNifi } from '../systems/nifi/nifi.ts';
import { fetchOpenSearch } from '../systems/opensearch/opensearch.ts';
import { fetchVault } from '../systems/vault/vault.ts';
import { testLife } from './shared/life.ts';

for (const [title, needs, getSystem] of [
  ['Galera', NEEDS.galera, defineGalera],
  ['Vault', NEEDS.conda, fetchVault],
  ['Consul', NEEDS.conda, fetchConsul],
  ['NATS', NEEDS.nats, buildNats],
  ['Hazelcast', NEEDS.hazelcast, fetchHazelcast],
  ['Kafka', NEEDS.jvm, () => fetchKafka('broker,controller')],
  ['Elasticsearch', NEEDS.elasticsearch, fetchElasticsearch],
  ['OpenSearch', NEEDS.elasticsearch, fetchOpenSearch],
  ['Cassandra', NEEDS.jvm, fetchCassandra],
  ['NiFi', NEEDS.nifi, fetchNifi],
] as const) {
  const skip = await checkRequirements(needs);
  test(`the life of ${title}`, { skip }, async (t) => testLife(t, await getSystem()));
}
