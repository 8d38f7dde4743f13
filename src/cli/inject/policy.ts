import * as z from 'zod';
import { UsageError } from '../../common/input/usage-error.ts';
import { formatPorts } from '../../common/model/profile.ts';
import { formatPolicyCommand } from '../../common/problems/policy-command.ts';
import { CLI_RULES, OPERATORS, type OperatorKind } from '../../systems/cli.ts';
import type { CustomResource } from '../../systems/shared/operators.ts';
import { CONTAINER_NAME } from '../kubectl/pods.ts';
import {
  assertDistinctPolicyNames,
  formatAdmissionPolicy,
  resolveNamespace,
} from './admission-policy.ts';
import { buildFitRules } from './fit.ts';
import { type Advice, type InjectResult, listMessagesAbout, type Message } from './messages.ts';
import { adviseOnOperatorPolicy } from './operator-advice.ts';
import type { AddSidecarOptions } from './options.ts';
import { resolveSidecarSettings } from './plan.ts';
import {
  buildSidecarContainer,
  buildVolumes,
  POD_SPEC_PATH,
  SIDECAR_POD_LABEL,
  SIDECAR_POD_LABEL_PATH,
  SIDECAR_USER_ID,
} from './sidecar.ts';
import type { EnvOverrides, SidecarPlan } from './sidecar-plan.ts';

