/** Opens a session with a Cassandra node, logs in if the node requires it, and runs queries. */

import { SERVER_LOGIN_TIMEOUT_MS } from '../../../common/io/bounded.ts';
import { readBasicCredentials } from '../../../common/io/client-connection.ts';
import { createServerStatus, type ServerStatus } from '../../../common/model/server-status.ts';
import {
  type Connection,
  openConnection,
  type ServerTarget,
  startRequestTimeout,
  toRequestError,
} from '../../shared/status/connection.ts';
import { explainError } from './errors.ts';
import {
  type CassandraResponse,
  createInvalidResponseError,
  EMPTY_LOGIN,
  encodeLogin,
  parseResponse,
  type Row,
  STARTUP_REQUEST,
} from './protocol.ts';

/** Ends a query early with the status that the server's response implies. */
export class RejectedRequest extends Error {
  readonly status: ServerStatus;

  constructor(state: 'unauthorized' | 'unknown', reason: string, unsupportedRemedy?: string) {
    super(reason);
    this.status = createServerStatus(state, {
      reason,
      ...(unsupportedRemedy && { unsupportedRemedy }),
    });
  }
}

export interface Session {
  readonly target: ServerTarget;
  /**
   * Waits for the login as long as for one request. Resolves to false if the server is still checking
   * the login, which then continues. Rejects if the login has failed.
   */
  waitForLogin(): Promise<boolean>;
  select(query: Buffer): Promise<readonly Row[]>;
  /** Returns true if the connection has closed, and `waitForLogin` has no result left to report. */
  hasEnded(): boolean;
  close(): void;
}

/** Resolves as soon as the server has shown that it does not hang. The login may still be running. */
export async function openSession(target: ServerTarget): Promise<Session> {
  const first = openConnection(target);
  // The server answers this request on its network thread, so only here a timeout shows a hang.
  const greeting = await send(first, STARTUP_REQUEST).catch((error: unknown) => {
    first.close();
    throw error;
  });
  if (greeting.kind !== 'login-required') return createSession(target, first, null);
  // A connection has one timeout for all its requests, so the login needs another connection.
  first.close();
  const request = chooseLogin(target, greeting.authenticator);
  const connection = openConnection({ ...target, timeoutMs: SERVER_LOGIN_TIMEOUT_MS });
  const login = send(connection, STARTUP_REQUEST).then(() => send(connection, request));
  return createSession(target, connection, login);
}

/** Throws if no configured login can succeed, so that the server does not record a failed attempt. */
function chooseLogin({ client }: ServerTarget, authenticator: string): Buffer {
  const credentials = readBasicCredentials(client);
  if (credentials !== null) return encodeLogin(credentials.username, credentials.password);
  if (client?.tls?.cert !== undefined && !authenticator.endsWith('.PasswordAuthenticator'))
    return EMPTY_LOGIN;
  throw new RejectedRequest('unauthorized', 'the server requires a user name and a password');
}

function createSession(
  target: ServerTarget,
  connection: Connection,
  login: Promise<CassandraResponse> | null,
): Session {
  let unreportedLogin = login;
  login?.catch(() => connection.close());
  return {
    target,
    async waitForLogin() {
      const pending = unreportedLogin;
      if (pending === null) return true;
      unreportedLogin = null;
      if ((await waitForResponse(pending, target.timeoutMs)) === null) unreportedLogin = pending;
      return unreportedLogin === null;
    },
    async select(query) {
      const response = await waitForResponse(send(connection, query), target.timeoutMs);
      if (response?.kind === 'rows') return response.rows;
      connection.close();
      if (response !== null) throw createInvalidResponseError();
      const reason = `the server did not respond within ${target.timeoutMs} ms`;
      throw new RejectedRequest('unknown', reason);
    },
    hasEnded: () => unreportedLogin === null && !connection.isOpen(),
    close: () => connection.close(),
  };
}

/**
 * Resolves to null if the response takes longer than `timeoutMs`. No timeout of a login or a query is a
 * sign of a hang, because the server reads roles and permissions from other nodes, and an overloaded
 * server queues the request behind those of its clients.
 */
async function waitForResponse(
  response: Promise<CassandraResponse>,
  timeoutMs: number,
): Promise<CassandraResponse | null> {
  let timer: NodeJS.Timeout | undefined;
  const expiry = new Promise<null>((resolve) => {
    timer = startRequestTimeout(timeoutMs, () => resolve(null));
  });
  try {
    return await Promise.race([response, expiry]);
  } catch (error) {
    const { reason, message } = toRequestError(error);
    throw reason === 'timeout' ? new RejectedRequest('unknown', message) : error;
  } finally {
    clearTimeout(timer);
  }
}

async function send(connection: Connection, frame: Buffer): Promise<CassandraResponse> {
  const { maxBytes } = connection.target;
  const response = await connection.request(frame, (bytes) => parseResponse(bytes, maxBytes));
  if (response.kind !== 'error') return response;
  const { state, reason, unsupportedRemedy } = explainError(response.code, response.message);
  throw new RejectedRequest(state, reason, unsupportedRemedy);
}
