import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as z from 'zod';
import { PROFILES } from '../../../src/systems/index.ts';
import { parseManifestText } from '../../deploy/render.ts';
import { readManifestCase, removeCompletely, runInject } from './fixtures.ts';

const GIVEN = /^QUORUM_PROBE_(PORTS|MEMBERS|OBSERVERS|REPLICAS|PROFILE)$/;

/** Returns the sidecar's environment variables for each injected StatefulSet, keyed by its name. */
function readProbeEnv(text: string): Map<string, Readonly<Partial<Record<string, string>>>> {
  return new Map(
    parseManifestText(text).flatMap((object) => {
      const { data } = injectedSet.safeParse(object);
      const probe = data?.spec.template.spec.containers.find(({ name }) => name === 'quorum-probe');
      if (data === undefined || probe?.env === undefined) return [];
      const all = probe.env.flatMap(({ name, value }) => {
        const short = GIVEN.exec(name)?.[1];
        return short === undefined || value === undefined ? [] : [[short, value] as const];
      });
      return [[data.metadata.name, Object.fromEntries(all)] as const];
    }),
  );
}

const injectedSet = z.looseObject({
  kind: z.literal('StatefulSet'),
  metadata: z.looseObject({ name: z.string() }),
  spec: z.looseObject({
    template: z.looseObject({
      spec: z.looseObject({
        containers: z.array(
          z.looseObject({
            name: z.string(),
            env: z
              .array(z.looseObject({ name: z.string(), value: z.coerce.string().optional() }))
              .optional(),
          }),
        ),
      }),
    }),
  }),
});

const CASES = join(import.meta.dirname, '../../fixtures/manifests');
const expected = z.object({
  sets: z.record(
    z.string(),
    z
      .object({
        profile: z.string(),
        ports: z.record(z.string(), z.array(z.number())).default({}),
        voters: z.number().optional(),
      })
      .nullable(),
  ),
  says: z.string().nullable(),
  args: z.array(z.string()),
});

for (const name of readdirSync(CASES)) {
  test(`${name}: each voting StatefulSet gets a sidecar with its ports and voters`, () => {
    const text = readFileSync(join(CASES, name, 'input.yaml'), 'utf8');
    const { sets, says, args } = expected.parse(
      JSON.parse(readFileSync(join(CASES, name, 'expect.json'), 'utf8')),
    );
    const { text: changed, report } = runInject(text, ...args);
    const probes = readProbeEnv(changed);
    for (const [set, wanted] of Object.entries(sets)) {
      const probe = probes.get(set);
      if (wanted === null || probe === undefined) {
        assert.deepEqual([set, probe ?? null], [set, wanted]);
        continue;
      }
      const given = new Map(
        (probe['PORTS'] ?? '').split(',').map((one): [string, string] => {
          const [role = '', ports = ''] = one.split('=');
          return [role, ports];
        }),
      );
      const usual = PROFILES.get(wanted.profile)?.ports ?? [];
      const getPorts = (role: string) =>
        given.get(role)?.split('+').map(Number) ?? usual.find((one) => one.role === role)?.ports;
      assert.equal(probe['PROFILE'], wanted.profile);
      for (const [role, ports] of Object.entries(wanted.ports)) {
        assert.deepEqual([role, getPorts(role)], [role, ports]);
      }
      const members = probe['MEMBERS']?.split(',').length ?? Number(probe['REPLICAS']);
      const observers = probe['OBSERVERS']?.split(',').length ?? 0;
      if (wanted.voters !== undefined) assert.equal(members - observers, wanted.voters);
    }
    if (says !== null) assert.match(report.join('\n'), new RegExp(says, 'i'));
    assert.equal(runInject(changed, ...args).text, changed);
    assert.equal(removeCompletely(changed), text);
  });
}

