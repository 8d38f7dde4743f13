import { after, before, describe, it } from 'node:test';
import { checkRequirements, NEEDS } from './requirements.ts';
import { fetchElasticsearch, findElectedMaster } from './systems/elasticsearch.ts';
import {
  testHungMember,
  testIsolatedMember,
  testIsolationWithPeerQueries,
  testKilledMember,
} from './systems/scenarios.ts';
import { type SystemEnsemble, startSystem } from './systems/system.ts';

const skip = await checkRequirements(NEEDS.elasticsearch);

/** A node that was not elected. */
async function follower(ensemble: SystemEnsemble): Promise<number> {
  return ((await findElectedMaster(ensemble)) + 1) % ensemble.members.length;
}

describe('three nodes of Elasticsearch', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    ensemble = await startSystem(await fetchElasticsearch());
  });
  after(() => ensemble.stop());

  it('follows a member that is killed and comes back', async () =>
    testKilledMember(ensemble, await follower(ensemble), {
      notReadyWithinMs: 1500,
      timeoutMs: 3000,
    }));
  // Its checks fail three times, after ten seconds each: silence withdraws readiness after 0.8 of that.
  it('tells a member cut off from the others by their silence, before it looks for another master', async () =>
    testIsolatedMember(
      ensemble,
      await follower(ensemble),
      {
        notReadyWithinMs: 26_000,
        timeoutMs: 60_000,
      },
      'some',
    ));
  it('knows an elected master cut off from the others long before it knows itself', async () =>
    testIsolatedMember(ensemble, await findElectedMaster(ensemble), {
      notReadyWithinMs: 4000,
      timeoutMs: 50_000,
      // Without a master nobody hears anybody, until the others have elected another.
      othersReadyMs: 20_000,
    }));
  it('tells a hung process', async () =>
    testHungMember(ensemble, await follower(ensemble), {
      notReadyWithinMs: 45_000,
      timeoutMs: 45_000,
    }));
});

describe('three nodes of Elasticsearch whose probes ask each other', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    const system = { ...(await fetchElasticsearch()), label: 'elastic-asked' };
    ensemble = await startSystem(system, ['--ask', 'peers']);
  });
  after(() => ensemble.stop());

  it('know at once a member cut off from the others', async () =>
    testIsolationWithPeerQueries(ensemble, await follower(ensemble), {
      notReadyWithinMs: 4000,
      timeoutMs: 8000,
    }));
});
