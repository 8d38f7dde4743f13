import { isLinkEstablished, type Link } from '../../../common/model/link.ts';
import {
  getConnectionsPerMemberPair,
  getElectionPort,
  requiresConnectionInEachDirection,
} from '../../../common/model/profile.ts';
import type { Endpoint } from '../../../common/model/socket.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { hasReceivedDataRecently } from '../../connections/stall.ts';
import { getConditionAge, type TrackedConditionKey } from '../../quorum/conditions.ts';
import {
  getConnectionsByPortName,
  getPeerFacingSocket,
} from '../../quorum/connections/peer-connections.ts';
import { findPeerLostLast } from '../../quorum/connections/peer-silence.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { ConfiguredPeer } from '../../quorum/local/missing-peers.ts';
import { getPeerReport } from '../../quorum/local/peer-report.ts';
import { findMemberByAddress } from '../../quorum/members/resolve-members.ts';
import { describeAbsentPods, includesPeer, listAbsentPods } from './absent-pods.ts';
import type { FindingWithoutSeverity } from './finding.ts';

/**
 * Counts the peers that have an established connection. If a mesh proxy hides the source addresses,
 * each such connection counts as a separate peer.
 */
export function countPeersWithOpenConnections(
  { peerTable }: Evaluation,
  links: readonly Link[],
): number {
  const open = links.filter((link) => link.state === 'up' && !peerTable.clientLinks.has(link));
  return new Set(open.map((link) => link.peer ?? link)).size;
}

/**
 * Counts the voters that could take part in an election with this member, including itself. An idle
 * connection stays open during a network partition, so a peer that is known to be unreachable is excluded.
 */
export function countReachableVoters(evaluation: Evaluation, links: readonly Link[]): number {
  const { members, peers, sockets } = evaluation;
  const excluded = new Set([
    ...members.filter(({ observer }) => observer).flatMap(({ addresses }) => addresses),
    ...peers
      .filter(({ reach }) => reach === 'probe-unanswered')
      .flatMap(({ addresses }) => addresses),
    ...sockets.links.flatMap(({ state, peer }) => (state === 'stalled' ? (peer ?? []) : [])),
  ]);
  const ownVotes = members.some(({ self, observer }) => self && observer) ? 0 : 1;
  return (
    ownVotes +
    countPeersWithOpenConnections(
      evaluation,
      links.filter(({ peer }) => !excluded.has(peer ?? '')),
    )
  );
}

function listElectionLinks({ settings, sockets }: Evaluation): readonly Link[] {
  const port = getElectionPort(settings.profile);
  return port === null ? [] : getConnectionsByPortName(sockets, port.role);
}

export function countPeersConnectedOnElectionPort(evaluation: Evaluation): number {
  return countPeersWithOpenConnections(evaluation, listElectionLinks(evaluation));
}

/**
 * Returns true if the pod is in a service mesh whose configuration quorum-probe has not read. A
 * peer that is down then looks the same as one that the mesh rejects, because the proxy accepts
 * every connection.
 */
export function isMeshConfigUnknown(evaluation: Evaluation): boolean {
  return (
    mayMeshCarryPeers(evaluation) &&
    evaluation.observation.queryResults.envoy?.answer.kind !== 'answered'
  );
}

export function mayMeshCarryPeers(evaluation: Evaluation): boolean {
  return evaluation.sockets.mesh.kind !== 'none' && !doPeersBypassMesh(evaluation);
}

/** Returns true if the pod has a mesh proxy, but the member has worked over direct connections on all peer ports. */
export function doPeersBypassMesh({
  sockets,
  settings,
  quorumStatus,
  history,
  peerTable,
}: Evaluation): boolean {
  const { kind, inbound } = sockets.mesh;
  // These proxies deliver a connection with its source address, so that it looks direct.
  if (kind === 'none' || kind === 'istio-ambient' || inbound === 'original-source') return false;
  const open = peerTable.links.filter(isLinkEstablished);
  if (open.some(({ path, peer }) => path !== 'direct' || peer === null)) return false;
  const ports = settings.profile.ports.filter((spec) => getConnectionsPerMemberPair(spec) !== null);
  return (
    history.flags.has('bypasses-mesh') ||
    (quorumStatus.inQuorum.kind === 'in' &&
      ports.every((spec) => open.some(({ role }) => role === spec.role)))
  );
}

