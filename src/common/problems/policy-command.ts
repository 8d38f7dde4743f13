import {
  formatNamespaceFlag,
  formatStatefulSetTarget,
  quoteShellArgument,
} from '../util/pure/shell.ts';

/** Formats the command that creates or updates the admission policy of a running StatefulSet. */
export function formatPolicyCommand(
  options: string,
  namespace: string | null = null,
  statefulSet = 'NAME',
): string {
  const namespaceFlag = formatNamespaceFlag(namespace);
  return `kubectl get statefulsets,services,configmaps,networkpolicies,poddisruptionbudgets${namespaceFlag} -o yaml | quorum-probe inject --policy --statefulset ${quoteShellArgument(statefulSet)} ${options} | kubectl apply -f -`;
}

/** Returns the name of both the policy and its binding. */
export function formatPolicyName(namespace: string | null, owner: string): string {
  return ['quorum-probe', ...(namespace === null ? [] : [namespace]), owner].join('-');
}

export function formatPolicyRemoval(policyName: string): string {
  return `kubectl delete mutatingadmissionpolicybinding,mutatingadmissionpolicy ${quoteShellArgument(policyName)}`;
}

/** Formats the command that replaces the running pods one at a time, because an admission policy changes only new pods. */
export function formatRestartCommand(name: string, namespace: string | null | undefined): string {
  return `quorum-probe rollout ${formatStatefulSetTarget({ name, namespace })} --restart`;
}