const set = (name: string, replicas: number, lines: string) => `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ${name}}
spec:
  serviceName: ${name}
  replicas: ${replicas}
  template:
    metadata: {labels: {app: ${name}}}
    spec:
      containers:
${lines
  .split('\n')
  .map((line) => `        ${line}`)
  .join('\n')}
---
`;
const map = (name: string, key: string, text: string) => `apiVersion: v1
kind: ConfigMap
metadata: {name: ${name}}
data:
  ${key}: |
${text
  .split('\n')
  .map((line) => `    ${line}`)
  .join('\n')}
---
`;

/**
 * Manifests in the styles of common images and charts, with each sidecar's expected environment
 * variables.
 */
const STYLES: readonly (readonly [string, string, string])[] = [
  [
    'a script with its own variables and defaults',
    set(
      'k',
      3,
      `- name: kafka
  image: apache/kafka:4.1.0
  env: [{name: PART, value: controller}]
  command: [sh, -c, 'ROLES=$PART\n\n    start --override process.roles=\${ROLES} --override listeners=CONTROLLER://:\${PORT:-19093}']`,
    ),
    'PORTS=controller=19093 REPLICAS=3',
  ],
  [
    'Kafka brokers whose role comes from a variable',
    set(
      'k',
      3,
      `- name: kafka
  image: apache/kafka:4.1.0
  env: [{name: PART, value: broker}, {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}]
  args: [--override, process.roles=$(PART)]`,
    ),
    '',
  ],
  [
    'a properties file with escapes and a continued line',
    map('zk', 'zoo.cfg', 'server.1 = zk-0.zk\\:2999\\:\\\n  3999\nserver.2=far\\u003a2999\\:3999') +
      set('zk', 1, '- {name: zk, image: zookeeper}'),
    'MEMBERS=zk-0.zk,far PORTS=quorum=2999,election=3999',
  ],
  [
    'etcd by arguments',
    set(
      'e',
      3,
      `- name: etcd
  image: quay.io/coreos/etcd:v3.5
  command: [/usr/local/bin/etcd]
  args:
  - --name=$(POD)
  - --listen-peer-urls=https://0.0.0.0:3380
  - --listen-client-urls
  - https://0.0.0.0:3379,http://127.0.0.1:2379
  - --initial-cluster=e-0=https://e-0.e:3380,e-1=https://e-1.e:3380,e-2=https://e-2.e:3380`,
    ),
    'PORTS=client=3379,peer=3380 REPLICAS=3',
  ],
  [
    'etcd with a script and a variable reference',
    set(
      'e',
      3,
      `- name: etcd
  image: x/etcd:1
  env: [{name: PEER, value: "4380"}, {name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:$(PEER)"}]
  command: ["/bin/sh","-ec","PEERS='e-0=http://e-0.e:4380,e-1=...'\\nexec etcd --name x --listen-client-urls http://0.0.0.0:4379 --initial-cluster \${PEERS}"]`,
    ),
    'PORTS=client=4379,peer=4380 REPLICAS=3',
  ],
  [
    "Kafka's listeners by name",
    set(
      'k',
      3,
      `- name: kafka
  image: confluentinc/cp-kafka:7.6.0
  env:
  - {name: KAFKA_PROCESS_ROLES, value: "broker,controller"}
  - {name: KAFKA_LISTENERS, value: "PLAINTEXT://0.0.0.0:29092,CONTROLLER://0.0.0.0:29093,PLAINTEXT_HOST://0.0.0.0:9092"}
  - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
  - {name: KAFKA_INTER_BROKER_LISTENER_NAME, value: PLAINTEXT}
  - {name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: "1@k-0.k:29093,2@k-1.k:29093,3@k-2.k:29093"}`,
    ),
    'PORTS=controller=29093 REPLICAS=3',
  ],
  [
    "Kafka's properties in a ConfigMap",
    map(
      'kc',
      'server.properties',
      'process.roles=controller,broker\nlisteners=CLIENT://:9092,INTERNAL://:9094,CTL://:19093\ncontroller.listener.names=CTL\ninter.broker.listener.name=INTERNAL\ncontroller.quorum.bootstrap.servers=k-0.k:19093',
    ) +
      set(
        'k',
        3,
        `- name: kafka
  image: docker.io/bitnami/kafka:4.0.0
  env: [{name: KAFKA_KRAFT_CLUSTER_ID, value: x}]
  ports: [{name: client, containerPort: 9092}, {name: controller, containerPort: 19093}]`,
      ),
    'PORTS=controller=19093 REPLICAS=3',
  ],
  [
    'Elasticsearch in sets by role',
    set(
      'es-master',
      3,
      `- name: es
  image: docker.elastic.co/elasticsearch/elasticsearch:8.1
  env: [{name: node.roles, value: "master"},{name: cluster.initial_master_nodes, value: "es-master-0,es-master-1,es-master-2"}]
  ports: [{name: http, containerPort: 19200}, {name: transport, containerPort: 19300}]`,
    ) +
      set(
        'es-data',
        2,
        `- name: es
  image: docker.elastic.co/elasticsearch/elasticsearch:8.1
  env: [{name: node.roles, value: "data,ingest"}]`,
      ) +
      set(
        'es-coord',
        2,
        `- name: es
  image: docker.elastic.co/elasticsearch/elasticsearch:8.1
  env: [{name: node.roles, value: ""}]`,
      ) +
      set(
        'es-old',
        2,
        `- name: es
  image: docker.elastic.co/elasticsearch/elasticsearch:7.1
  env: [{name: node.master, value: "false"}]`,
      ),
    'PORTS=http=19200,transport=19300 REPLICAS=3',
  ],
  [
    'Elasticsearch whose masters are in two sets',
    map(
      'a',
      'elasticsearch.yml',
      'node:\n  roles: [ master, data ]\ncluster.initial_master_nodes: ["hot-0", "cold-0"]\nhttp.port: 9201',
    ) +
      set(
        'hot',
        2,
        `- name: es
  image: elasticsearch:8.1`,
      ) +
      set(
        'cold',
        1,
        `- name: es
  image: elasticsearch:8.1`,
      ),
    'MEMBERS=hot-0.hot,hot-1.hot,cold-0.cold PORTS=http=9201 / MEMBERS=hot-0.hot,hot-1.hot,cold-0.cold PORTS=http=9201',
  ],
  [
    'a NATS configuration',
    map(
      'n',
      'nats.conf',
      'port: 4333\ncluster {\n  port: 6333\n  routes [ nats://n-0.n:6333 ]\n}\n',
    ) +
      set(
        'n',
        3,
        `- name: nats
  image: nats:2.12`,
      ),
    'PORTS=client=4333,route=6333 REPLICAS=3',
  ],
  [
    'NATS leaf nodes',
    map(
      'n',
      'nats.conf',
      'listen: 0.0.0.0:4222\nleafnodes { remotes = [ { url: "nats://hub:7422" } ] }',
    ) +
      set(
        'n',
        3,
        `- name: nats
  image: nats:2.12`,
      ),
    '',
  ],
  [
    'Redis Cluster with a bus port derived from the client port',
    set(
      'r',
      6,
      `- name: redis
  image: redis:7
  command: ["redis-server"]
  args: ["--cluster-enabled", "yes", "--port", "7000"]`,
    ),
    'PORTS=client=7000,bus=17000 REPLICAS=6',
  ],
  [
    'Redis replicas',
    set(
      'r',
      2,
      `- name: redis
  image: bitnami/redis:7
  env: [{name: REDIS_REPLICATION_MODE, value: replica}]`,
    ),
    '',
  ],
  [
    'ClickHouse Keeper in XML',
    map(
      'k',
      'keeper.xml',
      '<clickhouse>\n <keeper_server>\n  <tcp_port>2181</tcp_port>\n  <raft_configuration>\n   <server><id>1</id><hostname>k-0.k</hostname><port>9444</port></server>\n   <server><id>2</id><hostname>k-1.k</hostname><port>9444</port></server>\n   <server><id>3</id><hostname>k-2.k</hostname><port>9444</port></server>\n  </raft_configuration>\n </keeper_server>\n</clickhouse>',
    ) +
      set(
        'k',
        3,
        `- name: keeper
  image: clickhouse/clickhouse-keeper:25`,
      ),
    'PORTS=client=2181,raft=9444 REPLICAS=3',
  ],
  [
    'ClickHouse Keeper with named ports',
    set(
      'k',
      3,
      `- name: keeper
  image: clickhouse/clickhouse-keeper:25
  ports: [{name: client, containerPort: 2181},{name: quorum, containerPort: 9444},{name: metrics, containerPort: 7000}]`,
    ),
    'PORTS=client=2181,raft=9444 REPLICAS=3',
  ],
  [
    'Redis Sentinel in two sets of one service',
    ['a', 'b']
      .map((name) =>
        set(
          name,
          name === 'a' ? 1 : 2,
          `- name: sentinel
  image: bitnami/redis-sentinel:7`,
        ).replace(`serviceName: ${name}`, 'serviceName: redis'),
      )
      .join(''),
    'MEMBERS=a-0.redis,b-0.redis,b-1.redis / MEMBERS=a-0.redis,b-0.redis,b-1.redis',
  ],
  [
    'Vault in HCL',
    map(
      'v',
      'vault.hcl',
      'ui = true\nlistener "tcp" {\n  tls_disable = 1\n  address = "[::]:18200"\n  cluster_address = "[::]:18201"\n}\nstorage "raft" { path = "/v" }',
    ) +
      set(
        'v',
        3,
        `- name: vault
  image: hashicorp/vault:1
  args: [server]
  ports: [{containerPort: 8200},{containerPort: 8201}]`,
      ),
    'PORTS=client=18200,cluster=18201 REPLICAS=3',
  ],
  [
    'ZooKeeper with an observer',
    set(
      'zk',
      3,
      `- name: zk
  image: zookeeper:3.9
  env: [{name: ZOO_SERVERS, value: "server.1=zk-0.zk:3888:4888:observer;2191 server.2=zk-1.zk:3888:4888;2191 server.3=zk-2.zk:3888:4888;2191"}]`,
    ),
    'MEMBERS=zk-0.zk,zk-1.zk,zk-2.zk OBSERVERS=zk-0 PORTS=client=2191,quorum=3888,election=4888',
  ],
  [
    'ZooKeeper with a semicolon-separated server list',
    set(
      'zk',
      3,
      `- name: zk
  image: confluentinc/cp-zookeeper:7
  env: [{name: ZOOKEEPER_CLIENT_PORT, value: "32181"},{name: ZOOKEEPER_SERVERS, value: "zk-0.zk:22888:23888;zk-1.zk:22888:23888;zk-2.zk:22888:23888"}]`,
    ),
    'PORTS=client=32181,quorum=22888,election=23888 REPLICAS=3',
  ],
  [
    'ZooKeeper by a start script',
    set(
      'zk',
      3,
      `- name: kubernetes-zookeeper
  image: registry.k8s.io/kubernetes-zookeeper:1.0-3.4.10
  ports: [{containerPort: 12181, name: client},{containerPort: 2888, name: server},{containerPort: 3888, name: leader-election}]
  command: [sh, -c, "start-zookeeper --servers=3 --client_port=12181 --election_port=3888 --server_port=2888"]`,
    ),
    'PORTS=client=12181 REPLICAS=3',
  ],
  [
    'ZooKeeper on ports without names',
    set(
      'zk',
      3,
      `- name: zk
  image: zookeeper:3.9
  ports: [{containerPort: 12181},{containerPort: 12888},{containerPort: 13888}]`,
    ),
    'REPLICAS=3',
  ],
  [
    'ZooKeeper with more pods than servers',
    set(
      'zk',
      5,
      `- name: zk
  image: zookeeper:3.9
  env: [{name: ZOO_SERVERS, value: "server.1=zk-0.zk:2888:3888;2181 server.2=zk-1.zk:2888:3888;2181 server.3=zk-2.zk:2888:3888;2181"}]`,
    ),
    'MEMBERS=zk-0.zk,zk-1.zk,zk-2.zk,zk-3.zk,zk-4.zk OBSERVERS=zk-3,zk-4',
  ],
  [
    'ports with missing or extra quotation marks',
    set(
      'zk',
      3,
      `- name: zk
  image: bitnami/zookeeper:3.9
  env: [{name: ZOO_PORT_NUMBER, value: 12181}]
  ports: [{name: follower, containerPort: "12888"}]`,
    ),
    'PORTS=client=12181,quorum=12888 REPLICAS=3',
  ],
  [
    'RabbitMQ by a variable',
    set(
      'rabbit',
      3,
      `- name: rabbitmq
  image: bitnami/rabbitmq:4
  env: [{name: RABBITMQ_NODE_PORT_NUMBER, value: "5673"}]
  ports: [{name: amqp, containerPort: 5673},{name: dist, containerPort: 25673},{name: dashboard, containerPort: 15672},{name: epmd, containerPort: 4369}]`,
    ),
    'PORTS=client=5673,distribution=25673 REPLICAS=3',
  ],
  [
    'RabbitMQ with an inter-node port derived from RABBITMQ_NODE_PORT',
    set(
      'rabbit',
      3,
      `- name: rabbitmq
  image: rabbitmq:4
  env: [{name: RABBITMQ_NODE_PORT, value: "5700"}]`,
    ),
    'PORTS=client=5700,distribution=25700 REPLICAS=3',
  ],
  [
    'Redis Sentinel beside replicas',
    set(
      's',
      3,
      `- name: redis
  image: bitnami/redis:7
  env: [{name: REDIS_PORT, value: "6380"},{name: REDIS_REPLICATION_MODE, value: slave}]
  ports: [{name: redis, containerPort: 6380}]
- name: sentinel
  image: bitnami/redis-sentinel:7
  ports: [{name: redis-sentinel, containerPort: 26380}]`,
    ),
    'PORTS=sentinel=26380,redis=6380 REPLICAS=3',
  ],
  [
    'Galera with named ports',
    set(
      'g',
      3,
      `- name: mariadb-galera
  image: bitnami/mariadb-galera:11
  ports: [{name: mysql, containerPort: 3307},{name: galera, containerPort: 14567},{name: ist, containerPort: 14568},{name: sst, containerPort: 14444}]`,
    ),
    'PORTS=client=3307,group=14567,state-transfer=14568+14444 REPLICAS=3',
  ],
  [
    'Consul with named ports',
    set(
      'c',
      3,
      `- name: consul
  image: hashicorp/consul:1
  command: [sh, -c, "exec consul agent -server -bootstrap-expect=3"]
  ports: [{name: http, containerPort: 8500},{name: server, containerPort: 18300},{name: serflan-tcp, containerPort: 8301}]`,
    ),
    'PORTS=server=18300 REPLICAS=3',
  ],
];

