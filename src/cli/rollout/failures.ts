/** Lists the failures that a state shows. Unlike the next step, the list is not limited to the first of them. */
import { assessStop } from '../../hold/checks/assess-stop.ts';
import { describePartitions } from '../../hold/checks/vote-checks.ts';
import { describeLostRedundancy } from './data-plan.ts';
import { listRefusals } from './refusals.ts';
import { omitRiskOffers } from './risks.ts';
import { isLeftOut, type RolloutPodSelection } from './selection.ts';
import type { Failure, RolloutPod, RolloutState } from './state.ts';

type Fault = Omit<Failure, 'pod'>;

const COPY_RISK = 'data-copy-missing' as const;

export function listFailures(state: RolloutState, selection: RolloutPodSelection): Failure[] {
  const awaited = state.pods.filter((pod) => !isLeftOut(pod, selection));
  const loss = describeLostRedundancy(state, selection);
  const listFaults = (stopping: RolloutPod | null): Fault[] => [
    ...awaited.filter((pod) => pod !== stopping).flatMap(listFaultsOfMember),
    ...(loss === null ? [] : [{ id: 'redundancy', reason: omitRiskOffers(loss), risk: COPY_RISK }]),
  ];
  const partitions = describePartitions(state.facts, awaited).map(
    (reason): Fault => ({ id: reason, reason, risk: null }),
  );
  return [
    ...listFaults(null).map((fault) => ({ ...fault, pod: null })),
    ...awaited.flatMap((pod) =>
      [...listFailedChecks(state, selection, pod), ...listFaults(pod), ...partitions].map(
        (fault) => ({ ...fault, pod: pod.name }),
      ),
    ),
  ];
}

function listFailedChecks(
  state: RolloutState,
  selection: RolloutPodSelection,
  pod: RolloutPod,
): Fault[] {
  const checks = assessStop(state.facts, pod.name).filter(({ kind }) => kind === 'failed');
  // A refusal without a condition ends the rollout, so only the others can be forgotten while it waits.
  const refusals = listRefusals(state, selection, [pod]).flatMap(({ risk, condition }) =>
    condition === undefined ? [] : { id: `refusal ${risk}`, reason: condition, risk },
  );
  return [...checks.map(({ name, reason, risk }) => ({ id: name, reason, risk })), ...refusals];
}

function listFaultsOfMember(pod: RolloutPod): Fault[] {
  const { name, serving, awaitsVote, hasBadStatus, status } = pod;
  const { role, problem = null } = status?.replication ?? {};
  const faults: Fault[] = [];
  if (serving === false || awaitsVote)
    faults.push({ id: `vote ${name}`, reason: `${name} is not in the quorum`, risk: null });
  // The connections may show the same fault for now, but they recover before the server does.
  if (hasBadStatus)
    faults.push({ id: `status ${name}`, reason: `${name} does not serve`, risk: null });
  if (problem !== null && role !== 'unknown') {
    const reason = `the data server of ${name} ${problem}`;
    faults.push({ id: `copy ${name}`, reason, risk: COPY_RISK });
  }
  return faults;
}
