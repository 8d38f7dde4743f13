import { compareNames, getFirstDnsLabel } from '../../../common/model/member-names.ts';
import type { Profile } from '../../../common/model/profile.ts';
import type { ServerMember } from '../../../common/model/server-status.ts';
import { groupVoterWeights, type VoteWeights } from '../../../common/model/vote-weights.ts';
import { findMostFrequent } from '../../../common/util/pure/collections.ts';
import type { CollectedPod } from './collection.ts';

/** One member's view of the membership, with host names translated to pod names. */
export interface MemberList {
  /**
   * Where the member list comes from: the pod's running server, its configuration, or its
   * quorum-probe sidecar. An `assumed` list is inferred from the other pods.
   */
  readonly source: 'server' | 'configuration' | 'probe' | 'assumed';
  /** The pod names of the voting members in this StatefulSet, including pods that do not exist. */
  readonly voters: readonly string[];
  readonly observers: readonly string[];
  /** The number of further voters that match no pod, such as members in another cluster. */
  readonly externalVoters: number;
  readonly externalObservers: number;
  /** Null if every voter has one vote. Voters that match no pod keep their share of a group's weight. */
  readonly weights: VoteWeights | null;
}

interface MemberLists {
  /**
   * The member list from which the quorum size is calculated. This is the leader's list, or the
   * most common list if there is no single leader.
   */
  readonly reference: MemberList;
  readonly byPod: ReadonlyMap<string, MemberList>;
}

/**
 * Determines which members each pod believes to be in the ensemble. Returns null if no server,
 * configuration or quorum-probe sidecar provides a member list. `trustsSidecarList` selects the pods whose
 * sidecar's list may stand in for all other sources, even if it names pods that do not exist.
 */
export function resolveMemberLists(
  pods: readonly CollectedPod[],
  { quorum }: Profile,
  trustsSidecarList: (pod: CollectedPod) => boolean = () => false,
): MemberLists | null {
  const fromServers = pods.flatMap((pod) => {
    const entries = pod.server?.status.members;
    return entries ? [{ pod, list: translateHostsToPodNames('server', entries, pod, pods) }] : [];
  });
  const byPod = new Map(fromServers.map(({ pod, list }) => [pod.facts.name, list]));
  // Infer the member list of each server that did not report one. This is needed only in
  // leader-follower (`hub`) systems, where each server counts votes against its own list. In other
  // systems, the configuration shows only the initial members.
  for (const pod of quorum.kind === 'hub' ? pods : []) {
    const { name } = pod.facts;
    if (byPod.has(name)) continue;
    // Prefer the member list of another running pod with the same StatefulSet revision. The
    // ConfigMap is less reliable, because it may have changed since this pod started.
    const sibling = fromServers.find(
      ({ pod: other, list }) => other.revision === pod.revision && includesMember(list, name),
    );
    const list = sibling
      ? { ...sibling.list, source: 'assumed' as const }
      : readConfiguredList(pod, pods);
    if (list !== null) byPod.set(name, list);
  }
  for (const pod of byPod.size === 0 ? pods.filter(trustsSidecarList) : []) {
    const list = readSidecarList(pod, pods);
    if (list !== null && list.voters.length > pods.length) byPod.set(pod.facts.name, list);
  }
  const leaders = fromServers.filter(({ pod }) => pod.server?.status.role === 'leader');
  const preferred = (leaders.length === 1 ? leaders : fromServers).map(({ list }) => list);
  const candidates = preferred.length > 0 ? preferred : [...byPod.values()];
  const [mostCommon] = findMostFrequent(candidates.map(formatVoters));
  const reference = candidates.find((list) => formatVoters(list) === mostCommon);
  return reference === undefined ? null : { reference, byPod };
}

export function includesMember({ voters, observers }: MemberList, name: string): boolean {
  return voters.includes(name) || observers.includes(name);
}

export function formatVoters({ voters, externalVoters }: MemberList): string {
  return [...voters, ...(externalVoters === 0 ? [] : [`${externalVoters} elsewhere`])].join(', ');
}

function readConfiguredList(pod: CollectedPod, pods: readonly CollectedPod[]): MemberList | null {
  const { configuredMembers } = pod;
  if (configuredMembers !== null) {
    const list = translateHostsToPodNames('configuration', configuredMembers, pod, pods);
    // A list that omits this pod, or has unknown hosts in the place of other pods, is probably a template
    // that a startup script completes. If it names every pod, its unknown hosts run elsewhere.
    const required = list.externalVoters === 0 ? [pod] : pods;
    if (required.every((one) => includesMember(list, one.facts.name))) return list;
  }
  const list = readSidecarList(pod, pods);
  // After a scale-down, a quorum-probe sidecar can still be configured with members that the
  // servers have removed. Its list is therefore used only if all listed pods exist.
  const allExist = list?.voters.every((name) => pods.some((other) => other.facts.name === name));
  return allExist ? list : null;
}

