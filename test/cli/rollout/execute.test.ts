import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createDiagnosedProblem } from '../../../src/cli/diagnose/analyze/evaluate-member.ts';
import { readRolloutArguments } from '../../../src/cli/rollout/arguments.ts';
import { type RolloutOptions, RolloutStoppedError } from '../../../src/cli/rollout/engine.ts';
import { executeRollout } from '../../../src/cli/rollout/execute.ts';
import type { RolloutRecord } from '../../../src/cli/rollout/record.ts';
import { isRepairing } from '../../../src/cli/rollout/revision-guard.ts';
import type { SidecarAnswer } from '../../../src/cli/rollout/sidecar-veto.ts';
import type { RolloutPod, RolloutState } from '../../../src/cli/rollout/state.ts';
import { UsageError } from '../../../src/common/input/usage-error.ts';
import {
  type CheckOutcome,
  failCheck,
  leaveCheckUnknown,
  passCheck,
} from '../../../src/common/model/stop-checks.ts';

type PodFields = Partial<RolloutPod>;
const RULE = { kind: 'hub', port: 'quorum', election: 'election' } as const;

interface Scenario {
  readonly pods: readonly PodFields[];
  readonly facts?: Partial<RolloutState['facts']>;
  readonly set?: Partial<RolloutState>;
  readonly options?: Partial<RolloutOptions>;
  /** The state that a replacement pod reaches. By default it joins the quorum. */
  readonly replacement?: PodFields;
  readonly confirms?: boolean;
  /** Returns temporary changes to the pods at the given time. */
  readonly disturb?: (nowMs: number) => readonly PodFields[];
  /** Returns temporary changes to the rest of the state at the given time. */
  readonly disturbSet?: (nowMs: number) => Partial<RolloutState>;
  readonly askSidecar?: (nowMs: number, pod: RolloutPod) => SidecarAnswer;
  readonly rejectEviction?: (nowMs: number) => boolean;
}

const NO_DRY_RUN = {
  template: null,
  pods: [],
  admission: { kind: 'unchecked', reason: 'there is no API server', isTemporary: false },
  quotas: [],
} as const;

const LEADER = { isLeader: true };
const UPDATED = { isOutdated: false };
const OUT = { vote: 'none', serving: false, reason: 'not-joined' } as const;
const SYNCING = { vote: 'guessed', serving: false, reason: 'syncing' } as const;
const UNKNOWN = { vote: 'unknown', serving: null, running: null } as const;
const UNDETECTED = { ...OUT, running: false } as const;
const CRASHED = { ...OUT, running: false, isReady: false } as const;

function createPod(fields: PodFields, ordinal: number): RolloutPod {
  return {
    name: `zk-${ordinal}`,
    uid: `old-${ordinal}`,
    lifecycle: 'present',
    isSurplus: false,
    isOutdated: true,
    sidecar: null,
    qosClass: null,
    awaitsRestart: false,
    isReady: true,
    createdMs: 0,
    imageError: null,
    creationError: null,
    dataLoss: null,
    running: true,
    vote: 'confirmed',
    serving: true,
    reason: null,
    canElect: true,
    isLeader: false,
    isVoter: true,
    voters: null,
    voterList: null,
    problem: null,
    status: null,
    statusGap: null,
    accessProblem: null,
    awaitsVote: false,
    electionPort: 'unknown',
    standalone: null,
    usesUnknownPorts: false,
    symptoms: [],
    missingEvidence: null,
    confirmation: 'own',
    isAbsenceConfirmed: fields.vote === 'none',
    hasOtherPeerPorts: false,
    hasBadStatus: false,
    ...fields,
  };
}

