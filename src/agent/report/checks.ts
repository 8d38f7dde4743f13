import type { Link } from '../../common/model/link.ts';
import {
  isPeerPort,
  needsMajority,
  type PortSpec,
  type Profile,
} from '../../common/model/profile.ts';
import {
  type Check,
  type CheckStatus,
  type Finding,
  NOT_APPLICABLE_REASON_PREFIX,
} from '../../common/model/report.ts';
import {
  countMalformedRows,
  includesAllConnectionsOnPort,
  includesAllListenersOnPort,
} from '../../common/model/socket.ts';
import { formatRole, type ServerFault } from '../../common/model/vocabulary.ts';
import { hasHeartbeatTimedOut } from '../quorum/connections/peer-connections.ts';
import type { Evaluation } from '../quorum/evaluation.ts';
import {
  explainUnknownQuorumStatus,
  getConnectedVoterCount,
  getIncompleteScanReason,
  getListenerState,
  isConnectionListComplete,
} from '../quorum/local/in-quorum.ts';
import type { QuorumStatus } from '../quorum/local/quorum-status.ts';
import { getFreshServerStatus } from '../quorum/local/server-faults.ts';
import { mustListenOnPort } from '../quorum/members/resolve-members.ts';
import { countPeersWithOpenConnections } from './findings/peer-facts.ts';
import {
  describeUnreachableListener,
  findUnreachableListener,
} from './findings/unreachable-listeners.ts';
import { formatPortNumbersForRole } from './format.ts';
import { explainUnreadLoss } from './unread-loss.ts';

/** A check's status and the reason for it. */
type Result = readonly [CheckStatus, string];

interface CheckDefinition {
  readonly name: string;
  readonly run: (evaluation: Evaluation, findings: readonly Finding[]) => Result;
}

/**
 * Defines the health checks in the report: one for each kind of port that the monitored system
 * uses, such as `client-port`, followed by the general checks.
 */
function defineChecks({ ports, quorum }: Profile): readonly CheckDefinition[] {
  return [
    ...ports.map((spec) => ({
      name: `${spec.role}-port`,
      run: (evaluation: Evaluation) => checkPort(evaluation, spec),
    })),
    ...(quorum.kind !== 'none' ? [{ name: 'quorum-link', run: checkQuorumLink }] : []),
    ...(needsMajority(quorum) ? [{ name: 'majority', run: checkMajority }] : []),
    { name: 'peers', run: checkPeers },
    { name: 'queues', run: checkQueues },
    { name: 'server', run: checkServer },
    { name: 'scan', run: checkScan },
  ];
}

/**
 * Lists the names of the health checks for the monitored system, in the order in which the report
 * shows them.
 */
export function listCheckNames(profile: Profile): string[] {
  return defineChecks(profile).map(({ name }) => name);
}

export function runChecks(evaluation: Evaluation, findings: readonly Finding[]): Check[] {
  const checks = defineChecks(evaluation.settings.profile).map(({ name, run }): Check => {
    const [status, reason] = run(evaluation, findings);
    return { name, status, reason };
  });
  const noQuorum = evaluation.observation.queryResults.server?.status.noQuorum;
  if (noQuorum === undefined) return checks;
  // The quorum checks stay in the report, because the health endpoints and metrics already list them.
  const reason = `${NOT_APPLICABLE_REASON_PREFIX}: ${noQuorum}`;
  return [
    ...checks,
    ...['quorum-link', 'majority'].map((name): Check => ({ name, status: 'pass', reason })),
  ];
}

const PEER_FINDINGS: ReadonlySet<string> = new Set([
  'members-unresolved',
  'peer-missing',
  'stalled-link',
  'silent-peer',
  'peer-connecting',
  'handshake-fails',
]);

