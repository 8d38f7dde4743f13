import type { ServerMode } from '../../model/evidence.ts';
import { formatDuration } from '../../model/format.ts';
import { isPeerPort, type PortSpec } from '../../model/profile.ts';
import type { MemberRole } from '../../model/report.ts';
import { coversListener, formatOwner } from '../../model/socket.ts';
import { holdsFor } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { doesLeaderServeClients, listRequiredPorts } from '../../quorum/members.ts';
import { getListenerState, toInQuorumFlag } from '../../quorum/membership.ts';
import { getAcceptQueueKey, getReceiveQueueKey, isQueueStuck } from '../../quorum/queues.ts';
import {
  formatEvidence,
  formatNames,
  formatPeer,
  formatRolePorts,
  formatSockets,
} from '../format.ts';
import {
  type Detector,
  type FindingDraft,
  getAbsenceCertainty,
  HUNG_SERVER_REMEDY,
} from './finding.ts';

/** Detects problems with the local server's listeners, socket owners and certificate. */
export const SERVER_DETECTORS: readonly Detector[] = [
  detectAbsentServer,
  detectClosedClientPort,
  detectClosedPeerPorts,
  detectLoopbackListeners,
  detectAcceptQueueBacklog,
  detectUnreadBytes,
  detectMixedOwners,
  detectForeignSockets,
  detectSrvrDisagreement,
  detectExpiringCertificate,
];

function formatListeners({ sockets }: Evaluation): string[] {
  return formatEvidence(sockets.listeners, 'no LISTEN row on any watched port');
}

function adviseCheckingServer({ role }: PortSpec): string {
  return `Check the server container's log and restarts (kubectl logs, kubectl describe pod). If it uses other ports, set --ports ${role}=PORT.`;
}

/** Detects a server that has none of its required ports open. */
function detectAbsentServer(evaluation: Evaluation): FindingDraft | null {
  const { profile } = evaluation.settings;
  const required = listRequiredPorts(profile, evaluation.members);
  const forClients = required.find((spec) => !isPeerPort(spec));
  // A non-voting member may have no required ports.
  const closed = required.length > 0 ? required : profile.ports;
  const spec = forClients ?? closed[0];
  if (evaluation.quorumStatus.role !== 'absent' || spec === undefined) return null;
  const ports = closed
    .map(({ role, title }) => `${title} ${formatRolePorts(evaluation, role)}`)
    .join(', ');
  const { listeners } = evaluation.sockets;
  const open = listeners.map(({ role, port }) => `${role} port ${port}`).join(', ');
  return {
    code:
      forClients !== undefined || listeners.length === 0
        ? 'client-port-closed'
        : 'peer-port-closed',
    certainty: getAbsenceCertainty(evaluation),
    summary: `${profile.title} is not listening on any of its ports: ${ports}.`,
    evidence: formatListeners(evaluation),
    cause: `The server process is not running, has not started yet, or uses other ports.${open === '' ? '' : ` The listener on ${open} belongs to another process or to a non-voting member (--observers).`}`,
    remedy: adviseCheckingServer(spec),
  };
}

function detectClosedClientPort(evaluation: Evaluation): FindingDraft | null {
  const { profile } = evaluation.settings;
  const spec = listRequiredPorts(profile, evaluation.members).find((port) => !isPeerPort(port));
  if (evaluation.quorumStatus.role === 'absent' || spec === undefined) return null;
  if (getListenerState(evaluation.sockets, spec) !== 'closed') return null;
  return {
    code: 'client-port-closed',
    certainty: getAbsenceCertainty(evaluation),
    summary: `${profile.title} is not listening on its ${spec.title} ${formatRolePorts(evaluation, spec.role)}.`,
    evidence: formatListeners(evaluation),
    cause: 'The server is starting, uses another port number, or opens this port only in a quorum.',
    remedy: adviseCheckingServer(spec),
  };
}

function detectClosedPeerPorts(evaluation: Evaluation): FindingDraft[] {
  const { quorumStatus, settings, sockets, size } = evaluation;
  if (quorumStatus.role === 'absent' || size === 1) return [];
  const closed = listRequiredPorts(settings.profile, evaluation.members).filter(
    (spec) => isPeerPort(spec) && getListenerState(sockets, spec) === 'closed',
  );
  const isIn = quorumStatus.inQuorum.kind === 'in';
  return closed.map((spec) => ({
    code: isIn ? 'quorum-at-risk' : 'peer-port-closed',
    certainty: getAbsenceCertainty(evaluation),
    summary: isIn
      ? `This member is in the quorum by old connections, and may not come back after the next election: it no longer listens on its ${spec.title} ${formatRolePorts(evaluation, spec.role)}.`
      : `This server is not listening on its ${spec.title} ${formatRolePorts(evaluation, spec.role)}: no other member can reach it there.`,
    evidence: formatListeners(evaluation),
    cause: `${spec.closedWhile === undefined ? '' : `${spec.closedWhile} Otherwise: `}The server ${sockets.listeners.length > 0 ? '' : 'does not run, '}runs alone (its configuration lacks the other members), could not bind the port, or uses another port number.`,
    remedy: `Check that the configuration lists every member (${settings.profile.advice.memberList}), and look for a failed bind in the server's log. If it uses another port, set --ports ${spec.role}=PORT.`,
  }));
}