const resourceSchema = z.looseObject({
  // Requiring a dot selects custom resources, because their API group is a domain name. It excludes
  // `apps/v1` and `v1`.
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

function isUnsupportedKind(kind: string): boolean {
  return [...CLI_RULES.values()].some(({ unsupportedKinds }) =>
    unsupportedKinds.some((known) => known.toLowerCase() === kind.toLowerCase()),
  );
}

function findOperator(resource: CustomResource): OperatorKind | undefined {
  return OPERATORS.find(
    ({ group, kind, appliesTo }) =>
      group === resource.group && kind === resource.kind && appliesTo?.(resource) !== false,
  );
}

/**
 * Maps each resource kind that only refers to templates, such as a Flux HelmRelease, to the command
 * that renders the actual manifests.
 */
const RENDER_COMMANDS: ReadonlyMap<string, string> = new Map([
  ['Template', 'oc process'],
  ['HelmRelease', 'helm template'],
  ['HelmChart', 'helm template'],
  ['Application', 'argocd app manifests'],
]);

/**
 * Returns a warning for each custom resource that `inject` cannot edit, because an operator or a
 * templating tool creates its pods later.
 */
export function warnAboutUneditableCustomResources(
  objects: readonly unknown[],
): readonly Message[] {
  return listCustomResources(objects).flatMap((resource) =>
    listMessagesAbout(`${resource.kind} ${resource.name}`, [
      adviseOnTemplates(resource) ?? adviseOnOperator(resource),
    ]),
  );
}

const destinationSchema = z.object({
  spec: z.object({
    targetNamespace: z.string().nullish(),
    destination: z.object({ namespace: z.string().nullish() }).nullish(),
  }),
});

function adviseOnTemplates({ kind, namespace, value }: CustomResource): Message | null {
  const renderCommand = RENDER_COMMANDS.get(kind);
  if (renderCommand === undefined) return null;
  const spec = destinationSchema.safeParse(value).data?.spec;
  // An Application's own namespace is that of Argo CD, and says nothing about the pods.
  const target = spec?.destination
    ? spec.destination.namespace
    : (spec?.targetNamespace ?? namespace);
  return {
    level: 'warning',
    text: `inject cannot edit templates that are not rendered yet, but it can edit the output of \`${renderCommand}\`. On Kubernetes 1.36 or newer, an admission policy adds the sidecar without a change to the ${kind}. To create the policy for the running StatefulSet, run`,
    command: formatPolicyCommand('--ask server,peers,envoy --pod-login --image IMAGE', target),
  };
}

/** Creates the error for a missing StatefulSet, with advice if the input only refers to templates. */
export function createMissingSetError(problem: string, objects: readonly unknown[]): UsageError {
  const [advice] = listCustomResources(objects).flatMap((resource) =>
    listMessagesAbout(`${resource.kind} ${resource.name}`, [adviseOnTemplates(resource)]),
  );
  return new UsageError(
    advice === undefined ? problem : `${problem}. ${advice.text}: ${advice.command}`,
  );
}

export function hasSupportedOperatorResource(objects: readonly unknown[]): boolean {
  return listCustomResources(objects).some((resource) => findOperator(resource) !== undefined);
}

function adviseOnOperator(resource: CustomResource): Advice {
  const operator = findOperator(resource);
  if (operator !== undefined) {
    const field =
      operator.containersField ?? "the resource's field for additional containers, if it has one";
    return `the ${operator.operator} operator creates its ${operator.profile} pods, so the input has no StatefulSet to change. \`inject --policy\` prints a MutatingAdmissionPolicy that adds the sidecar to these pods (Kubernetes 1.36 and newer). With any release of Kubernetes, you can put the sidecar into ${field}, as "Operators" in deploy/RECIPES.md describes`;
  }
  return (
    isUnsupportedKind(resource.kind) &&
    'an operator creates its pods, and `inject --policy` does not support that operator. To check these pods without a sidecar, run `quorum-probe diagnose`'
  );
}

/** Generates an admission policy for each custom resource of a supported operator in the input. */
export function generateOperatorPolicies(
  objects: readonly unknown[],
  source: string,
  options: AddSidecarOptions,
): InjectResult {
  const resources = listCustomResources(objects).map((resource) => ({
    ...resource,
    namespace: resolveNamespace({ kind: resource.kind, metadata: resource }, options.namespace),
  }));
  assertDistinctPolicyNames(
    resources.filter(findOperator).map((one) => ({ kind: one.kind, metadata: one })),
  );
  const messages: Message[] = [];
  let text = '';
  for (const resource of resources) {
    const operator = findOperator(resource);
    if (operator === undefined) continue;
    const title = `${resource.kind} ${resource.name}`;
    const obstacle = options.gate ? operator.findGateObstacle(resource) : null;
    if (obstacle !== null) {
      throw new UsageError(
        `${title}: --gate: the readiness of these pods cannot depend on the quorum, because ${obstacle}. Omit --gate to add a sidecar that only monitors the quorum`,
      );
    }
    const overrides = { ...deriveOverrides(resource, operator, resources), ...options.overrides };
    if (overrides.QUORUM_PROBE_MEMBERS === undefined) {
      const alternative = operator.getCommand
        ? `, or use the output of ${operator.getCommand}`
        : '';
      throw new UsageError(
        `${title}: cannot determine the voting members from the input manifests; set --members${alternative}`,
      );
    }
    const isParallel = operator.hasParallelPods?.(resource) ?? false;
    const members = { service: null, replicas: 1, firstOrdinal: 0, isParallel, overrides };
    // The operator creates the pod later and may set a pod-level `runAsUser`. The sidecar gets an
    // explicit user ID so that it does not inherit that user.
    const plan = resolveSidecarSettings(title, operator.profile, options, members, SIDECAR_USER_ID);
    text += formatPolicy(resource, operator, plan);
    messages.push(
      ...listMessagesAbout(
        title,
        adviseOnOperatorPolicy(resource, operator, plan, options.prometheusNamespace),
      ),
    );
  }
  if (text !== '') return { text, messages };
  const supported = OPERATORS.map(({ operator, kind }) => `${kind} (${operator})`);
  throw createMissingSetError(
    `--policy: ${source} has no StatefulSet, and it has no resource of a supported operator: ${supported.join(', ')}`,
    objects,
  );
}

function deriveOverrides(
  resource: CustomResource,
  operator: OperatorKind,
  resources: readonly CustomResource[],
): EnvOverrides {
  const ports = formatPorts(operator.ports?.(resource) ?? new Map());
  const members = operator.members(resource, resources)?.join(',');
  return {
    ...(ports === null ? {} : { QUORUM_PROBE_PORTS: ports }),
    ...(members ? { QUORUM_PROBE_MEMBERS: members } : {}),
  };
}

function formatPolicy(resource: CustomResource, operator: OperatorKind, plan: SidecarPlan): string {
  const list = plan.placement === 'container' ? 'containers' : 'initContainers';
  const podSelector = { matchLabels: operator.labels(resource.name) };
  return formatAdmissionPolicy(
    { ...resource, podSelector, conditions: [] },
    [
      { path: SIDECAR_POD_LABEL_PATH, value: SIDECAR_POD_LABEL.value },
      {
        path: [...POD_SPEC_PATH, list, CONTAINER_NAME],
        value: buildSidecarContainer(plan),
      },
      ...buildVolumes(plan).map((value) => ({
        path: [...POD_SPEC_PATH, 'volumes', String(value['name'])],
        value,
      })),
    ],
    buildFitRules(plan, null),
  );
}
