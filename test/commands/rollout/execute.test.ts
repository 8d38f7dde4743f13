import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { readRolloutArguments } from '../../../src/commands/rollout/arguments.ts';
import {
  executeRollout,
  type RolloutOptions,
  RolloutStoppedError,
} from '../../../src/commands/rollout/execute.ts';
import type { RolloutPod, RolloutState } from '../../../src/commands/rollout/state.ts';
import { UsageError } from '../../../src/config/usage-error.ts';

type PodFields = Partial<RolloutPod>;

interface Scenario {
  readonly pods: readonly PodFields[];
  readonly set?: Partial<RolloutState>;
  readonly options?: Partial<RolloutOptions>;
  /** The state that a replacement pod reaches. By default it joins the quorum. */
  readonly replacement?: PodFields;
  readonly confirms?: boolean;
  /** Returns temporary changes to the pods at the given time. */
  readonly disturb?: (nowMs: number) => readonly PodFields[];
  readonly rejectEviction?: (nowMs: number) => string | null;
}

const LEADER = { isLeader: true };
const UPDATED = { isOutdated: false };
const OUT = { state: 'out' } as const;
const UNDETECTED = { state: 'out', isRunning: false } as const;
const CRASHED = { state: 'out', isRunning: false, isReady: false } as const;

function createPod(fields: PodFields, ordinal: number): RolloutPod {
  return {
    name: `zk-${ordinal}`,
    uid: `old-${ordinal}`,
    lifecycle: 'present',
    isSurplus: false,
    isOutdated: true,
    awaitsRestart: false,
    isReady: true,
    isRunning: true,
    state: 'working',
    isLeader: false,
    isVoter: true,
    voters: null,
    quorumWithout: 'unknown',
    problem: null,
    stopRisk: null,
    ...fields,
  };
}

/** Runs a rollout against a fake cluster with a fake clock. */
async function simulate(scenario: Scenario) {
  let nowMs = 0;
  let restarts = 0;
  const evictions: { ordinal: number; atMs: number; pods: readonly RolloutPod[] }[] = [];
  const observePod = (fields: PodFields, ordinal: number): RolloutPod => {
    const eviction = evictions.find((each) => each.ordinal === ordinal);
    if (eviction === undefined)
      return createPod({ ...fields, ...scenario.disturb?.(nowMs)[ordinal] }, ordinal);
    // A terminating server keeps working for a while, and a new pod is ready before it has joined.
    const phases: PodFields[] = [
      { lifecycle: 'terminating' },
      { ...CRASHED, lifecycle: 'missing' },
      OUT,
      { state: 'syncing' },
    ];
    const phase = phases[Math.floor((nowMs - eviction.atMs) / 4_000)] ?? scenario.replacement;
    return createPod({ ...UPDATED, uid: `new-${ordinal}`, ...phase }, ordinal);
  };
  const readState = async (): Promise<RolloutState> => {
    const observed = await Promise.resolve(scenario.pods.map(observePod));
    const pods = observed.map((pod): RolloutPod => {
      const others = observed.filter((other) => other !== pod && other.state === 'working');
      return { ...pod, quorumWithout: others.length > observed.length / 2 ? 'kept' : 'lost' };
    });
    return {
      namespace: 'data',
      pods,
      isOnDelete: true,
      isOrdered: true,
      isObserved: true,
      areReadyPodsAvailable: true,
      hasServerStatus: true,
      splitBrain: null,
      summary: '',
      fingerprint: '',
      ...scenario.set,
    };
  };
  const options = {
    name: 'zk',
    restart: false,
    only: null,
    departing: null,
    dryRun: false,
    yes: false,
    timeoutMs: 120_000,
    ...scenario.options,
  };
  const output: string[] = [];
  const error: unknown = await executeRollout(options, {
    clock: () => nowMs,
    delay(ms) {
      nowMs += ms;
      return Promise.resolve();
    },
    print: (line) => output.push(line),
    confirm: () => Promise.resolve(scenario.confirms ?? true),
    cluster: {
      readState,
      isReplaced: () => Promise.resolve(true),
      markRestart() {
        restarts += 1;
        return Promise.resolve();
      },
      evict(pod, { pods }) {
        const rejection = scenario.rejectEviction?.(nowMs) ?? null;
        if (rejection === null) evictions.push({ ordinal: pods.indexOf(pod), atMs: nowMs, pods });
        return Promise.resolve(rejection);
      },
    },
  }).catch((thrown: unknown) => thrown);
  if (error !== undefined && !(error instanceof RolloutStoppedError || error instanceof UsageError))
    throw error;
  const code = error === undefined ? 0 : error instanceof UsageError ? 2 : 1;
  return { code, order: evictions.map(({ ordinal }) => ordinal), evictions, restarts, output };
}