function detectLoopbackListeners({
  sockets,
  settings,
  quorumStatus,
}: Evaluation): FindingDraft | null {
  const { ports, title, advice } = settings.profile;
  const peerPorts = ports.filter(isPeerPort);
  const unreachable = sockets.listeners.filter(
    ({ reach, role }) => reach === 'loopback' && peerPorts.some((spec) => spec.role === role),
  );
  if (quorumStatus.role === 'absent' || sockets.mesh.inbound === 'loopback') return null;
  if (unreachable.length === 0) return null;
  const isDefault = peerPorts.some(
    ({ role, defaultBind }) =>
      defaultBind === 'loopback' && unreachable.some((one) => one.role === role),
  );
  return {
    code: 'loopback-only-listener',
    // An incomplete table may omit a listener on another address.
    certainty: unreachable.every(({ port }) => coversListener(sockets.coverage, port))
      ? 'confirmed'
      : 'suspected',
    summary: `The server listens only on loopback, so other pods cannot connect to its ${formatNames(unreachable.map(({ role, port }) => `${role} port ${port}`))}.`,
    evidence: formatEvidence(unreachable),
    cause: isDefault
      ? `${title} listens on loopback by default.`
      : 'The server is bound to localhost, most often because its own host name resolves to a loopback address in the pod.',
    remedy: `Bind the server to the pod address or to all addresses (${advice.listenEverywhere}).`,
  };
}

function detectAcceptQueueBacklog({ sockets, history }: Evaluation): FindingDraft | null {
  const waiting = sockets.listeners.filter(({ port }) =>
    isQueueStuck(history, getAcceptQueueKey(port)),
  );
  if (waiting.length === 0) return null;
  const where = waiting.map(
    ({ acceptQueue, acceptQueueLimit: limit, role, port }) =>
      `${acceptQueue}${limit === null ? '' : ` of at most ${limit}`} on the ${role} port ${port}`,
  );
  return {
    code: 'accept-queue-backlog',
    certainty: 'confirmed',
    summary: `Connections are waiting to be accepted: ${where.join(', ')}.`,
    evidence: formatEvidence(waiting),
    cause:
      'The server does not accept connections because it is hung, starved of CPU, in a long garbage collection pause, or out of file descriptors. Once the queue is full, the kernel drops new connections.',
    remedy: HUNG_SERVER_REMEDY,
  };
}

function detectUnreadBytes(evaluation: Evaluation): FindingDraft | null {
  const links = evaluation.sockets.links.filter((link) =>
    isQueueStuck(evaluation.history, getReceiveQueueKey(link)),
  );
  if (links.length === 0) return null;
  const bytes = links.reduce((sum, link) => sum + link.unreadBytes, 0);
  const peers = links.map(({ peer }) => formatPeer(evaluation, peer));
  return {
    code: 'unread-bytes',
    certainty: 'confirmed',
    summary: `The server has not read ${bytes} bytes that ${formatNames(peers)} sent.`,
    evidence: formatEvidence(links),
    cause:
      'The server is hung, starved of CPU, in a long garbage collection pause, or blocked on its disk.',
    remedy: HUNG_SERVER_REMEDY,
  };
}

/**
 * Detects that the listeners and the peer connections belong to different users, or that the
 * listeners are split between users.
 */
function detectMixedOwners({
  sockets: { owner, listeners, links },
}: Evaluation): FindingDraft | null {
  if (owner.kind !== 'unproven') return null;
  const { names, others, trusted } = owner;
  if (others.size === 0 && (trusted || names.size < 2)) return null;
  const connected = links
    .flatMap(({ rows }) => rows)
    .filter((row) => others.has(formatOwner(row.owner) ?? ''));
  return {
    code: 'mixed-owners',
    certainty: 'suspected',
    summary: `The server's ports and its connections have several owners, perhaps different servers. Listening: ${formatNames(names)}.${others.size === 0 ? '' : ` Connected with other members: ${formatNames(others)}.`}`,
    evidence: formatSockets([...listeners.flatMap(({ rows }) => rows), ...connected]),
    cause:
      "The server binds its ports as root and then switches users, another container in this pod connects to the members, or another program listens on one of the server's ports.",
    remedy:
      "Find the server's uid (kubectl exec POD -c CONTAINER -- id -u) and set --server-uid, with commas between several uids. Move any other program to a different port.",
  };
}

