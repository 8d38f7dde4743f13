import { isPeerPort, type PortSpec } from '../../../common/model/profile.ts';
import { isReadable } from '../../../common/model/server-status.ts';
import { formatOwner, isLoopback, isWildcard } from '../../../common/model/socket.ts';
import { FINDING_STEPS, formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { fillInSteps } from '../../../common/problems/steps.ts';
import { formatDuration } from '../../../common/util/pure/duration.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { isMeshProxyPort } from '../../connections/mesh.ts';
import { hasConditionLasted } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getListenerState } from '../../quorum/local/in-quorum.ts';
import { listRequiredPorts } from '../../quorum/members/resolve-members.ts';
import { formatPortNumbersForRole, formatSocketEvidence, formatSockets } from '../format.ts';
import {
  describeSteps,
  type FindingWithoutSeverity,
  getCertaintyThatSocketIsAbsent,
  type ProblemDetector,
} from './finding.ts';
import { describeOtherPorts, isExporterPort } from './other-ports.ts';
import { detectUnreachableListeners } from './unreachable-listeners.ts';

/** Detects problems with the local server's listeners, socket owners and certificate. */
export const SERVER_DETECTORS: readonly ProblemDetector[] = [
  detectAbsentServer,
  detectRepeatedExits,
  detectClosedClientPort,
  detectClosedPeerPorts,
  detectUnreachableListeners,
  detectLoopbackClientPort,
  detectMixedOwners,
  detectSecondSystem,
  detectForeignSockets,
  detectExpiringCertificate,
];

function formatListeners({ sockets }: Evaluation): string[] {
  return formatSocketEvidence(
    sockets.listeners,
    'the server has no listening socket on any monitored port',
  );
}

/**
 * Advises on a port that is open only on addresses that are not known to be this member's. Returns an
 * empty string if there is no such listener.
 */
function adviseOnOtherAddresses({ table, sockets }: Evaluation, { ports }: PortSpec): string {
  const addresses = table.listeners
    .filter(({ local }) => ports.includes(local.port))
    .map(({ local }) => local.address)
    .filter((one) => !isWildcard(one) && !isLoopback(one) && !sockets.podAddresses.includes(one));
  return addresses.length === 0
    ? ''
    : ` The port is open on ${formatNameList(addresses)}, which quorum-probe does not regard as this member's. If this server listens there, list all its addresses in --pod-ip.`;
}

function adviseCheckingServer(evaluation: Evaluation, spec: PortSpec): string {
  return `${formatFindingRemedy('client-port-closed', { ROLE: spec.role })}${adviseOnOtherAddresses(evaluation, spec)}`;
}

/** Detects a server that has none of its required ports open. */
function detectAbsentServer(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { profile } = evaluation.settings;
  const required = listRequiredPorts(profile, evaluation.members);
  const forClients = required.find((spec) => !isPeerPort(spec));
  // Name all ports in the message if none is required, which can be the case for a non-voting
  // member.
  const closed = required.length > 0 ? required : profile.ports;
  const spec = forClients ?? closed[0];
  if (evaluation.quorumStatus.role !== 'absent' || spec === undefined) return null;
  const ports = closed
    .map(({ role, title }) => `${title} ${formatPortNumbersForRole(evaluation, role)}`)
    .join(', ');
  const { listeners } = evaluation.sockets;
  const open = listeners.map(({ role, port }) => `${role} port ${port}`).join(', ');
  return {
    code:
      forClients !== undefined || listeners.length === 0
        ? 'client-port-closed'
        : 'peer-port-closed',
    certainty: getCertaintyThatSocketIsAbsent(evaluation),
    summary: `${profile.title} is not listening on any of its ports: ${ports}.${evaluation.keepsExiting ? ' It keeps exiting.' : ''}${describeOtherPorts(evaluation)}`,
    evidence: formatListeners(evaluation),
    sentence: { id: evaluation.keepsExiting ? 'server-restarted' : 'server-stopped' },
    cause: `The server process is not running, has not started yet, or uses other ports.${open === '' ? '' : ` The listener on ${open} belongs to another process or to a non-voting member (--observers).`}`,
    remedy: adviseCheckingServer(evaluation, spec),
  };
}

function detectRepeatedExits(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { keepsExiting, serverExits, quorumStatus, history, settings } = evaluation;
  if (!keepsExiting || quorumStatus.role === 'absent') return null;
  return {
    code: 'server-keeps-exiting',
    certainty: 'confirmed',
    summary: `${settings.profile.title} keeps exiting, and has started again.`,
    evidence: serverExits.timesMs.map(
      (atMs) => `the server's ports closed ${formatDuration(history.nowMs - atMs)} ago`,
    ),
    cause:
      'The server crashes or is killed. Common reasons are its memory limit, a full volume, damaged data, and a liveness probe that needs a quorum.',
    remedy: formatFindingRemedy('server-keeps-exiting'),
  };
}

