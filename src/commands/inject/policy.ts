import { Document } from 'yaml';
import * as z from 'zod';
import { UsageError } from '../../config/usage-error.ts';
import { formatPorts } from '../../profiles/index.ts';
import {
  type CustomResource,
  OPERATORS,
  type OperatorKind,
  UNSUPPORTED_OPERATOR_KINDS,
} from '../../profiles/operators.ts';
import type { AddProbeOptions } from './arguments.ts';
import { planSidecar } from './plan.ts';
import {
  buildSidecarContainer,
  buildVolumes,
  CONTAINER_NAME,
  type EnvOverrides,
  type Json,
  type JsonObject,
  PROBE_LABEL,
  type SidecarPlan,
} from './sidecar.ts';

const resourceSchema = z.looseObject({
  // Kubernetes' own kinds of StatefulSets and pods have no domain.
  apiVersion: z.string().includes('.'),
  kind: z.string(),
  metadata: z.looseObject({ name: z.string(), namespace: z.string().nullish() }),
});

function listCustomResources(objects: readonly unknown[]): readonly CustomResource[] {
  return objects.flatMap((value) => {
    const { data } = resourceSchema.safeParse(value);
    if (data === undefined) return [];
    const { apiVersion, kind, metadata } = data;
    const [group = ''] = apiVersion.split('/');
    return [{ group, kind, name: metadata.name, namespace: metadata.namespace ?? null, value }];
  });
}

function findOperator({ group, kind }: CustomResource): OperatorKind | undefined {
  return OPERATORS.find((one) => one.group === group && one.kind === kind);
}

/** Resources whose objects something else renders first, and what prints them. */
const UNRENDERED: ReadonlyMap<string, string> = new Map([
  ['Template', 'oc process'],
  ['HelmRelease', 'helm template'],
  ['HelmChart', 'helm template'],
  ['Application', 'argocd app manifests'],
]);

/** What to know of the resources whose pods `inject` cannot change in the input, one line each. */
export function adviseOnOperators(objects: readonly unknown[]): readonly string[] {
  return listCustomResources(objects).flatMap((one) => {
    const title = `${one.kind} ${one.name}`;
    const printer = UNRENDERED.get(one.kind);
    if (printer !== undefined) {
      return [`${title}: its objects are not in the input yet: give what ${printer} makes of it`];
    }
    const operator = findOperator(one);
    if (operator !== undefined) {
      return [
        `${title}: the ${operator.operator} operator makes its pods, so that there is no StatefulSet to change: inject --policy prints a MutatingAdmissionPolicy that adds the probe to them (Kubernetes 1.36 and newer)`,
      ];
    }
    return UNSUPPORTED_OPERATOR_KINDS.test(one.kind)
      ? [
          `${title}: its operator makes the pods, and inject does not know how: diagnose needs nothing in them`,
        ]
      : [];
  });
}

/** The policies for the pods that operators make from the resources of the input. */
export function generatePolicies(
  objects: readonly unknown[],
  source: string,
  action: AddProbeOptions,
): { readonly text: string; readonly report: readonly string[] } {
  const all = listCustomResources(objects);
  const report: string[] = [];
  let text = '';
  for (const one of all) {
    const operator = findOperator(one);
    if (operator === undefined) continue;
    const title = `${one.kind} ${one.name}`;
    const overrides = { ...deriveOverrides(one, operator, all), ...action.overrides };
    if (overrides.QUORUM_PROBE_MEMBERS === undefined) {
      const seen = operator.getCommand
        ? `, or the resources as the cluster has them (${operator.getCommand})`
        : '';
      throw new UsageError(
        `${title}: the input does not show which pods vote: give --members${seen}`,
      );
    }
    const members = { service: null, replicas: 1, firstOrdinal: 0, overrides };
    text += formatPolicy(one, operator, planSidecar(title, operator.profile, action, members));
    report.push(
      `${title}: a policy for Kubernetes 1.36 and newer, which adds the probe with profile ${operator.profile} to each pod of the ${operator.operator} operator that votes, when it is made`,
      `${title}: a pod whose probe cannot run is not ready, and a quota can refuse it: make sure that the image can be pulled, apply this, delete one pod, and see it ready before the next`,
    );
  }
  if (text !== '') return { text, report };
  const known = OPERATORS.map(({ operator, kind }) => `${kind} of ${operator}`);
  throw new UsageError(
    `--policy: ${source} has no resource whose pods inject knows: ${known.join(', ')}`,
  );
}

