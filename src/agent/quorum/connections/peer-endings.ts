/**
 * Remembers how the last connection with each peer ended, because the socket that showed it is soon gone. The result
 * explains an outage, and never decides one. It lasts until the peer is back or newer evidence contradicts it.
 */
import type { Link } from '../../../common/model/link.ts';
import type { PortSpec } from '../../../common/model/profile.ts';
import {
  type Address,
  formatFourTuple,
  type ShortLivedConnection,
  type SocketTable,
} from '../../../common/model/socket.ts';
import { memoizeByObject } from '../../../common/util/pure/collections.ts';
import { findMemberByAddress } from '../members/resolve-members.ts';
import { getHeartbeatSettings, type PeerHeartbeatOutage } from './heartbeat.ts';
import {
  getPeerFacingSocket,
  getSocketAge,
  isConnectUnanswered,
  isPendingConnect,
} from './peer-connections.ts';
import type { Peer, QuorumRuleInput } from './peer-table.ts';

export interface PeerEnding {
  /**
   * - `open`: a connection works, and a silence on it would be noticed.
   * - `closed`: such a connection ended without a silence.
   * - `packets-lost`: data or a connection attempt was retransmitted in vain.
   * - `silent`: the heartbeats stopped, although no packet is known to be lost.
   * - `short-lived`: connections open and close at once.
   * - `unanswered`: the peer's kernel accepts connections, but its server neither answers nor closes them.
   */
  readonly kind: 'open' | 'closed' | 'packets-lost' | 'silent' | 'short-lived' | 'unanswered';
  readonly sinceMs: number;
  /** When the sockets last showed this. */
  readonly seenMs: number;
  /** The short-lived connections since the last lasting one. They are counted for the whole outage, because retries slow down. */
  readonly shortLived?: { readonly count: number; readonly port: number };
  /** The ports on which packets were lost, or null if a mesh proxy hides them. A firewall can block a single port. */
  readonly lostPorts?: readonly number[] | null;
  /** The keys of the peer's idle connections. Only the peer or a local exit ends one while the path is broken. */
  readonly idleLinks: readonly string[];
}

export type PeerEndings = ReadonlyMap<Address, PeerEnding>;

interface EndingInput extends QuorumRuleInput {
  readonly table: SocketTable;
  readonly silences: readonly PeerHeartbeatOutage[];
}

export interface NeededPeers {
  readonly isRunning: boolean;
  readonly isOut: boolean;
  /** The port on which the member needs its peers in its current role. */
  readonly port: PortSpec | null;
  /** The addresses of the listed peers that should be connected and are not. */
  readonly missing: ReadonlySet<Address>;
}

/** A server without a quorum dials at least once a minute, and a refused attempt leaves no socket. This covers two retries. */
const RETENTION_MS = 150_000;
/** The longest time that a TLS or SASL handshake is expected to take on a busy node. */
export const MAX_HANDSHAKE_MS = 5_000;
const MAX_PEERS = 256;

export function updatePeerEndings(
  before: PeerEndings,
  input: EndingInput,
  member: NeededPeers,
): PeerEndings {
  const { members, peerTable } = input;
  const rows = new Map(peerTable.rows.map((row) => [row.address, row]));
  const shortLived = member.isOut ? listShortLivedConnections(input, member.port) : [];
  const addresses = new Set([
    ...before.keys(),
    ...peerTable.rows.flatMap((row) => (isPeer(row, input) ? (row.address ?? []) : [])),
    ...shortLived.map(({ address }) => address),
  ]);
  const endings = new Map<Address, PeerEnding>();
  for (const address of [...addresses].slice(-MAX_PEERS)) {
    // A pod that has been replaced has another address.
    if (members.length > 0 && findMemberByAddress(members, address) === undefined) continue;
    const isNeeded = member.isOut || member.missing.has(address);
    const last = isNeeded ? before.get(address) : undefined;
    const own = shortLived.filter((one) => one.address === address);
    const ending = findEnding({ address, peer: rows.get(address), last, own }, input, member);
    if (ending !== null) endings.set(address, ending);
  }
  return endings;
}

function isPeer({ allLinks, proxyStatus, member }: Peer, { peerTable }: EndingInput): boolean {
  const isProxied = proxyStatus !== undefined && member !== undefined;
  return isProxied || allLinks.some((link) => !peerTable.clientLinks.has(link));
}

interface ShortLived {
  readonly address: Address;
  readonly port: number;
  readonly judgedMs: number;
  /** The peer has acknowledged the local server's FIN and has sent none, so it has not rejected the connection. */
  readonly isOpenAtPeer: boolean;
}

/**
 * Only the server's own attempts count. Any client can connect to a peer port, and so does a crashing peer at each start.
 * An attempt is judged once the peer has had the time to close it.
 */
function listShortLivedConnections(
  { table, sockets, history }: EndingInput,
  spec: PortSpec | null,
): ShortLived[] {
  // A mesh proxy also accepts and then closes a connection if the peer is down.
  if (spec === null || sockets.mesh.kind !== 'none') return [];
  return (table.brief ?? [])
    .filter(
      ({ local, remote }) => spec.ports.includes(remote.port) && remote.address !== local.address,
    )
    .map((one) => ({
      ...one.remote,
      judgedMs: one.goneMs + MAX_HANDSHAKE_MS,
      isOpenAtPeer: isOpenAtPeer(table, one),
    }))
    .filter(({ judgedMs }) => judgedMs <= history.nowMs);
}

