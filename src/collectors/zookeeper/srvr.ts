import { connect } from 'node:net';
import type {
  ParsedSrvrResponse,
  ServingResponse,
  SrvrFailure,
  SrvrResponse,
} from '../../model/evidence.ts';
import { createServerStatus, type ServerStatus } from '../../model/server-status.ts';
import { SERVER_MODES } from '../../model/vocabulary.ts';
import { createBoundedBuffer } from '../bounded.ts';

interface SrvrQuestion {
  readonly host: string;
  readonly port: number;
  /** For the whole exchange, connecting included. */
  readonly timeoutMs: number;
  readonly maxBytes: number;
}

/**
 * Sends `srvr`, the one four-letter word on ZooKeeper's default whitelist, to a client port.
 * Never rejects, never waits longer than the time-out, always destroys its socket.
 */
export function querySrvr({
  host,
  port,
  timeoutMs,
  maxBytes,
}: SrvrQuestion): Promise<SrvrResponse> {
  return new Promise((resolve) => {
    const answer = createBoundedBuffer(maxBytes);
    const socket = connect({ host, port });
    const settle = (result: SrvrResponse): void => {
      clearTimeout(deadline);
      socket.destroy();
      resolve(result);
    };
    const fail = (reason: SrvrFailure, detail: string): void =>
      settle({ kind: 'failed', reason, detail });

    const deadline = setTimeout(
      () => fail('timeout', `no complete answer within ${timeoutMs} ms`),
      timeoutMs,
    );
    socket.on('error', (error: NodeJS.ErrnoException) =>
      fail(failureOf(error), error.code ?? error.name),
    );
    socket.on('data', (chunk: Buffer) => {
      if (!answer.add(chunk)) fail('too-long', `more than ${maxBytes} bytes`);
    });
    // The server closes after its answer: only then is it known to be whole.
    socket.on('end', () => {
      if (answer.size() === 0)
        return fail('empty', 'the server closed the connection without an answer');
      const parsed = parseSrvr(answer.text());
      if (parsed === null) return fail('not-understood', 'not a ZooKeeper answer to srvr');
      settle(parsed);
    });
    socket.on('close', () => fail('reset', 'the connection closed before the answer ended'));
    socket.write('srvr');
  });
}

function failureOf({ code }: NodeJS.ErrnoException): SrvrFailure {
  if (code === 'ECONNREFUSED') return 'refused';
  return code === 'ECONNRESET' || code === 'EPIPE' ? 'reset' : 'unreachable';
}

/**
 * Reads a complete answer to `srvr`; `null` for any other text. It is what ZooKeeper's
 * `StatCommand`, `ServerStats.toString` and `NopCommand` print; of a serving server's lines all
 * must be there.
 */
export function parseSrvr(text: string): ParsedSrvrResponse | null {
  if (/^This ZooKeeper instance is not currently serving requests\s*$/.test(text)) {
    return { kind: 'not-serving' };
  }
  if (/^srvr is not executed because it is not in the whitelist\.\s*$/.test(text)) {
    return { kind: 'not-whitelisted' };
  }
  const value = (name: string): string | null =>
    new RegExp(`^${name}: (.{1,200})$`, 'm').exec(text)?.[1]?.trimEnd() ?? null;

  const version = parseVersion(value('Zookeeper version'));
  const zxid = /^0x[\da-f]{1,16}$/.exec(value('Zxid') ?? '')?.[0];
  const mode = SERVER_MODES.find((known) => known === value('Mode'));
  const latencyMs = parseLatency(value('Latency min/avg/max'));
  const received = parseCount(value('Received'));
  const sent = parseCount(value('Sent'));
  const connections = parseCount(value('Connections'));
  const outstanding = parseCount(value('Outstanding'));
  const nodeCount = parseCount(value('Node count'));
  if (version === null || zxid === undefined || mode === undefined || latencyMs === null) {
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

function parseVersion(text: string | null): string | null {
  return (
    /^\d{1,4}(?:\.\d{1,4}){1,3}(?:-(?:alpha|beta|rc)[\d.]{0,8})?/.exec(text ?? '')?.[0] ?? null
  );
}

/** The average is a Java double since 3.6, which prints those below 0.001 and from 10^7 on as `6.0E-4`. */
function parseLatency(text: string | null): ServingResponse['latencyMs'] | null {
  const match = /^(\d{1,15})\/(\d{1,15}(?:\.\d{1,17}(?:E-?\d)?)?)\/(\d{1,15})$/.exec(text ?? '');
  if (match === null) return null;
  return { min: Number(match[1]), avg: Number(match[2]), max: Number(match[3]) };
}

function parseCount(text: string | null): number | null {
  return text !== null && /^\d{1,15}$/.test(text) ? Number(text) : null;
}

/** Converts a response to `srvr` to the system-neutral status. */
export function convertSrvrToStatus(response: SrvrResponse): ServerStatus {
  switch (response.kind) {
    case 'serving': {
      const { mode, zxid, outstanding } = response;
      return mode === 'read-only'
        ? createServerStatus('not-serving', { reason: 'the server is in read-only mode' })
        : createServerStatus('serving', {
            role: mode,
            commits: { position: zxid, pending: outstanding },
          });
    }
    case 'not-serving':
      return createServerStatus('not-serving', {
        reason: 'the server is not currently serving requests',
      });
    case 'not-whitelisted':
      return createServerStatus('unknown', { reason: 'srvr is not in 4lw.commands.whitelist' });
    case 'failed':
      return createServerStatus(response.reason === 'timeout' ? 'unresponsive' : 'unknown', {
        reason: response.detail,
      });
  }
}
