import type { ClientRequest, IncomingMessage } from 'node:http';
import { http, loadHttps } from '../util/node-http.ts';
import { createBoundedBuffer } from './bounded.ts';
import {
  buildTlsOptions,
  classifyConnectionError,
  type HttpClientConfig,
} from './client-connection.ts';

const PLAIN_HTTP_CLIENT: HttpClientConfig = { tls: null, authorization: null };

export interface HttpGetOptions {
  readonly host: string;
  /** The server's host name, if `host` is an IP address. */
  readonly name?: string;
  readonly client?: HttpClientConfig | undefined;
  readonly port: number;
  readonly path: string;
  /** The timeout for the whole request, including the connect. */
  readonly timeoutMs: number;
  /** The size limit for the response body. */
  readonly maxBytes: number;
  /** A status besides 200 whose body is returned. */
  readonly acceptedStatus?: number;
}

/** The body of a 200 response, or the reason why the request failed. */
export type HttpGetResult =
  | { readonly kind: 'body'; readonly text: string; readonly elapsedMs: number }
  /** No byte of the response arrived before the timeout. */
  | { readonly kind: 'timeout'; readonly reason: string }
  | { readonly kind: 'refused'; readonly reason: string }
  | { readonly kind: 'reset'; readonly reason: string }
  /** The status was not 200. Redirects are not followed. */
  | { readonly kind: 'http-error'; readonly status: number; readonly reason: string }
  /** The response body exceeds `maxBytes`. */
  | { readonly kind: 'too-long'; readonly reason: string }
  /** The response is not valid HTTP, or was incomplete at the timeout. */
  | { readonly kind: 'invalid'; readonly reason: string; readonly isLate?: true }
  | { readonly kind: 'no-route'; readonly reason: string }
  /**
   * The request failed for a local reason, which says nothing about the remote host: the host name
   * did not resolve, or this process was suspended.
   */
  | { readonly kind: 'not-asked'; readonly reason: string };

const MAX_HEADER_BYTES = 8192;

/**
 * The tolerated delay of a request's timer. A longer delay means that this process was paused and
 * may have missed the response, so the timeout does not count against the remote host.
 */
const MAX_TIMER_DELAY_MS = 100;

/**
 * Sends one GET request over a new connection, within the time and size limits. It never rejects.
 */
export function sendHttpGetWithLimits(request: HttpGetOptions): Promise<HttpGetResult> {
  const { timeoutMs, maxBytes } = request;
  return new Promise((resolve) => {
    const startedMs = performance.now();
    const body = createBoundedBuffer(maxBytes);
    const outgoing = createHttpGetRequest(request);
    const settle = (result: HttpGetResult): void => {
      cancelTimeout();
      outgoing.destroy();
      resolve(result);
    };
    const elapsedMs = (): number => performance.now() - startedMs;

    const cancelTimeout = startHttpTimeout(
      timeoutMs,
      () => outgoing.socket?.bytesRead ?? 0,
      settle,
    );

    outgoing.on('error', (error: NodeJS.ErrnoException) => settle(classifyError(error)));
    // The quorum-probe sidecars never send 1xx responses. The request fails on the first one,
    // because an endless stream of them would keep this process busy.
    outgoing.on('information', () =>
      settle({ kind: 'invalid', reason: 'the server sent an unexpected HTTP 1xx response' }),
    );
    outgoing.on('response', (response) => {
      const failure = checkResponseHead(response, request);
      if (failure !== null) return settle(failure);
      response.on('data', (chunk: Buffer) => {
        // The raw bytes on the socket are limited too, because chunked transfer encoding can make a
        // response six times as large as its body.
        const exceedsRawLimit = (outgoing.socket?.bytesRead ?? 0) > maxBytes + MAX_HEADER_BYTES;
        if (exceedsRawLimit || !body.add(chunk)) settle(createTooLongResult(maxBytes));
      });
      response.on('error', (error: NodeJS.ErrnoException) => settle(classifyError(error)));
      response.on('end', () => settle({ kind: 'body', text: body.text(), elapsedMs: elapsedMs() }));
    });
    outgoing.on('close', () =>
      settle({ kind: 'reset', reason: 'the connection was closed before a response arrived' }),
    );
    outgoing.end();
  });
}

