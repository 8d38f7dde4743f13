import assert from 'node:assert/strict';
import { eventually } from '../support/eventually.ts';
import type { Breaker } from './breaker.ts';
import { seconds } from './case.ts';
import { type Ensemble, healthy, podOf, reportOf } from './ensemble.ts';
import { kubectlIn } from './kubernetes.ts';
import type { Timeline } from './timeline.ts';
import { startWriter } from './writer.ts';

const PATIENCE_MS = 150_000;
const SHOWN_MS = 30_000;
/** The time for an election and for a client to reconnect. */
export const ELECTION_MS = 15_000;

interface Held {
  readonly ensemble: Ensemble;
  readonly breaker: Breaker;
  readonly timeline: Timeline;
  /** Labels of the writing client's pod. */
  readonly client?: Readonly<Record<string, string>>;
}

/**
 * Deletes a pod while another member is partitioned, and checks that the stop waits for the repair.
 */
export async function stopWaitsForRepair(given: Held): Promise<string> {
  const { ensemble, breaker, timeline, client } = given;
  const { namespace } = ensemble;
  await healthy(ensemble, PATIENCE_MS);
  const stopWriter = await startWriter(namespace, client);
  const heal = await breaker.cut(namespace, 'zookeeper-0');
  const cut = timeline.now();
  await timeline.when(cut, 'zookeeper-0', 'kubelet', false, SHOWN_MS);
  const { uid } = (await podOf(namespace, 'zookeeper-2')).metadata;
  await kubectlIn(namespace, ['delete', 'pod', 'zookeeper-2', '--wait=false']);
  const deleted = timeline.now();
  await eventually({
    what: 'the probe of zookeeper-2 says that it is asked to stop',
    withinMs: SHOWN_MS,
    ask: async () => ((await reportOf(ensemble, 'zookeeper-2')).stopping === null ? null : true),
  });
  const held = await podOf(namespace, 'zookeeper-2');
  assert.equal(held.metadata.uid, uid);
  assert.notEqual(held.metadata.deletionTimestamp, undefined);
  assert.equal((await reportOf(ensemble, 'zookeeper-2')).inQuorum, true);
  await heal();
  const gone = await eventually({
    what: 'zookeeper-2 has gone, now that zookeeper-0 is back',
    withinMs: PATIENCE_MS,
    ask: async () =>
      (await podOf(namespace, 'zookeeper-2')).metadata.uid === uid ? null : timeline.now(),
  });
  await healthy(ensemble, PATIENCE_MS);
  const { longestGapMs } = await stopWriter();
  assert.ok(longestGapMs < ELECTION_MS, `no write for ${longestGapMs} ms`);
  return `zookeeper-2 was held for ${seconds(gone - deleted)}; longest gap of a writing client ${seconds(longestGapMs / 1000)}`;
}