for (const [what, text, wanted] of STYLES) {
  test(`derives ports and members: ${what}`, () => {
    const actual = [...readProbeEnv(runInject(text).text).values()].map(({ PROFILE, ...given }) =>
      Object.keys(given)
        .sort((a, b) => a.localeCompare(b))
        .map((name) => `${name}=${given[name]}`)
        .join(' '),
    );
    assert.equal(actual.join(' / '), wanted);
  });
}

const UNNAMED = set(
  'zk',
  3,
  `- name: zk
  image: zookeeper:3.9
  ports: [{containerPort: 12181}, {containerPort: 12888}, {containerPort: 13888}]`,
);
const COUNTED = set(
  'c',
  3,
  `- name: c
  image: hashicorp/consul:1
  args: [agent, -server, -bootstrap-expect=5]`,
);

test('rejects --gate if ports or members differ from the defaults but cannot be derived', () => {
  assert.throws(
    () => runInject(UNNAMED, '--gate'),
    /--gate: container zk declares ports 12181, 12888, 13888/,
  );
  const ports = '--ports=client=12181,quorum=12888,election=13888';
  assert.equal(
    readProbeEnv(runInject(UNNAMED, '--gate', ports).text).get('zk')?.['PORTS'],
    ports.slice('--ports='.length),
  );
  assert.match(
    runInject(UNNAMED).report.join('\n'),
    /set --ports=client=PORT,quorum=PORT,election=PORT/,
  );
  assert.match(
    runInject(COUNTED).report.join('\n'),
    /expects 5 voting members, but the StatefulSet has 3/,
  );
  const elsewhere = set(
    'zk',
    3,
    `- name: zk
  image: zookeeper:3.9
  env: [{name: ZOO_PORT_NUMBER, valueFrom: {configMapKeyRef: {name: absent, key: port}}}]`,
  );
  assert.throws(
    () => runInject(elsewhere, '--gate'),
    /the value of ZOO_PORT_NUMBER in container zk is not in the input manifests; set --ports=client=PORT/,
  );
  const bare = set('zk', 3, '- name: zk\n  image: zookeeper:3.9');
  assert.match(runInject(bare, '--gate').report.join('\n'), /specifies no server port/);
});

