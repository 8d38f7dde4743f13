/**
 * Tells a split ensemble from a change of leader. A ZooKeeper leader checks for its followers only once per tick. If
 * they lose their connections and elect another leader, `srvr` briefly shows two, although the old one commits nothing.
 */

export interface SplitEvidence {
  /** The writes whose zxid is lower than that of a write that was acknowledged before they began. */
  readonly misorderedWrites: number;
  /** The longest time in which several members called themselves the leader. */
  readonly longestOverlapMs: number;
}

export interface SplitWatch {
  /** Call this before a write, and call the result with the zxid of its acknowledgement. */
  beginWrite(): (zxid: bigint) => void;
  recordModes(modes: readonly string[], nowMs: number): void;
  readEvidence(): SplitEvidence;
}

/** A leader without followers steps down after `syncLimit` (five ticks of 2 s) and one more tick at the latest. */
const MAX_OVERLAP_MS = 12_000;

export function createSplitWatch(): SplitWatch {
  let highestZxid = 0n;
  let misorderedWrites = 0;
  let overlapStartMs: number | null = null;
  let longestOverlapMs = 0;
  return {
    beginWrite() {
      const earlierZxid = highestZxid;
      return (zxid) => {
        if (zxid < earlierZxid) misorderedWrites += 1;
        if (zxid > highestZxid) highestZxid = zxid;
      };
    },
    recordModes(modes, nowMs) {
      const leaders = modes.filter((mode) => mode === 'leader').length;
      overlapStartMs = leaders > 1 ? (overlapStartMs ?? nowMs) : null;
      longestOverlapMs = Math.max(longestOverlapMs, nowMs - (overlapStartMs ?? nowMs));
    },
    readEvidence: () => ({ misorderedWrites, longestOverlapMs }),
  };
}

export function isSplit({ misorderedWrites, longestOverlapMs }: SplitEvidence): boolean {
  return misorderedWrites > 0 || longestOverlapMs > MAX_OVERLAP_MS;
}
