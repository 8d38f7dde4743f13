import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswer } from '../../../../src/common/model/names.ts';
import type { Ensemble, EvaluationSettings } from '../../../../src/common/model/settings.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { member, PEERS, POD, row, unanswered } from '../../connections/rows.ts';
import { SERVING, srvr } from '../asked-evidence.ts';
import { type ObservationOverrides, published, unpublished } from '../observation.ts';
import {
  getFinding,
  listByAddress,
  listByName,
  listCodes,
  type ScanSequence,
  startScans,
} from '../scans.ts';
import { OTHER, PEER } from '../zookeeper-rows.ts';

const ALONE = member(POD, 'other');
const LEARNER = [...ALONE, row(`${POD}:40000`, `${PEER}:2888`)];
const LEADER = [
  ...member(POD, 'leader'),
  row(`${POD}:2888`, `${PEER}:1`),
  row(`${POD}:2888`, `${OTHER}:2`),
];

/** Scans once a second from `fromMs` to `toMs` inclusive, and returns the last report. */
function scanEverySecond(
  zk: ScanSequence,
  fromMs: number,
  toMs: number,
  rows: readonly Socket[],
  seen?: ObservationOverrides,
): boolean {
  let ready = false;
  for (let nowMs = fromMs; nowMs <= toMs; nowMs += 1_000) ready = zk.scan(nowMs, rows, seen).ready;
  return ready;
}

test('a member becomes ready after it has been in a quorum for the settling time', () => {
  const zk = startScans();
  zk.scan(0, LEARNER);
  // The member joins the quorum in the second scan, because a connection must be seen twice.
  assert.equal(scanEverySecond(zk, 1_000, 5_000, LEARNER), false);
  assert.equal(zk.scan(6_000, LEARNER).ready, true);
});

test('a member becomes unready immediately, and the settling time restarts', () => {
  const zk = startScans();
  assert.equal(scanEverySecond(zk, 0, 10_000, LEADER), true);
  const partitioned = LEADER.map((one) => (one.remote.port > 0 ? unanswered(one, 3) : one));
  assert.equal(zk.scan(10_500, partitioned).ready, false);
  assert.equal(zk.scan(11_000, LEADER).inQuorum, true);
  assert.equal(scanEverySecond(zk, 12_000, 15_000, LEADER), false);
  assert.equal(zk.scan(16_000, LEADER).ready, true);
});

test('a connection to a new leader restarts the settling time', () => {
  const zk = startScans();
  assert.equal(scanEverySecond(zk, 0, 10_000, LEARNER), true);
  const moved = [...ALONE, row(`${POD}:40001`, `${OTHER}:2888`)];
  zk.scan(11_000, moved);
  assert.equal(zk.scan(12_000, moved).inQuorum, true);
  assert.equal(scanEverySecond(zk, 13_000, 16_000, moved), false);
  assert.equal(zk.scan(17_000, moved).ready, true);
});

test('a leader that loses one of two learners stays ready', () => {
  const zk = startScans();
  assert.equal(scanEverySecond(zk, 0, 10_000, LEADER), true);
  assert.equal(zk.scan(11_000, LEADER.slice(0, -1)).ready, true);
});

test('a serving status grants readiness immediately, and readiness outlasts the status', () => {
  const zk = startScans();
  zk.scan(0, LEARNER);
  zk.scan(1_000, LEARNER);
  assert.equal(zk.scan(2_000, LEARNER, { queryResults: srvr(SERVING, 2_000) }).ready, true);
  assert.equal(zk.scan(3_000, LEARNER).ready, true);
});

test('a server status from before the member joined is ignored', () => {
  const zk = startScans();
  zk.scan(2_500, LEARNER, { queryResults: srvr(SERVING, 2_000) });
  assert.equal(zk.scan(3_500, LEARNER, { queryResults: srvr(SERVING, 2_000) }).ready, false);
});

const NAMES = listByName('zk-0', 'zk-1', 'zk-2');

function self(answer: DnsAnswer): ObservationOverrides {
  return { names: new Map([['zk-0', answer]]) };
}

function startBootstrapScans(changes: Partial<EvaluationSettings> = {}): ScanSequence {
  return startScans({ ensemble: NAMES, podName: 'zk-0', bootstrap: true, ...changes });
}