test('rejects derived ports with which the sidecar would not start', () => {
  const taken = set(
    'e',
    3,
    `- name: etcd
  image: x/etcd:1
  env: [{name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2380"}]`,
  );
  assert.throws(
    () => runInject(taken),
    /StatefulSet e: --ports: port 2380 cannot be both client and peer; use a different port number for each/,
  );
  assert.match(runInject(taken, '--ports=client=2380,peer=2381').text, /client=2380,peer=2381/);
});

test('a non-voting StatefulSet selected with --statefulset gets a sidecar that lists the voting members', () => {
  const text = readFileSync(join(CASES, 'kafka-brokers-apart/input.yaml'), 'utf8');
  const probe = readProbeEnv(runInject(text, '--statefulset=kafka-broker').text).get(
    'kafka-broker',
  );
  const pods = (name: string) => [0, 1, 2].map((n) => `${name}-${n}.${name}-headless`);
  assert.deepEqual(probe, {
    PROFILE: 'kafka-kraft',
    MEMBERS: [...pods('kafka-controller'), ...pods('kafka-broker')].join(','),
    OBSERVERS: 'kafka-broker-0,kafka-broker-1,kafka-broker-2',
  });
  const alone = text.slice(0, text.indexOf('---'));
  assert.match(
    runInject(alone, '--statefulset=kafka-broker', '--profile=kafka-kraft').report.join('\n'),
    /runs only non-voting members.*set --members/,
  );
});