/** Sockets that another process of the pod holds on the watched ports. */
function detectForeignSockets({ sockets: { owner, foreign } }: Evaluation): FindingDraft | null {
  if (foreign.length === 0 || owner.kind === 'unnamed') return null;
  const names = foreign.flatMap((row) => formatOwner(row.owner) ?? []);
  return {
    code: 'foreign-sockets',
    certainty: 'confirmed',
    summary: `The probe ignores sockets of ${formatNames(names)} on the watched ports because they do not belong to the server (${formatNames(owner.names)}).`,
    evidence: formatSockets(foreign),
    cause:
      'Another process in this pod uses the same ports, such as a client, a script or a debug container.',
    remedy:
      'No action is needed if you recognize these sockets. If they belong to the server, list every uid that it runs as in --server-uid.',
  };
}

/** The server's status and its sockets can disagree for this long during an election or a sync. */
const DISAGREEMENT_MS = 15_000;

function detectSrvrDisagreement(evaluation: Evaluation): FindingDraft | null {
  const claim = findContradiction(evaluation);
  if (claim === null || !holdsFor(evaluation.history, 'server disagrees', DISAGREEMENT_MS))
    return null;
  const { role, inQuorum } = evaluation.quorumStatus;
  return {
    code: 'srvr-disagrees',
    certainty: 'confirmed',
    summary: `The sockets show a ${role} that is ${inQuorum.kind === 'in' ? '' : 'not '}in a quorum, but the server ${claim}.`,
    evidence: [`srvr: the server ${claim}`, ...formatEvidence(evaluation.sockets.links)],
    cause:
      'The server is still syncing with its leader, is hung, or serves on ports that the probe does not watch.',
    remedy:
      "Check the server's log, latency and outstanding requests: a long sync shows there. If its ports differ, set --ports.",
  };
}

/** Returns a clause that describes how the `srvr` response contradicts the sockets, or `null`. */
function findContradiction({ observation, quorumStatus, settings }: Evaluation): string | null {
  const answer = observation.asked.srvr?.answer;
  const { role } = quorumStatus;
  const inQuorum = toInQuorumFlag(quorumStatus.inQuorum);
  if (answer === undefined || inQuorum === null) return null;
  if (answer.kind === 'serving') {
    return matchesRole(answer.mode, role, inQuorum) ? null : `reports itself as ${answer.mode}`;
  }
  if (!inQuorum) return null;
  if (answer.kind === 'failed') {
    return answer.reason === 'timeout' ? 'accepts connections without answering' : null;
  }
  const mayRefuse = role === 'leader' && !doesLeaderServeClients(settings);
  return answer.kind === 'not-serving' && !mayRefuse ? 'says that it serves no requests' : null;
}

function matchesRole(mode: ServerMode, role: MemberRole, inQuorum: boolean): boolean {
  // With `readonlymode.enabled`, a server without a quorum keeps serving reads.
  if (mode === 'read-only') return !inQuorum;
  return mode === 'follower' || mode === 'observer' ? role === 'learner' : mode === role;
}

const DAY_MS = 86_400_000;
/** The warning starts 14 days before expiry, or in the last fifth of a shorter lifetime. */
const MAX_EXPIRY_WARNING_MS = 14 * DAY_MS;
const EXPIRY_WARNING_FRACTION = 0.2;

function detectExpiringCertificate({
  observation: { certificate, at },
}: Evaluation): FindingDraft | null {
  if (certificate === null) return null;
  const { subject, notBefore, notAfter } = certificate;
  const leftMs = Date.parse(notAfter) - Date.parse(at);
  const lifeMs = Date.parse(notAfter) - Date.parse(notBefore);
  if (leftMs > Math.min(MAX_EXPIRY_WARNING_MS, lifeMs * EXPIRY_WARNING_FRACTION)) return null;
  const when =
    leftMs > 0 ? `expires in ${formatDuration(leftMs)}` : `expired ${formatDuration(-leftMs)} ago`;
  return {
    code: 'certificate-expiring',
    certainty: 'confirmed',
    summary: `The certificate of ${subject || 'the server'} ${when}, on ${notAfter}.`,
    evidence: [`valid from ${notBefore} to ${notAfter}`],
    cause:
      'The certificate was not renewed in time, or the renewed file has not reached this pod. After it expires, existing connections keep working but new connections fail.',
    remedy:
      'Renew the certificate now. With cert-manager, kubectl describe certificate shows why the renewal fails. Many servers load a certificate only at startup, so restart them one at a time afterwards (quorum-probe rollout --restart).',
  };
}
