import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { listAdvisedProbes } from '../../../src/cli/inject/liveness-probes.ts';
import { PROFILES } from '../../../src/systems/index.ts';
import { runInject } from './fixtures.ts';
import { formatSet } from './small-set.ts';

function warns(input: string, profile = 'zookeeper'): boolean {
  return runInject(input, `--profile=${profile}`).messages.some(
    ({ level, text }) => level === 'warning' && text.includes('the liveness probe'),
  );
}

/** A check that starts with a slash is the path of an HTTP probe, unless it names a script. */
function createProbe(check: string): object {
  return check.startsWith('/') && !check.includes('.sh')
    ? { httpGet: { path: check, port: 8080 } }
    : { exec: { command: ['sh', '-c', check] } };
}

const CHECKS: Readonly<Record<string, readonly [needQuorum: string[], harmless: string[]]>> = {
  zookeeper: [
    [
      'bin/zkServer.sh status',
      'echo srvr | nc localhost 2181 | grep -q Mode',
      'OUT=$(echo mntr | nc localhost 2181 || true)\necho "$OUT" | grep zk_server_state',
      'zkCli.sh -server localhost ls /',
      'curl -s localhost:8080/commands/mntr | grep server_state',
      'wget -q -O- http://localhost:4888/readyz',
    ],
    [
      'echo ruok | nc localhost 2181 | grep imok',
      'echo srvr | nc localhost 2181',
      'zkServer.sh status || true',
      'zkServer.sh status || echo ruok | nc localhost 2181 | grep imok',
      'echo srvr | nc localhost 2181 | grep -E "Mode|not currently serving"',
      '# zkServer.sh status needs a quorum\nnc -z localhost 2181',
      '/commands/ruok',
      'ZOO_HC_TIMEOUT=3 /opt/bitnami/scripts/zookeeper/healthcheck.sh',
    ],
  ],
  'clickhouse-keeper': [['/ready', 'echo mntr | nc localhost 9181 | grep leader'], ['/ping']],
  etcd: [
    [
      '/health',
      '/health?serializable=false',
      '/health?serializable=true',
      '/health?exclude=NOSPACE',
      '/readyz',
      'etcdctl --endpoints=localhost:2379 endpoint health',
      'ETCDCTL_API=3 etcdctl get foo',
      'curl -f http://localhost:2379/health',
      '/opt/bitnami/scripts/etcd/healthcheck.sh',
    ],
    [
      '/livez',
      '/health?exclude=NOSPACE&serializable=true',
      '/readyz/serializable_read',
      'etcdctl get foo --consistency=s',
      'etcdctl endpoint status',
      '/scripts/health.sh',
    ],
  ],
  consul: [
    ['curl localhost:8500/v1/status/leader | grep -E \'".+"\'', 'consul operator raft list-peers'],
    ['/v1/status/leader', 'curl -f localhost:8500/v1/status/leader', 'consul members'],
  ],
  vault: [
    [
      '/v1/sys/health',
      '/v1/sys/health?haunhealthycode=204',
      '/v1/sys/health?standbyok=true',
      '/v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204',
    ],
    ['/v1/sys/health?standbyok=true&haunhealthycode=204', '/v1/sys/seal-status', 'vault status'],
  ],
  'redis-cluster': [
    ['redis-cli cluster info | grep cluster_state:ok'],
    ['redis-cli ping', 'redis-cli cluster info'],
  ],
  'redis-sentinel': [['redis-cli -p 26379 sentinel ckquorum main'], ['redis-cli -p 26379 ping']],
  elasticsearch: [
    ['/_cluster/health?wait_for_status=yellow'],
    ['/_cluster/health?local=true', '/'],
  ],
  opensearch: [['curl -f localhost:9200/_cat/health'], ['/_nodes/_local']],
  'kafka-kraft': [['kafka-metadata-quorum.sh describe --status'], ['pgrep -f kafka']],
  rabbitmq: [
    ['rabbitmq-queues check_if_node_is_quorum_critical'],
    ['rabbitmq-diagnostics -q ping'],
  ],
  nats: [
    ['/healthz', '/healthz?js-server-only=true'],
    ['/healthz?js-enabled-only=true', '/'],
  ],
  galera: [['mysql -e "SHOW STATUS LIKE \'wsrep_ready\'" | grep ON'], ['mysqladmin ping']],
  cassandra: [['cqlsh -e "CONSISTENCY QUORUM; SELECT * FROM a.b"'], ['nodetool info']],
  hazelcast: [['/hazelcast/health/cluster-safe'], ['/hazelcast/health/node-state']],
  nifi: [['curl -f localhost:8080/nifi-api/controller/cluster'], ['/nifi']],
};

