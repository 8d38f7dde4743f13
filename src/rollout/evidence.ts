/** Converts an inspection of the pods to the evidence from which the stop facts are built. */
import { getStopRequirements } from '../collectors/server/stop-requirements.ts';
import {
  findServerContainerState,
  isMemberDown,
  type ParsedMemberData,
} from '../inspection/analyze/evaluate-member.ts';
import type { CollectedPod } from '../inspection/collect/collection.ts';
import { findQuorumProbeSidecarPort } from '../inspection/collect/detect-profile.ts';
import { listPodsOnUnknownPorts } from '../inspection/collect/ports-in-use.ts';
import type { EnsembleInspectionResult } from '../inspection/inspect.ts';
import { MESH_DETECTION_PORTS } from '../links/mesh.ts';
import { holdsClientData } from '../model/profile.ts';
import type { Report } from '../model/report.ts';
import { isReadable, type ServerStatus } from '../model/server-status.ts';
import { getTestedPort } from '../model/test-connection.ts';
import type { VoterList } from '../quorum/ensemble/voter-list.ts';
import { type MemberEvidence, SETTLE_MS, type StopEvidence } from '../quorum/stop/stop-facts.ts';

/** What the inspections of one rollout have shown so far. A failed request must not undo it. */
export interface RolloutMemory {
  /** True if a server has answered, which shows that the command has the credentials that it needs. */
  readonly hasServerAnswered: boolean;
  /** The UIDs of the pods whose sidecars have sent a report. */
  readonly reportingPods: ReadonlySet<string>;
  /** The latest voter list that a server has stated. */
  readonly voterList: VoterList | null;
  /** The number of inspections that have seen an unconfirmed difference in the members' data. */
  readonly dataDifferences: number;
  /** The restarts of each pod's server, by the pod's UID. */
  readonly restarts: ReadonlyMap<string, RestartHistory>;
}

interface RestartHistory {
  readonly count: number;
  /** The time from which the server's vote may be relied on. It is null if that is the case now. */
  readonly steadyAtMs: number | null;
}

export const EMPTY_ROLLOUT_MEMORY: RolloutMemory = {
  hasServerAnswered: false,
  reportingPods: new Set(),
  voterList: null,
  dataDifferences: 0,
  restarts: new Map(),
};

export function rememberInspection(
  memory: RolloutMemory,
  inspection: EnsembleInspectionResult,
  nowMs: number,
): RolloutMemory {
  const { parsed, facts } = inspection;
  const reporting = parsed.members.filter(({ probe }) => probe !== null);
  return {
    hasServerAnswered:
      memory.hasServerAnswered ||
      parsed.members.some(({ server }) => isReadable(server ?? undefined)),
    reportingPods: new Set([
      ...memory.reportingPods,
      ...reporting.map(({ name }) => getPodUid(inspection, name)),
    ]),
    voterList: doesServerStateList(inspection) ? facts.voterList : memory.voterList,
    dataDifferences: memory.dataDifferences + (inspection.data.kind === 'pending' ? 1 : 0),
    restarts: new Map(
      parsed.members.map((member) => {
        const uid = getPodUid(inspection, member.name);
        const count = countServerRestarts(inspection, member);
        const isServing = facts.members.some(
          ({ name, serving }) => name === member.name && serving,
        );
        return [uid, updateRestartHistory(memory.restarts.get(uid), count, isServing, nowMs)];
      }),
    ),
  };
}

function doesServerStateList({ parsed }: EnsembleInspectionResult): boolean {
  return parsed.members.some(({ list }) => list?.source === 'server');
}

function countServerRestarts(
  { located }: EnsembleInspectionResult,
  member: ParsedMemberData,
): number {
  const pod = located.pods.find(({ metadata }) => metadata.name === member.name);
  const serverName = findServerContainerState(member)?.name;
  return pod?.status.containerStatuses?.find(({ name }) => name === serverName)?.restartCount ?? 0;
}

