/** Parses the reply to `SENTINEL MASTERS`. */

import type { Failover, WatchedPrimary } from '../../../common/model/server-status.ts';
import { parseCount } from '../../../common/util/pure/numbers.ts';
import { type RedisReply, readMapValue } from '../../shared/redis/status/resp.ts';
import { extractHost } from '../../shared/status/hosts.ts';

export interface MonitoredMaster {
  readonly name: string;
  readonly port: number;
  readonly flags: readonly string[];
  readonly primary: WatchedPrimary;
  /** True if the sentinels agree that the master is down, and no replica has been promoted yet. */
  readonly isDown: boolean;
  readonly knownReplicas: number;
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

/** The flags of a master that forbid a stop (`addReplySentinelRedisInstance`), and what they say about it. */
const FAILOVER_FLAGS = [
  ['failover_in_progress', 'is being failed over'],
  ['o_down', 'is down'],
  ['s_down', 'is down'],
  ['disconnected', 'is unreachable'],
] as const;

/** A failover normally promotes a replica within three seconds after the master counts as down. */
const LOST_AFTER_MS = 10_000;
/** The sidecars send this list to each other, so it must fit the limits of a peer's report. */
const MAX_SHARED_PRIMARIES = 64;
/** If the list is too long, the working masters are dropped first. */
const STATES_BY_URGENCY: readonly WatchedPrimary['state'][] = ['lost', 'unsettled', 'working'];
const MAX_ADDRESS_LENGTH = 253;

/** Returns null unless every entry is understood, because any master's failover may depend on this sentinel. */
export function parseMasters(list: RedisReply | undefined): MonitoredMaster[] | null {
  if (!Array.isArray(list)) return null;
  const masters = list.flatMap(parseMaster);
  return masters.length === list.length ? masters : null;
}

/**
 * Parses one entry of the reply to `SENTINEL MASTERS`, which is a list of alternating keys and
 * values.
 */
function parseMaster(entry: RedisReply): MonitoredMaster[] {
  const getValue = (key: string) => readMapValue(entry, key);
  const name = getValue('name');
  const otherSentinels = parseCount(getValue('num-other-sentinels'));
  const quorum = parseCount(getValue('quorum'));
  if (typeof name !== 'string' || otherSentinels === null || quorum === null) return [];
  const port = parseCount(getValue('port'));
  const flags = getValue('flags');
  if (port === null || typeof flags !== 'string') return [];
  const knownSentinels = otherSentinels + 1;
  const requiredSentinels = Math.max(quorum, Math.floor(knownSentinels / 2) + 1);
  const knownReplicas = parseCount(getValue('num-slaves')) ?? 0;
  // The sentinel that leads a failover lists the old master until the other replicas have synced,
  // but already gives clients the new one (`sentinelGetCurrentMasterAddress`).
  const isReplaced = /^(?:reconf_slaves|update_config)$/.test(getValue('failover-state') ?? '');
  const primary: WatchedPrimary = {
    group: formatMasterName(name),
    id: /^\w{1,40}$/.exec(getValue('runid') ?? '')?.[0] ?? '',
    address: readInstanceAddress(entry),
    state: isReplaced ? 'unsettled' : readMasterState(entry),
  };
  const isDown = flags.includes('o_down') && !isReplaced;
  const counts = { knownReplicas, knownSentinels, requiredSentinels };
  return [{ name, port, flags: flags.split(','), primary, isDown, ...counts }];
}

/** Returns the address of a master or a replica in a sentinel's list. */
export function readInstanceAddress(entry: RedisReply): string {
  const host = extractHost(readMapValue(entry, 'ip')) ?? '?';
  return `${host}:${parseCount(readMapValue(entry, 'port')) ?? '?'}`.slice(-MAX_ADDRESS_LENGTH);
}

function readMasterState(entry: RedisReply): WatchedPrimary['state'] {
  const readMs = (key: string) => parseCount(readMapValue(entry, key));
  // A sentinel in TILT mode marks no master as down, but it still records the replies to its pings.
  const overdueMs =
    (readMs('last-ok-ping-reply') ?? 0) - (readMs('down-after-milliseconds') ?? Infinity);
  if (Math.max(readMs('s-down-time') ?? 0, overdueMs) >= LOST_AFTER_MS) return 'lost';
  const isWorking =
    readMapValue(entry, 'flags') === 'master' &&
    readMapValue(entry, 'role-reported') === 'master' &&
    Boolean(readMapValue(entry, 'runid'));
  return isWorking ? 'working' : 'unsettled';
}

export function describeFailover(masters: readonly MonitoredMaster[]): Failover {
  const down = masters.filter(({ isDown }) => isDown);
  const [activity = null] = [...down, ...masters].flatMap(({ name, flags }) =>
    FAILOVER_FLAGS.filter(([flag]) => flags.includes(flag)).map(
      ([, state]) => `the master ${formatMasterName(name)} ${state}`,
    ),
  );
  return {
    activity,
    ...(down.length > 0 && { isPrimaryDown: true }),
    ports: [...new Set(masters.map(({ port }) => port))],
    primaries: masters
      .map(({ primary }) => primary)
      .sort((a, b) => STATES_BY_URGENCY.indexOf(a.state) - STATES_BY_URGENCY.indexOf(b.state))
      .slice(0, MAX_SHARED_PRIMARIES),
  };
}

export function formatMasterName(name: string): string {
  return name.slice(0, 64).replace(/[^\w.-]/g, '?');
}
