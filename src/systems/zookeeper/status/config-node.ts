import type { ServerMember } from '../../../common/model/server-status.ts';
import { listVoterWeights } from '../../../common/model/vote-weights.ts';
import { validateReportedMemberList } from '../../shared/status/adapter.ts';
import {
  openConnection,
  prefixLength,
  RequestError,
  type ServerTarget,
} from '../../shared/status/connection.ts';
import { parseMembersFile } from '../members/parse-members-file.ts';

// These constants belong to ZooKeeper's binary client protocol (`zookeeper.jute` in its source).
// Each message is prefixed with its length, and integers are big-endian.
const CONFIG_PATH = '/zookeeper/config';
const OP_GET_DATA = 4;
const OP_PING = 11;
const OP_CHECK = 13;
const OP_MULTI = 14;
const OP_CLOSE_SESSION = -11;
const PING_REQUEST_ID = -2;
const ANY_VERSION = -1;
const PASSWORD_BYTES = 16;
/** A reply starts with a request ID (4 bytes), a zxid (8) and an error code (4). */
const ZXID_OFFSET = 4;
const ERROR_OFFSET = 12;
const REPLY_HEADER_BYTES = 16;
/** The reply to a new session starts with the protocol version (4 bytes) and the session's timeout. */
const TIMEOUT_OFFSET = 4;

/**
 * A placeholder host name for a `server.N` line with a wildcard address such as 0.0.0.0. Container
 * images use that address for the local server's own line.
 */
const SELF = 'self.invalid';

export interface ZooKeeperMembershipConfig {
  /** The members that ZooKeeper reports. Null if its member list is empty or unreadable. */
  readonly members: readonly ServerMember[] | null;
  /** True if ZooKeeper's dynamic reconfiguration can change the member list without a restart. */
  readonly isDynamic: boolean;
  /** The members' ports by their role. Absent without a member list. */
  readonly ports?: Readonly<Record<'quorum' | 'election', readonly number[]>>;
  /** Present if the server denied the read, so that its member list is unknown. */
  readonly deniedBy?: 'acl' | 'authentication';
}

const NO_MEMBER_LIST = { members: null, isDynamic: false };

/**
 * The error codes (`KeeperException.Code`) that are a lasting answer to a read of the member list. Any
 * other code, such as that of a throttled request or an expired session, is a failed read. No code
 * changes the server's state, which `srvr` reports without a login.
 */
const READ_ERRORS: ReadonlyMap<number, ZooKeeperMembershipConfig> = new Map<
  number,
  ZooKeeperMembershipConfig
>([
  [-101, NO_MEMBER_LIST], // NONODE: releases before 3.5 do not have the node.
  [-102, { ...NO_MEMBER_LIST, deniedBy: 'acl' }], // NOAUTH
  [-115, { ...NO_MEMBER_LIST, deniedBy: 'authentication' }], // AUTHFAILED
  [-124, { ...NO_MEMBER_LIST, deniedBy: 'authentication' }], // SESSIONCLOSEDREQUIRESASLAUTH
]);

/**
 * A ZooKeeper client session. Opening it and closing it are one transaction each, unless the server
 * has `localSessionsEnabled`.
 */
export interface ZooKeeperSession {
  /** The session timeout that the server granted. */
  readonly timeoutMs: number;
  /** Reads the member list, which also keeps the session alive. Rejects if the request fails. */
  readConfig(): Promise<ZooKeeperMembershipConfig>;
  /** Keeps the session alive with a request that no ACL can deny. Rejects if the server does not answer. */
  ping(): Promise<void>;
  /** Returns the server's last transaction according to the latest reply, or null before the first reply. */
  getZxid(): string | null;
  /**
   * Requests a transaction that changes no data. Resolves when the server has committed or denied
   * it, and rejects if the server does not answer.
   */
  commit(): Promise<void>;
  /** Never rejects, because ZooKeeper expires a session that could not be closed. */
  close(): Promise<void>;
  /** Lets the session expire, which needs no request that the server could deny. */
  abandon(): void;
}

