import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { MemberFacts } from '../../../src/agent/quorum/ensemble/member-facts.ts';
import type { EnsembleFacts } from '../../../src/agent/quorum/ensemble/quorum-model.ts';
import type { ShutdownRequestState } from '../../../src/common/model/vocabulary.ts';
import {
  decideIfServerMayStop,
  type StopDecisionInput,
} from '../../../src/hold/checks/hold-policy.ts';
import type { MemberEvidence, StopEvidence } from '../../../src/hold/checks/stop-facts.ts';
import { formatStopAnswer } from '../../../src/hold/stop-allowed.ts';
import { consul } from '../../../src/systems/consul/profile.ts';
import { kafkaKraft } from '../../../src/systems/kafka-kraft/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import {
  MEMBER_CONDITIONS,
  type Scenario,
  simulate,
  toAddress,
} from '../../agent/quorum/simulated-ensemble.ts';

const THREE: Scenario = { conditions: ['healthy', 'healthy', 'healthy'] };
const FIVE: Scenario = { conditions: [...THREE.conditions, 'healthy', 'healthy'] };
const ONE_DEAD: Scenario = { conditions: ['healthy', 'healthy', 'dead'] };

function assess(scenario: Scenario, self: number, changes: Partial<StopDecisionInput> = {}) {
  const { reported, evidence } = changes;
  const simulated = reported && evidence ? { model: reported, evidence } : simulate(scenario)(self);
  return decideIfServerMayStop({
    reported: simulated.model,
    evidence: simulated.evidence,
    name: toAddress(self),
    configuredSize: null,
    outForMs: null,
    wasInQuorum: false,
    hadNoVoteRecently: false,
    stalledForMs: null,
    stopping: [],
    role: 'learner',
    hasPeerReports: true,
    rounds: 2,
    ...changes,
  });
}

function decide(...input: Parameters<typeof assess>): string {
  return assess(...input).kind;
}

function changeEvidence(
  evidence: StopEvidence,
  indexes: readonly number[],
  changes: Partial<MemberEvidence>,
): StopEvidence {
  const names = indexes.map(toAddress);
  const members = [...evidence.members].map(
    ([name, one]) => [name, names.includes(name) ? { ...one, ...changes } : one] as const,
  );
  return { ...evidence, members: new Map(members) };
}

function changeMembers(facts: EnsembleFacts, change: (member: MemberFacts) => MemberFacts) {
  return { ...facts, members: facts.members.map(change) };
}

function requestStop(index: number, state: ShutdownRequestState = 'held') {
  return { name: toAddress(index), pod: toAddress(index), isHeld: state === 'held' };
}

test('one of three members may stop only while both others work', () => {
  for (const condition of MEMBER_CONDITIONS) {
    const scenario: Scenario = { conditions: ['healthy', 'healthy', condition] };
    const expected = condition === 'healthy' ? 'allowed' : 'held';
    assert.deepEqual(
      [0, 1, 2].map((self) => decide(scenario, self)),
      [expected, expected, 'allowed'],
      condition,
    );
  }
});

test('the only member that reaches both sides of a partial partition is held', () => {
  assert.equal(
    decide(
      {
        ...THREE,
        profile: redisSentinel,
        stalls: [
          [0, 2],
          [2, 0],
        ],
      },
      1,
    ),
    'held',
  );
});

test("the leader's vote count covers members whose sidecars are unavailable", () => {
  for (const [self, withoutProbe] of [
    [0, [1, 2]],
    [1, [2]],
  ] as const) {
    assert.equal(decide({ ...THREE, withoutProbe }, self), 'allowed');
    assert.equal(decide({ ...ONE_DEAD, withoutProbe }, self), 'held');
  }
});

test('a connected member counts only with evidence of its own', () => {
  const { evidence } = simulate(THREE)(1);
  for (const changes of [
    { voteEvidence: 'none' },
    { voteEvidence: 'unanswered' },
    { isSteady: false },
  ] as const)
    assert.equal(decide(THREE, 1, { evidence: changeEvidence(evidence, [2], changes) }), 'held');
  assert.equal(decide(THREE, 1, { evidence: { ...evidence, members: new Map() } }), 'held');
});

test('a fault that blinds every sidecar does not lower the standard', () => {
  const evidence = changeEvidence(simulate(THREE)(1).evidence, [0, 1, 2], {
    voteEvidence: 'unanswered',
  });
  assert.equal(decide(THREE, 1, { evidence }), 'held');
});

