/** Recognizes the loss of a server whose effect on writes only the unreadable status would show. */
import { listOptionalDataPorts } from '../../common/model/profile.ts';
import { isReadable } from '../../common/model/server-status.ts';
import type { Evaluation } from '../quorum/evaluation.ts';
import { getFreshServerStatus } from '../quorum/local/server-faults.ts';
import { mayHaveLostShard, UNREAD_SHARDS_REASON } from '../quorum/local/unread-shards.ts';
import { hasHadDataServer } from './findings/stop-risks.ts';

/** A voter keeps one connection for commands and one for messages to each data server that it watches. */
const CONNECTIONS_PER_DATA_SERVER = 2;

/** Says why writes may fail although the member is in a quorum, or returns null. Readiness ignores this doubt. */
export function explainUnreadLoss(evaluation: Evaluation): string | null {
  if (mayHaveLostShard(evaluation)) return UNREAD_SHARDS_REASON;
  return mayHaveLostPrimary(evaluation)
    ? 'a data server is missing, and only the server knows whether a primary still works: let the sidecar read its status, with QUORUM_PROBE_SERVER_PASSWORD if it needs a login'
    : null;
}

/** Applies only if each voter has a data server in its pod, because their number is otherwise unknown. */
function mayHaveLostPrimary(evaluation: Evaluation): boolean {
  const { settings, observation, quorumStatus, table, sockets, size } = evaluation;
  const status = getFreshServerStatus(observation)?.status;
  const ports =
    settings.profile.dataCheck === 'status' ? listOptionalDataPorts(settings.profile) : [];
  if (ports.length === 0 || size === null || status === undefined || isReadable(status))
    return false;
  if (
    settings.isJudgedWithPeers ||
    quorumStatus.inQuorum.kind !== 'in' ||
    !hasHadDataServer(evaluation)
  )
    return false;
  const outbound = ports.reduce(
    (sum, port) =>
      sum + (table.ports.get(port)?.states.established ?? 0) - (sockets.clientLinks.get(port) ?? 0),
    0,
  );
  return outbound < CONNECTIONS_PER_DATA_SERVER * size;
}
