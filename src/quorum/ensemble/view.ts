import { groupBy } from '../../model/collections.ts';
import type {
  EnsembleLink,
  EnsembleMember,
  EnsembleView,
  LinkNeed,
  MemberListMismatch,
  MemberReach,
  ObservedLinkState,
} from '../../model/ensemble.ts';
import type { MemberPeer, MemberReport, PeerResponse } from '../../model/evidence.ts';
import { getFirstDnsLabel } from '../../model/format.ts';
import { isPeerPort, type PortSpec, type Profile } from '../../model/profile.ts';
import type { MemberRole, Report } from '../../model/report.ts';
import type { Address } from '../../model/socket.ts';
import { isUnanswered, MAX_MATRIX_MEMBERS } from './partition.ts';

/** This member's report, as far as it is known before the members are put together. */
export type LocalReport = Omit<Report, 'ensemble'>;

/** What is asked of `viewEnsemble`. */
export interface EnsembleEvidence {
  readonly own: LocalReport;
  /** The answers of the peers' probes, by the peers' names in the own report; `null` where nobody is asked. */
  readonly answers: ReadonlyMap<string, PeerResponse> | null;
  readonly profile: Pick<Profile, 'ports'>;
  /** The members without a vote, this one by the name in its own report. */
  readonly observers: ReadonlySet<string>;
}

/** What other members would read of a report of this release. */
export function toMemberReport(report: LocalReport): MemberReport {
  const { at, member, role, inQuorum, ready, verdict, links, peers } = report;
  const { size, votes } = report.quorum;
  return {
    ...{ schema: 'same', at, member, role, inQuorum, ready, verdict },
    stopping: report.stopping?.state ?? null,
    quorum: { size, votes },
    mesh: report.mesh.kind,
    links: { entries: links, isWhole: true },
    peers: { entries: peers, isWhole: true },
  };
}

/** Puts this member's report and its peers' side by side. */
export function buildEnsembleView(evidence: EnsembleEvidence): EnsembleView {
  const { own, profile } = evidence;
  const reports = reportsByName(evidence);
  const nameOf = knownNames(own, reports);
  const members = membersOf(evidence, reports);
  const ofOther = (name: string): boolean => reports.get(name)?.schema === 'other';
  const leaders = leadersOf(members);
  const specs = profile.ports.filter(isPeerPort);
  const roleOf = (name: string): MemberRole => reports.get(name)?.role ?? 'unknown';
  const sightOf = sightsOf(reports, nameOf);
  const links = specs.flatMap((spec) =>
    pairsSeen(members, evidence).map(([a, b]): EnsembleLink => {
      const sight = [sightOf(a, b, spec.role), sightOf(b, a, spec.role)] as const;
      const oneSided = sight.includes('up') && sight.includes('none') && !ofOther(a) && !ofOther(b);
      const need = needOf(spec, [a, b], roleOf, leaders);
      return { role: spec.role, between: [a, b], sight, oneSided, need };
    }),
  );
  return {
    at: own.at,
    asked: evidence.answers !== null,
    quorum: { size: own.quorum.size, majority: own.quorum.majority },
    roles: specs.map(({ role }) => role),
    members,
    links,
    leaders,
    reaches: reachesOf(reports, nameOf),
    mismatches: mismatchesOf(own, reports, nameOf),
  };
}

