// Records the fixtures in test/fixtures/logs from real servers. It needs root, like the lab, and strace.
// Usage: node test/extended/lab/logs/record.ts PROFILE [SCENARIO...]
import { fetchCassandra } from '../systems/cassandra/cassandra.ts';
import { fetchElasticsearch } from '../systems/elasticsearch/elasticsearch.ts';
import { createKafkaLauncher, KAFKA_SCENARIOS } from './kafka.ts';
import {
  CASSANDRA_SCENARIOS,
  ELASTICSEARCH_SCENARIOS,
  ETCD_LAUNCHER,
  ETCD_SCENARIOS,
  REDIS_LAUNCHER,
  REDIS_SCENARIOS,
  SENTINEL_LAUNCHER,
  SENTINEL_SCENARIOS,
} from './other-systems.ts';
import { type Launcher, type LogScenario, runScenario } from './recorder.ts';
import { createZooKeeperLauncher, ZOOKEEPER_SCENARIOS } from './zookeeper.ts';

const SYSTEMS: Record<string, [() => Launcher | Promise<Launcher>, Record<string, LogScenario>]> = {
  zookeeper: [createZooKeeperLauncher, ZOOKEEPER_SCENARIOS],
  etcd: [() => ETCD_LAUNCHER, ETCD_SCENARIOS],
  'redis-cluster': [() => REDIS_LAUNCHER, REDIS_SCENARIOS],
  'redis-sentinel': [() => SENTINEL_LAUNCHER, SENTINEL_SCENARIOS],
  elasticsearch: [fetchElasticsearch, ELASTICSEARCH_SCENARIOS],
  cassandra: [fetchCassandra, CASSANDRA_SCENARIOS],
  'kafka-kraft': [createKafkaLauncher, KAFKA_SCENARIOS],
};

const [profile = '', ...selected] = process.argv.slice(2);
const system = SYSTEMS[profile];
if (system === undefined) throw new Error(`name one of ${Object.keys(SYSTEMS).join(', ')}`);
const [createLauncher, scenarios] = system;
const launcher = await createLauncher();
for (const [name, scenario] of Object.entries(scenarios)) {
  if (selected.length > 0 && !selected.includes(name)) continue;
  console.log(`recording ${profile} ${name}`);
  await runScenario(profile, launcher, scenario).catch((error: unknown) => {
    console.error(String(error));
    process.exitCode = 1;
  });
}
