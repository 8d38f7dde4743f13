import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { fetchKafka } from '../systems/kafka/kafka.ts';
import { findFollower, testIsolatedMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.jvm);

for (const roles of ['controller', 'broker,controller'] as const) {
  describe(`three Kafka nodes with the roles ${roles}`, { skip }, () => {
    let ensemble: Ensemble;

    before(async () => {
      ensemble = await startEnsemble(await fetchKafka(roles));
    });
    after(() => ensemble.stop());

    it('detects a killed member and its recovery', () =>
      testKilledMember(ensemble, findFollower(ensemble), {
        notReadyWithinMs: 1500,
        timeoutMs: 8000,
      }));
    it('detects an isolated member', () =>
      testIsolatedMember(
        ensemble,
        findFollower(ensemble),
        {
          notReadyWithinMs: 6000,
          timeoutMs: 20_000,
        },
        'some',
      ));
  });
}