function checkPeers(evaluation: Evaluation, findings: readonly Finding[]): Result {
  const { sockets, settings, peers, size, quorumStatus } = evaluation;
  const finding = findings.find(({ code }) => PEER_FINDINGS.has(code));
  if (finding !== undefined) return ['warn', finding.summary];
  const peerPorts = settings.profile.ports.filter(isPeerPort);
  if (!peerPorts.every((spec) => isConnectionListComplete(sockets, spec))) {
    return ['unknown', explainUnknownQuorumStatus(getIncompleteScanReason(sockets))];
  }
  const { role, inQuorum } = quorumStatus;
  if (role === 'absent' || role === 'standalone' || settings.profile.quorum.kind === 'none') {
    return [
      'pass',
      `${NOT_APPLICABLE_REASON_PREFIX}: the member needs no peer connections in its current state`,
    ];
  }
  if (role === 'learner' && inQuorum.kind === 'in') return ['pass', 'the leader is connected'];
  const expected = peers.length || (size === null ? null : size - 1);
  const isIdentified = peers.length > 0 && peers.every(({ status }) => status !== 'unknown');
  const connected = isIdentified
    ? peers.filter(({ status }) => status === 'linked').length
    : Math.min(
        (getConnectedVoterCount(quorumStatus) ??
          countPeersWithOpenConnections(evaluation, sockets.links) + 1) - 1,
        expected ?? Number.POSITIVE_INFINITY,
      );
  const reason =
    expected === null
      ? `connected peers: ${connected}`
      : `${connected} of ${expected} peers are connected`;
  if (connected >= (expected ?? 1)) {
    // The kernel keeps the connections of a hung server open, and an election needs them too.
    return checkQuorumLink(evaluation)[0] === 'fail'
      ? ['pass', `${reason} at the TCP level only; see the failed quorum-link check`]
      : ['pass', reason];
  }
  if (inQuorum.kind === 'out') return ['warn', reason];
  // While the quorum holds, a briefly missing peer is not a warning. If it stays missing, the
  // `peer-missing` finding produces the warning at the top of this function.
  return [connected === 0 ? 'unknown' : 'pass', reason];
}

function checkQueues({ observation, history }: Evaluation, findings: readonly Finding[]): Result {
  const waiting = findings.find(
    ({ code }) => code === 'accept-queue-backlog' || code === 'unread-bytes',
  );
  if (waiting !== undefined) return ['warn', waiting.summary];
  if (history.queues.size > 0)
    return ['pass', 'the backlog is recent or draining, so no queue counts as stuck'];
  if (observation.kernel !== 'gvisor') return ['pass', 'no backlog'];
  return [
    'unknown',
    'gVisor does not report socket queues or TCP timers, so stalled connections, unread data and accept backlogs cannot be detected',
  ];
}

const FAULT_REASONS: Readonly<Partial<Record<ServerFault, string>>> = {
  hung: 'the server is hung',
  syncing: 'the server is still syncing with its leader',
  'not-serving': 'the server reports that it is not serving',
  'wrong-primary': 'the server sends clients to a server that is not the working primary',
  'commits-stalled': 'the server has pending requests but is not committing any transactions',
};

/**
 * Checks that the local server is serving and is not hung, syncing or unable to commit. Separate
 * checks report closed ports.
 */
function checkServer(evaluation: Evaluation): Result {
  const { quorumStatus, observation, settings } = evaluation;
  const { fault } = quorumStatus;
  const failure = fault && FAULT_REASONS[fault];
  if (failure) return ['fail', failure];
  const doubt = explainUnreadLoss(evaluation);
  if (doubt !== null) return ['unknown', doubt];
  const status = getFreshServerStatus(observation)?.status;
  if (observation.queryResults.server === null && settings.profile.status === undefined)
    return ['pass', `${NOT_APPLICABLE_REASON_PREFIX}: the profile defines no status request`];
  if (observation.queryResults.server === null)
    return ['pass', `${NOT_APPLICABLE_REASON_PREFIX}: the server is not queried (--ask server)`];
  if (status?.state !== 'serving')
    return ['unknown', status?.reason ?? 'the server status is unavailable'];
  return status.warning === null
    ? ['pass', 'the server reports that it is serving']
    : ['warn', status.warning];
}

function checkScan({ table, observation, settings }: Evaluation): Result {
  const { coverage, rowsRead } = table;
  const malformed = countMalformedRows(table.malformed);
  const ports = settings.profile.ports.flatMap((spec) => spec.ports);
  if (coverage.kind === 'truncated') {
    return [
      'warn',
      'the pod has more sockets than the sidecar tracks, so some peer connections may have been skipped',
    ];
  }
  if (coverage.kind === 'listing' && coverage.isSharedHost)
    return ['warn', explainUnknownQuorumStatus('shared-host')];
  if (observation.scan.truncated) {
    return ['warn', 'netstat may have truncated long addresses; use netstat -W'];
  }
  if (malformed > 0) {
    return ['warn', `${malformed} of ${rowsRead + malformed} socket entries could not be parsed`];
  }
  return ports.every(
    (port) =>
      includesAllListenersOnPort(coverage, port) && includesAllConnectionsOnPort(coverage, port),
  )
    ? ['pass', `${rowsRead} sockets read`]
    : [
        'warn',
        'the input shows only some of the sockets, so listeners or connections may be missing',
      ];
}

