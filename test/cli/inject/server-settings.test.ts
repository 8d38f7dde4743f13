import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readServerSettings } from '../../../src/cli/kubectl/server-settings.ts';
import {
  readDeclaredVoters,
  readDeclaredWeights,
} from '../../../src/cli/shared/declared-voters.ts';
import { runInject } from './fixtures.ts';

function inject(image: string, args: readonly string[], ...options: string[]): string {
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: {
      replicas: 3,
      serviceName: 'db',
      template: { spec: { containers: [{ name: 'server', image, args }] } },
    },
  };
  return JSON.stringify(runInject(JSON.stringify(set), ...options));
}

const WEIGHTED = [
  ...[0, 1, 2].map((index) => `server.${index + 1}=db-${index}.db:2888:3888`),
  'group.1=1:2:3',
  'weight.3=0',
];

test('inject carries over that the leader serves no clients', () => {
  assert.match(inject('zookeeper', ['-Dzookeeper.leaderServes=no']), /QUORUM_PROBE_LEADER_SERVES/);
  assert.doesNotMatch(inject('zookeeper', ['leaderServes=yes']), /QUORUM_PROBE_LEADER_SERVES/);
});

test('inject warns about weights that the sidecar would not read', () => {
  assert.doesNotMatch(inject('zookeeper', WEIGHTED), /groups or weights/);
  assert.match(inject('zookeeper', WEIGHTED, '--ask=none'), /groups or weights/);
  assert.doesNotMatch(inject('zookeeper', WEIGHTED, '--gate'), /groups or weights/);
});

test('the weights are read from the configuration', () => {
  const weights = readDeclaredWeights(
    'zookeeper',
    readServerSettings([{ args: WEIGHTED }], [], []).flat(),
  );
  assert.deepEqual(weights.get('db-0.db'), { group: 0, weight: 1, groupWeight: 2 });
  assert.deepEqual(weights.get('db-2.db'), { group: 0, weight: 0, groupWeight: 2 });
});

for (const [profile, args, isProtected] of [
  ['zookeeper', ['secureClientPort=2281'], true],
  ['zookeeper', ['secureClientPort=2281', 'clientPort=2181'], false],
  ['etcd', ['--listen-client-urls=https://0.0.0.0:2379'], true],
  ['etcd', ['--listen-client-urls=http://0.0.0.0:2379'], false],
  ['redis-sentinel', ['--requirepass', 'example'], true],
  ['elasticsearch', ['xpack.security.enabled=true'], true],
] as const) {
  test(`inject ${isProtected ? 'asks' : 'does not ask'} for a Secret for ${args.join(' ')}`, () => {
    const warns = (...options: string[]) =>
      inject(profile, args, `--profile=${profile}`, ...options).includes(
        "to read the server's status",
      );
    assert.equal(warns(), isProtected);
    assert.equal(warns('--server-client-secret=login'), false);
    assert.equal(warns('--ask=none'), false);
  });
}

test('inject refuses the gate only for two voters with an oracle', () => {
  const two = ['--members=db-0.db,db-1.db'];
  for (const setting of ['oraclePath=/data/oracle', 'ZOO_CFG_ORACLE_PATH=/data/oracle']) {
    assert.throws(() => inject('zookeeper', [setting], ...two, '--gate'), /last working server/);
    assert.doesNotMatch(inject('zookeeper', [setting], ...two), /readinessProbe/);
    assert.match(inject('zookeeper', [setting], '--gate'), /readinessProbe/);
  }
  for (const setting of ['#oraclePath=/data/oracle', 'dataDir=/data/oracle'])
    assert.match(inject('zookeeper', [setting], ...two, '--gate'), /readinessProbe/);
});

const MULTI_ADDRESS = [0, 1, 2].map(
  (index) => `server.${index + 1}=10.78.${index}.10:2888:3888|db-${index}.db:2888:3888`,
);

test('inject counts a server with several addresses as one member', () => {
  assert.doesNotMatch(inject('zookeeper', MULTI_ADDRESS, '--gate'), /QUORUM_PROBE_MEMBERS/);
  const withObserver = MULTI_ADDRESS.map((line, index) => (index < 2 ? line : `${line}:observer`));
  assert.match(inject('zookeeper', withObserver, '--gate'), /db-0\.db,db-1\.db,db-2\.db/);
});

test('inject warns about further addresses that the sidecar would not read', () => {
  assert.doesNotMatch(inject('zookeeper', MULTI_ADDRESS), /several addresses/);
  assert.match(inject('zookeeper', MULTI_ADDRESS, '--ask=none'), /several addresses/);
  assert.doesNotMatch(inject('zookeeper', MULTI_ADDRESS, '--gate'), /several addresses/);
});

test("a server's addresses can have different ports", () => {
  const value = 'server.1=a:2888:3888|b:2889:3889;2181 server.2=c:2888:3888:observer|d:2888:3888';
  const settings = readServerSettings([{ env: [{ name: 'ZOO_SERVERS', value }] }], [], []).flat();
  const [first, second, ...others] = readDeclaredVoters('zookeeper', settings).listed;
  assert.deepEqual(
    [first?.host, first?.otherHosts, first?.ports.get('quorum'), first?.ports.get('client')],
    ['a', ['b'], [2888, 2889], [2181]],
  );
  assert.deepEqual([second?.host, second?.isObserver, others], ['c', true, []]);
});

for (const script of [
  'for (( id=1; id < 4; id++ )); do\n ZOO_SERVERS="$ZOO_SERVERS server.$id=db-$((id - 1)).$(hostname -d):2888:3888;2181"\ndone',
  'for i in 0 1 2; do LIST="$LIST server.$i=db-$i.db:2888:3888;2181 "; done\nexport ZOO_SERVERS=$LIST',
  'i=0\nwhile [ $i -lt 3 ]; do ZOO_SERVERS="$ZOO_SERVERS db-$i.db"\ni=$((i + 1)); done',
  'ZOO_SERVERS="a b"\nZOO_SERVERS+=" c"',
  'ZOO_SERVERS="$(seq -f db-%g.db 0 1 2)"',
]) {
  test(`a member list that a script computes is ignored: ${JSON.stringify(script)}`, () => {
    const settings = readServerSettings([{ args: [script] }], [], []).flat();
    assert.deepEqual(readDeclaredVoters('zookeeper', settings).listed, []);
    assert.doesNotMatch(inject('zookeeper', [script], '--gate'), /QUORUM_PROBE_MEMBERS/);
  });
}

test('a loop hides neither a fixed member list nor the ports of a computed one', () => {
  const fixed =
    'for i in 1 2; do sleep $i; done\nZOO_SERVERS="db-0.db db-1.db db-2.db other-0.other"';
  assert.match(inject('zookeeper', [fixed]), /QUORUM_PROBE_MEMBERS/);
  const computed =
    'for i in 0 1 2; do ZOO_SERVERS="$ZOO_SERVERS server.$i=db-$i.db:2889:3889"; done';
  assert.match(inject('zookeeper', [computed]), /quorum=2889/);
});
