import type { Link } from '../model/link.ts';
import {
  dialsBothWays,
  electionPort,
  isPeerPort,
  needsMajority,
  type PortSpec,
  type Profile,
  quorumPort,
} from '../model/profile.ts';
import type { PeerReport } from '../model/report.ts';
import { coversListener } from '../model/socket.ts';
import { type Isolation, isolationOf } from './asked.ts';
import { isAttempt, isLinkSeenTwice, isUsable, linksWithPeers } from './links.ts';
import { type Member, servingPorts } from './members.ts';
import {
  asFarAsSeen,
  type Listening,
  listeningOf,
  type Membership,
  OUT,
  type Outcome,
  seesConnections,
  unknownFor,
  votesOf,
} from './membership.ts';
import {
  type LookWithPeers,
  linksOf,
  type PeerStatus,
  showsCapture,
  statusOfLinks,
} from './peers.ts';
import { isUndrained, linkUnread, MORE_THAN_A_PING_BYTES } from './queues.ts';
import { outcomeOf } from './rules.ts';
import type { Look } from './stages.ts';

/** Where this member stands. */
export type Standing = Outcome & {
  /** Membership by the links alone: a closed port or a cut network may yet take it away. */
  readonly inQuorumByLinks: Membership;
  /** Whether the ports without which it does not serve are open. */
  readonly serving: Listening;
  /** Whether its peers stopped answering, before its own sockets notice. */
  readonly isolation: Isolation;
};

/** Role and membership in the quorum by the profile's quorum rule, as far as what was read can tell. */
export function standingOf(look: LookWithPeers): Standing {
  const { folded } = look;
  const outcome = asFarAsTimed(look, asFarAsSeen(look, asFarAsKnown(look, outcomeOf(look))));
  // Whether the connections may be taken for the server's own.
  const isOwned = folded.owner.kind !== 'unproven' || folded.owner.trusted;
  const serving = servingOf(look);
  const isKnown = serving === 'closed' || isOwned || outcome.inQuorum.kind === 'out';
  const inQuorumByLinks = isKnown ? outcome.inQuorum : unknownFor('owner');
  // A member that is cut off from its peers is in no quorum, however quiet its own sockets still are.
  const isolation = isolationOf(look, outcome);
  const isCutOff = inQuorumByLinks.kind === 'in' && isolation.kind === 'isolated';
  const inQuorum = serving === 'closed' || isCutOff ? OUT : inQuorumByLinks;
  return { ...outcome, inQuorum, inQuorumByLinks, serving, isolation };
}

/**
 * Whether it is in a quorum is unknown where a listing leaves too few members without those on whose links something waits.
 * What is not acknowledged is sent again by a timer, which a listing may lack; what is not read, in the one look there is,
 * may be just come.
 */
function asFarAsTimed(
  { folded, quorumPeers, majority, persistence, settings }: LookWithPeers,
  outcome: Outcome,
): Outcome {
  if (folded.coverage.kind !== 'listing' || outcome.inQuorum.kind !== 'in') return outcome;
  const readsOften = settings.profile.quorum.kind === 'pairwise';
  const linked = quorumPeers.asMembers.filter(({ status }) => status === 'linked');
  const waiting = linked.filter(({ links }) =>
    links.some(
      (link) =>
        (readsOften && isUndrained(persistence, linkUnread(link))) ||
        link.rows.some(
          ({ timer, txQueueBytes }) => timer === 'none' && txQueueBytes >= MORE_THAN_A_PING_BYTES,
        ),
    ),
  ).length;
  const mayStandStill = waiting > 0 && 1 + linked.length - waiting < (majority ?? 2);
  return mayStandStill ? { ...outcome, inQuorum: unknownFor('waiting') } : outcome;
}

/**
 * Whoever connected may be a member or a client: where it would be in a quorum with those who may be members,
 * it is not known whether it is in one.
 */
function asFarAsKnown(
  { quorumPeers, majority, settings }: LookWithPeers,
  outcome: Outcome,
): Outcome {
  const { unsure } = quorumPeers;
  if (outcome.inQuorum.kind !== 'out' || unsure === 0) return outcome;
  const { quorum } = settings.profile;
  const votes = votesOf(outcome) ?? 1;
  const isLed = quorum.kind === 'star' && quorum.dials === 'leader';
  if (majority !== null && !isLed && votes + unsure < majority) return outcome;
  const inQuorum = unknownFor('who-connects');
  return outcome.role === 'leader' || outcome.role === 'member'
    ? { ...outcome, inQuorum, votes: null }
    : { role: 'unknown', inQuorum, basis: 'none' };
}

