import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createServerStatus, type ServerStatus } from '../../src/common/model/server-status.ts';
import { trackSystem } from '../../src/serve/track-system.ts';
import { zookeeper } from '../../src/systems/zookeeper/profile.ts';
import { listens } from '../agent/connections/rows.ts';

/** Follows a pod. Each call of `scan` is repeated, as by the sidecar that a switch starts. */
function startTracking() {
  const switches: string[] = [];
  let watched = zookeeper;
  const track = trackSystem({
    warn() {},
    switchTo(profile) {
      switches.push(profile.name);
      watched = profile;
    },
  });
  return {
    switches,
    getPorts: () => watched.ports.map(({ ports }) => ports.join('+')).join(),
    scan(ports: readonly number[], status?: ServerStatus) {
      const listeners = ports.map((port) => listens(`*:${port}`));
      track(watched, listeners, status);
      return track(watched, listeners, undefined);
    },
  };
}

/** Passes each list of ports as one scan. Returns the switches, and the kind of the last result. */
function follow(...scans: readonly (readonly number[])[]) {
  const { scan, switches } = startTracking();
  return { kind: scans.map((ports) => scan(ports)).at(-1)?.kind, switches };
}

for (const [profile, ports] of [
  ['etcd', [2379, 2380]],
  ['redis-cluster', [6379, 16379]],
  ['redis-sentinel', [6379, 26379]],
  ['elasticsearch', [9200, 9300]],
  ['cassandra', [7000, 9042, 9103]],
  ['kafka-kraft', [9091, 8443, 9092, 9093]],
] as const) {
  test(`${profile} is recognized, even if it opens its ports late and one by one`, () => {
    assert.deepEqual(follow([], ports.slice(0, 1), ports), {
      switches: [profile],
      kind: 'recognized',
    });
  });
}

test('a port that only one system uses gives a tentative match', () => {
  for (const [profile, ports] of [
    ['vault', [8200]],
    ['vault', [8200, 8500, 8301]],
    ['galera', [4567]],
    ['cassandra', [7000, 7199]],
    ['clickhouse-keeper', [9234]],
    ['clickhouse-keeper', [9444, 7000]],
    ['elasticsearch', [9300]],
    ['etcd', [2380, 3306]],
  ] as const)
    assert.deepEqual(follow(ports), { switches: [profile], kind: 'tentative' }, `${ports}`);
});

test("the peer port outranks ZooKeeper's client ports, and Keeper then gets the open one", () => {
  for (const raft of [9234, 9444])
    for (const client of [2181, 2281, 9181]) {
      const { scan, switches, getPorts } = startTracking();
      scan([raft]);
      assert.equal(scan([raft, client]).kind, 'recognized');
      assert.deepEqual([...new Set(switches)], ['clickhouse-keeper']);
      scan([raft]);
      assert.match(getPorts(), new RegExp(`${client}.*,${raft}$`));
    }
});

test('ZooKeeper needs no switch, even as a single server with metrics or beside another system', () => {
  for (const ports of [[2181], [2181, 7000, 8080], [2181, 3888, 8080], [2181, 3888, 2379, 2380]])
    assert.deepEqual(follow(ports).switches, []);
});

test('a mesh proxy and exporters are no server', () => {
  for (const ports of [[], [15001, 15006, 15021, 15090], [9141], [9100, 5556]])
    assert.deepEqual(follow(ports), { switches: [], kind: 'no-server' });
});

test('ambiguous or unknown ports leave the system unknown, and the message names --profile', () => {
  for (const ports of [[6379], [8500], [9092, 9093], [2379, 2380, 6379, 16379], [7654], [8080]]) {
    const { scan, switches } = startTracking();
    const found = scan(ports);
    assert.deepEqual(switches, []);
    assert.ok(found.kind === 'unknown', `${ports}`);
    assert.match(found.reason, new RegExp(`${ports[0]}.*--profile`));
    assert.doesNotMatch(found.reason, /nifi/);
  }
});

test('a tentative match ends with its port, unless the server has answered', () => {
  assert.equal(follow([8200], []).kind, 'no-server');
  assert.deepEqual(follow([7000], [7000, 2181]).switches, ['cassandra', 'zookeeper']);
  const { scan } = startTracking();
  scan([8200]);
  scan([8200], createServerStatus('not-serving'));
  assert.equal(scan([]).kind, 'recognized');
});

test('the ports that the server states replace those of the profile, and stay', () => {
  const { scan, switches, getPorts } = startTracking();
  scan(
    [2181, 3889],
    createServerStatus('serving', { ports: { quorum: [2889], election: [3889] } }),
  );
  for (const ports of [[2181, 3889, 2889], []]) assert.equal(scan(ports).kind, 'recognized');
  assert.deepEqual([switches, getPorts()], [['zookeeper'], '2181+2281,2889,3889']);
  const usual = startTracking();
  usual.scan([2181, 3888], createServerStatus('serving', { ports: { quorum: [2888] } }));
  assert.deepEqual(usual.switches, []);
});

test('a recognized system stays when its server stops, whatever else listens', () => {
  assert.deepEqual(follow([2181, 3888, 2379, 2380], [2379, 2380]), {
    switches: [],
    kind: 'recognized',
  });
  assert.deepEqual(follow([2379, 2380], [7654], [6379, 16379]), {
    switches: ['etcd'],
    kind: 'recognized',
  });
});

test('an embedded ZooKeeper that starts after its host is still the one that is watched', () => {
  assert.deepEqual(follow([2379, 2380], [2379, 2380, 2181, 3888]).switches, ['etcd', 'zookeeper']);
});

test('a second system is named, but an agent, a data server or a fork is none', () => {
  for (const [first, added, others] of [
    [[2379, 2380], [8200, 8201], ['vault']],
    [[2379, 2380], [2181, 3888], ['etcd']],
    [[8200, 8201], [8500, 8301], []],
    [[26379], [6379], []],
    [[9200, 9300], [9600], []],
  ] as const) {
    const { scan } = startTracking();
    scan(first);
    const found = scan([...first, ...added]);
    assert.ok(found.kind === 'recognized');
    assert.deepEqual(found.others, others);
  }
});
