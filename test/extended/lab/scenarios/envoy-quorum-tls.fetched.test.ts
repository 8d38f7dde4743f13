import { after, before, describe } from 'node:test';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { ENVOY } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';
import { defineQuorumTlsSuite } from './shared/quorum-tls.ts';

const skip = await checkRequirements(NEEDS.envoy);

describe('ZooKeeper behind an Envoy that does not retry connections', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await createEnsemble(defineZooKeeper({ label: 'tls' }), {
      mesh: ENVOY,
      agentArguments: () => ['--ask=server,peers,envoy'],
    });
    await startTogether(ensemble);
  });
  after(() => ensemble.stop());

  defineQuorumTlsSuite('mesh, Envoy', () => ensemble);
});
