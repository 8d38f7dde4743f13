// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are shell scripts
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { runInject } from './fixtures.ts';

type Place = 'command' | 'init container' | 'ConfigMap' | 'readinessProbe';
const START_PLACES: readonly Place[] = ['command', 'init container', 'ConfigMap'];

function buildManifest(script: string, place: Place, spec: object = {}): string {
  const env = [{ name: 'SET', value: 'db' }];
  const inline = { command: ['sh', '-c', script], env };
  const run = { command: ['/scripts/run.sh'] };
  const server = {
    command: inline,
    'init container': {},
    ConfigMap: { ...run, env },
    readinessProbe: { readinessProbe: { exec: run }, env },
  }[place];
  const isMounted = place === 'ConfigMap' || place === 'readinessProbe';
  const pod = {
    initContainers: place === 'init container' ? [{ name: 'setup', ...inline }] : [],
    containers: [{ name: 'server', image: 'zookeeper', ...server }],
    volumes: isMounted ? [{ name: 'scripts', configMap: { name: 'scripts' } }] : [],
  };
  return [
    { kind: 'Service', metadata: { name: 'db-peers' }, spec: { clusterIP: 'None' } },
    { kind: 'ConfigMap', metadata: { name: 'scripts' }, data: { 'run.sh': script } },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'db' },
      spec: { serviceName: 'db-peers', replicas: 3, template: { spec: pod }, ...spec },
    },
  ]
    .map((object) => stringify(object))
    .join('---\n');
}

function isRefusedForWaiting(text: string, ...args: string[]): boolean {
  try {
    runInject(text, ...args);
    return false;
  } catch (error) {
    assert.match(String(error), /would therefore deadlock/);
    return true;
  }
}

const LOOKUPS = [
  'if redis-cli -h db-peers -p 26379 ping; then join; fi',
  'etcdctl --endpoints=http://db-peers:2379 member list >/dev/null 2>&1 && join',
  'echo ruok | nc db-peers 2181 || found',
  'DOMAIN=`hostname -d`\ngetent hosts $DOMAIN # a lookup\nif [ $? -eq 0 ]; then join; fi',
  'if nslookup "$(hostname -d)" >/dev/null; then join; fi',
  'NAME="${SET}-peers.prod.svc"\nif [ -z "$(getent ahosts "$NAME" | grep -v $IP)" ]; then found; fi',
  'PEERS=$(dig +short ${SERVICE:-db-peers})\n[ -n "$PEERS" ] || found',
];

const WAITS = [
  'for i in $(seq 0 $((SIZE - 1))); do\n while true; do\n  ping -c 1 ${SET}-${i}.db-peers && break\n  sleep 1\n done\ndone',
  'for i in 0 1 2; do until nslookup db-$i.db-peers; do sleep 1; done; done',
  'PEERS="db-0 db-1 db-2"\nfor peer in $PEERS; do until nc -z "$peer.db-peers" 2888; do sleep 1; done; done',
  'while [ "$(getent hosts db-peers | wc -l)" -lt 3 ]\ndo\n  sleep 2\ndone',
  'NAME=${HOSTNAME%-*}\nfor i in 0 1 2; do until nslookup ${NAME}-${i}.db-peers; do sleep 1; done; done',
  'wait-for-it.sh db-2.db-peers:3888',
];

const HARMLESS = [
  'prepare && server --join db-peers:2888 --name $(hostname)',
  '# getent hosts db-peers\nexec server --host db-peers',
  'until nslookup db-peers; do sleep 1; done',
  'until getent hosts "$HOSTNAME.db-peers"; do sleep 1; done',
  'until nc -z db-0.db-peers 2181; do sleep 1; done',
  'until nc -z db-storage 5432; do sleep 1; done\necho db-2.db-peers',
  'i=0\nwhile [ $i -lt 3 ]; do echo db-$i.db-peers; i=$((i + 1)); done',
  'if getent hosts db-1.db-peers; then echo known; fi',
];

for (const place of START_PLACES) {
  test(`a lookup of the Service in the ${place} rules out the gate`, () => {
    for (const script of LOOKUPS)
      assert.throws(() => runInject(buildManifest(script, place), '--gate'), /looks up/, script);
  });

  test(`a wait for the peers in the ${place} rules out the gate`, () => {
    for (const script of WAITS)
      assert.ok(isRefusedForWaiting(buildManifest(script, place), '--gate'), script);
  });

  test(`other lookups and loops in the ${place} are accepted`, () => {
    for (const script of HARMLESS)
      assert.ok(!isRefusedForWaiting(buildManifest(script, place), '--gate'), script);
  });
}

test('the script of a probe is no start script', () => {
  for (const script of [...LOOKUPS, ...WAITS])
    assert.ok(!isRefusedForWaiting(buildManifest(script, 'readinessProbe'), '--gate'), script);
});

test('a wait for the peers matters only to a gated OrderedReady set of several pods', () => {
  const [script = ''] = WAITS;
  assert.ok(!isRefusedForWaiting(buildManifest(script, 'command')));
  for (const spec of [{ podManagementPolicy: 'Parallel' }, { replicas: 1 }])
    assert.ok(!isRefusedForWaiting(buildManifest(script, 'command', spec), '--gate'));
});

function addWorkload(kind: string, script: string, metadata: object = {}): string {
  const pod = { containers: [{ name: 'app', image: 'app', command: ['sh', '-c', script] }] };
  const job = { template: { spec: pod } };
  const spec = { Pod: pod, CronJob: { jobTemplate: { spec: job } } }[kind] ?? job;
  const workload = { apiVersion: 'apps/v1', kind, metadata: { name: 'app', ...metadata }, spec };
  return `${buildManifest('exec server', 'command')}---\n${stringify(workload)}`;
}

test('a start script of any workload that uses the Service rules out the gate', () => {
  for (const kind of ['StatefulSet', 'Deployment', 'Job', 'CronJob', 'Pod']) {
    for (const script of [
      'redis-cli -h db-peers ping',
      'until nc -z db-peers 2181; do sleep 1; done',
      'HOST=db-peers.prod.svc\nSTATE=$(curl -s "http://$HOST:8080/")',
      'echo > /dev/tcp/db-peers/2181',
      'python -c "import socket; socket.gethostbyname(\'db-peers\')"',
    ])
      assert.throws(() => runInject(addWorkload(kind, script), '--gate'), /app uses that/, script);
  }
});

test('a mere mention of the Service leaves the edit in place, with its assumption', () => {
  for (const text of [
    addWorkload('Deployment', 'echo "host db-peers:2181"; chown db-peers /data/db-peers'),
    addWorkload('Deployment', 'export ZK=db-peers:2181 && exec app --connect $ZK'),
    addWorkload('Deployment', 'nc -z db-0.db-peers 2181'),
    addWorkload('Pod', 'nc db-peers 2181', { annotations: { 'helm.sh/hook': 'test-success' } }),
    addWorkload('Pod', 'nc db-peers 2181', { namespace: 'b' }).replace(
      '  name: db-peers',
      '$&\n  namespace: a',
    ),
  ])
    assert.match(runInject(text, '--gate').report[0] ?? '', /inject set .* assumed/);
});

test('a known start script in the image is recognized by the image or by the command', () => {
  for (const text of [
    buildManifest('/usr/local/bin/zookeeperStart.sh', 'command'),
    buildManifest('true', 'init container').replace('image: ', '$&mirror.example.com/pravega/'),
  ])
    assert.throws(() => runInject(text, '--gate'), /in the image of container server/);
});
