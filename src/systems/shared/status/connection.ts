import { createRequire } from 'node:module';
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net';
import type * as Tls from 'node:tls';
import { createBoundedBuffer } from '../../../common/io/bounded.ts';
import {
  buildTlsOptions,
  classifyConnectionError,
  type HttpClientConfig,
} from '../../../common/io/client-connection.ts';
import type { StatusRequestFailureReason } from '../../../common/model/evidence.ts';
import { createServerStatus, type ServerStatus } from '../../../common/model/server-status.ts';
import { getErrorCode } from '../../../common/util/pure/errors.ts';
import type { Endpoint } from './hosts.ts';

/** The address, credentials and limits for status requests to the monitored server. */
export interface ServerTarget extends Endpoint {
  /** The address of the pod's separate data server, if the profile has one. */
  readonly dataServer?: Endpoint | undefined;
  /** The address of the server's own HTTP port for administration, if it has one. */
  readonly adminServer?: Endpoint | undefined;
  readonly client?: HttpClientConfig | undefined;
  /** The timeout for one request, including the connect. */
  readonly timeoutMs: number;
  /** The size limit for one response. */
  readonly maxBytes: number;
}

/**
 * A failed status request to the monitored server. The message never includes the server's
 * response, which could contain the credentials that were sent.
 */
export class RequestError extends Error {
  readonly reason: StatusRequestFailureReason;

