import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { hasWeightedQuorum } from '../../../../src/common/model/vote-weights.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import {
  parseMembersFile,
  resolveConfigFilePorts,
} from '../../../../src/systems/zookeeper/members/parse-members-file.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';

const ZOO_CFG = `
# The number of milliseconds of each tick
tickTime=2000
dataDir=/var/lib/zookeeper
clientPort=2181
4lw.commands.whitelist=srvr
#server.9=old:2888:3888
server.1=zk-0.zk:2888:3888
server.2 = zk-1.zk:2888:3888:participant;2181
  server.3=10.0.0.3:2888:3888:OBSERVER;0.0.0.0:2181
server.4=[fd00:0::4]:2888:3888;[::]:2181
server.5=a.zk:2888:3888|[fd00::5]:2889:3889|a.zk:2890:3890
weird.setting=a \\
  server.6=continued:2888:3888
`;

function read(text: string, podName = 'zk-0') {
  const file = parseMembersFile(text, podName);
  assert.ok(file.kind === 'members', file.kind === 'invalid' ? file.problem : '');
  return file;
}

function parseMembers(text: string, podName: string) {
  return read(text, podName).ensemble.members;
}

test('the members come from the server lines, and other lines are ignored', () => {
  assert.deepEqual(parseMembers(ZOO_CFG, 'zk-0'), [
    { name: 'zk-0.zk', literal: false, observer: false },
    { name: 'zk-1.zk', literal: false, observer: false },
    { name: '10.0.0.3', literal: true, observer: true },
    { name: 'fd00::4', literal: true, observer: false },
    {
      name: 'a.zk',
      literal: false,
      observer: false,
      also: [{ name: 'fd00::5', literal: true }],
    },
  ]);
});

test('a dynamic file can have CRLF line breaks and no final one', () => {
  const text =
    'server.1=a:2888:3888:participant;0.0.0.0:2181\r\nserver.2=b:2888:3888\r\nversion=100000000';
  assert.deepEqual(
    parseMembers(text, 'a').map(({ name }) => name),
    ['a', 'b'],
  );
});

test('a server at the wildcard address is this member itself', () => {
  assert.deepEqual(parseMembers('server.1=0.0.0.0:2888:3888\nserver.2=b:2888:3888', 'zoo1'), [
    { name: 'zoo1', literal: false, observer: false },
    { name: 'b', literal: false, observer: false },
  ]);
});