/** Runs a rollout against a fake cluster with a fake clock. */
async function simulate(scenario: Scenario) {
  let nowMs = 0;
  let restarts = 0;
  let record: RolloutRecord | null = scenario.set?.record ?? null;
  const evictions: { ordinal: number; atMs: number; pods: readonly RolloutPod[] }[] = [];
  const observePod = (fields: PodFields, ordinal: number): RolloutPod => {
    const eviction = evictions.find((each) => each.ordinal === ordinal);
    if (eviction === undefined)
      return createPod({ ...fields, ...scenario.disturb?.(nowMs)[ordinal] }, ordinal);
    // A terminating server keeps working for a while, and a new pod is ready before it has joined.
    const phases: PodFields[] = [
      { ...fields, lifecycle: 'terminating' },
      { ...CRASHED, lifecycle: 'missing' },
      OUT,
      SYNCING,
    ];
    const phase = phases[Math.floor((nowMs - eviction.atMs) / 4_000)] ?? scenario.replacement;
    return createPod(
      { ...UPDATED, uid: `new-${ordinal}`, createdMs: 1 + eviction.atMs, ...phase },
      ordinal,
    );
  };
  const readState = async (): Promise<RolloutState> => {
    const pods = await Promise.resolve(scenario.pods.map(observePod));
    const voters = pods.map(({ name }) => name);
    return {
      namespace: 'data',
      pods,
      facts: {
        rule: RULE,
        members: pods,
        voterList: { member: 'zk-0', voters, unnamed: 0, weights: null },
        unnamedVotes: 0,
        requirements: {
          needsStatus: true,
          needsOwnStatus: false,
          needsSameData: true,
          needsLogProgress: false,
          dataCheck: 'vote',
          needsRedundancy: false,
          handover: 'never',
          rejoinsWithoutVote: false,
        },
        clientData: 'present',
        testsElectionPorts: false,
        mesh: null,
        isVoterListStated: true,
        data: { kind: 'equal' },
        countedVotes: null,
        unlistedVoters: [],
        unreachablePairs: [],
        ...scenario.facts,
      },
      revision: 'new',
      restartedAt: null,
      budgets: null,
      hasMesh: false,
      hasNewPod: false,
      causes: [],
      rejoinRisks: [],
      discardData: 'move its data',
      advice: { withoutStatus: null, uncheckedData: null },
      isOnDelete: true,
      isUpdatePending: false,
      isManagedByFlux: false,
      isOrdered: true,
      isObserved: true,
      areReadyPodsAvailable: true,
      hasServerStatus: true,
      splitBrain: null,
      untestedSystem: null,
      summary: '',
      summaryParts: { state: [''], headlines: [], caveats: [] },
      fingerprint: '',
      ...scenario.set,
      ...scenario.disturbSet?.(nowMs),
      record,
    };
  };
  const options = {
    name: 'zk',
    restart: false,
    failover: false,
    only: null,
    departing: null,
    skip: [],
    acceptedRisks: [],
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
      checkHandovers: () => assert.fail('the system has no primary'),
      handOver: () => assert.fail('the system has no primary'),
      formatHandover: () => assert.fail('the system has no primary'),
      askSidecar: (pod) => Promise.resolve(scenario.askSidecar?.(nowMs, pod) ?? null),
      isReplaced: () => Promise.resolve(true),
      readAdmissionFacts: () => Promise.resolve(NO_DRY_RUN),
      readPreflightFacts: () =>
        Promise.resolve({
          ...NO_DRY_RUN,
          policy: null,
          policiesReadingCaller: [],
          nodeRoom: new Map(),
          isEvictionDenied: false,
          isPatchDenied: false,
        }),
      completeRestart: () => Promise.resolve(),
      markRestart() {
        restarts += 1;
        return Promise.resolve();
      },
      saveRecord(latest) {
        record = latest;
        return Promise.resolve();
      },
      evict(pod, state, ignoresBudget) {
        const { pods, revision } = state;
        record = { revision, evicting: pod.uid, isRepair: isRepairing(state) };
        if (!ignoresBudget && scenario.rejectEviction?.(nowMs))
          return Promise.resolve({ reason: 'the budget is exceeded', isByBudget: true });
        evictions.push({ ordinal: pods.indexOf(pod), atMs: nowMs, pods });
        return Promise.resolve(null);
      },
    },
  }).catch((thrown: unknown) => thrown);
  if (error !== undefined && !(error instanceof RolloutStoppedError || error instanceof UsageError))
    throw error;
  const code = error === undefined ? 0 : error instanceof UsageError ? 2 : 1;
  return {
    code,
    order: evictions.map(({ ordinal }) => ordinal),
    evictions,
    restarts,
    output,
    record,
    message: error?.message ?? '',
    elapsedMs: nowMs,
  };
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
    { pods: [{ ...UPDATED, ...SYNCING }, LEADER, {}] },
    1,
    [],
  ],
  [
    'members in an unknown state do not count as votes',
    { pods: [UNKNOWN, LEADER, UNKNOWN] },
    1,
    [],
  ],
  [
    'a server that reports a risk in stopping is not evicted',
    { pods: [{ status: { stopRisk: 'no replica' } }, LEADER, {}] },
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
    { pods: HEALTHY, rejectEviction: (nowMs) => nowMs < 60_000 },
    0,
    [0, 2, 1],
  ],
  [
    'an eviction that is always rejected times out',
    { pods: HEALTHY, rejectEviction: () => true },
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
  [
    'a dead member is skipped',
    { pods: [...HEALTHY, {}, CRASHED], options: { skip: ['zk-4'] } },
    0,
    [0, 2, 3, 1],
  ],
  [
    'a skipped member does not count as a vote',
    { pods: [{}, LEADER, CRASHED], options: { skip: ['zk-2'] } },
    1,
    [],
  ],
  [
    'a skipped member that blocks the creation of pods is refused',
    { pods: [CRASHED, LEADER, {}, {}, {}], options: { skip: ['zk-0'] } },
    1,
    [],
  ],
  [
    'a revision that failed to join does not spread when rollout runs again',
    { pods: [{ ...OUT, ...UPDATED, createdMs: 1 }, OUT, OUT] },
    1,
    [],
  ],
  [
    'a member that is out for a moment is not replaced with a crashing revision',
    { pods: [{ ...CRASHED, ...UPDATED, createdMs: 1 }, OUT, LEADER, {}, {}] },
    1,
    [],
  ],
  [
    'a reverted template replaces the broken pod, even without a quorum',
    {
      pods: [
        { ...OUT, createdMs: 1 },
        { ...OUT, ...UPDATED },
        { ...OUT, ...UPDATED },
      ],
      disturb: (nowMs) =>
        nowMs > 50_000 ? [{}, createPod(UPDATED, 1), createPod(UPDATED, 2)] : [],
    },
    0,
    [0],
  ],
  [
    'a repair stops once the replaced pods are a majority that does not join',
    { pods: [OUT, OUT, OUT], replacement: OUT },
    1,
    [0, 1],
  ],
  [
    'an interrupted repair continues',
    {
      pods: [{ ...OUT, ...UPDATED, createdMs: 1 }, OUT, OUT],
      replacement: OUT,
      set: { record: { revision: 'new', evicting: 'gone', isRepair: true } },
    },
    1,
    [1],
  ],
  [
    'a member that cannot elect is replaced first',
    { pods: [{}, LEADER, { canElect: false }] },
    0,
    [2, 0, 1],
  ],
  [
    'without a majority rule, all members are replaced while the others work',
    { pods: [{}, {}], facts: { rule: { kind: 'none' } } },
    0,
    [0, 1],
  ],
  [
    'without a majority rule, one unknown member blocks the others',
    { pods: [{}, {}, {}, UNKNOWN, UNKNOWN], facts: { rule: { kind: 'none' } } },
    1,
    [],
  ],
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

const SPLIT_BRAIN = {
  code: 'split-brain-risk',
  severity: 'critical',
  certainty: 'confirmed',
  follows: false,
  members: [],
  evidence: [],
  headline: '',
  summary: '',
  cause: '',
  steps: [],
} as const;
const NO_ELECTION = { canElect: false };
const ZERO_BUDGET = { pods: THREE.voters, name: 'zk', limit: 'maxUnavailable: 0', evictable: 0 };
const WITH_OUTSIDERS = { member: 'zk-0', voters: ['zk-0', 'zk-1'], unnamed: 3, weights: null };

const REFUSALS: readonly (readonly [RolloutOptions['acceptedRisks'][number], Scenario])[] = [
  ['too-few-voters', { pods: [{}, LEADER] }],
  ['too-few-voters', { pods: [LEADER] }],
  ['quorum-at-risk', { pods: [NO_ELECTION, LEADER, NO_ELECTION] }],
  ['split-brain-risk', { pods: HEALTHY, set: { splitBrain: SPLIT_BRAIN } }],
  [
    'unseen-voters',
    { pods: [...HEALTHY, {}], facts: { voterList: { ...WITH_OUTSIDERS, ...FOUR, unnamed: 1 } } },
  ],
  ['data-diverged', { pods: HEALTHY, facts: { data: { kind: 'diverged', minority: [] } } }],
  [
    'unseen-voters',
    {
      pods: [{}, LEADER],
      facts: {
        voterList: { ...WITH_OUTSIDERS, unnamed: 1 },
        countedVotes: 3,
        unnamedVotes: 1,
      },
    },
  ],
  ['unseen-voters', { pods: [{}, {}], facts: { voterList: WITH_OUTSIDERS } }],
  ['ran-standalone', { pods: [{ ...OUT, standalone: 'confirmed' }, LEADER, {}] }],
  ['ran-standalone', { pods: [{ ...OUT, standalone: 'suspected' }, LEADER, {}] }],
  ['budget-blocks-eviction', { pods: HEALTHY, set: { budgets: [ZERO_BUDGET] } }],
];

for (const [risk, scenario] of REFUSALS) {
  test(`${risk} is refused at once in a set of ${scenario.pods.length}, unless it is accepted`, async () => {
    const refused = await simulate(scenario);
    assert.deepEqual([refused.code, refused.order, refused.elapsedMs], [1, [], 0]);
    assert.ok(refused.message.includes(`--accept-risk=${risk}`), refused.message);
    const other = await simulate({ ...scenario, options: { acceptedRisks: ['unknown-ports'] } });
    assert.deepEqual(other.order, []);
    const accepted = await simulate({ ...scenario, options: { acceptedRisks: [risk] } });
    assert.deepEqual([accepted.code, accepted.order.length], [0, scenario.pods.length]);
  });
}

const RESIZED = { pods: [...HEALTHY, UPDATED], set: { hasNewPod: true } };

test('a rollout that starts right after a resize waits for the election port of the new voter', async () => {
  const { code, order, evictions } = await simulate({
    ...RESIZED,
    disturb: (nowMs) => (nowMs < 20_000 ? [{}, {}, {}, NO_ELECTION] : []),
  });
  assert.deepEqual([code, order.length], [0, 3]);
  assert.ok(evictions.every(({ atMs }) => atMs >= 20_000));
});

test('a new voter whose election port stays closed is refused before anything changes', async () => {
  const { code, order, elapsedMs, message } = await simulate({
    ...RESIZED,
    disturb: () => [{}, {}, {}, NO_ELECTION],
  });
  assert.deepEqual([code, order, elapsedMs], [1, [], 30_000]);
  assert.match(message, /--accept-risk=quorum-at-risk/);
});

test("a refusal during a resize quotes the new voter's fault instead of the differing lists", async () => {
  const cause = { ...SPLIT_BRAIN, members: ['zk-3'] };
  const lists = {
    ...cause,
    code: 'voter-lists-differ',
    steps: [{ action: 'restart', text: 'Run rollout.' }],
  } as const;
  const own = {
    ...cause,
    code: 'hung',
    steps: [{ action: 'check', text: 'Take a thread dump.' }],
  } as const;
  const pods = [...HEALTHY, { ...UPDATED, ...NO_ELECTION }];
  assert.match((await simulate({ pods, set: { causes: [lists, own] } })).message, /thread dump/);
  assert.match((await simulate({ pods, set: { causes: [lists] } })).message, /Run diagnose/);
});

test('a new pod does not delay a refusal that cannot end by itself', async () => {
  const set = { ...RESIZED.set, splitBrain: SPLIT_BRAIN };
  const { code, elapsedMs } = await simulate({ ...RESIZED, set });
  assert.deepEqual([code, elapsedMs], [1, 0]);
});

test('a standalone member leaves the client Service first, which is restored before the next rollout', async () => {
  const { message } = await simulate({ pods: [{ ...OUT, standalone: 'confirmed' }, LEADER, {}] });
  assert.match(
    message,
    /out of the client Service.*kubectl delete pod.*restore the client Service.*rollout again/,
  );
});

test('an image that cannot be pulled is refused after one pod', async () => {
  const replacement = { ...CRASHED, imageError: 'ImagePullBackOff' };
  const { order, message } = await simulate({ pods: HEALTHY, replacement });
  assert.deepEqual(order, [0]);
  assert.match(message, /image-pull-failed/);
});

test('a budget that blocks a repair is bypassed only on request', async () => {
  const scenario = { pods: [CRASHED, CRASHED, CRASHED], rejectEviction: () => true };
  const refused = await simulate(scenario);
  assert.deepEqual(refused.order, []);
  assert.match(refused.message, /budget-blocks-repair/);
  const accepted = await simulate({
    ...scenario,
    options: { acceptedRisks: ['budget-blocks-repair'] },
  });
  assert.deepEqual([accepted.code, accepted.order], [0, [0, 1, 2]]);
});

test("another rollout's announced eviction delays this one, and the record is removed at the end", async () => {
  const record = { revision: 'new', evicting: 'old-2', isRepair: false };
  const result = await simulate({ pods: HEALTHY, set: { record } });
  assert.ok((result.evictions[0]?.atMs ?? 0) >= 30_000);
  assert.deepEqual([result.code, result.record], [0, null]);
});

test('a warning says that no budget covers the pods', async () => {
  for (const budgets of [null, []]) {
    const { output } = await simulate({ pods: HEALTHY, set: { budgets } });
    assert.equal(output.join().includes('PodDisruptionBudget'), budgets !== null);
  }
});

test('a resumed --restart replaces a pod that failed to join again', async () => {
  const waiting = { awaitsRestart: true };
  const { code, order, restarts } = await simulate({
    pods: [{ ...OUT, ...UPDATED, createdMs: 1 }, { ...LEADER, ...waiting }, waiting],
    options: { restart: true },
  });
  assert.deepEqual([code, order, restarts], [0, [0, 2, 1], 0]);
});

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
    ['sts/zk', '--accept-risk=everything'],
  ]) {
    await assert.rejects(readRolloutArguments(args), UsageError);
  }
});

