import { RequestError } from '../../status/connection.ts';

/** A value of the Redis serialization protocol, RESP2. An error keeps only its code, such as `NOAUTH`. */
export type RedisReply =
  | string
  | null
  | { readonly error: string; readonly isUnknownCommand?: true; readonly isClientLimit?: true }
  | RedisReply[];

export type RedisCommand = readonly string[];

/**
 * The maximum nesting of lists in a reply. The deepest reply that is needed, that of `SENTINEL
 * MASTERS`, is a list of lists.
 */
const MAX_DEPTH = 2;

export function encodeCommand(command: RedisCommand): string {
  const parts = command.map((part) => `$${Buffer.byteLength(part)}\r\n${part}\r\n`);
  return `*${command.length}\r\n${parts.join('')}`;
}

/** Returns the code of an error reply, or null for any other reply. */
export function getRedisErrorCode(reply: RedisReply | undefined): string | null {
  return typeof reply === 'object' && reply !== null && 'error' in reply ? reply.error : null;
}

/** Returns true if the server lacks the command, for example because of `rename-command`. */
export function isUnknownCommand(reply: RedisReply | undefined): boolean {
  return typeof reply === 'object' && reply !== null && 'isUnknownCommand' in reply;
}

/** Returns true for the error with which a server at `maxclients` closes a new connection. */
export function isClientLimit(reply: RedisReply | undefined): boolean {
  return typeof reply === 'object' && reply !== null && 'isClientLimit' in reply;
}

/** Parses `count` consecutive replies. Returns undefined if they are incomplete, and throws if they are invalid. */
export function parseReplies(bytes: Buffer, count: number): RedisReply[] | undefined {
  let offset = 0;

  function readList(length: number, depth: number): RedisReply[] | undefined {
    const replies: RedisReply[] = [];
    while (replies.length < length) {
      const reply = readReply(depth);
      if (reply === undefined) return undefined;
      replies.push(reply);
    }
    return replies;
  }

  function readBulkString(length: number): string | undefined {
    const start = offset;
    offset += length + 2;
    return offset > bytes.length ? undefined : bytes.toString('utf8', start, start + length);
  }

  function readReply(depth: number): RedisReply | undefined {
    const end = bytes.indexOf('\r\n', offset);
    if (end === -1) return undefined;
    const line = bytes.toString('utf8', offset, end);
    offset = end + 2;
    if (/^[+:]/.test(line)) return line.slice(1);
    if (line.startsWith('-ERR unknown command')) return { error: 'ERR', isUnknownCommand: true };
    if (line.startsWith('-ERR max number of clients')) return { error: 'ERR', isClientLimit: true };
    if (line.startsWith('-')) return { error: /^-([A-Z]{1,20})\b/.exec(line)?.[1] ?? 'ERR' };
    if (/^[$*]-1$/.test(line)) return null;
    if (/^\$\d{1,9}$/.test(line)) return readBulkString(Number(line.slice(1)));
    if (/^\*\d{1,9}$/.test(line) && depth < MAX_DEPTH)
      return readList(Number(line.slice(1)), depth + 1);
    throw new RequestError('not-understood', 'the response is not in the Redis protocol');
  }

  return readList(count, 0);
}

/** Returns a value from a list of alternating keys and values, such as the reply to `CONFIG GET`. */
export function readMapValue(reply: RedisReply | undefined, key: string): string | undefined {
  if (!Array.isArray(reply)) return undefined;
  const value = reply.find((_, index) => index % 2 === 1 && reply[index - 1] === key);
  return typeof value === 'string' ? value : undefined;
}

/** Returns a field from the reply to `INFO`. */
export function readInfoField(reply: RedisReply | undefined, name: string): string | undefined {
  return typeof reply === 'string' ? new RegExp(`^${name}:(.*)`, 'm').exec(reply)?.[1] : undefined;
}
