import type { EnsembleMember } from '../common/model/ensemble.ts';
import {
  compareNames,
  createNameShortener,
  type NameShortener,
} from '../common/model/member-names.ts';
import type { PeerReport, Report } from '../common/model/report.ts';
import { formatRole } from '../common/model/vocabulary.ts';
import { findDisplayedLeaders, getMemberState } from './member-states.ts';
import type { DisplayedVoterState } from './timeline.ts';
import type { PageState } from './view.ts';

/** A cluster member, with the name, role and state that the status page displays for it. */
export interface DisplayedMember extends EnsembleMember {
  readonly shortName: string;
  readonly isLeader: boolean;
  /** The member's role, or an empty string if it is unknown or the server is not running. */
  readonly roleLabel: string;
  /**
   * The member's state in the quorum, such as `working` or `out`. The page uses the value both as
   * text and as a CSS class.
   */
  readonly state: DisplayedVoterState;
  readonly isFaulty: boolean;
}

/**
 * Lists the cluster members for display, sorted by name. If there are more than `limit`, the local
 * member, the leader and faulty members are kept in preference to the others.
 */
export function listDisplayedMembers(
  state: PageState,
  limit = Number.POSITIVE_INFINITY,
): readonly DisplayedMember[] {
  const formatName = createMemberNameFormatter(state);
  const leaders = findDisplayedLeaders(state);
  const members = state.ensemble.members.map((member): DisplayedMember => {
    const isLeader = leaders.includes(member.name);
    const memberState = getMemberState(state.report, member);
    return {
      ...member,
      shortName: formatName(member.name),
      isLeader,
      roleLabel: isLeader ? 'leader' : describeRole(member),
      state: memberState,
      isFaulty: memberState !== 'working' && memberState !== 'unknown',
    };
  });
  const rank = ({ self, isLeader, isFaulty }: DisplayedMember) =>
    self || isLeader ? 2 : Number(isFaulty);
  return members
    .sort((a, b) => rank(b) - rank(a))
    .slice(0, limit)
    .sort((a, b) => compareNames(a.shortName, b.shortName));
}

function describeRole({ voter, report }: EnsembleMember): string {
  if (!voter) return 'observer';
  return report === null || report.role === 'unknown' || report.role === 'absent'
    ? ''
    : formatRole(report.role);
}

export function isConnectionToPeer(
  peer: PeerReport,
  link: Pick<Report['links'][number], 'peer'>,
): boolean {
  return link.peer !== null && (link.peer === peer.name || peer.addresses.includes(link.peer));
}

/** Returns a function that shortens a member's name to its pod name, if that is unambiguous. */
export function createMemberNameFormatter({ report, ensemble }: PageState): NameShortener {
  return createNameShortener([...report.peers, report.member, ...ensemble.members]);
}

/** Matches code in backticks, or a word that may be an IP address with or without a port. */
const CODE_OR_ADDRESS = /`[^`]*`|\[[\da-f:.]+\]:\d+|[\w:][\w:./-]*[\w]/g;

/**
 * Adds the name to each peer's address in a sentence, as in `zk-2 (10.0.0.3:2888)`. Code stays as it
 * is, and so does the address of a peer that the sentence already names.
 */
export function addPeerNames(text: string, state: PageState): string {
  const formatName = createMemberNameFormatter(state);
  const words: readonly string[] = text.match(CODE_OR_ADDRESS) ?? [];
  return text.replace(CODE_OR_ADDRESS, (word) => {
    const address = word.replace(/^(?:\[(.*)\]|([\d.]+)):\d+$/, '$1$2');
    const [peer, another] = state.report.peers.filter(({ addresses }) =>
      addresses.includes(address),
    );
    if (peer === undefined || another !== undefined) return word;
    const name = formatName(peer.name);
    const isNamed = words.some((one) => one === name || one.startsWith(`${name}.`));
    return isNamed || name === address ? word : `${name} (${word})`;
  });
}