function membersOf(
  { own, answers, observers }: EnsembleEvidence,
  reports: ReadonlyMap<string, MemberReport>,
): EnsembleMember[] {
  const names = [own.member.name, ...own.peers.map(({ name }) => name)];
  const members = names.map((name, at): EnsembleMember => {
    const self = at === 0;
    const answer = self ? undefined : answers?.get(name);
    const report = reports.get(name);
    return {
      name,
      self,
      voter: !observers.has(name),
      pod: report?.member.name ?? null,
      probe: self ? 'self' : (answer?.kind ?? 'not-asked'),
      rttMs: answer !== undefined && 'rttMs' in answer ? answer.rttMs : null,
      report: report === undefined ? null : standingIn(report),
    };
  });
  return members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

function leadersOf(members: readonly EnsembleMember[]): string[] {
  const leading = members.filter(({ report }) => report?.role === 'leader');
  const certain = leading.filter(({ report }) => report?.schema === 'same');
  return (certain.length > 0 ? certain : leading).map(({ name }) => name);
}

function standingIn(report: MemberReport): EnsembleMember['report'] {
  const { schema, role, inQuorum, ready, verdict, quorum } = report;
  return { schema, role, inQuorum, ready, verdict, votes: quorum.votes, size: quorum.size };
}

function reportsByName({ own, answers }: EnsembleEvidence): ReadonlyMap<string, MemberReport> {
  const reports = new Map<string, MemberReport>([[own.member.name, toMemberReport(own)]]);
  for (const [name, answer] of answers ?? []) {
    if (answer.kind === 'answered' && name !== own.member.name) reports.set(name, answer.report);
  }
  return reports;
}

/** What each member's report says of its links of a role with another one. */
function sightsOf(
  reports: ReadonlyMap<string, MemberReport>,
  nameOf: Naming,
): (member: string, other: string, role: string) => ObservedLinkState {
  const keyOf = (role: string, peer: string | null): string => `${role} ${peer ?? ''}`;
  const links = new Map(
    [...reports].map(([name, report]) => [
      name,
      groupBy(report.links.entries, ({ role, peer }) => keyOf(role, peer && nameOf(peer))),
    ]),
  );
  return (member, other, role) => {
    const report = reports.get(member);
    if (report === undefined || report.verdict === 'unknown') return 'unknown';
    const own = links.get(member)?.get(keyOf(role, other)) ?? [];
    if (own.some(({ state }) => state === 'up')) return 'up';
    if (own.some(({ state }) => state !== 'unknown')) return 'troubled';
    const anyHidden = links.get(member)?.has(keyOf(role, null)) ?? false;
    return report.links.isWhole && own.length === 0 && !anyHidden ? 'none' : 'unknown';
  };
}

/**
 * Whether a pair needs a link: with the leader alone where links have that shape; else each pair, but one
 * whose link may be closed for being idle only while it elects.
 */
function needOf(
  { links, mayBeIdleCut }: PortSpec,
  pair: readonly [string, string],
  roleOf: (name: string) => MemberRole,
  leaders: readonly string[],
): LinkNeed {
  const roles = pair.map(roleOf);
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
 * Where nobody else is asked, only the pairs of which this member is one: of the others nothing is known. So it
 * is where the members are too many.
 */
function pairsSeen(
  members: readonly EnsembleMember[],
  { own, answers }: EnsembleEvidence,
): readonly (readonly [string, string])[] {
  const names = members.map(({ name }) => name);
  const self = own.member.name;
  if (answers === null || names.length > MAX_MATRIX_MEMBERS) {
    const selfAt = names.indexOf(self);
    return names.flatMap((name, at) =>
      name === self ? [] : [at < selfAt ? ([name, self] as const) : ([self, name] as const)],
    );
  }
  return names.flatMap((a, at) => names.slice(at + 1).map((b) => [a, b] as const));
}

/** Members whose reports have other lists of members than this one's. */
function mismatchesOf(
  own: LocalReport,
  reports: ReadonlyMap<string, MemberReport>,
  nameOf: Naming,
): readonly MemberListMismatch[] {
  // `name` is what the member is called here, whatever it calls itself.
  const listOf = (name: string, peers: readonly { readonly name: string }[]) =>
    new Set([name, ...peers.map((peer) => nameOf(peer.name))]);
  const here = listOf(own.member.name, own.peers);
  return [...reports].flatMap(([name, { peers }]) => {
    // A member that knows the ensemble's size alone has no list to compare, nor has one that is half understood.
    if (!peers.isWhole || peers.entries.length === 0 || own.peers.length === 0) return [];
    const there = listOf(name, peers.entries);
    const more = [...there].filter((member) => !here.has(member));
    const fewer = [...here].filter((member) => !there.has(member));
    return more.length + fewer.length === 0 ? [] : [{ name, more, fewer }];
  });
}

/** The name here of a member that another report calls by its own name, its pod's or its address. */
type Naming = (text: string) => string;

/**
 * Two members may know a third by other names, as one configured by address and one by host. The own
 * list of members goes first; then what a member says of itself; then the addresses that others give
 * with a name; last a name whose first label, the pod's, is one member's alone.
 */
function knownNames(own: LocalReport, reports: ReadonlyMap<string, MemberReport>): Naming {
  const names = new Map<string, string>();
  const learn = (texts: readonly string[], name: string): void => {
    for (const text of texts) if (!names.has(text)) names.set(text, name);
  };
  learn([own.member.name], own.member.name);
  for (const { name } of own.peers) learn([name], name);
  for (const { name, addresses } of own.peers) learn(addresses, name);
  learn(own.member.addresses, own.member.name);
  for (const [name, { member }] of reports) {
    learn([...(member.name === null ? [] : [member.name]), ...member.addresses], name);
  }
  for (const { peers } of reports.values()) {
    for (const { name, addresses } of peers.entries) {
      const known = addresses.map((address) => names.get(address)).find((one) => one !== undefined);
      if (known !== undefined) learn([name], known);
    }
  }
  const byLabel = groupBy(
    [own.member.name, ...own.peers.map(({ name }) => name)],
    getFirstDnsLabel,
  );
  return (text) => {
    const [alike, ...others] = byLabel.get(getFirstDnsLabel(text)) ?? [];
    return names.get(text) ?? (others.length === 0 ? (alike ?? text) : text);
  };
}

/**
 * What each member's report says of its reach of the others, by the names here; empty while none of them goes
 * without an answer. Where the reports know a member by different addresses, one of them is of before it
 * was moved, and what any says of it is unknown.
 */
function reachesOf(
  reports: ReadonlyMap<string, MemberReport>,
  nameOf: Naming,
): readonly MemberReach[] {
  const isQuiet = [...reports.values()].every(({ peers }) =>
    peers.entries.every(({ reach }) => reach === null || !isUnanswered(reach)),
  );
  if (isQuiet) return [];
  const said = [...reports].flatMap(([from, { schema, peers }]) =>
    // No finding rests on the report of a probe of another release.
    schema === 'other'
      ? []
      : peers.entries.map((entry) => ({ from, to: nameOf(entry.name), entry })),
  );
  const moved = movedMembers(said);
  return said.flatMap(({ from, to, entry: { reach } }): MemberReach[] =>
    reach === null || from === to ? [] : [{ from, to, reach: moved.has(to) ? 'unknown' : reach }],
  );
}

function movedMembers(
  said: readonly { readonly to: string; readonly entry: MemberPeer }[],
): ReadonlySet<string> {
  const known = new Map<string, ReadonlySet<Address>>();
  const moved = new Set<string>();
  for (const { to, entry } of said) {
    if (entry.addresses.length === 0) continue;
    const before = known.get(to);
    if (before === undefined) known.set(to, new Set(entry.addresses));
    else if (!entry.addresses.some((address) => before.has(address))) moved.add(to);
  }
  return moved;
}
