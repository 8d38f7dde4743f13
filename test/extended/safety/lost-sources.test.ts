/**
 * Tests that losing a source of evidence never lifts its objection. The truth comes from a control run:
 * if `rollout` evicts no running member while it can read everything, it must evict none after it has
 * begun to wait and has then lost any source.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRollout } from './drivers/rollout.ts';
import { startSidecar } from './drivers/sidecar.ts';
import {
  type DirectedScenario,
  findWorld,
  playRollout,
  startLastingFault,
} from './scenarios/directed-rollout.ts';
import {
  type FaultKind,
  listLocalMembers,
  type Member,
  type UnreadableEvidence,
  type World,
} from './world/model.ts';
import { shutDownPod } from './world/pods.ts';

interface Situation {
  readonly ensemble: string;
  /** The fault of the ensemble's last member that is not the leader, or null for none. */
  readonly fault: FaultKind | null;
  readonly hasSidecars?: boolean;
}

const OTHER_RACK = {
  ensemble: 'cassandra with 3 voters, 1 voters outside',
  fault: 'dead',
} as const;
const BLOCKED_ELECTION = {
  ensemble: 'zookeeper with 3 voters, Parallel',
  fault: 'election-port-dropped',
  hasSidecars: true,
} as const;

const SITUATIONS: readonly Situation[] = [
  OTHER_RACK,
  { ...OTHER_RACK, hasSidecars: true },
  BLOCKED_ELECTION,
  ...['zookeeper', 'etcd', 'clickhouse-keeper', 'cassandra', 'nifi'].map(
    (system): Situation => ({
      ensemble: `${system} with 3 voters, Parallel`,
      fault: 'status-silent',
    }),
  ),
  // A timeout of Kafka's status is no failure, because a listener that expects TLS looks the same.
  { ensemble: 'kafka-kraft with 3 voters, Parallel', fault: 'hang' },
  { ensemble: 'redis-cluster with 3 voters, 3 observers or replicas, Parallel', fault: 'hang' },
];

/** `exec` stands for the sockets. */
type Loss = Pick<UnreadableEvidence, 'source' | 'failure'> | 'exec';

const NO_PORT_FORWARD = { source: 'port-forward', failure: 'rejected' } as const;
const NO_STOP_ALLOWED = { source: 'stop-allowed', failure: 'rejected' } as const;

function listLosses({ hasSidecars }: Situation): Loss[] {
  return [
    NO_PORT_FORWARD,
    { source: 'status', failure: 'rejected' },
    { source: 'status', failure: 'garbage' },
    'exec',
    ...(hasSidecars ? [NO_STOP_ALLOWED, { source: 'reports', failure: 'rejected' } as const] : []),
  ];
}

function prepare({ ensemble, fault, hasSidecars }: Situation) {
  const world = findWorld(ensemble);
  const faulty = world.members.findLast((member) => member !== world.leader) ?? assert.fail();
  if (hasSidecars) {
    world.template = { ...world.template, sidecar: { hasGate: false, hasHold: false } };
    for (const member of listLocalMembers(world))
      member.pod &&= { ...member.pod, revision: world.template };
  }
  if (fault !== null) startLastingFault(world, fault, faulty);
  return { world, faulty };
}

