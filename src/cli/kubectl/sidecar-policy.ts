/** Looks up the admission policy that `inject --policy` prints for a StatefulSet. */
import * as z from 'zod';
import { formatPolicyName } from '../../common/problems/policy-command.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import { getObjects, type Kubectl } from './kubectl.ts';
import type { StatefulSetObject } from './objects.ts';
import { isQuorumProbeContainer, listLongRunningContainers } from './pods.ts';

export interface SidecarPolicy {
  readonly name: string;
  /** False if the user may not read whether the policy exists. */
  readonly isConfirmed: boolean;
}

const policySchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ matchConditions: z.array(z.object({ expression: z.string() })) }),
});

/** Resolves to null if no such policy can apply. */
export async function findSidecarPolicy(
  kubectl: Kubectl,
  set: StatefulSetObject,
): Promise<SidecarPolicy | null> {
  const spec = set.spec.template?.spec;
  if (!spec || listLongRunningContainers({ spec }).some(isQuorumProbeContainer)) return null;
  const { name: owner, namespace = null } = set.metadata;
  const name = formatPolicyName(namespace, owner);
  const { objects, failure } = await getObjects(
    kubectl,
    ['mutatingadmissionpolicies'],
    (policies) => policies.flatMap((policy) => policySchema.safeParse(policy).data ?? []),
  );
  if (failure !== null) return await findBinding(kubectl, name);
  // kustomize can add a prefix or a suffix to the name.
  const found = objects.find(
    ({ metadata, spec: { matchConditions } }) =>
      (metadata.name.includes(name) || metadata.name === formatPolicyName(null, owner)) &&
      matchConditions.some(({ expression }) => expression.includes(JSON.stringify(owner))),
  );
  return found === undefined
    ? null
    : { name: sanitizeLine(found.metadata.name), isConfirmed: true };
}

/** The documented Role of `diagnose` may get a binding, but may not list the policies. */
async function findBinding(kubectl: Kubectl, name: string): Promise<SidecarPolicy | null> {
  const { failure } = await getObjects(
    kubectl,
    ['mutatingadmissionpolicybindings', name],
    () => [],
  );
  if (failure?.why === 'not-found' || failure?.why === 'no-such-kind') return null;
  return { name, isConfirmed: failure === null };
}
