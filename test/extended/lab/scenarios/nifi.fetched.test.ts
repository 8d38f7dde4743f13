import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { fetchNifi, findNodeRoles } from '../systems/nifi/nifi.ts';
import { testShortLivedConnections, testUndetectableIsolation } from './shared/short-lived.ts';
import { testHungMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.nifi);

describe('three nodes of NiFi', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(await fetchNifi());
  });
  after(() => ensemble.stop());

  it('stay healthy while heartbeat connections open and close', () =>
    testShortLivedConnections(ensemble, 'cluster', 20_000));
  it('stay ready if one node is isolated', async () => {
    const { other } = await findNodeRoles(ensemble);
    await testUndetectableIsolation(ensemble, other, { reporters: [other], timeoutMs: 15_000 });
  });
  it('stay ready if the coordinator is isolated', async () => {
    const { coordinator, other, third } = await findNodeRoles(ensemble);
    await testUndetectableIsolation(ensemble, coordinator, {
      reporters: [other, third],
      timeoutMs: 15_000,
    });
  });
  it('detect a killed node and its recovery', async () => {
    const { other } = await findNodeRoles(ensemble);
    await testKilledMember(ensemble, other, {
      notReadyWithinMs: 1500,
      timeoutMs: 8000,
    });
  });
  it('detect a hung node', async () => {
    const { other } = await findNodeRoles(ensemble);
    await testHungMember(ensemble, other, {
      notReadyWithinMs: null,
      timeoutMs: 16_000,
    });
  });
});
