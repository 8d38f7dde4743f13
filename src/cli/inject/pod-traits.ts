/**
 * The properties of a pod to which the sidecar adapts. Each has a test for a pod template, and the same
 * test in CEL. An admission policy must examine each new pod, because a LimitRange adds defaults that no
 * template shows, and because the template can change after the policy was printed.
 */
import { readResources } from '../kubectl/pod-resources.ts';
import { isQuorumProbeContainer } from '../kubectl/pods.ts';
import type { StatefulSet } from './manifest.ts';
import { type Resources, readAmount } from './resources.ts';

export type PodSpec = StatefulSet['spec']['template']['spec'];

/** Only these resources decide a pod's QoS class. */
export const QOS_RESOURCES = ['cpu', 'memory'] as const;

function listOtherContainers({ containers, initContainers }: PodSpec): PodSpec['containers'] {
  return [...containers, ...(initContainers ?? [])].filter((one) => !isQuorumProbeContainer(one));
}

/** A missing request defaults to the limit. */
export function hasGuaranteedResources({ requests, limits }: Resources): boolean {
  return QOS_RESOURCES.every((name) => {
    const limit = readAmount(limits?.[name]);
    return limit > 0 && readAmount(requests?.[name] ?? limits?.[name]) === limit;
  });
}

const CONTAINERS = '(object.spec.containers + object.spec.?initContainers.orValue([]))';

function formatQuantity(field: string): string {
  return `quantity(string(one.?resources.?${field}.orValue("0")))`;
}

function formatHasLimit(name: string): string {
  return `${formatQuantity(`limits.?${name}`)}.isGreaterThan(quantity("0"))`;
}

function formatIsGuaranteed(name: string): string {
  return `${formatHasLimit(name)} &&\n${formatQuantity(`limits.?${name}`)}.compareTo(${formatQuantity(`requests.?${name}`)}) == 0`;
}

export const POD_TRAITS = {
  hasPodResources: {
    test: (pod: PodSpec) =>
      Object.values(readResources(pod)).some((side) => Object.keys(side).length > 0),
    expression:
      'object.spec.?resources.?requests.hasValue() || object.spec.?resources.?limits.hasValue()',
  },
  isGuaranteed: {
    test: (pod: PodSpec) =>
      listOtherContainers(pod).map(readResources).every(hasGuaranteedResources),
    expression: `${CONTAINERS}.all(one,\n${QOS_RESOURCES.map(formatIsGuaranteed).join(' &&\n')})`,
  },
  hasCpuLimits: {
    test: (pod: PodSpec) =>
      listOtherContainers(pod).every((one) => readAmount(readResources(one).limits['cpu']) > 0),
    expression: `${CONTAINERS}.all(one,\n${formatHasLimit('cpu')})`,
  },
  hasSeccompProfile: {
    test: (pod: PodSpec) =>
      [pod, ...listOtherContainers(pod)].some(
        ({ securityContext }) => securityContext?.['seccompProfile'],
      ),
    expression: `object.spec.?securityContext.?seccompProfile.hasValue() ||\n${CONTAINERS}.exists(one, one.?securityContext.?seccompProfile.hasValue())`,
  },
};

/** A value that depends on the pod. The first case whose trait the pod has decides it. */
export interface PodDependent<Value> {
  readonly cases: readonly (readonly [trait: keyof typeof POD_TRAITS, value: Value])[];
  readonly otherwise: Value;
}

export function chooseForPod<Value>(
  { cases, otherwise }: PodDependent<Value>,
  pod: PodSpec,
): Value {
  return cases.find(([trait]) => POD_TRAITS[trait].test(pod))?.[1] ?? otherwise;
}