function createCause(code: string, headline: string, severity: 'info' | 'critical') {
  const texts = { summary: '', cause: '', steps: [], evidence: [] };
  return createDiagnosedProblem({ ...texts, code, headline, severity, members: ['zk-1'] });
}

test('slow elections in a mesh stop a rollout before its first eviction, unless the leader stays', async () => {
  const set = { causes: [createCause('slow-elections', '', 'info')] };
  const refused = await simulate({ pods: HEALTHY, set });
  assert.deepEqual([refused.code, refused.evictions], [1, []]);
  const accepted = await simulate({
    pods: HEALTHY,
    set,
    options: { acceptedRisks: ['slow-elections'] },
  });
  assert.deepEqual(accepted.evictions, (await simulate({ pods: HEALTHY })).evictions);
  assert.equal((await simulate({ pods: [{}, { ...LEADER, ...UPDATED }, {}], set })).code, 0);
  assert.equal((await simulate({ pods: [OUT, OUT, OUT], set, options: { dryRun: true } })).code, 0);
});

test('a finished rollout waits a limited time for a sidecar that reports a broken member', async () => {
  const headline = 'the sidecar of zk-1 reports its member as broken';
  const broken = {
    causes: [createCause('reported-broken', headline, 'critical')],
    summary: `3 of 3 voters in quorum; ${headline}`,
    summaryParts: { state: ['3 of 3 voters in quorum'], headlines: [headline], caveats: [] },
  };
  const { elapsedMs } = await simulate({ pods: HEALTHY });
  const late = await simulate({
    pods: HEALTHY,
    disturbSet: (nowMs) => (nowMs < elapsedMs + 6_000 ? broken : {}),
  });
  assert.deepEqual([late.code, late.elapsedMs], [0, elapsedMs + 6_000]);
  assert.doesNotMatch(late.output.at(-1) ?? '', /broken/);
  for (const timeoutMs of [120_000, 20_000]) {
    const never = await simulate({ pods: HEALTHY, set: broken, options: { timeoutMs } });
    assert.deepEqual([never.code, never.record], [0, null]);
    assert.ok(never.elapsedMs <= elapsedMs + 30_000);
    assert.match(never.output.at(-2) ?? '', /complete: 3 of 3 voters in quorum$/);
    assert.match(never.output.at(-1) ?? '', /Warning: .* as broken/);
  }
});