for (const [text, problem] of [
  [
    '',
    'the file has no server.N= lines; use a zoo.cfg or dynamic configuration file that lists the ZooKeeper servers, or --ensemble-size 1 for a standalone server',
  ],
  [
    'tickTime=2000\ndynamicConfigFile=/conf/zoo.cfg.dynamic.100000000\n',
    'the file has no server.N= lines, and its dynamicConfigFile "/conf/zoo.cfg.dynamic.100000000" cannot be read; mount that file\'s directory in this container',
  ],
  [
    '\nserver.1=zk-0',
    'line 2: invalid server address "zk-0"; expected HOST:QUORUM_PORT:ELECTION_PORT, such as zk-0.zk:2888:3888 or [fd00::1]:2888:3888',
  ],
  [
    'server.1=fd00::1:2888:3888',
    'line 1: invalid server address "fd00::1:2888:3888"; expected HOST:QUORUM_PORT:ELECTION_PORT, such as zk-0.zk:2888:3888 or [fd00::1]:2888:3888',
  ],
  [
    'server.1=',
    'line 1: invalid server address ""; expected HOST:QUORUM_PORT:ELECTION_PORT, such as zk-0.zk:2888:3888 or [fd00::1]:2888:3888',
  ],
  ['server.1=a:2888:99999', 'line 1: "99999" is not a port; use a number from 1 to 65535'],
  [
    'server.1=a:2888:3888:leader',
    'line 1: invalid server type "leader"; expected participant or observer',
  ],
  [
    'server.1=-a:2888:3888',
    'line 1: "-a" is neither an IP address nor a host name; use a value such as 10.0.0.7, fd00::7 or zk-0.zk',
  ],
  [
    'server.one=a:2888:3888',
    'line 1: the key "server.one" has no numeric server ID; expected a key such as server.1',
  ],
  [
    'server.1=a:2888:3888\nserver.01=b:2888:3888',
    'line 2: server.1 is already defined on line 1; remove one of the two lines',
  ],
  [
    'server.1=a:2888:3888\n\nserver.2=A.:2888:3888',
    'line 3: host "A." is already listed on line 1; remove one of the two lines',
  ],
  [
    'server.1=localhost:2888:3888\nserver.2=localhost:2889:3889',
    'line 2: host "localhost" is already listed on line 1; quorum-probe identifies servers by address, so each server needs its own host name or IP address',
  ],
  [
    'server.1=a:2888:3888 # the first',
    'line 1: server.1 has a trailing comment, which Java treats as part of the value; move it to a separate line',
  ],
  [
    'clientPort=2181 # for clients\nserver.1=a:2888:3888',
    'line 1: clientPort has a trailing comment, which Java treats as part of the value; move it to a separate line',
  ],
  [
    'server.1=a:2888:3888:participant|b:2888:3888:observer',
    'line 1: the server is marked as both participant and observer; use the same type for all of its addresses',
  ],
  [
    'server.1=a:2888:3888:observer',
    'all servers in the file are observers; at least one server must be a participant (a voting member)',
  ],
  [
    'server.1=a:2888:2888',
    'line 1: port 2888 is used as both the quorum port and the election port; use two different ports',
  ],
  [
    'server.1=a:2888:3888;2181;2182;2183',
    'line 1: the server entry "a:2888:3888;2181;2182;2183" has more than two semicolons; expected at most a client address and a TLS client address, as in zk-0.zk:2888:3888;2181;2281',
  ],
  [
    'server.1=a:2888:3888;a:b:2181',
    'line 1: invalid client address "a:b:2181"; expected PORT or HOST:PORT, such as 2181, 0.0.0.0:2181 or [::]:2181',
  ],
  ['server.1=a:2888:3888;70000', 'line 1: "70000" is not a port; use a number from 1 to 65535'],
  [
    'clientPort=client\nserver.1=a:2888:3888',
    'line 1: "client" is not a port; use a number from 1 to 65535',
  ],
  [
    'server.1=a:2888:3888\nweight.1=2',
    'server.1 is in no group; add it to a group.N line, because ZooKeeper requires a group for every voting member if weights or groups are set',
  ],
  [
    'server.1=a:2888:3888\nserver.2=b:2888:3888\ngroup.1=1',
    'server.2 is in no group; add it to a group.N line, because ZooKeeper requires a group for every voting member if weights or groups are set',
  ],
  [
    'server.1=a:2888:3888\ngroup.1=1\ngroup.2=1',
    'line 3: server.1 is already in the group on line 2; a server can belong to only one group',
  ],
  [
    'server.1=a:2888:3888\ngroup.1=1:2',
    'line 2: group.1 includes server.2, which is not a voting member and has no weight; remove that server from the group',
  ],
  [
    'server.1=a:2888:3888\ngroup.1=1,2',
    'line 2: invalid server ID "1,2" in a group; expected numeric IDs separated by colons, such as 1:2:3',
  ],
  [
    'server.1=a:2888:3888\ngroups=1',
    'line 2: invalid group key "groups"; expected a line such as group.1=1:2:3',
  ],
  [
    'server.1=a:2888:3888\ngroup.1=1\nweight.1=-1',
    'line 3: invalid vote weight "-1"; expected an integer from 0 to 1000000000',
  ],
  [
    'server.1=a:2888:3888\ngroup.1=1\nweight.1=1\nweight.01=2',
    'line 4: weight.01 is set more than once; remove the duplicate line',
  ],
] as const) {
  test(`an invalid members file is rejected: ${problem}`, () => {
    assert.deepEqual(parseMembersFile(text, 'zk-0'), { kind: 'invalid', problem });
  });
}

test('any member list survives a round trip through server lines', async () => {
  const host = fc.oneof(fc.domain(), fc.ipV4());
  const servers = fc.uniqueArray(fc.tuple(host, fc.boolean()), {
    minLength: 1,
    maxLength: 9,
    selector: ([name]) => name.toLowerCase(),
  });
  await fc.assert(
    fc.property(
      servers.filter((all) => all.some(([name, observer]) => !observer && name !== '0.0.0.0')),
      (all) => {
        const lines = all.map(
          ([name, observer], index) =>
            `server.${index + 1}=${name}:2888:3888:${observer ? 'observer' : 'participant'};2181`,
        );
        assert.deepEqual(
          parseMembers(lines.join('\n'), 'self').map(({ name, observer }) => [name, observer]),
          all.map(([name, observer]) => [name === '0.0.0.0' ? 'self' : name, observer]),
        );
      },
    ),
  );
});

