/** Reads the state of a rollout's members, and remembers what the earlier inspections have shown. */

import type { CheckResult } from '../../common/model/stop-checks.ts';
import { createPolicyCheckMemory } from '../diagnose/collect/closed-ports.ts';
import { collectOrReportGap } from '../diagnose/collect/gaps.ts';
import { usesHostNames } from '../diagnose/collect/member-hosts.ts';
import { readPodEvents } from '../diagnose/collect/pod-events.ts';
import type { DataCollectionDependencies } from '../diagnose/collect/read-pod.ts';
import { checkClusterDns, describeOwnDnsSettings } from '../diagnose/collect/resolver.ts';
import {
  analyzeCollectedData,
  type EnsembleInspectionResult,
  inspectEnsemble,
} from '../diagnose/inspect.ts';
import { fetchTerminatingClaims } from '../kubectl/claims.ts';
import { getObjects } from '../kubectl/kubectl.ts';
import { parseDisruptionBudgets } from '../kubectl/objects.ts';
import { listMembersWithoutPod } from '../kubectl/stateful-set.ts';
import { listFailures } from './failures.ts';
import { EMPTY_ROLLOUT_MEMORY, needsAnotherComparison, rememberInspection } from './memory.ts';
import { type RolloutRecord, readRestartUids } from './record.ts';
import type { RolloutSettings } from './settings.ts';
import { listSources } from './sources.ts';
import { trackStandingObjections } from './standing-objections.ts';
import { type BudgetSnapshot, buildRolloutState, type RolloutState } from './state.ts';

/** The latest record of this rollout. */
export interface OwnClaim {
  readonly record: RolloutRecord | null;
  readonly isSaved: boolean;
}

/** What this rollout has tried to write on the StatefulSet. It is kept in memory too, because the permission to patch is optional. */
interface OwnChanges {
  readonly claim: OwnClaim | undefined;
  readonly restartUids: readonly string[];
}

interface StateReader {
  readState(): Promise<RolloutState>;
  /** Returns the collected data and the diagnosis from which `readState` built its latest result. */
  getInspection(): EnsembleInspectionResult;
  findCreationError(podName: string): Promise<string | null>;
  /** Returns true if the sidecar of the pod has sent a report during this rollout. */
  hasReported(podUid: string): boolean;
}

export function createStateReader(
  settings: RolloutSettings,
  dependencies: DataCollectionDependencies,
  getOwnChanges: () => OwnChanges,
): StateReader {
  const { name, overrides, debugImage, acceptedRisks, mayStop } = settings;
  const { kubectl, clock, wallClock } = dependencies;
  const target = { kind: 'statefulset', name } as const;
  const policyMemory = createPolicyCheckMemory();
  const updateObjections = trackStandingObjections();
  let memory = EMPTY_ROLLOUT_MEMORY;
  let clusterDns: CheckResult = 'unknown';
  let budgets: Promise<BudgetSnapshot | null> | undefined;
  let lastInspection: EnsembleInspectionResult | undefined;

  /**
   * Returns the StatefulSet's newest event about a missing pod if it is a FailedCreate. The event only
   * explains the wait, so a failure to read it, such as a missing permission, is not reported.
   */
  async function findCreationError(podName: string): Promise<string | null> {
    const set = lastInspection?.located.set ?? null;
    const [newest] = await collectOrReportGap(
      () => {},
      'the events',
      [],
      () => readPodEvents({ kubectl, gaps: new Set() }, { set, pods: [] }, podName),
    );
    return newest?.reason === 'FailedCreate' ? `${newest.reason}: ${newest.message}` : null;
  }

  function getInspection(): EnsembleInspectionResult {
    if (lastInspection === undefined) throw new Error('the state has not been read yet');
    return lastInspection;
  }

  async function inspect({
    restartUids: ownRestartUids,
    claim,
  }: OwnChanges): Promise<RolloutState> {
    // Only `--may-stop` reads the logs and events, because a rollout would read them every few seconds.
    const request = { target, overrides, debugImage, explain: mayStop !== null, policyMemory };
    const [inspection, hasClusterDns, terminatingClaims] = await Promise.all([
      inspectEnsemble(request, dependencies),
      checkClusterDns(kubectl),
      fetchTerminatingClaims(kubectl),
    ]);
    // A failure stands until a later reading withdraws it.
    if (hasClusterDns !== null) clusterDns = hasClusterDns ? 'passed' : 'failed';
    const { located } = inspection;
    lastInspection = inspection;
    // The budgets are read only once, because their status lags behind the pods that are replaced.
    budgets ??= getObjects(kubectl, ['poddisruptionbudgets'], parseDisruptionBudgets).then(
      ({ objects, failure }) => (failure === null ? { objects, ensemble: located } : null),
    );
    const missing = listMembersWithoutPod(located);
    const creationErrors = new Map(
      await Promise.all(
        missing.map(async (each) => [each, await findCreationError(each)] as const),
      ),
    );
    memory = rememberInspection(memory, inspection, clock(), terminatingClaims);
    const restartUids = [...ownRestartUids, ...readRestartUids(located.set)];
    const context = {
      now: wallClock(),
      memory,
      acceptedRisks,
      budgets: await budgets,
      restartUids,
      creationErrors,
    };
    const built = buildRolloutState(inspection, context);
    const prefersOwn = claim !== undefined && (!claim.isSaved || built.record === null);
    const state = prefersOwn ? { ...built, record: claim.record } : built;
    const standingObjections = updateObjections({
      collection: inspection.collection,
      sources: listSources(inspection),
      listFailures(collection) {
        const analyzed = {
          ...inspection,
          collection,
          ...analyzeCollectedData(collection, overrides),
        };
        const earlier = { ...buildRolloutState(analyzed, context), record: state.record };
        return listFailures(earlier, { ...settings, restartUids: new Set(), isResuming: false });
      },
    });
    const needsClusterDns =
      usesHostNames(located, inspection.collection) &&
      located.pods.some((pod) => describeOwnDnsSettings(pod) === null);
    return { ...state, standingObjections, ...(needsClusterDns && { clusterDns }) };
  }

  return {
    async readState() {
      for (;;) {
        const state = await inspect(getOwnChanges());
        if (!needsAnotherComparison(memory)) return state;
      }
    },
    getInspection,
    findCreationError,
    hasReported: (podUid) => memory.reportingPods.has(podUid),
  };
}
