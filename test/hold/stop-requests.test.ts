import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import type { PortState } from '../../src/agent/evidence/port-test.ts';
import { createElectionPortCheck } from '../../src/agent/loop/peers/election-check.ts';
import { toMemberReport } from '../../src/agent/quorum/ensemble/view.ts';
import {
  type EnvoyPortConfig,
  type EnvoyResponse,
  NO_QUERY_RESULTS,
  type PeerResponse,
  type QueryResults,
} from '../../src/common/model/evidence.ts';
import type { Report } from '../../src/common/model/report.ts';
import { type StopAnswer, toCheckResult } from '../../src/common/model/stop-checks.ts';
import { createPreStopCoordinator } from '../../src/hold/stop-requests.ts';
import { zookeeper } from '../../src/systems/zookeeper/profile.ts';
import { createLeaderReport } from '../agent/http/sample-report.ts';
import { describeProxy } from '../agent/loop/sample-proxy.ts';

const OTHERS = ['zk-0', 'zk-2'];

/** Returns the report fields of a member that is connected with the two others. */
function describeMember(self: string): Partial<Report> {
  const others = ['zk-1', ...OTHERS].filter((name) => name !== self);
  return {
    member: { name: self, addresses: [] },
    quorum: { size: 3, majority: 2, votes: 3, margin: 1 },
    peers: others.map((name) => ({
      name,
      addresses: [],
      status: 'linked',
      reach: 'answered',
      vitals: null,
    })),
    links: others.map((peer) => ({
      role: 'quorum',
      port: 2888,
      direction: 'inbound',
      peer,
      state: 'up',
      unackedBytes: 0,
      stalledMs: null,
      vitals: null,
    })),
  };
}

/** Creates one of three members. The test controls its clock and the responses of its peers. */
function createMember(
  own: Partial<Report> = {},
  probePort?: (address: string) => Promise<PortState>,
  { isStarting = false, readEnvoy = (): EnvoyResponse | null => null } = {},
) {
  let nowMs = 0;
  let report: Report = createLeaderReport({
    ...describeMember('zk-1'),
    ...own,
  });
  let queryResults: QueryResults = NO_QUERY_RESULTS;
  let work: (() => void) | null = null;
  const listeners = new Set<(report: Report) => void>();
  const states: string[] = [];
  const requests = createPreStopCoordinator({
    report: () => report,
    onReport: (listener) => listeners.add(listener),
    getQueryResults: () => queryResults,
    profile: zookeeper,
    hasMembersFile: false,
    listOpenPorts: () => [],
    queries: {
      server: true,
      get peers() {
        return queryResults.peers !== null;
      },
    },
    electionCheck: probePort
      ? createElectionPortCheck({
          clock: () => nowMs,
          report: () => report,
          getQueryResults: () => queryResults,
          probePort,
          listOtherMembers: () =>
            OTHERS.map((name) => ({ name, voter: true, addresses: [`address of ${name}`] })),
        })
      : null,
    async refreshEnvoy() {
      const answer = readEnvoy();
      queryResults = { ...queryResults, envoy: answer && { answer, atMs: nowMs } };
    },
    observers: () => new Set(),
    publish(stopping) {
      report = { ...report, stopping };
      states.push(stopping?.state ?? 'none');
    },
    clock: () => nowMs,
    wallClock: () => new Date(nowMs),
    every(_ms, one) {
      work = one;
      return () => {
        work = null;
      };
    },
  });
  if (!isStarting) {
    for (const listener of listeners) listener(report);
    nowMs += 5_000;
  }
  return {
    requests,
    states,
    report: () => report,
    isPolling: () => work !== null,
    pass(ms: number) {
      nowMs += ms;
      work?.();
    },
    /** Completes a round of peer requests. A peer that is not listed does not respond. */
    completePeerPoll(
      answers: Readonly<Record<string, Partial<Report>>>,
      kind: 'timeout' | 'refused' = 'timeout',
    ) {
      nowMs += 1_000;
      const timeout: PeerResponse = { kind, reason: 'silent' };
      const all = OTHERS.map((name): readonly [string, PeerResponse] => {
        const changes = answers[name];
        if (changes === undefined) return [name, timeout];
        const other = createLeaderReport({ ...describeMember(name), ...changes });
        return [name, { kind: 'answered', rttMs: 1, report: toMemberReport(other) }];
      });
      const history = new Map(
        all.map(([name, { kind }]) => [
          name,
          { lastAnswerMs: 0, timeouts: kind === 'timeout' ? 1 : 0, silentSinceMs: null },
        ]),
      );
      const answer = { answers: new Map(all), history, reportTimings: new Map() };
      queryResults = { ...queryResults, peers: { answer, atMs: nowMs } };
      work?.();
    },
    updateReport(changes: Partial<Report>) {
      report = { ...report, ...changes };
      for (const listener of listeners) listener(report);
    },
  };
}

