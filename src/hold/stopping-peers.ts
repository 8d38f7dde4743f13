import type { QueryResults } from '../common/model/evidence.ts';
import type { StoppingPeer } from './checks/hold-policy.ts';
import { MEMORY_MS } from './checks/stop-facts.ts';

interface TrackerDependencies {
  readonly getQueryResults: () => QueryResults;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
}

/**
 * Returns a function that updates and lists the peers that have announced a stop. A peer stays on the
 * list if its sidecar stops responding, because its server can outlive the sidecar, and stale reports
 * may still show it as working. It is not forgotten while `isWaiting` is true, which means that the
 * local server waits to stop.
 */
export function trackStoppingPeers({
  getQueryResults,
  clock,
}: TrackerDependencies): (isWaiting: boolean) => StoppingPeer[] {
  const known = new Map<string, StoppingPeer & { readonly seenMs: number }>();
  return (isWaiting) => {
    for (const [name, peer] of known) {
      if (!isWaiting && clock() - peer.seenMs >= MEMORY_MS) known.delete(name);
      else known.set(name, { ...peer, isHeld: false });
    }
    for (const [name, response] of getQueryResults().peers?.answer.answers ?? []) {
      if (response.kind !== 'answered') continue;
      const { member, stopping } = response.report;
      const pod = member.name ?? name;
      if (stopping === null) known.delete(name);
      else known.set(name, { name, pod, isHeld: stopping === 'held', seenMs: clock() });
    }
    return [...known.values()];
  };
}
