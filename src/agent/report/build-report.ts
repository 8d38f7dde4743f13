import { isLinkEstablished, type Link, type Listener } from '../../common/model/link.ts';
import type { Observation } from '../../common/model/observation.ts';
import {
  getConnectionsPerMemberPair,
  isPeerPort,
  type PortSpec,
  requiresConnectionInEachDirection,
} from '../../common/model/profile.ts';
import {
  describeMissingPod,
  describeReadiness,
  getReadinessOverride,
  type Readiness,
  type ReadinessReport,
} from '../../common/model/readiness.ts';
import type {
  Check,
  Finding,
  MemberRole,
  PeerReport,
  PortReport,
  Report,
  Verdict,
} from '../../common/model/report.ts';
import { createTcpStateCounts, isLoopback, type TcpInfo } from '../../common/model/socket.ts';
import { formatPrimaryFinding } from '../../common/problems/finding-groups.ts';
import { isOneShotScan } from '../quorum/conditions.ts';
import {
  getPeerFacingSocket,
  getStallDurationMs,
  groupSocketsByPeer,
} from '../quorum/connections/peer-connections.ts';
import { describeLocalVote } from '../quorum/ensemble/evaluate-ensemble.ts';
import type { Evaluation } from '../quorum/evaluation.ts';
import { evaluateCoordinatorHeartbeats } from '../quorum/local/coordinator-heartbeats.ts';
import { toInQuorumFlag } from '../quorum/local/in-quorum.ts';
import { countPeersAtProxy } from '../quorum/local/missing-peers.ts';
import type { QuorumStatus } from '../quorum/local/quorum-status.ts';
import { describeMembersForPeers } from '../quorum/members/leader-members.ts';
import { countObservers, countVoters } from '../quorum/members/resolve-members.ts';
import type { Outages } from '../quorum/outages.ts';
import { buildBaseReportFields } from './base-fields.ts';
import type { BlockedWrites } from './blocked-writes.ts';
import { runChecks } from './checks.ts';
import { isDataCompared } from './findings/divergence.ts';
import { describeMeshPaths } from './findings/mesh/paths.ts';
import { getPeerSidecarsState } from './findings/peer-sidecars.ts';
import type { OutageCause } from './findings/ranking.ts';
import { explainUnreadLoss } from './unread-loss.ts';

/** The faults that were found in an evaluation, and their consequences. */
interface Faults {
  readonly findings: Finding[];
  readonly blocked: BlockedWrites;
  readonly outages: Outages;
  readonly cause: OutageCause | undefined;
}

/**
 * Builds the JSON report for one evaluated scan, including its checks and diagnosed problems.
 * Readiness has already been decided, and this function changes no state.
 */
export function buildReport(evaluation: Evaluation, faults: Faults): Report {
  const { observation, settings, sockets, quorumStatus, readiness } = evaluation;
  const { findings } = faults;
  const checks = runChecks(evaluation, findings);
  const isInDoubt = explainUnreadLoss(evaluation) !== null;
  return {
    ...buildBaseReportFields(observation, settings),
    member: { name: settings.podName, addresses: sockets.podAddresses.slice(0, MAX_ADDRESSES) },
    role: quorumStatus.role,
    inQuorum: isInDoubt ? null : toInQuorumFlag(quorumStatus.inQuorum),
    ready: readiness.kind === 'ready',
    readiness: reportReadiness(readiness, observation, checks, findings),
    bootstrap: getReadinessOverride(readiness) !== null,
    verdict: isInDoubt ? 'unknown' : decideVerdict(quorumStatus, readiness, checks, findings),
    quorum: { ...reportQuorum(evaluation, findings), ...reportOutages(faults) },
    checks,
    findings,
    ports: reportPorts(evaluation),
    links: reportLinks(evaluation),
    peers: reportPeers(evaluation),
    mesh: { kind: sockets.mesh.kind, inbound: sockets.mesh.inbound },
    ensemble: evaluation.ensemble,
  };
}

function decideVerdict(
  quorumStatus: QuorumStatus,
  readiness: Readiness,
  checks: Report['checks'],
  findings: Report['findings'],
): Verdict {
  if (readiness.kind === 'unknown' || quorumStatus.inQuorum.kind === 'unknown') return 'unknown';
  if (quorumStatus.inQuorum.kind === 'out') return 'broken';
  const hasProblem =
    checks.some((check) => check.status === 'warn' || check.status === 'fail') ||
    findings.some((finding) => finding.severity !== 'info');
  return hasProblem ? 'degraded' : 'healthy';
}