/** A server that has crashed and rejoined may crash again, so its vote counts only after a while. */
function updateRestartHistory(
  previous: RestartHistory | undefined,
  count: number,
  isServing: boolean,
  nowMs: number,
): RestartHistory {
  if (count > 0 && !isServing) return { count, steadyAtMs: Number.POSITIVE_INFINITY };
  if (previous === undefined) return { count, steadyAtMs: null };
  const earlierMs = count > previous.count ? Number.POSITIVE_INFINITY : previous.steadyAtMs;
  const isSteady = earlierMs === null || earlierMs <= nowMs;
  return { count, steadyAtMs: isSteady ? null : Math.min(earlierMs, nowMs + SETTLE_MS) };
}

function getPodUid({ located }: EnsembleInspectionResult, name: string): string {
  return located.pods.find(({ metadata }) => metadata.name === name)?.metadata.uid ?? name;
}

interface Tolerances {
  /** The members that may vote on ports that are not watched. */
  readonly onUnknownPorts: readonly string[];
  /** True if a person has accepted that connections stand in for a status that cannot be read. */
  readonly trustsConnections: boolean;
}

export function collectStopEvidence(
  inspection: EnsembleInspectionResult,
  memory: RolloutMemory,
  { onUnknownPorts, trustsConnections }: Tolerances,
): StopEvidence {
  const { parsed, diagnosis, steadyMembers, data } = inspection;
  const requirements = getStopRequirements(parsed.settings.profile);
  const holdsData = doPodsHoldData(inspection);
  const hasDataServer = holdsData && requirements.dataCheck === 'data-server';
  const doSocketsSuffice = trustsConnections || !requirements.needsStatus;
  const members = parsed.members.map((member): [string, MemberEvidence] => {
    const { name, probe } = member;
    const report = diagnosis.members.find((each) => each.name === name)?.report ?? null;
    const restarts = memory.restarts.get(getPodUid(inspection, name));
    const isAsked = !doSocketsSuffice && isStatusConfigured(inspection, memory, name);
    const status = readStopRisk(member, parsed.members);
    return [
      name,
      {
        vote: readVoteEvidence(member, report, isAsked),
        isSteady: steadyMembers.includes(name) && restarts?.steadyAtMs === null,
        absence: onUnknownPorts.includes(name)
          ? 'disputed'
          : readAbsence(member, report, doSocketsSuffice),
        // A sidecar also sees faults of the cluster's DNS.
        electionPort: probe?.atRisk || report?.quorum.atRisk ? 'failed' : 'unknown',
        // The sidecar of the stopping pod checks the paths that the other sidecars have tested.
        meshPaths: report?.quorum.meshPaths,
        status: hasDataServer ? { stopRisk: null, ...status, ...readDataServer(member) } : status,
      },
    ];
  });
  return {
    requirements,
    members: new Map(members),
    data:
      data.kind === 'pending' && memory.dataDifferences > 1
        ? { kind: 'diverged', minority: [] }
        : data,
    holdsData,
    testsElectionPorts: false,
    mesh: hasMesh(inspection)
      ? { needsTest: getTestedPort(parsed.settings.profile) !== null, ownConfiguration: null }
      : null,
    isVoterListStated: memory.voterList !== null,
    // A ConfigMap may have changed since the pods started, so it does not displace a server's list.
    earlierVoterList: doesServerStateList(inspection) ? null : memory.voterList,
  };
}

export function hasMesh({ diagnosis }: EnsembleInspectionResult): boolean {
  return diagnosis.mesh !== 'none' && diagnosis.mesh !== 'unknown';
}

/** The pods share one template, so a data server in any of them means that each should have one. */
function doPodsHoldData({ parsed: { members, settings } }: EnsembleInspectionResult): boolean {
  const tables = members.flatMap(({ reads }) => reads.at(-1)?.table ?? []);
  const open = tables.flatMap(({ listeners }) => listeners.map(({ local }) => local.port));
  return (
    holdsClientData(settings.profile, open) ||
    members.some(({ server }) => server?.failover?.ports.some((port) => open.includes(port))) ||
    (tables.length === 0 && members.some((member) => !isMemberDown({ ...member, report: null })))
  );
}

function readDataServer({
  server,
}: ParsedMemberData): Pick<ServerStatus, 'replication' | 'failover'> {
  const replication = server?.replication ?? { role: 'unknown', problem: 'cannot be read' };
  return { replication, failover: server?.failover };
}