function deriveOverrides(
  one: CustomResource,
  operator: OperatorKind,
  all: readonly CustomResource[],
): EnvOverrides {
  const ports = formatPorts(operator.ports?.(one) ?? new Map());
  const members = operator.members(one, all)?.join(',');
  return {
    ...(ports === null ? {} : { QUORUM_PROBE_PORTS: ports }),
    ...(members === undefined ? {} : { QUORUM_PROBE_MEMBERS: members }),
  };
}

/** A quota on CPU refuses every pod that has a container without a limit for it. */
const CPU_LIMIT = '250m';

/**
 * The policy and its binding that add the probe to the pods of an operator, as YAML. The expressions are those of
 * Kubernetes' "Mutating Admission Policy"; there is no webhook, and nothing runs.
 */
function formatPolicy(
  { kind, name, namespace }: CustomResource,
  operator: OperatorKind,
  plan: SidecarPlan,
): string {
  const title = [CONTAINER_NAME, ...(namespace === null ? [] : [namespace]), name].join('-');
  const list = plan.placement === 'container' ? 'containers' : 'initContainers';
  const policy = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingAdmissionPolicy',
    metadata: { name: title },
    spec: {
      // Of this policy's own errors; what refuses the changed pod is not among them.
      failurePolicy: 'Ignore',
      reinvocationPolicy: 'Never',
      matchConstraints: {
        objectSelector: { matchLabels: operator.labels(name) },
        resourceRules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
        ],
      },
      matchConditions: ['containers', 'initContainers'].map((where) => ({
        name: `no-probe-in-${where.toLowerCase()}`,
        expression: `!has(object.spec.${where}) || !object.spec.${where}.exists(one, one.name == "${CONTAINER_NAME}")`,
      })),
      mutations: [
        {
          patchType: 'JSONPatch',
          jsonPatch: {
            expression: [
              `[JSONPatch{op: "add", path: "/metadata/labels/${PROBE_LABEL.key}", value: "${PROBE_LABEL.value}"}]`,
              formatAppendPatches(list, [addCpuLimit(buildSidecarContainer(plan))]),
              formatAppendPatches('volumes', buildVolumes(plan)),
            ].join(' +\n'),
          },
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
  const first = new Document(policy);
  first.commentBefore = [
    ` Adds the probe to each pod of ${kind} ${name} when it is made (Kubernetes 1.36 and newer). To take it back:`,
    ` kubectl delete mutatingadmissionpolicybinding,mutatingadmissionpolicy ${title}`,
    ' Pods that have the probe keep it until they are made anew.',
  ].join('\n');
  return [first, new Document(binding)]
    .map((one) => `---\n${one.toString({ lineWidth: 0 })}`)
    .join('');
}

function addCpuLimit(container: JsonObject): JsonObject {
  const requests = { cpu: '10m', memory: '64Mi' };
  return { ...container, resources: { requests, limits: { cpu: CPU_LIMIT, memory: '128Mi' } } };
}

/** The patches that put values at the end of a list of the pod, which may not be there. */
function formatAppendPatches(list: string, values: readonly Json[]): string {
  const made = `(has(object.spec.${list}) ? [] : [JSONPatch{op: "add", path: "/spec/${list}", value: []}])`;
  const added = values.map(
    (value) =>
      `JSONPatch{op: "add", path: "/spec/${list}/-", value: ${formatCel(value, `Object.spec.${list}`, '  ')}}`,
  );
  return `${made} +\n[${added.join(',\n')}]`;
}

/** A value as an expression; objects have the type of their place in the pod. */
function formatCel(value: Json, type: string, indent: string): string {
  const isList = Array.isArray(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const isMap = /\.resources\.\w+$/.test(type);
  const [open, close] = isList ? '[]' : '{}';
  const parts = isList
    ? value.map((one) => formatCel(one, type, `${indent}  `))
    : Object.entries(value).map(([key, inner]) => {
        const written = formatCel(inner, `${type}.${key}`, `${indent}  `);
        return `${isMap ? JSON.stringify(key) : key}: ${written}`;
      });
  const line = parts.join(', ');
  const inner = line.length < 80 ? line : `\n${parts.map((one) => `${indent}${one}`).join(',\n')}`;
  return `${isList || isMap ? '' : type}${open}${inner}${close}`;
}
