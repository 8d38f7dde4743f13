/** Counts the log lines of the servers that need much memory or a long download. */
import { NEEDS } from '../harness/requirements.ts';
import { fetchCassandra } from '../systems/cassandra/cassandra.ts';
import { fetchElasticsearch } from '../systems/elasticsearch/elasticsearch.ts';
import { fetchSecuredElasticsearch } from '../systems/elasticsearch/secured/secured.ts';
import { createTlsFiles, fetchKafka } from '../systems/kafka/kafka.ts';
import { buildNats } from '../systems/nats/nats.ts';
import { fetchOpenSearch } from '../systems/opensearch/opensearch.ts';
import { fetchSecuredOpenSearch } from '../systems/opensearch/secured/secured.ts';
import { fetchVault } from '../systems/vault/vault.ts';
import { type Case, describeServerLogs } from './shared/server-logs.ts';

const OPEN = { state: 'serving', maxLines: [0, 0] } as const;
/** The sidecar sends three requests in its first minute and one in its second. */
const PROTECTED = { state: 'unknown', maxLines: [3, 1] } as const;
const SEARCH = { needs: NEEDS.elasticsearch, port: 9200 };
const SECURED_SEARCH = { ...PROTECTED, needs: NEEDS.securedSearch, port: 9200 };
const CASSANDRA = { needs: NEEDS.jvm, port: 9042 };
const KAFKA = { needs: NEEDS.jvmTls, port: 9093, args: ['--profile=kafka-kraft'] };
const VAULT = { needs: NEEDS.conda, port: 8200, needsPeers: true };
const NATS = { needs: NEEDS.nats, port: 8222, needsPeers: true };

const CASES: readonly Case[] = [
  { ...OPEN, ...SEARCH, title: 'Elasticsearch, open', define: fetchElasticsearch },
  {
    ...OPEN,
    ...SEARCH,
    title: 'OpenSearch, open',
    define: () => fetchOpenSearch(),
    maxLines: [2, 0],
  },
  {
    ...SECURED_SEARCH,
    title: 'Elasticsearch, TLS and password',
    define: (_, credentials) => fetchSecuredElasticsearch(credentials),
  },
  {
    ...SECURED_SEARCH,
    title: 'OpenSearch, TLS and password',
    define: (_, credentials) => fetchSecuredOpenSearch(credentials),
    // Each request causes a stack trace of about 70 lines.
    maxLines: [240, 80],
  },
  { ...OPEN, ...CASSANDRA, title: 'Cassandra, open', define: () => fetchCassandra() },
  {
    ...PROTECTED,
    ...CASSANDRA,
    title: 'Cassandra, password',
    define: () => fetchCassandra(['authenticator: PasswordAuthenticator']),
    state: 'unauthorized',
  },
  { ...OPEN, ...KAFKA, title: 'Kafka, open', define: () => fetchKafka('controller') },
  {
    ...PROTECTED,
    ...KAFKA,
    title: 'Kafka, TLS only',
    define: async (label) => fetchKafka('controller', await createTlsFiles(label)),
  },
  { ...OPEN, ...VAULT, title: 'Vault, open', define: () => fetchVault() },
  {
    ...PROTECTED,
    ...VAULT,
    title: 'Vault, TLS only',
    define: (_, credentials) => fetchVault({ credentials }),
  },
  { ...OPEN, ...NATS, title: 'NATS, open', define: () => buildNats() },
  {
    ...PROTECTED,
    ...NATS,
    title: 'NATS, TLS only',
    define: (_, credentials) => buildNats({ credentials }),
  },
];

await describeServerLogs(CASES, 4);
