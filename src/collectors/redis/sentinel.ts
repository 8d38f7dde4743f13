import { createServerStatus, type ServerStatus } from '../../model/server-status.ts';
import { parseCount } from '../numbers.ts';
import type { ServerStatusAdapter } from '../server/adapter.ts';
import {
  convertUnexpectedReplyToStatus,
  createRedisAdapter,
  type RedisCommandSender,
} from './adapter.ts';
import { getRedisErrorCode, type RedisReply } from './resp.ts';

interface MonitoredMaster {
  readonly name: string;
  /**
   * The number of sentinels known to monitor this master. It includes dead sentinels until
   * `SENTINEL RESET` is run, so they still raise the size of the majority.
   */
  readonly knownSentinels: number;
  /**
   * The number of sentinels that a failover of this master needs: the configured quorum or a
   * majority of the known sentinels, whichever is larger.
   */
  readonly requiredSentinels: number;
}

export function createSentinelAdapter(): ServerStatusAdapter {
  return createRedisAdapter(querySentinel);
}

async function querySentinel(send: RedisCommandSender): Promise<ServerStatus> {
  const [list] = await send([['SENTINEL', 'MASTERS']]);
  if (!Array.isArray(list)) return convertUnexpectedReplyToStatus('SENTINEL MASTERS', list);
  const masters = list.flatMap(parseMaster);
  // A master that is left out could be the one whose failover depends on this sentinel.
  if (masters.length < list.length) return convertUnexpectedReplyToStatus('SENTINEL MASTERS', list);
  if (masters.length === 0)
    return createServerStatus('unknown', { reason: 'the sentinel does not monitor a master' });
  const replies = await send(masters.map(({ name }) => ['SENTINEL', 'CKQUORUM', name]));
  const unexpected = replies.find(
    (reply) => parseUsableCount(reply) === null && getRedisErrorCode(reply) !== 'NOQUORUM',
  );
  if (unexpected !== undefined)
    return convertUnexpectedReplyToStatus('SENTINEL CKQUORUM', unexpected);

  const usable = replies.map(parseUsableCount);
  const lost = masters.find((_, index) => usable[index] === null);
  const problem =
    lost === undefined ? null : `${describeRequirement(lost)}, but fewer than that are reachable`;
  if (usable.every((count) => count === null))
    return createServerStatus('not-serving', { reason: problem });
  const atRisk = masters.find(
    ({ requiredSentinels }, index) => usable[index] === requiredSentinels,
  );
  return createServerStatus('serving', {
    warning: problem,
    stopRisk:
      atRisk === undefined
        ? null
        : `${describeRequirement(atRisk)}, and only that many are reachable`,
  });
}

function parseUsableCount(reply: RedisReply): number | null {
  return typeof reply === 'string' ? parseCount(/^OK (\S+) usable/.exec(reply)?.[1]) : null;
}

/**
 * Parses one entry of the reply to `SENTINEL MASTERS`, which is a list of alternating keys and
 * values.
 */
function parseMaster(entry: RedisReply): MonitoredMaster[] {
  if (!Array.isArray(entry)) return [];
  const getValue = (key: string) =>
    entry.find((_, index) => index % 2 === 1 && entry[index - 1] === key);
  const name = getValue('name');
  const otherSentinels = parseCount(getValue('num-other-sentinels'));
  const quorum = parseCount(getValue('quorum'));
  if (typeof name !== 'string' || otherSentinels === null || quorum === null) return [];
  const knownSentinels = otherSentinels + 1;
  const requiredSentinels = Math.max(quorum, Math.floor(knownSentinels / 2) + 1);
  return [{ name, knownSentinels, requiredSentinels }];
}

function describeRequirement({ name, knownSentinels, requiredSentinels }: MonitoredMaster): string {
  const printableName = name.slice(0, 64).replace(/[^\w.-]/g, '?');
  return `a failover of ${printableName} needs ${requiredSentinels} of the ${knownSentinels} known sentinels`;
}
