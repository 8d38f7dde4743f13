import { after, before, describe, it } from 'node:test';
import { type Agreement, watchAgreement } from './agreement.ts';
import {
  type ScenarioContext,
  testBlockedPort,
  testHungFollower,
  testIsolatedFollower,
  testIsolatedLeader,
  testKilledFollower,
  testKilledLeader,
  testRestartedAgent,
  testTwoKilled,
} from './core-scenarios.ts';
import { createEnsemble, type Ensemble, startTogether } from './ensemble.ts';
import { checkRequirements, NEEDS } from './requirements.ts';
import { waitUntilSettled } from './scenario.ts';
import { testClientStorm } from './steady-scenarios.ts';

const skip = await checkRequirements(NEEDS.ensemble);

describe('three members without a mesh', { skip }, () => {
  let ensemble: Ensemble;
  let agreement: Agreement;
  const stage = (): ScenarioContext => ({ network: 'plain', ensemble, agreement });

  before(async () => {
    ensemble = await createEnsemble({ label: 'plain', size: 3 });
    agreement = watchAgreement(ensemble);
    await startTogether(ensemble);
    await waitUntilSettled(ensemble);
  });
  after(() => ensemble.stop());

  it('follows a follower that is killed and comes back', () => testKilledFollower(stage()));
  it('follows a leader that is killed and comes back', () => testKilledLeader(stage()));
  it('says that the last of three has no quorum', () => testTwoKilled(stage()));
  it('names the stalled link to a follower that fell silent', () => testIsolatedFollower(stage()));
  it('knows a leader that fell silent before ZooKeeper does', () => testIsolatedLeader(stage()));
  it('tells a blocked quorum port', () => testBlockedPort(stage(), 2888));
  it('keeps a member ready whose election port alone is blocked', () =>
    testBlockedPort(stage(), 3888));
  it('tells a hung process', () => testHungFollower(stage()));
  it('stays ready through a storm of clients', () => testClientStorm(stage()));
  it('tells the truth from an agent restarted in mid-outage', () => testRestartedAgent(stage()));
});