test('a working member waits for all others, even if a vote is spare', async () => {
  const five = [...HEALTHY, {}, {}];
  const unknown = await simulate({ pods: [...HEALTHY, UNKNOWN, UNKNOWN, {}, {}] });
  assert.deepEqual([unknown.code, unknown.order], [1, []]);
  const partitioned = await simulate({
    pods: five,
    facts: { unreachablePairs: [['zk-3', 'zk-4']] },
  });
  assert.deepEqual([partitioned.code, partitioned.order], [1, []]);
});

test('without a quorum, a member is replaced only if it has itself shown that it is out', async () => {
  const silent = { ...OUT, isAbsenceConfirmed: false };
  assert.deepEqual((await simulate({ pods: [silent, silent, silent] })).order, []);
});

test('the wait for a repair starts again if any member changes or a reading fails', async () => {
  const measureFirstEviction = async (disturb: (nowMs: number) => readonly PodFields[]) =>
    (await simulate({ pods: [OUT, OUT, OUT], disturb })).evictions[0]?.atMs ?? 0;
  const undisturbedMs = await measureFirstEviction(() => []);
  assert.ok(undisturbedMs >= 30_000 && undisturbedMs < 40_000, `${undisturbedMs}`);
  for (const change of [{ symptoms: ['zk-0'] }, { canElect: null }, { uid: 'other' }])
    assert.ok(
      (await measureFirstEviction((nowMs) => (nowMs > 20_000 ? [{}, {}, change] : []))) > 50_000,
    );
  const failOnce = (nowMs: number): PodFields[] => {
    if (nowMs === 20_000) throw new UsageError('connection refused');
    return [];
  };
  assert.ok((await measureFirstEviction(failOnce)) > 50_000);
});

