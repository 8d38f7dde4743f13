import { getFirstDnsLabel } from '../../../common/model/member-names.ts';
import { type DnsAnswers, isAddress } from '../../../common/model/names.ts';
import type { Observation } from '../../../common/model/observation.ts';
import type { ServerMember, ServerStatus } from '../../../common/model/server-status.ts';
import type {
  ConfiguredEnsembleMember,
  Ensemble,
  EvaluationSettings,
  HostName,
} from '../../../common/model/settings.ts';
import { groupVoterWeights } from '../../../common/model/vote-weights.ts';
import { memoizeLast } from '../../../common/util/pure/collections.ts';
import { findLeaderMembers } from './leader-members.ts';
import {
  findMemberByAddress,
  getCustomQuorumDefinition,
  hasNeverResolved,
  listNamedPeers,
  type Member,
  resolveMembers,
} from './resolve-members.ts';

/**
 * The difference between the voters that the local server reports and those in the sidecar's
 * configuration. If only a cluster size is configured, there are no names to compare and both lists
 * are empty.
 */
export interface VoterListDifference {
  readonly onlyOnServer: readonly string[];
  readonly onlyConfigured: readonly string[];
}

/**
 * Replaces the sidecar's configured members with the member list that the local server reports, or
 * that its leader reports if no other server does.
 *
 * A member that is in both lists keeps its configured name. Returns `configured` unchanged if the
 * server reports no list, if its entries cannot be matched reliably to the configured members, or
 * if it lists only itself while another configured member leads a quorum.
 *
 * A server that `wasStandalone` in the previous scan stays so while it reports no role, for example
 * because it hangs.
 */
export function preferServerReportedMembers(
  configured: Ensemble,
  podName: string,
  observation: Pick<Observation, 'queryResults' | 'names' | 'podAddresses'>,
  wasStandalone = false,
): Ensemble {
  const status = observation.queryResults.server?.status;
  const leaderMembers = findLeaderMembers(observation.queryResults);
  const entries = leaderMembers ?? status?.members ?? null;
  const isStandalone = status?.role == null ? wasStandalone : status.role === 'standalone';
  if (configured.kind === 'unset' && entries === null)
    return isStandalone
      ? SINGLE_SERVER
      : (deriveUnlistedEnsemble(status, observation) ?? configured);
  if (isServerListedAlone(observation) && doesAnotherMemberLead(observation)) return configured;
  // Keep the configured members if they have a custom quorum definition that the server's member
  // list does not include, such as an external tiebreaker.
  const isWeighted = entries?.some(({ weight }) => weight !== undefined) === true;
  const definition = getCustomQuorumDefinition(configured);
  if (entries === null || definition?.kind === 'oracle' || (definition !== null && !isWeighted))
    return configured;
  return mergeMemberListsCached(
    configured,
    entries,
    podName,
    observation.names,
    observation.podAddresses,
    leaderMembers !== null,
  );
}

const SINGLE_SERVER: Ensemble = { kind: 'size', voters: 1, observers: 0 };

/**
 * Derives the voters from a server that has no lasting member list. It reports only a count, or the members that
 * vote at the moment, so a configured list outranks it. A server that knows no other member proves no size,
 * because it may have formed a cluster of its own.
 */
function deriveUnlistedEnsemble(
  status: ServerStatus | undefined,
  { podAddresses }: Pick<Observation, 'podAddresses'>,
): Ensemble | null {
  const { knownMembers = 0, activeVoters } = status ?? {};
  if (knownMembers <= 1) return null;
  if (activeVoters === undefined) return { kind: 'size', voters: knownMembers, observers: 0 };
  const [own] = podAddresses ?? [];
  if (own === undefined || activeVoters.length === 0) return null;
  const voters = activeVoters.map((address, index) => ({
    ...toHostName(address ?? `unnamed-${index}`),
    observer: false,
  }));
  const votes = podAddresses?.some((address) => activeVoters.includes(address));
  return {
    kind: 'members',
    members: votes ? voters : [...voters, { ...toHostName(own), observer: true }],
  };
}