/** A server that does not answer may still hold data, so it matters whom the other servers regard as down. */
function readStopRisk(
  { server, addresses }: ParsedMemberData,
  all: readonly ParsedMemberData[],
): MemberEvidence['status'] {
  if (server !== null && isReadable(server)) {
    const { stopRisk, unreadStopRisk, isMarkedDown, isVoteSuspended } = server;
    return { stopRisk, unreadStopRisk, isMarkedDown, isVoteSuspended };
  }
  const stopRisk = all.find(
    (other) =>
      other.server?.livePeers && other.server.downPeers?.some((one) => !addresses.includes(one)),
  )?.server?.stopRisk;
  return stopRisk ? { stopRisk } : null;
}

/** Returns false if the command's permissions and options, or the server's release, allow no status request. */
function isStatusConfigured(
  inspection: EnsembleInspectionResult,
  { hasServerAnswered }: RolloutMemory,
  name: string,
): boolean {
  const kind = findStatusGap(inspection, name)?.kind;
  return kind !== 'unavailable' && (kind !== 'wants-credentials' || hasServerAnswered);
}

export function findStatusGap(
  { collection }: EnsembleInspectionResult,
  name: string,
): CollectedPod['statusGap'] {
  return collection.pods.find(({ facts }) => facts.name === name)?.statusGap;
}

function readVoteEvidence(
  { server, probe }: ParsedMemberData,
  report: Report | null,
  isAsked: boolean,
): MemberEvidence['vote'] {
  if (server?.isVoteSuspended) return 'none';
  // The sidecars of earlier releases do not say what their report rests on.
  const bySidecar = server?.state === 'serving' ? 'server' : (probe?.evidence ?? 'sockets');
  const vote = report === null ? probe && bySidecar : report.quorum.evidence;
  if (!vote || vote === 'none') return 'none';
  if (vote === 'server' && (server !== null || isAsked)) return vote;
  return isAsked ? 'unanswered' : 'sockets';
}

function readAbsence(
  member: ParsedMemberData,
  report: Report | null,
  doSocketsSuffice: boolean,
): MemberEvidence['absence'] {
  const { server, probe } = member;
  // If a server says that it is in a quorum, its sockets must have been misread.
  if (server !== null)
    return server.state === 'serving' && server.role !== 'standalone' ? 'disputed' : 'confirmed';
  if (isMemberDown({ ...member, report }) || (report ?? probe)?.role === 'absent')
    return 'confirmed';
  // Nobody can ask a server whose client port is closed, and it serves nobody.
  if (report?.quorum.fault === 'port-closed') return 'confirmed';
  const isRead = report === null ? probe !== null : member.unread === null;
  return isRead && doSocketsSuffice ? 'confirmed' : 'unknown';
}

/** Lists the members that seem to have no vote, but may have one on ports that are not watched. */
export function listFailedMembersOnUnknownPorts(inspection: EnsembleInspectionResult): string[] {
  const { located, collection, parsed, diagnosis, facts } = inspection;
  const { profile } = parsed.settings;
  const suspects = facts.members.filter(({ name, vote }) => {
    const member = parsed.members.find((each) => each.name === name);
    const fault = diagnosis.members.find((each) => each.name === name)?.report?.quorum.fault;
    // With the rule `hub`, a follower on an unknown quorum port has all its listeners open.
    const mayBeMisread =
      profile.quorum.kind === 'hub' || fault === 'not-running' || fault === 'port-closed';
    return (
      vote === 'none' &&
      mayBeMisread &&
      member?.server === null &&
      findServerContainerState(member)?.isRunning !== false
    );
  });
  if (suspects.length === 0) return [];
  const sidecarPorts = located.pods.flatMap(
    (pod) => findQuorumProbeSidecarPort(pod, profile) ?? [],
  );
  return listPodsOnUnknownPorts(collection.pods, profile, [
    ...sidecarPorts,
    ...MESH_DETECTION_PORTS,
  ]).filter((name) => suspects.some((member) => member.name === name));
}
