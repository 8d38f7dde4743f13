import { detectStall } from '../../links/stall.ts';
import { isOpen } from '../../model/link.ts';
import { dialsBothWays, isPeerPort } from '../../model/profile.ts';
import type { Counters } from '../../model/report.ts';
import type { Address, Socket } from '../../model/socket.ts';
import { holdsFor, isOneShot } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { PeerSilence } from '../../quorum/heartbeat.ts';
import {
  getLinksByRole,
  groupRoleRowsByPeer,
  isLinkSeenTwice,
  isPendingConnect,
  isSeenTwice,
  isUsable,
} from '../../quorum/links.ts';
import { countObservers, findFormerMember } from '../../quorum/members.ts';
import { coversAllConnections } from '../../quorum/membership.ts';
import { countMissingVoters } from '../../quorum/quorum-status.ts';
import {
  formatEvidence,
  formatLinkEvidence,
  formatNames,
  formatPeer,
  formatRolePorts,
  formatSockets,
  truncateList,
} from '../format.ts';
import {
  type Detector,
  type FindingDraft,
  getAbsenceCertainty,
  HUNG_SERVER_REMEDY,
  SILENT_PEER_REMEDY,
} from './finding.ts';
import { lostNames } from './members.ts';
import { swallows } from './network.ts';
import { mayRefuse } from './quorum.ts';

/** Links with other members that stall, fall silent, never open, are missing, or only idled out. */
export const linkFindings: readonly Detector[] = [
  stalledLink,
  silentPeer,
  peerConnecting,
  peerMissing,
  connectionChurn,
  idleElectionLinks,
  keepaliveOff,
];

function stalledLink(evaluation: Evaluation): FindingDraft | null {
  const { history, sockets, addressHistory: named, members, quorumStatus } = evaluation;
  const links = evaluation.sockets.links.filter(
    (link) => link.state === 'stalled' && !isUsable(link, history),
  );
  const captured = sockets.capturedPeers.flatMap(({ rows }) =>
    rows.filter((row) => detectStall(row) === 'retransmission'),
  );
  const rows = [
    ...links.flatMap((link) => link.rows.filter((row) => detectStall(row) !== null)),
    ...captured,
  ].filter((row) => swallows(evaluation, row) === null);
  if (rows.length === 0) return null;
  const names = formatNames(rows.map(({ remote }) => formatPeer(evaluation, remote.address)));
  const bytes = rows.reduce((sum, row) => sum + row.txQueueBytes, 0);
  const found = {
    code: 'stalled-link',
    certainty: 'confirmed',
    evidence: formatSockets(rows),
  } as const;
  if (rows.every((row) => detectStall(row) === 'zero-window')) {
    return {
      ...found,
      summary: `Not reading any more: ${names}. A closed window holds back ${bytes} bytes.`,
      cause: "The peer's process is hung or overloaded, while its kernel still answers.",
      remedy: "Check the peer's process (garbage collection, disk, CPU limits).",
    };
  }
  const moved = rows.flatMap(
    ({ remote }) => findFormerMember(named, members, remote.address)?.member.name ?? [],
  );
  // Seen on a real cluster after a cut: a server writes on to the address of a pod that was replaced meanwhile.
  const mustRestart = moved.length === rows.length && quorumStatus.inQuorum.kind !== 'in';
  return {
    ...found,
    summary: `Not answering on an open connection: ${names}. ${bytes === 0 ? 'Keepalive probes' : `${bytes} bytes of data`} are sent again and again.`,
    cause:
      'Packets between the pods are lost silently: the peer, its node or the network is gone, and no reset was sent. Without a time-out of its own the server waits for the kernel, which gives up after some 15 minutes (net.ipv4.tcp_retries2).',
    remedy: mustRestart
      ? `Delete this member's own pod, which is in no quorum: its server still writes to the old address of ${formatNames(moved)}, whose pod was replaced, and connects anew only after a restart or when the kernel gives up.`
      : SILENT_PEER_REMEDY,
  };
}

