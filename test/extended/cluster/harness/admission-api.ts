import { kubectl } from './kubernetes.ts';

export const STABLE_POLICY_API = 'admissionregistration.k8s.io/v1';

/** `inject` prints the stable API. The node's default release of Kubernetes has only the beta API. */
export async function findPolicyApiVersion(): Promise<string> {
  const resources = await kubectl(['get', '--raw', `/apis/${STABLE_POLICY_API}`]);
  return resources.includes('"MutatingAdmissionPolicy"')
    ? STABLE_POLICY_API
    : `${STABLE_POLICY_API}beta1`;
}
