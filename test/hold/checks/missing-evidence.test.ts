import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isStopSafe } from '../../../src/common/model/stop-checks.ts';
import { assessStop } from '../../../src/hold/checks/assess-stop.ts';
import { buildStopFacts } from '../../../src/hold/checks/stop-facts.ts';
import { cassandra } from '../../../src/systems/cassandra/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import {
  EVIDENCE_SOURCES,
  MEMBER_CONDITIONS,
  type Scenario,
  simulate,
  toAddress,
} from '../../agent/quorum/simulated-ensemble.ts';

const RUNS = 600;

const cases = fc.constantFrom(3, 5).chain((size) => {
  const member = fc.nat(size - 1);
  const someMembers = fc.array(member, { maxLength: 1 });
  const condition = fc.oneof(
    { arbitrary: fc.constant('healthy' as const), weight: 8 },
    { arbitrary: fc.constantFrom(...MEMBER_CONDITIONS), weight: 1 },
  );
  const everyone = Array.from({ length: size }, (_, index) => index);
  // A loss affects one member or all of them, because a fault that blinds everyone is the hard case.
  const loss = fc.tuple(
    fc.constantFrom(...EVIDENCE_SOURCES),
    fc.oneof(
      member.map((index) => [index]),
      fc.constant(everyone),
    ),
  );
  return fc.record({
    profile: fc.constantFrom(zookeeper, zookeeper, redisSentinel, redisCluster, cassandra),
    conditions: fc.array(condition, { minLength: size, maxLength: size }),
    diverged: someMembers,
    digestGaps: fc.array(fc.constantFrom('unavailable' as const, undefined), { maxLength: size }),
    atRisk: someMembers,
    closedElectionPorts: someMembers,
    self: member,
    losses: fc.array(loss, { minLength: 1, maxLength: 2 }),
  });
});

function isSafe(scenario: Scenario, self: number): boolean {
  const { model, evidence } = simulate(scenario)(self);
  return isStopSafe(assessStop(buildStopFacts(model, evidence), toAddress(self)));
}

test('removing any piece of evidence never turns a decision into safe', async () => {
  const seen = { safe: 0, unsafe: 0 };
  await fc.assert(
    fc.property(cases, ({ self, losses, ...scenario }) => {
      const wasSafe = isSafe({ ...scenario, losses: losses.slice(1) }, self);
      seen[wasSafe ? 'safe' : 'unsafe'] += 1;
      assert.ok(wasSafe || !isSafe({ ...scenario, losses }, self));
    }),
    { seed: 1, numRuns: RUNS },
  );
  assert.ok(Math.min(seen.safe, seen.unsafe) > RUNS / 10, JSON.stringify(seen));
});
