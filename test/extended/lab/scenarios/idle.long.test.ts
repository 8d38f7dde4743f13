import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Agreement, watchAgreement } from '../harness/agreement.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { HAPROXY } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';
import { type ScenarioContext, testKilledLeader } from './shared/core-scenarios.ts';
import { collectAlarms } from './shared/steady-scenarios.ts';

const NETWORK = 'mesh, idle timeout 5 s';
/** More than twice the proxy's idle timeout. */
const WATCHED_MS = 12_000;

const skip = await checkRequirements(NEEDS.mesh);

describe('three members behind a proxy that closes silent connections', { skip }, () => {
  let ensemble: Ensemble;
  let agreement: Agreement;
  const getContext = (): ScenarioContext => ({ network: NETWORK, ensemble, agreement });

  before(async () => {
    const mesh = { ...HAPROXY, idleTimeoutS: 5 };
    ensemble = await createEnsemble(defineZooKeeper({ label: 'idle' }), { mesh });
    agreement = watchAgreement(ensemble);
    await startTogether(ensemble);
    await waitUntilSettled(ensemble);
  });
  after(() => ensemble.stop());

  it('keeps every member ready when all election links are gone', async () => {
    await waitUntilSettled(ensemble);
    await ensemble.watch.until('no election link is left', 30_000, (states) =>
      states.every(({ report }) => {
        const port = report?.ports.find(({ role }) => role === 'election');
        return port?.links.inbound === 0 && port.links.outbound === 0;
      }),
    );
    const alarms = collectAlarms(ensemble);
    await sleep(WATCHED_MS);
    record(createEmptyOutcome(NETWORK, 'all election links closed for being idle'));
    assert.deepEqual(await agreement.takeDisagreements(), []);
    assert.deepEqual(alarms(), []);
  });

  it('still detects the next election', () => testKilledLeader(getContext()));
});
