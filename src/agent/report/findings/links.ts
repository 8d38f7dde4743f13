import { isLinkEstablished } from '../../../common/model/link.ts';
import { isPeerPort, requiresConnectionInEachDirection } from '../../../common/model/profile.ts';
import type { KernelTcpCounters } from '../../../common/model/report.ts';
import type { Address, Socket } from '../../../common/model/socket.ts';
import { listTestedPorts } from '../../../common/model/test-connection.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import { detectTcpStall } from '../../connections/stall.ts';
import { isOneShotScan, type TrackedConditionKey } from '../../quorum/conditions.ts';
import type { PeerHeartbeatOutage } from '../../quorum/connections/heartbeat.ts';
import { findConfirmedMtuBlackHoleEvidence } from '../../quorum/connections/large-packets.ts';
import {
  getConnectionsByPortName,
  groupPortSocketsByPeer,
  isPeerConnectionUsable,
  isPendingConnect,
  isSocketSeenInTwoScans,
} from '../../quorum/connections/peer-connections.ts';
import { listLinkedPeers } from '../../quorum/connections/peer-table.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { Flag } from '../../quorum/flags.ts';
import {
  countVotersWithUnknownAddress,
  isConnectionListComplete,
} from '../../quorum/local/in-quorum.ts';
import {
  type ConfiguredPeer,
  countMissingVoters,
  lacksWorkingLink,
} from '../../quorum/local/missing-peers.ts';
import { getPeerReport } from '../../quorum/local/peer-report.ts';
import { countObservers, findFormerAddressOwner } from '../../quorum/members/resolve-members.ts';
import {
  formatPeer,
  formatPeerConnectionEvidence,
  formatPortNumbersForRole,
  formatSocketEvidence,
  formatSockets,
} from '../format.ts';
import { hasSymptomLasted } from './durations.ts';
import {
  type FindingWithoutSeverity,
  getCertaintyThatSocketIsAbsent,
  HUNG_SERVER_REMEDY,
  ISOLATED_POD_REMEDY,
  type ProblemDetector,
  SILENT_PEER_REMEDY,
} from './finding.ts';
import { listUnresolvedMembers } from './member-dns.ts';
import { appearsIsolated, describeMissingPeers, isMeshConfigUnknown } from './peer-facts.ts';

/** Detects peer connections that are stalled, silent, missing or closed while idle. */
export const CONNECTION_PROBLEM_DETECTORS: readonly ProblemDetector[] = [
  detectStalledLink,
  detectSilentPeer,

  detectMissingPeers,
  detectConnectionChurn,
  detectIdleElectionLinks,
  detectKeepaliveOff,
];

export function listMissingPeerSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  const { members, peers, quorumStatus } = evaluation;
  if (members.length > 0)
    return peers
      .filter(lacksWorkingLink)
      .map(({ name }): TrackedConditionKey => `finding peer-missing ${name}`);
  return countMissingVoters(evaluation, quorumStatus) > 0 ? ['finding peer-missing by-count'] : [];
}

export function listSilentPeerFlags(evaluation: Evaluation): Flag[] {
  const silent = evaluation.peers.filter((peer) => wasSilent(evaluation, peer));
  return silent.map(({ name }): Flag => `was-silent ${name}`);
}

/** Returns true if the peer is silent, or has had no working connection since it was. */
function wasSilent({ silences, history }: Evaluation, peer: ConfiguredPeer): boolean {
  return (
    silences.some(({ peers }) => peers.some((address) => peer.addresses.includes(address))) ||
    (lacksWorkingLink(peer) && history.flags.has(`was-silent ${peer.name}`))
  );
}

