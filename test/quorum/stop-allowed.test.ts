import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { ShutdownRequestState } from '../../src/model/vocabulary.ts';
import { redisSentinel } from '../../src/profiles/redis-sentinel.ts';
import { decideIfServerMayStop, type StopDecisionInput } from '../../src/quorum/stop-allowed.ts';
import { MEMBER_CONDITIONS, type Scenario, simulate, toAddress } from './simulated-ensemble.ts';

const THREE: Scenario = { conditions: ['healthy', 'healthy', 'healthy'] };
const FIVE: Scenario = { conditions: [...THREE.conditions, 'healthy', 'healthy'] };
const ONE_DEAD: Scenario = { conditions: ['healthy', 'healthy', 'dead'] };

function decide(
  scenario: Scenario,
  self: number,
  changes: Partial<StopDecisionInput> = {},
): string {
  return decideIfServerMayStop({
    model: changes.model ?? simulate(scenario)(self).model,
    name: toAddress(self),
    configuredSize: null,
    stopRisk: null,
    outForMs: null,
    stopping: [],
    unresponsive: [],
    rejoined: [],
    electionPortBlocked: [],
    rounds: 2,
    ...changes,
  }).kind;
}

function requestStop(index: number, state: ShutdownRequestState = 'held') {
  return { name: toAddress(index), pod: toAddress(index), state };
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

test('a member whose sidecar has started to time out does not count, even if the leader still counts it', () => {
  assert.equal(
    decide({ ...THREE, withoutProbe: [2] }, 1, { unresponsive: [toAddress(2)] }),
    'held',
  );
});

test('a stop is allowed if the state is unknown or the member has no vote', () => {
  assert.equal(decide({ ...ONE_DEAD, withoutProbe: [0, 2] }, 1), 'allowed');
  const { model } = simulate(ONE_DEAD)(1);
  assert.equal(decide(ONE_DEAD, 1, { model: { ...model, size: null, majority: null } }), 'allowed');
  for (const change of [{ state: 'unknown' }, { isVoter: false }] as const) {
    const members = model.members.map((entry, index) =>
      index === 1 ? { ...entry, ...change } : entry,
    );
    assert.equal(decide(ONE_DEAD, 1, { model: { ...model, members } }), 'allowed');
  }
});

test('an ensemble of two is held only if the server has dropped a configured voter', () => {
  const two: Scenario = { conditions: ['healthy', 'healthy'] };
  assert.equal(decide(two, 1), 'allowed');
  assert.equal(decide(two, 1, { configuredSize: 3 }), 'held');
});

test('a stop is held if the server reports a risk, and until two rounds of peer requests have ended', () => {
  for (const changes of [{ stopRisk: 'the shard has no replica' }, { rounds: 0 }, { rounds: 1 }]) {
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

test('no member is held if more than a majority wants to stop', () => {
  assert.equal(decide(THREE, 1, { stopping: [requestStop(0), requestStop(2)] }), 'allowed');
});

test('a member is held for up to a minute while an election needs it', () => {
  const needed: Scenario = { conditions: ['looking', 'looking', 'dead'] };
  assert.equal(decide(needed, 1, { outForMs: 2_000 }), 'held');
  assert.equal(decide(needed, 1, { outForMs: 60_000 }), 'allowed');
  assert.equal(decide({ conditions: ['looking', 'looking', 'looking'] }, 1), 'allowed');
  assert.equal(decide({ conditions: ['dead', 'looking', 'dead'] }, 1), 'allowed');
});

test('a majority remains in any interleaving of stop requests', () => {
  const { model } = simulate(FIVE)(0);
  fc.assert(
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
          const unresponsive = [...stopped].map(toAddress);
          if (decide(FIVE, self, { model, stopping, unresponsive }) === 'allowed')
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
