import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import type { Member } from '../harness/members.ts';
import { HAPROXY, type MeshOptions } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';
import { collectAlarms } from './shared/steady-scenarios.ts';

/** The duration for each network. The second half has the pauses. */
const SECONDS = Number(process.env['QUORUM_LAB_SOAK_SECONDS'] ?? 90);
const PAUSES_S = [1, 2, 3, 5];
/** The time between two pauses, long enough for findings to clear. */
const REST_MS = 6_000;
const WRITERS = 8;

const skip = await checkRequirements(NEEDS.mesh);

const NETWORKS: readonly { readonly network: string; readonly mesh?: MeshOptions }[] = [
  { network: 'plain' },
  { network: 'mesh', mesh: HAPROXY },
];

for (const { network, mesh } of NETWORKS) {
  describe(`members that are paused for a few seconds: ${network}`, { skip }, () => {
    it('keeps every member ready, and does not mistake the end of a load for a silent peer', async () => {
      const ensemble = await createEnsemble(defineZooKeeper({ label: `pauses-${network}` }), {
        ...(mesh === undefined ? {} : { mesh }),
      });
      try {
        await startTogether(ensemble);
        await waitUntilSettled(ensemble);
        await loadAndRest(ensemble, network);
        await pauses(ensemble, network);
      } finally {
        await ensemble.stop();
      }
    });
  });
}

/** Writes at full speed and then stays idle. Neither may cause a finding. */
async function loadAndRest(ensemble: Ensemble, network: string): Promise<void> {
  const alarms = collectAlarms(ensemble);
  let written = 0;
  const addresses = ensemble.fabric.pods.map(({ address }) => address);
  const args = [String(PORTS.client), ...addresses, '--pause-ms=0'];
  const writers = Array.from({ length: WRITERS }, () =>
    startInFabric(ensemble.fabric, 'extended/lab/harness/writer.ts', args, () => {
      written += 1;
    }),
  );
  const loadMs = SECONDS * 250;
  await sleep(loadMs);
  for (const writer of writers) await writer.stop();
  await sleep(loadMs);
  const perSecond = Math.round(written / (loadMs / 1000));
  record(
    createEmptyOutcome(network, `${perSecond} writes a second for ${loadMs / 1000} s, then idle`),
  );
  assert.deepEqual(alarms(), []);
}

async function pauses(ensemble: Ensemble, network: string): Promise<void> {
  const endsAt = Date.now() + SECONDS * 500;
  do {
    for (const seconds of PAUSES_S) {
      await pause(ensemble, network, seconds, true);
      await pause(ensemble, network, seconds, false);
    }
  } while (Date.now() < endsAt);
}

/** Pauses the leader or a follower, and records the other members' findings. */
async function pause(
  ensemble: Ensemble,
  network: string,
  seconds: number,
  isLeader: boolean,
): Promise<void> {
  await waitUntilSettled(ensemble);
  const { leader, followers } = groupByRole(ensemble);
  const stopped: Member = isLeader ? leader : followers[0];
  const flips = new Set<string>();
  const codes = new Set<string>();
  const unsubscribe = ensemble.watch.subscribe((sample) => {
    if (sample.kind === 'readyz' && sample.status === 503) flips.add(sample.text);
    if (sample.kind !== 'report' || sample.pod === stopped.pod.index) return;
    for (const { code, severity } of sample.report.findings) {
      if (severity !== 'info') codes.add(code);
    }
  });
  stopped.server.signal('SIGSTOP');
  await sleep(seconds * 1000);
  stopped.server.signal('SIGCONT');
  await sleep(REST_MS);
  unsubscribe();
  const who = isLeader ? 'leader' : 'follower';
  console.log(
    `${network}, ${who} stopped for ${seconds} s: the other members report ${[...codes].join(', ') || 'nothing'}`,
  );
  record({
    ...createEmptyOutcome(network, `${who} stopped for ${seconds} s`),
    finding: codes.size === 0 ? null : { name: [...codes].join(', '), seconds: null },
  });
  assert.deepEqual(
    [...flips],
    [],
    `every member must stay ready while the ${who} is paused for ${seconds} s`,
  );
}
