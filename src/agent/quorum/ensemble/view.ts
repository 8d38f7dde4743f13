import type {
  ConnectionRequirement,
  EnsembleMember,
  EnsembleView,
  MemberListMismatch,
  MemberPairConnection,
  MemberReachability,
  ReportedConnectionState,
} from '../../../common/model/ensemble.ts';
import type {
  MemberReport,
  PeerInMemberReport,
  PeerResponse,
} from '../../../common/model/evidence.ts';
import { compareNames } from '../../../common/model/member-names.ts';
import {
  createMemberReport,
  listVotersByState,
  selectSharedQuorumFields,
} from '../../../common/model/member-report.ts';
import { isAddress } from '../../../common/model/names.ts';
import {
  isPeerPort,
  type PortSpec,
  type Profile,
  type QuorumRule,
} from '../../../common/model/profile.ts';
import type { PeerReport, Report } from '../../../common/model/report.ts';
import type { Address } from '../../../common/model/socket.ts';
import { createMemberAliasResolver, type MemberAliasResolver } from '../members/name-resolver.ts';
import { listActingLeaders } from './leaders.ts';
import { isPeerUnreachable, MAX_MEMBERS_FOR_PAIR_CHECKS } from './partition.ts';

/**
 * The local sidecar's report. The cluster-wide summary (`ensemble`) is optional because it is
 * computed from the other fields.
 */
export type LocalReport = Omit<Report, 'ensemble'> & Partial<Pick<Report, 'ensemble'>>;

export interface EnsembleViewInput {
  readonly own: LocalReport;
  /**
   * The responses of the other members' sidecars, keyed by the member names that the local report
   * uses. Null if those sidecars are not queried.
   */
  readonly answers: ReadonlyMap<string, PeerResponse> | null;
  readonly profile: Pick<Profile, 'ports' | 'quorum'>;
  /** The names of the non-voting members, spelled as in the local sidecar's report. */
  readonly observers: ReadonlySet<string>;
}

/** The local member. The other members' reports are merged into its report. */
interface LocalMember {
  readonly name: string;
  readonly at: string;
  readonly majority: number | null;
  readonly report: MemberReport;
}

type Reports = ReadonlyMap<string, MemberReport>;

/** Reduces a sidecar's full report to the fields that the other members' sidecars read. */
export function toMemberReport(report: LocalReport): MemberReport {
  const { at, member, role, inQuorum, ready, verdict, links, peers, ensemble } = report;
  const { size, votes } = report.quorum;
  return createMemberReport({
    at,
    member,
    role,
    inQuorum,
    ready,
    verdict,
    stopping: report.stopping?.state ?? null,
    quorum: { size, votes },
    ...selectSharedQuorumFields(report.quorum),
    ...(ensemble && listVotersByState(ensemble.voters)),
    mesh: report.mesh.kind,
    links: { entries: links, isWhole: true },
    peers: { entries: peers, isWhole: true },
  });
}

/**
 * Builds a view of the whole cluster by merging one member's report with the reports of the other
 * members' sidecars.
 */
export function buildEnsembleView({ own, ...evidence }: EnsembleViewInput): EnsembleView {
  return mergeMemberReports(
    {
      name: own.member.name,
      at: own.at,
      majority: own.quorum.majority,
      report: toMemberReport(own),
    },
    evidence,
  );
}

/**
 * Merges the reports of all members' sidecars into one view of the cluster's members and
 * connections. Members are identified by the names that the local sidecar uses.
 */
export function mergeMemberReports(
  local: LocalMember,
  { answers, profile, observers }: Omit<EnsembleViewInput, 'own'>,
): EnsembleView {
  const reports = new Map([[local.name, local.report]]);
  for (const [name, answer] of answers ?? []) {
    if (answer.kind === 'answered' && name !== local.name) reports.set(name, answer.report);
  }
  const resolveName = createMemberAliasResolver(local.name, reports);
  const syncing = new Set(
    [...reports.values()].flatMap(({ peers }) =>
      peers.entries
        .filter(({ status }) => status === 'syncing')
        .map(({ name }) => resolveName(name)),
    ),
  );
  const members = [local.name, ...local.report.peers.entries.map(({ name }) => name)]
    .map((name, index): EnsembleMember => {
      const self = index === 0;
      const answer = self ? undefined : answers?.get(name);
      const report = reports.get(name);
      return {
        name,
        self,
        voter: !observers.has(name),
        pod: report?.member.name ?? null,
        probe: self ? 'self' : (answer?.kind ?? 'not-asked'),
        rttMs: answer !== undefined && 'rttMs' in answer ? answer.rttMs : null,
        // A member is syncing if any sidecar reports that. For the local member, the peers' reports
        // are ignored because the local report is more recent.
        syncing: report?.fault === 'syncing' || (!self && syncing.has(name)),
        report: report === undefined ? null : summarizeReport(name, report, resolveName),
      };
    })
    .sort((a, b) => compareNames(a.name, b.name));
  const leaders = listActingLeaders(members);
  const specs = profile.ports.filter(isPeerPort);
  const observeLink = createLinkObserver(reports, resolveName, profile.quorum);
  const pairs = listComparedPairs(members, local.name, answers !== null);
  // A non-voting observer needs no connection to the leader if it can replicate from a follower
  // instead.
  const isRelayed = (name: string, role: string): boolean =>
    observers.has(name) &&
    profile.quorum.kind === 'hub' &&
    (profile.quorum.relayPort !== undefined ||
      (reports.get(name)?.inQuorum === true &&
        leaders.every((leader) => observeLink(name, leader, role) === 'none')));
  const links = specs.flatMap((spec) =>
    pairs.map((between): MemberPairConnection => {
      const [a, b] = between;
      const states = [observeLink(a, b, spec.role), observeLink(b, a, spec.role)] as const;
      const oneSided =
        states.includes('up') &&
        states.includes('none') &&
        between.every((name) => reports.get(name)?.schema !== 'other');
      return {
        role: spec.role,
        between,
        sight: states,
        oneSided,
        need:
          spec.links.kind === 'hub' && between.some((name) => isRelayed(name, spec.role))
            ? 'not-needed'
            : getLinkNeed(spec, between, reports, leaders),
      };
    }),
  );
  return {
    at: local.at,
    asked: answers !== null,
    quorum: { size: local.report.quorum.size, majority: local.majority },
    roles: specs.map(({ role }) => role),
    members,
    links,
    leaders,
    reaches: listReachability(reports, resolveName),
    mismatches: findListMismatches(local, reports, resolveName),
    reports,
    resolveName,
  };
}

