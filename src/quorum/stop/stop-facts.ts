/**
 * Builds the facts on which the hold and `rollout` may rely. A report shows its best guess about each
 * member, but a stop needs positive evidence, so every fact here starts as unknown.
 */
import type { VoteEvidence } from '../../model/vocabulary.ts';
import type { MemberFacts } from '../ensemble/member-facts.ts';
import type { EnsembleFacts } from '../ensemble/quorum-model.ts';
import type { VoterList } from '../ensemble/voter-list.ts';

/** How long a recovered voter must keep working before a stop may rely on its vote. */
export const MIN_STABLE_MS = 5_000;

/** What a caller has observed about one member itself, as opposed to what other members say about it. */
export interface MemberEvidence {
  /**
   * How the member's own recent report shows that it works. `unavailable` means that the member has
   * no way to report, for example because it has no sidecar.
   */
  readonly vote: VoteEvidence | 'unavailable';
  /** True if repeated observations have shown the member working without an interruption. */
  readonly isSteady: boolean;
  /**
   * Whether the member itself shows that it has no vote. `disputed` means that its sockets say so, but
   * that they may have been misread.
   */
  readonly absence: 'confirmed' | 'disputed' | 'unknown';
  /** False if a test of the election port has failed, or if the member's sidecar sees such a fault. */
  readonly passesElectionChecks: boolean;
  readonly stopRisk: string | null;
}

export type DataAgreement =
  | { readonly kind: 'not-compared' | 'equal' }
  /** `minority` names the members that are known to differ from a majority. */
  | { readonly kind: 'diverged'; readonly minority: readonly string[] };

export interface StopEvidence {
  /** A member without an entry is not confirmed in any way. */
  readonly members: ReadonlyMap<string, MemberEvidence>;
  /** True if any server has answered a status request, so that the others could answer too. */
  readonly usesStatus: boolean;
  readonly data: DataAgreement;
  /** A list that a server has stated earlier. It is given if the report's own list is only a guess. */
  readonly earlierVoterList?: VoterList | null;
}

export interface StopMember extends MemberFacts {
  /** Why the vote of a member that seems to work is not confirmed, as a clause. */
  readonly missingEvidence: string | null;
  /** True if the server has answered, so that a missing `stopRisk` means that it sees none. */
  readonly hasAnswered: boolean;
  /** True if the server is not running, or has itself shown that it has no vote. */
  readonly isAbsenceConfirmed: boolean;
  /** Why the member's server says that it must not stop even if a majority remains. */
  readonly stopRisk: string | null;
}

export interface StopFacts extends EnsembleFacts {
  readonly members: readonly StopMember[];
  /** How many voters without a known name are connected. `unnamedVotes` counts only confirmed ones. */
  readonly connectedUnnamedVotes: number;
  readonly data: DataAgreement;
}

export const NO_EVIDENCE: MemberEvidence = {
  vote: 'none',
  isSteady: false,
  absence: 'unknown',
  passesElectionChecks: true,
  stopRisk: null,
};

/**
 * Keeps of the `reported` facts only what the evidence confirms. With `trustsConnections`, a working
 * connection also confirms a member whose server cannot be asked. Such facts never make a stop safe,
 * but they tell the hold whether waiting could help.
 */
export function buildStopFacts(
  reported: EnsembleFacts,
  { members, usesStatus, data, earlierVoterList = null }: StopEvidence,
  { trustsConnections = false } = {},
): StopFacts {
  const doConnectionsSuffice = trustsConnections || !usesStatus;

  function describeMissingEvidence({ vote, isSteady }: MemberEvidence): string | null {
    const isShown = {
      server: true,
      sockets: doConnectionsSuffice,
      unavailable: trustsConnections,
      unanswered: !usesStatus,
      none: false,
    }[vote];
    if (!isShown)
      return vote === 'none' ? 'it has not shown that it works' : 'its server has not answered';
    return isSteady ? null : 'it has rejoined only moments ago or works only at times';
  }

  function confirmMember(member: MemberFacts): StopMember {
    const evidence = members.get(member.name) ?? NO_EVIDENCE;
    const missingEvidence = member.vote === 'confirmed' ? describeMissingEvidence(evidence) : null;
    const hasNoVote = member.vote === 'none';
    // Only systems with the quorum rule `hub` use a separate port for elections. In the others, the
    // connections that carry a member's vote also carry its part in an election.
    const canElect = member.canElect ?? (reported.rule.kind !== 'hub' || trustsConnections || null);
    return {
      ...member,
      ...(missingEvidence !== null && { vote: 'guessed', serving: member.serving && null }),
      ...(hasNoVote && evidence.absence === 'disputed' && POSSIBLE_VOTER),
      ...(earlierVoterList && {
        isVoter: earlierVoterList.voters.includes(member.name),
        voterList: null,
      }),
      canElect: evidence.passesElectionChecks && canElect,
      missingEvidence,
      hasAnswered: evidence.vote === 'server',
      isAbsenceConfirmed: hasNoVote && evidence.absence === 'confirmed',
      stopRisk: evidence.stopRisk,
    };
  }

  return {
    ...reported,
    voterList: earlierVoterList ?? reported.voterList,
    members: reported.members.map(confirmMember),
    unnamedVotes: doConnectionsSuffice ? reported.unnamedVotes : 0,
    connectedUnnamedVotes: reported.unnamedVotes,
    unlistedVoters: reported.unlistedVoters.filter(
      (name) => describeMissingEvidence(members.get(name) ?? NO_EVIDENCE) === null,
    ),
    data,
  };
}

const POSSIBLE_VOTER = { running: true, vote: 'guessed', serving: null, reason: null } as const;
