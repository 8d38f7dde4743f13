import type { PeerReport } from '../../common/model/report.ts';
import {
  type ConnectionFault,
  classifyFaultyConnection,
  type DisplayedConnection,
  getDisplayedPeerStatus,
  listDisplayedConnections,
} from '../displayed-connections.ts';
import {
  type DisplayedMember,
  isConnectionToPeer,
  listDisplayedMembers,
} from '../displayed-members.ts';
import { formatConnectionState } from '../text.ts';
import type { PageState } from '../view.ts';

/**
 * The state that the connection diagram shows for a line to a peer. It is the state of the
 * connection, or the reason why there is none to show:
 * - `missing`: the connection is required but does not exist.
 * - `idle`: the connection is not required at the moment.
 * - `hidden`: the connection exists, but the service mesh proxy hides it.
 * - `unknown`: the sidecar cannot determine the reason.
 */
export type DiagramConnectionState =
  DisplayedConnection['state'] | 'missing' | 'idle' | 'hidden' | 'unknown';

/** One line of the diagram: the connections to a peer that share a port, direction and state. */
export interface DiagramConnectionLine {
  /** The purpose of the port, such as `election`, and its number, if they are known. */
  readonly label: string;
  readonly direction: 'inbound' | 'outbound' | null;
  readonly state: DiagramConnectionState;
  /**
   * The connections that this line represents. The list is empty if the line shows that no
   * connection is visible.
   */
  readonly links: readonly DisplayedConnection[];
}

/** A peer in the diagram. An `unlisted` peer is connected but is not in the member list. */
export interface DiagramPeer {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly status: PeerReport['status'] | ConnectionFault | 'unlisted';
  /** The peer's role, such as `leader`, or an empty string if it is unknown. */
  readonly role: string;
  readonly member: DisplayedMember | undefined;
  readonly lines: readonly DiagramConnectionLine[];
}

/** Returns the configured peers, followed by the connected addresses that belong to no member. */
export function buildDiagramPeers(state: PageState): readonly DiagramPeer[] {
  const { peers } = state.report;
  const links = listDisplayedConnections(state);
  const membersByName = new Map(listDisplayedMembers(state).map((member) => [member.name, member]));
  const members = peers.map((peer): DiagramPeer => {
    const member = membersByName.get(peer.name);
    const own = links.filter((link) => isConnectionToPeer(peer, link));
    const lines = [...groupIntoLines(own), ...buildAbsentLines(state, peer, own)];
    return {
      name: peer.name,
      addresses: peer.addresses,
      status: getDisplayedPeerStatus(state, peer, own),
      member,
      role: member?.roleLabel || (isFollowingThisMember(state, own) ? 'follower' : ''),
      lines: lines.length > 0 ? lines : [createAbsentLine('connection', getAbsentLineState(peer))],
    };
  });
  const others = links.filter(
    (link) => link.peer !== null && !peers.some((peer) => isConnectionToPeer(peer, link)),
  );
  const unlisted = [...Map.groupBy(others, ({ peer }) => peer ?? '')].map(
    ([name, own]): DiagramPeer => ({
      name,
      addresses: [],
      role: '',
      member: undefined,
      lines: groupIntoLines(own),
      status: peers.length > 0 ? 'unlisted' : inferPeerStatus(own),
    }),
  );
  return [...members, ...unlisted];
}

/**
 * Derives a peer's status from the connections to it. The peer is `stalled` if any connection has
 * stalled. Otherwise, the healthiest connection determines the status.
 */
function inferPeerStatus(links: readonly DisplayedConnection[]): PeerReport['status'] {
  const states = new Set(links.map(({ state }) => state));
  if (states.has('stalled')) return 'stalled';
  if (states.has('up')) return 'linked';
  return states.has('connecting') ? 'connecting' : 'unknown';
}

function groupIntoLines(links: readonly DisplayedConnection[]): readonly DiagramConnectionLine[] {
  const groups = Map.groupBy(links, (link) =>
    [link.role, link.port, link.direction, link.state].join(' '),
  );
  return [...groups.values()].flatMap((group) =>
    group.slice(0, 1).map(({ role, port, direction, state }) => ({
      label: `${role} ${port}`,
      direction,
      state,
      links: group,
    })),
  );
}

/**
 * Builds a placeholder line in the diagram for each member-to-member port on which the local member
 * has no connection to `peer`.
 */
function buildAbsentLines(
  state: PageState,
  peer: PeerReport,
  links: readonly DisplayedConnection[],
): readonly DiagramConnectionLine[] {
  const { report, profile, ensemble } = state;
  const self = report.member.name;
  return profile.ports.flatMap(({ role, ports, mayBeIdleCut }) => {
    const pair = ensemble.links.find(
      (one) => one.role === role && one.between.includes(self) && one.between.includes(peer.name),
    );
    if (pair === undefined || links.some((link) => link.role === role)) return [];
    const ownState = pair.sight[pair.between[0] === self ? 0 : 1];
    const isHidden = ownState === 'unknown';
    const port = report.ports.find((one) => one.role === role)?.port ?? ports[0] ?? '';
    const createLine = (lineState: DiagramConnectionState) => [
      createAbsentLine(`${role} ${port}`, lineState),
    ];
    // A connection that a mesh proxy hides can stall too.
    if (ownState === 'troubled' && peer.status !== 'connecting')
      return createLine(classifyFaultyConnection(state, peer));
    if (pair.need !== 'needed') return mayBeIdleCut && !isHidden ? createLine('idle') : [];
    if (!isHidden) return createLine('missing');
    return peer.status === 'linked' ? createLine('hidden') : [];
  });
}

function getAbsentLineState({ status }: PeerReport): DiagramConnectionState {
  if (status === 'missing') return 'missing';
  return status === 'linked' ? 'hidden' : 'unknown';
}

function createAbsentLine(label: string, state: DiagramConnectionState): DiagramConnectionLine {
  return { label, direction: null, state, links: [] };
}

function isFollowingThisMember(
  { report, profile: { quorum } }: PageState,
  links: readonly DisplayedConnection[],
): boolean {
  return (
    quorum.kind === 'hub' &&
    report.role === 'leader' &&
    links.some(({ role }) => role === quorum.port)
  );
}

/** Truncates a long list of peers, keeping those with a problem. */
export function selectPeersToDisplay(
  peers: readonly DiagramPeer[],
  limit: number,
): readonly DiagramPeer[] {
  if (peers.length <= limit) return peers;
  const rank = ({ status, member }: DiagramPeer) =>
    member?.isFaulty ? -1 : ['unlisted', 'unknown', 'linked'].indexOf(status);
  return peers.toSorted((a, b) => rank(a) - rank(b)).slice(0, limit);
}

/**
 * Returns true if this member needs no connection to the peer, as between two followers. The two
 * may still have a connection that is left over from a leader election.
 */
export function isPeerConnectionOptional({ status, lines }: DiagramPeer): boolean {
  return status === 'unknown' && lines.every(({ state }) => state === 'idle' || state === 'up');
}

export function describePeerStatus(peer: DiagramPeer): string {
  if (peer.status === 'unlisted') return 'not a member';
  if (peer.status === 'linked') return 'connected';
  // Either end can cause a connection to stall, so the label describes the connection and not the
  // peer.
  if (peer.status === 'stalled') return 'connection stalled';
  if (!isPeerConnectionOptional(peer)) return formatConnectionState(peer.status);
  if (peer.lines.some(({ state }) => state === 'up')) return 'connected';
  return peer.member?.isFaulty ? 'not connected' : 'no connection needed';
}