function summarizeReport(
  name: string,
  report: MemberReport,
  resolveName: MemberAliasResolver,
): EnsembleMember['report'] {
  const { schema, role, inQuorum, ready, verdict, quorum, peers } = report;
  // A report has no voter list if that list was too long to read, so fall back to its member list. It
  // is used only if its length equals the number of voters.
  const listed = report.voters ?? [name, ...peers.entries.map((peer) => peer.name)];
  const voters = new Set(
    listed.map((voter) => (voter === report.member.name ? name : resolveName(voter))),
  );
  return {
    schema,
    role,
    inQuorum,
    ready,
    verdict,
    votes: quorum.votes,
    size: quorum.size,
    voters: schema === 'same' && voters.size === quorum.size ? [...voters] : null,
    fault: report.fault ?? null,
  };
}

/**
 * Maps an unhealthy peer status to a failing connection state. The peer status overrides a single
 * healthy socket, because the status covers all of the peer's sockets and heartbeats.
 */
const LINK_STATE_BY_PEER_STATUS: Partial<Record<PeerReport['status'], ReportedConnectionState>> = {
  stalled: 'troubled',
  connecting: 'troubled',
  'not-serving': 'troubled',
};

/**
 * Returns a function that looks up what member `from` reports about its connection to member `to`
 * on a given port.
 */
function createLinkObserver(
  reports: Reports,
  resolveName: MemberAliasResolver,
  rule: QuorumRule,
): (from: string, to: string, role: string) => ReportedConnectionState {
  const indexes = new Map(
    [...reports].map(([name, report]) => [name, indexReport(report, resolveName)]),
  );
  return (from, to, role) => {
    const index = indexes.get(from);
    if (index === undefined || index.report.verdict === 'unknown') return 'unknown';
    const { report, links, statuses } = index;
    // Ignore the peer statuses of a member that is looking for a leader, because they then describe
    // its election connections instead of its quorum connections.
    const hasStatus = 'port' in rule && role === rule.port && report.role !== 'looking';
    const status = hasStatus ? statuses.get(to) : undefined;
    const byStatus = LINK_STATE_BY_PEER_STATUS[status ?? 'unknown'];
    if (byStatus !== undefined) return byStatus;
    const own = links.get(toLinkKey(role, to)) ?? [];
    if (own.some(({ state }) => state === 'up')) return status === 'missing' ? 'troubled' : 'up';
    if (own.some(({ state }) => state !== 'unknown')) return 'troubled';
    if (!report.links.isWhole || own.length > 0 || links.has(toLinkKey(role, null)))
      return 'unknown';
    // A connection with an unknown address may lead to this member through a Service or NAT. In
    // that case, report the state as unknown instead of missing.
    const mayBeTranslated =
      (status !== 'missing' || index.hasUnnamedVotes) && index.rolesWithUnknownPeers.has(role);
    return mayBeTranslated ? 'unknown' : 'none';
  };
}

function toLinkKey(role: string, peer: string | null): string {
  return `${role} ${peer ?? ''}`;
}

function indexReport(report: MemberReport, resolveName: MemberAliasResolver) {
  const { links, peers, quorum } = report;
  const statuses = new Map(peers.entries.map(({ name, status }) => [resolveName(name), status]));
  const withUnknownPeers = links.entries.filter(
    ({ state, peer }) => state === 'up' && !statuses.has(resolveName(peer ?? '')),
  );
  return {
    report,
    statuses,
    links: Map.groupBy(links.entries, ({ role, peer }) =>
      toLinkKey(role, peer && resolveName(peer)),
    ),
    rolesWithUnknownPeers: new Set(withUnknownPeers.map(({ role }) => role)),
    hasUnnamedVotes:
      (quorum.votes ?? 0) > 1 + peers.entries.filter(({ status }) => status === 'linked').length,
  };
}

