/**
 * Fails a readiness probe that would deadlock the next cold start. An OrderedReady StatefulSet creates its second pod
 * only once the first is ready, which needs the missing-pod rule, and that rule needs the names of the pods. The probe
 * would pass while the ensemble runs, so the fault would show only in the middle of an outage.
 */
import { needsMajority } from '../../common/model/profile.ts';
import type { Report } from '../../common/model/report.ts';
import type { ServerStatus } from '../../common/model/server-status.ts';
import type { EvaluationSettings } from '../../common/model/settings.ts';

export const COLD_START_REASON =
  "as a readiness probe, /readyz needs the number of pods, or the StatefulSet could not start again after all pods have stopped: set QUORUM_PROBE_REPLICAS to the StatefulSet's replicas, or QUORUM_PROBE_POD_MANAGEMENT_POLICY=Parallel if that is its policy";

export function wouldDeadlockColdStart(
  { ensemble, hasMembersFile, podManagementPolicy, profile }: EvaluationSettings,
  { role, quorum }: Report,
  status: ServerStatus | undefined,
): boolean {
  if (ensemble.kind === 'members' || hasMembersFile || podManagementPolicy === 'Parallel')
    return false;
  // The profile is only assumed until the server listens.
  if (role === 'absent' || (role === 'unknown' && status === undefined)) return false;
  return needsMajority(profile.quorum) && status?.noQuorum === undefined && quorum.size !== 1;
}

export function withholdReadiness(report: Report): Report {
  const readiness = { state: 'unknown', by: null, since: null, until: null } as const;
  return {
    ...report,
    ready: false,
    bootstrap: false,
    readiness: { ...readiness, reason: COLD_START_REASON },
  };
}
