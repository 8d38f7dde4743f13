/** Sends and parses `mntr` and `hash`, the four-letter commands that reveal ZooKeeper's digests and the state of its log. */
import { getField, getList, getNonNegativeInteger } from '../../../common/util/pure/json-fields.ts';
import { parseCount } from '../../../common/util/pure/numbers.ts';
import { type ServerTarget, toRequestError } from '../../shared/status/connection.ts';
import { createAdminClient } from './admin-server.ts';
import { isCommandDenied, sendCommand } from './srvr.ts';

/** `mntr` prints about 400 bytes for each top-level node, so it can exceed the usual size limit. */
const MAX_MNTR_BYTES = 4_194_304;
/** A server whose metrics provider is `NullMetricsProvider` prints only these lines. */
const LINE_WITHOUT_METRIC = /^zk_(?:version|server_state|peer_state|observer_master_id)\t/;

/** `unavailable` means that the server does not reveal the count, and null that the count is unknown. */
export type MismatchCount = number | 'unavailable' | 'oversized' | null;

/** `denied` means that `hash` is not on the allow list, and `empty` that it lists no transaction yet. */
export type DigestSetting = 'enabled' | 'disabled' | 'denied' | 'empty';

/** The numbers of requests that were queued for the transaction log, and that were flushed to it. */
export interface LogCounters {
  readonly queued: number;
  readonly flushed: number;
}

/** The values that the sidecar reads from `mntr`. A value is null if the response lacks it. */
export interface Metrics {
  readonly mismatches: MismatchCount;
  readonly outstanding: number | null;
  readonly log: LogCounters | null;
}

/** No method rejects. */
export interface DigestCommands {
  queryMetrics(target: ServerTarget): Promise<Metrics>;
  /** Resolves to null if the response was lost or not understood. */
  queryDigestSetting(target: ServerTarget): Promise<DigestSetting | null>;
}

const NO_METRICS = { outstanding: null, log: null };
const MISSING_COUNTS = { absent: 'unavailable', lost: null, oversized: 'oversized' } as const;

/** A command that the server denies goes to its AdminServer from then on, so the result is valid only until the server restarts. */
export function createDigestCommands(): DigestCommands {
  const queryAdminServer = createAdminClient();
  let isMntrDenied = false;
  let isHashDenied = false;

  async function queryMetrics(target: ServerTarget): Promise<Metrics> {
    const limits = { ...target, maxBytes: MAX_MNTR_BYTES };
    if (!isMntrDenied) {
      const text = await sendCommand(limits, 'mntr');
      isMntrDenied = target.adminServer !== undefined && isCommandDenied(text, 'mntr');
      const readCount = (name: string) => parseCount(readMetric(text, name));
      if (!isMntrDenied)
        return { mismatches: parseMismatchCount(text), ...readCounters(readCount) };
    }
    const response = await queryAdminServer(limits, 'mntr');
    if (response.kind !== 'json')
      return { mismatches: MISSING_COUNTS[response.kind], ...NO_METRICS };
    const readCount = (name: string) => getNonNegativeInteger(response.json, name);
    // A server that does not serve returns an error, and one without a metrics provider only its version and state.
    const withoutCount = getField(response.json, 'error') ? null : 'unavailable';
    return {
      mismatches: readCount('digest_mismatches_count') ?? withoutCount,
      ...readCounters(readCount),
    };
  }

  async function queryDigestSetting(target: ServerTarget): Promise<DigestSetting | null> {
    if (!isHashDenied) {
      const setting = parseDigestSetting(await sendCommand(target, 'hash'));
      isHashDenied = setting === 'denied';
      if (!isHashDenied) return setting;
    }
    const response = await queryAdminServer({ ...target, maxBytes: MAX_MNTR_BYTES }, 'hash');
    if (response.kind !== 'json') return response.kind === 'lost' ? null : 'denied';
    if (getField(response.json, 'error')) return null;
    const digest = getField(getList(response.json, 'digests').at(-1), 'digest');
    if (typeof digest !== 'number') return 'empty';
    return digest === 0 ? 'disabled' : 'enabled';
  }

  return {
    queryMetrics: (target) =>
      queryMetrics(target).catch((error: unknown) => ({
        mismatches: toRequestError(error).reason === 'too-long' ? 'oversized' : null,
        ...NO_METRICS,
      })),
    queryDigestSetting: (target) => queryDigestSetting(target).catch(() => null),
  };
}

function readCounters(readCount: (name: string) => number | null): Omit<Metrics, 'mismatches'> {
  const queued = readCount('sync_processor_request_queued');
  const flushed = readCount('cnt_sync_processor_queue_and_flush_time_ms');
  return {
    outstanding: readCount('outstanding_requests'),
    log: queued === null || flushed === null ? null : { queued, flushed },
  };
}

/** The line must be complete, because the first digits of a count are a count too. */
function readMetric(text: string, name: string): string | undefined {
  return new RegExp(`^zk_${name}\\t(.*)\\r?\\n`, 'm').exec(text)?.[1];
}

export function parseMismatchCount(text: string): MismatchCount {
  if (isCommandDenied(text, 'mntr')) return 'unavailable';
  const value = readMetric(text, 'digest_mismatches_count');
  if (value !== undefined) return parseCount(value);
  if (!text.endsWith('\n') || !/^zk_server_state\t/m.test(text)) return null;
  const isOldRelease = /^zk_version\t3\.[0-5]\./.test(text);
  const lines = text.trimEnd().split('\n');
  return isOldRelease || lines.every((line) => LINE_WITHOUT_METRIC.test(line))
    ? 'unavailable'
    : null;
}

/**
 * `hash` lists the digest after every 128th transaction (`DataTree.logZxidDigest`). With
 * `zookeeper.digest.enabled=false`, each of those digests is 0.
 */
export function parseDigestSetting(text: string): DigestSetting | null {
  if (isCommandDenied(text, 'hash')) return 'denied';
  if (text === '') return 'empty';
  const [, digest] = /(?:^|\n)[\da-f]{1,16}: (-?\d{1,19})\r?\n$/.exec(text) ?? [];
  if (digest === undefined) return null;
  return digest === '0' ? 'disabled' : 'enabled';
}