function detectStalledLink(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { history, sockets, addressHistory, members, quorumStatus } = evaluation;
  const links = evaluation.sockets.links.filter(
    (link) => link.state === 'stalled' && !isPeerConnectionUsable(link, history),
  );
  const captured = sockets.capturedPeers.flatMap(({ rows }) =>
    rows.filter((socket) => detectTcpStall(socket) === 'retransmission'),
  );
  const rows = [
    ...links.flatMap((link) => link.rows.filter((socket) => detectTcpStall(socket) !== null)),
    ...captured,
  ].filter((socket) => findConfirmedMtuBlackHoleEvidence(evaluation, socket) === null);
  if (rows.length === 0) return null;
  const names = formatNameList(rows.map(({ remote }) => formatPeer(evaluation, remote.address)));
  const bytes = rows.reduce((sum, socket) => sum + socket.txQueueBytes, 0);
  const found = {
    code: 'stalled-link',
    certainty: 'confirmed',
    evidence: formatSockets(rows),
  } as const;
  if (rows.every((socket) => detectTcpStall(socket) === 'zero-window')) {
    return {
      ...found,
      summary: `The server at ${names} has stopped reading. ${bytes} bytes are waiting because its TCP receive window is zero.`,
      sentence: { id: 'server-hung', peers: rows.map(({ remote }) => remote.address) },
      cause: "The peer's kernel still responds, but its process is hung or overloaded.",
      remedy: "Check the peer's process (garbage collection, disk, CPU limits).",
    };
  }
  const moved = rows.flatMap(
    ({ remote }) =>
      findFormerAddressOwner(addressHistory, members, remote.address)?.member.name ?? [],
  );
  // The local server needs a restart if it is out of the quorum and all stalled connections go to
  // the old addresses of replaced pods. This can happen after a network partition.
  const mustRestart = moved.length === rows.length && quorumStatus.inQuorum.kind !== 'in';
  const isIsolated = appearsIsolated(evaluation);
  const remedy = isIsolated ? ISOLATED_POD_REMEDY : SILENT_PEER_REMEDY;
  return {
    ...found,
    summary: `Established connections get no response from ${names}. ${bytes === 0 ? 'Keepalive probes' : `${bytes} bytes of data`} are being retransmitted.`,
    unansweredPeers: rows.map(({ remote }) => remote.address),
    ...(isIsolated && { sentence: { id: 'isolated' } }),
    cause:
      'Packets between the pods are dropped without a reset, because of a network partition or because the peer or its node has failed. A server without its own timeout waits about 15 minutes for the kernel to give up (net.ipv4.tcp_retries2).',
    remedy: mustRestart
      ? `Delete this member's own pod, which is already out of the quorum. Its server still writes to the old address of ${formatNameList(moved)}, whose pod was replaced, and reconnects only after a restart or a kernel timeout.`
      : remedy,
  };
}

/** Detects peers whose regular heartbeats have stopped. */
function detectSilentPeer(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { history, sockets, silences: all, settings, quorumStatus } = evaluation;
  const role = history.quorumRole ?? '';
  const rows = groupPortSocketsByPeer(sockets, role);
  const getPeerSockets = (peer: Address): readonly Socket[] => rows.get(peer) ?? [];
  // Skip peers whose TCP connections are stalled, because `detectStalledLink` already reports them.
  const silences = all.filter(
    ({ peers }) =>
      !peers.some((peer) => getPeerSockets(peer).some((socket) => detectTcpStall(socket) !== null)),
  );
  const [first] = silences;
  if (first === undefined) return null;
  const peers = silences.flatMap((silence) => silence.peers);
  const minSilenceMs = Math.min(...silences.map(({ silentMs }) => silentMs));
  const { title, advice } = settings.profile;
  // Followers only reply to the leader's heartbeats. If the local server is the leader and has sent
  // nothing recently, it is the cause of their silence.
  const isLocalFault =
    quorumStatus.role === 'leader' &&
    peers.every((peer) =>
      getPeerSockets(peer).every(
        ({ tcpInfo }) => (tcpInfo?.lastSentMs ?? 0) >= first.thresholds.warnAfterMs,
      ),
    );
  return {
    code: 'silent-peer',
    certainty: silences.some(({ corroboration }) => corroboration !== null)
      ? 'confirmed'
      : 'suspected',
    summary: `No heartbeat has arrived from ${formatNameList(peers.map((peer) => formatPeer(evaluation, peer)))} on port ${formatPortNumbersForRole(evaluation, role)} for ${formatSeconds(minSilenceMs)}. A healthy peer sends one every ${formatSeconds(first.thresholds.everyMs)}.`,
    evidence: truncateList([
      ...formatSockets(peers.flatMap(getPeerSockets)),
      ...silences.map(describeSilence),
    ]),
    ...(isLocalFault ? { sentence: { id: 'server-hung' } } : { unansweredPeers: peers }),
    cause: isLocalFault
      ? `This member's own process is hung. The peers only reply to heartbeats, and ${title} in this pod has not sent any.`
      : `Either a network partition separates the pods, or the peer's process is hung. The connection alone does not show which.${advice.givesUp === null ? '' : ` ${title} itself detects the failure ${advice.givesUp}.`}`,
    remedy: isLocalFault ? HUNG_SERVER_REMEDY : SILENT_PEER_REMEDY,
  };
}

function describeSilence({
  silentMs,
  thresholds,
  corroboration,
  hasTimedOut,
}: PeerHeartbeatOutage): string {
  const details = {
    unacknowledged: ', and data to the peer is being retransmitted',
    'probe-silent': ", and the peer's quorum-probe sidecar does not respond",
    'server-hung': ", and the peer's quorum-probe sidecar reports that its server hangs",
  };
  const deadline = hasTimedOut ? '' : ` after at most ${formatSeconds(thresholds.timeoutMs)}`;
  return `data last arrived ${formatSeconds(silentMs)} ago${corroboration === null ? '' : details[corroboration]}; the connection is considered broken${deadline}`;
}

