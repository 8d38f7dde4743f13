import { readBasicCredentials } from '../../../../common/io/client-connection.ts';
import {
  BLOCKED_BY_SCRIPT,
  createServerStatus,
  isReadable,
  type ServerStatus,
} from '../../../../common/model/server-status.ts';
import type { ConnectionRefusal } from '../../status/adapter.ts';
import {
  type Connection,
  convertErrorToServerStatus,
  isSameServerTarget,
  openConnection,
  type ServerTarget,
} from '../../status/connection.ts';
import { createLoginHistory } from '../../status/logins.ts';
import {
  createConnectionTestFilter,
  describeConnectionFailure,
} from '../../status/new-connections.ts';
import { createRejectionLimiter } from '../../status/rejections.ts';
import {
  encodeCommand,
  getRedisErrorCode,
  isClientLimit,
  parseReplies,
  type RedisCommand,
  type RedisReply,
} from './resp.ts';

/** Sends the commands in one pipeline and returns one reply for each. */
export type RedisCommandSender = (
  commands: readonly RedisCommand[],
) => Promise<readonly RedisReply[]>;

interface RedisClient {
  /** Returns a sender for an authenticated connection, which it opens unless one is open already. */
  connect(target: ServerTarget): Promise<RedisCommandSender>;
  /** Returns the error code with which the server rejected the latest login, or null. */
  getLoginError(): string | null;
  close(): void;
}

export function createRedisClient(): RedisClient {
  let connection: Connection | null = null;
  let loginError: string | null = null;
  // Each client has its own history, because a sentinel and its Redis server change passwords separately.
  const history = createLoginHistory();

  async function logIn(open: Connection, client: ServerTarget['client']): Promise<void> {
    loginError = null;
    for (const login of client === undefined ? [] : history.list(client)) {
      const command = buildAuthCommand(login);
      if (command === null) return;
      const code = getRedisErrorCode((await send(open, [command]))[0]);
      if (code === null) history.accept(login);
      // Redis 5 rejects a password with ERR. So does a server that needs none, which is harmless.
      loginError = code === 'WRONGPASS' || code === 'ERR' ? code : null;
      if (loginError === null) return;
    }
  }

  return {
    async connect(target) {
      if (connection?.isOpen() !== true || !isSameServerTarget(connection.target, target)) {
        connection?.close();
        connection = openConnection(target);
        await logIn(connection, target.client);
      }
      const open = connection;
      return (commands) => send(open, commands);
    },
    getLoginError: () => loginError,
    close: () => connection?.close(),
  };
}

/**
 * Creates a client for the status of one server. It limits the rejected requests itself, because a sentinel and
 * its data server can reject them separately.
 */
export function createStatusClient(clock: () => number) {
  const client = createRedisClient();
  const filterTest = createConnectionTestFilter();
  let latest = createServerStatus('unknown');
  let refusal: ConnectionRefusal | null = null;
  const limit = createRejectionLimiter<ServerStatus>(clock, (status) =>
    refusal === null ? status : { ...status, connectionRefusal: refusal },
  );
  return {
    async query(target: ServerTarget, read: (send: RedisCommandSender) => Promise<ServerStatus>) {
      latest = await limit(target, () => queryRedis(client, target, read));
      return latest;
    },
    async testNewConnection(target: ServerTarget) {
      refusal = await filterTest(target, latest, () =>
        testNewRedisConnection(target, isReadable(latest)),
      );
      return refusal;
    },
    close: client.close,
  };
}

/** Runs `queryStatus` over the client's connection. Never rejects. */
export async function queryRedis(
  client: RedisClient,
  target: ServerTarget,
  queryStatus: (send: RedisCommandSender) => Promise<ServerStatus>,
): Promise<ServerStatus> {
  const status = await client.connect(target).then(queryStatus).catch(convertErrorToServerStatus);
  if (status.state !== 'unauthorized') return status;
  // The next query logs in again, in case the server's password has changed.
  client.close();
  const code = client.getLoginError();
  return code === null
    ? status
    : { ...status, reason: `the server rejected the password (AUTH returned ${code})` };
}

/**
 * Tests whether the server serves a new connection. Any reply to the first command shows that, except for the
 * error of a server at `maxclients`. `isAnswering` says whether the lasting connection works.
 */