test('keeps manual overrides when injecting again', () => {
  const args = [
    '--ports=client=3181',
    '--members=zk-0.zk,zk-1.zk,zk-2.zk,far.example.com',
    '--observers=far.example.com',
  ];
  const once = runInject(UNNAMED, ...args).text;
  assert.deepEqual(readProbeEnv(once).get('zk'), {
    PROFILE: 'zookeeper',
    PORTS: 'client=3181',
    MEMBERS: 'zk-0.zk,zk-1.zk,zk-2.zk,far.example.com',
    OBSERVERS: 'far.example.com',
  });
  assert.equal(runInject(once).text, once);
  assert.equal(
    readProbeEnv(runInject(once, '--ports=client=4181').text).get('zk')?.['PORTS'],
    'client=4181',
  );
  const edited = once.replace('client=3181', 'client=5181');
  assert.equal(readProbeEnv(runInject(edited, '--hold').text).get('zk')?.['PORTS'], 'client=5181');
  assert.deepEqual(parseManifestText(removeCompletely(once)), parseManifestText(UNNAMED));
  assert.throws(
    () => runInject(UNNAMED, '--ports=peer=1'),
    /--ports: the profile zookeeper has no port role "peer"/,
  );
});

test('updates derived values when the manifest changes', () => {
  const text = readFileSync(join(CASES, 'zookeeper-other-ports/input.yaml'), 'utf8');
  const changed = runInject(text).text.replaceAll('12181', '22181');
  assert.match(readProbeEnv(runInject(changed).text).get('zk')?.['PORTS'] ?? '', /client=22181/);
});

