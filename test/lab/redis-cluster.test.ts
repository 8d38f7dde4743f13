import { after, before, describe, it } from 'node:test';
import { checkRequirements, NEEDS } from './requirements.ts';
import { redisCluster } from './systems/redis.ts';
import { memberCut, memberHung, memberKilled } from './systems/scenarios.ts';
import { type SystemEnsemble, startSystem } from './systems/system.ts';

const skip = await checkRequirements(NEEDS.redis);

describe('three masters of Redis Cluster', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    ensemble = await startSystem(redisCluster(0));
  });
  after(() => ensemble.stop());

  it('knows a member cut off from its majority before the others do', () =>
    memberCut(ensemble, 0, { notReadyWithinMs: 4000, patienceMs: 14_000 }));
  it('follows a member that is killed and comes back', () =>
    memberKilled(ensemble, 1, { notReadyWithinMs: 1500, patienceMs: 3000 }));
  it('tells a hung process', () =>
    memberHung(ensemble, 2, { notReadyWithinMs: 25_000, patienceMs: 25_000 }));
});
