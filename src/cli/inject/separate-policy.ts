/**
 * Builds NetworkPolicies that open the sidecar's port beside the user's own policies. Every NetworkPolicy
 * isolates the pods that it selects, so one of ours would block the servers' ports if it remained alone.
 * It therefore names the policies that it supplements as its owners, and Kubernetes deletes it with the last of them.
 */
import { formatNamespaceFlag, quoteShellArgument } from '../../common/util/pure/shell.ts';
import { labelSelectorSchema } from '../kubectl/label-selector.ts';
import {
  type Direction,
  NAMESPACE_NAME_LABEL,
  NETWORK_POLICY_RESOURCE,
  type NetworkPolicy,
  RULE_FIELDS,
} from '../kubectl/network-policies.ts';
import { SIDECAR_HTTP_PORT } from './sidecar.ts';
import type { Json } from './sidecar-plan.ts';

const TYPE = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy' };

/** A rule that the sidecars need, and the policies that isolate their pods without it. */
export interface MissingRule {
  readonly source: 'members' | 'prometheus';
  readonly direction: Direction;
  readonly rule: Json;
  readonly isolating: readonly NetworkPolicy[];
}

export interface RuleGroup {
  readonly name: string;
  readonly rules: readonly MissingRule[];
  readonly owners: readonly NetworkPolicy[];
}

interface SeparatePolicy {
  readonly name: string;
  readonly namespace: string | null | undefined;
  readonly podSelector: unknown;
  readonly rules: readonly Pick<MissingRule, 'direction' | 'rule'>[];
}

/** The API server would add the protocol, and `--remove` would then no longer recognize the rule. */
export function buildRule(direction: Direction, peers: readonly Json[], port: number): Json {
  return {
    [direction === 'Ingress' ? 'from' : 'to']: [...peers],
    ports: [{ port, protocol: 'TCP' }],
  };
}

export function buildScrapeRule(namespace: string): Json {
  return buildRule(
    'Ingress',
    [{ namespaceSelector: { matchLabels: { [NAMESPACE_NAME_LABEL]: namespace } } }],
    SIDECAR_HTTP_PORT,
  );
}

/** An owner must isolate every direction of its dependent, so directions without a common owner get a policy each. */
export function groupRulesByOwners(name: string, rules: readonly MissingRule[]): RuleGroup[] {
  const describe = (suffix: string, group: readonly MissingRule[]) => ({
    name: name + suffix,
    rules: group,
    owners: (group[0]?.isolating ?? []).filter((policy) =>
      group.every(({ isolating }) => isolating.includes(policy)),
    ),
  });
  if (rules.length === 0) return [];
  const whole = describe('', rules);
  if (whole.owners.length > 0) return [whole];
  return [
    describe(
      '',
      rules.filter(({ direction }) => direction === 'Ingress'),
    ),
    describe(
      '-egress',
      rules.filter(({ direction }) => direction === 'Egress'),
    ),
  ];
}

/** Returns the name from which `groupRulesByOwners` has derived that of a policy. */
export function getBaseName({ metadata }: NetworkPolicy): string {
  return metadata.name.replace(/-egress$/, '');
}

/**
 * Narrows a StatefulSet's selector to the pods that the first owner isolates already. The running pods may
 * lack a label of the new template. Both selectors match that template, so their labels cannot conflict.
 */
export function selectIsolatedPods(setSelector: unknown, owners: RuleGroup['owners']): object {
  const selectors = [setSelector, owners[0]?.spec.podSelector].map(
    (value) => labelSelectorSchema.safeParse(value).data,
  );
  const matchExpressions = selectors.flatMap((selector) => selector?.matchExpressions ?? []);
  return {
    matchLabels: Object.fromEntries(
      selectors.flatMap((selector) => Object.entries(selector?.matchLabels ?? {})),
    ),
    ...(matchExpressions.length > 0 && { matchExpressions }),
  };
}

export function buildSeparatePolicy(
  { name, namespace, podSelector, rules }: SeparatePolicy,
  owners: readonly { readonly name: string; readonly uid: string }[],
): object {
  const policyTypes = [...new Set(rules.map(({ direction }) => direction))];
  return {
    ...TYPE,
    metadata: {
      name,
      namespace: namespace || undefined,
      ...(owners.length > 0 && { ownerReferences: owners.map((owner) => ({ ...TYPE, ...owner })) }),
    },
    spec: {
      podSelector,
      policyTypes,
      ...Object.fromEntries(
        policyTypes.map((type) => [
          RULE_FIELDS[type],
          rules.filter(({ direction }) => direction === type).map(({ rule }) => rule),
        ]),
      ),
    },
  };
}

/** The command reads the owner's UID from the cluster, and creates nothing if the owner does not exist. */
export function formatCreationCommand(policy: SeparatePolicy, owner: string): string {
  const template = JSON.stringify(
    buildSeparatePolicy(policy, [{ name: owner, uid: '{{.metadata.uid}}' }]),
  );
  const namespaceFlag = formatNamespaceFlag(policy.namespace);
  return `kubectl get ${NETWORK_POLICY_RESOURCE} ${quoteShellArgument(owner)}${namespaceFlag} -o go-template=${quoteShellArgument(template)} | kubectl apply -f -`;
}