function detectClosedClientPort(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { profile } = evaluation.settings;
  const spec = listRequiredPorts(profile, evaluation.members).find((port) => !isPeerPort(port));
  if (evaluation.quorumStatus.role === 'absent' || spec === undefined) return null;
  if (getListenerState(evaluation.sockets, spec) !== 'closed') return null;
  return {
    code: 'client-port-closed',
    certainty: getCertaintyThatSocketIsAbsent(evaluation),
    summary: `${profile.title} is not listening on its ${spec.title} ${formatPortNumbersForRole(evaluation, spec.role)}.${describeOtherPorts(evaluation)}`,
    evidence: formatListeners(evaluation),
    cause: 'The server is starting, uses another port number, or opens this port only in a quorum.',
    // Some leaderless systems open this port only after they have joined a quorum.
    ...(evaluation.quorumStatus.role === 'member' && { sentence: { id: 'not-serving' } }),
    remedy: adviseCheckingServer(evaluation, spec),
  };
}

/** The server's first status shows within this time whether it runs alone on purpose. */
const FIRST_STATUS_MS = 3_000;

function detectClosedPeerPorts(evaluation: Evaluation): FindingWithoutSeverity[] {
  const { quorumStatus, settings, sockets, size, history } = evaluation;
  if (quorumStatus.role === 'absent' || size === 1) return [];
  const closed = listRequiredPorts(settings.profile, evaluation.members).filter(
    (spec) => isPeerPort(spec) && getListenerState(sockets, spec) === 'closed',
  );
  const isIn = quorumStatus.inQuorum.kind === 'in';
  return closed.flatMap((spec): FindingWithoutSeverity[] => {
    const port = `${spec.title} ${formatPortNumbersForRole(evaluation, spec.role)}`;
    const cause = isIn
      ? 'The server closed the port after an error, could not bind it, or uses another port number.'
      : `The server ${sockets.listeners.length > 0 ? '' : 'is not running, '}runs standalone because its configuration lists no other members, could not bind the port, or uses another port number.`;
    const mayBeAlone = size === null && quorumStatus.role === 'unknown';
    const finding: FindingWithoutSeverity = {
      code: 'peer-port-closed',
      hasReducedSeverity:
        mayBeAlone && !hasConditionLasted(history, 'server-running', FIRST_STATUS_MS),
      certainty: mayBeAlone ? 'suspected' : getCertaintyThatSocketIsAbsent(evaluation),
      summary: `This server is not listening on its ${port}, so other members cannot connect to it.${describeOtherPorts(evaluation)}`,
      evidence: formatListeners(evaluation),
      cause: spec.closedWhile === undefined ? cause : `${spec.closedWhile} Otherwise: ${cause}`,
      remedy: `${mayBeAlone ? 'If this server is meant to run alone, set --ensemble-size 1. ' : ''}${formatFindingRemedy('peer-port-closed', { SETTING: settings.profile.advice.memberList, ROLE: spec.role })}${adviseOnOtherAddresses(evaluation, spec)}`,
    };
    const risk = `This member is still in the quorum, but it may not rejoin after the next election because its ${port} is closed.`;
    return isIn ? [finding, { ...finding, code: 'quorum-at-risk', summary: risk }] : [finding];
  });
}

/**
 * Detects a client port that is bound only to loopback. The member keeps its vote and stays ready,
 * but clients in other pods cannot connect to it.
 */
function detectLoopbackClientPort(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { sockets, settings, members } = evaluation;
  // Skip the check if a mesh proxy may forward clients to loopback, because the port would then be
  // reachable.
  if (sockets.mesh.inbound === 'loopback' || sockets.mesh.inbound === 'unknown') return null;
  // An optional client port is checked too, unless the system binds it to loopback by default. The port
  // of a data server beside the voter is always checked, because the voters send clients to it.
  const hasDataServer = settings.profile.dataCheck === 'status';
  const spec =
    listRequiredPorts(settings.profile, members).find((port) => !isPeerPort(port)) ??
    settings.profile.ports.find(
      (port) => !isPeerPort(port) && (hasDataServer || port.defaultBind !== 'loopback'),
    );
  const listeners = sockets.listeners.filter(({ role }) => role === spec?.role);
  if (
    spec === undefined ||
    listeners.length === 0 ||
    listeners.some(({ reach }) => reach !== 'loopback')
  )
    return null;
  return {
    code: 'client-port-loopback',
    hasReducedSeverity: isServedByProxy(evaluation, spec),
    // The problem is only suspected, because a proxy container in the pod could accept clients on
    // another port and forward them.
    certainty: 'suspected',
    summary: `The ${spec.title} ${formatNameList(listeners.map(({ port }) => String(port)))} is bound only to loopback, so clients in other pods cannot connect to it.`,
    evidence: formatSocketEvidence(listeners),
    cause:
      spec.defaultBind === 'loopback'
        ? `${settings.profile.title} binds this port to loopback by default.`
        : "The server's client address is set to localhost, or to a name that resolves to loopback.",
    remedy: formatFindingRemedy('client-port-loopback', { PORT_NAME: spec.title }),
  };
}