const LEARNER = {
  role: 'learner',
  quorum: { size: 3, majority: 2, votes: null, margin: null },
} as const;

function createResponseRecorder() {
  const answers: StopAnswer[] = [];
  return { answers, recordResponse: (answer: StopAnswer) => void answers.push(answer) };
}

test('a stop waits for two rounds of peer requests, and is then allowed and reported', () => {
  const { requests, completePeerPoll, states, report } = createMember(LEARNER);
  const { answers, recordResponse } = createResponseRecorder();
  completePeerPoll({ 'zk-0': LEARNER, 'zk-2': {} });
  requests.hold(60_000, recordResponse);
  assert.equal(report().stopping?.state, 'held');
  completePeerPoll({ 'zk-0': LEARNER, 'zk-2': {} });
  completePeerPoll({ 'zk-0': LEARNER, 'zk-2': {} });
  assert.equal(answers.length, 0);
  completePeerPoll({ 'zk-0': LEARNER, 'zk-2': {} });
  assert.deepEqual(
    answers.map(({ kind }) => kind),
    ['allowed'],
  );
  assert.deepEqual(states, ['held', 'going']);
});

test('a shutdown is delayed until an unresponsive member responds again', () => {
  const { requests, completePeerPoll } = createMember(LEARNER);
  const { answers, recordResponse } = createResponseRecorder();
  completePeerPoll({ 'zk-2': {} });
  requests.hold(60_000, recordResponse);
  for (let count = 0; count < 8; count += 1) completePeerPoll({ 'zk-2': {} });
  assert.equal(answers.length, 0);
  completePeerPoll({ 'zk-0': LEARNER, 'zk-2': {} });
  assert.equal(answers[0]?.kind, 'allowed');
});

test('a waiting request times out and reports why the shutdown was unsafe', () => {
  const { requests, completePeerPoll, pass, report } = createMember(LEARNER);
  const { answers, recordResponse } = createResponseRecorder();
  completePeerPoll({ 'zk-2': {} });
  requests.hold(5_000, recordResponse);
  for (let count = 0; count < 4; count += 1) completePeerPoll({ 'zk-2': {} });
  pass(1_000);
  assert.deepEqual(
    answers.map(({ checks: _, ...answer }) => answer),
    [
      {
        kind: 'timed-out',
        reason:
          'the server could not be stopped safely within 5 s: 1 working voter would remain, and a majority needs 2; not confirmed: zk-0 (it has not shown that it works)',
        release: null,
      },
    ],
  );
  // The kubelet stops the server anyway, so the peers must be told.
  assert.equal(report().stopping?.state, 'going');
});

test('a request whose client disconnects leaves no state behind', () => {
  const { requests, completePeerPoll, report, isPolling } = createMember(LEARNER);
  completePeerPoll({ 'zk-2': {} });
  const end = requests.hold(60_000, () => assert.fail('a cancelled request got a response'));
  end();
  assert.equal(report().stopping, null);
  assert.equal(isPolling(), false);
});

test('a second request keeps the stop active when the first is cancelled', () => {
  const { requests, completePeerPoll, report } = createMember(LEARNER);
  const { answers, recordResponse } = createResponseRecorder();
  completePeerPoll({ 'zk-2': {} });
  const end = requests.hold(60_000, () => assert.fail('a cancelled request got a response'));
  requests.hold(60_000, recordResponse);
  end();
  assert.equal(report().stopping?.state, 'held');
  for (let count = 0; count < 3; count += 1) completePeerPoll({ 'zk-0': {}, 'zk-2': {} });
  assert.equal(answers[0]?.kind, 'allowed');
});

test('the shutdown announcement is cleared if the server rejoins in the same pod', () => {
  const { requests, updateReport, report, isPolling } = createMember();
  const { answers, recordResponse } = createResponseRecorder();
  requests.hold(60_000, recordResponse);
  assert.equal(answers[0]?.kind, 'allowed');
  updateReport({ inQuorum: true });
  assert.equal(report().stopping?.state, 'going');
  updateReport({ inQuorum: false });
  updateReport({ inQuorum: true });
  assert.equal(report().stopping, null);
  assert.equal(isPolling(), false);
});

