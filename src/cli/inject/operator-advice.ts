/** The messages that accompany the admission policy for an operator's resource. */

import { formatRestartCommand } from '../../common/problems/policy-command.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../common/util/pure/shell.ts';
import type { OperatorKind } from '../../systems/cli.ts';
import type { CustomResource } from '../../systems/shared/operators.ts';
import { CONTAINER_NAME } from '../kubectl/pods.ts';
import { listSidecarPrerequisiteWarnings } from './advice.ts';
import { type Advice, createNote } from './messages.ts';
import { buildRule, buildScrapeRule, formatCreationCommand } from './separate-policy.ts';
import { SIDECAR_HTTP_PORT, SIDECAR_USER_ID } from './sidecar.ts';
import type { SidecarPlan } from './sidecar-plan.ts';

export function adviseOnOperatorPolicy(
  resource: CustomResource,
  operator: OperatorKind,
  plan: SidecarPlan,
  prometheusNamespace: string | undefined,
): readonly Advice[] {
  const effect = operator.hidesUnreadyPods
    ? ', and therefore its member out of DNS and out of the quorum'
    : '';
  return [
    createNote(
      `after you apply this admission policy, it adds the quorum-probe sidecar (profile ${operator.profile}) to each new pod that the ${operator.operator} operator creates for a voting member. The policy requires Kubernetes 1.36 or newer`,
    ),
    `a sidecar that cannot start keeps its pod unready${effect}. A ResourceQuota may also reject the larger pod. Check that the sidecar image can be pulled before you apply the policy`,
    !plan.ask.includes('peers') &&
      'the sidecars will count the members that the resource lists, although the servers can keep more voters after a scale-down. Add --ask server,peers,envoy',
    plan.gate &&
      'with --gate, a pod is not ready while its member has no quorum. The policy only changes pods, so it cannot set minReadySeconds or control the order of restarts',
    plan.gate && (operator.gateWarning ?? null),
    plan.uid === SIDECAR_USER_ID &&
      `the sidecar runs as uid ${SIDECAR_USER_ID}. On OpenShift, which rejects a fixed uid, add --run-as-user=none`,
    adviseOnNetworkPolicy(resource, operator, prometheusNamespace),
    ...listSidecarPrerequisiteWarnings(plan),
    adviseOnRestart(resource, operator),
  ];
}

function adviseOnNetworkPolicy(
  { name, namespace }: CustomResource,
  operator: OperatorKind,
  prometheusNamespace: string | undefined,
): Advice {
  if (operator.networkPolicy === undefined) return null;
  const podSelector = { matchLabels: operator.labels(name) };
  const rules = [
    buildRule('Ingress', [{ podSelector }], SIDECAR_HTTP_PORT),
    ...(prometheusNamespace === undefined ? [] : [buildScrapeRule(prometheusNamespace)]),
  ].map((rule) => ({ direction: 'Ingress' as const, rule }));
  const scrapes =
    prometheusNamespace === undefined ? ' Prometheus also needs --prometheus-namespace.' : '';
  return {
    level: 'warning',
    text: `by default the ${operator.operator} operator creates a NetworkPolicy that blocks port ${SIDECAR_HTTP_PORT}.${scrapes} To open the port with a separate policy that Kubernetes deletes together with the operator's, run`,
    command: formatCreationCommand(
      { name: `${name}-${CONTAINER_NAME}`, namespace, podSelector, rules },
      operator.networkPolicy(name),
    ),
  };
}

function adviseOnRestart(
  { kind, name, namespace }: CustomResource,
  operator: OperatorKind,
): Advice {
  const reason = 'running pods do not change when you apply or delete the policy';
  const namespaceFlag = formatNamespaceFlag(namespace);
  const step = { level: 'note', isNextStep: true } as const;
  if (operator.statefulSet !== undefined) {
    return {
      ...step,
      text: `${reason}. To replace them, run`,
      command: formatRestartCommand(operator.statefulSet(name), namespace),
    };
  }
  const selector = Object.entries(operator.labels(name))
    .map((pair) => pair.join('='))
    .join();
  return {
    ...step,
    text: `${reason}. Let the operator restart the pods of the ${kind}, and do not delete them yourself. If one StatefulSet has all voters, first run \`quorum-probe rollout statefulset/NAME${namespaceFlag} --may-stop POD\`. Otherwise check that every voter is in the quorum with`,
    command: `quorum-probe diagnose -l ${quoteShellArgument(selector)}${namespaceFlag}`,
  };
}