for (const profile of PROFILES.keys()) {
  test(`${profile}: only a liveness probe that needs a quorum gets a warning`, () => {
    const [needQuorum = [], harmless = []] = CHECKS[profile] ?? [];
    const warned = [...needQuorum, ...harmless].filter((check) =>
      warns(formatSet({ image: 'server', livenessProbe: createProbe(check) }), profile),
    );
    assert.deepEqual(warned, needQuorum);
  });

  test(`${profile}: the advised liveness probes get no warning`, () => {
    for (const probe of listAdvisedProbes(profile)) {
      const livenessProbe =
        probe.kind === 'tcpSocket' ? { tcpSocket: { port: 8080 } } : createProbe(probe.path);
      assert.equal(warns(formatSet({ image: 'server', livenessProbe }), profile), false);
    }
  });
}

const STATUS = { exec: { command: ['bin/zkServer.sh', 'status'] } };

test("only the liveness probe of an ensemble's server counts", () => {
  const input = formatSet({ livenessProbe: STATUS });
  assert.equal(warns(input), true);
  assert.equal(warns(input.replace('replicas: 3', 'replicas: 1')), false);
  const livenessProbe = { tcpSocket: { port: 2181 } };
  assert.equal(warns(formatSet({ livenessProbe, readinessProbe: STATUS })), false);
  const containers = [
    { name: 'server', image: 'etcd' },
    { name: 'metrics', image: 'exporter', livenessProbe: createProbe('/health') },
  ];
  assert.equal(warns(formatSet({}, { containers }), 'etcd'), false);
});

const SCRIPTS = {
  'ready.sh': 'SERVER=bin/zkServer.sh\n$SERVER status',
  'live.sh': 'echo ruok | nc localhost 2181 # unlike ready.sh',
  'wrapper.sh': '. /scripts/wrapper.sh\nexec "$(dirname "$0")/ready.sh"',
  'case.sh':
    'case "$1" in\n  live) nc -z localhost 2181 ;;\n  ready|start)\n    zkServer.sh status\n    ;;\nesac',
  'if.sh': 'if [ "$1" = "ready" ]; then\n  zkServer.sh status\nelse\n  nc -z localhost 2181\nfi',
};

for (const [command, expected] of [
  ['/scripts/ready.sh', true],
  ['/scripts/live.sh', false],
  ['/scripts/wrapper.sh', true],
  ['/scripts/case.sh ready', true],
  ['/scripts/case.sh live', false],
  ['/scripts/if.sh ready', true],
  ['/scripts/if.sh live', false],
  ['/usr/bin/check', true],
] as const) {
  test(`the probe ${command} from a ConfigMap gets ${expected ? 'a' : 'no'} warning`, () => {
    const server = {
      livenessProbe: { exec: { command: command.split(' ') } },
      volumeMounts: [
        { name: 'scripts', mountPath: '/scripts' },
        { name: 'scripts', mountPath: '/usr/bin/check', subPath: 'ready.sh' },
      ],
    };
    const set = formatSet(server, {
      volumes: [{ name: 'scripts', configMap: { name: 'scripts' } }],
    });
    const map = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'scripts' },
      data: SCRIPTS,
    };
    assert.equal(warns(`${set}---\n${stringify(map)}`), expected);
  });
}
