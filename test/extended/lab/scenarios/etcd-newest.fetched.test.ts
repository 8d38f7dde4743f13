import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { buildNewestEtcd, findEtcdFollower } from '../systems/etcd/etcd.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.newestEtcd);

describe("three members of etcd's newest release", { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(await buildNewestEtcd());
  });
  after(() => ensemble.stop());

  it('detects an isolated member', async () =>
    testIsolatedMember(ensemble, await findEtcdFollower(ensemble.members), {
      notReadyWithinMs: 4000,
      timeoutMs: 8000,
    }));
  it('detects a killed member and its recovery', async () =>
    testKilledMember(ensemble, await findEtcdFollower(ensemble.members), {
      notReadyWithinMs: 1500,
      timeoutMs: 3000,
    }));
  it('detects a hung server', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 25_000, timeoutMs: 25_000 }));
});
