/** Finds faults in data that is replicated outside the quorum, which the votes say nothing about. */

import { getStopRequirements } from '../../../../agent/evidence/server/stop-requirements.ts';
import { formatNameList, joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { describeContainerState, findFailedDataServer } from '../containers.ts';
import { type AnalysisContext, createDiagnosedProblem } from '../evaluate-member.ts';
import { explainLoggedError, mergeFailureExplanationsByCode } from '../explanations.ts';
import type { DiagnosedProblem } from '../schema.ts';

/** Reports the data servers beside the voters that do not run. */
export function findDownDataServers({ members }: AnalysisContext): DiagnosedProblem[] {
  const down = members.flatMap(({ name, details }) => {
    const container = findFailedDataServer(details.containers);
    return container === undefined || details.isTerminating ? [] : { name, container };
  });
  const [first] = down;
  if (first === undefined) return [];
  const names = down.map(({ name }) => name);
  return [
    createDiagnosedProblem({
      code: 'data-server-down',
      members: names,
      headline: `the data server in ${joinWithAnd(names)} is not running`,
      summary: `The data server in ${joinWithAnd(names)} is not running, so it holds no current copy of the data.`,
      cause: 'It is unknown why the server fails. Kubernetes already restarts it.',
      steps: listCauseSteps('data-server-down', {
        POD: quoteShellArgument(first.name),
        CONTAINER: quoteShellArgument(first.container.name),
      }),
      evidence: down.flatMap(({ name, container }) =>
        [describeContainerState(container), ...(container.logTail ?? [])].map(
          (line) => `${name}: ${line}`,
        ),
      ),
    }),
  ];
}

/** Reports the data servers beside the voters that do not replicate, after the errors in their logs. */
export function findUnsyncedReplicas({ members, profile }: AnalysisContext): DiagnosedProblem[] {
  if (getStopRequirements(profile).dataCheck !== 'data-server') return [];
  const faults = members.flatMap(({ name, server, dataLog }) => {
    const { role = 'unknown', problem = null } = server?.replication ?? {};
    return role === 'unknown' || problem === null
      ? []
      : { name, role, problem, match: dataLog?.match };
  });
  if (faults.length === 0) return [];
  const logged = mergeFailureExplanationsByCode(
    faults.flatMap(({ name, match }) =>
      match && !match.signature.symptom ? explainLoggedError(name, match, true) : [],
    ),
  );
  const primaries = faults.filter(({ role }) => role === 'primary').map(({ name }) => name);
  const names = faults.map(({ name }) => name);
  const isOnlyCopy = primaries.length > 0;
  const problem = createDiagnosedProblem({
    code: 'replica-not-synced',
    severity: isOnlyCopy ? 'critical' : 'warning',
    members: names,
    headline: isOnlyCopy
      ? `no replica replicates from the primary in ${joinWithAnd(primaries)}`
      : `the replica in ${joinWithAnd(names)} is not in sync`,
    summary: isOnlyCopy
      ? 'The primary has the only current copy of the data, so a failover would fail or lose writes.'
      : 'A replica does not receive the writes of its primary, so it cannot take over.',
    evidence: faults.map(({ name, role, problem: text }) => `${name}: the ${role} ${text}`),
    cause:
      'A replica is still copying the data, cannot reach its primary, or has a wrong replication password.',
    steps: listCauseSteps('replica-not-synced'),
  });
  return [...logged, { ...problem, follows: logged.length > 0 }];
}

export function findOpenSlots({ members }: AnalysisContext): DiagnosedProblem[] {
  const open = members.flatMap(({ name, server }) => {
    const slots = server?.replication?.openSlots?.map(String);
    return slots === undefined ? [] : { name, slots };
  });
  if (open.length === 0) return [];
  const all = formatNameList([...new Set(open.flatMap(({ slots }) => slots))]);
  return [
    createDiagnosedProblem({
      code: 'slot-migration-open',
      members: open.map(({ name }) => name),
      headline: `the migration of slot ${all} is not finished`,
      summary: `The keys of slot ${all} are split between two primaries, and a failover of either can make some of them unreadable.`,
      evidence: open.map(({ name, slots }) => `${name}: open slots: ${formatNameList(slots)}`),
      cause: 'A resharding is running or was interrupted.',
      steps: listCauseSteps('slot-migration-open'),
    }),
  ];
}
