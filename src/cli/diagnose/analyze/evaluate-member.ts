import { leadsQuorum } from '../../../agent/quorum/ensemble/leaders.ts';
import type { VoterList } from '../../../agent/quorum/ensemble/voter-list.ts';
import { STATE_BEFORE_FIRST_SCAN } from '../../../agent/quorum/state.ts';
import { assessMemberHealth } from '../../../agent/report/assess.ts';
import type { DataReading } from '../../../common/model/data-readings.ts';
import type { MemberReport, QueryResults } from '../../../common/model/evidence.ts';
import type { LogSignature } from '../../../common/model/log-schema.ts';
import type { Observation } from '../../../common/model/observation.ts';
import { getQuorumPort, type Profile } from '../../../common/model/profile.ts';
import type { Report } from '../../../common/model/report.ts';
import type { Replication, ServerStatus } from '../../../common/model/server-status.ts';
import type { Ensemble, EvaluationSettings } from '../../../common/model/settings.ts';
import { formatFourTuple, type Socket } from '../../../common/model/socket.ts';
import type { ObjectOwner } from '../collect/change-history.ts';
import type {
  ClientService,
  CollectedPod,
  ContainerState,
  KubernetesResourceProblem,
  MeshResources,
  NetworkPolicyCheck,
  PodFailureDetails,
  PodStatusSummary,
  ProcReadFailureKind,
} from '../collect/collection.ts';
import type { MemberList } from '../collect/member-lists.ts';
import { getProblemDefinition } from '../problems/causes.ts';
import { hasExitedWithError, type RestartLoop } from './containers.ts';
import type { TimestampedSocketTable } from './paths.ts';
import type { DiagnosedProblem, NetworkPath } from './schema.ts';

/**
 * One parsed snapshot of a member's TCP sockets. `diagnose` takes two snapshots a few seconds
 * apart.
 */
export interface ParsedSocketSnapshot extends TimestampedSocketTable {
  readonly observation: Observation;
}

/**
 * The parsed data that `diagnose` collected about one member: its pod status, sockets, server
 * status and log.
 */
export interface ParsedMemberData extends PodStatusSummary {
  /**
   * The reason why a snapshot of the pod's sockets could not be taken. Null if both snapshots
   * succeeded.
   */
  readonly unread: string | null;
  /**
   * The kind of failure, such as `forbidden`, if both attempts to read the pod's sockets failed.
   * Null otherwise.
   */
  readonly failure: ProcReadFailureKind | null;
  /** True if the sockets could not be read because the pod's kubelet did not answer. */
  readonly isKubeletSilent: boolean;
  /** The container in which `kubectl exec` read the pod's /proc/net/tcp, or null if that failed. */
  readonly container: string | null;
  /** The snapshots of the pod's sockets that were read successfully, oldest first. */
  readonly reads: readonly ParsedSocketSnapshot[];
  /**
   * The report of the quorum-probe sidecar in the pod. Null if there is no sidecar or it did not
   * respond.
   */
  readonly probe: MemberReport | null;
  readonly sidecarFindings?: CollectedPod['sidecarFindings'];
  readonly sidecarState?: CollectedPod['sidecarState'];
  /** The mesh proxy's configuration, which may be known even if the sockets are not. */
  readonly envoy?: CollectedPod['envoy'];
  readonly details: PodFailureDetails;
  readonly server: ServerStatus | null;
  /** True if `server` is null because of timeouts that a slow path to the pod may have caused. */
  readonly isStatusInconclusive: boolean;
  /** True if `server` is null because the user has given no option for a login. */
  readonly wantsLogin?: boolean;
  readonly rejectedSecret?: CollectedPod['rejectedSecret'];
  /** The reading in the first status response. `server` is the last response. */
  readonly firstDataReading: DataReading | null;
  /** The line in which the server logged that its data differs from the leader's. */
  readonly divergenceLine: string | null;
  /** True if the pod's ordinal is outside the StatefulSet's `replicas`. */
  readonly isSurplus: boolean;
  /** The member list in the pod's environment, arguments or ConfigMaps. */
  readonly configuredMembers: CollectedPod['configuredMembers'];
  /** The member's own view of the membership, if it is known. */
  readonly list: MemberList | null;
  /**
   * The expected members of the ensemble. They determine this member's peers and the quorum size.
   */
  readonly ensemble: Ensemble;
  /** The result of searching the server's log for known errors. Null if the log was not read. */
  readonly log: CollectedPod['log'];
  readonly dataLog?: CollectedPod['dataLog'];
  readonly exitLog?: CollectedPod['exitLog'];
  /** The revision of the StatefulSet's template from which the pod was created. */
  readonly revision?: CollectedPod['revision'];
}

