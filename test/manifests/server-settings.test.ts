import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readServerSettings } from '../../src/kubernetes/server-settings.ts';
import { readDeclaredWeights } from '../../src/profiles/from-settings.ts';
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
  assert.match(inject('zookeeper', WEIGHTED), /groups or weights/);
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
    assert.equal(warns('--ask=server'), isProtected);
    assert.equal(warns('--server-client-secret=login'), false);
    assert.equal(warns(), false);
  });
}
