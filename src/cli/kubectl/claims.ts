import * as z from 'zod';
import { getObjects, type Kubectl } from './kubectl.ts';
import type { PodObject } from './objects.ts';

const terminatingClaimSchema = z.object({
  metadata: z.object({ name: z.string(), deletionTimestamp: z.string() }),
});

export function listClaimNames({ spec }: PodObject): string[] {
  return (spec.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []);
}

/** Lists the namespace's PersistentVolumeClaims that are being deleted. Resolves to null if the claims cannot be read. */
export async function fetchTerminatingClaims(kubectl: Kubectl): Promise<string[] | null> {
  const { objects, failure } = await getObjects(kubectl, ['persistentvolumeclaims'], (claims) =>
    claims.flatMap((claim) => terminatingClaimSchema.safeParse(claim).data?.metadata.name ?? []),
  );
  return failure === null ? objects : null;
}

/** Lists those of the claims that the pods use. */
export async function listTerminatingClaims(
  kubectl: Kubectl,
  pods: readonly PodObject[],
): Promise<string[] | null> {
  const used = pods.flatMap(listClaimNames);
  if (used.length === 0) return [];
  return (await fetchTerminatingClaims(kubectl))?.filter((name) => used.includes(name)) ?? null;
}
