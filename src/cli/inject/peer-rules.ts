/**
 * Opens the sidecar's port for the members and Prometheus in the NetworkPolicies of the input. The rules go into an
 * existing policy, so the tool that deploys the manifests also removes them without pruning.
 */

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { AMBIENT_TUNNEL_PORT } from '../../common/problems/mesh-advice.ts';
import { memoizeByObject } from '../../common/util/pure/collections.ts';
import { tryParseJson } from '../../common/util/pure/json-fields.ts';
import { matchesLabelSelector } from '../kubectl/label-selector.ts';
import {
  type NetworkPolicy,
  parseNetworkPolicies,
  RULE_FIELDS,
} from '../kubectl/network-policies.ts';
import { applyObjectChanges } from './apply-changes.ts';
import { type ManifestDocument, parseEditedDocument } from './documents.ts';
import type { Manifests } from './grouped-manifests.ts';
import { formatObjectName, isSameNamespace, type StatefulSet } from './manifest.ts';
import { isScrapedThroughProxy } from './mesh.ts';
import { createNote, type Message } from './messages.ts';
import {
  choosePeerPolicyPort,
  describeRules,
  isChartPolicy,
  listMissingRules,
  type SidecarTraffic,
  selectsPodsOf,
  warnAboutBlockedMonitoring,
  warnAboutChartPolicy,
  warnAboutMissingRules,
} from './network-policy.ts';
import { listPeerSets } from './peer-sets.ts';
import type { EditedSet } from './restarts.ts';
import type { MissingRule } from './separate-policy.ts';
import { revertAddedEntries } from './undo-changes.ts';
import { readUndoRecord } from './undo-record.ts';
import type { YamlPath } from './yaml/source.ts';

/** A document of the input, and its text after the edits so far. */
interface Draft {
  readonly document: ManifestDocument;
  readonly text: string;
}

interface PolicyInDocument {
  readonly path: YamlPath;
  readonly policy: NetworkPolicy;
}

const listSchema = z.object({ kind: z.string().endsWith('List'), items: z.array(z.unknown()) });

function locatePolicies({ document, text }: Draft): PolicyInDocument[] {
  if (parseNetworkPolicies(document.objects).length === 0) return [];
  const search = (value: unknown, path: YamlPath): PolicyInDocument[] =>
    listSchema
      .safeParse(value)
      .data?.items.flatMap((item, index) => search(item, [...path, 'items', index])) ??
    parseNetworkPolicies([value]).map((policy) => ({ path, policy }));
  return search(parseEditedDocument(text, document.sets), []);
}

/**
 * Returns the document's text without the rules that `inject` added for `targets`. A rule stays if
 * the user has edited it, or if the sidecars of another StatefulSet still use it.
 */
export function removePeerRules(
  document: ManifestDocument,
  targets: readonly StatefulSet[],
  { sets }: Manifests,
): string {
  const additions = locatePolicies({ document, text: document.text }).flatMap(
    ({ path, policy }) => {
      const record = readUndoRecord(policy);
      if (record === null) return [];
      const set = targets.find((target) => selectsPodsOf(policy, target));
      if (set === undefined) return [];
      const others = sets.filter(
        (other) => selectsPodsOf(policy, other) && !targets.includes(other),
      );
      if (others.some((other) => readUndoRecord(other) !== null)) return [];
      const found = Object.entries(record.rules ?? {}).flatMap(([key, json]) => {
        const field = key === RULE_FIELDS.Egress ? key : RULE_FIELDS.Ingress;
        const added = tryParseJson(json);
        const index = (policy.spec[field] ?? []).findLastIndex((rule) =>
          isDeepStrictEqual(rule, added),
        );
        return index === -1 ? [] : [{ field, index }];
      });
      // A removal shifts the later rules, so those go first.
      const entries = found
        .sort((a, b) => b.index - a.index)
        .map(({ field, index }) => ['spec', field, index]);
      return [{ path, set, record, entries }];
    },
  );
  return revertAddedEntries(document.text, additions);
}