function readSidecarList(pod: CollectedPod, pods: readonly CollectedPod[]): MemberList | null {
  const { report, facts } = pod;
  if (report === null || report.quorum.size !== report.peers.entries.length + 1) return null;
  const peers = report.peers.entries.map(({ name }) => name);
  // The pod's own name gets the domain of a peer, by which the names of missing pods are recognized.
  const ownHosts = [
    facts.name,
    ...peers.slice(0, 1).map((host) => host.replace(/^[^.]+/, facts.name)),
  ];
  const list = translateHostsToPodNames(
    'probe',
    [ownHosts, ...peers.map((host) => [host])].map((hosts) => ({
      hosts,
      voter: true,
      self: false,
    })),
    pod,
    pods,
  );
  return list.externalVoters === 0 ? list : null;
}

function translateHostsToPodNames(
  source: MemberList['source'],
  entries: readonly ServerMember[],
  owner: CollectedPod,
  pods: readonly CollectedPod[],
): MemberList {
  const names = matchEntriesToPods(entries, owner, pods);
  const listNames = (voter: boolean) =>
    entries
      .flatMap((entry) => (entry.voter === voter ? (names.get(entry) ?? []) : []))
      .sort(compareNames);
  return {
    source,
    voters: listNames(true),
    observers: listNames(false),
    externalVoters: entries.filter((entry) => entry.voter && !names.has(entry)).length,
    externalObservers: entries.filter((entry) => !entry.voter && !names.has(entry)).length,
    weights: groupVoterWeights(
      entries.flatMap((entry, index) =>
        entry.weight ? [{ name: names.get(entry) ?? `unnamed-${index}`, ...entry.weight }] : [],
      ),
    ),
  };
}

function matchEntriesToPods(
  entries: readonly ServerMember[],
  owner: CollectedPod,
  pods: readonly CollectedPod[],
): Map<ServerMember, string> {
  const names = new Map<ServerMember, string>();
  const unlisted = new Set(pods.map(({ facts }) => facts.name));
  const assign = (entry: ServerMember | undefined, name: string | undefined): void => {
    if (entry && name && !names.has(entry) && unlisted.delete(name)) names.set(entry, name);
  };
  assign(
    entries.find(({ self }) => self),
    owner.facts.name,
  );
  for (const { facts } of pods) {
    const isOwnHost = (host: string) =>
      facts.addresses.includes(host) || getFirstDnsLabel(host) === facts.name;
    assign(
      entries.find(({ hosts }) => hosts.some(isOwnHost)),
      facts.name,
    );
  }
  // An entry without a host belongs to the pod that reported the member list, because a server may
  // list itself under a wildcard address such as 0.0.0.0.
  assign(
    entries.find(({ hosts }) => hosts.length === 0),
    owner.facts.name,
  );
  // The remaining entries may be aliases for the remaining pods, such as per-pod Service names.
  // Pair the entries with the pods if their numbers are equal.
  const unmatched = entries.filter((entry) => !names.has(entry));
  const aliases = [unmatched, unmatched.filter(({ voter }) => voter)].find(
    ({ length }) => length === unlisted.size,
  );
  for (const [index, name] of [...unlisted].entries()) assign(aliases?.[index], name);
  // Recognize missing pods by their host names. For example, if `db-0.db` is an existing pod, the
  // unmatched host `db-3.db` is a missing pod of the same StatefulSet.
  const patterns = new Set([...names.keys()].flatMap(({ hosts }) => hosts.flatMap(listPatterns)));
  for (const entry of unmatched.filter((other) => !names.has(other))) {
    const label = getFirstDnsLabel(
      entry.hosts.find((host) => patterns.has(removeOrdinal(host))) ?? '',
    );
    const isNew = !pods.some(({ facts }) => facts.name === label);
    if (isNew && removeOrdinal(label) === removeOrdinal(owner.facts.name)) names.set(entry, label);
  }
  return names;
}

function removeOrdinal(host: string): string {
  return host.replace(/^([^.]+)-\d+(?=\.|$)/, '$1-');
}

/**
 * Lists the host name without its ordinal, and each shorter form of it down to `POD.SERVICE`. Inside the
 * namespace, `db-3.db` and `db-3.db.NAMESPACE` resolve to the same pod, and a member list can mix both forms.
 */
function listPatterns(host: string): string[] {
  const labels = removeOrdinal(host).split('.');
  return labels.map((_, index) => labels.slice(0, Math.max(2, index + 1)).join('.'));
}
