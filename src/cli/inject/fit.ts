/** Fits the sidecar's container to its pod, so that the pod is admitted and keeps its QoS class. */
import { isDeepStrictEqual } from 'node:util';
import { parseMilliUnits, readResources, sumMilliUnits } from '../kubectl/pod-resources.ts';
import { isQuorumProbeContainer, listLongRunningContainers } from '../kubectl/pods.ts';
import type { StatefulSet } from './manifest.ts';
import type { Advice } from './messages.ts';
import {
  chooseForPod,
  hasGuaranteedResources,
  POD_TRAITS,
  type PodDependent,
  type PodSpec,
  QOS_RESOURCES,
} from './pod-traits.ts';
import {
  overrideResources,
  type Resources,
  SIDECAR_LIMITS,
  SIDECAR_RESOURCES,
} from './resources.ts';
import { buildSecurityContext } from './sidecar.ts';
import type { FittedFields, SidecarPlan } from './sidecar-plan.ts';

export type FitRules = {
  readonly [Field in keyof FittedFields]: PodDependent<FittedFields[Field]>;
};

/** An operator's pods may need a CPU limit for a quota, and a small one fits most LimitRanges. */
const OPERATOR_LIMITS = { ...SIDECAR_LIMITS, cpu: '250m' };

/** `pod` is null if an operator creates the pods, so that the input has no template. */
export function buildFitRules(plan: SidecarPlan, pod: PodSpec | null): FitRules {
  const override = (defaults: Resources) => overrideResources(defaults, plan.resourceOverrides);
  const limited = { ...SIDECAR_RESOURCES, limits: pod === null ? OPERATOR_LIMITS : SIDECAR_LIMITS };
  const { seccompProfile: _, ...withoutProfile } = buildSecurityContext(plan);
  return {
    resources: {
      cases: [
        ['hasPodResources', override(pod === null ? {} : fitIntoPodResources(pod))],
        ['isGuaranteed', override({ requests: SIDECAR_LIMITS, limits: SIDECAR_LIMITS })],
        // A ResourceQuota on CPU limits rejects a pod in which one container has none.
        ['hasCpuLimits', override(limited)],
      ],
      otherwise: override(pod === null ? limited : SIDECAR_RESOURCES),
    },
    // Pod Security's `restricted` level requires a profile, and OpenShift's `anyuid` forbids one.
    securityContext: {
      cases: [['hasSeccompProfile', buildSecurityContext(plan)]],
      otherwise: withoutProfile,
    },
  };
}

/**
 * The containers' requests must not exceed a pod-level request. If there is no room, the sidecar shares
 * the pod's resources. It then has no limit either, because a missing request defaults to the limit.
 */
function fitIntoPodResources(pod: PodSpec): Resources {
  if (!POD_TRAITS.hasPodResources.test(pod)) return {};
  const { requests, limits } = readResources(pod);
  const running = listLongRunningContainers({ spec: pod }).filter(
    (one) => !isQuorumProbeContainer(one),
  );
  const full = QOS_RESOURCES.filter((name) => {
    // In a pod with limits, the API server derives a missing request from the other containers.
    if (requests[name] === undefined) return Object.keys(limits).length > 0;
    const needed =
      sumMilliUnits(running, 'requests', name) + parseMilliUnits(SIDECAR_RESOURCES.requests[name]);
    return needed > parseMilliUnits(requests[name]);
  });
  const omitted = Object.fromEntries(full.map((name) => [name, 'none']));
  return overrideResources(SIDECAR_RESOURCES, { requests: omitted, limits: omitted });
}

export function fitToPod(plan: SidecarPlan, pod: PodSpec): FittedFields {
  const { resources, securityContext } = buildFitRules(plan, pod);
  return {
    resources: chooseForPod(resources, pod),
    securityContext: chooseForPod(securityContext, pod),
  };
}

function findMisfit(pod: PodSpec, resources: Resources, fitting: Resources): string | null {
  if (POD_TRAITS.hasPodResources.test(pod)) {
    return isDeepStrictEqual(resources, fitting)
      ? null
      : "Kubernetes rejects the pod if the sidecar's resources do not fit into the pod-level resources";
  }
  const problems = [
    POD_TRAITS.isGuaranteed.test(pod) &&
      !hasGuaranteedResources(resources) &&
      "the sidecar changes the pod's QoS class from Guaranteed to Burstable",
    POD_TRAITS.hasCpuLimits.test(pod) &&
      resources.limits?.['cpu'] === undefined &&
      'a ResourceQuota on limits.cpu would reject the pod, because only the sidecar has no CPU limit',
  ];
  return problems.filter((problem) => problem !== false).join(', and ') || null;
}

/** Warns if the user's values keep the sidecar from fitting its pod. */
export function adviseOnResources(set: StatefulSet, plan: SidecarPlan): Advice {
  const pod = set.spec.template.spec;
  const resources: Resources = plan.fitted?.resources ?? SIDECAR_RESOURCES;
  const fitting = fitToPod({ ...plan, resourceOverrides: undefined }, pod).resources;
  const misfit = findMisfit(pod, resources, fitting);
  if (misfit === null) {
    return (
      POD_TRAITS.hasPodResources.test(pod) &&
      resources.requests?.['cpu'] === undefined &&
      `the pod-level resources leave no room for the sidecar's CPU request, so a busy server can delay its health checks. Set the pod-level requests at least ${Object.values(SIDECAR_RESOURCES.requests).join(' and ')} above the sum of the containers' requests, and run inject again`
    );
  }
  const values = (['requests', 'limits'] as const).flatMap((side) =>
    QOS_RESOURCES.map((name) => `${side}.${name}=${fitting[side]?.[name] ?? 'none'}`),
  );
  return `${misfit}. To avoid that, use \`--sidecar-resources ${values.join(',')}\``;
}
