import { after, before, describe, it } from 'node:test';
import { checkRequirements, NEEDS } from './requirements.ts';
import { defineRedisCluster } from './systems/redis.ts';
import { testIsolatedMember } from './systems/scenarios.ts';
import { type SystemEnsemble, startSystem } from './systems/system.ts';

const skip = await checkRequirements(NEEDS.redis);

describe('three masters of Redis Cluster with a replica each', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    ensemble = await startSystem(defineRedisCluster(1));
  });
  after(() => ensemble.stop());

  it('tells a master cut off from the others, as pings go round', () =>
    // Which node is pinged when is partly random: measured, but without a bound.
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: null, timeoutMs: 18_000 }));
});

describe('the same, where the probes ask each other', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    ensemble = await startSystem({ ...defineRedisCluster(1), label: 'redis-asked' }, [
      '--ask',
      'peers',
    ]);
  });
  after(() => ensemble.stop());

  it('knows a master cut off from the others without waiting for its pings', () =>
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: 6000, timeoutMs: 18_000 }));
});