test('a member whose name does not resolve for 30 s is reported as ready so that its peers can find it', () => {
  const zk = startBootstrapScans();
  const early = zk.scan(29_999, ALONE, self(unpublished(29_000, 0)));
  assert.deepEqual([early.ready, early.bootstrap, early.verdict], [false, false, 'broken']);
  assert.equal(getFinding(early, 'bootstrap-unpublished').certainty, 'suspected');
  const late = zk.scan(30_000, ALONE, self(unpublished(29_000, 0)));
  assert.deepEqual([late.ready, late.bootstrap, late.verdict], [true, true, 'broken']);
  const bootstrapFinding = getFinding(late, 'bootstrap-unpublished');
  assert.equal(bootstrapFinding.certainty, 'confirmed');
  assert.match(bootstrapFinding.summary, /zk-0/);
  assert.match(bootstrapFinding.remedy, /publishNotReadyAddresses: true/);
});

const STRICT: readonly (readonly [
  why: string,
  Partial<EvaluationSettings>,
  readonly Socket[],
  ObservationOverrides,
])[] = [
  ['it is switched off', { bootstrap: false }, ALONE, self(unpublished(60_000, 0))],
  ['the name is published', {}, ALONE, self(published(60_000, POD))],
  [
    'the lookup failed for another reason',
    {},
    ALONE,
    self({ kind: 'failed', addresses: [], atMs: 60_000, reason: 'EAI_AGAIN' }),
  ],
  ['nothing was looked up yet', {}, ALONE, {}],
  [
    "only another member's name is unpublished",
    {},
    ALONE,
    { names: new Map([['zk-1', unpublished(60_000, 0)]]) },
  ],
  ['the client port is closed', {}, ALONE.slice(1), self(unpublished(60_000, 0))],
  ['the election port is closed', {}, ALONE.slice(0, 1), self(unpublished(60_000, 0))],
  [
    'only the ensemble size is configured',
    { ensemble: { kind: 'size', voters: 3, observers: 0 } },
    ALONE,
    self(unpublished(60_000, 0)),
  ],
];

for (const [why, changes, rows, seen] of STRICT) {
  test(`the bootstrap rule does not apply if ${why}`, () => {
    const report = startBootstrapScans(changes).scan(60_000, rows, seen);
    assert.deepEqual([report.ready, report.bootstrap], [false, false]);
  });
}

test('the first quorum ends the bootstrap rule permanently, without a gap in readiness', () => {
  const zk = startBootstrapScans();
  assert.equal(zk.scan(60_000, ALONE, self(unpublished(59_000, 0))).bootstrap, true);
  for (let nowMs = 61_000; nowMs < 67_000; nowMs += 1_000) {
    const { ready, bootstrap } = zk.scan(nowMs, LEARNER, self(published(nowMs, POD)));
    assert.deepEqual([ready, bootstrap], [true, true]);
  }
  const joined = zk.scan(67_000, LEARNER, self(published(66_500, POD)));
  assert.deepEqual([joined.inQuorum, joined.bootstrap, joined.ready], [true, false, true]);
  const lost = zk.scan(200_000, ALONE, self(unpublished(199_000, 0)));
  assert.deepEqual([lost.ready, lost.bootstrap], [false, false]);
  assert.ok(listCodes(lost).includes('bootstrap-unpublished'));
});

/** Creates three members whose configuration file disables `leaderServes`. */
function createNonServingLeaderEnsemble(): Ensemble {
  const ensemble = listByAddress(POD, ...PEERS);
  return ensemble.kind === 'members' ? { ...ensemble, leaderServes: false } : ensemble;
}

for (const [how, changes] of [
  ['an option disables leaderServes', { leaderServes: false }],
  ['the members file disables leaderServes', { ensemble: createNonServingLeaderEnsemble() }],
] as const) {
  test(`a leader that is not serving is ready if ${how}`, () => {
    const zk = startScans(changes);
    let report = zk.scan(0, LEADER);
    for (let nowMs = 1_000; nowMs <= 60_000; nowMs += 1_000) {
      const queryResults = srvr({ kind: 'not-serving' }, nowMs);
      report = zk.scan(nowMs, LEADER, { queryResults });
    }
    assert.equal(report.ready, true);
    assert.ok(!listCodes(report).includes('srvr-disagrees'));
  });

  test(`a follower that is not serving is unready even if ${how}`, () => {
    const zk = startScans(changes);
    for (let nowMs = 0; nowMs <= 60_000; nowMs += 1_000) {
      const queryResults = srvr({ kind: 'not-serving' }, nowMs);
      assert.equal(zk.scan(nowMs, LEARNER, { queryResults }).ready, false);
    }
  });
}

test('the leaderServes option takes precedence over the members file', () => {
  const zk = startScans({ leaderServes: true, ensemble: createNonServingLeaderEnsemble() });
  for (let nowMs = 0; nowMs <= 60_000; nowMs += 1_000) {
    const queryResults = srvr({ kind: 'not-serving' }, nowMs);
    assert.equal(zk.scan(nowMs, LEADER, { queryResults }).ready, false);
  }
});
