/** Finds the rules that can treat the user's dry run differently from the StatefulSet controller's request. */
import * as z from 'zod';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { getObjects, type Kubectl } from '../../kubectl/kubectl.ts';
import type { PodObject } from '../../kubectl/objects.ts';

const CONSTRAINT_ANNOTATION = 'openshift.io/scc';
const SUBJECT_ANNOTATION = 'security.openshift.io/validated-scc-subject-type';

const policySchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.looseObject({
    matchConstraints: z.object({
      resourceRules: z.array(
        z.object({ resources: z.array(z.string()), operations: z.array(z.string()) }),
      ),
    }),
  }),
});

/** Lists the ValidatingAdmissionPolicies for new pods that read who is asking. Most users may list none. */
export async function listPoliciesReadingCaller(kubectl: Kubectl): Promise<string[]> {
  const { objects } = await getObjects(kubectl, ['validatingadmissionpolicies'], (policies) =>
    policies.flatMap((policy) => policySchema.safeParse(policy).data ?? []),
  );
  return objects
    .filter(({ spec }) =>
      spec.matchConstraints.resourceRules.some(
        ({ resources, operations }) =>
          resources.some((resource) => ['pods', '*', '*/*'].includes(resource)) &&
          operations.some((operation) => ['CREATE', '*'].includes(operation)),
      ),
    )
    .filter(({ spec }) => /\b(?:userInfo|authorizer)\b/.test(JSON.stringify(spec)))
    .map(({ metadata }) => sanitizeLine(metadata.name));
}

/** Says why an accepted dry run does not speak for the controller. Returns null if no such rule is known. */
export function explainCallerDependence(
  admitted: PodObject | null,
  oldPods: readonly PodObject[],
  policies: readonly string[],
): string | null {
  if (mayUseCallersConstraint(admitted, oldPods))
    return "OpenShift may have admitted it with a security context constraint that you may use, but the pod's service account may not";
  return policies.length === 0
    ? null
    : `the ValidatingAdmissionPolicy ${formatNameList(policies)} depends on who creates the pod`;
}

/**
 * OpenShift admits a pod with any constraint that its service account or the caller may use
 * (`sccadmission/scc_authz_check.go`). Only newer releases record which of them it was.
 */
function mayUseCallersConstraint(
  admitted: PodObject | null,
  oldPods: readonly PodObject[],
): boolean {
  const { [SUBJECT_ANNOTATION]: subject, [CONSTRAINT_ANNOTATION]: constraint } =
    admitted?.metadata.annotations ?? {};
  if (subject !== undefined) return subject === 'user';
  return oldPods.some(
    ({ metadata }) => metadata.annotations?.[CONSTRAINT_ANNOTATION] !== constraint,
  );
}
