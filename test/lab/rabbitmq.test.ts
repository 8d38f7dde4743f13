import { after, before, describe, it } from 'node:test';
import { checkRequirements, NEEDS } from './requirements.ts';
import { rabbitmq, resumeAndRestart } from './systems/rabbitmq.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './systems/scenarios.ts';
import { type SystemEnsemble, startSystem } from './systems/system.ts';

const skip = await checkRequirements(NEEDS.rabbitmq);

describe('three nodes of RabbitMQ', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    ensemble = await startSystem(rabbitmq);
  });
  after(() => ensemble.stop());

  it('tells a member cut off from its majority', () =>
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: 6000, timeoutMs: 25_000 }));
  it('follows a member that is killed and comes back', () =>
    testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 3000 }));
  it('tells a hung process, which must be restarted once it goes on', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 25_000, timeoutMs: 25_000 }, resumeAndRestart));
});
