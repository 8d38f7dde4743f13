import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { rabbitmq, resumeAndRestart } from '../systems/rabbitmq/rabbitmq.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.rabbitmq);

describe('three nodes of RabbitMQ', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(rabbitmq);
  });
  after(() => ensemble.stop());

  it('detects an isolated member', () =>
    testIsolatedMember(ensemble, 0, { notReadyWithinMs: 6000, timeoutMs: 25_000 }));
  it('detects a killed member and its recovery', () =>
    testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 3000 }));
  it('detects a hung node, which needs a restart after it resumes', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 25_000, timeoutMs: 25_000 }, resumeAndRestart));
});
