import { listDataServerPorts } from '../../agent/evidence/server/stop-requirements.ts';
import { getWatchedPorts, summarizeSocketScan } from '../../agent/loop/socket-poller.ts';
import { addSecondaryAddresses } from '../../agent/quorum/members/pod-addresses.ts';
import { parseKernelTcpCounters, parseProcNetCounterGroup } from '../../agent/sockets/counters.ts';
import type { QueryResults } from '../../common/model/evidence.ts';
import { type DnsAnswers, UNKNOWN_POD } from '../../common/model/names.ts';
import { EMPTY_NON_SOCKET_HEALTH_INPUTS } from '../../common/model/observation.ts';
import type { Profile } from '../../common/model/profile.ts';
import { readDataReading, recordServerStatus } from '../../common/model/server-status.ts';
import {
  type Ensemble,
  type EvaluationSettings,
  ONE_SHOT_SETTINGS,
} from '../../common/model/settings.ts';
import {
  countMalformedRows,
  detectKernel,
  formatFourTuple,
  type Socket,
} from '../../common/model/socket.ts';
import { removeQuorumFromProfile } from '../../common/model/without-quorum.ts';
import { PROFILES } from '../../systems/index.ts';
import { convertSrvrToStatus } from '../../systems/zookeeper/status/srvr.ts';
import type { ParsedEnsembleData } from './analyze/analyze.ts';
import { missesVoters } from './analyze/causes/scaling-causes.ts';
import { isContainerFailing } from './analyze/containers.ts';
import type { ParsedMemberData, ParsedSocketSnapshot } from './analyze/evaluate-member.ts';
import { describePortChange } from './checks/port-checks.ts';
import type { CollectedEnsembleData, CollectedPod, PodProcSnapshot } from './collect/collection.ts';
import { resolveProfile } from './collect/detect-profile.ts';
import { isKnownSidecar } from './collect/pod-details.ts';
import {
  addPorts,
  findPortDifferences,
  findSwappedPorts,
  replacePorts,
} from './collect/ports-in-use.ts';
import { isUnansweredRead, parseSocketTable } from './collect/read-pod.ts';
import { type Membership, resolveMembership } from './collect/resolve-membership.ts';
import { hasInconclusiveTimeout } from './collect/status-timeouts.ts';
import { createLogAnalyzer } from './logs/analyzer.ts';
import type { DetectionOverrides } from './request.ts';

/**
 * Parses the raw /proc files and status responses of all pods into the per-member data that
 * `analyzeEnsemble` takes.
 */
export function parseCollectedData(
  collection: CollectedEnsembleData,
  overrides: DetectionOverrides,
): ParsedEnsembleData {
  const detected = collection.profile;
  const configured = resolveProfile(detected, overrides);
  const renumbered = collection.pods.flatMap(({ facts, reads }) =>
    findPortDifferences(facts.name, reads[0], configured, detected, overrides),
  );
  const swapped = findSwappedPorts(collection.pods, configured, overrides);
  const portDifferences = [...renumbered, ...swapped];
  const portChange = describePortChange(portDifferences);
  const withPorts = addPorts(replacePorts(configured, swapped), renumbered);
  const hasNoQuorum = collection.pods.some(({ server }) => server?.status.noQuorum !== undefined);
  const profile = hasNoQuorum ? removeQuorumFromProfile(withPorts) : withPorts;
  const membership = resolveMembership(collection, profile, overrides, missesVoters);
  const { pods, size, ensemble } = membership;
  const settings = {
    ...buildEvaluationSettings(profile, ensemble, overrides),
    leaderServes: inferWhetherLeaderServes(pods),
  };
  const names: DnsAnswers = new Map(
    pods.map(({ facts: { name, addresses } }) => [
      name,
      addresses.length > 0
        ? { kind: 'published', addresses, atMs: 0 }
        : { kind: 'unpublished', addresses, atMs: 0, sinceMs: 0, deniedSinceMs: null },
    ]),
  );
  const members = pods.map((pod) => decodeMember(pod, profile, names, membership));
  const mismatch = detectProfileMismatch(members, profile);
  return {
    ...collection,
    size,
    portDifferences,
    resourceProblems: [...collection.surroundings, ...(portChange === null ? [] : [portChange])],
    observers: membership.observers,
    profileBy: detected.kind === 'known' ? detected.by : detected.reason,
    damage: mismatch === null ? collection.damage : [...collection.damage, mismatch],
    settings,
    members,
  };
}

/**
 * Builds the settings with which `diagnose` derives each member's quorum state from its sockets.
 * The settings are the same for all members.
 */
