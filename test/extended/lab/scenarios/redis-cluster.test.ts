import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { defineRedisCluster } from '../systems/redis/redis.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.redis);

describe('three masters of Redis Cluster', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(defineRedisCluster(0));
  });
  after(() => ensemble.stop());

  // Redis pings a random peer each second, and is only sure to ping each one after half its node timeout of 15 s.
  it('detects an isolated member', () =>
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: 10_000, timeoutMs: 14_000 }));
  it('detects a killed member and its recovery', () =>
    testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 3000 }));
  it('detects a hung server', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 25_000, timeoutMs: 25_000 }));
});
