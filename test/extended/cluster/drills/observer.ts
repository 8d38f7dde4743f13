// Judges a response by what the incident really is. The responder cannot see these facts.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import type { Deployment } from '../acceptance/deployment.ts';
import { getPod } from '../harness/ensemble.ts';
import type { Fault, Incident } from './incident.ts';
import type { Observer } from './responder.ts';
import type { WriteControl } from './write-control.ts';

type FirstScreen = Pick<Incident, 'headline' | 'cause' | 'isCausedByRevision'>;

/** Returns the check of each screen of one response. */
export function checkScreens(expected: FirstScreen): Observer['onScreen'] {
  let isFirst = true;
  return ({ headline, cause }, exitCode) => {
    if (isFirst) {
      assert.equal(exitCode, 1);
      assert.match(headline, expected.headline);
      assert.equal(cause?.code, expected.cause);
    }
    // On a later screen, the latest change to the template is the responder's own repair.
    const commands = cause?.steps.flatMap((step) => step.commands ?? []) ?? [];
    // A screen that starts with another diagnosis applies only if that one fails.
    const isDeferred = commands[0]?.startsWith('quorum-probe diagnose ');
    if (!isDeferred && (!isFirst || !expected.isCausedByRevision))
      assert.doesNotMatch(commands.join('\n'), /rollout undo/, 'a harmless change is undone');
    isFirst = false;
  };
}

export interface IncidentObserver extends Observer {
  /** Checks the whole response once it has ended. */
  verify(outcome: 'healthy' | 'stop'): void;
  stop(): void;
}

/** Starts after the page, while no write commits. */
export async function observeResponse(
  deployment: Deployment,
  incident: Incident,
  { damaged = [], reportsDamage, kept, onAction, undo }: Fault,
  writes: WriteControl,
): Promise<IncidentObserver> {
  const actions: string[] = [];
  const emptied: string[] = [];
  const keptPod = kept === undefined ? undefined : await watchKeptPod(deployment, kept, writes);
  return {
    onScreen: checkScreens(incident),
    async beforeAction({ action: { name, empties }, pods }) {
      actions.push(name);
      await onAction?.(name);
      const isDamaged = (pod: string) => damaged.includes(pod) && !emptied.includes(pod);
      if (name === 'back-up-kept-members')
        assert.deepEqual(pods.filter(isDamaged), [], 'the advice calls a damaged member intact');
      // An action that names no pod, such as the repair of a storage class, reaches every member that waits for it.
      const reached = pods.length > 0 ? pods : damaged.filter(isDamaged);
      for (const pod of empties ? reached : []) {
        assert.equal(undo, undefined, `${pod} is emptied although it has the newest writes`);
        assert.ok(
          isDamaged(pod) || (await reportsDamage?.(pod)),
          `${pod} is emptied although it is not damaged`,
        );
        if (kept !== undefined && emptied.length > 0) await writeThrough(deployment, kept);
        emptied.push(pod);
      }
    },
    verify(outcome) {
      assert.equal(outcome, undo === undefined ? 'healthy' : 'stop');
      assert.ok(!keptPod?.wasStoppedEarly(), `${kept} was restarted before writes returned`);
      if (outcome === 'stop') assert.ok(!actions.includes('promote-replica'));
      let next = 0;
      for (const name of incident.actions ?? []) {
        next = actions.indexOf(name, next) + 1;
        assert.ok(next > 0, `${name} is missing or out of order in: ${actions.join(', ')}`);
      }
    },
    stop: () => keptPod?.stop(),
  };
}

/** A second member may lose its data only after writes commit again. */
async function writeThrough({ setup, servers }: Deployment, pod: string): Promise<void> {
  const pickAddress = () => servers.addresses.get(pod) ?? assert.fail(`${pod} has no address`);
  const [lane = assert.fail('the setup has no lane')] = setup.listLanes({
    ...servers,
    pickAddress,
  });
  const client = await lane.connect(randomUUID());
  await client.write(0).finally(() => client.close());
}

const podEvent = z.object({
  object: z.object({
    metadata: z.object({ uid: z.string(), deletionTimestamp: z.string().optional() }),
  }),
});

async function watchKeptPod({ api, namespace }: Deployment, name: string, writes: WriteControl) {
  const { uid } = (await getPod(namespace, name)).metadata;
  const countsAtPage = String(writes.countWrites());
  let wasStoppedEarly = false;
  const stop = api.watch(
    `/api/v1/namespaces/${namespace}/pods?watch=true&fieldSelector=metadata.name=${name}`,
    (event) => {
      const { metadata } = podEvent.parse(event).object;
      const isStopped = metadata.uid !== uid || metadata.deletionTimestamp !== undefined;
      wasStoppedEarly ||= isStopped && String(writes.countWrites()) === countsAtPage;
    },
  );
  return { stop, wasStoppedEarly: () => wasStoppedEarly };
}
