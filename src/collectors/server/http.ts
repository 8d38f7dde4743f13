import type { Agent } from 'node:http';
import type { HttpStatusQuery } from '../../model/profile.ts';
import { createServerStatus, type ServerStatus } from '../../model/server-status.ts';
import { http } from '../../util/node-http.ts';
import { createBoundedBuffer, parseBoundedJson } from '../bounded.ts';
import type { ServerStatusAdapter } from './adapter.ts';
import {
  convertErrorToServerStatus,
  createResponseTooLargeError,
  isSameServerTarget,
  openSocket,
  RequestError,
  type ServerTarget,
  startRequestTimeout,
} from './connection.ts';
import { deriveStatusFromHttpResponses, type HttpResponse } from './http-rules.ts';

type StatusRequest = HttpStatusQuery['requests'][number];

const MAX_JSON_VALUES = 32_768;
/**
 * How long to wait before repeating an optional status request that got HTTP 401 or 403. The delay
 * is long because the monitored server may log every denied request.
 */
const DENIED_RETRY_MS = 300_000;

/**
 * A persistent HTTP connection to the monitored server, with its cached responses by request name.
 */
interface Session {
  readonly target: ServerTarget;
  readonly agent: Agent;
  readonly cache: Map<string, { readonly response: HttpResponse; readonly expiresAtMs: number }>;
}

/**
 * Creates a client that reads the monitored server's status over HTTP. `query` defines the requests
 * to send and the rules for interpreting the responses.
 */
export function createHttpAdapter(
  query: HttpStatusQuery,
  clock: () => number,
): ServerStatusAdapter {
  let session: Session | null = null;

  async function queryStatus(current: Session): Promise<ServerStatus> {
    const [first, ...optional] = query.requests;
    if (first === undefined) return createServerStatus('unknown');
    const response = await sendRequest(current, first);
    if (isDenied(response)) {
      const reason = `the server denied the request with HTTP status ${response.code}`;
      return createServerStatus('unauthorized', { reason });
    }
    const responses = { [first.name]: response };
    // If the first response shows that the server is not serving, the optional requests are
    // skipped, because they can hang while the cluster has no leader.
    const early = deriveStatusFromHttpResponses(query, responses, response.code);
    if (early.state === 'not-serving') return early;
    for (const request of optional) {
      const details = await sendCachedRequest(current, request, clock()).catch(() => null);
      if (details === null) break;
      responses[request.name] = details;
    }
    return deriveStatusFromHttpResponses(query, responses, response.code);
  }

  return {
    async query(target) {
      if (session === null || !isSameServerTarget(session.target, target)) {
        session?.agent.destroy();
        session = openSession(target);
      }
      return { status: await queryStatus(session).catch(convertErrorToServerStatus), srvr: null };
    },
    invalidate() {
      for (const [name, { response }] of session?.cache ?? []) {
        if (!isDenied(response)) session?.cache.delete(name);
      }
    },
    close: () => session?.agent.destroy(),
  };
}

function openSession(target: ServerTarget): Session {
  const agent = Object.assign(new http.Agent({ keepAlive: true }), {
    createConnection: () => openSocket(target),
  });
  return { target, agent, cache: new Map() };
}

function isDenied({ code }: HttpResponse): boolean {
  return code === 401 || code === 403;
}

async function sendCachedRequest(
  session: Session,
  request: StatusRequest,
  nowMs: number,
): Promise<HttpResponse> {
  const cached = session.cache.get(request.name);
  if (cached !== undefined && nowMs < cached.expiresAtMs) return cached.response;
  const response = await sendRequest(session, request);
  const intervalMs = isDenied(response) ? DENIED_RETRY_MS : (request.intervalMs ?? 0);
  session.cache.set(request.name, { response, expiresAtMs: nowMs + intervalMs });
  return response;
}

/**
 * Sends one HTTP request to the monitored server. Resolves to the response even if its status is an
 * error, and never follows a redirect.
 */
function sendRequest(
  { target, agent }: Session,
  { path, body }: StatusRequest,
): Promise<HttpResponse> {
  const { host, port, client, timeoutMs, maxBytes } = target;
  return new Promise((resolve, reject) => {
    const headers: Record<string, string> = { accept: 'application/json, */*' };
    if (body !== undefined) headers['content-type'] = 'application/json';
    if (client?.authorization != null) headers['authorization'] = client.authorization;
    const method = body === undefined ? 'GET' : 'POST';
    const request = http.request({ host, port, path, method, headers, agent });
    const deadline = startRequestTimeout(timeoutMs, fail);

    function fail(error: Error): void {
      clearTimeout(deadline);
      request.destroy();
      reject(error);
    }

    request.on('error', fail);
    request.on('information', () =>
      fail(new RequestError('not-understood', 'the server sent an unexpected HTTP 1xx response')),
    );
    request.on('response', (response) => {
      const received = createBoundedBuffer(maxBytes);
      response.on('error', fail);
      response.on('data', (chunk: Buffer) => {
        if (!received.add(chunk)) fail(createResponseTooLargeError(maxBytes));
      });
      response.on('end', () => {
        clearTimeout(deadline);
        const text = received.text().trim();
        const parsed = parseBoundedJson(text, MAX_JSON_VALUES);
        resolve({
          code: response.statusCode ?? 0,
          text,
          json: parsed.kind === 'json' ? parsed.value : undefined,
        });
      });
    });
    request.end(body);
  });
}
