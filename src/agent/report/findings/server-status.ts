import type { ServerMode } from '../../../common/model/evidence.ts';
import type { Observation } from '../../../common/model/observation.ts';
import { BLOCKED_BY_SCRIPT, type ServerStatus } from '../../../common/model/server-status.ts';
import { formatRole, type MemberRole } from '../../../common/model/vocabulary.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import type { FindingCode } from '../../../common/problems/findings.ts';
import { isOneShotScan } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { toInQuorumFlag } from '../../quorum/local/in-quorum.ts';
import { isServerFaultTheOnlyProblem } from '../../quorum/local/quorum-status.ts';
import { getFreshServerStatus, hasServerAnswered } from '../../quorum/local/server-faults.ts';
import { doesLeaderServeClients } from '../../quorum/members/resolve-members.ts';
import { formatServerStatus, formatSocketEvidence } from '../format.ts';
import { detectMissingCoordinator } from './coordinator.ts';
import { detectFormerVoters } from './failover.ts';
import {
  type FindingWithoutSeverity,
  HUNG_SERVER_REMEDY,
  type ProblemDetector,
} from './finding.ts';
import { explainDnsOutage } from './member-dns.ts';
import { describeOtherPorts } from './other-ports.ts';
import { detectRejectedConnections, detectRejectedWork } from './refusals.ts';
import { blameOldPrimaryAddress } from './stale-addresses.ts';

/** Detects problems that the local server reports about itself. */
export const SERVER_STATUS_DETECTORS: readonly ProblemDetector[] = [
  detectUnresponsiveServer,
  detectServerNotServing,
  detectMarkedDown,
  detectMissingCoordinator,
  detectRejectedWork,
  detectRejectedConnections,
  detectRejectedLogin,
  detectLostStatus,
  detectUnknownStatus,
  detectUnusedQuorum,
  detectSrvrDisagreement,
];

function detectUnresponsiveServer(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { observation, quorumStatus, history, settings } = evaluation;
  const server = getFreshServerStatus(observation);
  if (quorumStatus.fault !== 'hung' || server === null) return null;
  if (server.status.state !== 'unresponsive' && !server.status.isAwaitingPeer) return null;
  // Some servers block status requests while they wait for a quorum. The missing quorum is then the cause.
  if (
    quorumStatus.role === 'member' &&
    quorumStatus.inQuorumByLinks.kind === 'out' &&
    !history.isServerHung
  )
    return null;
  const finding: FindingWithoutSeverity = {
    code: 'server-unresponsive',
    certainty: 'confirmed',
    summary: 'The server listens but does not respond to status requests.',
    evidence: [
      server.status.isAwaitingPeer
        ? 'the status request timed out, and the server accepts no connections on its other ports'
        : `consecutive status requests that timed out: ${server.consecutive}`,
    ],
    cause:
      'The server is hung, starved of CPU, or short of memory. Some servers also do not respond until they have joined their cluster.',
    remedy: HUNG_SERVER_REMEDY,
    ...(explainDnsOutage(evaluation) && { sentence: { id: 'dns-down' } }),
  };
  // A single scan cannot know whether the server has answered before.
  if (isOneShotScan(history) || hasServerAnswered(evaluation)) return finding;
  return {
    sentence: { id: 'not-serving' },
    ...finding,
    summary:
      'The server listens but has never answered a status request, so it may not have joined its cluster.',
    cause:
      'Some servers do not respond until they have joined their cluster or loaded their data. The server may also have hung before quorum-probe first queried it.',
    remedy: `Read the server's log first (kubectl logs, or quorum-probe diagnose), and compare its member list with those of the other members (${settings.profile.advice.memberList}). If the log shows that it has joined: ${HUNG_SERVER_REMEDY}`,
  };
}

/**
 * Detects a local server that reports that it is not serving although its connections show no
 * fault. If the connections show a lost quorum too, the server's reason is appended to that finding
 * instead.
 */
function detectServerNotServing(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { observation, quorumStatus } = evaluation;
  const status = getFreshServerStatus(observation)?.status;
  if (
    quorumStatus.fault !== 'not-serving' ||
    status === undefined ||
    quorumStatus.inQuorumByLinks.kind === 'out'
  )
    return null;
  return {
    code: 'server-not-serving',
    certainty: 'confirmed',
    summary: describeRefusal(status),
    evidence: [formatServerStatus(status)],
    cause:
      "The server's own status shows a problem that its connections do not. It may still be starting, electing a leader or catching up, or it may be sealed or belong to another cluster.",
    remedy: formatFindingRemedy('server-not-serving'),
    ...blameOldPrimaryAddress(evaluation),
    ...(detectFormerVoters(evaluation) && { sentence: { id: 'former-voters' } }),
  };
}

