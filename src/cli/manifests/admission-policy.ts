import { Document } from 'yaml';
import { quoteShellArgument } from '../../model/shell.ts';
import { CONTAINER_NAME } from '../kubernetes/pods.ts';
import { formatPodPatches } from './policy-patches.ts';
import type { FieldChange } from './sidecar.ts';

export interface MatchCondition {
  readonly name: string;
  readonly expression: string;
}

/** The object whose pods get the sidecar, and the rules by which the API server recognizes them. */
interface PolicyTarget {
  readonly kind: string;
  readonly name: string;
  readonly namespace: string | null;
  readonly podSelector: object;
  readonly conditions: readonly MatchCondition[];
}

/**
 * Formats the MutatingAdmissionPolicy and its binding as YAML. The API server evaluates the policy
 * itself, so no webhook is needed. The policy has no `paramKind`, because the API server can keep
 * a stale copy of a built-in parameter until it restarts (kubernetes/kubernetes#130887).
 */
export function formatAdmissionPolicy(
  { kind, name, namespace, podSelector, conditions }: PolicyTarget,
  changes: readonly FieldChange[],
): string {
  const title = [CONTAINER_NAME, ...(namespace === null ? [] : [namespace]), name].join('-');
  const policy = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingAdmissionPolicy',
    metadata: { name: title },
    spec: {
      // If evaluating the policy fails, the API server creates the pod without the sidecar. Other
      // admission checks, such as a ResourceQuota, can still reject a pod that has the sidecar.
      failurePolicy: 'Ignore',
      reinvocationPolicy: 'Never',
      matchConstraints: {
        objectSelector: podSelector,
        resourceRules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
        ],
      },
      matchConditions: [
        ...conditions,
        ...['containers', 'initContainers'].map((where) => ({
          name: `no-probe-in-${where.toLowerCase()}`,
          expression: `!has(object.spec.${where}) || !object.spec.${where}.exists(one, one.name == "${CONTAINER_NAME}")`,
        })),
      ],
      mutations: [
        {
          patchType: 'JSONPatch',
          jsonPatch: { expression: formatPodPatches(changes) },
        },
      ],
    },
  };
  const within = { matchLabels: { 'kubernetes.io/metadata.name': namespace } };
  const binding = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingAdmissionPolicyBinding',
    metadata: { name: title },
    spec: {
      policyName: title,
      ...(namespace === null ? {} : { matchResources: { namespaceSelector: within } }),
    },
  };
  const comment = [
    `Adds the sidecar to each new pod of ${kind} ${name} (Kubernetes 1.36 and newer). To remove the policy:`,
    `kubectl delete mutatingadmissionpolicybinding,mutatingadmissionpolicy ${quoteShellArgument(title)}`,
    'Existing pods keep the sidecar until they are replaced.',
  ];
  return formatDocument(policy, comment) + formatDocument(binding);
}

/** Formats an object as a YAML document. kubectl reads YAML 1.1, in which `on` and `no` need quotes. */
export function formatDocument(object: object, comment: readonly string[] = []): string {
  const document = new Document(object, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
  document.commentBefore = comment.map((line) => ` ${line}`).join('\n');
  return `---\n${document.toString({ lineWidth: 0 })}`;
}
