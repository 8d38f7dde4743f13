/**
 * Builds the facts on which the hold and `rollout` may rely. A report shows its best guess about each
 * member, but a stop needs positive evidence, so every fact here starts as unknown.
 */

import type { MemberFacts } from '../../agent/quorum/ensemble/member-facts.ts';
import type { EnsembleFacts } from '../../agent/quorum/ensemble/quorum-model.ts';
import type { VoterList } from '../../agent/quorum/ensemble/voter-list.ts';
import type { MemberReport } from '../../common/model/evidence.ts';
import type { ServerStatus } from '../../common/model/server-status.ts';
import type {
  CheckOutcome,
  CheckResult,
  StopRequirements,
} from '../../common/model/stop-checks.ts';
import type { VoteEvidence } from '../../common/model/vocabulary.ts';
import type { DataPresence } from './client-data.ts';

/** How long a stop and a silent peer are remembered. It is Kubernetes' default grace period. */
export const MEMORY_MS = 30_000;

/** What a caller has observed about one member itself, as opposed to what other members say about it. */
export interface MemberEvidence {
  /**
   * How the member's own recent report shows that it works. `unavailable` means that the member has
   * no way to report, for example because it has no sidecar.
   */
  readonly voteEvidence: VoteEvidence | 'unavailable';
  /** True if repeated observations have shown the member working without an interruption. */
  readonly isSteady: boolean;
  /**
   * Whether the member itself shows that it has no vote. `disputed` means that its sockets say so, but
   * that they may have been misread.
   */
  readonly absence: 'confirmed' | 'disputed' | 'unknown';
  /** The result of a test of the election port. It also fails if the member's sidecar sees such a fault. */
  readonly electionPort: CheckResult;
  /** True if the latest request to the member's sidecar failed because there is no route to its pod. */
  readonly hasNoRoute?: boolean | undefined;
  /** True if a stall of the member's transaction log would show. */
  readonly isLogWatched?: boolean | undefined;
  /** What the member's server has recently said about its own stop. Null if it has said nothing. */
  readonly status: Pick<
    ServerStatus,
    | 'stopRisk'
    | 'unreadStopRisk'
    | 'isMarkedDown'
    | 'isVoteSuspended'
    | 'replication'
    | 'failover'
    | 'redundancy'
    | 'areVotesUnread'
  > | null;
  /** What is known in the member's pod about new connections through the mesh. */
  readonly meshPaths?: MemberReport['meshPaths'];
  /** True if the member has left the cluster for good, although the configuration still lists it. */
  readonly hasLeft?: boolean;
}

export type DataAgreement =
  /** `forbidden` means that the servers' own settings allow no complete comparison under writes. */
  | { readonly kind: 'equal' | 'forbidden' }
  /** The status of a working member cannot be read. */
  | { readonly kind: 'unread' }
  /** `cause` is a clause that says why the comparison has no result. */
  | { readonly kind: 'pending' | 'not-comparable'; readonly cause?: string }
  /** `minority` names the members that are known to differ from a majority. */
  | { readonly kind: 'diverged'; readonly minority: readonly string[] };

/** A digest check that the servers allow, but that has no result, holds a stop. `names` is a formatted list. */
export function awaitDigestChecksOf(names: string): DataAgreement {
  return { kind: 'pending', cause: `the digest check of ${names} has given no usable result` };
}

export interface StopEvidence {
  readonly requirements: StopRequirements;
  /** A member without an entry is not confirmed in any way. */
  readonly members: ReadonlyMap<string, MemberEvidence>;
  readonly data: DataAgreement;
  /** Whether the pods run a server for the clients' data, and not only a voter. */
  readonly clientData: DataPresence;
  /** True if the caller is configured to test the election ports. */
  readonly testsElectionPorts: boolean;
  /** Whether DNS answers the pod's lookups. Absent unless the caller looks up the other members by name in that pod. */
  readonly dns?: CheckResult | undefined;
  /** Null outside a service mesh. */
  readonly mesh: {
    /** False if no test connection is possible, so that the configuration must show the whole path. */
    readonly needsTest: boolean;
    /** The check of the caller's own proxy, which is more recent than the other members' reports. */
    readonly ownConfiguration: CheckOutcome | null;
    /** Present in Istio's ambient mode. */
    readonly ambient?: {
      /** This member's own test of the leader's replication port, if it can make one. */
      readonly leaderPort?: CheckResult | undefined;
      /** True if this member is the leader, and has asked its followers for that test. */
      readonly awaitsFollowers: boolean;
    };
  } | null;
  /** True if the voter list comes from a server or from its own configuration, and so includes any weights. */
  readonly isVoterListStated: boolean;
  /** A list that a server has stated earlier. It is given if no server states one now. */
  readonly earlierVoterList?: VoterList | null;
}

