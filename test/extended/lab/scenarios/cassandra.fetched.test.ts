import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { fetchCassandra } from '../systems/cassandra/cassandra.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.jvm);

describe('three nodes of Cassandra', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(await fetchCassandra());
  });
  after(() => ensemble.stop());

  it('detects a killed member and its recovery', () =>
    testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 8000 }));
  it('detects an isolated member', () =>
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: 8000, timeoutMs: 35_000 }));
  it('detects a hung server', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 20_000, timeoutMs: 25_000 }));
});