/** A proxy accepts the clients on a port of its own, and holds a connection to the server for each of them. */
function isServedByProxy(
  { table, sockets, settings, observation }: Evaluation,
  { ports }: PortSpec,
): boolean {
  const { profile, sidecarPorts = [], recognition } = settings;
  const known = new Set([
    ...profile.ports.flatMap((spec) => spec.ports),
    ...sidecarPorts,
    ...(recognition !== undefined && 'extraPorts' in recognition ? recognition.extraPorts : []),
  ]);
  const hasOwnPort = table.listeners.some(
    ({ local }) =>
      !isLoopback(local.address) &&
      !isMeshProxyPort(local.port) &&
      !isExporterPort(local.port) &&
      !known.has(local.port),
  );
  const connections = ports.reduce((sum, port) => sum + (sockets.clientLinks.get(port) ?? 0), 0);
  // The sidecar keeps a connection of its own to a server that answers it.
  return hasOwnPort && connections > (isReadable(observation.queryResults.server?.status) ? 1 : 0);
}

/**
 * Detects that the listeners and the peer connections belong to different users, or that the
 * listeners are split between users.
 */
function detectMixedOwners({
  sockets: { owner, listeners, links },
}: Evaluation): FindingWithoutSeverity | null {
  if (owner.kind !== 'unproven') return null;
  const { names, others, trusted } = owner;
  if (others.size === 0 && (trusted || names.size < 2)) return null;
  const connected = links
    .flatMap(({ rows }) => rows)
    .filter((row) => others.has(formatOwner(row.owner) ?? ''));
  return {
    code: 'mixed-owners',
    certainty: 'suspected',
    summary: `The server's ports and its connections belong to several users or processes, which may be different servers. Listening: ${formatNameList(names)}.${others.size === 0 ? '' : ` Connected with other members: ${formatNameList(others)}.`}`,
    evidence: formatSockets([...listeners.flatMap(({ rows }) => rows), ...connected]),
    cause:
      "The server binds its ports as root and then switches users, another container in this pod connects to the members, or another program listens on one of the server's ports.",
    remedy: formatFindingRemedy('mixed-owners'),
  };
}

/** Detects a second server in a pod without `--profile`, where the order of the starts chooses the watched one. */
function detectSecondSystem({ settings, table }: Evaluation): FindingWithoutSeverity | null {
  const { recognition, profile } = settings;
  if (recognition?.kind !== 'recognized' || recognition.others.length === 0) return null;
  const options = [profile.name, ...recognition.others].map((name) => `--profile ${name}`);
  return {
    code: 'mixed-owners',
    certainty: 'confirmed',
    summary: `quorum-probe watches only ${profile.name}, but this pod also runs ${formatNameList(recognition.others)}. Set ${options.join(' or ')}.`,
    evidence: formatSockets(table.listeners),
    cause:
      'No profile is configured, so the sidecar may watch the other system after its next restart.',
    remedy: formatFindingRemedy('mixed-owners'),
  };
}

/**
 * Reports sockets on the monitored ports that belong to a process other than the server or its mesh
 * proxy.
 */
function detectForeignSockets({
  sockets: { owner, foreign },
}: Evaluation): FindingWithoutSeverity | null {
  if (foreign.length === 0 || owner.kind === 'unnamed') return null;
  const names = foreign.flatMap((row) => formatOwner(row.owner) ?? []);
  return {
    code: 'foreign-sockets',
    certainty: 'confirmed',
    summary: `quorum-probe ignores sockets of ${formatNameList(names)} on the monitored ports because they do not belong to the server (${formatNameList(owner.names)}).`,
    evidence: formatSockets(foreign),
    cause:
      'Another process in this pod uses the same ports, such as a client, a script or a debug container.',
    remedy: formatFindingRemedy('foreign-sockets'),
  };
}

const DAY_MS = 86_400_000;
/**
 * A certificate is reported 14 days before it expires, or when a fifth of its lifetime remains,
 * whichever is later.
 */
const MAX_EXPIRY_WARNING_MS = 14 * DAY_MS;
const EXPIRY_WARNING_FRACTION = 0.2;

function detectExpiringCertificate({
  observation: { certificate, at },
}: Evaluation): FindingWithoutSeverity | null {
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
    ...describeSteps('certificate-expiring', fillInSteps(FINDING_STEPS['certificate-expiring'])),
  };
}
