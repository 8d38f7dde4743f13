import { test } from 'node:test';
import { createEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { getPodDnsName } from '../harness/resolver.ts';
import type { System } from '../harness/system.ts';
import { fetchConsul } from '../systems/consul/consul.ts';
import { fetchElasticsearch } from '../systems/elasticsearch/elasticsearch.ts';
import { etcd } from '../systems/etcd/etcd.ts';
import { fetchKafka } from '../systems/kafka/kafka.ts';
import { buildNats } from '../systems/nats/nats.ts';
import { fetchOpenSearch } from '../systems/opensearch/opensearch.ts';
import { defineRedisCluster, redisSentinel } from '../systems/redis/redis.ts';
import { fetchVault } from '../systems/vault/vault.ts';

const GATE_ARGUMENTS = ['--ask=server,peers', '--bootstrap=false'];
const TIMEOUT_MS = 180_000;

const SYSTEMS = [
  ['etcd', NEEDS.etcd, () => etcd],
  ['Redis Cluster', NEEDS.redis, () => ({ ...defineRedisCluster(1), observers: [] })],
  ['Redis Sentinel', NEEDS.sentinel, () => redisSentinel],
  ['Kafka', NEEDS.jvm, () => fetchKafka('broker,controller')],
  ['NATS', NEEDS.nats, buildNats],
  ['Consul', NEEDS.conda, fetchConsul],
  ['Vault', NEEDS.conda, fetchVault],
  ['Elasticsearch', NEEDS.elasticsearch, fetchElasticsearch],
  ['OpenSearch', NEEDS.elasticsearch, fetchOpenSearch],
] as const;

for (const [title, needs, getSystem] of SYSTEMS) {
  const skip = await checkRequirements(needs);
  test(`a gated ${title} StatefulSet starts under OrderedReady`, { skip }, async () =>
    startInOrder(await getSystem()),
  );
}

/** Creates each pod only after all earlier pods are ready, and initializes the cluster once all pods exist. */
async function startInOrder(system: System): Promise<void> {
  const ensemble = await createEnsemble(system, {
    getHost: getPodDnsName,
    agentArguments: () => GATE_ARGUMENTS,
  });
  const { fabric, members, resolver, watch } = ensemble;
  try {
    for (const { pod, server, agent } of members) {
      await watch.until(`the pods before ${pod.name} are ready`, TIMEOUT_MS, (states) =>
        states.slice(0, pod.index).every(({ readyz }) => readyz === 200),
      );
      await resolver.publish(fabric.pods.slice(0, pod.index + 1));
      await Promise.all([server.start(), agent.start()]);
    }
    await system.form?.(members);
    await watch.until('every member is ready, healthy and serving', TIMEOUT_MS, (states) =>
      states.every(
        ({ readyz, report }) =>
          readyz === 200 &&
          report?.verdict === 'healthy' &&
          report.asked.server?.state === 'serving',
      ),
    );
  } finally {
    await ensemble.stop();
  }
}