/** The collected data of a member, together with the role and quorum state derived from it. */
export interface EvaluatedMember extends ParsedMemberData {
  /** The member's role, quorum state and problems. Null if its sockets could not be read. */
  readonly report: Report | null;
}

/**
 * Determines one member's role and quorum state from its sockets, as the `scan` command does. The
 * first snapshot provides the baseline for the TCP counters in the second.
 */
export function evaluateMemberQuorumState(
  member: ParsedMemberData,
  settings: EvaluationSettings,
  queryResults: Partial<QueryResults> = {},
): EvaluatedMember {
  const own = {
    ...settings,
    podName: member.name,
    ensemble: member.ensemble,
    hasQuorumTls: member.details.hasQuorumTls,
    isJudgedWithPeers: true,
  };
  let state = STATE_BEFORE_FIRST_SCAN;
  let report: Report | null = null;
  for (const read of member.reads) {
    const observation = {
      ...read.observation,
      queryResults: { ...read.observation.queryResults, ...queryResults },
    };
    // Each socket snapshot is evaluated independently. Only the kernel's TCP counters carry over
    // from the previous snapshot, so that their increase can be calculated.
    const sample = { atMs: observation.nowMs, counters: observation.counters };
    const counterSamples =
      state.counterSamples.length === 0 ? [] : [...state.counterSamples, sample];
    ({ state, report } = assessMemberHealth(
      observation,
      { ...STATE_BEFORE_FIRST_SCAN, counterSamples: counterSamples },
      own,
    ));
  }
  return { ...member, report };
}

/** Returns true if the sockets or the pod status show that the server is not running. */
export function isMemberDown(member: EvaluatedMember): boolean {
  const { report, failure } = member;
  if (report !== null) return report.role === 'absent';
  return failure === 'not-running' || findServerContainerState(member)?.isRunning === false;
}

/** Returns true if the member is a leader and has a quorum among the voters that it knows. */
export function isLeader({ report }: EvaluatedMember): boolean {
  return leadsQuorum(report);
}

export function findServerContainerState({
  details,
}: ParsedMemberData): ContainerState | undefined {
  return details.containers.find(({ role }) => role === 'server');
}

/** Returns the role of the pod's data server, if that server replicates outside the quorum and its role is known. */
export function getDataRole({ server, probe }: EvaluatedMember): Replication['role'] | undefined {
  return [server?.replication?.role, probe?.dataServer?.role].find(
    (role) => role !== undefined && role !== 'unknown',
  );
}

/** Returns true if another pod runs a primary that is not known to belong to another group. */
export function hasRunningPrimary(
  member: EvaluatedMember,
  members: readonly EvaluatedMember[],
): boolean {
  const group = member.server?.replication?.group;
  return members.some(
    (other) =>
      other !== member &&
      getDataRole(other) === 'primary' &&
      (group === undefined || (other.server?.replication?.group ?? group) === group),
  );
}

/** Returns the signature with this code if the log of one of the pod's servers matches it. */
export function findLoggedSignature(
  { log, dataLog }: EvaluatedMember,
  code: string,
): LogSignature | undefined {
  return [log?.match?.signature, dataLog?.match?.signature].find((one) => one?.code === code);
}

/**
 * Returns whether the member is in a working quorum, or null if neither its sockets, its pod status
 * nor its quorum-probe sidecar show that.
 */
export function isInQuorum(member: EvaluatedMember): boolean | null {
  const report = member.report ?? member.probe;
  return isMemberDown(member) || report?.verdict === 'broken' ? false : (report?.inQuorum ?? null);
}

/** Returns true if the server has exited with an error and has not joined since, although it is starting again. */
export function isCrashLooping(member: EvaluatedMember): boolean {
  const server = findServerContainerState(member);
  const hasFailed = server !== undefined && hasExitedWithError(server);
  return hasFailed && member.log?.state === 'out' && isInQuorum(member) !== true;
}

/**
 * Returns true unless all sources agree that the member works. The sockets of a member that rejoins
 * and fails in a tight loop look connected, but its leader misses it or its server does not answer.
 */
export function isFailing(member: EvaluatedMember, all: readonly EvaluatedMember[]): boolean {
  const isSilent = member.server === null && all.some(({ server }) => server !== null);
  return isInQuorum(member) !== true || isSilent || isMissedByLeader(member, all);
}

