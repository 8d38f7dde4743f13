import type {
  ParsedSrvrResponse,
  ServingSrvrResponse,
  SrvrResponse,
} from '../../../common/model/evidence.ts';
import {
  type CommitProgress,
  createServerStatus,
  type ServerStatus,
} from '../../../common/model/server-status.ts';
import { SERVER_MODES } from '../../../common/model/vocabulary.ts';
import { parseCount, parseDecimal } from '../../../common/util/pure/numbers.ts';
import {
  convertErrorToServerStatus,
  openConnection,
  RequestError,
  type ServerTarget,
  toRequestError,
} from '../../shared/status/connection.ts';

/**
 * A server that expects TLS waits for the fifth byte of a record header, and would appear to hang.
 * Only a silent server gets that byte, because a server that closes a connection with unread data
 * resets it.
 */
const TLS_HEADER_PADDING = '\n';

type Command = 'srvr' | 'mntr' | 'hash';

/** Sends a four-letter command. The response is complete only when the server closes the connection. */
export async function sendCommand(target: ServerTarget, command: Command): Promise<string> {
  const connection = openConnection(target);
  const text = await connection.request(
    command,
    (received, hasEnded) => (hasEnded ? received.toString() : undefined),
    TLS_HEADER_PADDING,
  );
  connection.close();
  return text;
}

/** Returns true if `text` says that the command is not in `4lw.commands.whitelist`. */
export function isCommandDenied(text: string, command: Command): boolean {
  return text.trimEnd() === `${command} is not executed because it is not in the whitelist.`;
}

/**
 * Requests ZooKeeper's status with `srvr`, the only one of its "four-letter" admin commands that is
 * enabled by default. Never rejects.
 */
export async function querySrvr(target: ServerTarget): Promise<SrvrResponse> {
  try {
    const text = await sendCommand(target, 'srvr');
    if (text === '')
      return {
        kind: 'failed',
        reason: 'empty',
        detail: 'the server closed the connection without a response',
      };
    return (
      parseSrvr(text) ?? {
        kind: 'failed',
        reason: 'not-understood',
        detail: 'cannot parse the response to the srvr status command',
      }
    );
  } catch (error) {
    const { reason, message } = toRequestError(error);
    return { kind: 'failed', reason, detail: message };
  }
}

/**
 * Parses the response to the `srvr` status command (`StatCommand` in ZooKeeper's source,
 * `ServerStatCommand` in ClickHouse Keeper's). Returns null for any other text, or if a required
 * line is missing.
 */
export function parseSrvr(text: string): ParsedSrvrResponse | null {
  if (/^This (?:ZooKeeper )?instance is not currently serving requests\s*$/.test(text)) {
    return { kind: 'not-serving' };
  }
  if (isCommandDenied(text, 'srvr')) return { kind: 'not-whitelisted' };
  const readLine = (name: string): string | null =>
    new RegExp(`^${name} ?: (.{1,200})$`, 'm').exec(text)?.[1]?.trimEnd() ?? null;

  const version = parseVersion(
    readLine('Zookeeper version') ??
      readLine('ClickHouse Keeper version')?.replace(/^v/, '') ??
      null,
  );
  const zxid = parseZxid(readLine('Zxid') ?? '');
  const mode = SERVER_MODES.find((known) => known === readLine('Mode'));
  const latencyMs = parseLatency(readLine('Latency min/avg/max'));
  const received = parseCount(readLine('Received'));
  const sent = parseCount(readLine('Sent'));
  const connections = parseCount(readLine('Connections'));
  const outstanding = parseCount(readLine('Outstanding'));
  const nodeCount = parseCount(readLine('Node count'));
  if (version === null || zxid === null || mode === undefined || latencyMs === null) {
    return null;
  }
  if (received === null || sent === null || connections === null) return null;
  if (outstanding === null || nodeCount === null) return null;
  return {
    kind: 'serving',
    mode,
    version,
    zxid,
    outstanding,
    connections,
    nodeCount,
    latencyMs,
    received,
    sent,
  };
}

/**
 * Parses a transaction ID (zxid) and returns it in hexadecimal. Decimal input is accepted because
 * older releases of ClickHouse Keeper print it that way.
 */
function parseZxid(text: string): string | null {
  if (/^\d{1,19}$/.test(text)) return `0x${BigInt(text).toString(16)}`;
  return /^0x[\da-f]{1,16}$/.test(text) ? text : null;
}

function parseVersion(text: string | null): string | null {
  return (
    /^\d{1,4}(?:\.\d{1,4}){1,3}(?:-(?:alpha|beta|rc)[\d.]{0,8})?/.exec(text ?? '')?.[0] ?? null
  );
}

/**
 * Parses a `min/avg/max` latency such as `0/1.5/12`. Since ZooKeeper 3.6 the average is a Java
 * double, which can be printed as `6.0E-4`. That form does not depend on the server's locale.
 */
function parseLatency(text: string | null): ServingSrvrResponse['latencyMs'] | null {
  const [min = null, avg = null, max = null, ...rest] = (text ?? '').split('/').map(parseDecimal);
  return min === null || avg === null || max === null || rest.length > 0 ? null : { min, avg, max };
}

/** ClickHouse Keeper's versions start with the year. */
const FIRST_KEEPER_MAJOR_VERSION = 21;

/** Returns the position, and the number of entries if equal positions must have equal numbers. */
function readComparablePosition({
  version,
  zxid,
  nodeCount,
}: ServingSrvrResponse): Pick<CommitProgress, 'position' | 'entries'> {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  // Keeper also counts the nodes that each server creates for itself, such as /keeper/availability_zone.
  if (major >= FIRST_KEEPER_MAJOR_VERSION) return { position: zxid };
  // ZooKeeper 3.5 adds /zookeeper/config without a transaction, so older servers are compared only with each other.
  return { position: major === 3 && minor < 5 ? `${zxid}/3.4` : zxid, entries: nodeCount };
}

/**
 * Converts the response to ZooKeeper's `srvr` command to the `ServerStatus` type that all monitored
 * systems share.
 */
export function convertSrvrToStatus(response: SrvrResponse): ServerStatus {
  switch (response.kind) {
    case 'serving': {
      const { mode, outstanding, sent } = response;
      return mode === 'read-only'
        ? createServerStatus('not-serving', { reason: 'the server is in read-only mode' })
        : createServerStatus('serving', {
            role: mode,
            commits: { ...readComparablePosition(response), pending: outstanding, responses: sent },
          });
    }
    case 'not-serving':
      return createServerStatus('not-serving', {
        reason: 'the server is not currently serving requests',
      });
    case 'not-whitelisted':
      return createServerStatus('unknown', {
        reason: 'the srvr status command is disabled because it is not in 4lw.commands.whitelist',
        isMismatched: true,
      });
    case 'failed':
      return convertErrorToServerStatus(new RequestError(response.reason, response.detail));
  }
}
