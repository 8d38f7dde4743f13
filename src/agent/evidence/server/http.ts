import type { Agent } from 'node:http';
import { createBoundedBuffer, parseBoundedJson } from '../../../common/io/bounded.ts';
import { readBasicCredentials } from '../../../common/io/client-connection.ts';
import type { HttpStatusQuery } from '../../../common/model/profile.ts';
import {
  createServerStatus,
  isReadable,
  type ServerStatus,
} from '../../../common/model/server-status.ts';
import { http } from '../../../common/util/node-http.ts';
import { PatternTimeoutError } from '../../../common/util/profile-pattern.ts';
import { getField } from '../../../common/util/pure/json-fields.ts';
import type { ServerStatusAdapter } from '../../../systems/shared/status/adapter.ts';
import {
  convertErrorToServerStatus,
  createResponseTooLargeError,
  isSameServerTarget,
  openSocket,
  RequestError,
  type ServerTarget,
  startRequestTimeout,
} from '../../../systems/shared/status/connection.ts';
import { describeConnectionFailure } from '../../../systems/shared/status/new-connections.ts';
import { getPauseWithoutLoginMs, hasLogin } from '../../../systems/shared/status/rejections.ts';
import {
  deriveStatusFromHttpResponses,
  findUnreadRequest,
  type HttpResponse,
  MAX_MATCHED_LENGTH,
  matchesAll,
} from './http-rules.ts';

type StatusRequest = HttpStatusQuery['requests'][number];
type Login = NonNullable<HttpStatusQuery['login']>;

const MAX_JSON_VALUES = 32_768;
const UNKNOWN_REQUEST_CODES: readonly number[] = [404, 405];
/**
 * The longest wait before repeating an optional status request whose login the server denied. The
 * delay is long because the monitored server may log every denied request.
 */
const MAX_DENIED_RETRY_MS = 300_000;
/**
 * The first wait after the server has denied configured credentials. It doubles with each denial.
 * A server that has just started may reject a valid token until it has replayed the log entry that
 * created the token.
 */
const MIN_DENIED_RETRY_MS = 5_000;

/**
 * The intervals between requests for which the server asks another member, which may log each of them.
 * The server keeps waiting for that member after a timeout, so earlier requests would only queue up.
 */
const ASKS_PEER_INTERVAL_MS = { answered: 5_000, timedOut: 15_000 };

interface CachedResponse {
  readonly response: HttpResponse;
  readonly expiresAtMs: number;
  /** The number of consecutive responses that denied the request or did not know it, including this one. */
  readonly denials: number;
}

/**
 * A persistent HTTP connection to the monitored server, with its cached responses by request name.
 */
interface Session {
  readonly target: ServerTarget;
  readonly agent: Agent;
  readonly cache: Map<string, CachedResponse>;
  readonly login: Login | undefined;
  /** The names of the requests whose original path the server has reported as deprecated. */
  readonly deprecatedRequests: Set<string>;
  /** The token from the latest login. It replaces the configured Authorization header. */
  token: string | null;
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
  let latest: { readonly status: ServerStatus; readonly expiresAtMs: number } | null = null;
  let noQuorum: string | undefined;

