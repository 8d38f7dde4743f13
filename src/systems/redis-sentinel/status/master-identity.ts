/** Finds out which of a sentinel's masters the Redis server in the same pod is. */

import type { Replication, ServerStatus } from '../../../common/model/server-status.ts';
import { parseCount } from '../../../common/util/pure/numbers.ts';
import type { RedisCommandSender } from '../../shared/redis/status/adapter.ts';
import { readInfoField } from '../../shared/redis/status/resp.ts';
import type { MonitoredMaster } from './monitored-masters.ts';

type MasterIdentity = Pick<Replication, 'watchedGroup' | 'isNamedPrimary'>;

/** `masters` is null if the sentinel has not answered. */
type MasterIdentifier = (
  send: RedisCommandSender,
  server: ServerStatus,
  masters: readonly MonitoredMaster[] | null,
) => Promise<MasterIdentity>;

/** The result remembers the server's group, because a sentinel that has stopped or failed the server over no longer shows it. */
export function createMasterIdentifier(): MasterIdentifier {
  let watchedGroup: string | undefined;
  return async (send, { replication, refusal }, masters) => {
    if (replication?.role !== 'primary') return {};
    if (masters === null) return watchedGroup === undefined ? {} : { watchedGroup };
    if (masters.length <= 1) {
      watchedGroup = undefined;
      if (refusal === undefined) return {};
    }
    // An announced address does not always show which pod it belongs to, but the run ID does.
    const [info] = await send([['INFO', 'server']]);
    const id = readInfoField(info, 'run_id');
    const port = parseCount(readInfoField(info, 'tcp_port'));
    const candidates = masters.filter((one) => masters.length === 1 || one.port === port);
    const own =
      masters.find(({ primary }) => primary.id === id) ??
      masters.find(({ primary }) => primary.group === watchedGroup) ??
      (candidates.length === 1 ? candidates[0] : undefined);
    if (masters.length > 1) watchedGroup = own?.primary.group;
    const isNamedPrimary = own !== undefined && own.primary.id === id;
    const areOthersWorking =
      masters.length > 0 &&
      (own ? [own] : masters).every(({ primary }) => primary.state === 'working');
    return {
      ...(watchedGroup !== undefined && { watchedGroup }),
      ...(id !== undefined && (isNamedPrimary || areOthersWorking) && { isNamedPrimary }),
    };
  };
}
