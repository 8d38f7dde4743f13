import { setTimeout as sleep } from 'node:timers/promises';
import type { Ensemble } from './ensemble.ts';
import type { Member } from './members.ts';
import type { Resolver } from './resolver.ts';

/** The settings of a StatefulSet and its headless Service that affect unready pods. */
export interface Policy {
  /** `OrderedReady` creates a pod only after the previous one is ready. */
  readonly management: 'OrderedReady' | 'Parallel';
  /** Whether the service publishes pods before they are ready. */
  readonly publishNotReadyAddresses: boolean;
}

const PROBE_PERIOD_MS = 1000;

/**
 * Imitates the StatefulSet controller, the kubelet and cluster DNS. It creates the pods, checks
 * their readiness every second and publishes their names. Throws if the pods are not all ready
 * within `withinMs`.
 */
export async function rollOut(
  { members, watch }: Ensemble,
  resolver: Resolver,
  policy: Policy,
  withinMs: number,
): Promise<void> {
  const deadline = Date.now() + withinMs;
  const made: Member[] = [];
  const isReady = ({ pod }: Member): boolean => watch.states[pod.index]?.readyz === 200;
  for (;;) {
    const shown = made.filter((member) => policy.publishNotReadyAddresses || isReady(member));
    await resolver.publish(shown.map(({ pod }) => pod));
    if (made.length === members.length && made.every(isReady)) return;
    const next = members.slice(
      made.length,
      policy.management === 'Parallel' ? undefined : made.length + 1,
    );
    if (policy.management === 'Parallel' || made.every(isReady)) {
      for (const member of next) {
        await Promise.all([member.server.start(), member.agent.start()]);
        made.push(member);
      }
    }
    if (Date.now() > deadline) {
      const states = made.map((member) => `${member.pod.name} ready ${isReady(member)}`);
      throw new Error(`not rolled out within ${withinMs} ms: ${states.join(', ')}`);
    }
    await sleep(PROBE_PERIOD_MS);
  }
}

/** Stops all containers, as if the StatefulSet had been deleted. */
export async function deleteAll({ members }: Ensemble, resolver: Resolver): Promise<void> {
  await Promise.all(members.flatMap(({ server, agent }) => [server.stop(), agent.stop()]));
  await resolver.publish([]);
}