/**
 * Returns true if the local server's member list has only one entry. A list that the server reported
 * during an earlier term as the leader does not count.
 */
export function isServerListedAlone({
  queryResults,
}: {
  readonly queryResults: Pick<Observation['queryResults'], 'server' | 'leaderMembers'>;
}): boolean {
  const status = queryResults.server?.status;
  const isOutdated =
    queryResults.leaderMembers !== undefined && status?.isMemberListLeaderOnly !== true;
  return status?.members?.length === 1 && !isOutdated;
}

/**
 * Returns true if another member leads a quorum of several voters. A server that lists only itself
 * has then left its ensemble, as opposed to being the last member after a scale-down.
 */
function doesAnotherMemberLead({ queryResults }: Pick<Observation, 'queryResults'>): boolean {
  return [...(queryResults.peers?.answer.answers.values() ?? [])].some((response) => {
    if (response.kind !== 'answered') return false;
    const { role, inQuorum, quorum } = response.report;
    return role === 'leader' && inQuorum === true && (quorum.size ?? 0) > 1;
  });
}

const mergeMemberListsCached = memoizeLast(mergeMemberLists);

function mergeMemberLists(
  configured: Ensemble,
  entries: NonNullable<ServerStatus['members']>,
  podName: string,
  names: DnsAnswers,
  knownPodAddresses: Observation['podAddresses'],
  isLeaderOnly: boolean,
): Ensemble {
  const podAddresses = knownPodAddresses ?? [];
  const known = configured.kind === 'members' ? configured.members : [];
  const resolved = resolveMembers(configured, names, podName, podAddresses);
  const self = known[resolved.findIndex((member) => member.self)];
  const findMember = createMemberFinder(known, resolved, names);
  const matches = entries.map(({ hosts }) => findMember(hosts));
  const listed = entries.map((entry, index): ConfiguredEnsembleMember => {
    const observer = !entry.voter;
    // An entry without a host may be the local server, because a server can list itself under a
    // wildcard address such as 0.0.0.0.
    const isSelf =
      entry.self ||
      (entry.hosts.length === 0 &&
        !entries.some((other) => other.self) &&
        (self === undefined || !matches.includes(self)));
    const match = (isSelf ? self : undefined) ?? matches[index];
    if (match !== undefined)
      return { ...addReportedAddresses(match, entry, resolved, names), observer };
    const [host = `unnamed-${index}`, ...also] = isSelf
      ? [...podAddresses, ...entry.hosts]
      : entry.hosts;
    return { ...toHostName(host), observer, also: also.map(toHostName) };
  });
  const listedNames = new Set(listed.map(({ name }) => name));
  const knownNames = new Set(known.map(({ name }) => name));
  const added = listed.filter(({ name }) => !knownNames.has(name));
  // A member that only the server lists may be a configured member under another name, such as that
  // of its Service. Keep the configured list if that is possible.
  // Without DNS, nothing can be matched, and the addresses that the server uses are all that is known.
  const isDnsMissing = lacksDns(resolved) && added.every(({ literal }) => literal);
  const mayBeAliases =
    !isDnsMissing &&
    added.length > 0 &&
    known.some(({ name, observer }) => !listedNames.has(name) && !(isLeaderOnly && observer)) &&
    (matches.every((match) => match === undefined) ||
      added.some(({ name, literal }) => !literal && !names.has(name)));
  if (mayBeAliases || listedNames.size < listed.length) return configured;
  const unlisted = known.filter(({ name }) => !listedNames.has(name));
  // Another server's list does not mark the local member, so an unmatched voter may be that member.
  const mayBeUnmatchedVoter =
    self?.observer === false && unlisted.includes(self) && added.some(({ observer }) => !observer);
  if (isLeaderOnly && mayBeUnmatchedVoter) return configured;
  // A leader's list can omit members without a vote. The sidecar also has to keep polling every
  // configured member, because any of them may be the next leader and have a newer list.
  for (const member of unlisted)
    if (isLeaderOnly || member === self) listed.push({ ...member, observer: true });
  const weights = groupVoterWeights(
    listed.flatMap(({ name }, index) => {
      const weight = entries[index]?.weight;
      return weight === undefined ? [] : [{ name, ...weight }];
    }),
  );
  const ensemble: Ensemble = {
    kind: 'members',
    members: listed,
    ...(weights && { verifier: { kind: 'weights', ...weights } }),
  };
  if (configured.kind === 'members') return { ...configured, ...ensemble };
  return resolveMembers(ensemble, names, podName, podAddresses).some((member) => member.self)
    ? ensemble
    : configured;
}

