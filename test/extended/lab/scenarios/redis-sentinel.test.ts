import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { redisSentinel } from '../systems/redis/redis.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.sentinel);

describe('three sentinels', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(redisSentinel);
  });
  after(() => ensemble.stop());

  it('detects an isolated member', () =>
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: 4000, timeoutMs: 14_000 }));
  it('detects a killed member and its recovery', () =>
    testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 3000 }));
  it('detects a hung server', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 25_000, timeoutMs: 25_000 }));
});
