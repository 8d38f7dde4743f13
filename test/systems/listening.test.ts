import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  detectSystemFromListeningPorts,
  KNOWN_SYSTEM_PORTS,
  type Listener,
} from '../../src/agent/config/listening-ports.ts';
import { listConfigurablePorts } from '../../src/common/model/profile.ts';
import type { Owner } from '../../src/common/model/socket.ts';
import { CLI_RULES } from '../../src/systems/cli.ts';
import { PROFILES, SYSTEMS } from '../../src/systems/index.ts';

const SERVER: Owner = { kind: 'uid', uid: 1_000 };
const OTHER: Owner = { kind: 'uid', uid: 1_001 };

function listenOn(ports: readonly number[], owner: Owner = SERVER): Listener[] {
  return ports.map((port) => ({ local: { address: '*', port }, owner }));
}

const detectName = (name: string, by: string) => ({ kind: 'known', name, by });

test('the detection rules use only roles that the profile has', () => {
  assert.deepEqual([...CLI_RULES.keys()], [...PROFILES.keys()]);
  assert.deepEqual([...SYSTEMS.keys()], [...PROFILES.keys()]);
  for (const [
    name,
    {
      detection: { ports },
    },
  ] of CLI_RULES) {
    const { listening } = SYSTEMS.get(name) ?? assert.fail(name);
    const roles = listConfigurablePorts(PROFILES.get(name) ?? assert.fail(name)).map(
      ({ role }) => role,
    );
    for (const sign of [...listening.flat(), ...Object.keys(ports)]) {
      assert.ok(typeof sign === 'number' || roles.includes(sign), `${name}: ${sign}`);
    }
  }
});

test('each system is detected by its ports, unless other programs share them', () => {
  const shared = new Map<string, readonly string[]>();
  for (const profile of PROFILES.values()) {
    const ports = profile.ports.map((spec) => spec.ports[0] ?? 0);
    const found = detectSystemFromListeningPorts([listenOn(ports)]);
    if (found.kind === 'known') assert.equal(found.name, profile.name);
    else if (found.kind === 'unclear') shared.set(profile.name, found.profiles);
    else assert.fail(profile.name);
  }
  for (const [name, profiles] of shared) assert.ok(profiles.includes(name), name);
  assert.deepEqual([...shared.keys()].sort(), ['elasticsearch', 'kafka-kraft', 'opensearch']);
});

test('an additional port of the same owner distinguishes two systems with the same ports', () => {
  assert.deepEqual(detectSystemFromListeningPorts([listenOn([9200, 9300])]), {
    kind: 'unclear',
    profiles: ['elasticsearch', 'opensearch'],
    by: 'ports 9200 and 9300 listen',
    why: 'ports 9200 and 9300 listen, which elasticsearch and opensearch use',
  });
  assert.deepEqual(
    detectSystemFromListeningPorts([listenOn([9200, 9300, 9600])]),
    detectName('opensearch', 'ports 9200, 9300 and 9600 listen'),
  );
  // Another program, such as Logstash, owns port 9600.
  assert.equal(
    detectSystemFromListeningPorts([[...listenOn([9200, 9300]), ...listenOn([9600], OTHER)]]).kind,
    'unclear',
  );
});

test('ports that belong to different owners do not identify a system', () => {
  assert.deepEqual(
    detectSystemFromListeningPorts([[...listenOn([2379]), ...listenOn([2380], OTHER)]]),
    {
      kind: 'unclear',
      profiles: ['etcd'],
      by: 'ports 2379 and 2380 listen',
      why: 'ports 2379 and 2380 listen, which is not enough to recognize the system',
    },
  );
  const unowned: Owner = { kind: 'unknown' };
  assert.equal(
    detectSystemFromListeningPorts([[...listenOn([2379]), ...listenOn([2380], unowned)]]).kind,
    'known',
  );
});

test('two systems in one pod or in two members are both reported', () => {
  const both = detectSystemFromListeningPorts([listenOn([2181, 3888, 8443, 11_443])]);
  assert.deepEqual(both, {
    kind: 'unclear',
    profiles: ['zookeeper', 'nifi'],
    by: 'ports 3888, 8443 and 11443 listen',
    why: 'ports 3888, 8443 and 11443 listen, which zookeeper and nifi use',
  });
  const apart = detectSystemFromListeningPorts([listenOn([2181, 3888]), listenOn([2379, 2380])]);
  assert.equal(apart.kind, 'unclear');
});

