import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { fetchOpenSearch, findClusterManager } from '../systems/opensearch/opensearch.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.elasticsearch);

/** A node that was not elected. */
async function findFollower(ensemble: Ensemble): Promise<number> {
  return ((await findClusterManager(ensemble)) + 1) % ensemble.members.length;
}

describe('three nodes of OpenSearch', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(await fetchOpenSearch());
  });
  after(() => ensemble.stop());

  it('detects a killed member and its recovery', async () =>
    testKilledMember(ensemble, await findFollower(ensemble), {
      notReadyWithinMs: 1500,
      timeoutMs: 3000,
    }));
  // The node gives up after three checks of 10 s, and the probe withdraws readiness after 80 % of
  // that time.
  it('detects an isolated member', async () =>
    testIsolatedMember(
      ensemble,
      await findFollower(ensemble),
      { notReadyWithinMs: 26_000, timeoutMs: 60_000 },
      'some',
    ));
  it('detects a hung server', async () =>
    testHungMember(ensemble, await findFollower(ensemble), {
      notReadyWithinMs: 45_000,
      timeoutMs: 45_000,
    }));
});