for (const [storage, isRefused] of [
  ['storage "consul" {\n  path = "vault"\n}', true],
  ['storage "raft" {\n  path = "/v"\n}', false],
  ['storage "s3" {\n  bucket = "b"\n}\nha_storage "raft" {\n  path = "/v"\n}', false],
  ['ui = true', false],
] as const) {
  test(`--gate ${isRefused ? 'refuses' : 'accepts'} Vault with ${JSON.stringify(storage)}`, () => {
    const server = `- name: vault
  image: hashicorp/vault:1
  args: [server]
  volumeMounts: [{name: config, mountPath: /config}]`;
    const volumes = '      volumes: [{name: config, configMap: {name: v}}]\n---\n';
    const text = map('v', 'vault.hcl', storage) + set('v', 3, server).replace('---\n', volumes);
    if (isRefused) assert.throws(() => runInject(text, '--gate'), /no quorum to watch/);
    else runInject(text, '--gate');
    runInject(text, '--ask=server');
  });
}

test('an image with nifi in its name is no NiFi node without cluster settings', () => {
  const text = readManifestCase('nifi-image-with-own-name')
    .replace('nifi-custom', 'nifi-registry')
    .replace(/ +nifi\.cluster\..*\n/g, '');
  assert.equal(runInject(text).text, text);
});