const CODES_WITH_SERVER_REASON: ReadonlySet<FindingCode> = new Set([
  'no-quorum',
  'peer-port-closed',
  'client-port-closed',
]);

/**
 * Appends the local server's own reason for not serving to a finding about a missing quorum or a
 * closed port.
 */
export function appendNotServingReason(
  draft: FindingWithoutSeverity,
  observation: Observation,
): FindingWithoutSeverity {
  const status = getFreshServerStatus(observation)?.status;
  if (status?.state !== 'not-serving') return draft;
  const isExtended = CODES_WITH_SERVER_REASON.has(draft.code);
  if (!isExtended && draft.code !== 'server-not-serving') return draft;
  return {
    ...draft,
    ...(isExtended && { summary: `${draft.summary} ${describeRefusal(status)}` }),
    ...(status.reason === BLOCKED_BY_SCRIPT && { sentence: { id: 'script-running' } }),
  };
}

function describeRefusal({ reason }: ServerStatus): string {
  return `According to the server's status, ${reason ?? 'it is not serving'}.`;
}

function detectMarkedDown({ observation }: Evaluation): FindingWithoutSeverity | null {
  if (getFreshServerStatus(observation)?.status.isMarkedDown !== true) return null;
  return {
    code: 'marked-down',
    certainty: 'confirmed',
    summary: 'The server has told the other members that it is down, so they send it no writes.',
    evidence: ['server status: serving, with a shutdown announced to its peers'],
    cause:
      'The server is shutting down, or an operator has disabled its gossip. It stays ready while it can still pass writes on to the others.',
    remedy: formatFindingRemedy('marked-down'),
  };
}

function detectRejectedLogin({ observation, settings }: Evaluation): FindingWithoutSeverity | null {
  const status = getFreshServerStatus(observation)?.status;
  if (status === undefined) return null;
  if (status.state !== 'unauthorized' && status.deniedRequest === undefined) return null;
  const { rejectedLogin } = settings.profile.advice;
  const remedy = status.isLoginRejected
    ? 'Check that the Secret or file of this login has the password of the running server, and that the user may read the status.'
    : formatFindingRemedy('server-login-rejected');
  return {
    code: 'server-login-rejected',
    hasReducedSeverity: settings.isStatusOptional === true,
    certainty: 'confirmed',
    summary:
      status.deniedRequest === undefined
        ? `The server rejects status requests as unauthorized, because the password is ${status.isLoginRejected ? 'not accepted' : 'missing (QUORUM_PROBE_SERVER_PASSWORD)'}, so quorum-probe checks only the server's connections.`
        : `The server denies the request for ${status.deniedRequest}, so quorum-probe may not know the leader or the server's list of voters.`,
    evidence: [formatServerStatus(status)],
    cause: status.isLoginRejected
      ? 'The server rejected the configured login. The password may have changed since the server started, or the user may lack a permission.'
      : 'The credentials are missing, wrong or expired, or they lack the permission to read the status.',
    remedy: rejectedLogin === undefined ? remedy : `${remedy} ${rejectedLogin}`,
  };
}

/** One failed request is normal, because a server may close an idle connection at any time. */
const MIN_LOST_RESPONSES = 2;

/**
 * Detects a status that was readable and no longer is. The age of the latest result does not
 * matter, because the status stays lost until a request succeeds.
 */
function detectLostStatus({
  observation,
  quorumStatus,
}: Evaluation): FindingWithoutSeverity | null {
  const { server } = observation.queryResults;
  if (server?.status.state !== 'unknown' || server.wasReadable !== true) return null;
  if (server.status.isAwaitingPeer || server.status.connectionRefusal) return null;
  if (quorumStatus.fault !== null || server.consecutive < MIN_LOST_RESPONSES) return null;
  return {
    code: 'server-status-lost',
    certainty: 'confirmed',
    summary:
      "quorum-probe can no longer read the server's status, so it checks only the server's connections.",
    evidence: [formatServerStatus(server.status)],
    cause:
      'The status endpoint worked earlier. The server may now have an internal error, or its TLS settings or certificate may have changed.',
    remedy: formatFindingRemedy('server-status-lost'),
  };
}

