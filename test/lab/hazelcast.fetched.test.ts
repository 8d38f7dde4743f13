import { after, before, describe, it } from 'node:test';
import { checkRequirements, NEEDS } from './requirements.ts';
import { fetchHazelcast } from './systems/hazelcast.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './systems/scenarios.ts';
import { type SystemEnsemble, startSystem } from './systems/system.ts';

const skip = await checkRequirements(NEEDS.hazelcast);

describe('three members of Hazelcast', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    ensemble = await startSystem(await fetchHazelcast());
  });
  after(() => ensemble.stop());

  it('detects a killed member and its recovery', () =>
    testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 3000 }));
  it('detects an isolated member', () =>
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: 20_000, timeoutMs: 90_000 }));
  it('detects a hung server', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 40_000, timeoutMs: 40_000 }));
});
