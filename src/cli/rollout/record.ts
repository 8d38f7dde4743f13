import * as z from 'zod';
import { REDUNDANCY_LEVELS } from '../../common/model/vocabulary.ts';
import { tryParseJson } from '../../common/util/pure/json-fields.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import type { StatefulSetObject } from '../kubectl/objects.ts';
import { usesOnDeleteStrategy } from '../kubectl/stateful-set.ts';

/** The annotation of the StatefulSet that holds the record while a rollout is unfinished. */
export const RECORD_ANNOTATION = 'quorum-probe/rollout';

const recordSchema = z.object({
  /** The revision with which the rollout replaces pods. */
  revision: z.string(),
  /** The UID of the pod that the rollout is about to evict, or has evicted last. Empty if no eviction is announced. */
  evicting: z.string(),
  /** True if the ensemble has had no quorum since before the first eviction. */
  isRepair: z.boolean(),
  /** The best redundancy that the data had before an eviction. The next eviction waits until it is back. */
  redundancy: z.enum(REDUNDANCY_LEVELS).optional(),
});

/**
 * What a rollout writes down before each eviction, because the pods do not show it. The record tells
 * a concurrent rollout to wait, and a repeated rollout whether it continues a repair. It is not a
 * lock, because the rollout that wrote it may have been killed. The remaining pods are not recorded,
 * because their revisions identify them.
 */
export type RolloutRecord = Readonly<z.infer<typeof recordSchema>>;

export function readRolloutRecord(set: StatefulSetObject | null): RolloutRecord | null {
  const text = set?.metadata.annotations?.[RECORD_ANNOTATION];
  return typeof text === 'string'
    ? (recordSchema.safeParse(tryParseJson(text)).data ?? null)
    : null;
}

/**
 * With RollingUpdate, a restart must not touch the pod template, because the controller would then replace
 * the pods itself. This annotation of the StatefulSet lists the UIDs of the pods to replace instead.
 */
export const RESTART_ANNOTATION = 'quorum-probe/restart';
/** Holds the time at which the restart in `RESTART_ANNOTATION` began. */
export const RESTART_TIME_ANNOTATION = 'quorum-probe/restart-started';
export const RESTART_REMOVAL = { [RESTART_ANNOTATION]: null, [RESTART_TIME_ANNOTATION]: null };

/** With OnDelete, a restart sets this annotation of the pod template, as `kubectl rollout restart` does. */
export const RESTARTED_AT_ANNOTATION = 'kubectl.kubernetes.io/restartedAt';
/** Holds the `restartedAt` of a restart that is complete, although the pods that it skipped lack that value. */
export const COMPLETED_RESTART_ANNOTATION = 'quorum-probe/restart-completed';

/** Returns the time at which the latest restart began, or null if it is not recorded. */
export function readRestartTime(set: StatefulSetObject): string | null {
  const time = usesOnDeleteStrategy(set)
    ? set.spec.template?.metadata?.annotations?.[RESTARTED_AT_ANNOTATION]
    : set.metadata.annotations?.[RESTART_TIME_ANNOTATION];
  return typeof time === 'string' ? sanitizeLine(time) : null;
}

export function readRestartUids(set: StatefulSetObject | null): string[] {
  const text = set?.metadata.annotations?.[RESTART_ANNOTATION];
  return typeof text === 'string' ? text.split(',') : [];
}
