// These tests cover pods that run both Redis and Sentinel, whose votes say nothing about the keys.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { listens, row } from '../../agent/connections/rows.ts';
import { serveRedis } from '../../agent/evidence/server/fake-servers.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { type FakeMember, runRollout, writeProcFolder } from './fake-rollout.ts';

const ADDRESSES = ['10.96.8.10', '10.96.6.11', '10.96.7.10'];
const MASTER = 'role:master\r\nslave0:ip=10.96.6.11,port=6379,state=online,offset=14,lag=0\r\n';
const LONE_MASTER = 'role:master\r\nconnected_slaves:0\r\n';
const REPLICA = 'role:slave\r\nmaster_link_status:up\r\n';
const SYNCING = 'role:slave\r\nmaster_link_status:down\r\nmaster_sync_in_progress:1\r\n';
const BOTH_DATA_RISKS = 'data-copy-missing,primary-not-moved';
const ACCEPT_PRIMARY = ['--accept-risk=primary-not-moved'];

interface Setup {
  /** Each pod's reply to `INFO replication`, at first and after its replacement. */
  readonly before?: readonly string[];
  readonly after?: readonly string[];
  /** The replies once the rollout has printed the failover command. */
  readonly failedOver?: readonly string[];
  /** Each pod's reply to `INFO sentinel`. */
  readonly sentinelInfo?: readonly string[];
  readonly flags?: string;
  /** Null if the pods run no Redis. */
  readonly redisPort?: number | null;
  readonly deadSentinel?: number;
  readonly wantsPassword?: boolean;
  readonly args?: readonly string[];
}

async function rollOut(t: TestContext, setup: Setup) {
  const {
    before = [MASTER, REPLICA, REPLICA],
    after = before,
    flags = 'master',
    redisPort = 6379,
  } = setup;
  let replaced: readonly string[] = [];
  let advisesFailover = false;

  async function createPod(address: string, at: number): Promise<FakeMember> {
    const sentinel = await serveRedis(t, (command) => {
      if (setup.wantsPassword) return '-NOAUTH';
      if (command === 'SENTINEL MASTERS')
        return [
          `name main port ${redisPort ?? 6379} flags ${flags} num-other-sentinels 2 quorum 2`.split(
            ' ',
          ),
        ];
      if (command === 'INFO sentinel') return setup.sentinelInfo?.[at] ?? 'sentinel_tilt:0\r\n';
      return '+OK 3 usable Sentinels.';
    });
    const redis = await serveRedis(t, () => {
      if (setup.wantsPassword) return '-NOAUTH';
      const current = replaced.includes(`zookeeper-${at}`) ? after : before;
      return ((advisesFailover && setup.failedOver) || current)[at] ?? '-ERR';
    });
    const hasSentinel = at !== setup.deadSentinel;
    const connections = ADDRESSES.filter(
      (_, other) => other !== at && other !== setup.deadSentinel,
    ).flatMap((peer) => [
      row(`${address}:26379`, `${peer}:40000`),
      row(`${address}:40000`, `${peer}:26379`),
    ]);
    const sockets = [
      ...(hasSentinel ? [listens('*:26379'), ...connections] : []),
      ...(redisPort ? [listens(`*:${redisPort}`)] : []),
    ];
    return {
      address,
      reads: [writeProcFolder(t, [fileText(sockets), fileText([])])],
      spec: { containers: [{ name: 'sentinel', image: 'redis-sentinel:7' }] },
      forward: {
        ...(hasSentinel && { 26379: { port: sentinel } }),
        ...(redisPort && { [redisPort]: { port: redis } }),
      },
    };
  }

  const members = await Promise.all(ADDRESSES.map(createPod));
  const { outcome, evicted } = await runRollout(
    {
      listMembers(names) {
        replaced = names;
        return members;
      },
      print(line) {
        advisesFailover ||= line.includes('SENTINEL FAILOVER main');
      },
    },
    setup.args,
  );
  return [outcome, evicted.map((name) => Number(name.at(-1))), advisesFailover];
}

