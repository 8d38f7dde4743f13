/**
 * Opens the path between the sidecars in the NetworkPolicies of the input. The rules go into an
 * existing policy, so the tool that deploys the manifests also removes them without pruning.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { matchesLabelSelector } from '../kubernetes/label-selector.ts';
import {
  DIRECTIONS,
  type Direction,
  type NetworkPolicy,
  parseNetworkPolicies,
  RULE_FIELDS,
} from '../kubernetes/network-policies.ts';
import { tryParseJson } from '../kubernetes/objects.ts';
import { CONTAINER_NAME } from '../kubernetes/pods.ts';
import { applyObjectChanges } from './apply-changes.ts';
import type { Manifests } from './declared-config.ts';
import { type ManifestDocument, parseEditedDocument } from './documents.ts';
import { formatObjectName, getPodSelector, isSameNamespace, type StatefulSet } from './manifest.ts';
import { createNote, type Message } from './messages.ts';
import {
  choosePeerPolicyPort,
  describePeerPath,
  findPoliciesBlockingPeers,
  selectsPodsOf,
  warnAboutBlockedMonitoring,
  warnAboutBlockedPeers,
} from './network-policy.ts';
import { listPeerSets } from './peer-sets.ts';
import type { EditedSet } from './restarts.ts';
import type { Json } from './sidecar.ts';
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
      const set = targets.find((target) => selectsPodsOf(policy, target));
      if (record === null || set === undefined) return [];
      const others = sets.filter(
        (other) => !targets.includes(other) && selectsPodsOf(policy, other),
      );
      if (others.some((other) => readUndoRecord(other) !== null)) return [];
      const entries = Object.values(RULE_FIELDS).flatMap((field) => {
        const added = tryParseJson(record.rules?.[field] ?? '');
        const index = (policy.spec[field] ?? []).findLastIndex((rule) =>
          isDeepStrictEqual(rule, added),
        );
        return index === -1 ? [] : [['spec', field, index]];
      });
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
      const entries = Object.entries(addition.rules);
      // No rule has a name, so a path that ends with a name appends to the list.
      const changes = entries.map(([field, value]) => ({
        path: ['spec', field, CONTAINER_NAME],
        value,
      }));
      const rules = Object.fromEntries(
        entries.map(([field, rule]) => [field, JSON.stringify(rule)]),
      );
      return [{ path, set: addition.set, changes, annotation: { rules } }];
    });
    return { document, text: targets.length === 0 ? text : applyObjectChanges(text, targets) };
  });
  const after = results.flatMap(locatePolicies).map(({ policy }) => policy);
  const notes = [...additions].map(([policy, { port }]) =>
    createNote(`${formatObjectName(policy)}: opened ${describePeerPath(port)}`),
  );
  const warnings = edited.flatMap((one) => {
    const { output, queriesPeers } = one;
    const port = choosePeerPolicyPort(output, manifests.objects);
    const peers = listPeerSets(one, edited, manifests);
    return [
      ...warnAboutBlockedPeers(output, peers, queriesPeers, after, port),
      ...warnAboutBlockedMonitoring(output, after, port),
    ];
  });
  return { drafts: results, messages: [...notes, ...warnings] };
}

function planPeerRules(
  policies: readonly NetworkPolicy[],
  edited: readonly EditedSet[],
  manifests: Manifests,
) {
  const additions = new Map<
    NetworkPolicy,
    { set: StatefulSet; port: number; rules: Record<string, Json> }
  >();
  for (const one of edited.filter(({ queriesPeers }) => queriesPeers)) {
    const members = listPeerSets(one, edited, manifests);
    const port = choosePeerPolicyPort(one.input, manifests.objects);
    for (const direction of DIRECTIONS) {
      const policy = findPoliciesBlockingPeers(one.input, members, direction, policies, port).find(
        (blocking) =>
          readUndoRecord(blocking) === null && selectsOnly(blocking, members, manifests),
      );
      if (policy === undefined) continue;
      const rules = {
        ...additions.get(policy)?.rules,
        [RULE_FIELDS[direction]]: buildPeerRule(members, direction, port),
      };
      additions.set(policy, { set: one.input, port, rules });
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
  return objects
    .flatMap((object) => labelledTemplateSchema.safeParse(object).data ?? [])
    .filter((workload) => isSameNamespace(workload, policy))
    .filter(({ spec }) => matchesLabelSelector(podSelector, spec.template.metadata.labels))
    .every(({ kind, metadata }) =>
      members.some((set) => set.kind === kind && set.metadata.name === metadata.name),
    );
}

export function buildPeerRule(
  members: readonly StatefulSet[],
  direction: Direction,
  port: number,
): Json {
  const peers = members.map((set) => ({ podSelector: z.json().parse(getPodSelector(set)) }));
  // The API server would add the protocol, and `--remove` would then no longer recognize the rule.
  const ports = [{ port, protocol: 'TCP' }];
  return { [direction === 'Ingress' ? 'from' : 'to']: peers, ports };
}