test('arbitrary text never throws', async () => {
  const line = fc.oneof(
    fc.string(),
    fc.string().map((text) => `server.1=${text}`),
    fc.constantFrom(
      'server.1=a:2888:3888',
      'server.2=b:2888:3888|c:1:2',
      'server.=x',
      'server.3=;;',
      'group.1=1:2',
      'group.2=:',
      'weight.1=0',
      'weight.9=99999999999',
      'clientPort=\\',
    ),
  );
  await fc.assert(
    fc.property(fc.array(line), (lines) => {
      const file = parseMembersFile(lines.join('\n'), 'zk-0');
      assert.ok(
        file.kind === 'members' ? file.ensemble.members.length > 0 : file.problem.length > 0,
      );
    }),
  );
});

test('a blank can end a key, and a trailing backslash continues a line', () => {
  const text = 'server.1 a:2888:3888\nserver.2:b:2888:\\\n   3888\n! server.3=c:2888:3888\n';
  assert.deepEqual(
    parseMembers(text, 'a').map(({ name }) => name),
    ['a', 'b'],
  );
});

test('a server type applies to all addresses of that server', () => {
  const text = 'server.1=a:2888:3888:observer|b:2889:3889\nserver.2=c:2888:3888';
  assert.deepEqual(
    parseMembers(text, 'c').map(({ observer }) => observer),
    [true, false],
  );
});

test('groups and weights are keyed by voter name', () => {
  const { ensemble } = read(
    'server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888:observer\ngroup.1=1:2:3\nweight.1=3\nweight.3=1',
  );
  assert.deepEqual(ensemble.verifier, {
    kind: 'weights',
    groups: [
      {
        totalWeight: 5,
        weights: new Map([
          ['a', 3],
          ['b', 1],
        ]),
      },
    ],
  });
  assert.equal(read('server.1=a:2888:3888').ensemble.verifier, undefined);
});

test('the weighted quorums match those of ZooKeeper 3.8', () => {
  const cases: readonly { text: string; quorums: number[] }[] = JSON.parse(
    readFileSync(
      join(import.meta.dirname, '../../../fixtures/zookeeper/hierarchical-quorums.json'),
      'utf8',
    ),
  );
  assert.ok(cases.length > 50);
  for (const { text, quorums } of cases) {
    const { members, verifier } = read(text).ensemble;
    assert.ok(verifier?.kind === 'weights');
    const seen: number[] = [];
    for (let set = 1; set < 2 ** members.length; set += 1) {
      const voters = members.filter((_, index) => (set >> index) % 2 === 1);
      if (voters.some(({ observer }) => observer)) continue;
      if (hasWeightedQuorum(verifier, new Set(voters.map(({ name }) => name)))) seen.push(set);
    }
    assert.deepEqual(seen, quorums, text);
  }
});

test('leaderServes is interpreted as ZooKeeper interprets it', () => {
  const servers = 'server.1=a:2888:3888';
  assert.equal(read(`leaderServes=no\n${servers}`).ensemble.leaderServes, false);
  assert.equal(read(`leaderServes=yes\n${servers}`).ensemble.leaderServes, true);
  assert.equal(read(`leaderServes=No\n${servers}`).ensemble.leaderServes, true);
  assert.equal(read(servers).ensemble.leaderServes, undefined);
});

test('tickTime and syncLimit determine the heartbeat interval and timeout', () => {
  const servers = 'server.1=a:2888:3888';
  const of = (text: string) => read(`${text}\n${servers}`).ensemble.heartbeat;
  assert.deepEqual(of('tickTime=2000\nsyncLimit=5'), { everyMs: 1_000, timeoutMs: 10_000 });
  assert.deepEqual(of('tickTime=4000'), { everyMs: 2_000, timeoutMs: 20_000 });
  assert.deepEqual(of('syncLimit=10'), { everyMs: 1_500, timeoutMs: 30_000 });
  assert.deepEqual(of('tickTime=100\ntickTime=501\nsyncLimit=2'), {
    everyMs: 250,
    timeoutMs: 1_002,
  });
  for (const text of [
    '',
    'tickTime=0',
    'tickTime=-2000',
    'tickTime=2s',
    'tickTime=99999999',
    'syncLimit=',
  ]) {
    assert.equal(of(text), undefined, text);
  }
});

