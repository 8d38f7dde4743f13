import { quoteShellArgument } from './shell.ts';

/** Formats the command that creates or updates the admission policy of a running StatefulSet. */
export function formatPolicyCommand(options: string, namespace: string | null = null): string {
  const namespaceFlag = namespace ? ` -n ${quoteShellArgument(namespace)}` : '';
  return `kubectl get statefulsets,services,configmaps,networkpolicies${namespaceFlag} -o yaml | quorum-probe inject --policy --statefulset NAME ${options} | kubectl apply -f -`;
}