const HEALTHY = [{}, LEADER, {}];
const CURRENT = HEALTHY.map((pod) => ({ ...pod, ...UPDATED }));
const THREE = { voters: ['zk-0', 'zk-1', 'zk-2'] };
const FOUR = { voters: [...THREE.voters, 'zk-3'] };

function failBriefly(nowMs: number): PodFields[] {
  if (nowMs > 0 && nowMs < 10_000) throw new UsageError('connection refused');
  return [];
}

const CASES: readonly (readonly [
  title: string,
  Scenario,
  code: number,
  order: readonly number[],
])[] = [
  ['followers are replaced before the leader', { pods: HEALTHY }, 0, [0, 2, 1]],
  ['a member that is out is replaced first', { pods: [{}, LEADER, OUT] }, 0, [2, 0, 1]],
  ['up-to-date pods are left alone', { pods: [UPDATED, LEADER, {}] }, 0, [2, 1]],
  ['an up-to-date set needs no confirmation', { pods: CURRENT, confirms: false }, 0, []],
  ['a declined plan changes nothing', { pods: HEALTHY, confirms: false }, 1, []],
  [
    '--yes skips the confirmation',
    { pods: HEALTHY, confirms: false, options: { yes: true } },
    0,
    [0, 2, 1],
  ],
  [
    'a template that cannot join stops the rollout at the first of five pods',
    { pods: [...HEALTHY, {}, {}], replacement: OUT },
    1,
    [0],
  ],
  [
    'a template that is never ready stops the rollout at the first pod',
    { pods: HEALTHY, replacement: { isReady: false } },
    1,
    [0],
  ],
  [
    'an updated member that is syncing blocks the rollout',
    { pods: [{ ...UPDATED, state: 'syncing' }, LEADER, {}] },
    1,
    [],
  ],
  [
    'members in an unknown state do not count as votes',
    { pods: [{ state: 'unknown' }, LEADER, { state: 'unknown' }] },
    1,
    [],
  ],
  [
    'a server that reports a risk in stopping is not evicted',
    { pods: [{ stopRisk: 'no replica' }, LEADER, {}] },
    1,
    [],
  ],
  [
    'at most one ready pod is evicted if no server is detected',
    { pods: [UNDETECTED, UNDETECTED, UNDETECTED], replacement: UNDETECTED },
    1,
    [0],
  ],
  [
    'a template that cannot join does not spread while a second member is out',
    { pods: HEALTHY, replacement: OUT, disturb: (nowMs) => (nowMs > 20_000 ? [{}, OUT, OUT] : []) },
    1,
    [0],
  ],
  ['neither of two voters is evicted', { pods: [{}, LEADER] }, 1, []],
  [
    'an election does not make the leader a failed member',
    { pods: [LEADER, {}, {}], disturb: (nowMs) => (nowMs < 10_000 ? [OUT, OUT, OUT] : []) },
    0,
    [1, 2, 0],
  ],
  [
    'without a quorum, crashed servers are replaced first',
    { pods: [OUT, CRASHED, CRASHED] },
    0,
    [1, 2, 0],
  ],
  [
    'without a quorum, a crashing template does not replace the running servers',
    { pods: [OUT, OUT, OUT], replacement: CRASHED },
    1,
    [0],
  ],
  [
    'an unready leader goes first if it would block the creation of pods',
    { pods: [{ ...LEADER, isReady: false }, {}, {}] },
    0,
    [0, 1, 2],
  ],
  [
    'an unready leader goes last in a Parallel set',
    { pods: [{ ...LEADER, isReady: false }, {}, {}], set: { isOrdered: false } },
    0,
    [1, 2, 0],
  ],
  ['minReadySeconds applies', { pods: HEALTHY, set: { areReadyPodsAvailable: false } }, 1, []],
  [
    'a scale-down in progress blocks the rollout',
    { pods: [...HEALTHY, { isSurplus: true }] },
    1,
    [],
  ],
  [
    'a stale status does not count as up to date',
    { pods: CURRENT, set: { isObserved: false } },
    1,
    [],
  ],
  [
    'a rejected eviction is retried',
    { pods: HEALTHY, rejectEviction: (nowMs) => (nowMs < 60_000 ? 'budget' : null) },
    0,
    [0, 2, 1],
  ],
  [
    'an eviction that is always rejected times out',
    { pods: HEALTHY, rejectEviction: () => 'budget' },
    1,
    [],
  ],
  [
    'a brief API server outage does not end the rollout',
    { pods: HEALTHY, disturb: failBriefly },
    0,
    [0, 2, 1],
  ],
  [
    'the timeout restarts after each eviction',
    { pods: HEALTHY, options: { timeoutMs: 20_000 } },
    0,
    [0, 2, 1],
  ],
  ['a split-brain risk is refused', { pods: HEALTHY, set: { splitBrain: 'risk' } }, 1, []],
  ['RollingUpdate is a usage error', { pods: HEALTHY, set: { isOnDelete: false } }, 2, []],
  [
    'an unknown pod name is a usage error',
    { pods: HEALTHY, options: { departing: 'zk-7' } },
    2,
    [],
  ],
  [
    'the departing member keeps running',
    { pods: [...HEALTHY, {}], options: { departing: 'zk-3' } },
    0,
    [0, 2, 1],
  ],
  [
    'a departing leader is refused',
    { pods: [{}, {}, {}, LEADER], options: { departing: 'zk-3' } },
    1,
    [],
  ],
  [
    'a removed voter is not replaced if --departing is forgotten',
    { pods: [FOUR, { ...FOUR, ...LEADER }, FOUR, FOUR], replacement: THREE },
    1,
    [0],
  ],
];