test('the shutdown announcement expires if the server keeps running', () => {
  const { requests, pass, report } = createMember();
  requests.hold(60_000, () => {});
  pass(29_000);
  assert.equal(report().stopping?.state, 'going');
  pass(1_000);
  assert.equal(report().stopping, null);
});

test('a repeated request is decided again', () => {
  const { requests, updateReport, pass, report } = createMember();
  const { answers, recordResponse } = createResponseRecorder();
  requests.hold(60_000, recordResponse);
  const { peers, links } = report();
  updateReport({
    quorum: { size: 3, majority: 2, votes: 2, margin: 0 },
    peers: peers.map((peer, at) => (at === 0 ? { ...peer, status: 'missing' } : peer)),
    links: links.slice(1),
  });
  requests.hold(60_000, recordResponse);
  pass(1_000);
  assert.equal(answers.length, 1);
  assert.equal(report().stopping?.state, 'going');
});

test('a request without a wait is not announced to the peers', async () => {
  const { requests, states } = createMember();
  assert.equal((await requests.decide()).kind, 'allowed');
  assert.deepEqual(states, []);
});

test('the sidecar responds to all pending requests when it shuts down', () => {
  const { requests, completePeerPoll, report } = createMember(LEARNER);
  const { answers, recordResponse } = createResponseRecorder();
  completePeerPoll({ 'zk-2': {} });
  requests.hold(60_000, recordResponse);
  requests.stop();
  assert.equal(answers[0]?.kind, 'given-up');
  // The server stops too, so the report must keep announcing the stop.
  assert.equal(report().stopping?.state, 'going');
});

const STOPPING = {
  stopping: { since: '2026-01-01T00:00:00.000Z', state: 'going', reason: '' },
} as const;

test('a peer that shuts down first counts as unavailable until it reports that it has rejoined', () => {
  const { requests, completePeerPoll } = createMember(LEARNER);
  const { answers, recordResponse } = createResponseRecorder();
  const first = { ...LEARNER, ...STOPPING };
  completePeerPoll({ 'zk-0': first, 'zk-2': {} });
  requests.hold(60_000, recordResponse);
  for (let count = 0; count < 4; count += 1) completePeerPoll({ 'zk-0': first, 'zk-2': {} });
  assert.equal(answers.length, 0);
  // The leader still counts the peer's vote, and no request to the peer's sidecar has timed out.
  for (let count = 0; count < 4; count += 1) completePeerPoll({ 'zk-2': {} }, 'refused');
  assert.equal(answers.length, 0);
  completePeerPoll({ 'zk-0': { ...LEARNER, role: 'looking', inQuorum: false }, 'zk-2': {} });
  assert.equal(answers.length, 0);
  completePeerPoll({ 'zk-0': LEARNER, 'zk-2': {} });
  assert.equal(answers[0]?.kind, 'allowed');
});

test('a member stays held if all others are stopping, because their pods may return', () => {
  const { requests, completePeerPoll } = createMember(LEARNER);
  const { answers, recordResponse } = createResponseRecorder();
  completePeerPoll({ 'zk-0': { ...LEARNER, ...STOPPING }, 'zk-2': {} });
  requests.hold(60_000, recordResponse);
  for (let count = 0; count < 3; count += 1)
    completePeerPoll({ 'zk-2': { stopping: { ...STOPPING.stopping, state: 'held' } } }, 'refused');
  assert.deepEqual(answers, []);
});

test('a shutdown is delayed until a voter that rejoined has been healthy for five seconds', async () => {
  const { requests, updateReport, report, pass } = createMember();
  for (const state of ['out', 'working'] as const) {
    pass(10_000);
    updateReport({ ensemble: { ...report().ensemble, voters: [{ name: 'zk-0', state }] } });
  }
  pass(4_000);
  assert.equal((await requests.decide()).kind, 'held');
  pass(1_000);
  assert.equal((await requests.decide()).kind, 'allowed');
});

