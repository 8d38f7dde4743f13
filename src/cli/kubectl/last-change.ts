import type { ObjectMetadata } from './objects.ts';

/**
 * Returns true if a pod is at least as new as the last change of an object's content. The object must
 * have been read with `--show-managed-fields`. The result is false if the times are unknown.
 */
export function isUnchangedSince(object: ObjectMetadata, pod: ObjectMetadata): boolean {
  return readLastChangeMs(object) <= Date.parse(pod.creationTimestamp ?? '');
}

function readLastChangeMs({
  generation,
  creationTimestamp,
  managedFields,
}: ObjectMetadata): number {
  const createdMs = Date.parse(creationTimestamp ?? '');
  // An upgrade of a chart changes the labels, which updates `managedFields` but not the generation.
  if (generation === 1) return createdMs;
  const changesMs = (managedFields ?? [])
    .filter(
      ({ fieldsV1 }) => !fieldsV1 || Object.keys(fieldsV1).some((key) => key !== 'f:metadata'),
    )
    .map(({ time }) => Date.parse(time ?? ''));
  if (changesMs.length > 0) return Math.max(...changesMs);
  return generation ? Number.NaN : createdMs;
}
