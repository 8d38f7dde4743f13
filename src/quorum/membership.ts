import type { Link, ServerSockets } from '../model/link.ts';
import { getElectionPort, getQuorumPort, needsMajority, type PortSpec } from '../model/profile.ts';
import { coversConnections, coversListener } from '../model/socket.ts';
import type { EvaluationInput } from './input.ts';
import { listRequiredPorts } from './members.ts';

/** Why it cannot be judged whether this member is in a quorum, with the reason for people. */
const UNKNOWN_REASONS = {
  owner:
    'the listeners and the connections with other members belong to different users: set --server-uid',
  'ensemble-size': 'the ensemble size is unknown: set --members or --ensemble-size',
  'not-listed': 'the listing leaves out the rows that would show it',
  waiting:
    'data waits on the links with other members, and the listing does not tell for how long: look again with `ss -tano`',
  truncated:
    'there are more rows than are kept, and those that would show it may have been left out',
  oracle:
    'one of two voters may be a quorum if the oracle says so (oraclePath), which the probe does not read',
  'who-connects':
    'clients use this port too, and it is not known which of the connections are with members: set --members',
  'too-many':
    'more members are linked than the ensemble has, so that some have no vote: check --members, --replicas, --ensemble-size or --observers',
  'whose-votes':
    'votes have weights, and it is not known whose links these are (a mesh hides it, or an address does not belong to a member)',
} as const;
type UnknownReason = keyof typeof UNKNOWN_REASONS;

/** Whether this member is in a quorum. What needs the unseen is unknown, and says what was not seen. */
export type Membership =
  | { readonly kind: 'in' }
  | { readonly kind: 'out' }
  | { readonly kind: 'unknown'; readonly reason: UnknownReason };

export const IN_QUORUM: Membership = { kind: 'in' };
export const OUT_OF_QUORUM: Membership = { kind: 'out' };

export function createUnknownMembership(reason: UnknownReason): Membership {
  return { kind: 'unknown', reason };
}

/** Membership by votes; unknown where nobody said how many make a majority. */
export function compareWithMajority(votes: number, majority: number | null): Membership {
  if (majority === null) return createUnknownMembership('ensemble-size');
  return votes >= majority ? IN_QUORUM : OUT_OF_QUORUM;
}

/** As reports and peers have it: `null` where it is unknown. */
export function toInQuorumFlag({ kind }: Membership): boolean | null {
  return kind === 'unknown' ? null : kind === 'in';
}

/** What was not seen, as a reason for people. */
export function describeUnknownReason(reason: UnknownReason): string {
  return UNKNOWN_REASONS[reason];
}

/**
 * Where a member stands; `votes` are the voters together with it, itself included (`null` where it is not known
 * who votes, and in a system without a majority), and `unmatched` how many of them are linked from addresses that
 * no member is known by.
 */
type RoleDetails =
  | { readonly role: 'leader'; readonly votes: number | null; readonly unmatched: number }
  | { readonly role: 'learner'; readonly leader: Link }
  | { readonly role: 'member'; readonly votes: number | null; readonly unmatched: number }
  | { readonly role: 'looking' | 'standalone' | 'absent' | 'unknown' };

/** What a quorum rule makes of them. */
export type RuleResult = RoleDetails & {
  readonly inQuorum: Membership;
  /** What the quorum rests on; a change of it means that the member joined anew. */
  readonly basis: string;
};

/** Whether a port of the role listens; `not-seen` where the listeners of its ports were not all read. */
export type ListenerState = 'open' | 'closed' | 'not-seen';

/** A listener that was not read is proven by a connection that came in on its port. */
export function getListenerState(sockets: ServerSockets, { role, ports }: PortSpec): ListenerState {
  if (isListening(sockets, role)) return 'open';
  const seen = ports.every((port) => coversListener(sockets.coverage, port));
  return seen ? 'closed' : 'not-seen';
}

export function isListening({ listeners, provenRoles }: ServerSockets, role: string): boolean {
  return provenRoles.has(role) || listeners.some((listener) => listener.role === role);
}

/** Whether every connection of the role's ports was read, so that one that is not there is absent. */
export function coversAllConnections({ coverage }: ServerSockets, { ports }: PortSpec): boolean {
  return ports.every((port) => coversConnections(coverage, port));
}

/** What it is called that something was not read. */
export function getCoverageGapReason({ coverage }: ServerSockets): UnknownReason {
  return coverage.kind === 'truncated' ? 'truncated' : 'not-listed';
}

/**
 * An outcome without what it cannot know. Rows that were read stand, and so does what rests on them;
 * what rests on rows that are not there is unknown where they were not all read.
 */
export function markUnknownIfRowsMissing(
  { sockets, settings: { profile }, members }: EvaluationInput,
  result: RuleResult,
): RuleResult {
  if (sockets.coverage.kind === 'whole') return result;
  const inQuorum = createUnknownMembership(getCoverageGapReason(sockets));
  const unknown: RuleResult = { role: 'unknown', inQuorum, basis: 'none' };
  if (result.role === 'absent') {
    const required = listRequiredPorts(profile, members);
    const watched = required.length > 0 ? required : profile.ports;
    const areClosed = watched.every((spec) => getListenerState(sockets, spec) === 'closed');
    if (!areClosed) return unknown;
  }
  const [carrying, electing] = [getQuorumPort(profile), getElectionPort(profile)];
  if (carrying === null || electing === null) return result;
  // A leader's, a learner's and a member's role show themselves; others follow from what is not there.
  if (result.role === 'looking' || result.role === 'standalone' || result.role === 'unknown') {
    const areSeen = [carrying, electing].every(
      (spec) =>
        getListenerState(sockets, spec) !== 'not-seen' && coversAllConnections(sockets, spec),
    );
    if (!areSeen) return unknown;
  }
  // Without a majority a member belongs to the cluster because no link of it is in trouble.
  const restsOnAbsence = result.inQuorum.kind === 'out' || !needsMajority(profile.quorum);
  return restsOnAbsence && !coversAllConnections(sockets, carrying)
    ? { ...result, inQuorum }
    : result;
}

/** Voters together with this member, itself included; `null` where this role does not know. */
export function getVotes(quorumStatus: RuleResult): number | null {
  return quorumStatus.role === 'leader' || quorumStatus.role === 'member'
    ? quorumStatus.votes
    : null;
}

/** How many votes rest on links from addresses that no member is known by. */
export function countUnmatchedVotes(quorumStatus: RuleResult): number {
  return quorumStatus.role === 'leader' || quorumStatus.role === 'member'
    ? quorumStatus.unmatched
    : 0;
}
