import type { QueryResults } from '../model/evidence.ts';
import type { Report } from '../model/report.ts';
import type { StoppingPeer } from '../quorum/stop/hold-policy.ts';

/**
 * How long a peer is remembered as stopping after its sidecar has exited. Its server can outlive the
 * sidecar, but Kubernetes kills that server when the default grace period ends.
 */
const REMEMBER_GONE_MS = 30_000;

interface KnownPeer extends StoppingPeer {
  /** When the peer's sidecar last responded, and the addresses that its name had at that time. */
  readonly seenMs: number;
  readonly addresses: readonly string[];
}

interface TrackerDependencies {
  readonly report: () => Report;
  readonly asked: () => QueryResults;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
}

/**
 * Returns a function that updates and lists the peers that have announced a stop. A peer stays on the
 * list if its sidecar stops responding, because stale reports may still show that peer as working.
 * It is not forgotten while `isWaiting` is true, which means that the local server waits to stop.
 */
export function trackStoppingPeers({
  report,
  asked,
  clock,
}: TrackerDependencies): (isWaiting: boolean) => StoppingPeer[] {
  const known = new Map<string, KnownPeer>();
  const listAddresses = (name: string): readonly string[] =>
    report().peers.find((peer) => peer.name === name)?.addresses ?? [];
  /** When this sidecar first saw each peer's preStop hook waiting, by peer name. */
  const heldSinceMs = new Map<string, number>();
  return (isWaiting) => {
    for (const [name, peer] of known) {
      const state = hasNewPod(peer, listAddresses(name)) ? 'replaced' : 'gone';
      if (!isWaiting && clock() - peer.seenMs >= REMEMBER_GONE_MS) known.delete(name);
      else known.set(name, { ...peer, state, keepsWaiting: false });
    }
    const { peers } = asked();
    const polledMs = peers?.atMs ?? 0;
    for (const [name, response] of peers?.answer.answers ?? []) {
      if (response.kind !== 'answered') continue;
      const { member, stopping } = response.report;
      const sinceMs = heldSinceMs.get(name) ?? polledMs;
      if (stopping === 'held') heldSinceMs.set(name, sinceMs);
      else heldSinceMs.delete(name);
      const peer = {
        name,
        pod: member.name ?? name,
        keepsWaiting: stopping === 'held' && polledMs > sinceMs,
      };
      if (stopping === null) known.delete(name);
      else
        known.set(name, {
          ...peer,
          state: stopping,
          seenMs: clock(),
          addresses: listAddresses(name),
        });
    }
    return [...known.values()];
  };
}

/** Returns true if the peer's name now leads to another pod than the one that announced the stop. */
function hasNewPod({ addresses }: KnownPeer, current: readonly string[]): boolean {
  return (
    addresses.length > 0 &&
    current.length > 0 &&
    !current.some((address) => addresses.includes(address))
  );
}