async function testNewRedisConnection(
  target: ServerTarget,
  isAnswering: boolean,
): Promise<ConnectionRefusal | null> {
  const connection = openConnection(target);
  // A command without a login would count as an error in the server's statistics.
  const command = buildAuthCommand(target.client) ?? ['INFO', 'replication'];
  const reason = await send(connection, [command]).then(
    ([reply]) => (isClientLimit(reply) ? 'the server has reached maxclients' : null),
    // A stopped server, or one that expects TLS, fails every connection.
    (error: unknown) => (isAnswering ? describeConnectionFailure(error) : null),
  );
  connection.close();
  return reason === null ? null : { code: 'primary-refuses-connections', reason };
}

function send(connection: Connection, commands: readonly RedisCommand[]): Promise<RedisReply[]> {
  return connection.request(commands.map(encodeCommand).join(''), (received) =>
    parseReplies(received, commands.length),
  );
}

/**
 * Builds the Redis AUTH command from the configured credentials, which are stored as an HTTP
 * Authorization header (`Basic …` or `Bearer …`).
 */
function buildAuthCommand(client: ServerTarget['client']): RedisCommand | null {
  const authorization = client?.authorization;
  if (authorization == null) return null;
  const credentials = readBasicCredentials(client);
  if (credentials === null) return ['AUTH', authorization.slice(authorization.indexOf(' ') + 1)];
  const { username, password } = credentials;
  // The user name `default` is omitted, because Redis 5 accepts only `AUTH password`.
  return username === 'default' ? ['AUTH', password] : ['AUTH', username, password];
}

type ErrorMeaning =
  | { readonly state: 'not-serving'; readonly reason: string; readonly stopRisk?: string }
  | { readonly state: 'unauthorized' | 'unknown' };

/**
 * The errors with which Redis and Valkey reject a connection, a login or a command before they run it
 * (`clientAcceptHandler`, `authCommand` and `processCommand`). Any other code means `unknown`.
 */
const ERROR_MEANINGS: Readonly<Record<string, ErrorMeaning>> = {
  LOADING: { state: 'not-serving', reason: 'the server is loading its data set' },
  BUSY: {
    state: 'not-serving',
    reason: BLOCKED_BY_SCRIPT,
    // A server that does not serve may normally stop, but this one still has its data in memory.
    stopRisk:
      'the server is blocked and may have the last copy of its data; wait for the command, or run SCRIPT KILL or FUNCTION KILL',
  },
  MASTERDOWN: {
    state: 'not-serving',
    reason: 'the replica has lost its master and is configured not to serve stale data',
  },
  CLUSTERDOWN: { state: 'not-serving', reason: 'the server reports that the cluster is down' },
  NOAUTH: { state: 'unauthorized' },
  WRONGPASS: { state: 'unauthorized' },
  NOPERM: { state: 'unauthorized' },
  // Protected mode rejects clients from other hosts.
  DENIED: { state: 'unauthorized' },
  // The command is unknown or disabled, or the server has too many clients. Other clients may be served.
  ERR: { state: 'unknown' },
  // These errors reject writes, so they do not show whether the server answers reads.
  MISCONF: { state: 'unknown' },
  NOREPLICAS: { state: 'unknown' },
  OOM: { state: 'unknown' },
  READONLY: { state: 'unknown' },
  // These errors concern the location of keys, and a status request names no key.
  ASK: { state: 'unknown' },
  CROSSSLOT: { state: 'unknown' },
  MOVED: { state: 'unknown' },
  REDIRECT: { state: 'unknown' },
  TRYAGAIN: { state: 'unknown' },
};

/**
 * Derives the server's status from a Redis error or another unexpected reply to `command`. For
 * example, LOADING gives `not-serving`, and NOAUTH gives `unauthorized`.
 */
export function convertUnexpectedReplyToStatus(
  command: string,
  reply: RedisReply | undefined,
): ServerStatus {
  const code = getRedisErrorCode(reply);
  if (code === null)
    return createServerStatus('unknown', {
      reason: `the server sent an unexpected reply to ${command}`,
      isMismatched: true,
    });
  const { state, ...details } = ERROR_MEANINGS[code] ?? { state: 'unknown' };
  return createServerStatus(state, {
    reason: `the server rejected ${command} with ${code}`,
    ...(code === 'ERR' && !isClientLimit(reply) && { isMismatched: true }),
    ...details,
  });
}
