// A master without persistence that returns before a failover makes its replica delete all keys.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { listens, row } from '../../agent/connections/rows.ts';
import { serveRedis } from '../../agent/evidence/server/fake-servers.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { diagnoseAsJson } from '../diagnose/fake-cluster.ts';
import { buildCluster, type FakeMember, runRollout, writeProcFolder } from './fake-rollout.ts';

const SLOTS = ['0-5460', '5461-10922', '10923-16383'];
const APPEND_ONLY = { 'INFO persistence': 'loading:0\r\naof_enabled:1\r\n' };

interface Setup {
  readonly size?: 3 | 6;
  /** The pod that is the master of each shard at the start. */
  readonly masters?: readonly number[];
  /** The replies that differ from those of a server without persistence. */
  readonly replies?: Readonly<Record<string, string | string[]>>;
  readonly repliesByPod?: readonly Setup['replies'][];
  readonly replicationInfo?: string;
  readonly replicaFlags?: string;
  /** Changes a pod's reply to `CLUSTER NODES`. */
  readonly editNodes?: (nodes: string, self: number) => string;
  /** The number of nodes in the StatefulSet. The others run elsewhere. */
  readonly podCount?: number;
  readonly volume?: object;
  readonly args?: readonly string[];
}

/** Returns the outcome, and the failovers and evictions in their order. Pod N holds shard N modulo 3. */
async function rollOut(t: TestContext, setup: Setup) {
  const {
    size = 6,
    volume = { persistentVolumeClaim: { claimName: 'data' } },
    replicaFlags = 'slave',
    editNodes = (nodes) => nodes,
  } = setup;
  const addresses = Array.from({ length: size }, (_, at) => `10.96.6.${at + 10}`);
  const masters = [...(setup.masters ?? [0, 1, 2])];
  const events: string[] = [];

  function formatNode(at: number, self: number): string {
    const state = masters.includes(at)
      ? `master - 0 0 1 connected ${SLOTS[at % 3]}`
      : `${replicaFlags} n${masters[at % 3]} 0 0 1 connected`;
    return `n${at} ${addresses[at]}:6379@16379 ${at === self ? 'myself,' : ''}${state}`;
  }

  function answer(command: string, self: number) {
    const role = masters.includes(self)
      ? `role:master\r\nmaster_repl_offset:14\r\n${size === 6 ? 'slave0:state=online,offset=14' : ''}`
      : 'role:slave\r\nmaster_link_status:up\r\nslave_repl_offset:14';
    const replies: Setup['replies'] = {
      'CLUSTER INFO': 'cluster_state:ok\r\n',
      'CLUSTER NODES': editNodes(addresses.map((_, at) => formatNode(at, self)).join('\n'), self),
      'CLUSTER FAILOVER': '+OK',
      'INFO replication': `${role}\r\n${setup.replicationInfo ?? ''}`,
      'INFO persistence': 'loading:0\r\naof_enabled:0\r\n',
      'CONFIG GET save': ['save', ''],
      'CONFIG GET dir': ['dir', '/data/redis'],
      ...setup.replies,
      ...setup.repliesByPod?.[self],
    };
    if (command === 'CLUSTER FAILOVER') {
      events.push(`f${self}`);
      if (setup.replies?.[command] === undefined) masters[self % 3] = self;
    }
    return replies[command] ?? '-ERR';
  }

  async function createPod(address: string, at: number): Promise<FakeMember> {
    const connections = addresses
      .filter((peer) => peer !== address)
      .flatMap((peer) => [
        row(`${address}:16379`, `${peer}:40000`),
        row(`${address}:40000`, `${peer}:16379`),
      ]);
    const sockets = [listens('*:6379'), listens('*:16379'), ...connections];
    return {
      address,
      reads: [writeProcFolder(t, [fileText(sockets), fileText([])])],
      spec: {
        containers: [
          {
            name: 'redis',
            image: 'redis-cluster:7',
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
          },
        ],
        volumes: [{ name: 'data', ...volume }],
      },
      forward: { 6379: { port: await serveRedis(t, (command) => answer(command, at)) } },
    };
  }

  const members = await Promise.all(addresses.slice(0, setup.podCount).map(createPod));
  const lines: string[] = [];
  const listMembers = (replaced: readonly string[]) => {
    events.push(...replaced.slice(-1).map((name) => name.slice(-1)));
    return members;
  };
  await runRollout({ listMembers, print: (line) => lines.push(line) }, setup.args);
  return { events: events.join(' '), output: lines.join('\n'), members };
}

const COMPLETE = /The rollout is complete/;
const FAILOVER = ['--failover'];
const WITH_FAILOVERS = '3 4 5 f3 0 f4 1 f5 2';
const MAY_STOP = ['--may-stop=zookeeper-0'];
const NO_LOGIN = { 'CLUSTER INFO': '-NOAUTH' };

