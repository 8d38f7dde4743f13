/** Generates admission policies that add the sidecar to the pods of StatefulSets, which stay unchanged. */
import { UsageError } from '../../common/input/usage-error.ts';
import { hasParallelPodManagement, requiresManualPodReplacement } from '../kubectl/stateful-set.ts';
import {
  assertDistinctPolicyNames,
  formatAdmissionPolicy,
  type MatchCondition,
} from './admission-policy.ts';
import { listInjectionWarnings } from './advice.ts';
import { buildFitRules } from './fit.ts';
import { assertGateIsSafe } from './gate-conditions.ts';
import type { Manifests } from './grouped-manifests.ts';
import {
  findHeadlessService,
  formatObjectName,
  getPodSelector,
  listQuorumProbeContainers,
  type StatefulSet,
} from './manifest.ts';
import { planPeerQueriesInMesh } from './mesh.ts';
import { createNote, type InjectResult, listMessagesAbout, type Message } from './messages.ts';
import type { AddSidecarOptions } from './options.ts';
import { generatePeerNetworkPolicy } from './peer-network-policy.ts';
import { listSidecarFieldChanges, planInjection } from './plan.ts';
import { isPodTemplateChange } from './policy-patches.ts';
import { adviseOnPolicyRestarts, type EditedSet } from './restarts.ts';
import { planServicePublication } from './services.ts';
import type { FieldChange } from './sidecar-plan.ts';
import { type Addition, describeSidecar, listDroppedSettings } from './transform.ts';
import { hasKnownUpdateStrategy, listChangesForGatedRollingUpdate } from './update-strategy.ts';

interface GeneratedPolicy extends InjectResult {
  readonly target: EditedSet;
}

export function generateStatefulSetPolicies(
  { choices, options }: Addition,
  manifests: Manifests,
): InjectResult {
  const policies: GeneratedPolicy[] = [];
  const skipped: Message[] = [];
  for (const [set, choice] of choices) {
    if (choice.kind === 'add' && listQuorumProbeContainers(set).length === 0) {
      policies.push(generatePolicy(set, choice.profile, options, manifests));
      continue;
    }
    const reason =
      choice.kind === 'leave'
        ? choice.reason
        : 'the pod template already has the sidecar; remove it first with `quorum-probe inject --remove`';
    skipped.push(createNote(`${formatObjectName(set)} gets no policy, because ${reason}`));
  }
  if (policies.length === 0)
    throw new UsageError(`--policy: ${skipped.map(({ text }) => text).join('. ')}`);
  const targets = policies.map(({ target }) => target);
  assertDistinctPolicyNames(targets.map(({ input }) => input));
  const results = policies.flatMap((policy) => [
    policy,
    generatePeerNetworkPolicy(policy.target, targets, manifests),
  ]);
  return {
    text: results.map(({ text }) => text).join(''),
    messages: [
      ...skipped,
      ...results.flatMap(({ messages }) => messages),
      ...adviseOnPolicyRestarts(targets, manifests),
    ],
  };
}

function generatePolicy(
  set: StatefulSet,
  profile: string,
  options: AddSidecarOptions,
  manifests: Manifests,
): GeneratedPolicy {
  const injection = planInjection(set, profile, options, manifests);
  const { plan } = injection;
  const peerPort = planPeerQueriesInMesh(set, plan, manifests);
  const changes = [...listSidecarFieldChanges(set, plan), ...peerPort.changes];
  const target = {
    input: set,
    output: set,
    ensemble: plan,
    queriesPeers: plan.ask.includes('peers'),
    prometheusNamespace: options.prometheusNamespace,
    login: plan,
  };
  assertGateIsSafe(set, plan, manifests);
  if (plan.gate) assertGatePrerequisites(target, changes, manifests);
  const { name } = set.metadata;
  const namespace = set.metadata.namespace || null;
  const text = formatAdmissionPolicy(
    {
      kind: set.kind,
      name,
      namespace,
      podSelector: getPodSelector(set),
      conditions: [buildOwnerCondition(set)],
    },
    changes.filter(isPodTemplateChange),
    buildFitRules(plan, set.spec.template.spec),
  );
  const messages = listMessagesAbout(formatObjectName(set), [
    createNote(
      `the admission policy (Kubernetes 1.36 or newer) gives each new pod ${describeSidecar(set, injection)}. Generate and apply the policy again whenever the members, the ports or the login change`,
    ),
    namespace === null &&
      'the manifest has no namespace, so the policy applies to a StatefulSet with this name and these labels in every namespace. Add --namespace, or use the output of `kubectl get`',
    ...injection.unclear,
    ...listDroppedSettings(set, options, plan),
    peerPort.advice,
    ...listInjectionWarnings(omitUpdateSettings(set), plan, false, manifests),
  ]);
  return { text, messages, target };
}

/** Neither an owner nor a partition can keep the policy's sidecar from a pod, so they need no warning. */
function omitUpdateSettings(set: StatefulSet): StatefulSet {
  const { updateStrategy } = set.spec;
  const rollingUpdate = { ...updateStrategy?.rollingUpdate, partition: 0 };
  return {
    ...set,
    metadata: { ...set.metadata, ownerReferences: [] },
    spec: { ...set.spec, updateStrategy: { ...updateStrategy, rollingUpdate } },
  };
}

/** Labels are not enough, because a chart's Jobs and other StatefulSets often have the same ones. */
function buildOwnerCondition(set: StatefulSet): MatchCondition {
  return {
    name: 'pod-of-this-statefulset',
    expression: `has(object.metadata.ownerReferences) && object.metadata.ownerReferences.exists(one, one.kind == "StatefulSet" && one.name == ${JSON.stringify(set.metadata.name)})`,
  };
}

/** Throws a UsageError that names each setting outside the pods that the gate needs and the input lacks. */
function assertGatePrerequisites(
  target: EditedSet,
  changes: readonly FieldChange[],
  manifests: Manifests,
): void {
  const set = target.input;
  const { serviceName } = set.spec;
  const needsOnDelete =
    !hasKnownUpdateStrategy(set) ||
    (hasParallelPodManagement(set) && !requiresManualPodReplacement(set));
  const fields = [
    ...changes.filter((change) => !isPodTemplateChange(change)),
    ...(needsOnDelete
      ? [{ path: ['spec', 'updateStrategy', 'type'], value: 'OnDelete' }]
      : listChangesForGatedRollingUpdate(set)),
  ];
  const { services } = planServicePublication([target], new Set(), manifests);
  const missing = [
    ...fields.map(({ path, value }) => `${path.join('.')}: ${value}`),
    ...[...services].map(
      (service) => `publishNotReadyAddresses: true in ${formatObjectName(service)}`,
    ),
  ];
  if (!serviceName) missing.push('spec.serviceName with the name of a headless Service');
  else if (findHeadlessService(set, manifests.services) === undefined)
    missing.push(
      `publishNotReadyAddresses: true in Service ${serviceName}, which is not in the input`,
    );
  if (missing.length === 0) return;
  throw new UsageError(
    `${formatObjectName(set)}: --gate: an admission policy changes only pods, and the gate also needs these settings: ${missing.join('; ')}. Set them in your chart or manifests first, or omit --gate`,
  );
}
