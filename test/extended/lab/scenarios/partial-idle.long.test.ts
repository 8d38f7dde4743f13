import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createEnsemble, startTogether } from '../harness/ensemble.ts';
import { HAPROXY } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';
import { collectAlarms } from './shared/steady-scenarios.ts';

const NETWORK = 'mesh, five, idle timeout 5 s, `--ask peers`';
const WATCHED_MS = 30_000;

const skip = await checkRequirements(NEEDS.mesh);

describe('five members behind a proxy that closes silent connections', { skip }, () => {
  it('do not mistake closed election connections for a partition', async () => {
    const ensemble = await createEnsemble(defineZooKeeper({ label: 'partial-idle', size: 5 }), {
      mesh: { ...HAPROXY, idleTimeoutS: 5 },
      agentArguments: (pod) => [`--pod-name=${pod.address}`, '--ask=peers'],
    });
    try {
      await startTogether(ensemble);
      await waitUntilSettled(ensemble);
      await ensemble.watch.until('no election link is left', 60_000, (states) =>
        states.every(({ report }) => {
          const port = report?.ports.find(({ role }) => role === 'election');
          return port?.links.inbound === 0 && port.links.outbound === 0;
        }),
      );
      const alarms = collectAlarms(ensemble);
      await sleep(WATCHED_MS);
      const reaches = ensemble.watch.states.flatMap(({ report }) =>
        (report?.peers ?? []).map(({ reach }) => reach),
      );
      console.log(`reach of ${reaches.length} pairs: ${[...new Set(reaches)].join(', ')}`);
      record(createEmptyOutcome(NETWORK, 'all election links closed for being idle'));
      assert.deepEqual(alarms(), []);
    } finally {
      await ensemble.stop();
    }
  });
});
