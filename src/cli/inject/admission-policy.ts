import { Document } from 'yaml';
import { UsageError } from '../../common/input/usage-error.ts';
import { formatPolicyName, formatPolicyRemoval } from '../../common/problems/policy-command.ts';
import { CONTAINER_NAME } from '../kubectl/pods.ts';
import type { FitRules } from './fit.ts';
import { formatObjectName, type NamedObject } from './manifest.ts';
import { POD_TRAITS } from './pod-traits.ts';
import { formatPodPatches } from './policy-patches.ts';
import type { FieldChange } from './sidecar-plan.ts';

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

/** The API server fills in these fields, so Argo CD can report a policy without them as OutOfSync. */
const MATCH_DEFAULTS = { matchPolicy: 'Equivalent', namespaceSelector: {}, objectSelector: {} };

/** Returns the namespace of a policy's target. Like kubectl, it refuses a flag that contradicts the manifest. */
export function resolveNamespace(target: NamedObject, flag: string | null): string | null {
  const own = target.metadata.namespace;
  if (!own || flag === null || own === flag) return own || flag;
  throw new UsageError(
    `${formatObjectName(target)} is not in the namespace ${flag}; omit --namespace, or pass only the manifests of that namespace`,
  );
}

/** Policies are cluster-scoped, and `a/b-c` gives the same name as `a-b/c`. */
export function assertDistinctPolicyNames(targets: readonly NamedObject[]): void {
  const owners = new Map<string, string>();
  for (const target of targets) {
    const name = formatPolicyName(target.metadata.namespace || null, target.metadata.name);
    const owner = formatObjectName(target);
    const other = owners.get(name) ?? owner;
    if (other !== owner) {
      throw new UsageError(
        `--policy: ${other} and ${owner} would both get the policy ${name}, so one would replace the other; run inject for each of them separately, and change that name everywhere in one of the outputs`,
      );
    }
    owners.set(name, owner);
  }
}

/**
 * Formats the MutatingAdmissionPolicy and its binding as YAML. The API server evaluates the policy
 * itself, so no webhook is needed. The policy has no `paramKind`, because the API server can keep
 * a stale copy of a built-in parameter until it restarts (kubernetes/kubernetes#130887).
 */
export function formatAdmissionPolicy(
  { kind, name, namespace, podSelector, conditions }: PolicyTarget,
  changes: readonly FieldChange[],
  rules: FitRules,
): string {
  const title = formatPolicyName(namespace, name);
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
        ...MATCH_DEFAULTS,
        objectSelector: podSelector,
        resourceRules: [
          {
            apiGroups: [''],
            apiVersions: ['v1'],
            operations: ['CREATE'],
            resources: ['pods'],
            scope: '*',
          },
        ],
      },
      matchConditions: [
        ...conditions,
        ...['containers', 'initContainers'].map((where) => ({
          name: `no-probe-in-${where.toLowerCase()}`,
          expression: `!has(object.spec.${where}) || !object.spec.${where}.exists(one, one.name == "${CONTAINER_NAME}")`,
        })),
      ],
      variables: Object.entries(POD_TRAITS).map(([trait, { expression }]) => ({
        name: trait,
        expression,
      })),
      mutations: [
        {
          patchType: 'JSONPatch',
          jsonPatch: { expression: formatPodPatches(changes, rules) },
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
      ...(namespace === null
        ? {}
        : { matchResources: { ...MATCH_DEFAULTS, namespaceSelector: within } }),
    },
  };
  const comment = [
    `Adds the sidecar to each new pod of ${kind} ${name} (Kubernetes 1.36 and newer). To remove the policy:`,
    formatPolicyRemoval(title),
    'Existing pods keep the sidecar until they are replaced.',
    "Do not apply kustomize's namePrefix or nameSuffix to this file, because they do not update policyName.",
    "To change the image, run inject again. kustomize's images field has no effect on a policy.",
  ];
  return formatDocument(policy, comment) + formatDocument(binding);
}

/** Formats an object as a YAML document. kubectl reads YAML 1.1, in which `on` and `no` need quotes. */
export function formatDocument(object: object, comment: readonly string[] = []): string {
  const document = new Document(object, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
  document.commentBefore = comment.map((line) => ` ${line}`).join('\n');
  return `---\n${document.toString({ lineWidth: 0 })}`;
}
