/** Detects servers that should be one ensemble, but accept writes independently of each other. */

import type { ServerStatus } from '../../../common/model/server-status.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { isOneShotScan, type TrackedConditionKey } from '../../quorum/conditions.ts';
import { actsAsLeader } from '../../quorum/ensemble/leaders.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { findRivalWriters, readWriterClaim } from '../../quorum/local/rival-writers.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { hasSymptomLasted } from './durations.ts';
import type { FindingWithoutSeverity } from './finding.ts';

const MAY_RUN_ALONE = 'If this server is meant to run alone, set --ensemble-size 1. Otherwise:';

export const ABANDONED_PRIMARY_CAUSE =
  'The other members are gone or cut off. They may have chosen another primary, or may do so when they return.';

/** Lists the writers if there are several. `duplicate-leader` reports those that the sockets show as leaders. */
function listRivalWriters({ view }: Evaluation): string[] {
  const writers = findRivalWriters([...view.reports], ([, report]) => report);
  return writers.every(([, report]) => actsAsLeader(report)) ? [] : writers.map(([name]) => name);
}

/** What the test for a lone writer needs to know about a member besides its server's status. */
interface WriterSituation {
  /** The number of members that the ensemble should have. */
  readonly size: number | null;
  readonly isOutOfQuorum: boolean;
  readonly hasHadPeers: boolean;
}

/** Says how a server accepts writes that no other member receives, or returns null. `diagnose` applies this test too. */
export function classifyLoneWriter(
  status: ServerStatus | null | undefined,
  { size, isOutOfQuorum, hasHadPeers }: WriterSituation,
): 'standalone' | 'primary' | null {
  // A standalone server's size is 1, unless more members are configured or its StatefulSet has other pods.
  if (status?.role === 'standalone') return size === 1 ? null : 'standalone';
  // The first pod of a new ensemble is alone too, but it has never had a peer.
  const isAbandoned = isOutOfQuorum && (hasHadPeers || (status?.failover?.knownVoters ?? 1) > 1);
  const hasSyncedReplica = status?.replication?.problem === null;
  return isAbandoned && readWriterClaim(status).primaryOf !== undefined && !hasSyncedReplica
    ? 'primary'
    : null;
}

function classifyOwnServer({ observation, size, quorumStatus, history }: Evaluation) {
  return classifyLoneWriter(getFreshServerStatus(observation)?.status, {
    size,
    isOutOfQuorum: quorumStatus.inQuorumByLinks.kind === 'out',
    hasHadPeers: history.everLinked,
  });
}

function isStandaloneMember(evaluation: Evaluation): boolean {
  return classifyOwnServer(evaluation) === 'standalone';
}

function isAbandonedPrimary(evaluation: Evaluation): boolean {
  return classifyOwnServer(evaluation) === 'primary';
}

export function listMultipleWriterSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  const symptoms: TrackedConditionKey[] = [];
  if (listRivalWriters(evaluation).length > 0) symptoms.push('finding multiple-writers overlap');
  if (isAbandonedPrimary(evaluation)) symptoms.push('finding accepts-writes-alone primary');
  return symptoms;
}

export function detectMultipleWriters(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { history, observation, size } = evaluation;
  const common = {
    code: 'multiple-writers',
    cause:
      'The configuration of a server lists no other member or names its own pod as the primary, or a former primary has not learned of a failover.',
    remedy: formatFindingRemedy('multiple-writers'),
  } as const;
  // `diagnose` compares all pods itself, and reports a split brain as its own cause.
  if (isOneShotScan(history)) return null;
  const writers = listRivalWriters(evaluation);
  if (writers.length > 0 && hasSymptomLasted(history, 'multiple-writers', 'overlap'))
    return {
      ...common,
      certainty: 'confirmed',
      summary: `Split brain: these members accept writes independently, so their data diverges: ${formatNameList(writers)}.`,
      evidence: writers.map((name) => `${name}: accepts writes as the primary`),
    };
  // Without the peers' reports, nothing shows whether the other members accept writes too.
  if (!isStandaloneMember(evaluation) || observation.queryResults.peers !== null) return null;
  return {
    ...common,
    certainty: 'suspected',
    summary: `This server runs standalone although it should be one of ${size ?? 'several'} voters, and the others may accept writes too.`,
    evidence: ['server status: standalone'],
    remedy: `${MAY_RUN_ALONE} ${common.remedy}`,
  };
}

/** Detects a member that accepts writes without a quorum. The usual repair of a lost quorum can discard them. */
export function detectLoneWriter(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { history, size } = evaluation;
  const isStandalone = isStandaloneMember(evaluation);
  const isAbandoned =
    isAbandonedPrimary(evaluation) && hasSymptomLasted(history, 'accepts-writes-alone', 'primary');
  if (isOneShotScan(history) || !(isStandalone || isAbandoned)) return null;
  const common = {
    code: 'accepts-writes-alone',
    certainty: 'confirmed',
    summary: `This server accepts writes alone although it should be one of ${size ?? 'several'} members. Restoring the others can discard those writes.`,
    remedy: formatFindingRemedy('accepts-writes-alone'),
  } as const;
  if (isStandalone)
    return {
      ...common,
      evidence: ['server status: standalone'],
      cause:
        "The server's configuration lists no other member, for example because an upgrade has reset the number of replicas to one.",
      remedy: `${MAY_RUN_ALONE} ${common.remedy}`,
    };
  return {
    ...common,
    evidence: ['server status: a primary without a synced replica'],
    cause: ABANDONED_PRIMARY_CAUSE,
  };
}

/** The usual repairs make a member rejoin the others, which would discard the writes that only it has. */
export function deferRemediesDuringSplitBrain(
  drafts: readonly FindingWithoutSeverity[],
): readonly FindingWithoutSeverity[] {
  const first =
    drafts.find(({ code }) => code === 'multiple-writers') ??
    drafts.find(({ code }) => code === 'accepts-writes-alone');
  if (first === undefined) return drafts;
  const advice = `Follow the remedy of ${first.code} first.`;
  return drafts.map((draft) => {
    if (draft === first) return draft;
    // After its backup, a single writer needs the usual repair, whereas a split brain has its own procedure.
    return {
      ...draft,
      remedy: first.code === 'multiple-writers' ? advice : `${advice} ${draft.remedy}`,
    };
  });
}