/**
 * The number of consecutive status requests that must fail before the server's status is reported
 * as unreadable. A server that is starting refuses the first few requests.
 */
const MIN_UNKNOWN_RESPONSES = 5;

function detectUnknownStatus({
  observation,
  quorumStatus,
  history,
}: Evaluation): FindingWithoutSeverity | null {
  const server = getFreshServerStatus(observation);
  if (server?.status.state !== 'unknown' || quorumStatus.fault !== null) return null;
  if (server.wasReadable === true || server.status.isAwaitingPeer) return null;
  if (server.status.connectionRefusal) return null;
  if (!isOneShotScan(history) && server.consecutive < MIN_UNKNOWN_RESPONSES) return null;
  const { unsupportedRemedy } = server.status;
  return {
    code: 'server-status-unknown',
    certainty: 'confirmed',
    summary:
      "quorum-probe cannot read the server's status, so it checks only the server's connections.",
    evidence: [formatServerStatus(server.status)],
    cause:
      unsupportedRemedy !== undefined
        ? "The cluster's configuration does not support the status request."
        : 'The status endpoint is disabled, uses another port, requires TLS, or returns a response that quorum-probe does not understand.',
    remedy: unsupportedRemedy ?? formatFindingRemedy('server-status-unknown'),
  };
}

function detectUnusedQuorum({ observation }: Evaluation): FindingWithoutSeverity | null {
  const status = observation.queryResults.server?.status;
  if (status?.noQuorum === undefined) return null;
  return {
    code: 'quorum-not-used',
    certainty: 'confirmed',
    summary: `There is no quorum to watch, because ${status.noQuorum}.`,
    evidence: [formatServerStatus(status)],
    cause:
      "The servers do not vote in this configuration, so quorum-probe checks only each server's ports and status.",
    remedy: formatFindingRemedy('quorum-not-used'),
  };
}

function detectSrvrDisagreement(evaluation: Evaluation): FindingWithoutSeverity | null {
  const claim = findContradiction(evaluation);
  if (claim === null) return null;
  const { role, inQuorumByLinks: inQuorum } = evaluation.quorumStatus;
  return {
    code: 'srvr-disagrees',
    certainty: 'confirmed',
    summary: `The sockets show that this member is ${inQuorum.kind === 'in' ? '' : 'not '}in a quorum (role: ${formatRole(role)}), but the server ${claim}.${inQuorum.kind === 'in' ? '' : describeOtherPorts(evaluation)}`,
    evidence: [`srvr: the server ${claim}`, ...formatSocketEvidence(evaluation.sockets.links)],
    cause:
      'The server is still syncing with its leader, is hung, or serves on ports that quorum-probe does not watch.',
    remedy: formatFindingRemedy('srvr-disagrees'),
  };
}

/**
 * Describes how the server's response to the `srvr` status command contradicts its TCP connections,
 * such as "reports itself as leader". Returns `null` if they agree.
 */
function findContradiction({ observation, quorumStatus, settings }: Evaluation): string | null {
  const answer = observation.queryResults.srvr?.answer;
  const { role } = quorumStatus;
  const inQuorum =
    isServerFaultTheOnlyProblem(quorumStatus) || toInQuorumFlag(quorumStatus.inQuorum);
  if (answer === undefined || inQuorum === null) return null;
  if (answer.kind === 'serving') {
    return matchesRole(answer.mode, role, inQuorum) ? null : `reports itself as ${answer.mode}`;
  }
  if (!inQuorum) return null;
  if (answer.kind === 'failed') {
    return answer.reason === 'timeout' ? 'accepts connections without answering' : null;
  }
  const mayRefuse = role === 'leader' && !doesLeaderServeClients(settings);
  return answer.kind === 'not-serving' && !mayRefuse
    ? 'reports that it is not serving requests'
    : null;
}

function matchesRole(mode: ServerMode, role: MemberRole, inQuorum: boolean): boolean {
  // With `readonlymode.enabled`, a server without a quorum keeps serving reads.
  if (mode === 'read-only') return !inQuorum;
  return mode === 'follower' || mode === 'observer' ? role === 'learner' : mode === role;
}
