import assert from 'node:assert/strict';
import { test } from 'node:test';
import { trackSystem } from '../../../src/commands/serve/track-system.ts';
import { zookeeper } from '../../../src/profiles/zookeeper.ts';
import { listens } from '../../links/rows.ts';

/** Passes each list of ports as one scan. Returns the switches, and the last reason why the system is unknown. */
function follow(...scans: readonly (readonly number[])[]) {
  const switches: string[] = [];
  const describe = trackSystem(zookeeper, {
    warn() {},
    switchTo: ({ name }) => switches.push(name),
  });
  const scan = (ports: readonly number[]) => describe(ports.map((port) => listens(`*:${port}`)));
  for (const ports of scans) scan(ports);
  return { switches, reason: scan(scans.at(-1) ?? []) };
}

for (const [profile, ports] of [
  ['etcd', [2379, 2380]],
  ['redis-cluster', [6379, 16379]],
  ['redis-sentinel', [6379, 26379]],
  ['elasticsearch', [9200, 9300]],
  ['opensearch', [9200, 9300, 9600]],
  ['cassandra', [7000, 9042, 9103]],
] as const) {
  test(`${profile} is recognized, even if it opens its ports late and one by one`, () => {
    assert.deepEqual(follow([], ports.slice(0, 1), ports), {
      switches: [profile],
      reason: undefined,
    });
  });
}

test('ZooKeeper needs no switch, even as a single server or beside another system', () => {
  for (const ports of [[2181], [2181, 3888, 8080], [2181, 3888, 2379, 2380]])
    assert.deepEqual(follow(ports), { switches: [], reason: undefined });
});

test('a pod with only a mesh proxy has no server, which needs no profile', () => {
  assert.deepEqual(follow([15001, 15006, 15021, 15090]), { switches: [], reason: undefined });
});

test('ambiguous or unknown ports leave the system unknown, and the message names --profile', () => {
  for (const ports of [[6379], [9200], [2379, 2380, 6379, 16379], [7777]]) {
    const { switches, reason = '' } = follow(ports);
    assert.deepEqual(switches, []);
    assert.match(reason, new RegExp(`${ports[0]}.*--profile`));
  }
});

test('a recognized system stays when its server stops, whatever else listens', () => {
  assert.deepEqual(follow([2181, 3888, 2379, 2380], [2379, 2380]), {
    switches: [],
    reason: undefined,
  });
  assert.deepEqual(follow([2379, 2380], [7777], [6379, 16379]), {
    switches: ['etcd'],
    reason: undefined,
  });
});

test('an embedded ZooKeeper that starts after its host is still the one that is watched', () => {
  assert.deepEqual(follow([2379, 2380], [2379, 2380, 2181, 3888]).switches, ['etcd', 'zookeeper']);
});