function answerWith(
  outcomes: Readonly<Record<string, CheckOutcome>>,
  changes: Partial<SidecarAnswer> = {},
) {
  const checks = Object.entries(outcomes).map(([name, outcome]) => ({ name, ...outcome }));
  return { checks, hasAnswered: true, arePeersAlike: true, hasCredentials: false, ...changes };
}

const CONSENT = answerWith({ election: passCheck('') });
const CLOSED_PORT = failCheck('the election port of zk-2 does not respond', 'quorum-at-risk');

test("a sidecar's objection delays an eviction, unless the risk is accepted", async () => {
  const held = answerWith({ election: CLOSED_PORT });
  const late = await simulate({
    pods: HEALTHY,
    askSidecar: (nowMs) => (nowMs < 60_000 ? held : CONSENT),
  });
  assert.deepEqual([late.code, (late.evictions[0]?.atMs ?? 0) >= 60_000], [0, true]);
  const never = await simulate({ pods: HEALTHY, askSidecar: () => held });
  assert.deepEqual([never.code, never.order], [1, []]);
  assert.match(never.message, /election port of zk-2.*--accept-risk=quorum-at-risk/);
  for (const risk of ['sidecar-objects', 'quorum-at-risk'] as const) {
    const options = { acceptedRisks: [risk] };
    assert.equal((await simulate({ pods: HEALTHY, askSidecar: () => held, options })).code, 0);
  }
});

