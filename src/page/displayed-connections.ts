/**
 * Computes the state that the status page displays for each connection. The report describes a
 * connection three times: by its TCP state, by the status of the peer, and by what the other end
 * reports. These can differ, because TCP keeps working while a server hangs. All sections take the
 * state from this module, so that they agree with each other.
 */
import {
  type EnsembleTopology,
  getCombinedLinkStatus,
  getLinkStatus,
  type LinkStatus,
  type MemberPairConnection,
} from '../common/model/ensemble.ts';
import type { LinkState } from '../common/model/link.ts';
import type { PeerReport, PortReport, Report } from '../common/model/report.ts';
import { isConnectionToPeer } from './displayed-members.ts';
import type { PageState } from './view.ts';

type ReportLink = Report['links'][number];

/**
 * The faults that the page can display for a connection whose TCP state is `up`. `troubled` means
 * that one end reports a problem, but not a stall.
 */
export type ConnectionFault = 'stalled' | 'troubled' | 'one-sided';

/** A connection of the local member, with the state that the page displays for it. */
export interface DisplayedConnection extends Omit<ReportLink, 'state'> {
  readonly state: LinkState | ConnectionFault;
  readonly tcpState: LinkState;
}

/**
 * Returns the members and the connections between them. If a peer is stalled but no port shows the
 * stall, as during a leader election, the open connections to that peer are marked as troubled.
 */
export function buildDisplayedTopology({ report, ensemble }: PageState): EnsembleTopology {
  const self = report.member.name;
  const unexplained = report.peers.filter(
    (peer) =>
      peer.status === 'stalled' &&
      !report.links.some((link) => link.state === 'stalled' && isConnectionToPeer(peer, link)) &&
      !ensemble.roles.some((role) => getLinkStatus(ensemble, role, self, peer.name) === 'troubled'),
  );
  const links = ensemble.links.map((pair): MemberPairConnection => {
    if (!unexplained.some(({ name }) => isBetween(pair, self, name))) return pair;
    const [first, second] = pair.sight;
    if (pair.between[0] === self)
      return first === 'up' ? { ...pair, sight: ['troubled', second] } : pair;
    return second === 'up' ? { ...pair, sight: [first, 'troubled'] } : pair;
  });
  return { ...ensemble, links };
}

/**
 * Returns the status of the connection between two members. If `from` sees a working connection but
 * `to` reports a fault, the fault is displayed for both ends.
 */
export function getDisplayedPairStatus(
  topology: EnsembleTopology,
  role: string,
  from: string,
  to: string,
): LinkStatus {
  const own = getLinkStatus(topology, role, from, to);
  if (own !== 'linked') return own;
  const pair = topology.links.find((one) => one.role === role && isBetween(one, from, to));
  return pair === undefined ? own : getCombinedLinkStatus(pair);
}

/** Lists the local member's connections with their displayed states. */
export function listDisplayedConnections(state: PageState): readonly DisplayedConnection[] {
  const { links, peers, member } = state.report;
  const topology = buildDisplayedTopology(state);
  const findFault = (link: ReportLink): ConnectionFault | null => {
    const peer = peers.find((one) => isConnectionToPeer(one, link));
    if (peer === undefined) return null;
    const status = getDisplayedPairStatus(topology, link.role, member.name, peer.name);
    if (status === 'one-sided') return status;
    if (status !== 'troubled') return null;
    // If another connection on the same port already shows the fault, this one keeps its state.
    const isExplained = links.some(
      (other) =>
        other.role === link.role &&
        other.state === (peer.status === 'connecting' ? 'connecting' : 'stalled') &&
        isConnectionToPeer(peer, other),
    );
    return isExplained ? null : classifyFaultyConnection(state, peer);
  };
  return links.map((link) => ({
    ...link,
    tcpState: link.state,
    state: (link.state === 'up' ? findFault(link) : null) ?? link.state,
  }));
}

/** Returns `stalled` if either end reports the other one as stalled, and `troubled` otherwise. */
export function classifyFaultyConnection(
  { report, ensemble }: PageState,
  peer: PeerReport,
): ConnectionFault {
  const remote = ensemble.reports
    .get(peer.name)
    ?.peers.entries.find(({ name }) => ensemble.resolveName(name) === report.member.name);
  return peer.status === 'stalled' || remote?.status === 'stalled' ? 'stalled' : 'troubled';
}

/**
 * Returns the combined status of the `connections` to a peer. A peer is not displayed as connected
 * if all its connections on the quorum port are displayed with a fault.
 */
export function getDisplayedPeerStatus(
  { profile: { quorum } }: PageState,
  peer: PeerReport,
  connections: readonly DisplayedConnection[],
): PeerReport['status'] | ConnectionFault {
  if (peer.status !== 'linked') return peer.status;
  const states = connections
    .filter(
      ({ role, tcpState }) => tcpState === 'up' && (!('port' in quorum) || role === quorum.port),
    )
    .map(({ state }) => state);
  if (states.includes('up')) return peer.status;
  return states.find(isConnectionFault) ?? peer.status;
}

export function isConnectionFault(state: string): state is ConnectionFault {
  return state === 'stalled' || state === 'troubled' || state === 'one-sided';
}

/**
 * Counts the stalled connections on a port. The count starts from the report's own, because that
 * includes the connections that a mesh proxy hides and those that the report does not list.
 */
export function countStalledConnections(
  port: PortReport,
  connections: readonly DisplayedConnection[],
): number {
  const added = connections.filter(
    (one) => one.port === port.port && one.state === 'stalled' && one.tcpState !== 'stalled',
  );
  return port.links.stalled + added.length;
}

function isBetween({ between }: MemberPairConnection, a: string, b: string): boolean {
  return between.includes(a) && between.includes(b);
}