const CASES: readonly [
  string,
  Setup,
  outcome: string,
  evicted: number[],
  advisesFailover: boolean,
][] = [
  ['replaces the replicas, and then waits for a failover', {}, 'timeout', [1, 2], true],
  [
    'continues once the role has moved',
    { failedOver: [REPLICA, MASTER, REPLICA] },
    'complete',
    [1, 2, 0],
    true,
  ],
  [
    'waits until the old master knows of the failover',
    { failedOver: [LONE_MASTER, MASTER, REPLICA] },
    'timeout',
    [1, 2],
    true,
  ],
  [
    'evicts the master last if that risk is accepted',
    { args: ACCEPT_PRIMARY },
    'complete',
    [1, 2, 0],
    false,
  ],
  [
    'waits for a replaced replica to sync',
    { after: [MASTER, SYNCING, REPLICA] },
    'timeout',
    [1],
    false,
  ],
  [
    'advises no failover before the last replica has synced',
    { after: [MASTER, REPLICA, SYNCING] },
    'timeout',
    [1, 2],
    false,
  ],
  [
    'waits for a sync although the master may be evicted',
    { after: [MASTER, REPLICA, SYNCING], args: ACCEPT_PRIMARY },
    'timeout',
    [1, 2],
    false,
  ],
  [
    'is not complete until the last pod has synced',
    { after: [SYNCING, REPLICA, REPLICA], args: ACCEPT_PRIMARY },
    'timeout',
    [1, 2, 0],
    false,
  ],
  [
    'repairs a broken replica first',
    { before: [MASTER, REPLICA, SYNCING], after: [MASTER, REPLICA, REPLICA] },
    'timeout',
    [2, 1],
    true,
  ],
  [
    'keeps replicas that have lost their master',
    { before: [LONE_MASTER, SYNCING, SYNCING] },
    'timeout',
    [],
    false,
  ],
  [
    'stops nothing during a failover',
    { flags: 's_down,o_down,master,failover_in_progress' },
    'timeout',
    [],
    false,
  ],
  [
    'stops nothing if Redis rejects the login',
    { before: Array(3).fill('-NOAUTH') },
    BOTH_DATA_RISKS,
    [],
    false,
  ],
  [
    'stops nothing if only the master cannot be read',
    { before: ['-BUSY', REPLICA, REPLICA] },
    'timeout',
    [],
    false,
  ],
  ['stops nothing if Redis uses an unknown port', { redisPort: 6380 }, BOTH_DATA_RISKS, [], false],
  ['refuses at once without a login', { wantsPassword: true }, BOTH_DATA_RISKS, [], false],
  [
    'refuses without a login if Redis may use an unknown port',
    { wantsPassword: true, redisPort: 6380 },
    BOTH_DATA_RISKS,
    [],
    false,
  ],
  [
    'refuses without a login for pods with only a sentinel',
    { wantsPassword: true, redisPort: null },
    'status-unreadable',
    [],
    false,
  ],
  [
    'has no risk for the data of pods with only a sentinel',
    { wantsPassword: true, redisPort: null, args: ['--accept-risk=status-unreadable'] },
    'complete',
    [0, 1, 2],
    false,
  ],
  [
    'keeps an unknown master although other risks are accepted',
    { wantsPassword: true, args: ['--accept-risk=data-copy-missing,status-unreadable'] },
    'primary-not-moved',
    [],
    false,
  ],
  [
    "advises a failover before it repairs a dead sentinel in the master's pod",
    { deadSentinel: 0 },
    'timeout',
    [],
    true,
  ],
  ["repairs a dead sentinel in a replica's pod", { deadSentinel: 2 }, 'timeout', [2], false],
  [
    'replaces pods with only a sentinel in their order',
    { redisPort: null },
    'complete',
    [0, 1, 2],
    false,
  ],
  [
    'replaces only the sentinel that is in TILT mode',
    { redisPort: null, sentinelInfo: ['sentinel_tilt:0', 'sentinel_tilt:1'] },
    'timeout',
    [1],
    false,
  ],
  [
    'refuses at once if it may not ask for TILT mode',
    { redisPort: null, sentinelInfo: Array(3).fill('-NOPERM') },
    'status-unreadable',
    [],
    false,
  ],
];

for (const [behavior, setup, ...expected] of CASES) {
  test(`a rollout of Sentinel ${behavior}`, async (t) => {
    assert.deepEqual(await rollOut(t, setup), expected);
  });
}