test('a member without listeners does not prevent detection', () => {
  assert.deepEqual(
    detectSystemFromListeningPorts([
      listenOn([2181, 3888]),
      listenOn([]),
      listenOn([2181, 2888, 3888]),
    ]),
    detectName('zookeeper', 'ports 2181, 2888 and 3888 listen'),
  );
});

test('a port that other programs also use does not identify a system', () => {
  assert.deepEqual(detectSystemFromListeningPorts([listenOn([4369])]), {
    kind: 'unclear',
    profiles: ['rabbitmq'],
    by: 'port 4369 listens',
    why: 'port 4369 listens, which is not enough to recognize the system',
  });
  assert.equal(detectSystemFromListeningPorts([listenOn([9092, 9093])]).kind, 'unclear');
  assert.deepEqual(detectSystemFromListeningPorts([listenOn([22, 80])]), { kind: 'nothing' });
  assert.deepEqual(detectSystemFromListeningPorts([]), { kind: 'nothing' });
});

test('overridden ports replace the default ports in detection', () => {
  const moved = new Map([
    ['client', [2479]],
    ['peer', [2480]],
  ]);
  assert.deepEqual(
    detectSystemFromListeningPorts([listenOn([2479, 2480])], moved),
    detectName('etcd', 'ports 2479 and 2480 listen'),
  );
  assert.deepEqual(detectSystemFromListeningPorts([listenOn([2379, 2380])], moved), {
    kind: 'nothing',
  });
});

test('a port with an unknown owner counts for every owner, in any order', () => {
  const listener = (port: number, owner: Owner) => ({ local: { address: '*', port }, owner });
  const rows = [
    listener(9042, SERVER),
    listener(7001, { kind: 'unknown' }),
    listener(9142, OTHER),
    listener(3888, SERVER),
  ];
  const found = detectSystemFromListeningPorts([rows]);
  assert.equal(
    found.kind === 'unclear' && found.why,
    'ports 3888, 7001, 9042 and 9142 listen, which zookeeper and cassandra use',
  );
  assert.deepEqual(detectSystemFromListeningPorts([rows.toReversed()]), found);
});

test('a detected system always has a matching signature, regardless of row order', async () => {
  const port = fc.constantFrom(...KNOWN_SYSTEM_PORTS, 22, 15_021);
  const owner = fc.constantFrom<Owner>(SERVER, OTHER, { kind: 'unknown' });
  const row = fc.record({ local: fc.record({ address: fc.constant('*'), port }), owner });
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 12 }), (rows) => {
      const found = detectSystemFromListeningPorts([rows]);
      assert.deepEqual(detectSystemFromListeningPorts([[...rows].reverse()]), found);
      if (found.kind !== 'known') return;
      const open = new Set(rows.map(({ local }) => local.port));
      const { ports = [] } = PROFILES.get(found.name) ?? {};
      const { listening = [], distributions = [] } = SYSTEMS.get(found.name) ?? {};
      assert.ok(
        [...listening, ...distributions.flatMap(({ detectedBy }) => detectedBy)].some((sign) =>
          sign.every((one) =>
            typeof one === 'number'
              ? open.has(one)
              : ports.find((spec) => spec.role === one)?.ports.some((port) => open.has(port)),
          ),
        ),
      );
    }),
  );
});

test('a distribution is detected by its ports, and the result includes them', () => {
  const listening = (...ports: number[]) =>
    detectSystemFromListeningPorts([
      ports.map((port) => ({ local: { address: '*', port }, owner: SERVER })),
    ]);
  for (const [profile, { distributions = [] }] of SYSTEMS) {
    for (const { ports, detectedBy } of distributions) {
      for (const shown of detectedBy) {
        const found = listening(...shown.map(Number), 22);
        assert.ok(found.kind === 'known');
        assert.deepEqual([found.name, found.ports], [profile, new Map(Object.entries(ports))]);
      }
    }
  }
  assert.notEqual(listening(9090).kind, 'known', 'Prometheus also listens on port 9090');
});
