import { groupBy } from '../../model/collections.ts';
import {
  type EnsembleLink,
  type EnsembleMember,
  type EnsembleProblem,
  type EnsembleReport,
  type EnsembleView,
  getCombinedLinkStatus,
} from '../../model/ensemble.ts';
import { createNameShortener, type NameShortener } from '../../model/format.ts';
import { needsMajority, type QuorumRule } from '../../model/profile.ts';
import { formatNames } from '../../report/format.ts';
import { type ConditionTracker, noteHeld } from '../conditions.ts';
import { describePartition, findLastingPartition, type PartialPartition } from './partition.ts';

/** One thing that keeps the ensemble from being whole, without its duration. */
type Trouble = Omit<EnsembleProblem, 'since'>;

/** Troubles that a report holds; a larger ensemble than any in use has no more worth reading. */
const MOST_TROUBLES = 32;

/** The state of the ensemble for a report made `at` a time (ISO 8601); without `lasting`, one look is all there is. */
export function reportEnsemble(
  view: EnsembleView,
  rule: QuorumRule,
  { at }: { readonly at: string },
  lasting: ConditionTracker = { nowMs: 0, persistMs: 0, conditions: new Map(), untyped: new Set() },
): { readonly ensemble: EnsembleReport; readonly partition: PartialPartition | null } {
  const partition = findLastingPartition(view, lasting);
  const standings = standingsOf(view, rule);
  const voters = votersOf(view, standings);
  const troubles = troublesOf(view, rule, standings, partition);
  const verdict = verdictOf(view, voters, troubles);
  const isSeen = view.members.some(reportsQuorum);
  // Without a quorum only where each member stands is told: links and counts are missing with it.
  const told =
    verdict === 'broken' || !isSeen
      ? troubles.filter(({ kind }) => ['cut', 'absent', 'out', 'unseen'].includes(kind))
      : troubles;
  const hasQuorum = verdict === 'healthy' || verdict === 'degraded';
  return {
    ensemble: {
      verdict,
      summary: summaryOf(verdict, view, voters, rule),
      size: voters.size,
      inQuorum: verdict === 'unknown' && !isSeen ? null : voters.inQuorum,
      spare: hasQuorum ? spareOf(voters) : null,
      troubles: told.slice(0, MOST_TROUBLES).map((trouble) => {
        const heldMs = lasting.nowMs - noteHeld(lasting, `ensemble: ${trouble.text}`).sinceMs;
        return { ...trouble, since: new Date(Date.parse(at) - heldMs).toISOString() };
      }),
    },
    partition,
  };
}

/** The state of an ensemble of which this probe can see nothing. */
export function createUnknownEnsemble(size: number | null): EnsembleReport {
  const summary = 'The state of the ensemble is not known: this probe cannot see its own member';
  return { verdict: 'unknown', summary, size, inQuorum: null, spare: null, troubles: [] };
}

/** Whether a member's own report, which was understood, says that it is in a quorum. */
export function reportsQuorum({ report }: EnsembleMember): boolean {
  return report?.inQuorum === true && report.verdict !== 'unknown';
}

/**
 * Where a member stands, by its own report, else by what those in a quorum see of it: `out` runs and is in no quorum, `absent`
 * does not run, or those who need a link with it have none.
 */
type Standing = 'in' | 'out' | 'absent' | 'unseen';
type Standings = ReadonlyMap<string, Standing>;

function standingsOf(view: EnsembleView, rule: QuorumRule): Standings {
  const { members, quorum } = view;
  const inside = new Set(members.filter(reportsQuorum).map(({ name }) => name));
  const ends = view.links
    .filter(({ role }) => 'port' in rule && role === rule.port)
    .flatMap((link) => link.between.map((name) => ({ name, link })));
  const byMember = groupBy(ends, ({ name }) => name);
  // A leader that counts all voters has those too of whom a mesh hides which link is theirs.
  const hasAll = quorum.size !== null && (votesCounted(view) ?? 0) >= quorum.size;
  return new Map(
    members.map(({ name, report, voter }) => {
      if (report !== null && report.verdict !== 'unknown') {
        if (report.role === 'absent') return [name, 'absent'];
        if (report.inQuorum !== null) return [name, report.inQuorum ? 'in' : 'out'];
      }
      const links = (byMember.get(name) ?? []).map(({ link }) => link);
      const standing = bySight(links, name, inside);
      return [name, standing === 'unseen' && hasAll && voter ? 'in' : standing];
    }),
  );
}

