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

/** The policy that is printed for a text, with the variables that its expression gives the probe. */
function policyFor(text: string, ...words: string[]) {
  const { text: printed, report } = runInject(text, '--policy', IMAGE, ...words);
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
    ...{ expression, binding, report },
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
  const { name, labels, given, expression, binding } = policyFor(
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

test('where only the operator knows the numbers of its pods, the policy takes them from the cluster or from the user', () => {
  const two = pool('brokers', 'broker') + pool('ctl', 'controller');
  assert.throws(
    () => policyFor(strimzi(two)),
    /does not show which pods vote: give --members, or .*kubectl get/,
  );
  assert.equal(policyFor(strimzi(two), '--members=a.x,b.x').given['MEMBERS'], 'a.x,b.x');
  const seen =
    pool('brokers', 'broker') + pool('ctl', 'controller', 'status: {nodeIds: [3, 4, 5]}\n');
  assert.match(
    policyFor(strimzi(seen)).given['MEMBERS'] ?? '',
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
  test(`${kind}: named without --policy, and known with it`, () => {
    const text = `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: {name: x}\nspec: {replicas: 3}\n`;
    const { text: same, report } = runInject(text);
    assert.equal(same, text);
    assert.match(
      report.join('\n'),
      new RegExp(`^${kind} x: the \\w+ operator makes its pods.*--policy`),
    );
    assert.equal(policyFor(text).given['MEMBERS'], members);
  });
}

test('what something else renders first is named with what prints it', () => {
  const release = 'apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: x}\n';
  assert.deepEqual(runInject(release).report, [
    'HelmRelease x: its objects are not in the input yet: give what helm template makes of it',
  ]);
});

test('Elasticsearch of its operator votes where its node sets may be master', () => {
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
    policyFor(text).given['MEMBERS'],
    'es-es-master-0.es-es-master,es-es-master-1.es-es-master,es-es-all-0.es-es-all',
  );
});

test('a policy is refused for input without such a resource, and with --hold', () => {
  assert.throws(
    () => runInject('a: 1', '--policy'),
    /has no resource whose pods inject knows: Kafka of Strimzi/,
  );
  assert.throws(
    () => runInject('a: 1', '--policy', '--hold'),
    /--hold has no effect with --policy/,
  );
});
