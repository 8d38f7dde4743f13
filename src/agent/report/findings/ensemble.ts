import type { EnsembleTopology } from '../../../common/model/ensemble.ts';
import { createNameShortener } from '../../../common/model/member-names.ts';
import type { Profile, TroubleshootingAdvice } from '../../../common/model/profile.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { MESH_HINT_BY_KIND } from '../../../common/problems/mesh-advice.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import { actsAsLeader, leadsQuorum } from '../../quorum/ensemble/leaders.ts';
import { isMemberReportingQuorum } from '../../quorum/ensemble/member-facts.ts';
import { describePartition, type PartialPartition } from '../../quorum/ensemble/partition.ts';
import {
  findConcurrentLeaders,
  isReportNewerThan,
  type PeerReportFreshness,
} from '../../quorum/ensemble/report-timing.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { formatSentence } from '../format.ts';
import { detectDivergedData } from './divergence.ts';
import type { CauseAndRemedy, FindingWithoutSeverity, ProblemDetector } from './finding.ts';

/**
 * The detectors for cluster-wide faults, such as a network partition or two leaders. They use the
 * responses of the other members' sidecars.
 */
export const ENSEMBLE_DETECTORS: readonly ProblemDetector[] = [
  detectSplitBrainRisk,
  detectDivergedData,
  ({ partition, view, settings }) => buildPartitionFindings(partition, view, settings.profile),
  ({ view, timeline, settings }) => detectEnsembleFindings(view, timeline, settings.profile.advice),
];

/**
 * Compares the reports of the members' sidecars to detect multiple leaders and differing member
 * lists.
 */
export function detectEnsembleFindings(
  view: EnsembleTopology,
  timeline: PeerReportFreshness,
  advice: TroubleshootingAdvice,
): FindingWithoutSeverity[] {
  const found = [
    detectDuplicateLeader(view, timeline, advice),
    detectMemberListMismatch(view, timeline, advice),
  ];
  return found.filter((one) => one !== null);
}

const LEADERS_WITHOUT_FOLLOWERS: CauseAndRemedy = {
  cause:
    'The members elect one leader after another, because too few followers reach any of them. Each leader waits for its followers until a timeout expires.',
  remedy: `Check that the members can open new connections to each other on every peer port. ${MESH_HINT_BY_KIND.AuthorizationPolicy} A NetworkPolicy or a firewall can have the same effect.`,
  sentence: { id: 'leaders-without-followers' },
};

/**
 * Detects several members that act as the leader at the same time. Usually one is a former leader
 * that has not stepped down yet. If two leaders both have a majority, their voter lists differ and
 * the cluster has a split brain.
 */
function detectDuplicateLeader(
  { members }: EnsembleTopology,
  timeline: PeerReportFreshness,
  advice: TroubleshootingAdvice,
): FindingWithoutSeverity | null {
  const claiming = members.filter(
    ({ report }) => actsAsLeader(report) && report?.schema === 'same',
  );
  const leading = findConcurrentLeaders(claiming, timeline);
  if (leading.length === 0) return null;
  const withMajority = leading.filter(({ report }) => leadsQuorum(report));
  const finding: FindingWithoutSeverity = {
    code: 'duplicate-leader',
    certainty: withMajority.length > 1 ? 'confirmed' : 'suspected',
    summary: `${withMajority.length > 1 ? 'Split brain: several' : 'Several'} members act as the leader at the same time: ${formatNameList(leading.map(({ name }) => name))}. Leaders with a majority: ${formatNameList(withMajority.map(({ name }) => name)) || 'none of them'}.`,
    evidence: leading.map(
      ({ name, report }) =>
        `${name}: leader, ${report?.votes ?? '?'} of ${report?.size ?? '?'} voters, ${report?.inQuorum === true ? 'in quorum' : 'not in quorum'}`,
    ),
    cause:
      'A partitioned or paused leader has not yet noticed that the others elected a new one. Or the members have different voter lists, so each side counts its own majority.',
    remedy:
      withMajority.length > 1
        ? `Stop all client writes and back up the data of both sides before you restart anything, because one side will lose its recent writes. Then give all members the same voter list (${advice.memberList}). The runbook section QuorumTwoLeaders has the steps.`
        : formatFindingRemedy('duplicate-leader', { SETTING: advice.memberList }),
  };
  return withMajority.length > 0 ? finding : { ...finding, ...LEADERS_WITHOUT_FOLLOWERS };
}