test('a sidecar cannot veto a repair', async () => {
  const askSidecar = () => answerWith({ quorum: failCheck('no') });
  assert.deepEqual((await simulate({ pods: [OUT, LEADER, {}], askSidecar })).order, [0]);
});

test("an accepted risk silences only the sidecar's check for that risk", async () => {
  const scenario = { pods: [{}, LEADER], options: { acceptedRisks: ['too-few-voters'] } } as const;
  const quorum = failCheck('an ensemble of 2', 'too-few-voters');
  const run = (answer: SidecarAnswer) => simulate({ ...scenario, askSidecar: () => answer });
  assert.equal((await run(answerWith({ quorum }))).code, 0);
  assert.deepEqual((await run(answerWith({ quorum, election: CLOSED_PORT }))).order, []);
  assert.deepEqual((await run(answerWith({ sidecar: failCheck('it is exiting') }))).order, []);
});

test('the sidecar watches the voters of other StatefulSets before every eviction', async () => {
  const unseen = leaveCheckUnknown('pending', 'no sidecar', 'unseen-voters');
  const { order } = await simulate({
    pods: [{}, {}],
    facts: { voterList: WITH_OUTSIDERS },
    options: { acceptedRisks: ['unseen-voters'] },
    askSidecar: (nowMs) =>
      answerWith({ quorum: nowMs < 10_000 ? unseen : failCheck('b-0 is out') }),
  });
  assert.deepEqual(order, [0]);
});