/** By those who are in a quorum: who is linked with one of them where a link is needed belongs to it. */
function bySight(
  links: readonly EnsembleLink[],
  name: string,
  inside: ReadonlySet<string>,
): Standing {
  const seen = links.flatMap(({ between: [a, b], sight: [fromA, fromB], need }) => {
    const [other, sight] = a === name ? [b, fromB] : [a, fromA];
    return !inside.has(other) || (sight === 'none' && need !== 'needed') ? [] : [sight];
  });
  if (seen.includes('up')) return 'in';
  if (seen.length === 0 || seen.includes('unknown')) return 'unseen';
  return seen.every((sight) => sight === 'none') ? 'absent' : 'out';
}

/** The voters that the one leader in a quorum counts, or any member where the others have no names. */
function votesCounted({ members, leaders, quorum: { size } }: EnsembleView): number | null {
  const inside = members.filter(reportsQuorum);
  const [leader, ...others] = inside.filter(({ name }) => leaders.includes(name));
  if (leader !== undefined && others.length === 0) return leader.report?.votes ?? null;
  const isNamed = size === null || members.filter(({ voter }) => voter).length >= size;
  return isNamed ? null : (inside[0]?.report?.votes ?? null);
}

/** Voters of an ensemble, as far as they are known. */
interface Voters {
  readonly size: number | null;
  readonly majority: number | null;
  /** Seen in the quorum. */
  readonly inQuorum: number;
  /** Voters that may be in it as well, unseen. */
  readonly unseen: number;
}

function votersOf(view: EnsembleView, standings: Standings): Voters {
  const { size, majority } = view.quorum;
  const voting = view.members.flatMap(({ name, voter }) => (voter ? standings.get(name) : []));
  const inside = voting.filter((standing) => standing === 'in').length;
  const outside = voting.filter((standing) => standing === 'out' || standing === 'absent').length;
  const counted = votesCounted(view);
  const all = size ?? voting.length;
  if (counted !== null) {
    // A leader notices a member that has left a moment later than the member itself.
    const least = Math.min(counted, majority ?? 1, all);
    const inQuorum = Math.max(least, Math.min(counted, all - outside));
    return { size, majority, inQuorum, unseen: 0 };
  }
  const inQuorum = Math.min(inside, all);
  return { size, majority, inQuorum, unseen: Math.max(0, all - inQuorum - outside) };
}

function verdictOf(
  view: EnsembleView,
  { size, majority, inQuorum, unseen }: Voters,
  troubles: readonly Trouble[],
): EnsembleReport['verdict'] {
  // Also while one still takes itself for a follower of the quorum that the others have left.
  if (inQuorum + unseen < (majority ?? 1)) return 'broken';
  if (!view.members.some(reportsQuorum)) return 'unknown';
  if (troubles.some(({ kind }) => kind !== 'unseen')) return 'degraded';
  return troubles.length === 0 && size !== null && inQuorum >= size ? 'healthy' : 'unknown';
}