/** Peers that were heard at each heartbeat and are heard no more. */
function silentPeer(evaluation: Evaluation): FindingDraft | null {
  const { history, sockets, silences: all, settings, quorumStatus } = evaluation;
  const role = history.quorumRole ?? '';
  const rows = groupRoleRowsByPeer(sockets, role);
  const rowsOf = (peer: Address): readonly Socket[] => rows.get(peer) ?? [];
  // Where the kernel has seen that the peer does not answer, `stalled-link` says it already.
  const silences = all.filter(
    ({ peers }) => !peers.some((peer) => rowsOf(peer).some((row) => detectStall(row) !== null)),
  );
  const [first] = silences;
  if (first === undefined) return null;
  const peers = silences.flatMap((silence) => silence.peers);
  const leastMs = Math.min(...silences.map(({ silentMs }) => silentMs));
  const { title, advice } = settings.profile;
  // A leader that sends nothing either may be the silent one.
  const isOwn =
    quorumStatus.role === 'leader' &&
    peers.every((peer) =>
      rowsOf(peer).every(({ vitals }) => (vitals?.lastSentMs ?? 0) >= first.thresholds.warnAfterMs),
    );
  return {
    code: 'silent-peer',
    certainty: silences.some(({ corroboration: second }) => second !== null)
      ? 'confirmed'
      : 'suspected',
    summary: `Silent for ${seconds(leastMs)} on port ${formatRolePorts(evaluation, role)}, where something comes at least every ${seconds(first.thresholds.everyMs)} in health: ${formatNames(peers.map((peer) => formatPeer(evaluation, peer)))}.`,
    evidence: truncateList([...formatSockets(peers.flatMap(rowsOf)), ...silences.map(silenceText)]),
    cause: isOwn
      ? `${title} in this pod has sent these peers nothing in that time, and they only answer: this member's own process is hung.`
      : `The peer or the path to it is gone and no reset was sent, or its process is hung: the connection alone does not show which.${advice.givesUp === null ? '' : ` ${title} itself gives up ${advice.givesUp}.`}`,
    remedy: isOwn ? HUNG_SERVER_REMEDY : SILENT_PEER_REMEDY,
  };
}