function buildEvaluationSettings(
  profile: Profile,
  ensemble: Ensemble,
  overrides: DetectionOverrides,
): Omit<EvaluationSettings, 'leaderServes'> {
  return {
    profile,
    ensemble,
    podName: '',
    identity: UNKNOWN_POD,
    service: { from: 'none' },
    mesh: overrides.mesh,
    serverUids: [],
    ...ONE_SHOT_SETTINGS,
  };
}

/**
 * Returns false if the leader is configured not to serve clients, and null if that is unknown. A
 * follower serves only under a working leader, so such a leader refuses clients on purpose.
 */
function inferWhetherLeaderServes(pods: readonly CollectedPod[]): false | null {
  const roles = pods.map(({ server }) => server?.status.role);
  return roles.includes('follower') && !roles.includes('leader') ? false : null;
}

function decodeMember(
  collected: CollectedPod,
  profile: Profile,
  names: DnsAnswers,
  membership: Membership,
): ParsedMemberData {
  const isStatusInconclusive = hasInconclusiveTimeout(collected, membership.pods);
  const pod: CollectedPod = isStatusInconclusive ? removeServerStatus(collected) : collected;
  const own = membership.byPod.get(pod.facts.name);
  const [first, second] = pod.reads;
  const readings = pod.reads.map((read) => parseProcSnapshot(read, pod, profile, names));
  const read = [first, second].find(({ kind }) => kind === 'read');
  return {
    ...pod.facts,
    unread: readings.find((one) => typeof one === 'string') ?? null,
    failure: first.kind === 'failed' && second.kind === 'failed' ? first.why : null,
    isKubeletSilent: pod.reads.every(isUnansweredRead),
    container: read?.kind === 'read' ? read.container : null,
    reads: ignoreDrainingQueues(
      readings.filter((one) => typeof one !== 'string'),
      pod.server,
    ),
    probe: pod.report,
    sidecarFindings: pod.sidecarFindings,
    sidecarState: pod.sidecarState,
    envoy: pod.envoy,
    ...decodeDataServer(pod, profile),
    log: pod.log,
    exitLog: pod.exitLog,
    configuredMembers: pod.configuredMembers,
    revision: pod.revision,
    server: pod.server?.status ?? null,
    isStatusInconclusive,
    wantsLogin: pod.statusGap?.kind === 'wants-credentials' && !pod.statusGap.isPodLoginMissing,
    rejectedSecret: pod.rejectedSecret,
    firstDataReading: pod.srvr && readDataReading(convertSrvrToStatus(pod.srvr)),
    divergenceLine: pod.divergenceLine ?? null,
    isSurplus: pod.isSurplus,
    list: own?.list ?? null,
    ensemble: own?.ensemble ?? membership.ensemble,
  };
}

/**
 * The container of a separate data server is not recognized if it has an unknown image and declares no
 * port. It is then taken to be the container that fails while the data server does not answer.
 */
function decodeDataServer(
  { details, server, dataLog }: CollectedPod,
  profile: Profile,
): Pick<ParsedMemberData, 'details' | 'dataLog'> {
  const { role, isDenied } = server?.status.replication ?? {};
  const isSilent = role === 'unknown' && !isDenied && listDataServerPorts(profile).length > 0;
  const failed = details.containers.find(
    (one) => one.role === 'sidecar' && !isKnownSidecar(one.name) && isContainerFailing(one),
  );
  if (!isSilent || !failed || details.containers.some(({ isDataServer }) => isDataServer))
    return { details, dataLog };
  const analyzer = createLogAnalyzer(profile.logs);
  for (const line of failed.logTail ?? []) analyzer.push(line);
  const containers = details.containers.map((one) =>
    one === failed ? { ...one, isDataServer: true as const } : one,
  );
  return { details: { ...details, containers }, dataLog: analyzer.getResult() };
}

/**
 * Resets receive queue sizes to zero in the second socket snapshot, because even a healthy server
 * briefly has unread data. Only stuck queues keep their size. A queue is stuck if all of these
 * conditions hold:
 * - The queue had data in the first snapshot.
 * - The queue has not shrunk.
 * - The server was not seen to commit any writes.
 *
 * The same applies to the accept queues of a server that has responded as serving, where a snapshot
 * can catch the status request of `diagnose` itself.
 */
function ignoreDrainingQueues(
  reads: readonly ParsedSocketSnapshot[],
  server: CollectedPod['server'],
): readonly ParsedSocketSnapshot[] {
  const [first, second] = reads;
  if (first === undefined || second === undefined) return reads;
  const queued = new Map(
    [...first.table.listeners, ...first.table.connections].map((socket) => [
      formatFourTuple(socket),
      socket.rxQueueBytes,
    ]),
  );
  const resetUnlessStuck = (socket: Socket): Socket => {
    const before = queued.get(formatFourTuple(socket)) ?? 0;
    return before > 0 && socket.rxQueueBytes >= before ? socket : { ...socket, rxQueueBytes: 0 };
  };
  const { listeners, connections } = second.table;
  const table = {
    ...second.table,
    listeners: server?.status.state === 'serving' ? listeners.map(resetUnlessStuck) : listeners,
    connections: connections.map((socket) =>
      server?.isCommitting ? { ...socket, rxQueueBytes: 0 } : resetUnlessStuck(socket),
    ),
  };
  return [first, { ...second, table, observation: { ...second.observation, table } }];
}