export function isMissedByLeader(
  { name }: EvaluatedMember,
  all: readonly EvaluatedMember[],
): boolean {
  return all
    .filter(isLeader)
    .flatMap(({ report }) => report?.peers ?? [])
    .some((peer) => peer.name === name && peer.status !== 'linked' && peer.status !== 'unknown');
}

/** Returns the sockets that show that the server process is hung, or an empty list. */
export function findSocketsOfHungServer(
  { reads }: EvaluatedMember,
  profile: Profile,
): readonly Socket[] {
  const [first, second] = reads.map(({ table }) => table);
  if (!first || !second) return [];
  const before = new Map(
    [...first.listeners, ...first.connections].map((row) => [
      formatFourTuple(row),
      row.rxQueueBytes,
    ]),
  );
  // Returns true if the socket's receive or accept queue was not empty in the first snapshot and
  // has not shrunk since.
  const isQueued = (row: Socket): boolean => {
    const level = before.get(formatFourTuple(row)) ?? 0;
    return level > 0 && row.rxQueueBytes >= level;
  };
  // Returns true if the server appears to ignore the socket: the receive queue has grown, or the
  // peer has closed the connection and the server has not (CLOSE_WAIT).
  const isStale = (row: Socket): boolean =>
    row.state === 'close_wait' || row.rxQueueBytes > (before.get(formatFourTuple(row)) ?? 0);
  const watched = profile.ports.flatMap((spec) => spec.ports);
  // Only the quorum ports are checked for unread data, because peers send on them continuously
  // while the member is in a quorum.
  const quorumPorts = getQuorumPort(profile)?.ports ?? [];
  const links = second.connections.filter(
    ({ state, local, remote }) =>
      (state === 'established' || state === 'close_wait') &&
      (quorumPorts.includes(local.port) || quorumPorts.includes(remote.port)),
  );
  const unread = links.filter(isQueued);
  const backlogs = second.listeners.filter(
    (row) => watched.includes(row.local.port) && isQueued(row),
  );
  const countPeers = (rows: readonly Socket[]) =>
    new Set(rows.map(({ remote }) => remote.address)).size;
  const readsFromNoPeer = unread.length > 0 && countPeers(unread) === countPeers(links);
  // A non-empty accept queue alone does not prove that the server is hung, because the two samples
  // of the socket table may show different connections.
  return readsFromNoPeer && (backlogs.length > 0 || unread.some(isStale))
    ? [...backlogs, ...unread]
    : [];
}

/**
 * The state of the members, the network and the Kubernetes objects, which `diagnose` searches for
 * the causes of a failure.
 */
export interface AnalysisContext {
  readonly members: readonly EvaluatedMember[];
  readonly paths: readonly NetworkPath[];
  readonly resourceProblems: readonly KubernetesResourceProblem[];
  readonly meshResources?: MeshResources | undefined;
  readonly networkPolicies?: NetworkPolicyCheck | undefined;
  readonly namespace?: string | null;
  /** The tool that would overwrite a change to the StatefulSet. */
  readonly owner?: ObjectOwner | null | undefined;
  readonly isParallel: boolean;
  /** The command that the StatefulSet needs so that a deleted pod gets the newest template. */
  readonly strategyPatch?: string | undefined;
  readonly clientServices: readonly ClientService[];
  readonly profile: Profile;
  /** True if a majority of the voters is known to be working. */
  readonly hasQuorum: boolean;
  /** True if the ensemble is known to have no quorum. */
  readonly isQuorumLost: boolean;
  /** False if a pod is known to mount no storage that outlives it. */
  readonly hasPersistentVolumes: boolean;
  /** The pods whose names DNS may still have cached as missing. */
  readonly newPods?: ReadonlySet<string>;
  /** The servers that work, but keep restarting, by the names of their members. */
  readonly restartLoops?: ReadonlyMap<string, RestartLoop>;
  /** The list that defines the quorum. Null if it is unknown. */
  readonly voterList: VoterList | null;
}

/** The context together with the problems that have been found outside the sockets. */
export interface CauseContext extends AnalysisContext {
  /** The problems in the Kubernetes objects. */
  readonly resources: readonly DiagnosedProblem[];
  /** The problems in container states, events and logs. */
  readonly podCauses: readonly DiagnosedProblem[];
}

/**
 * Creates a problem entry for the `diagnose` output. By default, the problem has the severity of
 * its code, is confirmed, and is not a symptom of another problem.
 */
export function createDiagnosedProblem(
  one: Omit<DiagnosedProblem, 'severity' | 'certainty' | 'follows'> & Partial<DiagnosedProblem>,
): DiagnosedProblem {
  const { severity } = getProblemDefinition(one.code);
  return { severity, certainty: 'confirmed', follows: false, ...one };
}