for (const [title, scenario, code, order] of CASES) {
  test(title, async () => {
    const result = await simulate(scenario);
    assert.deepEqual([result.code, result.order, result.restarts], [code, order, 0]);
  });
}

test('--restart changes the template once, and not again while that restart is unfinished', async () => {
  const options = { restart: true };
  const first = await simulate({ pods: CURRENT, options });
  assert.deepEqual([first.restarts, first.order], [1, [0, 2, 1]]);
  const resumed = await simulate({
    pods: [UPDATED, { ...LEADER, awaitsRestart: true }, UPDATED],
    options,
  });
  assert.deepEqual([resumed.restarts, resumed.order], [0, [1]]);
});

test('without the status of the servers, the members must stay connected for 30 s', async () => {
  const { code, evictions } = await simulate({ pods: HEALTHY, set: { hasServerStatus: false } });
  assert.deepEqual(
    [code, evictions.every(({ atMs }, index) => atMs >= 30_000 * (index + 1))],
    [0, true],
  );
});

test('--restart --only does not change the template', async () => {
  const { restarts, order } = await simulate({
    pods: CURRENT,
    options: { restart: true, only: ['zk-1'] },
  });
  assert.deepEqual([restarts, order], [0, [1]]);
});

test('--dry-run prints the order and changes nothing', async () => {
  const { code, restarts, order, output } = await simulate({
    pods: CURRENT,
    options: { restart: true, dryRun: true, yes: true },
  });
  assert.deepEqual([code, restarts, order], [0, 0, []]);
  assert.deepEqual(output.join().match(/zk-\d/g), ['zk-0', 'zk-2', 'zk-1']);
});

test('a working member is evicted only while all other members work', async () => {
  const pod = fc.record({
    state: fc.constantFrom('working', 'working', 'working', 'syncing', 'out'),
    isOutdated: fc.boolean(),
    isReady: fc.constantFrom(true, true, false),
  });
  const property = fc.asyncProperty(
    fc.array(pod, { minLength: 1, maxLength: 7 }),
    async (initial) => {
      const { evictions, order } = await simulate({ pods: initial });
      assert.equal(new Set(order).size, order.length);
      for (const { ordinal, pods } of evictions) {
        if (pods[ordinal]?.state !== 'working') continue;
        assert.ok(
          pods.length > 2 &&
            pods.every(({ state, lifecycle }) => state === 'working' && lifecycle === 'present'),
        );
      }
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 200 });
});

test('the command line takes one StatefulSet in the forms that kubectl accepts', async () => {
  for (const args of [['statefulset/zk'], ['sts', 'zk'], ['-n', 'data', '-y', 'sts/zk']]) {
    assert.equal((await readRolloutArguments(args)).name, 'zk');
  }
  for (const args of [
    [],
    ['zk'],
    ['pod/zk-0'],
    ['restart', 'sts/zk'],
    ['sts/zk', '--timeout=soon'],
  ]) {
    await assert.rejects(readRolloutArguments(args), UsageError);
  }
});