/**
 * Parses one snapshot of a pod's /proc files into the input of the quorum evaluation. Returns an
 * error message if the snapshot is unusable.
 */
function parseProcSnapshot(
  read: PodProcSnapshot,
  pod: CollectedPod,
  profile: Profile,
  names: DnsAnswers,
): ParsedSocketSnapshot | string {
  if (read.kind === 'failed') return read.reason;
  const { files, startMs, endMs, at } = read;
  const tcp = files.get('net/tcp');
  if (tcp === undefined) return 'the collected data does not contain /proc/net/tcp';
  const table = parseSocketTable(files, getWatchedPorts(profile));
  const lines = countMalformedRows(table.malformed);
  // Output without the header line (`sl ...`) means that the read failed, because the kernel prints
  // the header of /proc/net/tcp even if the pod has no sockets.
  if (table.rowsRead === 0 && !/^ +sl /.test(tcp.toString('latin1', 0, 16))) {
    return "the pod's /proc/net/tcp is empty";
  }
  if (lines > 0)
    return `${lines} lines of the pod's /proc/net/tcp and /proc/net/tcp6 could not be parsed`;
  const text = (file: 'net/snmp' | 'net/netstat' | 'version'): string | null =>
    files.get(file)?.toString('latin1') ?? null;
  const { addresses, hostNetwork } = pod.facts;
  const network = { profile, members: [], hasOwnNetwork: !hostNetwork, interfaces: [] };
  return {
    startMs,
    endMs,
    table,
    duplicates:
      parseProcNetCounterGroup(text('net/netstat') ?? '', 'TcpExt').get('TCPDSACKOldSent') ?? 0,
    observation: {
      ...EMPTY_NON_SOCKET_HEALTH_INPUTS,
      names,
      nowMs: endMs,
      at,
      table,
      counters: parseKernelTcpCounters(text('net/snmp'), text('net/netstat')),
      podAddresses: addresses.length > 0 ? addSecondaryAddresses(addresses, table, network) : null,
      queryResults: buildQueryResults(pod, endMs),
      kernel: detectKernel(text('version') ?? ''),
      scan: { ...summarizeSocketScan(table), at, durationMs: endMs - startMs },
    },
  };
}

function buildQueryResults({ srvr, server, envoy }: CollectedPod, atMs: number): QueryResults {
  // If a later status request has failed, only the first response to `srvr` shows the server's status.
  const fromSrvr =
    srvr === null || srvr.kind === 'failed'
      ? null
      : recordServerStatus(null, convertSrvrToStatus(srvr), atMs);
  return {
    // Clear the server's member list, because `resolveMembership` has already applied it. Ignore a
    // failed status request, because `kubectl port-forward` may have caused the failure.
    server:
      server === null ? fromSrvr : { ...server, status: { ...server.status, members: null }, atMs },
    srvr: srvr === null || srvr.kind === 'failed' ? null : { answer: srvr, atMs },
    envoy: envoy === null ? null : { answer: envoy, atMs },
    peers: null,
  };
}

/**
 * Returns an error message if `--profile` seems wrong because the pods listen only on the ports of
 * another supported system. Without this check, a healthy ensemble would appear to be down.
 */
function detectProfileMismatch(
  members: readonly ParsedMemberData[],
  profile: Profile,
): string | null {
  const hosts = members.flatMap(({ reads }) =>
    reads.slice(-1).map(({ table }) => new Set(table.listeners.map(({ local }) => local.port))),
  );
  const isOpen = (open: ReadonlySet<number>, { ports }: Profile['ports'][number]): boolean =>
    ports.some((port) => open.has(port));
  if (hosts.some((open) => profile.ports.some((spec) => isOpen(open, spec)))) return null;
  const other = [...PROFILES.values()].find(({ ports }) => {
    const always = ports.filter(({ listens }) => listens === 'every-member');
    return always.length > 0 && hosts.every((open) => always.every((spec) => isOpen(open, spec)));
  });
  return other === undefined || hosts.length === 0
    ? null
    : `no pod listens on the ports of ${profile.title}, but the ports of ${other.title} are open; set --profile ${other.name}`;
}

export function removeServerStatus(pod: CollectedPod): CollectedPod {
  return { ...pod, server: null, srvr: null };
}