test('a check that is not configured releases the stop at once, and is named', () => {
  const { evidence } = simulate(THREE)(1);
  for (const [name, changes] of [
    ['confirmed-votes', changeEvidence(evidence, [0, 1, 2], { voteEvidence: 'sockets' })],
    ['same-data', { data: { kind: 'not-comparable' } }],
    ['voter-list', { isVoterListStated: false }],
    [
      'election',
      {
        ...changeEvidence(evidence, [0, 2], { electionPort: 'unknown' }),
        testsElectionPorts: false,
      },
    ],
  ] as const) {
    const { kind, release, checks } = assess(THREE, 1, { evidence: { ...evidence, ...changes } });
    const open = checks.filter((check) => check.kind !== 'passed');
    assert.deepEqual(
      [kind, release, open.map((check) => [check.name, check.kind])],
      ['allowed', 'unconfirmed', [[name, 'not-covered']]],
    );
  }
});

test("a stop is safe if only the servers' settings forbid the comparison of their data", () => {
  for (const [gap, notCovered] of [
    ['unavailable', ['same-data', 'transaction-logs']],
    ['unproven', ['same-data']],
  ] as const) {
    const answer = formatStopAnswer(assess({ ...THREE, digestGaps: [gap, gap, gap] }, 1));
    assert.deepEqual(answer, { ...answer, safe: true, release: null, notCovered });
  }
});

test("one server's settings excuse neither a difference nor a failed comparison of another", () => {
  for (const [changes, expected] of [
    [{ diverged: [2] }, 'held'],
    [{ losses: [['digest', [2]]] }, 'held'],
    [{ withoutProbe: [2] }, 'unconfirmed'],
    [{ digestGaps: ['unavailable', 'unavailable', 'oversized'] }, 'unconfirmed'],
  ] as const) {
    const { kind, release } = assess(
      { ...THREE, digestGaps: ['unavailable', 'unavailable'], ...changes },
      1,
    );
    assert.equal(release ?? kind, expected);
  }
});

test('a check that is configured but has no result holds the stop', () => {
  const { evidence } = simulate(THREE)(1);
  assert.equal(decide(THREE, 1, { evidence: { ...evidence, data: { kind: 'pending' } } }), 'held');
  const untested = changeEvidence(evidence, [2], { electionPort: 'unknown' });
  assert.equal(decide(THREE, 1, { evidence: untested }), 'held');
});

test("a stop waits for the member's own server only if its status can show a risk", () => {
  const unread = { voteEvidence: 'unanswered', status: null } as const;
  const withheld = { status: { stopRisk: null, unreadStopRisk: 'denied' } };
  for (const [profile, changes, expected] of [
    [redisSentinel, {}, 'allowed'],
    [redisSentinel, unread, 'held'],
    [redisSentinel, withheld, 'held'],
    [zookeeper, unread, 'allowed'],
  ] as const) {
    const scenario = { ...THREE, profile };
    const evidence = changeEvidence(simulate(scenario)(1).evidence, [1], changes);
    assert.equal(decide(scenario, 1, { evidence }), expected);
  }
});

test('a server that may be joining is held for moments, but one that stays out is not', () => {
  const scenario = { ...THREE, profile: redisSentinel };
  const { model, evidence: all } = simulate(scenario)(1);
  const reported = changeMembers(model, (one) =>
    one.name === toAddress(1) ? { ...one, vote: 'guessed', serving: false } : one,
  );
  const evidence = changeEvidence(all, [1], { voteEvidence: 'none', status: null });
  assert.deepEqual(
    [true, false].map((hadNoVoteRecently) =>
      decide(scenario, 1, { reported, evidence, hadNoVoteRecently }),
    ),
    ['held', 'allowed'],
  );
});

test("followers that fetch the log count only if their leader's status can be read", () => {
  const { model, evidence } = simulate(FIVE)(1);
  const check = (rule: EnsembleFacts['rule'], voteEvidence: MemberEvidence['voteEvidence']) =>
    assess(FIVE, 1, {
      reported: { ...model, rule },
      evidence: changeEvidence(evidence, [0], { voteEvidence }),
    }).checks.find(({ name }) => name === 'confirmed-votes')?.kind;
  assert.equal(check(kafkaKraft.quorum, 'server'), 'passed');
  assert.equal(check(kafkaKraft.quorum, 'unanswered'), 'pending');
  assert.equal(check(kafkaKraft.quorum, 'unavailable'), 'not-covered');
  assert.equal(check(consul.quorum, 'unanswered'), 'passed');
});

test('voters without names never make a stop safe', () => {
  const { model, evidence } = simulate(THREE)(0);
  const reported = {
    ...model,
    members: model.members.slice(0, 1).map((one) => ({ ...one, voterList: null })),
    voterList: { member: toAddress(0), voters: [toAddress(0)], unnamed: 2, weights: null },
    unnamedVotes: 2,
  };
  const { kind, release } = assess(THREE, 0, { reported, evidence });
  assert.deepEqual([kind, release], ['allowed', 'unconfirmed']);
});

