import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import '../../../support/property-seed.ts';
import { getVoterState } from '../../../../src/agent/quorum/ensemble/member-facts.ts';
import { findSplitBrainRisk } from '../../../../src/agent/quorum/ensemble/split-brain.ts';
import { computeMajorityThreshold } from '../../../../src/agent/quorum/members/resolve-members.ts';
import { blocksStop, isStopSafe } from '../../../../src/common/model/stop-checks.ts';
import { assessStop } from '../../../../src/hold/checks/assess-stop.ts';
import { buildStopFacts } from '../../../../src/hold/checks/stop-facts.ts';
import { redisSentinel } from '../../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { listCodes } from '../scans.ts';
import { MEMBER_CONDITIONS, simulate, toAddress } from '../simulated-ensemble.ts';

const scenarios = fc.integer({ min: 2, max: 5 }).chain((size) => {
  const index = fc.nat(size - 1);
  const condition = fc.oneof(
    { weight: 2, arbitrary: fc.constant('healthy') },
    fc.constantFrom(...MEMBER_CONDITIONS),
  );
  return fc.record({
    isHub: fc.boolean(),
    conditions: fc.array(condition, { minLength: size, maxLength: size }),
    stalls: fc.array(fc.tuple(index, index), { maxLength: 3 }),
    withoutProbe: fc.array(index, { maxLength: 2 }),
    self: index,
  });
});

test('a report never contradicts itself', async () => {
  await fc.assert(
    fc.property(scenarios, ({ isHub, self, ...scenario }) => {
      const { report, model, evidence, view } = simulate({
        ...scenario,
        profile: isHub ? zookeeper : redisSentinel,
      })(self);
      const { ready, inQuorum, quorum, ensemble } = report;
      const failed = ensemble.voters.filter(({ state }) => state === 'out' || state === 'syncing');
      assert.equal(ready, inQuorum);
      assert.equal(ensemble.voters[self]?.state === 'working', ready);
      assert.deepEqual(
        ensemble.voters.map(({ unconfirmed: _, ...voter }) => voter),
        model.members.map((one) => ({ name: one.name, state: getVoterState(one) })),
      );
      for (const { name, state } of ensemble.voters.filter(({ unconfirmed }) => unconfirmed))
        assert.deepEqual([state, view.reports.has(name)], ['working', false]);
      assert.ok((ensemble.inQuorum ?? 0) + failed.length <= scenario.conditions.length);
      assert.ok((ensemble.spare ?? 0) >= 0);
      if (ensemble.verdict === 'healthy') assert.ok(ready && failed.length === 0);
      if (ensemble.verdict === 'broken') assert.ok(!ready && (quorum.margin ?? -1) < 0);
      if ((ensemble.spare ?? 0) > 0)
        assert.ok(!assessStop(buildStopFacts(model, evidence), toAddress(self)).some(blocksStop));
      if (!ready) return;
      assert.ok((quorum.margin ?? 0) >= 0);
      assert.ok(
        !listCodes(report).some((code) => code === 'no-quorum' || code === 'leader-without-quorum'),
      );
      if (quorum.votes !== null && ensemble.inQuorum !== null) {
        assert.deepEqual([quorum.votes, quorum.margin], [ensemble.inQuorum, ensemble.spare]);
      }
    }),
    { seed: 1, numRuns: 400 },
  );
});

test('a stop keeps the quorum only if a healthy majority that can reach each other remains', async () => {
  await fc.assert(
    fc.property(scenarios, ({ conditions, stalls, self }) => {
      const { model, evidence } = simulate({ profile: redisSentinel, conditions, stalls })(self);
      if (!isStopSafe(assessStop(buildStopFacts(model, evidence), toAddress(self)))) return;
      const healthy = conditions.flatMap((condition, index) =>
        condition === 'healthy' && index !== self ? [index] : [],
      );
      const subsets = Array.from({ length: 2 ** healthy.length }, (_, mask) =>
        healthy.filter((_, bit) => mask & (1 << bit)),
      );
      assert.ok(
        subsets.some(
          (subset) =>
            2 * subset.length > conditions.length &&
            !stalls.some(([a, b]) => a !== b && subset.includes(a) && subset.includes(b)),
        ),
      );
    }),
    { seed: 1, numRuns: 200 },
  );
});

test('a syncing follower is not a vote in the report of any member', () => {
  const evaluateMember = simulate({ conditions: ['healthy', 'healthy', 'not-serving'] });
  for (const self of [0, 1, 2]) {
    const { ready, ensemble } = evaluateMember(self).report;
    assert.deepEqual(
      [ready, ensemble.inQuorum, ensemble.spare, ensemble.voters[2]?.state],
      [self !== 2, 2, 0, 'syncing'],
    );
  }
  assert.equal(simulate({ conditions: ['healthy', 'dead', 'not-serving'] })(0).report.ready, false);
});

test('only a connected voter without a report is unconfirmed', () => {
  const listMarks = (third: 'healthy' | 'dead', withoutProbe: number[]) =>
    simulate({ conditions: ['healthy', 'healthy', third], withoutProbe })(
      0,
    ).report.ensemble.voters.map(({ unconfirmed }) => unconfirmed === true);
  assert.deepEqual(listMarks('healthy', [2]), [false, false, true]);
  assert.deepEqual(listMarks('healthy', []), [false, false, false]);
  assert.deepEqual(listMarks('dead', [2]), [false, false, false]);
});

test('followers that fail their own clients do not make a serving leader unready', () => {
  const { report } = simulate({ conditions: ['healthy', 'commits-stalled', 'commits-stalled'] })(0);
  assert.deepEqual(
    [report.ready, report.ensemble.verdict, report.quorum.margin],
    [true, 'unknown', 0],
  );
});

test('two voter lists risk a split brain exactly if their majorities fit into their union', async () => {
  const voters = fc.subarray([...'abcdefg'], { minLength: 1 });
  await fc.assert(
    fc.property(voters, voters, (first, second) => {
      const risk = findSplitBrainRisk([
        { member: 'a', voters: first },
        { member: 'b', voters: second },
      ]);
      const needed =
        computeMajorityThreshold(first.length) + computeMajorityThreshold(second.length);
      assert.equal(risk !== null, needed <= new Set([...first, ...second]).size);
      if (risk !== null) assert.equal(new Set(risk.majorities.flat()).size, needed);
    }),
    { seed: 1 },
  );
});

test('a pod that is added in a step from three to five voters stays unready, and the old members stay ready', () => {
  const conditions = ['healthy', 'healthy', 'healthy', 'healthy', 'dead'] as const;
  const unsafe = simulate({ conditions, listSizes: [3, 3, 3, 5, 5] });
  assert.deepEqual(
    [0, 1, 2, 3].map((self) => unsafe(self).report.ready),
    [true, true, true, false],
  );
  assert.notEqual(unsafe(3).model.splitBrainRisk, null);
  const { report, model, evidence } = simulate({
    conditions: conditions.slice(0, 4),
    listSizes: [3, 3, 3, 4],
  })(3);
  assert.deepEqual([report.ready, model.splitBrainRisk], [true, null]);
  assert.ok(isStopSafe(assessStop(buildStopFacts(model, evidence), toAddress(1))));
});
