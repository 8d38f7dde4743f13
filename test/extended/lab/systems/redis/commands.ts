import {
  encodeCommand,
  getRedisErrorCode,
  parseReplies,
  type RedisReply,
} from '../../../../../src/systems/shared/redis/status/resp.ts';
import type { Connection } from '../../../../../src/systems/shared/status/connection.ts';
import { useConnection } from '../../harness/client.ts';
import type { Place } from '../../harness/system.ts';

/** Sends the commands as one pipeline, and returns the last reply. */
export function sendCommands(connection: Connection, ...commands: string[]): Promise<RedisReply> {
  const pipeline = commands.map((command) => encodeCommand(command.split(' '))).join('');
  return connection.request(pipeline, (received) =>
    parseReplies(received, commands.length)?.at(-1),
  );
}

/** Returns a function that sends commands to one port of a member. It resolves to the last reply as text, or to its error code. */
export function createRedisClient(port: number) {
  return (member: Place, ...commands: string[]): Promise<string> =>
    useConnection(member, port, async (connection) => {
      const last = await sendCommands(connection, ...commands);
      return getRedisErrorCode(last) ?? String(last);
    });
}
