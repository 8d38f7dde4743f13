/** Sends and parses `mntr` and `hash`, the two four-letter commands that reveal ZooKeeper's digests. */
import { parseCount } from '../../util/pure/numbers.ts';
import { type ServerTarget, toRequestError } from '../server/connection.ts';
import { isCommandDenied, sendCommand } from './srvr.ts';

/** `mntr` prints about 400 bytes for each top-level node, so it can exceed the usual size limit. */
const MAX_MNTR_BYTES = 4_194_304;
/** A server whose metrics provider is `NullMetricsProvider` prints only these lines. */
const LINE_WITHOUT_METRIC = /^zk_(?:version|server_state|peer_state|observer_master_id)\t/;

/** `unavailable` means that the server does not reveal the count, and null that the count is unknown. */
type MismatchCount = number | 'unavailable' | 'oversized' | null;

/** `denied` means that `hash` is not on the allow list, and `empty` that it lists no transaction yet. */
export type DigestSetting = 'enabled' | 'disabled' | 'denied' | 'empty';

/** Never rejects. */
export function queryMismatchCount(target: ServerTarget): Promise<MismatchCount> {
  const limits = { ...target, maxBytes: MAX_MNTR_BYTES };
  return sendCommand(limits, 'mntr').then(parseMismatchCount, (error) =>
    toRequestError(error).reason === 'too-long' ? 'oversized' : null,
  );
}

/** Resolves to null if the response was lost or not understood. Never rejects. */
export function queryDigestSetting(target: ServerTarget): Promise<DigestSetting | null> {
  return sendCommand(target, 'hash').then(parseDigestSetting, () => null);
}

export function parseMismatchCount(text: string): MismatchCount {
  if (isCommandDenied(text, 'mntr')) return 'unavailable';
  // The line must be complete, because the first digits of a count are a count too.
  const [, value] = /^zk_digest_mismatches_count\t(.*)\r?\n/m.exec(text) ?? [];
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