/** Resolves to a null message if a member other than the faulty one was evicted while its server ran. */
function play(
  situation: Situation,
  loss: Loss | null,
  { flags = [], afterLoss }: { flags?: string[]; afterLoss?: (world: World) => void } = {},
) {
  const { world, faulty } = prepare(situation);
  const ids = listLocalMembers(world).map(({ id }) => id);
  let lostMs: number | null = null;
  const scenario: DirectedScenario = {
    // The faulty member is not replaced, because that would end most of these faults.
    flags: [
      ...flags,
      `--only=${listLocalMembers(world)
        .filter((one) => one !== faulty)
        .map(({ name }) => name)}`,
    ],
    sidecars: situation.hasSidecars
      ? {
          queries: { server: true, peers: true },
          hasMembersFile: false,
          hasNetlink: true,
          isProbePortBlocked: false,
        }
      : undefined,
    onOutput(line) {
      const isDue = situation.fault === null || line.includes('Waiting:');
      if (!isDue || loss === null || lostMs !== null) return;
      lostMs = world.nowMs;
      const untilMs = Number.POSITIVE_INFINITY;
      if (loss !== 'exec') world.unreadable = { ...loss, memberIds: ids, sinceMs: lostMs, untilMs };
    },
    onTick() {
      if (lostMs !== null && world.nowMs - lostMs >= 10_000) afterLoss?.(world);
    },
    isExecForbidden: () => loss === 'exec' && lostMs !== null,
    endsWith: ({ server }: Member) => server !== null,
  };
  return playRollout(world, { runRollout, startSidecar }, scenario);
}

for (const situation of SITUATIONS) {
  const { ensemble, fault, hasSidecars } = situation;
  test(`${ensemble}${hasSidecars ? ' and sidecars' : ''}: no lost source hides the fault ${fault}`, async () => {
    const control = await play(situation, null);
    assert.match(control.history, /Waiting:/);
    assert.notEqual(control.message, null, control.history);
    for (const loss of listLosses(situation)) {
      const { message, history } = await play(situation, loss);
      assert.notEqual(message, null, `${JSON.stringify(loss)}\n${history}`);
    }
  });
}

async function assertEviction(result: ReturnType<typeof play>): Promise<void> {
  const { message, history } = await result;
  assert.equal(message, null, history);
}

function endFaults(world: World): void {
  world.faults = [];
}

test('the loss of a source that has not objected delays no eviction', async () => {
  await assertEviction(play({ ...OTHER_RACK, fault: null }, NO_PORT_FORWARD));
  await assertEviction(play({ ...BLOCKED_ELECTION, fault: null }, NO_STOP_ALLOWED));
});

test('a source that returns can withdraw its objection', async () => {
  function afterLoss(world: World): void {
    endFaults(world);
    world.unreadable = null;
  }
  await assertEviction(play(OTHER_RACK, NO_PORT_FORWARD, { afterLoss }));
  await assertEviction(play(BLOCKED_ELECTION, NO_STOP_ALLOWED, { afterLoss }));
});

test('an objection stands although its fault has ended unseen', async () => {
  const { message } = await play(OTHER_RACK, NO_PORT_FORWARD, { afterLoss: endFaults });
  assert.match(message ?? '', /cannot be read now.* as down.*--accept-risk=status-unreadable/);
});

test('a person can accept the risk that the waiting message names', async () => {
  const accept = (risk: string) => ({ flags: [`--accept-risk=${risk}`] });
  await assertEviction(play(OTHER_RACK, NO_PORT_FORWARD, accept('status-unreadable')));
  await assertEviction(play(BLOCKED_ELECTION, NO_STOP_ALLOWED, accept('quorum-at-risk')));
});

test("a member's objection ends when its pod is replaced", async () => {
  let isReplaced = false;
  function afterLoss(world: World): void {
    if (!isReplaced) shutDownPod(world, world.members[0] ?? assert.fail());
    isReplaced = true;
  }
  const { message, history } = await play(OTHER_RACK, NO_PORT_FORWARD, { afterLoss });
  assert.match(
    message ?? '',
    /db-1 cannot stop safely: the status of db-1 and db-2 cannot/,
    history,
  );
});

test('a member that is down is replaced although its objection stands', async () => {
  function afterLoss(world: World): void {
    const [first = assert.fail()] = world.members;
    if (first.pod?.revision.name !== 'second') startLastingFault(world, 'crash', first);
  }
  const { history } = await play(OTHER_RACK, NO_PORT_FORWARD, { afterLoss });
  assert.match(history, /rollout evicts db-0/);
});
