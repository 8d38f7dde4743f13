import type { MemberReport, QueryResults } from '../common/model/evidence.ts';
import type { Report } from '../common/model/report.ts';
import { SETTLE_MS } from '../common/model/stop-checks.ts';
import type { VoterState } from '../common/model/vocabulary.ts';
import { MEMORY_MS } from './checks/stop-facts.ts';

export interface TrackerDependencies {
  readonly onReport: (listener: (report: Report) => void) => unknown;
  readonly getQueryResults: () => QueryResults;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
}

interface Recovery {
  /** The time from which this voter counts towards the quorum that must remain if another member stops. */
  readonly stableAtMs: number;
  /** True if the voter has been out of the quorum, and its server's status has not confirmed its return yet. */
  readonly awaitsServer: boolean;
}

const NEVER_OUT: Recovery = { stableAtMs: 0, awaitsServer: false };

/**
 * Returns a function that lists the voting members that are out of the quorum or still syncing, or
 * that recovered less than `SETTLE_MS` ago. A shutdown must not rely on their votes.
 */
export function trackRejoinedVoters({
  onReport,
  clock,
  getQueryResults,
}: TrackerDependencies): () => string[] {
  let recoveries = new Map<string, Recovery>();

  function updateRecovery(name: string, state: VoterState): Recovery {
    const { stableAtMs, awaitsServer } = recoveries.get(name) ?? NEVER_OUT;
    // Behind an MTU black hole, a voter rejoins and fails again. The leader keeps counting it
    // for several seconds, and its sidecar's report of the failure is too large to arrive.
    const isRecoveryUnconfirmed =
      stableAtMs > clock() && hasStoppedReporting(getQueryResults(), name, clock());
    if (state === 'out' || state === 'syncing' || isRecoveryUnconfirmed)
      return { stableAtMs: Number.POSITIVE_INFINITY, awaitsServer: true };
    // Connections do not show when a sync ends, so the server's first confirmation restarts the timer.
    if (awaitsServer && isConfirmedByServer(getQueryResults(), name))
      return { stableAtMs: clock() + SETTLE_MS, awaitsServer: false };
    return { stableAtMs: Math.min(stableAtMs, clock() + SETTLE_MS), awaitsServer };
  }

  onReport(({ ensemble: { voters } }) => {
    recoveries = new Map(voters.map(({ name, state }) => [name, updateRecovery(name, state)]));
  });
  return () =>
    [...recoveries].filter(([, { stableAtMs }]) => stableAtMs > clock()).map(([name]) => name);
}

/**
 * Returns a function that lists the voters that a peer has recently reported as unavailable. It
 * serves for the voters that only the peers know, such as one that a resize is adding.
 */
export function trackVotersMissedByPeers({
  onReport,
  clock,
  getQueryResults,
}: TrackerDependencies): () => string[] {
  let missedAtMs = new Map<string, number>();
  const listRecent = () => [...missedAtMs].filter(([, atMs]) => clock() - atMs <= SETTLE_MS);
  onReport(() => {
    // A connection does not show whether the voter is still syncing.
    const missed = listPeerReports(getQueryResults()).flatMap(
      ({ voters = [], availableVoters, unconfirmedVoters }) =>
        voters.filter(
          (name) => !availableVoters?.includes(name) || unconfirmedVoters?.includes(name),
        ),
    );
    missedAtMs = new Map([...listRecent(), ...missed.map((name) => [name, clock()] as const)]);
  });
  return () => listRecent().map(([name]) => name);
}

function isConfirmedByServer({ peers }: QueryResults, name: string): boolean {
  const response = peers?.answer.answers.get(name);
  return response?.kind === 'answered' && response.report.evidence === 'server';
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

export function listPeerReports({ peers }: QueryResults): MemberReport[] {
  return [...(peers?.answer.answers.values() ?? [])].flatMap((response) =>
    response.kind === 'answered' ? [response.report] : [],
  );
}