for (const [member, state] of [
  [{}, 'silent'],
  [{}, 'refused'],
  [LEARNER, 'refused'],
] as const) {
  test(`a ${'role' in member ? 'follower' : 'leader'} is held while a needed voter's election port is ${state}`, async () => {
    const probePort = mock.fn(
      async (address: string): Promise<PortState> =>
        address === 'address of zk-2' ? state : 'open',
    );
    const { requests, completePeerPoll, pass } = createMember(member, probePort);
    completePeerPoll({ 'zk-0': {}, 'zk-2': {} });
    const { kind, reason } = await requests.decide();
    assert.equal(kind, 'held');
    assert.match(reason, /election port of zk-2/);
    await requests.decide();
    assert.equal(probePort.mock.callCount(), 2, 'a repeated request opens no new connection');
    probePort.mock.mockImplementation(async () => 'open');
    pass(3_000);
    assert.equal((await requests.decide()).kind, 'allowed');
  });
}

test('a dry run tests the election ports although a peer has lost its sidecar', async () => {
  const { requests, completePeerPoll } = createMember(LEARNER, async () => 'open');
  completePeerPoll({ 'zk-2': {} });
  const { checks } = await requests.decide();
  const getResult = (name: string) =>
    checks.filter((check) => check.name === name).map(toCheckResult)[0];
  assert.deepEqual([getResult('quorum'), getResult('election')], ['failed', 'passed']);
});

test('a waiting leader stops only after the election ports have been checked', async () => {
  const { requests, completePeerPoll, pass } = createMember({}, async () => 'open');
  const responses: string[] = [];
  completePeerPoll({ 'zk-0': {}, 'zk-2': {} });
  requests.hold(60_000, ({ kind }) => responses.push(kind));
  for (let count = 0; count < 3; count += 1) completePeerPoll({ 'zk-0': {}, 'zk-2': {} });
  assert.deepEqual(responses, []);
  await new Promise(setImmediate);
  pass(200);
  assert.deepEqual(responses, ['allowed']);
});

test('a sidecar that has just started holds every stop', async () => {
  const { requests, updateReport, report, pass } = createMember({}, undefined, {
    isStarting: true,
  });
  const { scan } = report();
  updateReport({ scan: { ...scan, at: null } });
  pass(10_000);
  assert.equal((await requests.decide()).kind, 'held');
  updateReport({ scan });
  assert.equal((await requests.decide()).kind, 'held');
  pass(5_000);
  assert.equal((await requests.decide()).kind, 'allowed');
});

test('outdated results of the peer requests approve no stop', async () => {
  const { requests, completePeerPoll, pass } = createMember(LEARNER);
  completePeerPoll({ 'zk-0': LEARNER, 'zk-2': {} });
  assert.equal((await requests.decide()).kind, 'allowed');
  pass(11_000);
  assert.equal((await requests.decide()).kind, 'held');
});

test('a real stop takes its turn again after an earlier request', () => {
  const { requests, completePeerPoll, report } = createMember(LEARNER);
  const { answers, recordResponse } = createResponseRecorder();
  const pollRepeatedly = (first: Partial<Report>) => {
    for (let count = 0; count < 6; count += 1) completePeerPoll({ 'zk-0': first, 'zk-2': {} });
  };
  pollRepeatedly(LEARNER);
  requests.hold(1, () => {});
  pollRepeatedly(LEARNER);
  assert.equal(report().stopping?.state, 'going');
  requests.hold(60_000, recordResponse);
  pollRepeatedly({ ...LEARNER, ...STOPPING });
  assert.deepEqual([answers, report().stopping?.state], [[], 'held']);
});

test('a rejoined voter is not relied on until its sidecar has reported for five seconds', async () => {
  const { requests, updateReport, report, pass, completePeerPoll } = createMember();
  const setState = (state: 'out' | 'working') =>
    updateReport({ ensemble: { ...report().ensemble, voters: [{ name: 'zk-0', state }] } });
  setState('out');
  for (let second = 0; second < 8; second += 1) {
    completePeerPoll({ 'zk-2': {} });
    setState('working');
  }
  completePeerPoll({ 'zk-0': {}, 'zk-2': {} });
  setState('working');
  assert.equal((await requests.decide()).kind, 'held');
  pass(5_000);
  assert.equal((await requests.decide()).kind, 'allowed');
});

interface MeshCase {
  readonly states?: Readonly<Record<string, PortState>>;
  readonly proxy?: EnvoyResponse | null;
  readonly own?: Partial<Report['quorum']['meshPaths']>;
  readonly peer?: Partial<Report['quorum']['meshPaths']>;
}