test("while the sidecars differ, only the checks that need no peer's report can veto", async () => {
  const run = (outcomes: Readonly<Record<string, CheckOutcome>>) =>
    simulate({ pods: HEALTHY, askSidecar: () => answerWith(outcomes, { arePeersAlike: false }) });
  assert.equal((await run({ quorum: failCheck('zk-0 is silent') })).code, 0);
  assert.deepEqual((await run({ election: CLOSED_PORT })).order, []);
});

test('a sidecar that cannot read its server is no obstacle if rollout can read it', async () => {
  const unread = leaveCheckUnknown('pending', 'denied', 'status-unreadable');
  const blind = HEALTHY.map((pod) => ({ ...pod, confirmation: 'not-asked' }) as const);
  for (const [pods, hasCredentials, code] of [
    [HEALTHY, true, 0],
    [blind, false, 1],
    [blind, true, 1],
  ] as const) {
    const answer = answerWith({ 'confirmed-votes': unread }, { hasCredentials });
    assert.equal((await simulate({ pods, askSidecar: () => answer })).code, code);
  }
});

test('a rollout with nothing to replace says so if no pod has the sidecar', async () => {
  const run = (sidecar: RolloutPod['sidecar']) =>
    simulate({ pods: HEALTHY.map((pod) => ({ ...pod, isOutdated: false, sidecar })) });
  assert.match((await run(null)).output.join('\n'), /No pod has the quorum-probe sidecar/);
  assert.doesNotMatch(
    (await run({ image: 'quorum-probe', settings: '' })).output.join('\n'),
    /No pod has/,
  );
  assert.doesNotMatch((await simulate({ pods: HEALTHY })).output.join('\n'), /No pod has/);
});

test('a sidecar that should answer but does not is an objection', async () => {
  const silent = answerWith({ sidecar: leaveCheckUnknown('pending', 'timeout') });
  assert.deepEqual((await simulate({ pods: HEALTHY, askSidecar: () => silent })).order, []);
});

test('a sidecar that this command can never ask causes one warning and no delay', async () => {
  const locked = answerWith({ sidecar: leaveCheckUnknown('not-covered', 'it is locked') });
  const { code, output, elapsedMs } = await simulate({
    pods: HEALTHY,
    askSidecar: (_, { name }) => (name === 'zk-2' ? locked : CONSENT),
  });
  assert.deepEqual([code, elapsedMs], [0, (await simulate({ pods: HEALTHY })).elapsedMs]);
  assert.deepEqual(
    output
      .filter((line) => line.includes('] Not checked'))
      .map((line) => /it is locked/.test(line)),
    [true],
  );
});

test('only the member with different data may be replaced while the data is diverged', async () => {
  const facts = { data: { kind: 'diverged', minority: ['zk-2'] } } as const;
  const run = (only: string) => simulate({ pods: HEALTHY, facts, options: { only: [only] } });
  assert.deepEqual((await run('zk-2')).order, [2]);
  assert.match((await run('zk-0')).message, /data-diverged/);
});

test('a repair waits if the failed server sees a risk in its stop', async () => {
  const { order } = await simulate({
    pods: [{ ...OUT, status: { stopRisk: 'it has the last copy' } }, LEADER, {}],
  });
  assert.deepEqual(order, []);
});

