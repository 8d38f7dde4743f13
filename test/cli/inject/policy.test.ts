import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import * as z from 'zod';
import { runInject } from './fixtures.ts';

const IMAGE = '--image=registry.example.com/quorum-probe:1';

const policy = z.looseObject({
  kind: z.literal('MutatingAdmissionPolicy'),
  metadata: z.object({ name: z.string() }),
  spec: z.looseObject({
    failurePolicy: z.string(),
    matchConstraints: z.looseObject({
      objectSelector: z.object({ matchLabels: z.record(z.string(), z.string()) }),
    }),
    mutations: z.array(
      z.object({ patchType: z.string(), jsonPatch: z.object({ expression: z.string() }) }),
    ),
  }),
});

/**
 * Runs `inject --policy` and returns the policy's fields and the sidecar's environment variables.
 */
function generatePolicy(text: string, ...args: string[]) {
  const { text: printed, report } = runInject(text, '--policy', IMAGE, ...args);
  const [first, binding] = [parseAllDocuments(printed)].flat().map((one): unknown => one.toJS());
  const { metadata, spec } = policy.parse(first);
  const expression = spec.mutations[0]?.jsonPatch.expression ?? '';
  const given = [
    ...expression.matchAll(/name: "QUORUM_PROBE_(PORTS|MEMBERS)",\s+value: "([^"]*)"/g),
  ];
  return {
    name: metadata.name,
    labels: spec.matchConstraints.objectSelector.matchLabels,
    given: Object.fromEntries(given.map(([, name = '', value = '']) => [name, value])),
    expression,
    binding,
    report,
  };
}

const strimzi = (pools: string) => `apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: c, namespace: data}
spec: {kafka: {listeners: [{name: tls, port: 9093}]}}
${pools}`;
const pool = (name: string, roles: string, more = '') => `---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: ${name}, labels: {strimzi.io/cluster: c}}
spec: {replicas: 3, roles: [${roles}]}
${more}`;

test("a policy selects the pods that vote, and gives them the operator's ports and members", () => {
  const { name, labels, given, expression, binding } = generatePolicy(
    strimzi(pool('dual', 'controller, broker')),
  );
  assert.equal(name, 'quorum-probe-data-c');
  assert.deepEqual(labels, { 'strimzi.io/cluster': 'c', 'strimzi.io/controller-role': 'true' });
  assert.deepEqual(given, {
    PORTS: 'client=9093,controller=9090',
    MEMBERS: 'c-dual-0.c-kafka-brokers,c-dual-1.c-kafka-brokers,c-dual-2.c-kafka-brokers',
  });
  assert.match(expression, /limits: \{"cpu": "250m", "memory": "128Mi"\}/);
  assert.match(JSON.stringify(binding), /"kubernetes.io\/metadata.name":"data"/);
});

test('requires the live status or --members if only the operator knows the node IDs', () => {
  const two = pool('brokers', 'broker') + pool('ctl', 'controller');
  assert.throws(
    () => generatePolicy(strimzi(two)),
    /cannot determine the voting members from the input manifests; set --members, or .*kubectl get/,
  );
  assert.equal(generatePolicy(strimzi(two), '--members=a.x,b.x').given['MEMBERS'], 'a.x,b.x');
  const seen =
    pool('brokers', 'broker') + pool('ctl', 'controller', 'status: {nodeIds: [3, 4, 5]}\n');
  assert.match(
    generatePolicy(strimzi(seen)).given['MEMBERS'] ?? '',
    /^c-ctl-3\.c-kafka-brokers,c-ctl-4/,
  );
});

const OTHERS: readonly (readonly [string, string, string])[] = [
  [
    'rabbitmq.com/v1beta1',
    'RabbitmqCluster',
    'x-server-0.x-nodes,x-server-1.x-nodes,x-server-2.x-nodes',
  ],
  [
    'zookeeper.pravega.io/v1beta1',
    'ZookeeperCluster',
    'x-0.x-headless,x-1.x-headless,x-2.x-headless',
  ],
  ['platform.confluent.io/v1beta1', 'KRaftController', 'x-0.x,x-1.x,x-2.x'],
];

for (const [apiVersion, kind, members] of OTHERS) {
  test(`${kind}: suggests --policy, which derives the members`, () => {
    const text = `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: {name: x}\nspec: {replicas: 3}\n`;
    const { text: same, report } = runInject(text);
    assert.equal(same, text);
    assert.match(report.join('\n'), new RegExp(`^${kind} x: the \\w+ operator creates.*--policy`));
    assert.equal(generatePolicy(text).given['MEMBERS'], members);
  });
}

test('names the command that renders a HelmRelease', () => {
  const release = 'apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: x}\n';
  assert.match(runInject(release).report.join(), /^HelmRelease x: .*helm template/);
});