const PORTS: readonly (readonly [what: string, text: string, ports: Record<string, number[]>])[] = [
  ['the default ports', 'server.1=zk-0:2888:3888', { quorum: [2888], election: [3888] }],
  [
    'the ports of every address of every server',
    'server.1=zk-0:2890:3890|10.0.0.1:2891:3891\nserver.2=zk-1:2888:3888',
    { quorum: [2890, 2891, 2888], election: [3890, 3891, 3888] },
  ],
  [
    "this member's client port instead of the default plaintext port",
    'server.1=zk-0:2888:3888;0.0.0.0:2182\nserver.2=zk-1:2888:3888;2183',
    { quorum: [2888], election: [3888], client: [2182, 2281] },
  ],
  [
    'the client port of a zoo.cfg',
    'clientPort=2182\nserver.1=zk-0:2888:3888',
    { quorum: [2888], election: [3888], client: [2182, 2281] },
  ],
  [
    'both client ports of a zoo.cfg',
    'clientPort=2182\nsecureClientPort=2282\nserver.1=zk-0:2888:3888',
    { quorum: [2888], election: [3888], client: [2182, 2282] },
  ],
  [
    'no port that is set to 0',
    'clientPort=0\nsecureClientPort=2281\nserver.1=zk-0:2888:3888',
    { quorum: [2888], election: [3888], client: [2281] },
  ],
];

for (const [what, text, expected] of PORTS) {
  test(`the monitored ports include ${what}`, () => {
    assert.deepEqual(
      Object.fromEntries(resolveConfigFilePorts(zookeeper, read(text).ports, [])),
      expected,
    );
  });
}

test('the file does not override --ports or the ports of other profiles', () => {
  const { ports } = read('clientPort=2182\nserver.1=zk-0:2890:3890');
  assert.deepEqual(
    Object.fromEntries(resolveConfigFilePorts(zookeeper, ports, ['client', 'quorum'])),
    {
      election: [3890],
    },
  );
  assert.equal(resolveConfigFilePorts(etcd, ports, []).size, 0);
});

test('a port with two roles is rejected', () => {
  const { ports } = read('server.1=a:2888:3888\nserver.2=b:3888:2888');
  assert.throws(
    () => resolveConfigFilePorts(zookeeper, ports, []),
    /port 3888 cannot be both quorum and election|port 2888 cannot be both/,
  );
});

test('an oracle applies to two voters, even with groups, but not to three', () => {
  const two = 'oraclePath=/oracle\nserver.1=a:2888:3888\nserver.2=b:2888:3888\n';
  assert.deepEqual(read(two).ensemble.verifier, { kind: 'oracle' });
  assert.deepEqual(read(`${two}group.1=1:2`).ensemble.verifier, { kind: 'oracle' });
  assert.deepEqual(read(`${two}server.3=c:2888:3888:observer`).ensemble.verifier, {
    kind: 'oracle',
  });
  assert.equal(read(`${two}server.3=c:2888:3888`).ensemble.verifier, undefined);
});

test('a long line of backslashes is not parsed in quadratic time', () => {
  const started = process.cpuUsage().user;
  parseMembersFile(`server.1=${'\\'.repeat(400_000)}x`, 'zk-0');
  parseMembersFile(`server.1=zk-0:2888:3888${'a\\\n'.repeat(200_000)}`, 'zk-0');
  assert.ok(process.cpuUsage().user - started < 2_000_000);
});

test('maxClientCnxns is read if it is a number', () => {
  const limits = ['100', '0', 'many'].map(
    (value) => read(`maxClientCnxns=${value}\nserver.1=a:2888:3888`).ensemble.maxClientConnections,
  );
  assert.deepEqual(limits, [100, 0, undefined]);
});

test('a server line can end with the port for TLS clients', () => {
  for (const [fields, client] of [
    [';;0.0.0.0:2291', []],
    [';2191;2291', [2191]],
  ] as const) {
    const { ports } = read(
      `server.1=zk-1:2888:3888;;2292\nserver.2=zk-0:2888:3888:participant${fields}`,
    );
    assert.deepEqual([ports.client, ports.secureClient], [client, 2291]);
  }
  assert.equal(parseMembersFile('server.1=a:2888:3888;;tls', 'a').kind, 'invalid');
});
