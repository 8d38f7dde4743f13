import { after, before, describe, it } from 'node:test';
import { checkRequirements, NEEDS } from './requirements.ts';
import { raft } from './systems/raft.ts';
import {
  findFollower,
  testHungMember,
  testIsolatedMember,
  testKilledMember,
} from './systems/scenarios.ts';
import { type SystemEnsemble, startSystem } from './systems/system.ts';

const skip = await checkRequirements(NEEDS.raft);

describe('three servers on hashicorp/raft, by the profile consul', { skip }, () => {
  let ensemble: SystemEnsemble;

  before(async () => {
    ensemble = await startSystem(await raft());
  });
  after(() => ensemble.stop());

  it('knows a follower cut off from its majority', () =>
    testIsolatedMember(
      ensemble,
      findFollower(ensemble),
      { notReadyWithinMs: 6000, timeoutMs: 30_000 },
      'some',
    ));
  it('follows a member that is killed and comes back', () =>
    testKilledMember(ensemble, findFollower(ensemble), {
      notReadyWithinMs: 1500,
      timeoutMs: 3000,
    }));
  it('reports a hung process', () =>
    testHungMember(ensemble, findFollower(ensemble), {
      notReadyWithinMs: 25_000,
      timeoutMs: 25_000,
    }));
});
