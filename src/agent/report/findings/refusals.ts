/** Detects a server that runs, but rejects writes or new connections. */

import { findRefusal } from '../../../common/model/server-status.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { OUTAGE_REMEDIES } from '../../../common/problems/outage-reasons.ts';
import type { RefusalCode } from '../../../common/problems/write-effects.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { formatSentence, formatServerStatus } from '../format.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from './finding.ts';

const LOST_DATA: CauseAndRemedy = {
  cause:
    'Every server with a copy of this data is down, or the data was never assigned to a server. The other data accepts writes unless the system requires all of its data to be available.',
  remedy: OUTAGE_REMEDIES['data-unavailable'],
};

const PAUSED_VOTER: CauseAndRemedy = {
  cause:
    'The voter was paused for more than 2 seconds, or the system clock jumped. It detects no failures until it has run normally for 30 seconds.',
  remedy:
    'If this state lasts or returns, look for slow DNS lookups, CPU throttling, a slow disk and clock changes on the node.',
};

export function detectRejectedWork({
  observation,
  settings,
}: Evaluation): FindingWithoutSeverity | null {
  const status = getFreshServerStatus(observation)?.status;
  const refusal = status && findRefusal(status);
  if (status === undefined || !refusal) return null;
  return {
    code: 'server-rejects-work',
    certainty: 'confirmed',
    summary: formatSentence(refusal.reason),
    evidence: [formatServerStatus(status)],
    cause:
      'The server deliberately rejects requests to protect itself, typically after it reaches a storage or memory limit. This does not affect its vote or its readiness.',
    remedy: settings.profile.advice.acceptWorkAgain ?? formatFindingRemedy('server-rejects-work'),
    ...(status.isVoteSuspended && status.failover && !refusal.code && PAUSED_VOTER),
    ...(refusal.code && EXPLANATION_BY_REFUSAL[refusal.code]),
  };
}

/** The refusals that the server has not chosen, so that the profile's advice about its limits does not apply. */
const EXPLANATION_BY_REFUSAL: Readonly<Partial<Record<RefusalCode, CauseAndRemedy>>> = {
  'primary-down': {
    cause:
      'The primary data server has failed, and no replica has taken over. If this lasts, no replica qualifies, for example because of its priority or because its data is too old.',
    remedy: OUTAGE_REMEDIES['no-primary'],
  },
  loading: {
    cause:
      'The server has restarted as a primary, and is reading its data from disk. Writes fail unless a replica has taken over.',
    remedy: 'Wait until the data is loaded. A restart would make the server start over.',
  },
  'shard-unavailable': LOST_DATA,
  'data-unavailable': LOST_DATA,
};

export function detectRejectedConnections({
  observation,
}: Evaluation): FindingWithoutSeverity | null {
  const refusal = getFreshServerStatus(observation)?.status.connectionRefusal;
  if (refusal === undefined) return null;
  return {
    code: 'server-rejects-connections',
    certainty: 'confirmed',
    summary: `New clients cannot connect, because ${refusal.reason}.`,
    evidence: ['repeated requests on a new connection have failed'],
    cause:
      'The server has reached its limit of clients or of open files. Clients that are already connected can still work, so this does not affect readiness.',
    remedy: formatFindingRemedy('server-rejects-connections'),
  };
}
