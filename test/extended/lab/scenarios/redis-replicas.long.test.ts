import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { defineRedisCluster } from '../systems/redis/redis.ts';
import { testIsolatedMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.redis);

describe('three masters of Redis Cluster with a replica each', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(defineRedisCluster(1));
  });
  after(() => ensemble.stop());

  it('detects an isolated master from unacknowledged pings', () =>
    // Redis pings nodes in a partly random order, so the time is measured but not asserted.
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: null, timeoutMs: 18_000 }));
});

describe('Redis Cluster with replicas and --ask peers', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble({ ...defineRedisCluster(1), label: 'redis-asked' }, [
      '--ask',
      'peers',
    ]);
  });
  after(() => ensemble.stop());

  it('detects an isolated master without waiting for its pings', () =>
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: 6000, timeoutMs: 18_000 }));
});