function reportQuorum(evaluation: Evaluation, findings: readonly Finding[]): Report['quorum'] {
  const { size, majority, votes, margin, voterSource, configuredEnsemble } = evaluation;
  const { fault } = evaluation.quorumStatus;
  const dataDiverged = findings.some(({ code }) => code === 'data-diverged');
  const coordinatorHeartbeats = evaluateCoordinatorHeartbeats(evaluation);
  const meshPaths = describeMeshPaths(evaluation);
  return {
    size,
    majority,
    votes,
    margin,
    ...(fault && { fault }),
    ...(findings.some(({ code }) => code === 'quorum-at-risk') && { atRisk: true }),
    ...((dataDiverged || isDataCompared(evaluation)) && { dataDiverged }),
    ...(meshPaths && { meshPaths }),
    ...(coordinatorHeartbeats && { coordinatorHeartbeats }),
    ...(!isOneShotScan(evaluation.history) && { peerSidecars: getPeerSidecarsState(evaluation) }),
    ...describeLocalVote(evaluation, evaluation.quorumStatus),
    ...describeMembersForPeers(evaluation.observation.queryResults),
    ...(voterSource === 'server' && {
      source: voterSource,
      configuredSize: countVoters(configuredEnsemble),
    }),
  };
}

function reportOutages({ blocked, outages, cause }: Faults): Partial<Report['quorum']> {
  return {
    ...(cause && { causes: [cause] }),
    ...(blocked.reason && { writesBlocked: true, writesBlockedBy: blocked.reason }),
    ...(blocked.memberFaults.length > 0 && { writeFaults: [...blocked.memberFaults] }),
    ...(outages.reported.includes('writes') && outages.reason && { writesFailing: outages.reason }),
    ...(outages.reported.includes('quorum') && { lost: true }),
  };
}

/** Converts readiness to its report form, with wall-clock times and a one-line reason. */
function reportReadiness(
  readiness: Readiness,
  { at, nowMs }: Pick<Observation, 'at' | 'nowMs'>,
  checks: readonly Check[],
  findings: readonly Finding[],
): ReadinessReport {
  const wallMs = Date.parse(at);
  const iso = (ms: number): string => new Date(wallMs + Math.round(ms - nowMs)).toISOString();
  const awaiting = getReadinessOverride(readiness);
  const report: ReadinessReport = {
    state: readiness.kind,
    by: readiness.kind === 'ready' ? readiness.by : null,
    since: iso(readiness.sinceMs),
    until: readiness.kind === 'settling' ? iso(readiness.untilMs) : null,
    reason:
      awaiting?.by === 'missing-pod'
        ? describeMissingPod(awaiting.pod)
        : explainUnreadiness(checks, findings),
  };
  return { ...report, reason: describeReadiness(report, wallMs) };
}

/**
 * Explains in one line why the pod is not ready. The text is the most important diagnosed problem
 * with its remedy or, if there is none, the reason of a check that did not pass.
 */
function explainUnreadiness(checks: readonly Check[], findings: readonly Finding[]): string {
  const finding = formatPrimaryFinding(findings);
  if (finding !== null) return finding;
  const noQuorum = findings.find(({ code }) => code === 'no-quorum');
  if (noQuorum !== undefined) return noQuorum.summary;
  const check = (['fail', 'unknown', 'warn'] as const)
    .map((wanted) => checks.find(({ status }) => status === wanted))
    .find((found) => found !== undefined);
  if (check === undefined) return 'the member is not in a working quorum';
  // The server's status would answer what the sockets leave open.
  const login = findings.find(({ code }) => code === 'server-login-rejected');
  const prefix = login !== undefined && check.status === 'unknown' ? `${login.summary} ` : '';
  return `${prefix}${check.name}: ${check.reason}`;
}

/**
 * The maximum number of IP addresses that the report lists for the pod or for one port. The limit
 * bounds the report's size, because another process in the pod can bind any number of addresses.
 */
const MAX_ADDRESSES = 16;

/**
 * Reports the listener, connection counts and queued bytes of every monitored port, including ports
 * that are closed.
 */
function reportPorts(evaluation: Evaluation): PortReport[] {
  const { table, sockets, settings } = evaluation;
  const isShared = sharesSocketTableWithPeers(evaluation);
  return settings.profile.ports.flatMap((spec) =>
    spec.ports.map((port): PortReport => {
      const listener = sockets.listeners.find((candidate) => candidate.port === port);
      const counts = table.ports.get(port);
      const links = evaluation.peerTable.links.filter(
        (link) => link.role === spec.role && link.port === port,
      );
      const open = links.filter(isLinkEstablished);
      // Use the port's totals for client ports, because the scan does not store individual client
      // connections.
      const counted = isPeerPort(spec) ? links : [counts ?? { unreadBytes: 0, unackedBytes: 0 }];
      const inbound = isPeerPort(spec)
        ? open.filter(({ direction }) => direction === 'inbound').length
        : (sockets.clientLinks.get(port) ?? 0);
      const outbound = open.filter(({ direction }) => direction === 'outbound').length;
      return {
        port,
        role: spec.role,
        listener: listener === undefined ? null : reportListener(listener),
        links: {
          inbound,
          outbound,
          stalled: countStalledLinks(evaluation, links),
          connecting: links.filter(({ state }) => state === 'connecting').length,
          expected: countExpectedLinks(evaluation, spec, port),
        },
        unreadBytes: counted.reduce((sum, one) => sum + one.unreadBytes, 0),
        unackedBytes: counted.reduce((sum, one) => sum + one.unackedBytes, 0),
        states: {
          ...(counts?.states ?? createTcpStateCounts()),
          ...(isShared && { listen: listener?.rows.length ?? 0, established: inbound + outbound }),
        },
      };
    }),
  );
}