function lacksDns(members: readonly Member[]): boolean {
  const named = listNamedPeers(members);
  return named.length > 0 && named.every(hasNeverResolved);
}

/**
 * Adds the further addresses of a multihomed server to its configured member, because its connections
 * can use any of them. The hosts of other entries are not added, because they can be outdated. Host
 * names are added as their addresses, because only a member's own name has its DNS results tracked.
 */
function addReportedAddresses(
  member: ConfiguredEnsembleMember,
  { hosts, isMultihomed }: ServerMember,
  resolved: readonly Member[],
  names: DnsAnswers,
): ConfiguredEnsembleMember {
  if (isMultihomed !== true) return member;
  const added = hosts
    .flatMap((host) => (toHostName(host).literal ? [host] : (names.get(host)?.addresses ?? [])))
    .filter((address) => findMemberByAddress(resolved, address) === undefined);
  return { ...member, also: [...(member.also ?? []), ...[...new Set(added)].map(toHostName)] };
}

function toHostName(name: string): HostName {
  return { name, literal: isAddress(name) };
}

/** Returns a function that matches hosts to a configured member by name, then by address, then by pod name. */
function createMemberFinder(
  known: readonly ConfiguredEnsembleMember[],
  resolved: readonly Member[],
  names: DnsAnswers,
): (hosts: readonly string[]) => ConfiguredEnsembleMember | undefined {
  const byName = new Map(known.map((member) => [member.name, member]));
  const byPodName = Map.groupBy(known, ({ name }) => getFirstDnsLabel(name));
  const findByHost = (host: string): ConfiguredEnsembleMember | undefined => {
    const addresses = names.get(host)?.addresses ?? [host];
    const [byAddress] = addresses.flatMap(
      (address) => findMemberByAddress(resolved, address) ?? [],
    );
    const samePod = byPodName.get(getFirstDnsLabel(host)) ?? [];
    return (
      byName.get(host) ??
      byName.get(byAddress?.name ?? '') ??
      (samePod.length === 1 ? samePod[0] : undefined)
    );
  };
  return (hosts) => hosts.map(findByHost).find((member) => member !== undefined);
}

/**
 * Compares the voters in the sidecar's configuration with the voters that the local server reports
 * (`actual`). Returns null if they agree.
 */
export function compareVoterLists(
  { ensemble: configured, profile: { quorum }, podName }: EvaluationSettings,
  actual: Ensemble,
  names: DnsAnswers,
): VoterListDifference | null {
  if (actual === configured || actual.kind !== 'members' || configured.kind === 'unset')
    return null;
  // In some systems, a failover changes which members vote. For those systems, compare all members
  // regardless of whether they currently vote.
  const votesMove = quorum.kind === 'pairwise' && quorum.voters === 'moving';
  const listNames = (members: readonly ConfiguredEnsembleMember[]) =>
    new Set(members.filter(({ observer }) => votesMove || !observer).map(({ name }) => name));
  const onServer = listNames(actual.members);
  if (configured.kind === 'size') {
    const expected = configured.voters + (votesMove ? configured.observers : 0);
    return onServer.size === expected ? null : { onlyOnServer: [], onlyConfigured: [] };
  }
  const inConfiguration = listNames(configured.members);
  if (
    inConfiguration.size === onServer.size &&
    lacksDns(resolveMembers(configured, names, podName, []))
  )
    return null;
  const onlyOnServer = [...onServer].filter((name) => !inConfiguration.has(name));
  const onlyConfigured = [...inConfiguration].filter((name) => !onServer.has(name));
  return onlyOnServer.length + onlyConfigured.length === 0
    ? null
    : { onlyOnServer, onlyConfigured };
}