function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

/**
 * Reports the peers that are disconnected while the quorum still holds. Followers skip this check
 * because they connect only to the leader. If the quorum is lost, the `no-quorum` finding names the
 * missing peers instead.
 */
function detectMissingPeers(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { quorumStatus, members, settings } = evaluation;
  const { role, inQuorum } = quorumStatus;
  const peers = listMissingPeers(evaluation);
  const missing =
    members.length > 0
      ? formatNameList(peers.map(formatConfiguredPeer))
      : describeMissingCount(evaluation);
  if (!missing || inQuorum.kind === 'out') return null;
  if (role !== 'leader' && role !== 'member') return null;
  // Leave it to `members-unmatched` if all these peers are probably connected over another network.
  const moved = Math.min(
    countVotersWithUnknownAddress(quorumStatus),
    listLinkedPeers(evaluation.peerTable.rows).filter(
      ({ evidence }) => evidence === 'other-network',
    ).length,
  );
  if (moved > 0 && moved >= peers.length) return null;
  const leftover = settings.profile.ports.some(requiresConnectionInEachDirection)
    ? ' An inbound connection from such a peer may still appear open although the peer closed it long ago.'
    : '';
  return {
    code: 'peer-missing',
    certainty: getCertaintyThatSocketIsAbsent(evaluation),
    summary: `These peers are missing from the quorum: ${missing}.`,
    evidence: formatPeerConnectionEvidence(evaluation),
    unansweredPeers: peers.map(({ name }) => name),
    cause: `${describeMissingPeers(evaluation, peers)}${isMeshConfigUnknown(evaluation) ? ' The mesh may also reject a peer, for example if its pod has no mesh proxy.' : ''}${leftover}`,
    remedy: `${formatFindingRemedy('peer-missing')}${members.length > 0 ? '' : ' Set --members, or --service and --replicas, to see the names of the missing peers.'}`,
  };
}

/**
 * Lists the peers that have been disconnected for long enough to be reported. A one-time scan
 * cannot measure durations, so it lists a disconnected peer unless a connection attempt is pending.
 */
function listMissingPeers(evaluation: Evaluation): ConfiguredPeer[] {
  const { history, sockets, peers } = evaluation;
  const attempts = new Set(sockets.links.filter(isPendingConnect).map(({ peer }) => peer));
  // Skip peers whose DNS names have never resolved, because they are reported separately as
  // `members-unresolved`.
  const unresolved = new Set(listUnresolvedMembers(evaluation).map(({ name }) => name));
  return peers.filter(lacksWorkingLink).filter((peer) => {
    const { name, addresses, status } = peer;
    if (status === 'stalled' || status === 'syncing' || unresolved.has(name)) return false;
    // The server closes a silent connection after its own timeout, and the fault has then lasted long enough.
    if (wasSilent(evaluation, peer)) return true;
    return isOneShotScan(history)
      ? !addresses.some((address) => attempts.has(address))
      : hasSymptomLasted(history, 'peer-missing', name);
  });
}

function formatConfiguredPeer({ name, addresses }: ConfiguredPeer): string {
  return addresses.length === 0 || addresses.includes(name)
    ? name
    : `${name} (${addresses.join(', ')})`;
}

/**
 * Describes how many peers are missing, such as "1 of the 2 other voters". It is used if the
 * configuration has the number of members but not their names.
 */
function describeMissingCount(evaluation: Evaluation): string | null {
  const { settings, history, size } = evaluation;
  const { profile, ensemble } = settings;
  const missing = countMissingVoters(evaluation, evaluation.quorumStatus);
  if (missing === 0 || !hasSymptomLasted(history, 'peer-missing', 'by-count')) return null;
  if (profile.quorum.kind === 'gossip' && missing + 1 !== size)
    return `at least ${missing} of the other members`;
  // Say "members" if the cluster has non-voting members, because the count does not show whether
  // the missing ones vote.
  return countObservers(ensemble) > 0 || profile.quorum.kind === 'gossip'
    ? `${missing} of the other members`
    : `${missing} of the ${(size ?? 1) - 1} other voters`;
}

/** The number of recently closed or failed peer connections that counts as churn. */
const MIN_CHURN_CONNECTIONS = 10;