function reportPaths(changes?: MeshCase['own']): Partial<Report> {
  const meshPaths = { configuration: 'passed', failedPeers: [], ...changes } as const;
  return { quorum: { size: 3, majority: 2, votes: 3, margin: 1, meshPaths } };
}

const UNKNOWN_SETTING: Partial<EnvoyPortConfig> = { isPathComplete: false, pathDigest: 'other' };
const UNVERIFIED = { configuration: 'unknown' } as const;
const ALL_CLOSED = {
  'address of zk-0': 'closed',
  'address of zk-2': 'closed',
  self: 'closed',
} as const;

const MESH_CASES: readonly (readonly [string, MeshCase, string])[] = [
  ['every path works', {}, 'allowed passed'],
  ['a proxy closes a test connection', { states: { 'address of zk-2': 'closed' } }, 'held failed'],
  ['a path drops packets', { states: { 'address of zk-2': 'silent' } }, 'held failed'],
  ['a path between the other members fails', { peer: { failedPeers: ['zk-2'] } }, 'held failed'],
  ['the own proxy has a known fault', { own: { configuration: 'failed' } }, 'held failed'],
  ["a peer's proxy has a known fault", { peer: { configuration: 'failed' } }, 'held failed'],
  ["a peer's proxy is not verified", { peer: UNVERIFIED }, 'allowed unknown'],
  [
    'a peer has a setting for which its own stop would wait',
    { peer: { ...UNVERIFIED, holdsStops: true } },
    'held unknown',
  ],
  ['the proxy is not asked', { proxy: null, own: UNVERIFIED }, 'allowed unknown'],
  [
    'the test covers an unknown setting',
    { proxy: describeProxy(UNKNOWN_SETTING, UNKNOWN_SETTING) },
    'allowed passed',
  ],
  [
    'only the untested port has an unknown setting',
    { proxy: describeProxy(UNKNOWN_SETTING), own: UNVERIFIED },
    'held unknown',
  ],
  [
    'only the untested port has a usual setting',
    { proxy: describeProxy({ pathDigest: 'other' }), own: UNVERIFIED },
    'allowed unknown',
  ],
  [
    'the configuration has changed since the last report',
    { proxy: describeProxy({ pathDigest: 'other' }) },
    'held unknown',
  ],
  [
    'the servers reject the test, and the configuration is complete',
    { states: ALL_CLOSED },
    'allowed passed',
  ],
  [
    'the servers reject the test, and a setting is unknown',
    { states: ALL_CLOSED, proxy: describeProxy(UNKNOWN_SETTING, UNKNOWN_SETTING), own: UNVERIFIED },
    'allowed unknown',
  ],
];

for (const [title, { states, proxy = describeProxy(), own, peer }, expected] of MESH_CASES) {
  test(`the stop and its mesh check are "${expected}" if ${title}`, async () => {
    const { requests, completePeerPoll } = createMember(
      { ...reportPaths(own), member: { name: 'zk-1', addresses: ['self'] } },
      async (address) => states?.[address] ?? 'open',
      { readEnvoy: () => proxy },
    );
    completePeerPoll({ 'zk-0': reportPaths(peer), 'zk-2': reportPaths() });
    const { kind, checks } = await requests.decide();
    assert.equal(
      `${kind} ${checks.filter(({ name }) => name === 'mesh').map(toCheckResult)[0]}`,
      expected,
    );
  });
}

for (const [leaderPort, answer, outcome] of [
  ['failed', 'held', 'failed'],
  ['unknown', 'held', 'pending'],
  ['passed', 'allowed', 'not-covered'],
  [undefined, 'allowed', 'not-covered'],
] as const) {
  test(`in ambient mode, the leader's stop is ${answer} if its followers' test is ${leaderPort ?? 'unsupported'}`, async () => {
    const member = createMember(
      { mesh: { kind: 'istio-ambient', inbound: 'original-source' } },
      async () => 'open',
    );
    const meshPaths = {
      configuration: 'unknown',
      failedPeers: [],
      ...(leaderPort && { leaderPort }),
    } as const;
    const follower = { ...LEARNER, quorum: { ...LEARNER.quorum, meshPaths } };
    member.completePeerPoll({ 'zk-0': follower, 'zk-2': follower });
    const { kind, checks } = await member.requests.decide();
    assert.deepEqual([kind, checks.find(({ name }) => name === 'mesh')?.kind], [answer, outcome]);
  });
}
