import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { TimingError } from '../../../support/timing.ts';
import { watchAgreement } from '../harness/agreement.ts';
import { createEnsemble, startTogether } from '../harness/ensemble.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import type { Member } from '../harness/members.ts';
import { HAPROXY } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';
import { collectAlarms } from './shared/steady-scenarios.ts';

/** `npm run test:soak` sets ten minutes. The default is short because CI runs it. */
const SECONDS = Number(process.env['QUORUM_LAB_SOAK_SECONDS'] ?? 45);
const WRITERS = 5;

const skip = await checkRequirements(NEEDS.mesh);

describe('a healthy meshed ensemble under client load', { skip }, () => {
  it(`raises no alarm in ${SECONDS} s`, async () => {
    const ensemble = await createEnsemble(defineZooKeeper({ label: 'soak' }), { mesh: HAPROXY });
    try {
      const agreement = watchAgreement(ensemble);
      await startTogether(ensemble);
      await waitUntilSettled(ensemble);
      const written: string[] = [];
      const addresses = ensemble.fabric.pods.map(({ address }) => address);
      const args = [String(PORTS.client), ...addresses];
      for (let index = 0; index < WRITERS; index++) {
        startInFabric(ensemble.fabric, 'extended/lab/harness/writer.ts', args, (line) =>
          written.push(line),
        );
      }
      const alarms = collectAlarms(ensemble);
      const logged = await measureLogs(ensemble.members);
      await sleep(SECONDS * 1000);
      record(createEmptyOutcome('mesh', `healthy for ${SECONDS} s, ${written.length} writes`));
      assert.deepEqual(await readWarnings(ensemble.members, logged), []);
      assert.deepEqual(await agreement.takeDisagreements(), []);
      assert.deepEqual(alarms(), []);
      if (written.length <= SECONDS * WRITERS) {
        throw new TimingError(`${written.length} writes are too few for a load test`);
      }
    } finally {
      await ensemble.stop();
    }
  });
});

async function measureLogs(members: readonly Member[]): Promise<number[]> {
  return Promise.all(members.map(async (member) => (await member.agentLog()).length));
}

/** Returns the new log lines that are above the info level or are not JSON. */
async function readWarnings(
  members: readonly Member[],
  since: readonly number[],
): Promise<string[]> {
  const logs = await Promise.all(members.map((member) => member.agentLog()));
  return logs
    .flatMap((log, index) => log.slice(since[index]).split('\n'))
    .filter(Boolean)
    .filter((line) => {
      if (!line.startsWith('{')) return true;
      const { level }: { level?: unknown } = JSON.parse(line);
      return level !== 'info';
    });
}