test('a restart does not take a voter that a ConfigMap has added for a departing one', async () => {
  const added = { ...UPDATED, createdMs: 1, voters: [...THREE.voters, 'zk-3'] };
  const pods = [...CURRENT.map((pod) => ({ ...pod, ...THREE })), added];
  const { code, message } = await simulate({ pods, options: { restart: true, dryRun: true } });
  assert.equal(code, 0, message);
});

test('a server that has not opened its ports yet ends a running rollout only if that lasts', async () => {
  for (const [untilMs, expected] of [
    [20_000, 0],
    [90_000, 1],
  ] as const) {
    const unconfirmed = [{}, UNKNOWN, { ...SYNCING, usesUnknownPorts: true }];
    const { code, message } = await simulate({
      pods: HEALTHY,
      replacement: expected === 0 ? {} : SYNCING,
      disturb: (nowMs) => (nowMs > 4_000 && nowMs < untilMs ? unconfirmed : []),
    });
    assert.deepEqual([code, /unknown-ports/.test(message)], [expected, expected === 1]);
  }
});

test('only a wait that lasts offers --accept-risk', async () => {
  const held = answerWith({ quorum: failCheck('zk-2 has just rejoined') });
  for (const [untilMs, isOffered] of [
    [20_000, false],
    [200_000, true],
  ] as const) {
    const { code, output } = await simulate({
      pods: HEALTHY,
      options: { timeoutMs: 600_000 },
      askSidecar: (nowMs) => (nowMs < untilMs ? held : CONSENT),
    });
    assert.match(output.join('\n'), /Waiting: .*zk-2 has just rejoined$/m);
    assert.deepEqual([code, output.join().includes('--accept-risk')], [0, isOffered]);
  }
});

test("a dry run reports a sidecar's objection, and an obstacle of a later pod", async () => {
  const options = { dryRun: true };
  const held = await simulate({
    pods: HEALTHY,
    options,
    askSidecar: () => answerWith({ election: CLOSED_PORT }),
  });
  assert.match(held.output.join('\n'), /cannot proceed yet: .*election port of zk-2/);
  const later = await simulate({
    pods: [CRASHED, LEADER, {}],
    options,
    set: { budgets: [ZERO_BUDGET] },
  });
  assert.match(later.output.join('\n'), /later pod.*allows no eviction/);
});

test('open ports do not prove a revision of servers without permanent connections', async () => {
  const facts = { rule: { kind: 'none' } } as const;
  const unread = { confirmation: 'not-asked' } as const;
  const blind = { facts, pods: [unread, unread, unread], replacement: unread };
  for (const [scenario, order] of [
    [blind, []],
    [{ ...blind, pods: [{ ...unread, ...UPDATED }] }, []],
    [{ ...blind, pods: [CRASHED] }, [0]],
    [{ ...blind, pods: [{}, {}, {}] }, [0]],
  ] as const) {
    const result = await simulate(scenario);
    assert.deepEqual([result.code, result.order], [1, order]);
    assert.match(result.message, /^refusing to replace pods: status-unreadable/);
  }
  assert.equal(
    (await simulate({ ...blind, options: { acceptedRisks: ['status-unreadable'] } })).code,
    0,
  );
  assert.equal((await simulate({ facts, pods: [{}, {}, {}] })).code, 0);
});

test('a NetworkPolicy does not end the rollout while the member that has joined under it is being replaced', async () => {
  const cause = createDiagnosedProblem({
    code: 'policy-blocks-tunnel',
    members: [],
    headline: '',
    summary: '',
    cause: '',
    steps: [],
    evidence: [],
  });
  const isCertainDuring = (fromMs: number, toMs: number) =>
    simulate({
      pods: HEALTHY,
      disturbSet: (nowMs) => ({
        rejoinRisks: [
          {
            cause,
            mayBeRepaired: true,
            risk: 'policy-blocks-tunnel',
            isCertain: fromMs <= nowMs && nowMs < toMs,
          },
        ],
      }),
    });
  assert.equal((await isCertainDuring(6_000, 16_000)).code, 0);
  const { order, message } = await isCertainDuring(6_000, Number.POSITIVE_INFINITY);
  assert.deepEqual(order, [0]);
  assert.match(message, /--accept-risk=policy-blocks-tunnel/);
});
