import { createServerStatus, type ServerStatus } from '../../model/server-status.ts';
import type { StatusAdapter } from '../server/adapter.ts';
import {
  type Connection,
  convertErrorToStatus,
  isSameTarget,
  openConnection,
  type ServerTarget,
} from '../server/connection.ts';
import { type Command, encodeCommand, getErrorCode, parseReplies, type Reply } from './resp.ts';

/** Sends the commands in one pipeline and returns one reply for each. */
export type SendCommands = (commands: readonly Command[]) => Promise<readonly Reply[]>;

/** Creates an adapter that runs `queryStatus` over one persistent, authenticated connection. */
export function createRedisAdapter(
  queryStatus: (send: SendCommands) => Promise<ServerStatus>,
): StatusAdapter {
  let connection: Connection | null = null;

  async function connect(target: ServerTarget): Promise<Connection> {
    if (connection?.isOpen() === true && isSameTarget(connection.target, target)) return connection;
    connection?.close();
    connection = openConnection(target);
    // The reply does not matter: a server without a password rejects AUTH, and a failed login fails the next command.
    const authorization = target.client?.authorization;
    if (authorization != null) await send(connection, [buildAuthCommand(authorization)]);
    return connection;
  }

  return {
    async query(target) {
      const status = await connect(target)
        .then((open) => queryStatus((commands) => send(open, commands)))
        .catch(convertErrorToStatus);
      // The next query logs in again, in case the server's password has changed.
      if (status.state === 'unauthorized') connection?.close();
      return { status, srvr: null };
    },
    close: () => connection?.close(),
  };
}

function send(connection: Connection, commands: readonly Command[]): Promise<Reply[]> {
  return connection.request(commands.map(encodeCommand).join(''), (received) =>
    parseReplies(received, commands.length),
  );
}

/** Converts the Authorization header of a client configuration to the equivalent Redis login. */
function buildAuthCommand(authorization: string): Command {
  const credentials = authorization.slice(authorization.indexOf(' ') + 1);
  if (!authorization.startsWith('Basic ')) return ['AUTH', credentials];
  const [user = '', ...rest] = Buffer.from(credentials, 'base64').toString().split(':');
  const password = rest.join(':');
  // Redis 5 has no users and accepts only the short form.
  return user === 'default' ? ['AUTH', password] : ['AUTH', user, password];
}

/** Converts an error, or any other reply that `command` should not return, to a status. */
export function convertUnexpectedReply(command: string, reply: Reply | undefined): ServerStatus {
  const code = getErrorCode(reply);
  if (code === 'LOADING')
    return createServerStatus('not-serving', { reason: 'the server is loading its data set' });
  if (code === null)
    return createServerStatus('unknown', {
      reason: `the server sent an unexpected reply to ${command}`,
    });
  const isDenied = ['NOAUTH', 'NOPERM', 'DENIED'].includes(code);
  return createServerStatus(isDenied ? 'unauthorized' : 'unknown', {
    reason: `the server rejected ${command} with ${code}`,
  });
}
