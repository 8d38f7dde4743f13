import { MAX_REPLICAS, TooManyReplicasError } from '../../common/model/input-limits.ts';
import type { PortOverride } from '../../common/model/profile.ts';
import { getField } from '../../common/util/pure/json-fields.ts';

/** A Kubernetes custom resource. */
export interface CustomResource {
  readonly group: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace: string | null;
  /** The complete parsed manifest of the custom resource. */
  readonly value: unknown;
}

/** A kind of custom resource for which an operator creates the pods of a supported system. */
export interface Operator {
  readonly group: string;
  readonly kind: string;
  readonly operator: string;
  /** Returns the labels that select the voting members' pods, given the custom resource's name. */
  readonly labels: (name: string) => Readonly<Record<string, string>>;
  /** Returns the ports that the operator configures instead of the system's defaults. */
  readonly ports?: (resource: CustomResource) => PortOverride;
  /**
   * Returns the DNS names of the voting members' pods, or `null` if the names cannot be derived
   * from the custom resources.
   */
  readonly members: (
    resource: CustomResource,
    all: readonly CustomResource[],
  ) => readonly string[] | null;
  /**
   * The kubectl command that prints the deployed custom resources. It is set if their `status` has
   * information that the manifests lack, such as node IDs.
   */
  readonly getCommand?: string;
  /**
   * Returns true if the operator creates pods of the monitored system for this resource. If the
   * function is absent, every resource of this kind qualifies.
   */
  readonly appliesTo?: (resource: CustomResource) => boolean;
  /**
   * Returns the reason why a quorum-based readinessProbe is unsafe with this operator, or `null` if
   * it is safe.
   */
  readonly findGateObstacle: (resource: CustomResource) => string | null;
  /** Returns true if neither the StatefulSet nor the operator waits for a ready pod before it creates another. */
  readonly hasParallelPods?: (resource: CustomResource) => boolean;
  /** The name of the operator's NetworkPolicy, if it creates one that opens only the server's own ports. */
  readonly networkPolicy?: (name: string) => string;
  /** The name of the StatefulSet that has all voters, if there is one. */
  readonly statefulSet?: (name: string) => string;
  /** The field of the resource that takes additional containers. */
  readonly containersField?: string;
  /** What the settings that the gate needs do to the operator. */
  readonly gateWarning?: string;
  /** True if the headless Service publishes only ready pods. */
  readonly hidesUnreadyPods?: boolean;
}

export function listOrdinals(count: unknown, defaultCount: number): number[] {
  const length = typeof count === 'number' ? count : defaultCount;
  if (length > MAX_REPLICAS) throw new TooManyReplicasError('a custom resource', length);
  return Array.from({ length }, (_, index) => index);
}

/**
 * Returns a function that lists the DNS names of a custom resource's pods, one for each replica in
 * `spec.replicas`.
 */
export const createPodNameLister =
  (defaultCount: number, pod: (name: string, index: number) => string) =>
  ({ name, value }: CustomResource): readonly string[] =>
    listOrdinals(getField(value, 'spec', 'replicas'), defaultCount).map((index) =>
      pod(name, index),
    );

export const CONFLUENT_GATE_OBSTACLE =
  "the Confluent operator's source is not public, so it is unknown whether it can start and upgrade pods that are not ready without a quorum";