/** Returns true if all peers have stopped responding at the same time, which points to this pod's own network. */
export function appearsIsolated(evaluation: Evaluation): boolean {
  return areAllPeersUnreachable(evaluation) && findPeerLostLast(evaluation.peerSilences) === null;
}

/** Returns true if established connections have stalled and packets to every peer are lost, or were when it was last dialed. */
function areAllPeersUnreachable(evaluation: Evaluation): boolean {
  const { sockets, peers, size, history } = evaluation;
  const { links } = sockets;
  const silent = new Set([
    ...links.filter(({ rows }) => rows.some((row) => row.retransmits > 0)).map(({ peer }) => peer),
    ...listPeersLosingPackets(evaluation),
  ]);
  // If no member list is configured, take the peers' addresses from the existing connections.
  const others =
    peers.length > 0
      ? peers.map(({ addresses }) => addresses)
      : [...new Set([...links.map(({ peer }) => peer), ...silent])].map((peer) => [peer ?? '']);
  return (
    others.length > 1 &&
    others.length + 1 >= (size ?? 0) &&
    (links.some(({ state }) => state === 'stalled') ||
      (history.flags.has('was-isolated') && !links.some(isExchangingData))) &&
    others.every((addresses) => addresses.some((address) => silent.has(address)))
  );
}

/** A connection that works beside the lost packets shows that only some ports are blocked. */
function isExchangingData(link: Link): boolean {
  const row = getPeerFacingSocket(link);
  return (
    row?.txQueueBytes === 0 && Boolean(row.tcpInfo?.receivedBytes) && hasReceivedDataRecently(row)
  );
}

export function listPeersLosingPackets({ peerEndings }: Evaluation): string[] {
  return [...peerEndings].flatMap(([address, { kind }]) =>
    kind === 'packets-lost' ? address : [],
  );
}

/** Returns the sentence of a member that knows only that it lacks connections. */
export function describeDisconnectedPeers({
  peers,
}: Evaluation): NonNullable<FindingWithoutSeverity['sentence']> {
  const disconnected = peers.filter(
    ({ status }) => status === 'missing' || status === 'connecting' || status === 'stalled',
  );
  return { id: 'peers-disconnected', peers: disconnected.map(({ name }) => name) };
}

export function listPeersWithoutWorkingConnection({ peers }: Evaluation): ConfiguredPeer[] {
  return peers.filter(({ status }) => status !== 'linked');
}

/**
 * Returns true if the server loses nothing by failing to connect to `target`, because no member has
 * that address and every peer is connected on that kind of port. Some servers keep dialing a replaced
 * pod's old address for minutes after they have connected to its new one. The rule needs no history
 * of addresses, so it also holds for a single scan.
 */
export function isTargetSuperseded(evaluation: Evaluation, target: Endpoint): boolean {
  const { members, peers, sockets, settings, voterSource } = evaluation;
  const { quorum, ports } = settings.profile;
  // The server may count the address toward its majority, unless it has listed its voters.
  if (quorum.kind !== 'gossip' && voterSource !== 'server') return false;
  const spec = ports.find((one) => one.ports.includes(target.port));
  if (spec === undefined || findMemberByAddress(members, target.address) !== undefined)
    return false;
  const connected = new Set(
    getConnectionsByPortName(sockets, spec.role)
      .filter(({ state }) => state === 'up')
      .filter(
        ({ direction }) => direction === 'outbound' || !requiresConnectionInEachDirection(spec),
      )
      .map(({ peer }) => peer),
  );
  return (
    peers.length > 0 && peers.every(({ addresses }) => addresses.some((one) => connected.has(one)))
  );
}

