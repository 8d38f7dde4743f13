import assert from 'node:assert/strict';
import { ADMIN_TIMEOUT_MS, type MemberClient, useConnection } from '../../harness/client.ts';
import { type Place, waitUntil } from '../../harness/system.ts';

// These constants come from version 4 of Cassandra's native protocol.
const OPCODES = { startup: 1, query: 7, result: 8 };
export const CONSISTENCY = { one: 1, quorum: 4 };
export const HEADER_BYTES = 9;
export const STARTUP_OPTIONS = Buffer.from('\0\x01\0\x0bCQL_VERSION\0\x053.0.0');

const SCHEMA = [
  "CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}",
  'CREATE TABLE IF NOT EXISTS k.t (a int PRIMARY KEY)',
];

export function createClient(member: Place): MemberClient {
  return {
    write: () => execute(member, 'INSERT INTO k.t (a) VALUES (1)', CONSISTENCY.quorum),
    // This stands in for the charts' check that `nodetool status` lists the node itself as up.
    checks: { chart: () => isUp(member) },
  };
}

export function isUp(member: Place): Promise<boolean> {
  return execute(member, 'SELECT bootstrapped FROM system.local', CONSISTENCY.one);
}

export async function createSchema(members: readonly Place[]): Promise<void> {
  for (const member of members) await waitUntil('the node is up', () => isUp(member));
  const [first] = members;
  assert.ok(first);
  for (const statement of SCHEMA)
    await waitUntil(statement, () => execute(first, statement, CONSISTENCY.one, ADMIN_TIMEOUT_MS));
}

export function execute(
  member: Place,
  statement: string,
  consistency: number,
  timeoutMs?: number,
): Promise<boolean> {
  const query = Buffer.concat([prefixLength(Buffer.from(statement)), Buffer.of(0, consistency, 0)]);
  return useConnection(
    member,
    9042,
    async (connection) => {
      await connection.request(encodeFrame(OPCODES.startup, STARTUP_OPTIONS), parseOpcode);
      return (
        (await connection.request(encodeFrame(OPCODES.query, query), parseOpcode)) ===
        OPCODES.result
      );
    },
    timeoutMs,
  );
}

export function encodeFrame(opcode: number, body: Buffer): Buffer {
  return Buffer.concat([Buffer.of(4, 0, 0, 0, opcode), prefixLength(body)]);
}

function prefixLength(bytes: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

function parseOpcode(received: Buffer): number | undefined {
  return received.length < HEADER_BYTES ? undefined : received[4];
}