/** Adds the rules that the sidecars of `edited` need, and warns about what stays blocked. */
export function addPeerRules(
  drafts: readonly Draft[],
  edited: readonly EditedSet[],
  manifests: Manifests,
): { readonly drafts: readonly Draft[]; readonly messages: readonly Message[] } {
  const located = drafts.map((draft) => ({ ...draft, policies: locatePolicies(draft) }));
  const before = located.flatMap(({ policies }) => policies.map(({ policy }) => policy));
  if (before.length === 0) return { drafts, messages: [] };
  const additions = planPeerRules(before, edited, manifests);
  const results = located.map(({ document, text, policies }) => {
    const targets = policies.flatMap(({ path, policy }) => {
      const addition = additions.get(policy);
      if (addition === undefined) return [];
      // No rule has a name, so a path that ends with a name appends to the list.
      const changes = [...addition.rules.values()].map(({ direction, source, rule }) => ({
        path: ['spec', RULE_FIELDS[direction], source],
        value: rule,
      }));
      const rules = Object.fromEntries(
        [...addition.rules].map(([key, { rule }]) => [key, JSON.stringify(rule)]),
      );
      return [{ path, set: addition.traffic.set, changes, annotation: { rules } }];
    });
    return { document, text: targets.length === 0 ? text : applyObjectChanges(text, targets) };
  });
  const after = results.flatMap(locatePolicies).map(({ policy }) => policy);
  const notes = [...additions].map(([policy, { rules, traffic }]) =>
    createNote(
      `${formatObjectName(policy)}: opened ${describeRules([...rules.values()], traffic)}`,
    ),
  );
  const warnings = edited.flatMap((one) => {
    const { output: set, queriesPeers, prometheusNamespace } = one;
    const port = choosePeerPolicyPort(set, manifests.objects);
    // In ambient mode, the servers need the same port as the sidecars.
    const peers =
      queriesPeers || port === AMBIENT_TUNNEL_PORT ? listPeerSets(one, edited, manifests) : [];
    const traffic = { set, peers, port, prometheusNamespace };
    return [
      ...warnAboutChartPolicy(set, after),
      ...warnAboutMissingRules(
        traffic,
        queriesPeers,
        after.filter((policy) => !isChartPolicy(policy)),
      ),
      ...warnAboutBlockedMonitoring(traffic, after, isScrapedThroughProxy(set, manifests)),
    ];
  });
  return { drafts: results, messages: [...notes, ...warnings] };
}

/** Returns the rules to add to each policy, by their key in the undo record. */
function planPeerRules(
  all: readonly NetworkPolicy[],
  edited: readonly EditedSet[],
  manifests: Manifests,
) {
  const policies = all.filter((policy) => !isChartPolicy(policy));
  const additions = new Map<
    NetworkPolicy,
    { traffic: SidecarTraffic; rules: Map<string, MissingRule> }
  >();
  for (const one of edited) {
    const { input: set, queriesPeers, prometheusNamespace } = one;
    const members = listPeerSets(one, edited, manifests);
    const port = choosePeerPolicyPort(set, manifests.objects);
    const traffic = { set, peers: queriesPeers ? members : [], port, prometheusNamespace };
    for (const missing of listMissingRules(traffic, policies)) {
      const policy = missing.isolating.find(
        (blocking) =>
          readUndoRecord(blocking) === null && selectsOnly(blocking, members, manifests),
      );
      if (policy === undefined) continue;
      const key = missing.source === 'members' ? RULE_FIELDS[missing.direction] : missing.source;
      additions.set(policy, {
        traffic,
        rules: new Map(additions.get(policy)?.rules).set(key, missing),
      });
    }
  }
  return additions;
}

/**
 * A workload that labels its pods in `spec.template`. `parseWorkloads` is too wide here, because it also
 * returns the members' own Pods and a chart's test pods and CronJobs, which often share the members' labels.
 */
const labelledTemplateSchema = z.object({
  kind: z.string(),
  metadata: z.object({ name: z.string(), namespace: z.string().nullish() }),
  spec: z.object({
    template: z.object({ metadata: z.object({ labels: z.record(z.string(), z.unknown()) }) }),
  }),
});

const listLabelledWorkloads = memoizeByObject((objects: readonly unknown[]) =>
  objects.flatMap((object) => labelledTemplateSchema.safeParse(object).data ?? []),
);

/**
 * Returns true if the policy requires a label, and selects no workload of the input except the
 * members. A rule in a wider policy, such as a default deny, would open the port for other pods too.
 */
function selectsOnly(
  policy: NetworkPolicy,
  members: readonly StatefulSet[],
  { objects }: Manifests,
): boolean {
  const { podSelector } = policy.spec;
  if (matchesLabelSelector(podSelector, {})) return false;
  return listLabelledWorkloads(objects)
    .filter((workload) => isSameNamespace(workload, policy))
    .filter(({ spec }) => matchesLabelSelector(podSelector, spec.template.metadata.labels))
    .every(({ kind, metadata }) =>
      members.some((set) => set.kind === kind && set.metadata.name === metadata.name),
    );
}
