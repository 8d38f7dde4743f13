import type { Folded, Link } from '../model/link.ts';
import { electionPort, needsMajority, type PortSpec, quorumPort } from '../model/profile.ts';
import { coversConnections, coversListener } from '../model/socket.ts';
import { requiredPorts } from './members.ts';
import type { Look } from './stages.ts';

/** Why it cannot be judged whether this member is in a quorum, with the reason for people. */
const UNSEEN = {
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
type Unseen = keyof typeof UNSEEN;

/** Whether this member is in a quorum. What needs the unseen is unknown, and says what was not seen. */
export type Membership =
  | { readonly kind: 'in' }
  | { readonly kind: 'out' }
  | { readonly kind: 'unknown'; readonly unseen: Unseen };

export const IN: Membership = { kind: 'in' };
export const OUT: Membership = { kind: 'out' };

export function unknownFor(unseen: Unseen): Membership {
  return { kind: 'unknown', unseen };
}

/** Membership by votes; unknown where nobody said how many make a majority. */
export function byVotes(votes: number, majority: number | null): Membership {
  if (majority === null) return unknownFor('ensemble-size');
  return votes >= majority ? IN : OUT;
}

/** As reports and peers have it: `null` where it is unknown. */
export function inQuorumOf({ kind }: Membership): boolean | null {
  return kind === 'unknown' ? null : kind === 'in';
}

/** What was not seen, as a reason for people. */
export function unseenText(unseen: Unseen): string {
  return UNSEEN[unseen];
}

/**
 * Where a member stands; `votes` are the voters together with it, itself included (`null` where it is not known
 * who votes, and in a system without a majority), and `unmatched` how many of them are linked from addresses that
 * no member is known by.
 */
type Place =
  | { readonly role: 'leader'; readonly votes: number | null; readonly unmatched: number }
  | { readonly role: 'learner'; readonly leader: Link }
  | { readonly role: 'member'; readonly votes: number | null; readonly unmatched: number }
  | { readonly role: 'looking' | 'standalone' | 'absent' | 'unknown' };

/** What a quorum rule makes of them. */
export type Outcome = Place & {
  readonly inQuorum: Membership;
  /** What the quorum rests on; a change of it means that the member joined anew. */
  readonly basis: string;
};

/** Whether a port of the role listens; `not-seen` where the listeners of its ports were not all read. */
export type Listening = 'open' | 'closed' | 'not-seen';

/** A listener that was not read is proven by a connection that came in on its port. */
export function listeningOf(folded: Folded, { role, ports }: PortSpec): Listening {
  if (isListening(folded, role)) return 'open';
  const seen = ports.every((port) => coversListener(folded.coverage, port));
  return seen ? 'closed' : 'not-seen';
}

export function isListening({ listeners, provenRoles }: Folded, role: string): boolean {
  return provenRoles.has(role) || listeners.some((listener) => listener.role === role);
}

/** Whether every connection of the role's ports was read, so that one that is not there is absent. */
export function seesConnections({ coverage }: Folded, { ports }: PortSpec): boolean {
  return ports.every((port) => coversConnections(coverage, port));
}

/** What it is called that something was not read. */
export function unseenBy({ coverage }: Folded): Unseen {
  return coverage.kind === 'truncated' ? 'truncated' : 'not-listed';
}

/**
 * An outcome without what it cannot know. Rows that were read stand, and so does what rests on them;
 * what rests on rows that are not there is unknown where they were not all read.
 */
export function asFarAsSeen(
  { folded, settings: { profile }, members }: Look,
  outcome: Outcome,
): Outcome {
  if (folded.coverage.kind === 'whole') return outcome;
  const inQuorum = unknownFor(unseenBy(folded));
  const unknown: Outcome = { role: 'unknown', inQuorum, basis: 'none' };
  if (outcome.role === 'absent') {
    const required = requiredPorts(profile, members);
    const watched = required.length > 0 ? required : profile.ports;
    const areClosed = watched.every((spec) => listeningOf(folded, spec) === 'closed');
    if (!areClosed) return unknown;
  }
  const [carrying, electing] = [quorumPort(profile), electionPort(profile)];
  if (carrying === null || electing === null) return outcome;
  // A leader's, a learner's and a member's role show themselves; others follow from what is not there.
  if (outcome.role === 'looking' || outcome.role === 'standalone' || outcome.role === 'unknown') {
    const areSeen = [carrying, electing].every(
      (spec) => listeningOf(folded, spec) !== 'not-seen' && seesConnections(folded, spec),
    );
    if (!areSeen) return unknown;
  }
  // Without a majority a member belongs to the cluster because no link of it is in trouble.
  const restsOnAbsence = outcome.inQuorum.kind === 'out' || !needsMajority(profile.quorum);
  return restsOnAbsence && !seesConnections(folded, carrying) ? { ...outcome, inQuorum } : outcome;
}

/** Voters together with this member, itself included; `null` where this role does not know. */
export function votesOf(standing: Outcome): number | null {
  return standing.role === 'leader' || standing.role === 'member' ? standing.votes : null;
}

/** How many votes rest on links from addresses that no member is known by. */
export function unmatchedVotes(standing: Outcome): number {
  return standing.role === 'leader' || standing.role === 'member' ? standing.unmatched : 0;
}