  async function queryStatus(current: Session): Promise<ServerStatus> {
    const [first, ...optional] = query.requests;
    if (first === undefined) return createServerStatus('unknown');
    const response = await sendRequest(current, first);
    if (response.isTruncated) throw createResponseTooLargeError(current.target.maxBytes);
    if (isDenied(response, query.login)) {
      const reason = `the server denied the request with HTTP status ${response.code}`;
      return createServerStatus('unauthorized', { reason });
    }
    const responses = { [first.name]: response };
    // If the first response shows that the server is not serving, the optional requests are
    // skipped, because they can hang while the cluster has no leader.
    const early = deriveStatusFromHttpResponses(query, responses, response.code);
    if (early.state === 'not-serving') return early;
    if (early.state === 'unknown' && isMismatch(response)) return { ...early, isMismatched: true };
    let deniedPath: string | undefined;
    for (const request of optional) {
      if (!matchesAll(responses, request.when ?? {})) continue;
      const details = await sendCachedRequest(current, request, clock()).catch(() => null);
      if (details === null) break;
      responses[request.name] = details;
      if (isDenied(details, query.login)) deniedPath ??= request.path;
    }
    const derived = deriveStatusFromHttpResponses(query, responses, response.code);
    // A peer can become active without any change to the sockets, and must then count at once.
    if (derived.inactivePeers) {
      const name = query.members?.activePeersMetric?.request ?? '';
      current.cache.delete(name);
    }
    // A failed request does not show that the servers have started to vote. If it did, the pod would
    // become unready, because such servers have no quorum connections.
    const isUnread = findUnreadRequest(query, responses, 'noQuorum') !== undefined;
    noQuorum = derived.noQuorum ?? (isUnread ? noQuorum : undefined);
    const status = noQuorum === undefined ? derived : { ...derived, noQuorum };
    // A denial is reported only if the profile defines a login. The other profiles expect their
    // optional requests to be denied unless the user has chosen to provide a privileged token.
    return query.login === undefined || deniedPath === undefined
      ? status
      : { ...status, deniedRequest: deniedPath };
  }

  async function queryRarely(current: Session): Promise<ServerStatus> {
    if (latest !== null && clock() < latest.expiresAtMs) return latest.status;
    const result = await queryStatus(current).catch(convertQueryError);
    const isAwaitingPeer = result.state === 'unresponsive';
    const status: ServerStatus = isAwaitingPeer
      ? { ...result, state: 'unknown', isAwaitingPeer }
      : result;
    const intervalMs = ASKS_PEER_INTERVAL_MS[isAwaitingPeer ? 'timedOut' : 'answered'];
    latest =
      isAwaitingPeer || isReadable(status) ? { status, expiresAtMs: clock() + intervalMs } : null;
    return status;
  }

  return {
    async query(target) {
      if (session === null || !isSameServerTarget(session.target, target)) {
        session?.agent.destroy();
        session = openSession(target, query.login);
      }
      const status = await (query.asksPeer ? queryRarely(session) : queryStatus(session)).catch(
        convertQueryError,
      );
      return { status, srvr: null };
    },
    ...(query.testsNewConnections && {
      async testNewConnection(target, { status: { state } }) {
        // A server that fails on the lasting connection too has a finding of its own.
        if (state !== 'serving') return null;
        const fresh = openSession(target, undefined);
        const [request] = query.requests;
        const failure = await (request && sendRequest(fresh, request))?.then(
          () => null,
          describeConnectionFailure,
        );
        fresh.agent.destroy();
        return failure ? { code: 'member-refuses-connections', reason: failure } : null;
      },
    }),
    invalidate() {
      for (const [name, { denials }] of session?.cache ?? []) {
        if (denials === 0) session?.cache.delete(name);
      }
    },
    close: () => session?.agent.destroy(),
  };
}

function convertQueryError(error: unknown): ServerStatus {
  return convertErrorToServerStatus(
    error instanceof PatternTimeoutError
      ? new RequestError('not-understood', error.message)
      : error,
  );
}

function openSession(target: ServerTarget, login: Login | undefined): Session {
  const agent = Object.assign(new http.Agent({ keepAlive: true }), {
    createConnection: () => openSocket(target),
  });
  return { target, agent, cache: new Map(), login, deprecatedRequests: new Set(), token: null };
}

/** A Go server that expects TLS answers plain text with 400. A server that is starting answers with 5xx. */
function isMismatch({ code }: HttpResponse): boolean {
  return (code >= 300 && code <= 400) || UNKNOWN_REQUEST_CODES.includes(code);
}

function isDenied(response: HttpResponse, login: Login | undefined): boolean {
  if (response.code === 401 || response.code === 403) return true;
  const text = login?.deniedText;
  return response.code >= 400 && text !== undefined && matchesAll(response, { text });
}