test('--gate is refused for a standalone NiFi, unless the pod may turn clustering on', () => {
  const text = readFileSync(join(CASES, 'standalone-nifi/input.yaml'), 'utf8');
  const byVariable = set(
    'flows',
    1,
    '- {name: a, image: nifi, env: [{name: NIFI_CLUSTER_IS_NODE, value: "false"}]}',
  );
  for (const input of [text, byVariable])
    assert.throws(() => runInject(input, '--gate'), /--gate: .*not a cluster node/);
  for (const field of [
    'env: [{name: NIFI_CLUSTER_IS_NODE, value: "true"}]',
    'command: [sh, -c, "prop_replace nifi.cluster.is.node true"]',
  ]) {
    const clustered = text.replace('image:', `${field}\n        image:`);
    assert.match(runInject(clustered, '--gate').text, /readyz/);
  }
});

test('an unknown image is a Redis Cluster only if it starts the server in cluster mode', () => {
  const text = readFileSync(join(CASES, 'redis-cluster-in-own-image/input.yaml'), 'utf8');
  for (const other of [
    text.replace('enabled yes', 'enabled no'),
    text.replace('redis-server', 'backup --host redis-server'),
  ])
    assert.throws(() => runInject(other, '--statefulset=shards'), /do not match any supported/);
});

test('the Redis port comes from the Redis container beside a Sentinel', () => {
  for (const [image, ports, wanted] of [
    ['redis', '{containerPort: 6380}', 'redis=6380'],
    ['valkey', '{name: tcp-redis, containerPort: 6380}, {containerPort: 7000}', 'redis=6380'],
    ['redis', '{containerPort: 6379}', undefined],
    ['redis', '{containerPort: 6380}, {containerPort: 7000}', undefined],
    ['redis-exporter', '{name: redis, containerPort: 9121}', undefined],
  ]) {
    const containers = `- {name: a, image: ${image}, ports: [${ports}]}\n- {name: b, image: redis-sentinel}`;
    const probe = readProbeEnv(runInject(set('db', 3, containers)).text).get('db');
    assert.deepEqual([probe?.['PROFILE'], probe?.['PORTS']], ['redis-sentinel', wanted]);
  }
});
