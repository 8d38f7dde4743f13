import type { StatefulSetObject } from '../../kubernetes/objects.ts';
import { type FieldChange, GATE_SPEC_FIELDS } from './sidecar.ts';

const STRATEGY: FieldChange['path'] = ['spec', 'updateStrategy'];
const STRATEGY_TYPE = [...STRATEGY, 'type'];
const PARTITION = [...STRATEGY, 'rollingUpdate', 'partition'];

/** Every field that a gate of this release or an earlier one may have set, the inner ones first. */
export const GATE_PATHS: readonly (readonly string[])[] = [
  // Set up to 0.1.0.
  ['spec', 'podManagementPolicy'],
  ['spec', 'minReadySeconds'],
  PARTITION,
  STRATEGY_TYPE,
  STRATEGY,
];

export function isParallel({ spec }: StatefulSetObject): boolean {
  return spec.podManagementPolicy === 'Parallel';
}

/** Whether the controller replaces no pod of the set by itself after a change of the template. */
export function waitsForHands({ spec }: StatefulSetObject): boolean {
  const { type, rollingUpdate } = spec.updateStrategy ?? {};
  return type === 'OnDelete' || (rollingUpdate?.partition ?? 0) >= endOf(spec);
}

/**
 * What a set needs for its gate. A set that is Parallel itself is not to be rolled out by its controller, which from
 * Kubernetes 1.37 on deletes every old pod that is not available at once.
 */
export function gateFields(set: StatefulSetObject): readonly FieldChange[] {
  const { minReadySeconds } = GATE_SPEC_FIELDS;
  return [
    ...((set.spec.minReadySeconds ?? 0) >= minReadySeconds
      ? []
      : [{ path: ['spec', 'minReadySeconds'], value: minReadySeconds }]),
    ...(isParallel(set) && !waitsForHands(set) ? [heldStrategy(set)] : []),
  ];
}

/** `OnDelete` takes no `rollingUpdate` beside it: where there is one, a partition holds all pods. */
function heldStrategy({ spec }: StatefulSetObject): FieldChange {
  const { updateStrategy } = spec;
  if (!updateStrategy) return { path: STRATEGY, value: { type: 'OnDelete' } };
  return updateStrategy.rollingUpdate
    ? { path: PARTITION, value: endOf(spec) }
    : { path: STRATEGY_TYPE, value: 'OnDelete' };
}

/** The first ordinal that no pod has: with such a partition none is replaced. */
function endOf({ ordinals, replicas }: StatefulSetObject['spec']): number {
  return (ordinals?.start ?? 0) + (replicas ?? 1);
}
