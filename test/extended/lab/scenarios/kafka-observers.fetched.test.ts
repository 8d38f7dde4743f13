import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { fetchKafka } from '../systems/kafka/kafka.ts';

const TIMEOUT_MS = 60_000;
/** This period includes several polls of the server and of the peers. */
const KEEP_LIST_MS = 8_000;

const skip = await checkRequirements(NEEDS.jvm);

for (const voters of [1, 2]) {
  describe(`a dynamic Kafka quorum in which ${voters} of 3 controllers vote`, { skip }, () => {
    let ensemble: Ensemble;

    before(async () => {
      const system = await fetchKafka('controller', null, voters);
      // The sidecars are configured with three voters, so they warn that the lists differ.
      ensemble = await startEnsemble({ ...system, verdict: 'degraded' }, ['--ask=server,peers']);
    });
    after(() => ensemble.stop());

    it('counts only the voters on every member', () =>
      ensemble.watch.until("every sidecar uses the leader's list", TIMEOUT_MS, (states) =>
        states.every(({ report }) => report?.quorum.size === voters),
      ));

    it('holds the stop of each voter', async () => {
      for (let index = 0; index < voters; index += 1)
        assert.equal(await requestStop(ensemble, index), '503');
    });

    it('keeps the list after the leader has died', async () => {
      const { watch, members } = ensemble;
      const leader = watch.states.findIndex(({ report }) => report?.role === 'leader');
      await getMember(ensemble, leader).server.stop('SIGKILL');
      const changes = members.map(({ pod }) =>
        watch.when(
          pod.index,
          KEEP_LIST_MS,
          ({ report }) => report !== null && report.quorum.size !== voters,
        ),
      );
      assert.deepEqual(await Promise.all(changes), [null, null, null]);
    });
  });
}

/** Returns the HTTP status with which a member's sidecar answers a stop request. */
async function requestStop(ensemble: Ensemble, index: number): Promise<string | undefined> {
  const args = ['4s', getMember(ensemble, index).pod.address];
  let onLine = (_line: string): void => {};
  const response = new Promise<string>((resolve) => {
    onLine = resolve;
  });
  const program = startInFabric(
    ensemble.fabric,
    'extended/lab/harness/stop-client.ts',
    args,
    onLine,
  );
  return (await response.finally(() => program.stop())).split(' ')[1];
}
