/** Encodes the responses of a Cassandra node in version 4 of the native protocol. */
import type { GossipState } from '../world/model.ts';

export interface NodeReplies {
  readonly protocol: 'cassandra';
  readonly ownAddress: string;
  /** The gossip table by member ID, or null in a release that has no such table. */
  readonly gossip: ReadonlyMap<number, GossipState> | null;
  readonly rejectsLogin: boolean;
}

type Row = Readonly<Record<string, Buffer>>;

const OPCODES = { error: 0, startup: 1, ready: 2, authenticate: 3, result: 8, login: 15 };
const ERROR_CODES = { badCredentials: 0x0100, unauthorized: 0x2100, invalid: 0x2200 };
const KEYSPACE = { name: 'shop', replication: '{"dc1": "3"}' };
const ROWS_RESULT = 2;
const NO_METADATA_FLAG = 4;

export function encodeNodeResponse(replies: NodeReplies, request: Buffer): Buffer {
  const opcode = request.readUInt8(4);
  if (opcode === OPCODES.startup) {
    return replies.rejectsLogin
      ? encodeFrame(OPCODES.authenticate, encodeString('PasswordAuthenticator'))
      : encodeFrame(OPCODES.ready);
  }
  if (opcode === OPCODES.login) return encodeError(ERROR_CODES.badCredentials, 'wrong password');
  if (replies.rejectsLogin) return encodeError(ERROR_CODES.unauthorized, 'no SELECT permission');
  const [, selection = '', table = ''] =
    /SELECT (.+) FROM ([\w.]+)/.exec(request.toString('latin1')) ?? [];
  const rows = listRows(replies, table);
  if (rows === null) return encodeError(ERROR_CODES.invalid, `table ${table} does not exist`);
  const columns = selection.split(/, */);
  const values = rows.flatMap((row) => columns.map((column) => row[column]));
  const known = values.filter((value) => value !== undefined);
  if (known.length < values.length) return encodeError(ERROR_CODES.invalid, 'undefined column');
  return encodeFrame(
    OPCODES.result,
    ...[ROWS_RESULT, NO_METADATA_FLAG, columns.length, rows.length].map(encodeInt),
    ...known.flatMap((value) => [encodeInt(value.length), value]),
  );
}

function listRows({ ownAddress, gossip }: NodeReplies, table: string): Row[] | null {
  if (table === 'system.local') return [{ broadcast_address: encodeAddress(ownAddress) }];
  if (table === 'system_schema.keyspaces')
    return [
      {
        keyspace_name: Buffer.from(KEYSPACE.name),
        'toJson(replication)': Buffer.from(KEYSPACE.replication),
      },
    ];
  if (gossip === null) return null;
  if (table === 'system.peers') {
    return [...gossip]
      .filter(([, { address }]) => address !== ownAddress)
      .map(([id, { address }]) => ({
        peer: encodeAddress(address),
        host_id: Buffer.alloc(16, id + 1),
      }));
  }
  if (table !== 'system_views.gossip_info') return null;
  return [...gossip].map(([id, { address, status, generation, heartbeat }]) => {
    const announced = Buffer.from(status === '' ? '' : `${status},${id}`);
    return {
      address: encodeAddress(address),
      status: announced,
      status_with_port: announced,
      host_id: Buffer.from(`00000000-0000-4000-8000-${String(id).padStart(12, '0')}`),
      generation: encodeInt(generation),
      heartbeat: encodeInt(heartbeat),
    };
  });
}

function encodeError(code: number, message: string): Buffer {
  return encodeFrame(OPCODES.error, encodeInt(code), encodeString(message));
}

function encodeFrame(opcode: number, ...parts: Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(0x84, 0, 0, 0, opcode), encodeInt(body.length), body]);
}

function encodeInt(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function encodeString(text: string): Buffer {
  return Buffer.concat([Buffer.of(0, text.length), Buffer.from(text)]);
}

function encodeAddress(address: string): Buffer {
  return Buffer.from(address.split('.').map(Number));
}