test('a member that has left the cluster holds no stop', () => {
  const { model, evidence } = simulate({ ...ONE_DEAD, profile: redisSentinel })(1);
  const reported = { ...model, rule: { kind: 'gossip', port: 'peer' } } as const;
  assert.equal(decide(THREE, 1, { reported, evidence }), 'held');
  const departed = changeEvidence(evidence, [2], { hasLeft: true });
  assert.equal(decide(THREE, 1, { reported, evidence: departed }), 'allowed');
});

test('a voter whose election port fails its test holds the stop', () => {
  const evidence = changeEvidence(simulate(THREE)(1).evidence, [2], {
    electionPort: 'failed',
  });
  assert.equal(decide(THREE, 1, { evidence }), 'held');
});

test('a leader that cannot take part in an election holds the stop, although enough others can', () => {
  assert.equal(decide({ ...FIVE, closedElectionPorts: [2] }, 1), 'allowed');
  assert.equal(decide({ ...FIVE, closedElectionPorts: [0] }, 1), 'held');
});

function withDataServer(scenario: Scenario, role: 'primary' | 'replica'): StopEvidence {
  const status = { stopRisk: null, replication: { role, problem: null } };
  return {
    ...changeEvidence(simulate(scenario)(2).evidence, [2], { status }),
    clientData: 'present',
  };
}

test('a replica is held while another pod with data stops, although enough voters would remain', () => {
  const scenario = { ...FIVE, profile: redisSentinel };
  const evidence = withDataServer(scenario, 'replica');
  assert.equal(decide(scenario, 2, { evidence }), 'allowed');
  assert.equal(decide(scenario, 2, { evidence, stopping: [requestStop(0)] }), 'held');
});

test('a dead voter does not release the primary data server in its pod', () => {
  const scenario = { ...ONE_DEAD, profile: redisSentinel };
  assert.equal(decide(scenario, 2, { evidence: withDataServer(scenario, 'primary') }), 'held');
  assert.equal(decide(scenario, 2, { evidence: withDataServer(scenario, 'replica') }), 'allowed');
});

test('only the member with different data may stop while the data is diverged', () => {
  const listDecisions = (minority: readonly string[]) =>
    [0, 1, 2].map((self) => {
      const data = { kind: 'diverged', minority } as const;
      return decide(THREE, self, { evidence: { ...simulate(THREE)(self).evidence, data } });
    });
  assert.deepEqual(listDecisions([toAddress(2)]), ['held', 'held', 'allowed']);
  assert.deepEqual(listDecisions([]), ['held', 'held', 'held']);
});

test('every allowed stop that is not safe names its release', () => {
  for (const [expected, ...input] of [
    [null, THREE, 1, {}],
    ['not-running', ONE_DEAD, 2, {}],
    ['indispensable', { conditions: ['healthy', 'healthy'] }, 1, {}],
    ['no-quorum', { conditions: ['dead', 'looking', 'dead'] }, 1, { outForMs: 60_000 }],
    ['unconfirmed', { ...THREE, withoutProbe: [2] }, 1, {}],
    ['unknown', { ...THREE, withoutProbe: [0, 2] }, 1, { hasPeerReports: false }],
  ] as const) {
    const { kind, release } = assess(input[0], input[1], input[2]);
    assert.deepEqual([kind, release], ['allowed', expected]);
  }
});

test('without peer reports, a follower with a stalled connection is held for up to a minute', () => {
  const follower: Scenario = { ...THREE, withoutProbe: [0, 2] };
  const decideAfter = (stalledForMs: number | null) =>
    decide(follower, 1, { hasPeerReports: false, stalledForMs });
  assert.deepEqual([null, 0, 59_000, 60_000].map(decideAfter), [
    'allowed',
    'held',
    'held',
    'allowed',
  ]);
});

test('a stalled connection holds no stop that the peers confirm', () => {
  assert.equal(decide(THREE, 1, { stalledForMs: 0 }), 'allowed');
});

test('without peer reports, a member that has lost its leader is held for up to a minute', () => {
  const lost: Scenario = { conditions: ['dead', 'looking', 'looking'], withoutProbe: [0, 2] };
  const alone = { hasPeerReports: false, role: 'looking' } as const;
  assert.equal(decide(lost, 1, { ...alone, wasInQuorum: true, outForMs: 7_000 }), 'held');
  assert.equal(decide(lost, 1, { ...alone, wasInQuorum: true, outForMs: 60_000 }), 'allowed');
  assert.equal(decide(lost, 1, { ...alone, wasInQuorum: false, outForMs: 7_000 }), 'allowed');
});

test('an unknown state holds a stop only if it can become known', () => {
  const unseen = { ...ONE_DEAD, withoutProbe: [0, 2] };
  assert.equal(decide(unseen, 1, { hasPeerReports: false }), 'allowed');
  assert.equal(decide(unseen, 1, { hasPeerReports: true }), 'held');
  const { model } = simulate(ONE_DEAD)(1);
  assert.equal(decide(ONE_DEAD, 1, { reported: { ...model, voterList: null } }), 'allowed');
});

