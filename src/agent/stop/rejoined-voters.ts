import type { QueryResults } from '../../model/evidence.ts';
import type { Report } from '../../model/report.ts';
import { MEMORY_MS, SETTLE_MS } from '../../quorum/stop/stop-facts.ts';

export interface TrackerDependencies {
  readonly onReport: (listener: (report: Report) => void) => unknown;
  readonly asked: () => QueryResults;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
}

/**
 * Returns a function that lists the voting members that are out of the quorum or still syncing, or
 * that recovered less than `SETTLE_MS` ago. A shutdown must not rely on their votes.
 */
export function trackRejoinedVoters({
  onReport,
  clock,
  asked,
}: TrackerDependencies): () => string[] {
  let stableAtMs = new Map<string, number>();
  onReport(({ ensemble: { voters } }) => {
    stableAtMs = new Map(
      voters.map(({ name, state }) => {
        const previousMs = stableAtMs.get(name) ?? 0;
        // Behind an MTU black hole, a voter rejoins and fails again. The leader keeps counting it
        // for several seconds, and its sidecar's report of the failure is too large to arrive.
        const isRecoveryUnconfirmed =
          previousMs > clock() && hasStoppedReporting(asked(), name, clock());
        if (state === 'out' || state === 'syncing' || isRecoveryUnconfirmed)
          return [name, Number.POSITIVE_INFINITY];
        return [name, Math.min(previousMs, clock() + SETTLE_MS)];
      }),
    );
  });
  return () => [...stableAtMs].filter(([, atMs]) => atMs > clock()).map(([name]) => name);
}

/**
 * Returns a function that lists the voters that a peer has recently reported as unavailable. It
 * serves for the voters that only the peers know, such as one that a resize is adding.
 */
export function trackVotersMissedByPeers({
  onReport,
  clock,
  asked,
}: TrackerDependencies): () => string[] {
  let missedAtMs = new Map<string, number>();
  const listRecent = () => [...missedAtMs].filter(([, atMs]) => clock() - atMs <= SETTLE_MS);
  onReport(() => {
    const missed = [...(asked().peers?.answer.answers.values() ?? [])].flatMap((response) => {
      const { voters, availableVoters, unconfirmedVoters } =
        response.kind === 'answered' ? response.report : {};
      // A connection does not show whether the voter is still syncing.
      return (voters ?? []).filter(
        (name) => !availableVoters?.includes(name) || unconfirmedVoters?.includes(name),
      );
    });
    missedAtMs = new Map([...listRecent(), ...missed.map((name) => [name, clock()] as const)]);
  });
  return () => listRecent().map(([name]) => name);
}

/**
 * Returns true if a peer's sidecar sent a report recently, but not in response to the latest request.
 * After a longer gap, that sidecar has probably been removed or blocked by a NetworkPolicy.
 */
function hasStoppedReporting({ peers }: QueryResults, name: string, nowMs: number): boolean {
  const lastAnswerMs = peers?.answer.history.get(name)?.lastAnswerMs ?? null;
  const kind = peers?.answer.answers.get(name)?.kind;
  return (
    (kind === 'timeout' || kind === 'invalid') &&
    lastAnswerMs !== null &&
    nowMs - lastAnswerMs <= MEMORY_MS
  );
}

/** A peer needs a few seconds to compare the data of a new voter, and to report a difference. */
const COMPARISON_MS = 3 * SETTLE_MS;

/** Returns a function that tells whether a peer has recently begun to list a voter. */
export function trackNewVoters({ onReport, clock, asked }: TrackerDependencies): () => boolean {
  const sizes = new Map<string, number>();
  let addedAtMs = Number.NEGATIVE_INFINITY;
  onReport(() => {
    for (const [peer, response] of asked().peers?.answer.answers ?? []) {
      if (response.kind !== 'answered') continue;
      const { voters = [] } = response.report;
      if (voters.length > (sizes.get(peer) ?? 0)) addedAtMs = clock();
      sizes.set(peer, voters.length);
    }
  });
  return () => clock() - addedAtMs < COMPARISON_MS;
}
