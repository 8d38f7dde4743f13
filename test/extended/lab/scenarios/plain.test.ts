import { after, before, describe, it } from 'node:test';
import { type Agreement, watchAgreement } from '../harness/agreement.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';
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
} from './shared/core-scenarios.ts';
import { testClientStorm } from './shared/steady-scenarios.ts';

const skip = await checkRequirements(NEEDS.ensemble);

describe('three members without a mesh', { skip }, () => {
  let ensemble: Ensemble;
  let agreement: Agreement;
  const getContext = (): ScenarioContext => ({ network: 'plain', ensemble, agreement });

  before(async () => {
    ensemble = await createEnsemble(defineZooKeeper({ label: 'plain' }));
    agreement = watchAgreement(ensemble);
    await startTogether(ensemble);
    await waitUntilSettled(ensemble);
  });
  after(() => ensemble.stop());

  // The storm comes first, because the retransmissions of a partition count as packet loss for a minute.
  it('stays ready through a storm of clients', () => testClientStorm(getContext()));
  it('detects a killed follower and its return', () => testKilledFollower(getContext()));
  it('detects a killed leader and its return', () => testKilledLeader(getContext()));
  it('reports that the last of three members has no quorum', () => testTwoKilled(getContext()));
  it('reports the stalled connection to an isolated follower', () =>
    testIsolatedFollower(getContext()));
  it('detects an isolated leader before ZooKeeper does', () => testIsolatedLeader(getContext()));
  it('detects a blocked quorum port', () => testBlockedPort(getContext(), 2888));
  it('keeps a member ready if only its election port is blocked', () =>
    testBlockedPort(getContext(), 3888));
  it('detects a hung process', () => testHungFollower(getContext()));
  it('reports the outage if the agent restarts during it', () => testRestartedAgent(getContext()));
});
