import type { EnsembleView } from '../../model/ensemble.ts';
import { createNameShortener } from '../../model/format.ts';
import type { Advice, Profile } from '../../model/profile.ts';
import { describePartition, type PartialPartition } from '../../quorum/ensemble/partition.ts';
import {
  findConcurrentLeaders,
  isReportNewerThan,
  type ReportTimeline,
} from '../../quorum/ensemble/report-timing.ts';
import { reportsQuorum } from '../../quorum/ensemble/summary.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { Isolation } from '../../quorum/reachability.ts';
import { formatNames, truncateList } from '../format.ts';
import type { FindingDraft } from './finding.ts';

/** What the members' reports say together and none of them alone, as far as they are of the same time. */
export function detectEnsembleFindings(
  view: EnsembleView,
  moments: ReportTimeline,
  advice: Advice,
): FindingDraft[] {
  const found = [duplicateLeader(view, moments, advice), memberListMismatch(view, moments, advice)];
  return found.filter((one) => one !== null);
}

/**
 * Of two leaders one at most has a majority; the other is not yet aware that it lost its own. Both
 * claiming one means that they do not count the same members.
 */
function duplicateLeader(
  { members }: EnsembleView,
  moments: ReportTimeline,
  advice: Advice,
): FindingDraft | null {
  const claiming = members.filter(
    ({ report }) => report?.role === 'leader' && report.schema === 'same',
  );
  const leading = findConcurrentLeaders(claiming, moments);
  if (leading.length === 0) return null;
  const withMajority = leading.filter(({ report }) => report?.inQuorum === true);
  return {
    code: 'duplicate-leader',
    certainty: withMajority.length > 1 ? 'confirmed' : 'suspected',
    summary: `Leading at the same time: ${formatNames(leading.map(({ name }) => name))}. With a majority: ${formatNames(withMajority.map(({ name }) => name)) || 'none of them'}.`,
    evidence: leading.map(
      ({ name, report }) =>
        `${name}: leader, ${report?.votes ?? '?'} of ${report?.size ?? '?'} voters, ${report?.inQuorum === true ? 'in quorum' : 'not in quorum'}`,
    ),
    cause:
      'A leader that was cut off or suspended has not noticed yet that the others elected a new one. Or the members are configured with different ensembles, so that each part counts its own majority.',
    remedy: `If both still lead after the time of one election, compare the members' lists of each other (${advice.memberList}), then restart the leader with fewer voters.`,
  };
}

function memberListMismatch(
  view: EnsembleView,
  moments: ReportTimeline,
  { memberList, memberListChanges }: Advice,
): FindingDraft | null {
  const mismatches = view.mismatches.filter(({ name }) =>
    isReportNewerThan(moments, name, moments.listSinceMs),
  );
  if (mismatches.length === 0) return null;
  return {
    code: 'member-list-mismatch',
    certainty: 'confirmed',
    summary: `Configured with other members than this one: ${formatNames(mismatches.map(({ name }) => name))}.`,
    evidence: truncateList(
      mismatches.map(
        ({ name, more, fewer }) =>
          `${name} lists, and this member does not: ${formatNames(more) || 'nobody'}; the other way round: ${formatNames(fewer) || 'nobody'}`,
      ),
    ),
    cause:
      'The probes, and most likely the servers, were started with different lists of members: a scaling or reconfiguration has not reached all of them.',
    remedy: `Give all servers the same members (${memberList}), and all probes the same --members${memberListChanges === null ? '' : `; ${memberListChanges}`}.`,
  };
}

/** This member hears of no majority any more, before its own sockets notice. */
export function isolated(evaluation: Evaluation): FindingDraft | null {
  const { observation, settings, quorumStatus } = evaluation;
  return buildIsolationFinding(quorumStatus.isolation, observation.nowMs, settings.profile.advice);
}

export function buildIsolationFinding(
  isolation: Isolation,
  nowMs: number,
  { givesUp }: Advice,
): FindingDraft | null {
  if (isolation.kind !== 'isolated') return null;
  return {
    code: 'isolated',
    certainty: 'suspected',
    summary: `This member is cut off: no packets arrive from ${formatNames(isolation.silent)}.`,
    evidence: truncateList(
      isolation.silent.map(
        (name) =>
          `${name}: its probe answered within the last 30 s, and now every request times out`,
      ),
    ),
    cause: `The network between this pod and a majority of its peers has dropped packets for ${((nowMs - isolation.sinceMs) / 1000).toFixed(1)} s: otherwise a refusal or an error would have come back.`,
    remedy: `Check this pod's node and its network links, its routes, and the network policies on both sides${givesUp === null ? '' : `; the server itself gives up only ${givesUp}`}.`,
  };
}

/** Members that cannot reach each other while another one reaches both of them. */
export function buildPartitionFindings(
  partition: PartialPartition | null,
  view: EnsembleView,
  profile: Pick<Profile, 'title'>,
): FindingDraft[] {
  if (partition === null) return [];
  const short = createNameShortener(view.members);
  const isHeld = view.members.some(reportsQuorum);
  const seen = view.reaches.filter(({ from, to }) =>
    partition.pairs.some(({ between }) => between.includes(from) && between.includes(to)),
  );
  return [
    {
      code: 'partial-partition',
      ...(isHeld ? { weight: 'lesser' as const } : {}),
      certainty: partition.certainty,
      summary: `${describePartition(partition, short)}.`,
      evidence: truncateList(
        seen.map(({ from, to, reach }) => `${short(from)} on ${short(to)}: ${reach}`),
      ),
      cause: explainPartition(partition, profile, isHeld),
      remedy: PARTITION_REMEDY,
    },
  ];
}

/** What is lost between members, and what that means for the quorum. */
export function explainPartition(
  { hubs }: PartialPartition,
  { title }: Pick<Profile, 'title'>,
  isHeld: boolean,
): string {
  const quorum = isHeld
    ? 'A quorum is seen all the same; which members are in it may change with the next election.'
    : `No member is seen in a quorum: ${title} elects by what the members hear of each other, and enough of them are heard only by: ${formatNames(hubs)}.`;
  return `Packets between these members are dropped, and those with others arrive: a switch or a link between some of the nodes, a node that lost a route, a network policy, or a firewall. ${quorum}`;
}

export const PARTITION_REMEDY =
  'Repair the network between the members of each pair: compare the nodes that they run on (their switch, rack or zone, routes and firewalls), and the network policies of both. Until then, do not restart a member that is in the quorum.';
