/** The checks of which a stop decision consists. `/stop-allowed` sends them, and `rollout` reads them. */
import type { RolloutRisk } from '../problems/rollout-risks.ts';
import type { StopRelease } from './vocabulary.ts';

/**
 * - `observation`: the sidecar has watched the ensemble long enough, and its results are recent.
 * - `server-status`: the member's own server sees no risk in its stop.
 * - `same-data`: the members hold the same data.
 * - `transaction-logs`: a remaining voter that cannot write its log would be noticed.
 * - `data-copy`: another complete copy of the pod's data exists, where the vote does not show that.
 * - `handover`: the pod runs no primary data server whose role must move first.
 * - `turn`: no other member must stop first.
 * - `quorum`: the remaining voters are a quorum and can reach each other.
 * - `other-members`: all other members work, where a majority is not enough.
 * - `voter-list`: the voters and their weights are known, and allow no split brain.
 * - `election`: the remaining voters can elect a leader.
 * - `dns`: DNS answers, so that the restarted member can find the others.
 * - `mesh`: new connections between the members cross the service mesh.
 * - `confirmed-votes`: the members on which the stop relies have themselves shown that they work.
 */
export type StopCheckName =
  | 'observation'
  | 'server-status'
  | 'same-data'
  | 'transaction-logs'
  | 'data-copy'
  | 'handover'
  | 'turn'
  | 'quorum'
  | 'other-members'
  | 'voter-list'
  | 'election'
  | 'dns'
  | 'mesh'
  | 'confirmed-votes';

/** The results in the JSON of `/stop-allowed`, which `toCheckResult` derives from the outcomes. */
export const CHECK_RESULTS = ['passed', 'failed', 'unknown'] as const;
export type CheckResult = (typeof CHECK_RESULTS)[number];

/**
 * - `passed`: evidence shows that the stop meets the condition.
 * - `failed`: evidence shows that it does not. The stop waits.
 * - `pending`: evidence that should arrive is missing. The stop waits.
 * - `not-covered`: waiting cannot bring the evidence, for example because nothing is configured to
 *   collect it. The stop does not wait, but it is not called safe.
 * - `waived`: the servers have said that their own configuration forbids the check. The stop can be
 *   safe, and the answer names the gap. Only `same-data` and `transaction-logs` have this outcome.
 */
type OutcomeKind = 'passed' | 'failed' | 'pending' | 'not-covered' | 'waived';

/**
 * The outcome of a check that does not apply, and that the answer omits. It must follow from the
 * profile or from positive evidence, and never from missing evidence.
 */
export const NOT_NEEDED = { kind: 'not-needed' } as const;
export type OptionalOutcome = CheckOutcome | typeof NOT_NEEDED;

export interface CheckOutcome {
  readonly kind: OutcomeKind;
  /** A clause that can follow "because" in a message. */
  readonly reason: string;
  /** The risk that a person can accept instead. A failed check has one only if time may not remove the fault. */
  readonly risk: RolloutRisk | null;
}

export interface StopCheck<Name extends string = StopCheckName> extends CheckOutcome {
  readonly name: Name;
}

/**
 * The response to `/stop-allowed`. `allowed` means that the server may shut down, and `held` that it
 * should wait. `timed-out` (the wait has expired) and `given-up` (the sidecar is exiting) are not
 * approvals, but Kubernetes stops the pod anyway.
 */
export interface StopAnswer {
  readonly kind: 'allowed' | 'held' | 'timed-out' | 'given-up';
  readonly reason: string;
  /** Why a stop is allowed although it is not known to be safe. Null for every other response. */
  readonly release: StopRelease | null;
  readonly checks: readonly StopCheck[];
}

export function passCheck(reason: string): CheckOutcome {
  return { kind: 'passed', reason, risk: null };
}

export function failCheck(reason: string, risk: RolloutRisk | null = null): CheckOutcome {
  return { kind: 'failed', reason, risk };
}

export function leaveCheckUnknown(
  kind: Exclude<OutcomeKind, 'passed' | 'failed'>,
  reason: string,
  risk: RolloutRisk | null = null,
): CheckOutcome {
  return { kind, reason, risk };
}

export function toCheckResult({ kind }: CheckOutcome): CheckResult {
  return kind === 'passed' || kind === 'failed' ? kind : 'unknown';
}

export function isStopSafe(checks: readonly CheckOutcome[]): boolean {
  return checks.every(({ kind }) => kind === 'passed' || kind === 'waived');
}

export function blocksStop({ kind }: OptionalOutcome): boolean {
  return kind === 'failed' || kind === 'pending';
}

/** Returns true if the check protects data that replicates outside the quorum. */
export function isAboutData({ risk }: CheckOutcome): boolean {
  return risk === 'data-copy-missing' || risk === 'primary-not-moved';
}

export function joinReasons(checks: readonly CheckOutcome[]): string {
  return [...new Set(checks.map(({ reason }) => reason))].join('; ');
}

/** What the profile says that a stop depends on. It never changes with the evidence that happens to arrive. */
export interface StopRequirements {
  /** True if the servers have a status request, so that connections alone do not show that they work. */
  readonly needsStatus: boolean;
  /** True if a server's status can show a risk in its own stop. */
  readonly needsOwnStatus: boolean;
  /** True if a member can be in the quorum although its data differs. */
  readonly needsSameData: boolean;
  /** True if a voter can serve although it cannot write its transaction log. */
  readonly needsLogProgress: boolean;
  /** The profile's `dataCheck`, or `data-server` if the status comes from a second server in the pod. */
  readonly dataCheck: 'vote' | 'status' | 'data-server' | 'none';
  /** True if the status reports the copies of the data. Otherwise a custom profile's stop risks stand for them. */
  readonly needsRedundancy: boolean;
  /** When the role of a primary data server must move to a replica before the stop. */
  readonly handover: 'never' | 'unless-persistent' | 'always';
  /** True if a restarted server serves for a while before it votes again. */
  readonly rejoinsWithoutVote: boolean;
}

/**
 * How long a change needs to reach every observer. A recovered voter must keep working for this long
 * before a stop may rely on its vote, and an observation of this age is no longer current.
 */
export const SETTLE_MS = 5_000;
/** The longest time that an election takes, which it reaches behind a service mesh. */
export const MAX_ELECTION_MS = 60_000;

/** Returns the outcome that objects most, or undefined if all have passed. */
export function pickWorst(outcomes: readonly (CheckOutcome | null)[]): CheckOutcome | undefined {
  const open = outcomes.filter((one) => one !== null).filter(({ kind }) => kind !== 'passed');
  return open.find(({ kind }) => kind === 'failed') ?? open.find(blocksStop) ?? open[0];
}