function silenceText({
  silentMs,
  thresholds: patience,
  corroboration: second,
  hasTimedOut: withdraws,
}: PeerSilence): string {
  const signs = {
    unacknowledged: ', and data to it is being retransmitted too',
    'probe-silent': ', and its probe does not answer either',
  };
  const until = withdraws ? '' : ` after ${seconds(patience.timeoutMs)}, sooner with a second sign`;
  return `last heard ${seconds(silentMs)} ago${second === null ? '' : signs[second]}: the link counts as broken${until}`;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

function peerConnecting(evaluation: Evaluation): FindingDraft | null {
  const links = evaluation.sockets.links.filter(
    (link) => isPendingConnect(link) && isLinkSeenTwice(link, evaluation.history),
  );
  if (links.length === 0) return null;
  const rows = links.flatMap((link) => link.rows);
  const waiting = rows.filter(({ state }) => state === 'syn_sent');
  const peers = links.flatMap(({ peer, port }) =>
    peer === null ? [] : `${formatPeer(evaluation, peer)} on port ${port}`,
  );
  return {
    code: 'peer-connecting',
    certainty: 'confirmed',
    summary: `Connections get no answer: ${formatNames(peers)}.${links.some(({ path }) => path === 'through-proxy') ? ' The server sees them as open, because the local proxy answered in place of the peer.' : ''}`,
    evidence: formatSockets(waiting.length > 0 ? waiting : rows),
    cause:
      'The address no longer exists, its node is down, or something on the way drops packets: a refusal would have ended the attempt at once.',
    remedy:
      "Compare the address with the peer's current one (kubectl get pod -o wide), then check network policies and the node.",
  };
}

/** Only a peer that this role needs: a learner needs its leader alone. Without a quorum that alone is told. */
function peerMissing(evaluation: Evaluation): FindingDraft | null {
  const { quorumStatus, members, settings } = evaluation;
  const { role, inQuorum } = quorumStatus;
  const missing = members.length > 0 ? missingByName(evaluation) : missingByNumber(evaluation);
  if (missing === null || inQuorum.kind === 'out') return null;
  if (role !== 'leader' && role !== 'member') return null;
  const leftover = settings.profile.ports.some(dialsBothWays)
    ? ' An inbound link alone may be left over from a connection that the other end closed long ago.'
    : '';
  return {
    code: 'peer-missing',
    certainty: getAbsenceCertainty(evaluation),
    summary: `Not linked with this member: ${missing}.`,
    evidence: formatLinkEvidence(evaluation),
    cause: `${mayRefuse(evaluation) ? 'Refused by the mesh (a pod without a sidecar, for one), down' : 'Down'}, still starting, cut off from this member, or not configured with it.${leftover}`,
    remedy: `Check the pods first (kubectl get pod, kubectl logs). If they run, check their own probes and the network policies between them and this pod.${members.length > 0 ? '' : ' With --members, or --service and --replicas, this probe names who is missing.'}`,
  };
}

/**
 * One that has been dialled in vain for long is missing too, whether or not an attempt is under way just now; in a single scan,
 * only if none is.
 */
function missingByName(evaluation: Evaluation): string | null {
  const { history, sockets, peers } = evaluation;
  const attempts = new Set(sockets.links.filter(isPendingConnect).map(({ peer }) => peer));
  // Names that nobody ever had are told by themselves.
  const lost = new Set(lostNames(evaluation).map(({ name }) => name));
  const missing = peers.filter(({ name, addresses, status }) => {
    if (status === 'linked' || status === 'unknown') return false;
    if (!holdsFor(history, `not linked ${name}`, history.persistMs)) return false;
    const isTried = addresses.some((address) => attempts.has(address));
    return status !== 'stalled' && !lost.has(name) && !(isTried && isOneShot(history));
  });
  const names = missing.map(({ name, addresses }) =>
    addresses.length === 0 || addresses.includes(name) ? name : `${name} (${addresses.join(', ')})`,
  );
  return names.length === 0 ? null : formatNames(names);
}

/** Where only the size of the ensemble is known, that one is missing shows, but not which. */
function missingByNumber(evaluation: Evaluation): string | null {
  const { settings, history, size } = evaluation;
  const { profile, ensemble } = settings;
  const missing = countMissingVoters(evaluation, evaluation.quorumStatus);
  if (missing === 0 || !holdsFor(history, 'voters missing', history.persistMs)) return null;
  // By numbers alone an observer that is gone looks like a voter.
  return countObservers(ensemble) > 0 || profile.quorum.kind === 'gossip'
    ? `${missing} of the other members`
    : `${missing} of the ${(size ?? 1) - 1} other voters`;
}

/** Connections between members that came and went from which on it is worth a line. */
const CHURN = 10;

/** Connections between members that end soon after they began. */
function connectionChurn({
  counterSamples: samples,
  observation,
  settings,
  table,
}: Evaluation): FindingDraft | null {
  const { counters } = observation;
  const before = samples[0]?.counters ?? counters;
  const failuresIn = ({ attemptFails, estabResets }: Counters): number =>
    (attemptFails ?? 0) + (estabResets ?? 0);
  const failed = failuresIn(counters) - failuresIn(before);
  // Without the ports where each connection ends soon in health.
  const brief = settings.profile.ports.flatMap(({ links, ports }) =>
    links.kind === 'short-lived' ? ports : [],
  );
  const closed = table.timeWaits.filter(
    ({ local, remote }) => !brief.includes(local.port) && !brief.includes(remote.port),
  ).length;
  if (failed < CHURN && closed < CHURN) return null;
  return {
    code: 'connection-churn',
    certainty: 'confirmed',
    summary: `Connections on the peer ports keep opening and closing: ${closed} closed in the last minute, ${failed} attempts failed or were reset recently.`,
    evidence: [
      `${closed} TIME_WAIT rows on peer ports`,
      `AttemptFails ${counters.attemptFails ?? 'unknown'}, EstabResets ${counters.estabResets ?? 'unknown'} since the pod started`,
    ],
    cause:
      'Members that retry an election, probes that open the peer ports, or a proxy that accepts and then cannot deliver.',
    remedy:
      'None needed by itself. If the quorum is lost, follow the other findings. Do not point tcpSocket probes at peer ports.',
  };
}

/** Election links carry nothing between elections: whoever closes silent connections closes them. */
function idleElectionLinks(evaluation: Evaluation): FindingDraft | null {
  const { quorumStatus, settings, sockets, size } = evaluation;
  const spec = settings.profile.ports.find(
    ({ mayBeIdleCut, links }) => mayBeIdleCut && links.kind === 'pairwise' && !links.bothWays,
  );
  if (spec === undefined || quorumStatus.inQuorum.kind !== 'in' || size === null) return null;
  const open = getLinksByRole(sockets, spec.role).filter(isOpen);
  const wanted = size - 1;
  if (open.length >= wanted || !coversAllConnections(sockets, spec)) return null;
  const port = formatRolePorts(evaluation, spec.role);
  return {
    code: 'idle-election-links',
    certainty: 'confirmed',
    summary: `${open.length} of ${wanted} links on the ${spec.title} ${port} are open; they are opened again for the next election.`,
    evidence: formatEvidence(open, `no connection on port ${port}`),
    cause:
      'A member has left since the last election, or a proxy closed idle links (Envoy does after one hour).',
    remedy: 'None needed: these links serve only elections, and are opened again for each.',
  };
}

function keepaliveOff(evaluation: Evaluation): FindingDraft | null {
  const { ports, title, advice } = evaluation.settings.profile;
  if (evaluation.sockets.mesh.kind !== 'none' || advice.keepalive === null) return null;
  const roles = ports
    .filter((spec) => spec.mayBeIdleCut && isPeerPort(spec))
    .map(({ role }) => role);
  const rows = evaluation.sockets.links
    .filter(({ role, state }) => roles.includes(role) && state === 'up')
    .flatMap((link) => link.rows)
    .filter(({ timer, owner }) => timer === 'none' && owner.kind === 'uid')
    .filter((row) => isSeenTwice(row, evaluation.history));
  if (rows.length === 0) return null;
  return {
    code: 'keepalive-off',
    certainty: 'confirmed',
    summary: 'TCP keepalive is off on election connections.',
    evidence: formatSockets(rows),
    cause: `${title} leaves TCP keepalive off by default.`,
    remedy: `Optional: ${advice.keepalive}, so that a firewall that drops idle connections does not slow the next election.`,
  };
}
