/** Opens the path between the sidecars with a separate NetworkPolicy, which leaves the user's objects unchanged. */

import { quoteShellArgument } from '../../model/shell.ts';
import { labelSelectorSchema } from '../kubernetes/label-selector.ts';
import { DIRECTIONS, parseNetworkPolicies, RULE_FIELDS } from '../kubernetes/network-policies.ts';
import { CONTAINER_NAME } from '../kubernetes/pods.ts';
import { formatDocument } from './admission-policy.ts';
import type { Manifests } from './declared-config.ts';
import { formatObjectName, getPodSelector, isSameNamespace } from './manifest.ts';
import { type InjectResult, listMessagesAbout } from './messages.ts';
import {
  choosePeerPolicyPort,
  describePeerPath,
  findPoliciesBlockingPeers,
  formatNames,
  warnAboutBlockedMonitoring,
} from './network-policy.ts';
import { buildPeerRule } from './peer-rules.ts';
import { listPeerSets } from './peer-sets.ts';
import type { EditedSet } from './restarts.ts';
import { formatNamespaceFlag } from './update-strategy.ts';

const NAME_SUFFIX = `-${CONTAINER_NAME}-peers`;

/**
 * Generates the NetworkPolicy if the pods need one. Every NetworkPolicy isolates the pods that it
 * selects, so this one covers only the pods and the directions that are already isolated.
 */
export function generatePeerNetworkPolicy(
  one: EditedSet,
  edited: readonly EditedSet[],
  manifests: Manifests,
): InjectResult {
  const set = one.input;
  const name = set.metadata.name + NAME_SUFFIX;
  const all = parseNetworkPolicies(manifests.objects);
  // Earlier output is ignored, so that the same command prints it again for an update or a removal.
  const policies = all.filter(({ metadata }) => !metadata.name.endsWith(NAME_SUFFIX));
  const port = choosePeerPolicyPort(set, manifests.objects);
  const peers = one.queriesPeers && policies.length > 0 ? listPeerSets(one, edited, manifests) : [];
  const blocked = DIRECTIONS.flatMap((direction) => {
    const [policy] = findPoliciesBlockingPeers(set, peers, direction, policies, port);
    return policy === undefined ? [] : [{ direction, policy }];
  });
  const monitoring = warnAboutBlockedMonitoring(set, policies, port);
  if (blocked.length === 0) {
    const leftover = listMessagesAbout(formatObjectName(set), [
      all.some((policy) => policy.metadata.name === name && isSameNamespace(policy, set)) && {
        level: 'warning',
        text: `the output no longer contains NetworkPolicy ${name}, which blocks the servers' traffic unless another NetworkPolicy allows it. To delete it, run`,
        command: `kubectl delete networkpolicy ${quoteShellArgument(name)}${formatNamespaceFlag(set)}`,
      },
    ]);
    return { text: '', messages: [...leftover, ...monitoring] };
  }
  const isolating = [...new Set(blocked.map(({ policy }) => policy))];
  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name, namespace: set.metadata.namespace || undefined },
    spec: {
      podSelector: intersectSelectors([
        getPodSelector(set),
        ...isolating.map(({ spec }) => spec.podSelector),
      ]),
      policyTypes: blocked.map(({ direction }) => direction),
      ...Object.fromEntries(
        blocked.map(({ direction }) => [
          RULE_FIELDS[direction],
          [buildPeerRule(peers, direction, port)],
        ]),
      ),
    },
  };
  const warning = `NetworkPolicy ${name} opens ${describePeerPath(port)}. Delete it before you remove NetworkPolicy ${formatNames(isolating)}, because on its own it would block the servers' traffic`;
  return {
    text: formatDocument(policy, [`${warning}.`]),
    messages: [...listMessagesAbout(formatObjectName(set), [warning]), ...monitoring],
  };
}

/** The selectors all match the same pod template, so their labels cannot conflict. */
function intersectSelectors(values: readonly unknown[]): object {
  const selectors = values.map((value) => labelSelectorSchema.safeParse(value).data);
  const matchExpressions = selectors.flatMap((selector) => selector?.matchExpressions ?? []);
  return {
    matchLabels: Object.fromEntries(
      selectors.flatMap((selector) => Object.entries(selector?.matchLabels ?? {})),
    ),
    ...(matchExpressions.length > 0 && { matchExpressions }),
  };
}
