/** Converts an inspection of the pods to the evidence from which the stop facts are built. */
import {
  findServerContainerState,
  isMemberDown,
  type ParsedMemberData,
} from '../inspection/analyze/evaluate-member.ts';
import { findQuorumProbeSidecarPort } from '../inspection/collect/detect-profile.ts';
import { listPodsOnUnknownPorts } from '../inspection/collect/ports-in-use.ts';
import type { EnsembleInspectionResult } from '../inspection/inspect.ts';
import { MESH_DETECTION_PORTS } from '../links/mesh.ts';
import type { Report } from '../model/report.ts';
import type { VoterList } from '../quorum/ensemble/voter-list.ts';
import {
  type MemberEvidence,
  MIN_STABLE_MS,
  type StopEvidence,
} from '../quorum/stop/stop-facts.ts';

/** What the inspections of one rollout have shown so far. A failed request must not undo it. */
export interface RolloutMemory {
  /** The UIDs of the pods whose servers have answered a status request. */
  readonly answeringPods: ReadonlySet<string>;
  /** The latest voter list that a server has stated. */
  readonly voterList: VoterList | null;
  /** The restarts of each pod's server, by the pod's UID. */
  readonly restarts: ReadonlyMap<string, RestartHistory>;
}

interface RestartHistory {
  readonly count: number;
  /** The time from which the server's vote may be relied on. It is null if that is the case now. */
  readonly steadyAtMs: number | null;
}

export const EMPTY_ROLLOUT_MEMORY: RolloutMemory = {
  answeringPods: new Set(),
  voterList: null,
  restarts: new Map(),
};

export function rememberInspection(
  memory: RolloutMemory,
  inspection: EnsembleInspectionResult,
  nowMs: number,
): RolloutMemory {
  const { parsed, facts } = inspection;
  const answering = parsed.members.filter(({ server }) => server !== null);
  const isStated = parsed.members.some(({ list }) => list?.source === 'server');
  return {
    answeringPods: new Set([
      ...memory.answeringPods,
      ...answering.map(({ name }) => getPodUid(inspection, name)),
    ]),
    voterList: isStated ? facts.voterList : memory.voterList,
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
  return { count, steadyAtMs: isSteady ? null : Math.min(earlierMs, nowMs + MIN_STABLE_MS) };
}

function getPodUid({ located }: EnsembleInspectionResult, name: string): string {
  return located.pods.find(({ metadata }) => metadata.name === name)?.metadata.uid ?? name;
}

/** `onUnknownPorts` names the members that may vote on ports that are not watched. */
export function collectStopEvidence(
  inspection: EnsembleInspectionResult,
  { answeringPods, voterList, restarts }: RolloutMemory,
  onUnknownPorts: readonly string[],
): StopEvidence {
  const { parsed, diagnosis, steadyMembers } = inspection;
  const members = parsed.members.map((member): [string, MemberEvidence] => {
    const { name, server, probe } = member;
    const report = diagnosis.members.find((each) => each.name === name)?.report ?? null;
    const uid = getPodUid(inspection, name);
    const hasAnswered = answeringPods.has(uid);
    return [
      name,
      {
        vote: readVoteEvidence(member, report),
        isSteady: steadyMembers.includes(name) && restarts.get(uid)?.steadyAtMs === null,
        absence: onUnknownPorts.includes(name)
          ? 'disputed'
          : readAbsence(member, report, hasAnswered),
        // A sidecar also sees faults of the cluster's DNS.
        passesElectionChecks: probe?.atRisk !== true && report?.quorum.atRisk !== true,
        stopRisk: server?.stopRisk ?? null,
      },
    ];
  });
  const isListStated = parsed.members.some(
    ({ list }) => list?.source === 'server' || list?.source === 'configuration',
  );
  return {
    members: new Map(members),
    usesStatus: answeringPods.size > 0,
    data: diagnosis.causes.some(({ code }) => code === 'data-diverged')
      ? { kind: 'diverged', minority: [] }
      : { kind: 'not-compared' },
    earlierVoterList: isListStated ? null : voterList,
  };
}

function readVoteEvidence(
  { server, probe }: ParsedMemberData,
  report: Report | null,
): MemberEvidence['vote'] {
  if (report !== null) return report.quorum.evidence ?? 'none';
  if (probe === null) return 'none';
  // The sidecars of earlier releases do not say what their report rests on.
  return server?.state === 'serving' ? 'server' : (probe.evidence ?? 'sockets');
}

function readAbsence(
  member: ParsedMemberData,
  report: Report | null,
  hasAnswered: boolean,
): MemberEvidence['absence'] {
  const { server, probe, unread } = member;
  // If a server says that it is in a quorum, its sockets must have been misread.
  if (server !== null)
    return server.state === 'serving' && server.role !== 'standalone' ? 'disputed' : 'confirmed';
  if (isMemberDown({ ...member, report }) || (report ?? probe)?.role === 'absent')
    return 'confirmed';
  // The sockets speak only for a server that has never answered for itself.
  const isRead = report === null ? probe !== null : unread === null;
  return isRead && !hasAnswered ? 'confirmed' : 'unknown';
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