function detectMemberListMismatch(
  view: EnsembleTopology,
  timeline: PeerReportFreshness,
  { memberList, memberListChanges }: TroubleshootingAdvice,
): FindingWithoutSeverity | null {
  const mismatches = view.mismatches.filter(({ name }) =>
    isReportNewerThan(timeline, name, timeline.listSinceMs),
  );
  if (mismatches.length === 0) return null;
  return {
    code: 'member-list-mismatch',
    certainty: 'confirmed',
    summary: `These peers have a different member list from this member: ${formatNameList(mismatches.map(({ name }) => name))}.`,
    evidence: truncateList(
      mismatches.map(
        ({ name, more, fewer }) =>
          `listed only by ${name}: ${formatNameList(more) || 'none'}; listed only by this member: ${formatNameList(fewer) || 'none'}`,
      ),
    ),
    cause:
      'A resize or reconfiguration has not reached all pods, so the quorum-probe sidecars and probably the servers have different member lists.',
    remedy: `If a resize is stuck, follow "If a resize went wrong" in deploy/OPERATIONS.md. ${formatFindingRemedy('member-list-mismatch', { SETTING: memberList })}${memberListChanges === null ? '' : ` ${formatSentence(memberListChanges)}`}`,
  };
}

/**
 * Builds the finding for a partial network partition, in which two members cannot reach each other
 * while a third member reaches both.
 */
export function buildPartitionFindings(
  partition: PartialPartition | null,
  view: EnsembleTopology,
  profile: Pick<Profile, 'title'>,
): FindingWithoutSeverity[] {
  if (partition === null) return [];
  const shorten = createNameShortener(view.members);
  const hasQuorum = view.members.some(isMemberReportingQuorum);
  const seen = view.reaches.filter(({ from, to }) =>
    partition.pairs.some(({ between }) => between.includes(from) && between.includes(to)),
  );
  return [
    {
      code: 'partial-partition',
      hasReducedSeverity: hasQuorum,
      certainty: partition.certainty,
      summary: `${describePartition(partition, shorten)}.`,
      evidence: truncateList(
        seen.map(({ from, to, reach }) => `${shorten(from)} to ${shorten(to)}: ${reach}`),
      ),
      cause: explainPartition(partition, profile, hasQuorum),
      remedy: formatFindingRemedy('partial-partition'),
    },
  ];
}

/** Describes the likely causes of a partial partition and its effect on the quorum. */
export function explainPartition(
  { hubs }: PartialPartition,
  { title }: Pick<Profile, 'title'>,
  hasQuorum: boolean,
): string {
  const quorum = hasQuorum
    ? 'The ensemble still has a quorum, but the next election may change which members are in it.'
    : `No quorum is confirmed. ${title} may be unable to elect a leader, although these members still reach both sides: ${formatNameList(hubs)}.`;
  return `The network drops packets between these members only. Common reasons are a failed switch or link, a missing route, a network policy and a firewall. ${quorum}`;
}

/**
 * Detects a risk of split brain: the members' voter lists differ so much that two separate groups
 * could each form a majority.
 */
function detectSplitBrainRisk({
  model: { splitBrainRisk },
  view,
}: Evaluation): FindingWithoutSeverity | null {
  if (splitBrainRisk === null) return null;
  const shorten = createNameShortener(view.members);
  const [first, second] = splitBrainRisk.majorities.map((names) =>
    formatNameList(names.map(shorten)),
  );
  return {
    code: 'split-brain-risk',
    certainty: 'confirmed',
    summary: `The members' voter lists allow a split brain: {${first}} and {${second}} can each elect a leader.`,
    evidence: splitBrainRisk.lists.map(
      ({ member, voters }) =>
        `voters according to ${shorten(member)}: ${formatNameList(voters.map(shorten))}`,
    ),
    cause:
      'More than one voter was added, removed or replaced in a single step, and only some members have the new list. The next election can produce two leaders and lose acknowledged writes.',
    remedy: formatFindingRemedy('split-brain-risk'),
  };
}
