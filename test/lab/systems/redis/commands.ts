import {
  encodeCommand,
  getRedisErrorCode,
  parseReplies,
} from '../../../../src/collectors/redis/resp.ts';
import { useConnection } from '../../harness/client.ts';
import type { Place } from '../../harness/system.ts';

/** Returns a function that sends commands to one port of a member. It resolves to the last reply as text, or to its error code. */
export function createRedisClient(port: number) {
  return (member: Place, ...commands: string[]): Promise<string> =>
    useConnection(member, port, async (connection) => {
      const pipeline = commands.map((command) => encodeCommand(command.split(' '))).join('');
      const last = (
        await connection.request(pipeline, (received) => parseReplies(received, commands.length))
      ).at(-1);
      return getRedisErrorCode(last) ?? String(last);
    });
}