/** Checks that the server listens on the port if its role requires that. */
function checkPort(evaluation: Evaluation, spec: PortSpec): Result {
  const ports = formatPortNumbersForRole(evaluation, spec.role);
  const listener = evaluation.sockets.listeners.find((candidate) => candidate.role === spec.role);
  if (listener !== undefined) {
    const unreachable = findUnreachableListener(evaluation, spec, listener);
    if (unreachable === null) return ['pass', `port ${listener.port} listens (${listener.reach})`];
    // `/readyz/CHECK` can be a readiness probe, and a member that serves must keep passing it.
    const isWarning =
      unreachable.kind !== 'loopback' && evaluation.quorumStatus.inQuorum.kind === 'in';
    return [isWarning ? 'warn' : 'fail', describeUnreachableListener(unreachable)];
  }
  if (evaluation.sockets.provenRoles.has(spec.role)) {
    return [
      'pass',
      `port ${ports} has inbound connections, so it is open although the input does not show its listening socket`,
    ];
  }
  if (spec.listens === 'optional') return ['pass', `port ${ports} is optional`];
  if (getListenerState(evaluation.sockets, spec) === 'not-seen') {
    return [
      'unknown',
      `cannot tell whether port ${ports} is open: ${explainUnknownQuorumStatus(getIncompleteScanReason(evaluation.sockets))}`,
    ];
  }
  if (spec.listens === 'leader') {
    return ['pass', `port ${ports} is closed; only the leader listens`];
  }
  if (!mustListenOnPort(spec, evaluation.members)) {
    return ['pass', `port ${ports} is closed; only voters listen`];
  }
  return isPeerPort(spec) && evaluation.size === 1
    ? ['pass', 'a single-member cluster needs no peer port']
    : ['fail', `nothing listens on port ${ports}`];
}

/**
 * Returns a check result that passes if the member's TCP connections show that it is in a quorum.
 * The status that the server itself reports is ignored.
 */
function checkMembership({ inQuorumByLinks }: QuorumStatus, reason: string): Result {
  const { kind } = inQuorumByLinks;
  if (kind === 'unknown') return ['unknown', explainUnknownQuorumStatus(inQuorumByLinks.reason)];
  return [kind === 'in' ? 'pass' : 'fail', reason];
}

/**
 * Checks that the local member has the connections that a quorum requires, such as a follower's
 * connection to its leader.
 */
function checkQuorumLink(evaluation: Evaluation): Result {
  const { quorumStatus, peers } = evaluation;
  if (quorumStatus.role === 'member' && quorumStatus.lostLeader !== undefined)
    return checkLeaderLink(evaluation, quorumStatus.lostLeader);
  switch (quorumStatus.role) {
    case 'leader':
    case 'member': {
      const linked = peers.filter(({ status }) => status === 'linked').length;
      const others = quorumStatus.votes === null ? linked : Math.max(0, quorumStatus.votes - 1);
      return checkMembership(quorumStatus, `other members connected: ${others}`);
    }
    case 'learner':
      return quorumStatus.leader === null
        ? ['pass', 'the server reports that it is a serving observer']
        : checkLeaderLink(evaluation, quorumStatus.leader);
    case 'standalone':
      return ['pass', 'a single-member cluster needs no peer connections'];
    default:
      return checkMembership(
        quorumStatus,
        `no connection to a leader (role: ${quorumStatus.role})`,
      );
  }
}

function checkLeaderLink({ history, quorumStatus }: Evaluation, link: Link): Result {
  const to = `connection to ${link.peer ?? 'the leader'}:${link.port}`;
  if (hasHeartbeatTimedOut(link, history)) {
    return ['fail', `${to} is ${link.state}, but the leader's heartbeats have stopped`];
  }
  if (link.state !== 'up' && link.stall !== 'zero-window') {
    return ['fail', `${to} is ${link.state}`];
  }
  if (quorumStatus.inQuorumByLinks.kind === 'out') return ['fail', `${to} is open but not working`];
  return link.path === 'unattributed'
    ? [
        'warn',
        `${to} reaches the local proxy, but the proxy's connection to the leader is not visible`,
      ]
    : ['pass', `${to} is ${link.state}`];
}

/** Checks that this member is part of a majority of the voters. */
function checkMajority(
  { quorumStatus, majority, size, votes, model }: Evaluation,
  findings: readonly Finding[],
): Result {
  if (quorumStatus.isolation.kind === 'isolated') {
    const finding = findings.find(
      ({ code }) => code === 'isolated' || code === 'members-unresolved',
    );
    return ['fail', finding?.summary ?? 'a majority of the peers does not respond'];
  }
  const { role, inQuorumByLinks } = quorumStatus;
  if (model.hasAssumedVoters && votes !== null)
    return checkMembership(
      quorumStatus,
      `${votes} of ${size} members are connected, and the voters are unknown`,
    );
  return checkMembership(
    quorumStatus,
    votes === null || majority === null
      ? `${inQuorumByLinks.kind === 'in' ? '' : 'not '}part of a majority of the voters (role: ${formatRole(role)})`
      : `${votes} of ${size ?? votes} voters, ${majority} needed`,
  );
}