export function createHttpGetRequest({
  host,
  port,
  path,
  name = host,
  client = PLAIN_HTTP_CLIENT,
}: HttpGetOptions): ClientRequest {
  const { tls, authorization } = client;
  const options = {
    host,
    port,
    path,
    method: 'GET',
    agent: false,
    maxHeaderSize: MAX_HEADER_BYTES,
    headers: {
      accept: 'application/json',
      'accept-encoding': 'identity',
      ...(authorization === null ? {} : { authorization }),
    },
  };
  if (tls === null) return http.request(options);
  return loadHttps().request({ ...options, ...buildTlsOptions(tls, name.replace(/\.$/, '')) });
}

/** Calls `onTimeout` with the failure after `timeoutMs`. Returns a function that cancels the call. */
export function startHttpTimeout(
  timeoutMs: number,
  countBytesRead: () => number,
  onTimeout: (result: HttpGetResult) => void,
): () => void {
  const startedMs = performance.now();
  let afterReads: NodeJS.Immediate | undefined;
  const timer = setTimeout(() => {
    const elapsedMs = performance.now() - startedMs;
    // Node.js runs timers before it reads sockets. If this process was short of CPU, the response
    // may already be waiting, and discarding it would cost both sidecars a new connection.
    afterReads = setImmediate(() =>
      onTimeout(classifyRequestTimeout(elapsedMs, timeoutMs, countBytesRead())),
    );
  }, timeoutMs);
  return () => {
    clearTimeout(timer);
    clearImmediate(afterReads);
  };
}

function classifyRequestTimeout(
  elapsedMs: number,
  timeoutMs: number,
  bytesRead: number,
): HttpGetResult {
  if (elapsedMs > timeoutMs + MAX_TIMER_DELAY_MS) {
    return {
      kind: 'not-asked',
      reason: 'quorum-probe was paused or CPU-throttled while it waited for the response',
    };
  }
  return bytesRead > 0
    ? {
        kind: 'invalid',
        reason: `the response was still incomplete after ${timeoutMs} ms`,
        isLate: true,
      }
    : { kind: 'timeout', reason: `the request timed out after ${timeoutMs} ms` };
}

/**
 * Returns a failure if the HTTP status is not accepted or Content-Length exceeds `maxBytes`, and null
 * otherwise.
 */
function checkResponseHead(
  response: IncomingMessage,
  { maxBytes, acceptedStatus }: HttpGetOptions,
): HttpGetResult | null {
  const status = response.statusCode ?? 0;
  if (status !== 200 && status !== acceptedStatus)
    return { kind: 'http-error', status, reason: `HTTP status ${status}` };
  const contentLength = Number(response.headers['content-length'] ?? 0);
  return contentLength > maxBytes ? createTooLongResult(maxBytes) : null;
}

function createTooLongResult(maxBytes: number): HttpGetResult {
  return { kind: 'too-long', reason: `the response exceeds the size limit of ${maxBytes} bytes` };
}

/** OpenSSL's error codes for invalid certificates, and Node's for failed handshakes. */
const TLS_FAILURE =
  /^(ERR_TLS|ERR_SSL|EPROTO|CERT_|CRL_|SELF_SIGNED_|DEPTH_ZERO_|UNABLE_TO_|HOSTNAME_|INVALID_(CA|PURPOSE))/;

function classifyError(error: NodeJS.ErrnoException): HttpGetResult {
  const code = error.code ?? error.name;
  const kind = classifyConnectionError(code);
  if (kind !== null) return { kind, reason: code };
  if (code.startsWith('HPE_'))
    return { kind: 'invalid', reason: `the response is not valid HTTP (${code})` };
  // The server is reachable, but it is not trusted or does not speak TLS.
  if (TLS_FAILURE.test(code))
    return { kind: 'invalid', reason: `the TLS connection failed with ${code}` };
  // The kernel gave up connecting before the request's own timeout expired.
  if (code === 'ETIMEDOUT') return { kind: 'timeout', reason: code };
  const hasNoRoute = code === 'EHOSTUNREACH' || code === 'ENETUNREACH';
  return { kind: hasNoRoute ? 'no-route' : 'not-asked', reason: code };
}
