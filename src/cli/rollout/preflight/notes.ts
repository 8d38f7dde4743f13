/** Says what the new pods will be like, and at the end whether they are. */
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import {
  describeDifference,
  describeTraits,
  type PodTraits,
  readPodTraits,
} from '../admitted-traits.ts';
import { listObstacleNotes } from '../handover/obstacles.ts';
import { listLaterRefusals } from '../plan.ts';
import { isPodSelected, listPodsToReplace } from '../selection.ts';
import type { RolloutState } from '../state.ts';
import { explainCallerDependence } from './caller.ts';
import { getNextPodSpec, type PreflightFacts } from './collect.ts';
import { warnAboutOutsideReplicas } from './handovers.ts';
import { getAdmittedPod } from './next-pod.ts';
import { describeNodeRoom } from './node-room.ts';
import { findQuotaShortfalls, type Preflight } from './obstacles.ts';

/** Returns null if the dry run has returned no pod. */
export function readPlannedTraits({ admission }: PreflightFacts): PodTraits | null {
  const pod = getAdmittedPod(admission);
  return pod && readPodTraits(pod);
}

export function listPreflightNotes(preflight: Preflight): string[] {
  const later = listLaterRefusals(preflight.state, preflight.selection);
  return [
    ...describeNewPod(preflight),
    ...listAdmissionGaps(preflight),
    ...warnAboutNodes(preflight),
    ...listObstacleNotes(preflight.handoverObstacles, preflight.selection.failover),
    ...warnAboutOutsideReplicas(preflight.state, preflight.selection),
    ...new Set(
      later.map(
        ({ text }) => `Warning: the rollout will stop at a later pod if this lasts: ${text}`,
      ),
    ),
  ];
}

function describeNewPod({ state, selection, facts }: Preflight): string[] {
  const { admission } = facts;
  if (admission.kind === 'over-quota')
    return [
      `Not checked: the dry run returned no pod, because the ResourceQuota ${admission.quota.name} has no room for one while the old pods count. The plan therefore cannot show the sidecar or the QoS class, and containers that admission adds may exceed another quota.`,
    ];
  if (admission.kind !== 'admitted') return [];
  const planned = readPlannedTraits(facts);
  if (planned === null)
    return [
      'Not checked: the API server accepts a dry run of a new pod, but shows no pod while the old one exists. The plan therefore cannot show the sidecar or the QoS class.',
    ];
  const demoted = listPodsToReplace(state, selection)
    .filter(({ qosClass }) => qosClass === 'Guaranteed' && planned.qosClass !== qosClass)
    .map(({ name }) => name);
  return [
    findCallerDependence(facts) === null
      ? `The API server accepts a dry run of a new pod, which gets ${describeTraits(planned)}.`
      : `In a dry run with your permissions, a new pod gets ${describeTraits(planned)}.`,
    ...(demoted.length === 0
      ? []
      : [
          `Warning: ${joinWithAnd(demoted)} will lose the QoS class Guaranteed. To keep it, give every container equal requests and limits. For the sidecar, use inject --sidecar-resources.`,
        ]),
    ...warnAboutIneffectivePolicy(facts, planned),
  ];
}

function findCallerDependence({ admission, pods, policiesReadingCaller }: PreflightFacts) {
  return explainCallerDependence(getAdmittedPod(admission), pods, policiesReadingCaller);
}

/** Says what could keep the controller from creating a pod, although the checks have found no obstacle. */
export function listAdmissionGaps(preflight: Preflight): string[] {
  const { facts } = preflight;
  const { admission, quotas } = facts;
  if (admission.kind === 'rejected')
    return [`Warning: the API server rejects a dry run of a new pod (${admission.reason}).`];
  const shortfalls = findQuotaShortfalls(preflight).map(
    ({ text, isCertain }) =>
      `Warning: an evicted pod may not return, because ${text}${isCertain ? '' : ' according to the pod template'}.`,
  );
  if (admission.kind === 'unchecked')
    return [
      `Not checked: the API server may reject the new pods, because a dry run was not possible (${admission.reason}).`,
      ...shortfalls,
    ];
  const dependence = findCallerDependence(facts);
  return [
    ...(dependence === null
      ? []
      : [
          `Not checked: the API server may reject the StatefulSet controller's pod although it accepts your dry run, because ${dependence}.`,
        ]),
    ...(quotas === null
      ? [
          'Not checked: the new pods together may exceed a quota, because resourcequotas cannot be listed.',
        ]
      : shortfalls),
  ];
}

function warnAboutNodes({ state, selection, facts }: Preflight): string[] {
  const next = getNextPodSpec(facts);
  const names = listPodsToReplace(state, selection).map(({ name }) => name);
  const pods = facts.pods.filter(({ metadata }) => names.includes(metadata.name));
  return next === null ? [] : describeNodeRoom(next, pods, facts.nodeRoom);
}

function warnAboutIneffectivePolicy({ policy }: PreflightFacts, { sidecar }: PodTraits): string[] {
  if (!policy?.isConfirmed || sidecar !== null) return [];
  return [
    `Warning: the admission policy ${policy.name} exists, but adds no sidecar to the new pods. Check that its selectors match the pods, and that the policyName of its binding is ${policy.name}, because kustomize's namePrefix and nameSuffix do not update that field.`,
  ];
}

/** Compares the running pods with the dry run's pod, or with the newest pod if the dry run returned none. */
export function compareWithPlan({ selection, facts }: Preflight, { pods }: RolloutState): string[] {
  const selected = pods.filter((pod) => isPodSelected(pod, selection));
  const newest = selected.toSorted((a, b) => a.createdMs - b.createdMs).at(-1);
  if (newest === undefined) return [];
  const planned = readPlannedTraits(facts);
  const expected = planned ?? newest;
  const differences = selected.flatMap((pod) => {
    const difference = describeDifference(pod, expected);
    return difference === null ? [] : `${pod.name} has ${difference}`;
  });
  if (differences.length === 0) return warnAboutIneffectivePolicy(facts, expected);
  return [
    `Warning: ${planned === null ? newest.name : 'the pod in the plan'} has ${describeTraits(expected)}, but ${differences.join(', and ')}. If an admission policy adds the sidecar, check that policy, and replace the pods that differ with --restart --only.`,
  ];
}
