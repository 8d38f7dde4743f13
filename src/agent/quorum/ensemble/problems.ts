import {
  type EnsembleMember,
  type EnsembleProblem,
  type EnsembleTopology,
  getCombinedLinkStatus,
  type MemberPairConnection,
  type SidecarRequestResult,
} from '../../../common/model/ensemble.ts';
import { compareNames, createNameShortener } from '../../../common/model/member-names.ts';
import { needsMajority, type QuorumRule } from '../../../common/model/profile.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import type { MemberFacts } from './member-facts.ts';
import { describePartition, type PartialPartition } from './partition.ts';
import { type ClusterQuorumState, isRequiredConnectionFailing } from './quorum-model.ts';

/**
 * A cluster-wide problem, such as two leaders. The start time (`since`) is added when the report is
 * built.
 */
export type ClusterHealthProblem = Omit<EnsembleProblem, 'since'>;

/**
 * Lists the problems of the whole cluster, such as two leaders, a network partition or a member
 * whose state is unknown. The most serious problem comes first.
 */
export function listEnsembleProblems(
  view: EnsembleTopology,
  model: ClusterQuorumState,
  rule: QuorumRule,
  partition: PartialPartition | null,
): ClusterHealthProblem[] {
  const shorten = createNameShortener(view.members);
  const details = new Map(view.members.map((member) => [member.name, member]));
  const label = ({ name, isVoter }: MemberFacts): string =>
    isVoter ? shorten(name) : `${shorten(name)} (observer)`;
  const problems: ClusterHealthProblem[] = [];
  const add = (
    kind: ClusterHealthProblem['kind'],
    members: readonly string[],
    text: string,
  ): void => {
    problems.push({ kind, members, text });
  };
  if (view.leaders.length > 1)
    add(
      'leaders',
      view.leaders,
      `${formatNameList(view.leaders.map(shorten))} are leaders at the same time`,
    );
  if (partition !== null) {
    const affected = new Set(partition.pairs.flatMap(({ between }) => between));
    add('cut', [...affected].sort(compareNames), describePartition(partition, shorten));
  }
  for (const member of model.members) {
    if (member.reason === 'absent') add('absent', [member.name], `${label(member)} absent`);
  }
  for (const member of model.members) {
    if (member.reason !== 'syncing' && member.reason !== 'not-joined') continue;
    add(
      'out',
      [member.name],
      `${label(member)} ${describeNonWorkingMember(details.get(member.name), rule)}`,
    );
  }
  const failedLinks = listFailedLinks(view, model);
  const unidentified = countUnidentifiedFailures(model);
  if (unidentified > 0 && failedLinks.length === 0)
    add(
      'uncounted',
      [],
      `${unidentified} of the voters ${unidentified === 1 ? 'is' : 'are'} not connected`,
    );
  for (const link of failedLinks) {
    const status = getCombinedLinkStatus(link);
    const text = status === 'one-sided' ? 'is reported by only one of the two members' : status;
    add(
      'link',
      link.between,
      `${link.role} link between ${link.between.map(shorten).join(' and ')} ${text}`,
    );
  }
  for (const { name } of view.mismatches)
    add('members', [name], `${shorten(name)} has a different member list`);
  const unknown = model.members.filter(({ serving }) => serving === null);
  for (const [probe, members] of Map.groupBy(unknown, ({ name }) => details.get(name)?.probe)) {
    add(
      'unseen',
      members.map(({ name }) => name),
      `the state of ${formatNameList(members.map(label))} is unknown${explainUnknown(probe, view)}`,
    );
  }
  return problems;
}

function describeNonWorkingMember(member: EnsembleMember | undefined, rule: QuorumRule): string {
  if (member?.syncing) return 'syncing with the leader';
  if (member?.report?.role === 'looking') return 'looking for a leader';
  if (member?.report?.fault === 'commits-stalled') return 'not committing writes';
  if (member?.report?.fault === 'wrong-primary') return 'watching the wrong primary';
  if (member?.report?.fault === 'not-serving') return 'not serving';
  return needsMajority(rule) ? 'out of the quorum' : 'disconnected from the other members';
}

function explainUnknown(
  probe: SidecarRequestResult | undefined,
  { asked }: EnsembleTopology,
): string {
  if (probe === 'self') return '';
  if (probe === 'answered') return ' (the sidecar responded but could not determine the state)';
  if (asked && (probe === undefined || probe === 'not-asked'))
    return ' (its sidecar was not queried)';
  return asked ? ` (request to the sidecar: ${probe})` : ' without --ask peers';
}

/**
 * Lists the failed connections between members that otherwise work. Connections to a member that is
 * down are omitted, because that member is already reported.
 */
function listFailedLinks(
  { links }: EnsembleTopology,
  { members }: ClusterQuorumState,
): MemberPairConnection[] {
  const joined = new Set(
    members
      .filter(({ serving, reason }) => serving || reason === 'disconnected')
      .map(({ name }) => name),
  );
  return links.filter(
    (link) => isRequiredConnectionFailing(link) && link.between.every((name) => joined.has(name)),
  );
}

/**
 * Counts the voters that are known to be disconnected but cannot be identified. For example, if a
 * mesh proxy hides source addresses, the leader sees that one follower is missing but not which
 * one.
 */
function countUnidentifiedFailures({
  size,
  members,
  workingVoters,
  unknownVoters,
}: ClusterQuorumState): number {
  const identified = members.filter(({ isVoter, serving }) => isVoter && serving === false);
  return size === null ? 0 : size - workingVoters - unknownVoters - identified.length;
}