/**
 * Returns true if this member and a peer run on different loopback addresses. They then share one
 * network namespace, so the totals of the socket table include the peer's sockets.
 */
function sharesSocketTableWithPeers({ sockets: { podAddresses }, peers }: Evaluation): boolean {
  return (
    podAddresses.some(isLoopback) &&
    peers.some(({ addresses }) =>
      addresses.some((address) => isLoopback(address) && !podAddresses.includes(address)),
    )
  );
}

function reportListener(listener: Listener): PortReport['listener'] {
  const { reach, addresses, acceptQueue, acceptQueueLimit } = listener;
  return { reach, addresses: addresses.slice(0, MAX_ADDRESSES), acceptQueue, acceptQueueLimit };
}

const MAX_LINKS = 200;

/**
 * Lists the connections with other members. Failing connections come first, so that they are kept
 * if the list is truncated.
 */
function reportLinks(evaluation: Evaluation): Report['links'] {
  const { peerTable, history } = evaluation;
  const names = new Map(peerTable.rows.map(({ address, member }) => [address, member?.name]));
  return peerTable.links
    .toSorted((a, b) => Number(a.state === 'up') - Number(b.state === 'up'))
    .slice(0, MAX_LINKS)
    .map((link) => {
      const { role, port, direction, peer, state, unackedBytes } = link;
      return {
        role,
        port,
        direction,
        state,
        unackedBytes,
        peer: names.get(peer) ?? peer,
        stalledMs: state === 'stalled' ? getStallDurationMs(link, history) : null,
        vitals: toLinkVitals(getPeerFacingSocket(link)?.tcpInfo),
      };
    });
}

/** Adds TCP statistics to each configured peer. */
function reportPeers(evaluation: Evaluation): PeerReport[] {
  const rows = groupSocketsByPeer(evaluation.sockets);
  return evaluation.peers.map((peer) => {
    const total = evaluation.traffic.get(peer.name)?.total;
    if (total === undefined) return { ...peer, vitals: null };
    const samples = peer.addresses
      .flatMap((address) => rows.get(address) ?? [])
      .flatMap((row) => row.tcpInfo ?? []);
    const heardMs = samples.flatMap(({ lastHeardMs }) => lastHeardMs ?? []);
    const lastHeardMs = heardMs.length === 0 ? null : Math.min(...heardMs);
    const heard = samples.find((one) => lastHeardMs !== null && one.lastHeardMs === lastHeardMs);
    const rttMs = heard?.rttMs ?? null;
    const { sentBytes, receivedBytes, retransmittedBytes } = total;
    const exchanged = { sentBytes, receivedBytes, retransmittedBytes };
    return { ...peer, vitals: { lastHeardMs, rttMs, ...exchanged } };
  });
}

/**
 * Returns how many connections the local member should have on the port in its current role, such
 * as leader or follower. Returns null if that is unknown.
 */
function countExpectedLinks(
  { settings, quorumStatus, size }: Evaluation,
  spec: PortSpec,
  port: number,
): number | null {
  const rule = settings.profile.quorum;
  const perPair = getConnectionsPerMemberPair(spec);
  if (perPair === null || size === null || spec.ports[0] !== port) return null;
  const others = (size - 1 + countObservers(settings.ensemble)) * perPair.usual;
  if (spec.links.kind !== 'hub')
    return requiresConnectionInEachDirection(spec) ? 2 * others : others;
  if (rule.kind !== 'hub' || rule.port !== spec.role) return null;
  // If observers may replicate from any voter instead of only the leader, the number of connections
  // of each member is unpredictable.
  if (rule.relayPort !== undefined) return null;
  const byRole: Partial<Record<MemberRole, number>> = { leader: others, learner: 1, standalone: 0 };
  return byRole[quorumStatus.role] ?? null;
}

/**
 * Counts the stalled connections, including the stalled inbound connections of the mesh proxy. The
 * server's own sockets do not show a stall between a peer and the proxy.
 */
function countStalledLinks({ peerTable }: Evaluation, links: readonly Link[]): number {
  const own = links.filter(({ state }) => state === 'stalled').length;
  const hidden = links.filter((link) => link.peer === null && isLinkEstablished(link)).length;
  return own + Math.min(hidden, countPeersAtProxy(peerTable.rows, 'stalled'));
}

/** The count of reordered segments serves only the evaluation, and is not in the report's schema. */
function toLinkVitals(tcpInfo: TcpInfo | undefined): Report['links'][number]['vitals'] {
  if (tcpInfo === undefined) return null;
  const { outOfOrderSegments: _, ...vitals } = tcpInfo;
  return vitals;
}
