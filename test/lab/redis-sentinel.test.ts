import { after, before, describe, it } from 'node:test';
import { checkRequirements, NEEDS } from './requirements.ts';
import { redisSentinel } from './systems/redis.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './systems/scenarios.ts';
import { type SystemEnsemble, startSystem } from './systems/system.ts';

const skip = await checkRequirements(NEEDS.sentinel);

describe('three sentinels', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    ensemble = await startSystem(redisSentinel);
  });
  after(() => ensemble.stop());

  it('knows a member cut off from its majority before the others do', () =>
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: 4000, timeoutMs: 14_000 }));
  it('follows a member that is killed and comes back', () =>
    testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 3000 }));
  it('tells a hung process', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 25_000, timeoutMs: 25_000 }));
});
