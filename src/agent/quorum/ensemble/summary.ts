import type { EnsembleReport, EnsembleView } from '../../../common/model/ensemble.ts';
import { needsMajority, type QuorumRule } from '../../../common/model/profile.ts';
import {
  getConditionAge,
  SINGLE_SCAN_CONDITION_TRACKER,
  type TrackedConditionKey,
} from '../conditions.ts';
import { MIN_SHARDS } from '../local/assumed-voters.ts';
import { computeMajorityThreshold } from '../members/resolve-members.ts';
import { getVoterState, hasPeerReports, isMemberReportingQuorum } from './member-facts.ts';
import { findPersistentNetworkPartition, type PartialPartition } from './partition.ts';
import { type ClusterHealthProblem, listEnsembleProblems } from './problems.ts';
import { type ClusterQuorumState, computeClusterQuorumState } from './quorum-model.ts';
import { isQuorum } from './voter-list.ts';

const MAX_PROBLEMS = 32;

/**
 * The kinds of problem that are still reported after the quorum is lost. Other kinds, such as a
 * failed connection between two members, are then only consequences of the outage.
 */
const PROBLEMS_WITHOUT_QUORUM: ReadonlySet<ClusterHealthProblem['kind']> = new Set([
  'cut',
  'absent',
  'out',
  'unseen',
]);

export interface EnsembleSummary {
  readonly model: ClusterQuorumState;
  /**
   * The cluster-wide health summary, as published in the `ensemble` field of the sidecar's JSON
   * report.
   */
  readonly ensemble: EnsembleReport;
  readonly partition: PartialPartition | null;
}

/**
 * Summarizes the health of the whole cluster: how many voters work, how many more may fail, and
 * which problems exist. `at` is the time of the scan in ISO 8601 format.
 */
export function summarizeEnsembleHealth(
  view: EnsembleView,
  rule: QuorumRule,
  { at }: { readonly at: string },
  tracker = SINGLE_SCAN_CONDITION_TRACKER,
): EnsembleSummary {
  const model = computeClusterQuorumState(view, rule);
  const partition = findPersistentNetworkPartition(view, tracker);
  const problems = listEnsembleProblems(view, model, rule, partition);
  const verdict = decideVerdict(view, model, problems);
  const isQuorumReported = view.members.some(isMemberReportingQuorum);
  const relevant =
    verdict === 'broken' || !isQuorumReported
      ? problems.filter(({ kind }) => PROBLEMS_WITHOUT_QUORUM.has(kind))
      : problems;
  const ensemble: EnsembleReport = {
    verdict,
    summary: describeQuorum(verdict, view, model, rule),
    size: model.size,
    inQuorum: verdict === 'unknown' && !isQuorumReported ? null : model.workingVoters,
    spare: verdict === 'healthy' || verdict === 'degraded' ? model.margin : null,
    voters: model.members
      .filter(({ isVoter }) => isVoter)
      .map((member) => ({
        name: member.name,
        state: getVoterState(member),
        ...(view.reports.get(member.name)?.stopping && { stopping: true }),
        ...(member.serving &&
          hasPeerReports(view) &&
          !view.reports.has(member.name) && { unconfirmed: true }),
      })),
    troubles: relevant.slice(0, MAX_PROBLEMS).map((problem) => {
      const durationMs =
        tracker.nowMs - getConditionAge(tracker, toProblemTrackingKey(problem)).sinceMs;
      return { ...problem, since: new Date(Date.parse(at) - durationMs).toISOString() };
    }),
  };
  return { model, ensemble, partition };
}

export function toProblemTrackingKey({ text }: ClusterHealthProblem): TrackedConditionKey {
  return `ensemble-problem ${text}`;
}

/**
 * Creates a cluster summary with the verdict `unknown`, for use when the sidecar cannot read its
 * pod's socket table.
 */
export function createUnknownHealthSummary(size: number | null): EnsembleReport {
  const summary =
    'The state of the ensemble is unknown because quorum-probe cannot read the sockets of this pod';
  return {
    verdict: 'unknown',
    summary,
    size,
    inQuorum: null,
    spare: null,
    voters: [],
    troubles: [],
  };
}

function decideVerdict(
  view: EnsembleView,
  model: ClusterQuorumState,
  problems: readonly ClusterHealthProblem[],
): EnsembleReport['verdict'] {
  const { size, workingVoters } = model;
  if (isQuorumLost(model)) return 'broken';
  if (!hasQuorumEvidence(view, model)) return 'unknown';
  if (problems.some(({ kind }) => kind !== 'unseen')) return 'degraded';
  return problems.length === 0 && size !== null && workingVoters >= size ? 'healthy' : 'unknown';
}

/**
 * If the voters are unknown, the connected members may be replicas, and every missing member may be a
 * voter. A reported quorum then counts only if the smallest possible set of voters would still have a
 * majority, or if a server's status confirms it.
 */
function hasQuorumEvidence(
  { members, reports }: EnsembleView,
  { hasAssumedVoters, size, workingVoters }: ClusterQuorumState,
): boolean {
  const missingCount = (size ?? members.length) - workingVoters;
  const needsStatus =
    hasAssumedVoters && MIN_SHARDS - missingCount < computeMajorityThreshold(MIN_SHARDS);
  return members
    .filter(isMemberReportingQuorum)
    .some(({ name }) => !needsStatus || reports.get(name)?.evidence === 'server');
}

/** Returns true if too few voters work, even if all voters in an unknown state do. */
function isQuorumLost(model: ClusterQuorumState): boolean {
  const { voterList, members, majority, workingVoters, unknownVoters } = model;
  if (model.hasAssumedVoters) return workingVoters + unknownVoters < MIN_SHARDS;
  if (!voterList?.weights) return workingVoters + unknownVoters < (majority ?? 1);
  const names = new Set(members.filter(({ serving }) => serving !== false).map(({ name }) => name));
  return !isQuorum(voterList, { names, unnamed: 0 });
}

function describeQuorum(
  verdict: EnsembleReport['verdict'],
  { members, asked }: EnsembleView,
  { size, majority, workingVoters, unknownVoters, margin, hasAssumedVoters }: ClusterQuorumState,
  rule: QuorumRule,
): string {
  if (verdict === 'broken') {
    if (!needsMajority(rule)) return 'No member is in the cluster';
    return size === null || majority === null || hasAssumedVoters
      ? 'No quorum'
      : `No quorum: too few voters are serving (the ensemble has ${size} and needs ${majority})`;
  }
  if (!members.some(isMemberReportingQuorum)) {
    if (members.some(({ self, report }) => self && report?.verdict === 'unknown'))
      return 'The state of the ensemble is unknown';
    return needsMajority(rule)
      ? 'No member reports a quorum'
      : 'No member reports that it has joined the cluster';
  }
  const working = `${unknownVoters > 0 ? 'at least ' : ''}${workingVoters}${size === null ? '' : ` of ${size}`}`;
  if (hasAssumedVoters)
    return `${working} members are connected; the voters are unknown without the servers' status, which may need a login`;
  if (verdict === 'unknown' && !asked) return 'This member is in the quorum';
  const plural = size === null && workingVoters === 1 ? '' : 's';
  const count = `${working} ${needsMajority(rule) ? `voter${plural} in quorum` : `member${plural} in the cluster`}`;
  if (verdict === 'unknown' || margin === null || size === 1) return count;
  if (margin === 0) return `${count}; cannot tolerate another failure`;
  return `${count}; can tolerate ${margin === 1 ? 'one failure' : `${margin} failures`}`;
}
