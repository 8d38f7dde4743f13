import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { type Place, waitUntil } from '../harness/system.ts';
import type { PodState } from '../harness/watch.ts';
import { fetchKafka } from '../systems/kafka/kafka.ts';

const OPTIONS = ['--ask=server,peers'];
const TIMEOUT_MS = 90_000;
/** The settle time of 5 s, and a few polls. */
const READY_AFTER_REJOIN_MS = 9_000;

const skip = await checkRequirements(NEEDS.jvm);

test('a controller that restarts without a quorum does not serve until it has one', {
  skip,
}, async (t) => {
  const ensemble = await startEnsemble(await fetchKafka('controller'), OPTIONS);
  t.after(() => ensemble.stop());
  const { watch, members } = ensemble;
  const first = getMember(ensemble, 0);
  await Promise.all(members.map(({ server }) => server.stop('SIGKILL')));
  const previousLength = (await readLog(first)).length;
  const readNewLog = async () => (await readLog(first)).slice(previousLength);
  await first.server.start();
  // Each failed election takes over a second, in which the sidecar polls at least once.
  await waitUntil('three elections have failed', async () =>
    /(?:Completed transition to Prospective.*){3}/s.test(await readNewLog()),
  );
  await watch.until('the status names the missing metadata', TIMEOUT_MS, ([state]) =>
    hasStatus(state, 'not-serving', /not loaded the cluster metadata/),
  );
  assert.equal(watch.states[0]?.readyz, 503);

  await getMember(ensemble, 1).server.start();
  await waitUntil('the metadata is loaded', async () =>
    /Loaded new metadata/.test(await readNewLog()),
  );
  await watch.until(
    'the controller serves and is ready',
    READY_AFTER_REJOIN_MS,
    ([state]) => state?.readyz === 200 && state.report?.asked.server?.state === 'serving',
  );
  await assertNoRejectedRequest(ensemble);
});

test('controllers with metadata.version 3.6 are ready, and the status names the version', {
  skip,
}, async (t) => {
  const system = await fetchKafka('controller', null, null, '3.6');
  const ensemble = await startEnsemble(system, OPTIONS);
  t.after(() => ensemble.stop());
  await ensemble.watch.until('every sidecar reports the reason', TIMEOUT_MS, (states) =>
    states.every(
      (state) =>
        state.readyz === 200 &&
        hasStatus(state, 'unknown', /metadata\.version/) &&
        state.report?.findings.some(({ code }) => code === 'server-status-unknown'),
    ),
  );
  await assertNoRejectedRequest(ensemble);
});

function hasStatus(pod: PodState | undefined, state: string, reason: RegExp): boolean {
  const status = pod?.report?.asked.server;
  return status?.state === state && reason.test(status.reason ?? '');
}

function readLog({ directory }: Place): Promise<string> {
  return readFile(join(directory, 'kafka.log'), 'utf8');
}

async function assertNoRejectedRequest({ members }: Ensemble): Promise<void> {
  for (const member of members) {
    const lines = (await readLog(member)).split('\n');
    assert.deepEqual(
      lines.filter((line) => /UnsupportedVersionException|clientId=quorum-probe/.test(line)),
      [],
    );
  }
}
