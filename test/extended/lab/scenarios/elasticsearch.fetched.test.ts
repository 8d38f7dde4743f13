import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { fetchElasticsearch, findElectedMaster } from '../systems/elasticsearch/elasticsearch.ts';
import {
  testHungMember,
  testIsolatedMember,
  testIsolationWithPeerQueries,
  testKilledMember,
} from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.elasticsearch);

/** A node that was not elected. */
async function findFollower(ensemble: Ensemble): Promise<number> {
  return ((await findElectedMaster(ensemble)) + 1) % ensemble.members.length;
}

describe('three nodes of Elasticsearch', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(await fetchElasticsearch());
  });
  after(() => ensemble.stop());

  it('detects a killed member and its recovery', async () =>
    testKilledMember(ensemble, await findFollower(ensemble), {
      notReadyWithinMs: 1500,
      timeoutMs: 3000,
    }));
  // The node gives up after three checks of 10 s, and the probe withdraws readiness after 80 % of
  // that time.
  it('detects an isolated node from missing heartbeats before the node starts an election', async () =>
    testIsolatedMember(
      ensemble,
      await findFollower(ensemble),
      {
        notReadyWithinMs: 26_000,
        timeoutMs: 60_000,
      },
      'some',
    ));
  it('detects an isolated master long before the master does', async () =>
    testIsolatedMember(ensemble, await findElectedMaster(ensemble), {
      notReadyWithinMs: 4000,
      timeoutMs: 50_000,
      // The other nodes exchange no heartbeats until they have elected a new master.
      othersReadyMs: 20_000,
    }));
  it('detects a hung server', async () =>
    testHungMember(ensemble, await findFollower(ensemble), {
      notReadyWithinMs: 45_000,
      timeoutMs: 45_000,
    }));
});

describe('three Elasticsearch nodes with --ask peers', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    const system = { ...(await fetchElasticsearch()), label: 'elastic-asked' };
    ensemble = await startEnsemble(system, ['--ask', 'peers']);
  });
  after(() => ensemble.stop());

  it('detects an isolated node within seconds', async () =>
    testIsolationWithPeerQueries(ensemble, await findFollower(ensemble), {
      notReadyWithinMs: 4000,
      timeoutMs: 8000,
    }));
});