  constructor(reason: StatusRequestFailureReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Converts any thrown error to a `RequestError` with a reason such as `refused` or `reset`. */
export function toRequestError(error: unknown): RequestError {
  if (error instanceof RequestError) return error;
  const code = getErrorCode(error) ?? 'the request failed';
  // Node.js attaches the received bytes to the errors of its HTTP parser.
  if (error instanceof Error && 'rawPacket' in error && Buffer.isBuffer(error.rawPacket))
    return findTlsRejection(error.rawPacket) ?? new RequestError('not-understood', code);
  return new RequestError(classifyConnectionError(code) ?? 'unreachable', code);
}

/** Returns an error if the bytes begin a TLS alert, with which a listener rejects a plaintext request. */
function findTlsRejection(received: Buffer): RequestError | null {
  const isAlert = received[0] === 0x15 && received[1] === 0x03;
  return isAlert ? new RequestError('reset', 'the listener requires TLS') : null;
}

/** The TLS alerts with which a server rejects a missing or untrusted client certificate. */
const REJECTED_CERTIFICATE = /ALERT_(?:BAD_CERTIFICATE|CERTIFICATE_|UNKNOWN_CA)/;

/**
 * Converts a failed status request to a server status. Only a timeout marks the server as
 * `unresponsive`. Other errors give `unauthorized` or `unknown`, which do not affect readiness.
 */
export function convertErrorToServerStatus(error: unknown): ServerStatus {
  const { reason, message } = toRequestError(error);
  if (REJECTED_CERTIFICATE.test(message)) {
    return createServerStatus('unauthorized', {
      reason: 'the server requires a trusted client certificate',
    });
  }
  return createServerStatus(reason === 'timeout' ? 'unresponsive' : 'unknown', {
    reason: /^[A-Z\d_/]+$/.test(message) ? `the request failed with ${message}` : message,
    ...(reason === 'not-understood' && { isGarbled: true }),
    ...(isMismatch(reason, message) && { isMismatched: true }),
  });
}

/** An `unreachable` error is a mismatch if it comes from TLS, whose codes have underscores, unlike those of the kernel. */
function isMismatch(reason: StatusRequestFailureReason, message: string): boolean {
  if (reason === 'unreachable') return message.includes('_');
  return reason !== 'timeout' && reason !== 'refused';
}

/**
 * The tolerated delay of a request's timer. A longer delay means that this process was paused and
 * may have missed the response, so the timer is restarted once.
 */
const MAX_TIMER_DELAY_MS = 500;

/** Starts a request's timer, which calls `onExpired` with a timeout error after `timeoutMs`. */
export function startRequestTimeout(
  timeoutMs: number,
  onExpired: (error: RequestError) => void,
): NodeJS.Timeout {
  let lateAfterMs = performance.now() + timeoutMs + MAX_TIMER_DELAY_MS;
  const timer = setTimeout(() => {
    if (performance.now() > lateAfterMs) {
      lateAfterMs = Number.POSITIVE_INFINITY;
      timer.refresh();
      return;
    }
    onExpired(new RequestError('timeout', `the server did not respond within ${timeoutMs} ms`));
  }, timeoutMs);
  return timer;
}

export function createResponseTooLargeError(maxBytes: number): RequestError {
  return new RequestError('too-long', `the response is larger than ${maxBytes} bytes`);
}

/** Whether a connection that was opened for one target can be reused for the other. */
export function isSameServerTarget(a: ServerTarget, b: ServerTarget): boolean {
  return (
    a.host === b.host && a.port === b.port && a.listenerId === b.listenerId && a.client === b.client
  );
}

function buildConnectOptions({
  host,
  port,
  mayBeIPv6Only,
  timeoutMs,
}: ServerTarget): TcpNetConnectOpts {
  if (!mayBeIPv6Only) return { host, port };
  const addresses = [
    { address: host, family: 4 },
    { address: '::1', family: 6 },
  ];
  // Node.js tries several addresses only for a name. This lookup sends no DNS request.
  return {
    host: 'localhost',
    port,
    lookup: (_name, _options, callback) => process.nextTick(callback, null, addresses),
    autoSelectFamily: true,
    // The request must time out first, because a refusal from `::1` would hide a hung server.
    autoSelectFamilyAttemptTimeout: Math.ceil(10 * timeoutMs),
  };
}

/** Opens a TCP or TLS socket. Throws if the TLS key or certificate is invalid. */
export function openSocket(target: ServerTarget): Socket {
  const { host, client } = target;
  if (client?.tls == null) return connect(buildConnectOptions(target));
  // The TLS module is loaded on demand to save memory, because most sidecars never use it.
  const tls: typeof Tls = createRequire(import.meta.url)('node:tls');
  const expectedName = client.tls.serverName ?? host;
  return tls.connect({
    ...buildConnectOptions(target),
    ...buildTlsOptions(client.tls, host),
    checkServerIdentity: (_, certificate) => tls.checkServerIdentity(expectedName, certificate),
  });
}

/** Returns the parsed response, or undefined if more bytes are needed. Throws if the bytes are invalid. */
type ResponseParser<Value> = (received: Buffer, hasEnded: boolean) => Value | undefined;

/** A TCP or TLS connection to the monitored server that carries one request at a time. */
export interface Connection {
  readonly target: ServerTarget;
  /**
   * Sends `data` and resolves to the parsed response. On any failure, it rejects and closes the
   * connection. `padding` is sent too if the server has not begun to respond after a moment.
   */
  request<Value>(
    data: string | Buffer,
    parse: ResponseParser<Value>,
    padding?: string,
  ): Promise<Value>;
  isOpen(): boolean;
  close(): void;
}

const PADDING_DELAY_MS = 250;

export function openConnection(target: ServerTarget): Connection {
  const { timeoutMs, maxBytes } = target;
  const socket = openSocket(target).unref();
  let isHandshaking = target.client?.tls != null;
  let pending: { receive(chunk: Buffer | null): void; reject(error: unknown): void } | null = null;

  function fail(error: unknown): void {
    socket.destroy();
    pending?.reject(error);
  }

  // An attempt on a second address uses a new handle, which would keep the process alive.
  socket.on('connect', () => socket.unref());
  socket.on('secureConnect', () => {
    isHandshaking = false;
  });
  socket.on('data', (chunk: Buffer) =>
    pending === null ? socket.destroy() : pending.receive(chunk),
  );
  socket.on('end', () => pending?.receive(null));
  socket.on('error', fail);
  socket.on('close', () =>
    pending?.reject(new RequestError('reset', 'the server closed the connection')),
  );

  async function request<Value>(
    data: string | Buffer,
    parse: ResponseParser<Value>,
    padding?: string,
  ) {
    if (!socket.writable) throw new RequestError('reset', 'the server closed the connection');
    const received = createBoundedBuffer(maxBytes);
    // A TLS handshake timeout must not make the pod unready, because the server may be healthy and
    // expect plaintext. The error is therefore `unreachable` instead of `timeout`.
    const deadline = startRequestTimeout(timeoutMs, (error) =>
      fail(isHandshaking ? new RequestError('unreachable', 'the TLS handshake timed out') : error),
    );
    const sendPadding = (text: string): void => {
      if (received.size() === 0 && socket.writable) socket.write(text);
    };
    const paddingTimer =
      padding === undefined ? undefined : setTimeout(sendPadding, PADDING_DELAY_MS, padding);
    try {
      return await new Promise<Value>((resolve, reject) => {
        function receive(chunk: Buffer | null): void {
          try {
            if (chunk !== null && !received.add(chunk)) throw createResponseTooLargeError(maxBytes);
            const rejection = findTlsRejection(received.view());
            if (rejection !== null) throw rejection;
            const value = parse(received.view(), chunk === null);
            if (value !== undefined) resolve(value);
          } catch (error) {
            fail(error);
          }
        }
        pending = { receive, reject };
        socket.write(data);
      });
    } finally {
      pending = null;
      clearTimeout(deadline);
      clearTimeout(paddingTimer);
    }
  }

  return { target, request, isOpen: () => socket.writable, close: () => void socket.destroy() };
}

/** Puts the length of `bytes` in front of them, as a big-endian 32-bit integer. */
export function prefixLength(bytes: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}
