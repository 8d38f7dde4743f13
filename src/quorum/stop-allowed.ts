import type { Report, StopState } from '../model/report.ts';

/** What is known of another voter of the ensemble. */
export type VoterSight =
  | {
      readonly kind: 'answered';
      /** Its pod's name as its own probe gives it. */
      readonly name: string;
      readonly inQuorum: boolean | null;
      /** Whether nothing of its server listens. */
      readonly isAbsent: boolean;
      readonly votes: number | null;
      readonly stopping: StopState | null;
    }
  /** Its probe answered before and lets questions time out now. */
  | { readonly kind: 'silent' }
  /** Its probe is not asked, is not there, or says nothing that is understood. */
  | { readonly kind: 'unknown' };

/** What the decision rests on. */
export interface StopEvidence {
  readonly own: Pick<Report, 'member' | 'inQuorum' | 'quorum'>;
  /** Whether this member has a vote; an observer has none. */
  readonly isVoter: boolean;
  /** How long it has been in no quorum, in milliseconds; `null` where it is in one, or that is not known. */
  readonly outForMs: number | null;
  /** The other voters; empty where only their number is known. */
  readonly others: readonly VoterSight[];
  /** Whole rounds of questions to the others since the stop was asked for; `null` where they are not asked. */
  readonly rounds: number | null;
}

/** Whether the server of this member may stop now, and why, as a clause that completes a sentence. */
export type StopDecision = { readonly kind: 'allowed' | 'held'; readonly reason: string };

/** After so many rounds every probe has seen who else wants to stop. */
const ROUNDS_NEEDED = 2;
/** A member that has been in no quorum for this long is not what its ensemble waits for. */
const OUT_FOR_LONG_MS = 60_000;

/**
 * Decides whether the ensemble can spare this member. What is not known is allowed: a stop is held for a
 * reason that can be named, or not at all. Of several that want to stop the lowest name goes first.
 */
export function decideStop(evidence: StopEvidence): StopDecision {
  const { own, isVoter, outForMs, rounds } = evidence;
  const { size, majority } = own.quorum;
  if (!isVoter) return allowed('this member has no vote');
  if (size === null || majority === null) {
    return allowed('it is unknown how many members the quorum needs');
  }
  if (size <= majority) return allowed(`an ensemble of ${size} can never spare a member`);
  if (own.inQuorum === null) {
    return allowed('it is unknown whether this member is in a quorum');
  }
  if (outForMs !== null && outForMs >= OUT_FOR_LONG_MS) {
    return allowed(`this member has been in no quorum for ${Math.round(outForMs / 1000)} s`);
  }
  if (rounds !== null && rounds < ROUNDS_NEEDED) {
    return held('the other members are being asked');
  }
  return byTheOthers(evidence, size, majority);
}

function byTheOthers(evidence: StopEvidence, size: number, majority: number): StopDecision {
  const { own, others } = evidence;
  const stopping = 1 + others.filter((one) => one.kind === 'answered' && one.stopping).length;
  // One after the other, a majority may stop; more than that is a scaling down, or the end of all.
  if (stopping > majority) {
    return allowed(`${stopping} of the ${size} voters stop, so that no majority can remain`);
  }
  const { counted, possible } = countStaying(evidence, size);
  const present = `${counted} of the other voters`;
  if (counted >= majority) return allowed(`${present} are there and ${majority} are a majority`);
  if (possible >= majority) {
    return allowed(
      `it is unknown whether ${possible - counted} of the other voters are in the quorum`,
    );
  }
  if (own.inQuorum === false && counted + 1 < majority && others.length > 0) {
    return allowed('no quorum can form with this member either');
  }
  const before = others.findLast((one) => stateOf(one, own) === 'goes-first');
  const first = before?.kind === 'answered' ? `; ${before.name} stops first` : '';
  return held(
    `${present} ${counted === 1 ? 'is' : 'are'} there, and a majority needs ${majority}${first}`,
  );
}

/** What another voter is for the quorum while this member is away. */
function stateOf(
  other: VoterSight,
  { inQuorum, member }: StopEvidence['own'],
): 'stays' | 'goes-first' | 'gone' | 'unknown' {
  if (other.kind === 'silent') return 'gone';
  if (other.kind === 'unknown' || other.inQuorum === null) return 'unknown';
  // One that may go already goes before everybody; of those that wait the lowest name does.
  const isLower = other.name.localeCompare(member.name, 'en', { numeric: true }) < 0;
  if (other.stopping === 'going' || (other.stopping !== null && isLower)) return 'goes-first';
  // While there is no quorum here, whoever runs is able to make one.
  return other.inQuorum || (inQuorum === false && !other.isAbsent) ? 'stays' : 'gone';
}

/** Other voters that stay in the quorum, and as many if all do of whom nothing is known and nobody else says anything. */
function countStaying(
  { own, others }: StopEvidence,
  size: number,
): { readonly counted: number; readonly possible: number } {
  const states = others.map((other) => stateOf(other, own));
  const stay = states.filter((state) => state === 'stays').length;
  const leave = states.filter((state) => state === 'gone' || state === 'goes-first').length;
  const unknown = Math.max(0, size - 1 - stay - leave);
  const inside = others.flatMap((other) =>
    other.kind === 'answered' && other.inQuorum === true ? [other] : [],
  );
  const votes = [
    own.inQuorum === true ? own.quorum.votes : null,
    ...inside.map((one) => one.votes),
  ].filter((count) => count !== null);
  if (votes.length === 0) return { counted: stay, possible: stay + unknown };
  // Who leads, or is linked with everybody, has counted those whose probe says nothing, and those who stop first.
  const leaving = inside.filter((other) => stateOf(other, own) === 'goes-first').length;
  const seen = Math.max(...votes) - (own.inQuorum === false ? 0 : 1) - stay - leaving;
  const counted = stay + Math.max(0, Math.min(unknown, seen));
  return { counted, possible: counted };
}

function allowed(reason: string): StopDecision {
  return { kind: 'allowed', reason };
}

function held(reason: string): StopDecision {
  return { kind: 'held', reason };
}