/** Opens a session, and rejects if the server refuses it. Its requests must not overlap. */
export async function openSession(
  target: ServerTarget,
  requestedTimeoutMs: number,
): Promise<ZooKeeperSession> {
  const connection = openConnection(target);
  const send = (...parts: Buffer[]) =>
    connection.request(prefixLength(Buffer.concat(parts)), (received) =>
      parseRecord(received, target.maxBytes),
    );
  // The fields of the first request are the protocol version, last transaction ID (64 bits),
  // timeout, session ID (64 bits), password and read-only flag.
  const greeting = await send(
    encodeIntegers(0, 0, 0, requestedTimeoutMs, 0, 0),
    prefixLength(Buffer.alloc(PASSWORD_BYTES)),
    Buffer.of(0),
  );
  let requestId = 0;
  let lastZxid: bigint | null = null;
  return {
    timeoutMs: greeting.length < TIMEOUT_OFFSET + 4 ? 0 : greeting.readInt32BE(TIMEOUT_OFFSET),
    async readConfig() {
      const reply = await send(
        encodeIntegers(++requestId, OP_GET_DATA),
        prefixLength(Buffer.from(CONFIG_PATH)),
        Buffer.of(0),
      );
      lastZxid = reply.readBigUInt64BE(ZXID_OFFSET);
      return parseConfigReply(reply, target.maxBytes);
    },
    async ping() {
      const reply = await send(encodeIntegers(PING_REQUEST_ID, OP_PING));
      lastZxid = reply.readBigUInt64BE(ZXID_OFFSET);
    },
    getZxid: () => (lastZxid === null ? null : `0x${lastZxid.toString(16)}`),
    abandon: connection.close,
    async commit() {
      // A `multi` is a transaction with a digest even if an ACL denies its only operation. Each
      // operation starts with its type, a flag for the end of the list and an unused error code.
      const reply = await send(
        encodeIntegers(++requestId, OP_MULTI, OP_CHECK),
        Buffer.of(0),
        encodeIntegers(-1),
        prefixLength(Buffer.from(CONFIG_PATH)),
        encodeIntegers(ANY_VERSION, -1),
        Buffer.of(1),
        encodeIntegers(-1),
      );
      lastZxid = reply.readBigUInt64BE(ZXID_OFFSET);
    },
    async close() {
      // The server closes the connection after its reply. It logs a stack trace if the client does so first.
      const request = prefixLength(encodeIntegers(++requestId, OP_CLOSE_SESSION));
      await connection.request(request, (_, hasEnded) => hasEnded || undefined).catch(() => null);
      connection.close();
    },
  };
}

function parseConfigReply(reply: Buffer, maxBytes: number): ZooKeeperMembershipConfig {
  const code = reply.readInt32BE(ERROR_OFFSET);
  const known = READ_ERRORS.get(code);
  if (known !== undefined) return known;
  if (code !== 0)
    throw new RequestError('not-understood', `the server returned the error code ${code}`);
  const data = parseRecord(reply.subarray(REPLY_HEADER_BYTES), maxBytes);
  if (data === undefined) throw new RequestError('not-understood', 'the member list is incomplete');
  return parseMembershipZnode(data.toString());
}

/**
 * Parses the member list in the node `/zookeeper/config`, which consists of `server.N=` lines and
 * a `version=` line.
 */
export function parseMembershipZnode(text: string): ZooKeeperMembershipConfig {
  const isDynamic = /^version=0*[1-9a-f]/m.test(text);
  const file = parseMembersFile(text, SELF);
  if (file.kind === 'invalid') return { members: null, isDynamic };
  const { verifier } = file.ensemble;
  const weights = new Map(
    (verifier?.kind === 'weights' ? listVoterWeights(verifier) : []).map(({ name, ...weight }) => [
      name,
      weight,
    ]),
  );
  const members = file.ensemble.members.map(({ name, also = [], observer }) => {
    const hosts = [name, ...also.map((host) => host.name)];
    return {
      hosts: hosts.filter((host) => host !== SELF),
      ...(also.length > 0 && { isMultihomed: true }),
      voter: !observer,
      self: hosts.includes(SELF),
      ...(weights.has(name) && { weight: weights.get(name) }),
    };
  });
  const { quorum, election } = file.ports;
  return { members: validateReportedMemberList(members), isDynamic, ports: { quorum, election } };
}

function parseRecord(received: Buffer, maxBytes: number): Buffer | undefined {
  if (received.length < 4) return undefined;
  const end = 4 + received.readUInt32BE(0);
  if (end > maxBytes)
    throw new RequestError(
      'not-understood',
      'the response is not a valid ZooKeeper protocol message',
    );
  return received.length < end ? undefined : received.subarray(4, end);
}

function encodeIntegers(...values: number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [index, value] of values.entries()) bytes.writeInt32BE(value, 4 * index);
  return bytes;
}
