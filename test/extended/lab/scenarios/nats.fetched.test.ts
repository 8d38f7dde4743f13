import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { buildNats, findMetaFollower, findMetaLeader } from '../systems/nats/nats.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.nats);

describe('three servers of NATS JetStream', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(await buildNats());
  });
  after(() => ensemble.stop());

  it('detects an isolated meta leader', async () =>
    testIsolatedMember(ensemble, await findMetaLeader(ensemble.members), {
      notReadyWithinMs: 4000,
      timeoutMs: 100_000,
    }));
  // A follower may send nothing until it starts an election, so the heartbeat timeout of the profile is the limit.
  it('detects an isolated follower', async () =>
    testIsolatedMember(ensemble, await findMetaFollower(ensemble.members), {
      notReadyWithinMs: 12_000,
      timeoutMs: 100_000,
    }));
  it('detects a killed member and its recovery', () =>
    testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 3000 }));
  it('detects a hung server', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 25_000, timeoutMs: 25_000 }));
});
