import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { etcd, findEtcdFollower } from '../systems/etcd/etcd.ts';
import {
  observe,
  testHungMember,
  testIsolatedMember,
  testKilledMember,
} from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.etcd);

describe('three members of etcd', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(etcd);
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
  it('detects that both peers are frozen, although their kernels accept new connections', async () => {
    const subject = getMember(ensemble, 2);
    const signalPeers = async (signal: NodeJS.Signals) => {
      for (const member of ensemble.members) if (member !== subject) member.server.signal(signal);
    };
    // The member must stay unready while it keeps opening connections.
    const during = async () => {
      await ensemble.watch.when(2, 15_000, ({ readyz }) => readyz === 503);
      assert.equal(await ensemble.watch.when(2, 8000, ({ readyz }) => readyz === 200), null);
      return null;
    };
    await observe(
      ensemble,
      'both peers frozen',
      subject,
      { notReadyWithinMs: 15_000, timeoutMs: 15_000 },
      {
        fault: () => signalPeers('SIGSTOP'),
        repair: () => signalPeers('SIGCONT'),
        during,
      },
    );
  });
  it('detects a hung server', () =>
    testHungMember(ensemble, 2, { notReadyWithinMs: 25_000, timeoutMs: 25_000 }));
});