export function isOpenAtPeer(table: SocketTable, connection: ShortLivedConnection): boolean {
  return listHalfClosed(table).has(formatFourTuple(connection));
}

const listHalfClosed = memoizeByObject(
  ({ connections }: SocketTable): ReadonlySet<string> =>
    new Set(connections.filter(({ state }) => state === 'fin_wait2').map(formatFourTuple)),
);

interface PeerEvidence {
  readonly address: Address;
  readonly peer: Peer | undefined;
  readonly last: PeerEnding | undefined;
  readonly own: readonly ShortLived[];
}

function findEnding(
  { address, peer, last, own }: PeerEvidence,
  input: EndingInput,
  member: NeededPeers,
): PeerEnding | null {
  const { history } = input;
  const { nowMs } = history;
  const links = peer?.allLinks ?? [];
  const idleLinks = links
    .filter(({ role, state }) => state === 'up' && role !== history.quorumRole)
    .map(({ key }) => key);
  const record = (kind: PeerEnding['kind']): PeerEnding => {
    const sinceMs = last?.kind === kind ? last.sinceMs : nowMs;
    return { kind, sinceMs, seenMs: nowMs, idleLinks };
  };
  const isLosing = (link: Link): boolean =>
    link.stall === 'retransmission' ||
    (isPendingConnect(link) && isConnectUnanswered(link, history));
  const losing = links.filter(isLosing).map(({ port }) => port);
  if (losing.length > 0) {
    const lostPorts =
      last?.lostPorts === null ? null : [...new Set([...(last?.lostPorts ?? []), ...losing])];
    return { ...record('packets-lost'), lostPorts };
  }
  if (peer?.proxyStatus === 'stalled') return { ...record('packets-lost'), lostPorts: null };
  if (input.silences.some(({ peers }) => peers.includes(address)))
    return last?.kind === 'packets-lost' ? { ...last, ...record(last.kind) } : record('silent');

  const hasLastingLink = links.some(
    (link) => link.state === 'up' && getLinkAgeMs(link, input) >= MAX_HANDSHAKE_MS,
  );
  const added = own.filter(({ judgedMs }) => judgedMs > (last?.seenMs ?? Number.NEGATIVE_INFINITY));
  const latest = added.at(-1);
  if (latest?.isOpenAtPeer && !hasLastingLink) return record('unanswered');
  if (latest !== undefined && !hasLastingLink) {
    const count = (last?.shortLived?.count ?? 0) + added.length;
    return { ...record('short-lived'), shortLived: { count, port: latest.port } };
  }
  const isExpired = member.isOut && nowMs - (last?.seenMs ?? nowMs) > RETENTION_MS;
  if (last?.kind === 'short-lived' && !hasLastingLink) return isExpired ? null : last;
  if (peer?.status === 'linked') return wouldNoticeSilence(peer, input) ? record('open') : null;
  if (peer?.proxyStatus === 'linked') return null;
  // A closed connection points to the peer only while this member is in a quorum, because a server
  // that loses its quorum closes its own connections.
  if (last?.kind === 'open' || last?.kind === 'closed')
    return member.isOut ? null : record('closed');
  if (last === undefined || last.kind === 'short-lived') return null;
  // The local server's own hang is a silence too, so its exit leaves that in doubt.
  if (!member.isRunning) return last.kind === 'silent' ? null : { ...last, idleLinks: [] };
  const isOver = (last.kind !== 'silent' && isExpired) || hasAnswered(address, links, last, input);
  return isOver ? null : { ...last, idleLinks };
}

function getLinkAgeMs({ rows }: Link, { history }: EndingInput): number {
  return history.nowMs - Math.max(...rows.map((row) => getSocketAge(history, row).sinceMs));
}

function wouldNoticeSilence({ links }: Peer, input: EndingInput): boolean {
  return (
    input.sockets.mesh.kind === 'none' &&
    getHeartbeatSettings(input) !== null &&
    links.every((link) => getPeerFacingSocket(link)?.tcpInfo !== undefined)
  );
}

/** The kernel of a hung server still accepts connections, so a new one ends only a loss of packets. */
function hasAnswered(
  address: Address,
  links: readonly Link[],
  last: PeerEnding,
  input: EndingInput,
): boolean {
  const sinceSeenMs = input.history.nowMs - last.seenMs;
  const open = links.filter(({ state }) => state === 'up');
  const hasSentData = (link: Link): boolean => {
    const tcpInfo = getPeerFacingSocket(link)?.tcpInfo;
    return Boolean(tcpInfo?.receivedBytes) && (tcpInfo?.lastHeardMs ?? sinceSeenMs) < sinceSeenMs;
  };
  // A mesh proxy accepts a connection before the peer does.
  const isNewOrRecovered = ({ key, path }: Link): boolean =>
    last.kind === 'packets-lost' && path !== 'unattributed' && !last.idleLinks.includes(key);
  const isOnLostPort = ({ port }: Pick<Link, 'port'>): boolean =>
    last.lostPorts?.includes(port) ?? true;
  const hasConnectedBriefly = ({ local, remote, goneMs }: ShortLivedConnection): boolean =>
    remote.address === address && goneMs > last.seenMs && [local, remote].some(isOnLostPort);
  return (
    last.idleLinks.some((idle) => !open.some(({ key }) => key === idle)) ||
    open.filter(isOnLostPort).some((link) => hasSentData(link) || isNewOrRecovered(link)) ||
    (last.kind === 'packets-lost' && (input.table.brief ?? []).some(hasConnectedBriefly))
  );
}
