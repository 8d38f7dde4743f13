/**
 * The part of ZooKeeper's client protocol that the lab needs. Records are length-prefixed and
 * big-endian, as defined in `zookeeper.jute`.
 */

const OPERATIONS = { create: 1, getData: 4, setData: 5, reconfig: 16, closeSession: -11 } as const;
/** The ACL `world:anyone` with all permissions. */
const OPEN_ACL = Buffer.concat([int(1), int(31), text('world'), text('anyone')]);
const ANY_VERSION = -1;
const HEADER_BYTES = 16;

export interface Reply {
  readonly xid: number;
  readonly zxid: bigint;
  /** 0, or ZooKeeper's negative error code. */
  readonly error: number;
}

/** Opens a new session. */
export function encodeConnect(sessionTimeoutMs: number): Buffer {
  const noSession = [long(0n), buffer(Buffer.alloc(16))];
  return frame(int(0), long(0n), int(sessionTimeoutMs), ...noSession, Buffer.from([0]));
}

const CREATE_FLAGS = { persistent: 0, ephemeral: 1 };

export function encodeCreate(
  xid: number,
  path: string,
  data = '',
  mode: keyof typeof CREATE_FLAGS = 'persistent',
): Buffer {
  return frame(
    int(xid),
    int(OPERATIONS.create),
    text(path),
    text(data),
    OPEN_ACL,
    int(CREATE_FLAGS[mode]),
  );
}

export function encodeSetData(xid: number, path: string, data: string): Buffer {
  return frame(int(xid), int(OPERATIONS.setData), text(path), text(data), int(ANY_VERSION));
}

export function encodeGetData(xid: number, path: string): Buffer {
  const noWatch = Buffer.from([0]);
  return frame(int(xid), int(OPERATIONS.getData), text(path), noWatch);
}

/** Encodes a non-incremental reconfiguration to the given `server.N=` lines. */
export function encodeReconfig(xid: number, servers: readonly string[]): Buffer {
  const absent = int(-1);
  return frame(
    int(xid),
    int(OPERATIONS.reconfig),
    absent,
    absent,
    text(servers.join(',')),
    long(-1n),
  );
}

export function encodeCloseSession(xid: number): Buffer {
  return frame(int(xid), int(OPERATIONS.closeSession));
}

/** Splits the received bytes into complete records and an incomplete rest. */
export function takeRecords(received: Buffer): { records: Buffer[]; rest: Buffer } {
  const records: Buffer[] = [];
  let rest = received;
  while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
    const end = 4 + rest.readInt32BE(0);
    records.push(rest.subarray(4, end));
    rest = rest.subarray(end);
  }
  return { records, rest };
}

/** Reads a reply's header; null for a record too short to be one. */
export function readReply(record: Buffer): Reply | null {
  if (record.length < HEADER_BYTES) return null;
  return {
    xid: record.readInt32BE(0),
    zxid: record.readBigInt64BE(4),
    error: record.readInt32BE(12),
  };
}

function frame(...parts: readonly Buffer[]): Buffer {
  return buffer(Buffer.concat(parts));
}

function buffer(bytes: Buffer): Buffer {
  return Buffer.concat([int(bytes.length), bytes]);
}

function text(value: string): Buffer {
  return buffer(Buffer.from(value));
}

function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function long(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(value);
  return bytes;
}