export interface StopMember
  extends MemberFacts,
    Pick<MemberEvidence, 'electionPort' | 'hasNoRoute' | 'isLogWatched' | 'meshPaths' | 'status'> {
  /** Why the vote of a member that seems to work does not count, as a clause. */
  readonly missingEvidence: string | null;
  /**
   * What shows that the member works, apart from its connections.
   * - `own`: the member itself, by the best means that its profile has.
   * - `not-asked`: nothing, and nothing is configured that could.
   * - `unanswered`: nothing, although its server or its sidecar should answer.
   * - `none`: nothing, because the member does not work.
   */
  readonly confirmation: 'own' | 'not-asked' | 'unanswered' | 'none';
  /** True if the server is not running, or has itself shown that it has no vote. */
  readonly isAbsenceConfirmed: boolean;
}

export interface StopFacts
  extends EnsembleFacts,
    Omit<StopEvidence, 'members' | 'earlierVoterList'> {
  readonly members: readonly StopMember[];
}

export const NO_EVIDENCE: MemberEvidence = {
  voteEvidence: 'none',
  isSteady: false,
  absence: 'unknown',
  electionPort: 'unknown',
  status: null,
};

/** Keeps of the `reported` facts only what the evidence does not contradict, and adds what confirms them. */
export function buildStopFacts(
  reported: EnsembleFacts,
  { members, earlierVoterList = null, ...common }: StopEvidence,
): StopFacts {
  const confirmations = {
    server: 'own',
    sockets: common.requirements.needsStatus ? 'not-asked' : 'own',
    unavailable: 'not-asked',
    unanswered: 'unanswered',
    none: 'none',
  } as const;
  const getEvidence = (name: string): MemberEvidence => members.get(name) ?? NO_EVIDENCE;

  function confirmMember(member: MemberFacts): StopMember {
    const evidence = getEvidence(member.name);
    const { voteEvidence, absence, electionPort, hasNoRoute, meshPaths, status } = evidence;
    const missingEvidence = member.vote === 'confirmed' ? describeMissingEvidence(evidence) : null;
    const hasNoVote = member.vote === 'none';
    return {
      ...member,
      ...(missingEvidence !== null && { vote: 'guessed', serving: member.serving && null }),
      ...(hasNoVote && absence === 'disputed' && POSSIBLE_VOTER),
      ...(earlierVoterList && {
        isVoter: earlierVoterList.voters.includes(member.name),
        voterList: null,
      }),
      canElect: electionPort !== 'failed' && member.canElect,
      electionPort,
      hasNoRoute,
      isLogWatched: evidence.isLogWatched,
      meshPaths,
      // A node outside a ring regards all others as down, but they already work without it.
      status: hasNoVote && reported.rule.kind === 'gossip' ? null : status,
      missingEvidence,
      confirmation: confirmations[voteEvidence],
      isAbsenceConfirmed: hasNoVote && absence === 'confirmed',
    };
  }

  return {
    ...reported,
    ...common,
    voterList: earlierVoterList ?? reported.voterList,
    members: reported.members.filter(({ name }) => !getEvidence(name).hasLeft).map(confirmMember),
    unlistedVoters: reported.unlistedVoters.filter(
      (name) => describeMissingEvidence(getEvidence(name)) === null,
    ),
  };
}

function describeMissingEvidence({ voteEvidence, isSteady }: MemberEvidence): string | null {
  if (voteEvidence === 'none') return 'it has not shown that it works';
  return isSteady ? null : 'it has rejoined only moments ago or works only at times';
}

const POSSIBLE_VOTER = { running: true, vote: 'guessed', serving: null, reason: null } as const;