test('only master-eligible ECK node sets vote', () => {
  const text = `apiVersion: elasticsearch.k8s.elastic.co/v1
kind: Elasticsearch
metadata: {name: es}
spec:
  nodeSets:
    - {name: master, count: 2, config: {node.roles: [master]}}
    - {name: data, count: 4, config: {node.roles: [data]}}
    - {name: all, count: 1}
`;
  assert.equal(
    generatePolicy(text).given['MEMBERS'],
    'es-es-master-0.es-es-master,es-es-master-1.es-es-master,es-es-all-0.es-es-all',
  );
});

test('rejects --policy without a supported resource, and with --hold', () => {
  assert.throws(() => runInject('a: 1', '--policy'), /has no resource of a supported operator/);
  assert.throws(
    () => runInject('a: 1', '--policy', '--hold'),
    /--hold has no effect with --policy/,
  );
});

const buildResource = (group: string, kind: string, spec: string) =>
  `apiVersion: ${group}/v1\nkind: ${kind}\nmetadata: {name: x}\nspec: {${spec}}\n`;

for (const [group, kind, reason] of [
  ['zookeeper.pravega.io', 'ZookeeperCluster', /publishNotReadyAddresses/],
  ['solr.apache.org', 'SolrCloud', /publishNotReadyAddresses/],
  ['rabbitmq.com', 'RabbitmqCluster', /Parallel.*OnDelete/],
  ['platform.confluent.io', 'KRaftController', /cannot depend on the quorum/],
  ['platform.confluent.io', 'Zookeeper', /cannot depend on the quorum/],
  ['clickhouse-keeper.altinity.com', 'ClickHouseKeeperInstallation', /own StatefulSet/],
] as const) {
  test(`--policy --gate explains why a ${kind} cannot be gated`, () => {
    assert.throws(
      () => generatePolicy(buildResource(group, kind, 'replicas: 3'), '--gate'),
      reason,
    );
  });
}

test('--policy --gate works if no StatefulSet controller replaces the pods', () => {
  const onDelete = 'override: {statefulSet: {spec: {updateStrategy: {type: OnDelete}}}}';
  for (const text of [
    strimzi(pool('dual', 'controller')),
    buildResource(
      'elasticsearch.k8s.elastic.co',
      'Elasticsearch',
      'nodeSets: [{name: a, count: 3}]',
    ),
    buildResource('rabbitmq.com', 'RabbitmqCluster', onDelete),
  ]) {
    const { expression, report } = generatePolicy(text, '--gate');
    assert.match(expression, /readinessProbe/);
    assert.match(report.join(), /--gate/);
  }
});

test("uses Strimzi's next-node-ids and warns about its NetworkPolicy", () => {
  const annotated = pool('a', 'controller').replace(
    'labels:',
    'annotations: {strimzi.io/next-node-ids: "[7, 100-199]"}, labels:',
  );
  const { given, report } = generatePolicy(strimzi(annotated));
  assert.deepEqual(given['MEMBERS']?.match(/\d+/g), ['7', '100', '101']);
  assert.match(report.join(), /kubectl get \S+ \S+-network-policy-kafka .*ownerReferences/);
});

test('a SolrCloud gets a policy only if it provides its own ZooKeeper', () => {
  const buildSolr = (ref: string) =>
    buildResource('solr.apache.org', 'SolrCloud', `zookeeperRef: {${ref}}`);
  const { labels, given } = generatePolicy(buildSolr('provided: {replicas: 1}'));
  assert.deepEqual(labels, { app: 'x-solrcloud-zookeeper', kind: 'ZookeeperMember' });
  assert.equal(given['MEMBERS'], 'x-solrcloud-zookeeper-0.x-solrcloud-zookeeper-headless');
  assert.throws(() => generatePolicy(buildSolr('connectionInfo: {chroot: /}')), /no resource/);
});

test("the advice for an operator's pods checks the quorum instead of deleting them", () => {
  const pravega =
    'apiVersion: zookeeper.pravega.io/v1beta1\nkind: ZookeeperCluster\nmetadata: {name: zk, namespace: data}\n';
  const advise = (...args: string[]) => runInject(pravega, ...args).report.join('\n');
  assert.match(
    advise('--policy'),
    /out of DNS.*Add --ask.*rollout statefulset\/zk -n data --restart$/s,
  );
  assert.doesNotMatch(advise('--policy', '--ask=server,peers,envoy'), /Add --ask|delete one pod/);
  assert.match(advise(), /spec\.containers/);
});

test("the gate comes with a warning about OnDelete under RabbitMQ's operator", () => {
  const input =
    'apiVersion: rabbitmq.com/v1beta1\nkind: RabbitmqCluster\nmetadata: {name: mq}\nspec: {replicas: 3, override: {statefulSet: {spec: {updateStrategy: {type: OnDelete}}}}}\n';
  assert.match(runInject(input, '--policy', '--gate').report.join(), /ReconcileSuccess/);
  assert.doesNotMatch(runInject(input, '--policy').report.join(), /ReconcileSuccess/);
});
