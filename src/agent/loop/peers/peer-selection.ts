import type { QueryableMember } from '../../../common/model/evidence.ts';
import { hashText } from '../../../common/util/pure/hash.ts';

/**
 * The sidecar polls all of its peers up to this number. Each report lists all members, so the memory
 * and CPU time for the reports grow with the square of the cluster's size.
 */
export const MAX_FULLY_POLLED_PEERS = 128;
/** The number of peers that the sidecar polls in a larger cluster. */
export const SAMPLED_PEERS = 8;
/**
 * Above this number of peers, the sidecar polls none. Their reports exceed the limits in
 * `agent/evidence/peers/peers.ts`, so the sidecar would download them only to truncate or discard them.
 */
export const MAX_PEERS_FOR_SAMPLING = 256;

/**
 * Selects the peers to poll, and prefers voters. The selection depends only on the names, so it is the
 * same in every poll. It differs between pods, so that the requests spread over all sidecars.
 */
export function selectPeersToPoll(
  peers: readonly QueryableMember[],
  podName: string,
): readonly QueryableMember[] {
  if (peers.length <= MAX_FULLY_POLLED_PEERS) return peers;
  if (peers.length > MAX_PEERS_FOR_SAMPLING) return [];
  const seed = mixBits(hashText(podName));
  const voters = peers.filter(({ voter }) => voter);
  return (voters.length >= SAMPLED_PEERS ? voters : peers)
    .map((peer) => ({ peer, rank: mixBits(hashText(peer.name, seed)) }))
    .sort((a, b) => Number(b.peer.voter) - Number(a.peer.voter) || a.rank - b.rank)
    .slice(0, SAMPLED_PEERS)
    .map(({ peer }) => peer);
}

/** Makes the hashes of similar names rank far apart. */
function mixBits(hash: number): number {
  return Math.imul(hash ^ (hash >>> 15), 0x85ebca6b) >>> 0;
}