test('a member that no list counts as a voter may stop', () => {
  const reported = changeMembers(simulate(ONE_DEAD)(1).model, (member) => ({
    ...member,
    voterList: null,
    isVoter: member.name !== toAddress(1),
  }));
  assert.equal(decide(ONE_DEAD, 1, { reported }), 'allowed');
});

test('a stop must leave a quorum by the list of every remaining member', () => {
  const resizing: Scenario = { conditions: [...THREE.conditions, 'dead'], listSizes: [3, 4, 4, 4] };
  assert.equal(decide(resizing, 0), 'held');
});

test('without a majority rule, a stop is held while any other member is out', () => {
  const { model } = simulate({
    profile: redisSentinel,
    conditions: [...THREE.conditions, 'healthy', 'dead'],
  })(1);
  assert.equal(decide(FIVE, 1, { reported: model }), 'allowed');
  assert.equal(
    decide(FIVE, 1, { reported: { ...model, rule: { kind: 'gossip', port: 'peer' } } }),
    'held',
  );
});

test('an ensemble of two is held only if the server has dropped a configured voter', () => {
  const two: Scenario = { conditions: ['healthy', 'healthy'] };
  assert.equal(decide(two, 1), 'allowed');
  assert.equal(decide(two, 1, { configuredSize: 3 }), 'held');
});

test('a stop is held if the server reports a risk, and until two rounds of peer requests have ended', () => {
  const evidence = changeEvidence(simulate(THREE)(1).evidence, [1], {
    status: { stopRisk: 'no replica' },
  });
  for (const changes of [{ evidence }, { rounds: 0 }, { rounds: 1 }]) {
    assert.equal(decide(THREE, 1, changes), 'held');
  }
});

test('a member that is already stopping goes first, followed by the lowest name in numeric order', () => {
  assert.equal(decide(THREE, 1, { stopping: [requestStop(2)] }), 'allowed');
  assert.equal(decide(THREE, 1, { stopping: [requestStop(0)] }), 'held');
  assert.equal(
    decide(THREE, 1, { stopping: [{ ...requestStop(0), pod: toAddress(9) }] }),
    'allowed',
  );
  assert.equal(decide(THREE, 1, { stopping: [requestStop(2, 'going')] }), 'held');
  assert.equal(decide(FIVE, 1, { stopping: [requestStop(2, 'going')] }), 'allowed');
});

test('the stops of all other members release nothing, because their pods may return', () => {
  for (const states of [
    ['held', 'held'],
    ['going', 'held'],
    ['going', 'going'],
  ] as const) {
    const stopping = [requestStop(0, states[0]), requestStop(2, states[1])];
    assert.equal(decide(THREE, 1, { stopping }), 'held', states.join());
  }
});

test('a member is held for up to a minute while an election needs it', () => {
  const needed: Scenario = { conditions: ['looking', 'looking', 'dead'] };
  assert.equal(decide(needed, 1, { outForMs: 2_000 }), 'held');
  assert.equal(decide({ ...needed, withoutProbe: [2] }, 1, { outForMs: 2_000 }), 'held');
  assert.equal(decide(needed, 1, { outForMs: 60_000 }), 'allowed');
  assert.equal(decide({ conditions: ['looking', 'looking', 'looking'] }, 1), 'held');
  const alone: Scenario = { conditions: ['dead', 'looking', 'dead'] };
  assert.equal(decide(alone, 1, { outForMs: 59_000 }), 'held');
  assert.equal(decide(alone, 1, { outForMs: 60_000 }), 'allowed');
});

test('a majority remains in any interleaving of stop requests', async () => {
  const { model: reported, evidence: healthy } = simulate(FIVE)(0);
  await fc.assert(
    fc.property(fc.array(fc.nat(4), { minLength: 40, maxLength: 60 }), (steps) => {
      const requests = new Map<number, ShutdownRequestState>();
      const stopped = new Set<number>();
      for (const self of steps) {
        const state = requests.get(self);
        if (state === 'going') {
          requests.delete(self);
          stopped.add(self);
        } else if (state === 'held') {
          const stopping = [...requests]
            .filter(([index]) => index !== self)
            .map((request) => requestStop(...request));
          const evidence = changeEvidence(healthy, [...stopped], { voteEvidence: 'none' });
          if (decide(FIVE, self, { reported, evidence, stopping }) === 'allowed')
            requests.set(self, 'going');
        } else if (!stopped.delete(self) && requests.size < 3) requests.set(self, 'held');
        assert.ok(
          stopped.size + [...requests.values()].filter((value) => value === 'going').length <= 2,
        );
      }
    }),
    { seed: 1 },
  );
});
