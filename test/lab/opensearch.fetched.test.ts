import { after, before, describe, it } from 'node:test';
import { checkRequirements, NEEDS } from './requirements.ts';
import { fetchOpenSearch, findClusterManager } from './systems/opensearch.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './systems/scenarios.ts';
import { type SystemEnsemble, startSystem } from './systems/system.ts';

const skip = await checkRequirements(NEEDS.elasticsearch);

/** A node that was not elected. */
async function follower(ensemble: SystemEnsemble): Promise<number> {
  return ((await findClusterManager(ensemble)) + 1) % ensemble.members.length;
}

describe('three nodes of OpenSearch', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    ensemble = await startSystem(await fetchOpenSearch());
  });
  after(() => ensemble.stop());

  it('follows a member that is killed and comes back', async () =>
    testKilledMember(ensemble, await follower(ensemble), {
      notReadyWithinMs: 1500,
      timeoutMs: 3000,
    }));
  // Its checks fail three times, after ten seconds each: silence withdraws readiness after 0.8 of that.
  it('reports a member cut off from the others', async () =>
    testIsolatedMember(
      ensemble,
      await follower(ensemble),
      { notReadyWithinMs: 26_000, timeoutMs: 60_000 },
      'some',
    ));
  it('reports a hung process', async () =>
    testHungMember(ensemble, await follower(ensemble), {
      notReadyWithinMs: 45_000,
      timeoutMs: 45_000,
    }));
});