function openSlot(ordinal: number, marker: string): NonNullable<Setup['editNodes']> {
  return (nodes, self) => (self === ordinal ? nodes.replace(/myself.*/, `$& ${marker}`) : nodes);
}

const FIRST_MASTER = [...FAILOVER, '--only=zookeeper-0'];
const OPEN_SLOT = /^Error: .*slot 3168.*--cluster fix\.?$/;
const LAGGING = {
  'INFO replication': 'role:slave\r\nmaster_link_status:up\r\nslave_repl_offset:7',
};
const LOADING = { 'CLUSTER INFO': '-LOADING' };
const LOADING_MASTER = { repliesByPod: [LOADING], args: FIRST_MASTER };
const LOADING_REPLICA = { repliesByPod: [{}, {}, {}, LOADING], args: ['--only=zookeeper-3'] };
const UNKNOWN_ROLE = /unknown whether it runs a primary.*--accept-risk=primary-not-moved/;

const CASES: readonly [string, Setup, events: string, output: RegExp][] = [
  [
    'keeps a master without persistence, and prints the failover',
    {},
    '3 4 5',
    /exec -i zookeeper-3 .* CLUSTER FAILOVER$/ms,
  ],
  [
    'plans and runs each failover',
    { args: FAILOVER },
    WITH_FAILOVERS,
    /zookeeper-0 \(primary\), after a failover to zookeeper-3.*is complete/s,
  ],
  [
    'fails over to replicas that would not take over by themselves',
    { replies: APPEND_ONLY, replicaFlags: 'slave,nofailover', args: FAILOVER },
    WITH_FAILOVERS,
    COMPLETE,
  ],
  [
    'starts no failover in a dry run',
    { args: [...FAILOVER, '--dry-run', '--only=zookeeper-0'] },
    '',
    /dry run/,
  ],
  [
    'stops at a denied failover',
    { replies: { 'CLUSTER FAILOVER': '-NOPERM' }, args: FAILOVER },
    '3 4 5 f3',
    /NOPERM.*not evicted/,
  ],
  [
    'stops after three failovers without effect',
    { replies: { 'CLUSTER FAILOVER': '+OK' }, args: FAILOVER },
    '3 4 5 f3 f3 f3',
    /not been elected.*not evicted/,
  ],
  [
    'refuses the source of an open slot',
    { editNodes: openSlot(0, '[3168->-n1]'), args: FAILOVER },
    '',
    OPEN_SLOT,
  ],
  [
    'refuses the target of an open slot',
    { editNodes: openSlot(0, '[3168-<-n1]'), args: FIRST_MASTER },
    '',
    OPEN_SLOT,
  ],
  [
    'refuses a slot that only the other side has opened',
    { editNodes: openSlot(1, '[3168-<-n0]'), args: FIRST_MASTER },
    '',
    OPEN_SLOT,
  ],
  ['prints no failover for an open slot', { editNodes: openSlot(0, '[3168->-n1]') }, '', OPEN_SLOT],
  [
    'ignores a migration between other masters',
    { editNodes: openSlot(1, '[6000->-n2]'), args: FIRST_MASTER },
    'f3 0',
    COMPLETE,
  ],
  [
    'restarts a persistent master with an open slot',
    { editNodes: openSlot(0, '[3168->-n1]'), replies: APPEND_ONLY, args: ['--only=zookeeper-0'] },
    '0',
    COMPLETE,
  ],
  [
    'names a lagging replica',
    { repliesByPod: [{}, {}, {}, LAGGING], args: FIRST_MASTER },
    '',
    /Warning: .*zookeeper-3 lags.*timed out.*lags/s,
  ],
  [
    'plans no failover to a replica that has not synced',
    {
      repliesByPod: [{}, {}, {}, { 'INFO replication': 'role:slave' }],
      args: [...FIRST_MASTER, '--dry-run'],
    },
    '',
    /zookeeper-0 \(primary\)$/m,
  ],
  [
    'waits until a majority of the masters knows the replica',
    {
      editNodes: (nodes, self) => (self % 3 === 0 ? nodes : nodes.replace('slave n0', 'master -')),
      args: FIRST_MASTER,
    },
    '',
    /timed out.*only 1 of the 3 masters/,
  ],
  [
    'says that the replicas run in another StatefulSet',
    { podCount: 3, args: [...FAILOVER, '--dry-run'] },
    '',
    /replicas of zookeeper-0 run outside this StatefulSet/,
  ],
  ['keeps a master that states no role while it loads its data', LOADING_MASTER, '', UNKNOWN_ROLE],
  [
    'keeps a loading master that the others know by another address',
    { ...LOADING_MASTER, editNodes: (nodes) => nodes.replace('10.96.6.10', '10.96.7.10') },
    '',
    /timed out|refusing/,
  ],
  [
    'keeps a loading master if no server states the roles',
    { replies: LOADING, args: FIRST_MASTER },
    '',
    /timed out/,
  ],
  [
    'replaces a loading master after its replica has taken over',
    { ...LOADING_MASTER, masters: [3, 1, 2] },
    '0',
    /Evicted zookeeper-0/,
  ],
  [
    'replaces a loading master if the risk is accepted',
    { ...LOADING_MASTER, args: [...FIRST_MASTER, '--accept-risk=primary-not-moved'] },
    '0',
    /Evicted zookeeper-0/,
  ],
  [
    'replaces a loading replica that the others know by another address',
    { ...LOADING_REPLICA, editNodes: (nodes) => nodes.replace('10.96.6.13', '10.96.7.13') },
    '3',
    /Evicted zookeeper-3/,
  ],
  ['needs no failover with an append-only file', { replies: APPEND_ONLY }, '3 4 5 0 1 2', COMPLETE],
  [
    'replaces persistent masters without replicas, and says so',
    { size: 3, replies: APPEND_ONLY, args: FAILOVER },
    '0 1 2',
    /Not checked: .*no second copy.*is complete/s,
  ],
  [
    'refuses masters with neither persistence nor replicas',
    { size: 3 },
    '',
    /refusing.*primary-not-moved: Add a replica/,
  ],
  [
    'does not advise --pod-login if that option found nothing',
    { replies: NO_LOGIN, args: ['--pod-login'] },
    '',
    /^Error: refusing(?!.*Add --pod-login).*--pod-login found no login.*--login-key/,
  ],
  [
    'refuses at once without a login',
    { replies: NO_LOGIN },
    '',
    /^Error: refusing.*: Add --pod-login.*--server-client-config.*=primary-not-moved \(which can lose.*\)\.$/,
  ],
  [
    'does not take an unreadable status for a moved role',
    { replies: NO_LOGIN, args: ['--accept-risk=status-unreadable'] },
    '',
    /refusing.*primary-not-moved/,
  ],
  [
    'counts no voters without a login',
    { replies: NO_LOGIN, args: ['--accept-risk=primary-not-moved,status-unreadable', '--dry-run'] },
    '',
    /6 of 6 members are connected; the voters are unknown/,
  ],
  [
    'refuses a replica without which the master rejects writes',
    { replicationInfo: 'min_slaves_good_slaves:1' },
    '',
    /refusing.*min-replicas-to-write/,
  ],
  [
    'lets a master with snapshots stop',
    { replies: { 'CONFIG GET save': ['save', '60 1'] }, args: MAY_STOP },
    '',
    /may stop/,
  ],
  [
    'keeps a master whose snapshots are unknown',
    { replies: { 'CONFIG GET save': '-NOPERM' }, args: MAY_STOP },
    '',
    /may not stop.*not known to save/,
  ],
  [
    'keeps a master that saves to an emptyDir',
    { replies: APPEND_ONLY, volume: { emptyDir: {} }, args: MAY_STOP },
    '',
    /may not stop.*persistent volume/,
  ],
  [
    'keeps a master that saves beside its volume',
    { replies: { ...APPEND_ONLY, 'CONFIG GET dir': ['dir', '/data2'] }, args: MAY_STOP },
    '',
    /may not stop.*persistent volume/,
  ],
  [
    'keeps a master whose replicas would not take over',
    { replies: APPEND_ONLY, replicaFlags: 'slave,nofailover', args: MAY_STOP },
    '',
    /may not stop.*not to take over/,
  ],
  [
    'lets no drain stop the only copy of a shard',
    { size: 3, replies: APPEND_ONLY, args: MAY_STOP },
    '',
    /may not stop.*no second copy/,
  ],
];

for (const [behavior, setup, expectedEvents, expectedOutput] of CASES) {
  test(`rollout on Redis Cluster ${behavior}`, async (t) => {
    const { events, output } = await rollOut(t, setup);
    assert.equal(events, expectedEvents, output);
    assert.match(output, expectedOutput);
  });
}

test("diagnose names each master's own reason to reject writes", async (t) => {
  const repliesByPod = [
    { 'INFO persistence': 'loading:0\r\nrdb_last_bgsave_status:err', PING: '-MISCONF' },
    { 'INFO memory': 'used_memory:2\r\nmaxmemory:1\r\nmaxmemory_policy:noeviction' },
  ];
  const { members } = await rollOut(t, { repliesByPod, args: ['--dry-run'] });
  const diagnosis = await diagnoseAsJson(buildCluster({ listMembers: () => members }));
  assert.equal(diagnosis.health, 'not-healthy');
  assert.match(diagnosis.causes[0]?.summary ?? '', /zookeeper-0: .*MISCONF.*zookeeper-1: .*OOM/);
});
