/** Keeps what earlier inspections have shown, because one inspection is only a snapshot. */

import type { VoterList } from '../../agent/quorum/ensemble/voter-list.ts';
import { isReadable, readDataReading } from '../../common/model/server-status.ts';
import { SETTLE_MS } from '../../common/model/stop-checks.ts';
import type { DataPresence } from '../../hold/checks/client-data.ts';
import {
  findServerContainerState,
  type ParsedMemberData,
} from '../diagnose/analyze/evaluate-member.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import { detectDataInPods } from './data-servers.ts';

const MAX_COMPARISON_ATTEMPTS = 3;

/** What the inspections of one rollout have shown so far. A failed request must not undo it. */
export interface RolloutMemory {
  /** The UIDs of the pods whose servers have answered, which shows that the command has the credentials that it needs. */
  readonly answeringPods: ReadonlySet<string>;
  /** The UIDs of the pods whose sidecars have sent a report. */
  readonly reportingPods: ReadonlySet<string>;
  /** The latest voter list that a server has stated. */
  readonly voterList: VoterList | null;
  /** The number of inspections that have seen an unconfirmed difference in the members' data since it was last equal. */
  readonly dataDifferences: number;
  /** The number of consecutive inspections in which a write has prevented the comparison of the data. */
  readonly interruptedComparisons: number;
  readonly clientData: DataPresence;
  /** The members that served without a vote at the first inspection. */
  readonly initialNonVoters: readonly string[] | null;
  /** The restarts of each pod's server, by the pod's UID. */
  readonly restarts: ReadonlyMap<string, RestartHistory>;
  /** The PersistentVolumeClaims that are being deleted. Null if the claims have never been read. */
  readonly terminatingClaims: readonly string[] | null;
}

interface RestartHistory {
  readonly count: number;
  /** The time from which the server's vote may be relied on. It is null if that is the case now. */
  readonly steadyAtMs: number | null;
  /** True if the server has not yet reported that it serves again. */
  readonly awaitsStatus: boolean;
}

interface RestartObservation {
  readonly count: number;
  readonly isServing: boolean;
  /** True if the server itself reports that it serves. */
  readonly isConfirmed: boolean;
}

export const EMPTY_ROLLOUT_MEMORY: RolloutMemory = {
  answeringPods: new Set(),
  reportingPods: new Set(),
  voterList: null,
  dataDifferences: 0,
  interruptedComparisons: 0,
  clientData: 'unknown',
  initialNonVoters: null,
  restarts: new Map(),
  terminatingClaims: null,
};

export function rememberInspection(
  memory: RolloutMemory,
  inspection: EnsembleInspectionResult,
  nowMs: number,
  terminatingClaims: readonly string[] | null = null,
): RolloutMemory {
  const { collection, parsed, facts, data } = inspection;
  const answering = [
    ...parsed.members.filter(({ server }) => isReadable(server ?? undefined)),
    ...collection.pods.filter(({ hadAnswered }) => hadAnswered).map((pod) => pod.facts),
  ];
  const reporting = parsed.members.filter(({ probe }) => probe !== null);
  return {
    answeringPods: new Set([
      ...memory.answeringPods,
      ...answering.map(({ name }) => getPodUid(inspection, name)),
    ]),
    reportingPods: new Set([
      ...memory.reportingPods,
      ...reporting.map(({ name }) => getPodUid(inspection, name)),
    ]),
    terminatingClaims: terminatingClaims ?? memory.terminatingClaims,
    voterList: doesServerStateList(inspection) ? facts.voterList : memory.voterList,
    dataDifferences:
      data.kind === 'equal' ? 0 : memory.dataDifferences + Number(data.kind === 'pending'),
    interruptedComparisons: isComparisonInterrupted(inspection)
      ? memory.interruptedComparisons + 1
      : 0,
    clientData: detectDataInPods(inspection, memory.clientData),
    initialNonVoters:
      memory.initialNonVoters ??
      facts.members.filter(({ serving, isVoter }) => serving && !isVoter).map(({ name }) => name),
    restarts: new Map(
      parsed.members.map((member) => {
        const uid = getPodUid(inspection, member.name);
        const count = countServerRestarts(inspection, member);
        const isServing = facts.members.some(
          ({ name, serving }) => name === member.name && serving,
        );
        const observation = { count, isServing, isConfirmed: member.server?.state === 'serving' };
        return [uid, updateRestartHistory(memory.restarts.get(uid), observation, nowMs)];
      }),
    ),
  };
}

/**
 * Returns true if the data must be compared again before a decision. A single write can spoil one comparison, so
 * only several failures in a row show that the clients write constantly.
 */
export function needsAnotherComparison({ interruptedComparisons }: RolloutMemory): boolean {
  return interruptedComparisons > 0 && interruptedComparisons < MAX_COMPARISON_ATTEMPTS;
}

function isComparisonInterrupted({ data, parsed }: EnsembleInspectionResult): boolean {
  const positions = parsed.members.flatMap(
    ({ server }) => (server && readDataReading(server))?.position ?? [],
  );
  return data.kind === 'not-comparable' && new Set(positions).size > 1;
}

export function doesServerStateList({ parsed }: EnsembleInspectionResult): boolean {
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
  { count, isServing, isConfirmed }: RestartObservation,
  nowMs: number,
): RestartHistory {
  if (count > 0 && !isServing)
    return { count, steadyAtMs: Number.POSITIVE_INFINITY, awaitsStatus: true };
  if (previous === undefined) return { count, steadyAtMs: null, awaitsStatus: false };
  // A restarted server connects to its peers before it has synced its data. The waiting period
  // therefore starts again when the server first reports that it is serving.
  if (count > previous.count || (previous.awaitsStatus && isConfirmed))
    return { count, steadyAtMs: nowMs + SETTLE_MS, awaitsStatus: !isConfirmed };
  const { steadyAtMs, awaitsStatus } = previous;
  const isSteady = steadyAtMs === null || steadyAtMs <= nowMs;
  return {
    count,
    steadyAtMs: isSteady ? null : Math.min(steadyAtMs, nowMs + SETTLE_MS),
    awaitsStatus,
  };
}

export function getPodUid({ located }: EnsembleInspectionResult, name: string): string {
  return located.pods.find(({ metadata }) => metadata.name === name)?.metadata.uid ?? name;
}