/** All that is wrong, or not seen, the gravest first. */
function troublesOf(
  view: EnsembleView,
  rule: QuorumRule,
  standings: Standings,
  partition: PartialPartition | null,
): Trouble[] {
  const { members, leaders, mismatches } = view;
  const short = createNameShortener(members);
  const called = ({ name, voter }: EnsembleMember): string =>
    voter ? short(name) : `${short(name)} (observer)`;
  const being = (wanted: Standing) => members.filter(({ name }) => standings.get(name) === wanted);
  const cut = [...new Set(partition?.pairs.flatMap(({ between }) => between))].sort((a, b) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
  const links = linkTroubles(view, standings, short);
  const out = needsMajority(rule) ? 'out of the quorum' : 'cut off from the others';
  const unseen = groupBy(being('unseen'), ({ probe }) => probe);
  return [
    ...(leaders.length > 1
      ? [trouble('leaders', leaders, `${formatNames(leaders.map(short))} lead at the same time`)]
      : []),
    ...(partition === null ? [] : [trouble('cut', cut, describePartition(partition, short))]),
    ...being('absent').map((one) => trouble('absent', [one.name], `${called(one)} absent`)),
    ...being('out').map((one) => {
      const where = one.report?.role === 'looking' ? 'looking for a leader' : out;
      return trouble('out', [one.name], `${called(one)} ${where}`);
    }),
    ...uncounted(view, standings, links),
    ...links,
    ...mismatches.map(({ name }) =>
      trouble('members', [name], `${short(name)} has another list of members`),
    ),
    ...[...unseen].map(([probe, those]) => {
      const names = those.map(({ name }) => name);
      return trouble(
        'unseen',
        names,
        `${formatNames(those.map(called))} not seen${whyUnseen(probe, view)}`,
      );
    }),
  ];
}

function whyUnseen(probe: EnsembleMember['probe'], { asked }: EnsembleView): string {
  if (probe === 'self') return '';
  if (probe === 'answered') return ' (its probe does not know)';
  return asked ? ` (its probe: ${probe})` : ' without --ask peers';
}

function trouble(kind: Trouble['kind'], members: readonly string[], text: string): Trouble {
  return { kind, members: [...members], text };
}

/** Needed links between members that are both in the quorum; of the others more is said already. */
function linkTroubles(
  { links }: EnsembleView,
  standings: Standings,
  short: NameShortener,
): Trouble[] {
  return links.flatMap((link) => {
    const { role, between, need } = link;
    const sign = getCombinedLinkStatus(link);
    if (need !== 'needed' || sign === 'linked' || sign === 'unknown') return [];
    if (between.some((name) => standings.get(name) !== 'in')) return [];
    const said = sign === 'one-sided' ? 'seen by one end only' : sign;
    return [
      trouble('link', between, `${role} link between ${between.map(short).join(' and ')} ${said}`),
    ];
  });
}

/** Voters that the leader does not count, beyond those that are known to be missing: a mesh hides which they are. */
function uncounted(view: EnsembleView, standings: Standings, links: readonly Trouble[]): Trouble[] {
  const { size, inQuorum } = votersOf(view, standings);
  if (votesCounted(view) === null || size === null) return [];
  const unlinked = new Set(
    links
      .filter(({ members }) => members.some((name) => view.leaders.includes(name)))
      .flatMap(({ members }) => members.filter((name) => !view.leaders.includes(name))),
  );
  const known = view.members.filter(
    ({ name, voter }) =>
      voter && (unlinked.has(name) || ['absent', 'out'].includes(standings.get(name) ?? '')),
  );
  const missing = size - inQuorum - known.length;
  return missing > 0 ? [trouble('uncounted', [], `${missing} of the voters not linked`)] : [];
}

/** The voters that may still be lost; `null` where that is not known. */
function spareOf({ majority, inQuorum, unseen }: Voters): number | null {
  return majority === null || unseen > 0 ? null : Math.max(0, inQuorum - majority);
}

/** How many voters are in the quorum and what that means, as the beginning of a line. */
function summaryOf(
  verdict: EnsembleReport['verdict'],
  { members, asked }: EnsembleView,
  voters: Voters,
  rule: QuorumRule,
): string {
  const { size, majority, inQuorum, unseen } = voters;
  if (verdict === 'broken') {
    if (!needsMajority(rule)) return 'No member is in the cluster';
    return size === null || majority === null
      ? 'No quorum'
      : `No quorum: it needs ${majority} of ${size} voters`;
  }
  if (!members.some(reportsQuorum)) {
    if (members.some(({ self, report }) => self && report?.verdict === 'unknown')) {
      return 'The state of the ensemble is not known';
    }
    return needsMajority(rule) ? 'No quorum is seen' : 'No member is seen in the cluster';
  }
  if (verdict === 'unknown' && !asked) return 'This member is in the quorum';
  const who = needsMajority(rule) ? 'voters in quorum' : 'members in the cluster';
  const count = `${unseen > 0 ? 'at least ' : ''}${inQuorum}${size === null ? '' : ` of ${size}`} ${who}`;
  const spare = spareOf(voters);
  if (verdict === 'unknown' || spare === null || size === 1) return count;
  if (spare === 0) return `${count}; one more failure loses it`;
  return `${count}; it survives ${spare === 1 ? 'one failure' : `${spare} failures`}`;
}
