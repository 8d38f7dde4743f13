/**
 * Reports the lasting states of the server that hold a stop. Such a state also keeps the ensemble from
 * surviving a crash, so it must be visible before anyone asks to stop a pod.
 */

import type { ServerStatus } from '../../../common/model/server-status.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { isOneShotScan } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { formatPeer } from '../format.ts';
import type { FindingWithoutSeverity } from './finding.ts';
import { blameOldPrimaryAddress } from './stale-addresses.ts';

export function hasHadDataServer({ observation, history }: Evaluation): boolean {
  return (
    observation.queryResults.server?.status.replication !== undefined ||
    history.flags.has('had-data-server')
  );
}

/** A single scan cannot tell these states from a normal restart. `diagnose` has causes of its own for them. */
export function detectStopRisks(evaluation: Evaluation): FindingWithoutSeverity[] {
  if (isOneShotScan(evaluation.history)) return [];
  const status = getFreshServerStatus(evaluation.observation)?.status;
  if (status === undefined) return [];
  return [
    findBrokenReplication(status, evaluation) ?? findStoppedDataServer(status, evaluation),
    findDownMembers(status, evaluation) ?? findUnsafeStop(status),
    findIncompleteStatus(status, evaluation),
  ].filter((finding) => finding !== null);
}

function findBrokenReplication(
  { replication }: ServerStatus,
  evaluation: Evaluation,
): FindingWithoutSeverity | null {
  if (replication?.problem == null || replication.role === 'unknown') return null;
  return {
    code: 'replication-broken',
    certainty: 'confirmed',
    summary: `The data server in this pod ${replication.problem}, so ${replication.role === 'primary' ? 'a failover would fail or lose writes' : 'it cannot take over from it'}.`,
    evidence: [`server status: the ${replication.role} ${replication.problem}`],
    cause:
      'A replica is still copying the data, cannot reach its primary, follows a former primary, or has a wrong replication password.',
    remedy: formatFindingRemedy('replication-broken'),
    ...blameOldPrimaryAddress(evaluation),
  };
}

function findStoppedDataServer(
  { replication, failover }: ServerStatus,
  { history }: Evaluation,
): FindingWithoutSeverity | null {
  const isOnlyVoterLeft = failover !== undefined && replication === undefined;
  if (!isOnlyVoterLeft || !history.flags.has('had-data-server')) return null;
  return {
    code: 'replication-broken',
    certainty: 'confirmed',
    summary: 'The data server in this pod has stopped, so the data has one copy less.',
    evidence: ["nothing listens on the data server's port any longer"],
    cause: 'The data server has crashed or cannot start, while the voter beside it keeps running.',
    remedy: "Read the log of the data server's container (kubectl logs --previous).",
  };
}

function findDownMembers(
  { downPeers = [] }: ServerStatus,
  evaluation: Evaluation,
): FindingWithoutSeverity | null {
  if (downPeers.length === 0) return null;
  const names = formatNameList(downPeers.map((address) => formatPeer(evaluation, address)));
  return {
    code: 'members-down',
    certainty: 'confirmed',
    summary: `The server regards these members as down: ${names}. Writes fail for any data that has too few replicas on the others.`,
    evidence: [`server status: members that are down: ${downPeers.length}`],
    cause:
      'The members have stopped or are cut off. quorum-probe cannot see which members hold the replicas of which data, so it cannot tell whether writes fail.',
    remedy: formatFindingRemedy('members-down'),
  };
}

function findUnsafeStop({
  stopRisk,
  isStopRiskRoutine,
  replication,
  failover,
}: ServerStatus): FindingWithoutSeverity | null {
  const isExplained = failover?.primaries?.some(({ state }) => state === 'lost') === true;
  const risk = stopRisk ?? replication?.writeRisk ?? (isExplained ? null : failover?.activity);
  if (risk == null || isStopRiskRoutine) return null;
  return {
    code: 'stop-unsafe',
    certainty: 'confirmed',
    summary: `The ensemble may not survive the loss of this member, because ${risk}.`,
    evidence: [`server status: ${risk}`],
    cause:
      'Another member has failed or is still recovering, or the configuration leaves no spare member.',
    remedy: formatFindingRemedy('stop-unsafe'),
  };
}

/** `server-login-rejected` already reports a request that the status marks as denied. */
function findIncompleteStatus(
  status: ServerStatus,
  { settings }: Evaluation,
): FindingWithoutSeverity | null {
  const { unreadRefusal, unreadStopRisk, replication, deniedRequest } = status;
  const unreadData =
    replication?.role === 'unknown' ? `the data server ${replication.problem}` : undefined;
  const gap = unreadRefusal ?? unreadStopRisk ?? unreadData;
  if (gap === undefined || deniedRequest !== undefined || status.state === 'unauthorized')
    return null;
  return {
    code: 'server-status-incomplete',
    hasReducedSeverity: settings.isStatusOptional === true,
    certainty: 'confirmed',
    summary: `quorum-probe can miss failing writes or an unsafe stop, because ${gap}.`,
    evidence: [`server status: ${gap}`],
    cause: 'The login lacks a permission, or the server does not answer the request in time.',
    remedy: formatFindingRemedy('server-status-incomplete'),
  };
}