/**
 * Returns whether two members must be connected on a port:
 * - A leader-to-follower port (`hub`) needs a connection if one member is the leader.
 * - An all-to-all port (`pairwise`) normally always needs a connection.
 * - An all-to-all port that allows idle timeouts needs a connection only during an election.
 */
function getLinkNeed(
  { links, mayBeIdleCut }: PortSpec,
  pair: readonly [string, string],
  reports: Reports,
  leaders: readonly string[],
): ConnectionRequirement {
  const roles = pair.map((name) => reports.get(name)?.role ?? 'unknown');
  switch (links.kind) {
    case 'clients':
    case 'short-lived':
      return 'not-needed';
    case 'hub':
      if (pair.some((name) => leaders.includes(name))) return 'needed';
      return leaders.length > 0 || !roles.includes('unknown') ? 'not-needed' : 'unknown';
    case 'pairwise':
      if (!mayBeIdleCut || roles.includes('looking')) return 'needed';
      return roles.includes('unknown') ? 'unknown' : 'not-needed';
  }
}

/**
 * Lists the pairs of members whose connections are checked. If the other sidecars are not queried
 * or the cluster is too large, only pairs that include the local member are listed.
 */
function listComparedPairs(
  members: readonly EnsembleMember[],
  self: string,
  queriesPeers: boolean,
): (readonly [string, string])[] {
  const names = members.map(({ name }) => name);
  if (queriesPeers && names.length <= MAX_MEMBERS_FOR_PAIR_CHECKS) {
    return names.flatMap((a, index) => names.slice(index + 1).map((b) => [a, b] as const));
  }
  const selfIndex = names.indexOf(self);
  return names.flatMap((name, index) =>
    name === self ? [] : [index < selfIndex ? ([name, self] as const) : ([self, name] as const)],
  );
}

/** Finds the members whose member list differs from the local one. */
function findListMismatches(
  local: LocalMember,
  reports: Reports,
  resolveName: MemberAliasResolver,
): MemberListMismatch[] {
  const listMembers = (name: string, peers: readonly PeerInMemberReport[]) =>
    new Set([name, ...peers.map((peer) => resolveName(peer.name))]);
  const localPeers = local.report.peers.entries;
  const ours = listMembers(local.name, localPeers);
  return [...reports].flatMap(([name, report]) => {
    const { peers } = report;
    // Skip the comparison if the peer's member list is truncated or either list is empty. A sidecar
    // that is configured with only the cluster size has an empty list.
    if (!peers.isWhole || peers.entries.length === 0 || localPeers.length === 0) return [];
    const theirs = listMembers(name, peers.entries);
    const more = [...theirs].filter((member) => !ours.has(member));
    const fewer = [...ours].filter((member) => !theirs.has(member));
    const differences = [...more, ...fewer];
    // A sidecar keeps the last list of a failed server, so it misses the later changes of address.
    const mayBeOutdated =
      [local.report, report].some(hasServerFailed) && differences.some(isAddress);
    return differences.length === 0 || mayBeOutdated ? [] : [{ name, more, fewer }];
  });
}

function hasServerFailed({ role, fault }: MemberReport): boolean {
  return role === 'absent' || fault === 'hung';
}

/**
 * Lists whether each member can reach each other member, according to its own report. The list is
 * empty if no member reports an unreachable peer.
 */
function listReachability(
  reports: Reports,
  resolveName: MemberAliasResolver,
): MemberReachability[] {
  const hasFailure = [...reports.values()].some(({ peers }) =>
    peers.entries.some(({ reach }) => reach !== null && isPeerUnreachable(reach)),
  );
  if (!hasFailure) return [];
  // Skip reports with another schema version, because a misread field could cause a false report of
  // a network partition.
  const reported = [...reports].flatMap(([from, { schema, peers }]) =>
    schema === 'other'
      ? []
      : peers.entries.map((entry) => ({ from, to: resolveName(entry.name), entry })),
  );
  const moved = findMovedMembers(reported);
  return reported.flatMap(({ from, to, entry: { reach } }): MemberReachability[] =>
    reach === null || from === to ? [] : [{ from, to, reach: moved.has(to) ? 'unknown' : reach }],
  );
}

/**
 * Finds the members for which the reports give different IP addresses. Such a member's pod was
 * replaced and some sidecars still use its old address, so their failures do not indicate a network
 * partition.
 */
function findMovedMembers(
  reported: readonly { readonly to: string; readonly entry: PeerInMemberReport }[],
): ReadonlySet<string> {
  const known = new Map<string, ReadonlySet<Address>>();
  const moved = new Set<string>();
  for (const { to, entry } of reported) {
    if (entry.addresses.length === 0) continue;
    const first = known.get(to);
    if (first === undefined) known.set(to, new Set(entry.addresses));
    else if (!entry.addresses.some((address) => first.has(address))) moved.add(to);
  }
  return moved;
}
