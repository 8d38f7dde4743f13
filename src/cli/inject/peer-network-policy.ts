/** Opens the sidecar's port with a separate NetworkPolicy, which leaves the user's objects unchanged. */

import { formatNamespaceFlag, quoteShellArgument } from '../../common/util/pure/shell.ts';
import { CONTAINER_NAME } from '../kubectl/pods.ts';
import { formatDocument } from './admission-policy.ts';
import type { Manifests } from './grouped-manifests.ts';
import { formatObjectName, getPodSelector, isSameNamespace } from './manifest.ts';
import { isScrapedThroughProxy } from './mesh.ts';
import { createNote, type InjectResult, listMessagesAbout, type Message } from './messages.ts';
import {
  choosePeerPolicyPort,
  describeRules,
  formatNames,
  isChartPolicy,
  listMissingRules,
  type SidecarTraffic,
  warnAboutBlockedMonitoring,
  warnAboutChartPolicy,
} from './network-policy.ts';
import { listPeerSets } from './peer-sets.ts';
import type { EditedSet } from './restarts.ts';
import {
  buildSeparatePolicy,
  getBaseName,
  groupRulesByOwners,
  type RuleGroup,
  selectIsolatedPods,
} from './separate-policy.ts';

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
  const all = manifests.networkPolicies;
  // Earlier output is ignored, so that the same command prints it again for an update or a removal.
  const others = all.filter((policy) => !getBaseName(policy).endsWith(NAME_SUFFIX));
  const policies = others.filter((policy) => !isChartPolicy(policy));
  const traffic = {
    set,
    peers: one.queriesPeers && policies.length > 0 ? listPeerSets(one, edited, manifests) : [],
    port: choosePeerPolicyPort(set, manifests.objects),
    prometheusNamespace: one.prometheusNamespace,
  };
  const groups = groupRulesByOwners(name, listMissingRules(traffic, policies));
  const results = groups.map((group) => formatPolicy(group, traffic));
  const leftovers = all
    .filter((policy) => getBaseName(policy) === name && isSameNamespace(policy, set))
    .filter(({ metadata }) => !groups.some((group) => group.name === metadata.name))
    .map(
      ({ metadata }): Message => ({
        level: 'warning',
        text: `the output no longer contains NetworkPolicy ${metadata.name}, which blocks the servers' traffic unless another NetworkPolicy allows it. To delete it, run`,
        command: `kubectl delete networkpolicy ${quoteShellArgument(metadata.name)}${formatNamespaceFlag(set.metadata.namespace)}`,
      }),
    );
  return {
    text: results.map(({ text }) => text).join(''),
    messages: [
      ...listMessagesAbout(formatObjectName(set), [
        ...results.flatMap(({ messages }) => messages),
        ...leftovers,
      ]),
      ...warnAboutChartPolicy(set, others),
      ...warnAboutBlockedMonitoring(traffic, others, isScrapedThroughProxy(set, manifests)),
    ],
  };
}

/** Only an object from a cluster has a UID, so the output for rendered manifests has no owner and works in any cluster. */
function formatPolicy({ name, rules, owners }: RuleGroup, traffic: SidecarTraffic): InjectResult {
  const { set } = traffic;
  const references = owners.flatMap(({ metadata }) =>
    metadata.uid ? { name: metadata.name, uid: metadata.uid } : [],
  );
  const podSelector = selectIsolatedPods(getPodSelector(set), owners);
  const policy = buildSeparatePolicy(
    { name, namespace: set.metadata.namespace, podSelector, rules },
    references,
  );
  const purpose = `NetworkPolicy ${name} opens ${describeRules(rules, traffic)}`;
  const message: Message =
    references.length > 0
      ? createNote(
          `${purpose}. Kubernetes deletes it together with NetworkPolicy ${formatNames(owners)}. That reference is valid only in this cluster, so follow "Commit a policy" in deploy/RECIPES.md for a repository`,
        )
      : {
          level: 'warning',
          text: `${purpose}. Delete it before you remove NetworkPolicy ${formatNames(owners)}, because on its own it would block the servers' traffic`,
        };
  return { text: formatDocument(policy, [`${message.text}.`]), messages: [message] };
}