/**
 * Exchanges the configured user name and password for a token. Returns false if there is no
 * password or the server rejects it. Throws if the server is temporarily unable to check it, so
 * that the next poll tries again.
 */
async function logIn(session: Session, login: Login): Promise<boolean> {
  const credentials = readBasicCredentials(session.target.client);
  if (credentials === null) return false;
  const body = JSON.stringify({
    [login.usernameKey]: credentials.username,
    [login.passwordKey]: credentials.password,
  });
  session.token = null;
  const { code, json } = await sendRequest(
    session,
    { name: 'login', path: login.path, body },
    null,
  );
  if (code >= 500) throw new RequestError('not-understood', `the login failed with HTTP ${code}`);
  const token = getField(json, login.tokenKey);
  if (typeof token !== 'string' || !/^[!-~]{1,8192}$/.test(token)) return false;
  session.token = token;
  return true;
}

/**
 * Sends a request, and repeats it after a login if the server denies it. The login waits for a
 * denial because it is expensive for the server, and because a token expires without notice.
 */
async function sendRequestWithLogin(
  session: Session,
  request: StatusRequest,
): Promise<HttpResponse> {
  const { login } = session;
  const response = await sendRequest(session, request);
  if (login === undefined || !isDenied(response, login)) return response;
  return (await logIn(session, login)) ? await sendRequest(session, request) : response;
}

async function sendCachedRequest(
  session: Session,
  request: StatusRequest,
  nowMs: number,
): Promise<HttpResponse> {
  const cached = session.cache.get(request.name);
  if (cached !== undefined && nowMs < cached.expiresAtMs) return cached.response;
  const response = await sendRequestWithLogin(session, request);
  const isUnknown = !hasLogin(session.target) && UNKNOWN_REQUEST_CODES.includes(response.code);
  const denials = isUnknown || isDenied(response, session.login) ? (cached?.denials ?? 0) + 1 : 0;
  const intervalMs =
    denials > 0 ? computeDeniedRetryMs(session.target, denials) : (request.intervalMs ?? 0);
  session.cache.set(request.name, { response, expiresAtMs: nowMs + intervalMs, denials });
  return response;
}

function computeDeniedRetryMs(target: ServerTarget, denials: number): number {
  if (!hasLogin(target)) return getPauseWithoutLoginMs(denials);
  return Math.min(MIN_DENIED_RETRY_MS * 2 ** (denials - 1), MAX_DENIED_RETRY_MS);
}

/**
 * Sends one HTTP request to the monitored server. Resolves to the response even if its status is an
 * error, and never follows a redirect.
 */
function sendRequest(
  { target, agent, token, deprecatedRequests }: Session,
  { name, path: originalPath, replacement, body }: StatusRequest,
  authorization = token ?? target.client?.authorization ?? null,
): Promise<HttpResponse> {
  const { host, port, timeoutMs, maxBytes } = target;
  const path =
    replacement !== undefined && deprecatedRequests.has(name) ? replacement.path : originalPath;
  return new Promise((resolve, reject) => {
    const headers: Record<string, string> = { accept: 'application/json, */*' };
    if (body !== undefined) headers['content-type'] = 'application/json';
    if (authorization !== null) headers['authorization'] = authorization;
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
      if (replacement !== undefined && response.headers.warning?.includes(replacement.onWarning))
        deprecatedRequests.add(name);
      const received = createBoundedBuffer(maxBytes);
      response.on('error', fail);
      response.on('data', (chunk: Buffer) => {
        const earlier = received.view();
        if (received.add(chunk)) return;
        // A rule can still match the beginning, for example of a list of thousands of blocked indices.
        const text = Buffer.concat([earlier, chunk]).toString('utf8', 0, MAX_MATCHED_LENGTH);
        resolve({ code: response.statusCode ?? 0, text, json: undefined, isTruncated: true });
        fail(createResponseTooLargeError(maxBytes));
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