/** Tells from a disconnected peer's own report what its server is doing. */
export function getServerState(
  { observation }: Evaluation,
  { name, status }: ConfiguredPeer,
): 'stopped' | 'faulty' | 'running' | 'unknown' {
  const report = getPeerReport(observation, name);
  if (status === 'syncing') return 'faulty';
  if (report === null || report.verdict === 'unknown') return 'unknown';
  if (report.role === 'absent') return 'stopped';
  return status === 'not-serving' || report.fault === 'hung' ? 'faulty' : 'running';
}

/**
 * Explains why the given peers are disconnected. The text uses each peer's own sidecar report to
 * distinguish a stopped server from one that is running but cannot connect or vote.
 */
export function describeMissingPeers(
  evaluation: Evaluation,
  peers: readonly ConfiguredPeer[],
): string {
  const { settings } = evaluation;
  const names = new Set(peers.map(({ name }) => name));
  const absent = listAbsentPods(evaluation).filter(({ name }) => names.has(name));
  const existing = peers.filter(({ name }) => !includesPeer(absent, name));
  const groups = Map.groupBy(existing, (peer) => getServerState(evaluation, peer));
  const [stopped, faulty, running, unknown] = (
    ['stopped', 'faulty', 'running', 'unknown'] as const
  ).map((state) => formatNameList((groups.get(state) ?? []).map(({ name }) => name)));
  const { memberList } = settings.profile.advice;
  const sentences = absent.length === 0 ? [] : [describeAbsentPods(absent)];
  if (stopped) sentences.push(`The server is not running on ${stopped}.`);
  if (faulty)
    sentences.push(
      `The server on ${faulty} is running but does not vote, because it is syncing, hung or not serving.`,
    );
  if (running) {
    sentences.push(
      `The server is running on ${running} and the quorum-probe sidecar there responds. Suspect the TLS or SASL settings, the member list (${memberList}), or a firewall on the peer ports. That server's log (kubectl logs) tells them apart.`,
    );
  }
  const hasClosed = ({ addresses }: ConfiguredPeer): boolean =>
    addresses.some((address) => evaluation.peerEndings.get(address)?.kind === 'closed');
  if (unknown && groups.get('unknown')?.every(hasClosed)) {
    sentences.push(
      `The last connection with ${unknown} was closed and did not fall silent, so the server there has probably stopped or restarted.`,
    );
  } else if (unknown || peers.length === 0) {
    sentences.push(
      `This member has no working connection to ${unknown || 'some of its peers'}. Such a peer is not running, unreachable, or missing from the member list (${memberList}).`,
    );
  }
  return sentences.join(' ');
}

/** Returns true if this member has no leader but is connected to enough peers to elect one. */
export function hasElectionMajority(evaluation: Evaluation): boolean {
  const { quorumStatus, majority } = evaluation;
  return (
    quorumStatus.role === 'looking' &&
    majority !== null &&
    countReachableVoters(evaluation, listElectionLinks(evaluation)) >= majority
  );
}

const QUORUM_TLS_IN_FILE = 'quorum-tls-in-file';

export function listQuorumTlsConditions({
  configuredEnsemble: ensemble,
}: Evaluation): TrackedConditionKey[] {
  return ensemble.kind === 'members' && ensemble.hasQuorumTls ? [QUORUM_TLS_IN_FILE] : [];
}

/** Returns undefined if no configuration that was read says whether the running server uses TLS with its peers. */
export function hasQuorumTls({
  settings,
  configuredEnsemble: ensemble,
  history,
}: Evaluation): boolean | undefined {
  const inFile = ensemble.kind === 'members' ? ensemble.hasQuorumTls : undefined;
  // The server reads this setting only when it starts.
  const isNewerThanServer =
    getConditionAge(history, QUORUM_TLS_IN_FILE).sinceMs >
    getConditionAge(history, 'server-running').sinceMs;
  return settings.hasQuorumTls ?? (inFile && isNewerThanServer ? undefined : inFile);
}
