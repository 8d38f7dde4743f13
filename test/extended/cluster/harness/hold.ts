import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';
import { formatSeconds } from './case.ts';
import { type Ensemble, fetchReport, getPod, waitUntilHealthy } from './ensemble.ts';
import type { FaultInjector } from './fault-injector.ts';
import { runKubectl } from './kubernetes.ts';
import type { Timeline } from './timeline.ts';
import { startWriter } from './writer.ts';

const TIMEOUT_MS = 150_000;
const DETECTION_TIMEOUT_MS = 30_000;
/** The time for an election and for a client to reconnect. */
export const ELECTION_MS = 15_000;

interface HoldFixture {
  readonly ensemble: Ensemble;
  readonly faults: FaultInjector;
  readonly timeline: Timeline;
  /** Labels of the writing client's pod. */
  readonly client?: Readonly<Record<string, string>>;
}

/**
 * Deletes a pod while another member is partitioned, and checks that the stop waits for the repair.
 */
export async function assertStopWaitsForRepair(fixture: HoldFixture): Promise<string> {
  const { ensemble, faults, timeline, client } = fixture;
  const { namespace } = ensemble;
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const stopWriter = await startWriter(namespace, client);
  const heal = await faults.isolate(namespace, 'zookeeper-0');
  const isolatedAt = timeline.now();
  await timeline.waitFor(isolatedAt, 'zookeeper-0', 'kubelet', false, DETECTION_TIMEOUT_MS);
  const { uid } = (await getPod(namespace, 'zookeeper-2')).metadata;
  await runKubectl(namespace, ['delete', 'pod', 'zookeeper-2', '--wait=false']);
  const deleted = timeline.now();
  await eventually({
    what: 'the probe of zookeeper-2 reports a pending stop request',
    withinMs: DETECTION_TIMEOUT_MS,
    check: async () =>
      (await fetchReport(ensemble, 'zookeeper-2')).stopping === null ? null : true,
  });
  const held = await getPod(namespace, 'zookeeper-2');
  assert.equal(held.metadata.uid, uid);
  assert.notEqual(held.metadata.deletionTimestamp, undefined);
  assert.equal((await fetchReport(ensemble, 'zookeeper-2')).inQuorum, true);
  await heal();
  const gone = await eventually({
    what: 'zookeeper-2 has gone, now that zookeeper-0 is back',
    withinMs: TIMEOUT_MS,
    check: async () =>
      (await getPod(namespace, 'zookeeper-2')).metadata.uid === uid ? null : timeline.now(),
  });
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const { longestGapMs } = await stopWriter();
  assert.ok(longestGapMs < ELECTION_MS, `no write for ${longestGapMs} ms`);
  return `zookeeper-2 was held for ${formatSeconds(gone - deleted)}; longest gap of a writing client ${formatSeconds(longestGapMs / 1000)}`;
}