function detectConnectionChurn({
  counterSamples,
  observation,
  quorumStatus,
  settings,
  sockets,
  table,
}: Evaluation): FindingWithoutSeverity | null {
  const { counters } = observation;
  const before = counterSamples[0]?.counters ?? counters;
  const countFailures = ({ attemptFails, estabResets }: KernelTcpCounters): number =>
    (attemptFails ?? 0) + (estabResets ?? 0);
  const failed = countFailures(counters) - countFailures(before);
  // Ignore the ports on which the monitored system normally uses short-lived connections.
  const shortLivedPorts = settings.profile.ports.flatMap(({ links, ports }) =>
    links.kind === 'short-lived' ? ports : [],
  );
  // While a quorum works, the closed connections on these ports may be the sidecars' tests.
  const mayBeTested = observation.queryResults.peers !== null || sockets.mesh.kind !== 'none';
  const testedPorts =
    mayBeTested && quorumStatus.inQuorum.kind === 'in'
      ? listTestedPorts(settings.profile, sockets.mesh.kind)
      : [];
  const ignoredPorts = [...shortLivedPorts, ...testedPorts];
  const closed = table.timeWaits.filter(
    ({ local, remote }) =>
      !ignoredPorts.includes(local.port) && !ignoredPorts.includes(remote.port),
  ).length;
  // A test that fails in a mesh ends with resets in both pods, and has a finding of its own.
  const countsResets = testedPorts.length === 0 || !observation.queryResults.meshTest;
  if ((!countsResets || failed < MIN_CHURN_CONNECTIONS) && closed < MIN_CHURN_CONNECTIONS)
    return null;
  return {
    code: 'connection-churn',
    certainty: 'confirmed',
    summary: `Connections keep opening and closing: ${closed} on the peer ports closed in the last minute, and ${failed} on any port of this pod recently failed or ended with a reset.`,
    evidence: [
      `${closed} TIME_WAIT sockets on peer ports`,
      `AttemptFails ${counters.attemptFails ?? 'unknown'}, EstabResets ${counters.estabResets ?? 'unknown'} since the pod started`,
    ],
    cause:
      'Members are retrying an election, a health check connects to the peer ports, clients reset their connections, or a proxy accepts connections that it cannot forward.',
    remedy: formatFindingRemedy('connection-churn'),
  };
}

/**
 * Detects missing connections on the leader election port. These connections are idle between
 * elections, so proxies and firewalls often close them.
 */
function detectIdleElectionLinks(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { quorumStatus, settings, sockets, size } = evaluation;
  const spec = settings.profile.ports.find(
    ({ mayBeIdleCut, links }) => mayBeIdleCut && links.kind === 'pairwise' && !links.bothWays,
  );
  if (spec === undefined || quorumStatus.inQuorum.kind !== 'in' || size === null) return null;
  const open = getConnectionsByPortName(sockets, spec.role).filter(isLinkEstablished);
  // Do not expect a connection to a peer whose server is down, because an idle timeout is not the
  // reason why that connection is missing.
  const stopped = evaluation.peers.filter(
    ({ name }) => getPeerReport(evaluation.observation, name)?.role === 'absent',
  );
  const wanted = size - 1 - Math.max(stopped.length, countMissingVoters(evaluation, quorumStatus));
  if (open.length >= wanted || !isConnectionListComplete(sockets, spec)) return null;
  const port = formatPortNumbersForRole(evaluation, spec.role);
  return {
    code: 'idle-election-links',
    certainty: 'confirmed',
    summary: `${open.length} of ${wanted} connections on the ${spec.title} ${port} are open. The other peers have stopped, or their idle connections were closed.`,
    evidence: formatSocketEvidence(open, `no connection on port ${port}`),
    cause:
      'A member has left since the last election, or a proxy closed idle connections (Envoy does after one hour).',
    remedy: formatFindingRemedy('idle-election-links'),
  };
}

function detectKeepaliveOff(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { ports, title, advice } = evaluation.settings.profile;
  if (evaluation.sockets.mesh.kind !== 'none' || advice.keepalive === null) return null;
  // gVisor prints 0 for every timer, also if keepalive is on (pkg/sentry/fsimpl/proc/task_net.go).
  if (evaluation.observation.kernel === 'gvisor') return null;
  const roles = ports
    .filter((spec) => spec.mayBeIdleCut && isPeerPort(spec))
    .map(({ role }) => role);
  const rows = evaluation.sockets.links
    .filter(({ role, state }) => roles.includes(role) && state === 'up')
    .flatMap((link) => link.rows)
    .filter(({ timer, owner }) => timer === 'none' && owner.kind === 'uid')
    .filter((socket) => isSocketSeenInTwoScans(socket, evaluation.history));
  if (rows.length === 0) return null;
  return {
    code: 'keepalive-off',
    certainty: 'confirmed',
    summary: 'TCP keepalive is off on election connections.',
    evidence: formatSockets(rows),
    cause: `${title} leaves TCP keepalive off by default.`,
    remedy: formatFindingRemedy('keepalive-off', { ENABLE_KEEPALIVE: advice.keepalive }),
  };
}