/** Whether every port without which this member does not serve is open, and within reach of its peers. */
function servingOf({ folded, settings, members, size }: Look): Listening {
  const isAlone = size === 1 || size === null;
  const { listeners, provenRoles, mesh } = folded;
  // Not where it listens on loopback, unless a mesh delivers there.
  const isReachable = ({ role }: PortSpec): boolean =>
    mesh.inbound === 'loopback' ||
    provenRoles.has(role) ||
    listeners.some((listener) => listener.role === role && listener.reach !== 'loopback');
  const listening = servingPorts(settings.profile, members).map((spec) => {
    const own = listeningOf(folded, spec);
    const isHidden = own === 'open' && !isAlone && isPeerPort(spec) && !isReachable(spec);
    if (!isHidden) return own;
    return spec.ports.every((port) => coversListener(folded.coverage, port))
      ? 'closed'
      : 'not-seen';
  });
  if (listening.includes('closed')) return 'closed';
  return listening.includes('not-seen') ? 'not-seen' : 'open';
}

/** A configured peer as its links stand. */
export type PeerStanding = Omit<PeerReport, 'vitals' | 'reach'>;

/** How each configured peer stands with this member, on the port that matters for its role. */
export function reportPeers(look: LookWithPeers, standing: Standing): PeerStanding[] {
  const spec = portOfInterest(look.settings.profile, standing);
  const statusOf = spec === null ? (): PeerStatus => 'unknown' : statusOn(look, spec, standing);
  return look.members
    .filter(({ self }) => !self)
    .map((member) => ({
      name: member.name,
      addresses: [...member.addresses],
      status: statusOf(member),
    }));
}

/** The quorum port, or the election port while there is no leader to be linked with. */
export function portOfInterest(profile: Profile, { role }: Standing): PortSpec | null {
  if (role === 'looking') return electionPort(profile);
  return role === 'leader' || role === 'learner' || role === 'member' ? quorumPort(profile) : null;
}

/** Tells how a member stands with this one on a port, by what is seen of all peers there. */
function statusOn(
  look: LookWithPeers,
  spec: PortSpec,
  { role }: Standing,
): (member: Member) => PeerStatus {
  const { folded, persistence, quorumPeers } = look;
  const links = linksWithPeers(folded, spec.role);
  const hidden = links.filter(({ peer }) => peer === null);
  const carrying = hidden.filter((link) => isUsable(link, persistence)).length;
  const captured = new Map(quorumPeers.captured.map(({ address, status }) => [address, status]));
  const behindProxy = [...captured.values()].filter((status) => status === 'linked').length;
  // A peer without a link is missing only where every connection of the port was read.
  const missing: PeerStatus = seesConnections(folded, spec) ? 'missing' : 'unknown';
  return ({ addresses, literal }) => {
    const own = links.filter(({ peer }) => peer !== null && addresses.includes(peer));
    if (own.length > 0) {
      const status = statusOfLinks(look, own, spec);
      return status === 'missing' ? missing : status;
    }
    // A learner needs its leader alone; what it has with the others is not to be judged.
    if (role === 'learner') return 'unknown';
    // Where each end dials the other, a link that goes out would show this peer by its address.
    const [status] = dialsBothWays(spec) ? [] : addresses.flatMap((one) => captured.get(one) ?? []);
    if (status === undefined) {
      const mayBeHidden = !dialsBothWays(spec) && carrying > 0 && !showsCapture(folded);
      return mayBeHidden || (addresses.length === 0 && !literal) ? 'unknown' : missing;
    }
    if (status !== 'linked') return status === 'missing' ? missing : status;
    if (carrying === 0) return missing;
    // Fewer links than peers behind the proxy: which of them lacks its link is hidden.
    return carrying >= behindProxy ? 'linked' : 'unknown';
  };
}

/**
 * How many of the other voters have no link with this member, by their number alone. One whose link is
 * in trouble is not missing: the trouble is told by itself.
 */
export function votersMissing(look: LookWithPeers, standing: Standing): number {
  const { folded, persistence, settings, size, quorumPeers } = look;
  const { profile } = settings;
  const spec = quorumPort(profile);
  if (spec === null || size === null || !seesConnections(folded, spec)) return 0;
  if (!needsMajority(profile.quorum)) {
    // Where there are no votes to count, a member with no link at all still lacks every other one.
    const isAlone =
      quorumPeers.unsure === 0 && quorumPeers.asMembers.every(({ status }) => status === 'missing');
    return standing.role === 'member' && isAlone ? size - 1 : 0;
  }
  const votes = votesOf(standing);
  if (votes === null) return 0;
  const named = quorumPeers.asMembers.filter(({ address }) => address !== null);
  // The leader of a star does not count a follower that it has to dial.
  const isDialled = (link: Link): boolean =>
    profile.quorum.kind === 'star' && isAttempt(link) && isLinkSeenTwice(link, persistence);
  const inTrouble = named.filter(
    ({ links, status }) => status === 'stalled' || status === 'connecting' || links.some(isDialled),
  ).length;
  const byName = named.filter(
    ({ links, status }) => status === 'linked' && !links.some(isDialled),
  ).length;
  // Where each end dials the other, the links that go out show every peer by name.
  const hidden = dialsBothWays(spec)
    ? 0
    : linksOf(quorumPeers.asMembers.filter(({ address }) => address === null)).length;
  const uncounted = Math.max(0, hidden - (votes - 1 - byName));
  const stalled = quorumPeers.captured.filter(({ status }) => status === 'stalled').length;
  return Math.max(0, size - votes - inTrouble - Math.min(stalled, uncounted));
}
