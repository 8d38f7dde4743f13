import {
  type Connection,
  openConnection,
  prefixLength,
} from '../../../../src/collectors/server/connection.ts';
import { ADMIN_TIMEOUT_MS } from '../../../lab/harness/client.ts';
import {
  encodeFrame,
  HEADER_BYTES,
  STARTUP_OPTIONS,
} from '../../../lab/systems/cassandra/client.ts';
import { PASSWORD, type Servers } from '../servers.ts';
import type { Client, Lane } from '../writer.ts';

// These constants come from version 4 of Cassandra's native protocol.
const OPCODES = { error: 0, startup: 1, query: 7, authResponse: 15 };
const CONSISTENCY = { quorum: 4, all: 5 };
const SKIP_METADATA = 2;

const TIMEOUT_MS = 3_000;
const INITIAL_PASSWORD = 'cassandra';
const REPLICATION = "WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}";
const SCHEMA = [
  `ALTER KEYSPACE system_auth ${REPLICATION}`,
  // A read at the level ALL copies the role to its new replicas.
  'SELECT * FROM system_auth.roles',
  `CREATE KEYSPACE IF NOT EXISTS k ${REPLICATION}`,
  'CREATE TABLE IF NOT EXISTS k.ledger (lane text, n int, PRIMARY KEY (lane, n))',
  `ALTER ROLE cassandra WITH PASSWORD = '${PASSWORD}'`,
];

/** Returns the body of the response. An error response closes the connection and throws. */
function send(connection: Connection, opcode: number, body: Buffer): Promise<Buffer> {
  return connection.request(encodeFrame(opcode, body), (received) => {
    const response = received.subarray(HEADER_BYTES);
    if (received.length < HEADER_BYTES || response.length < received.readInt32BE(5))
      return undefined;
    if (received[4] === OPCODES.error) throw new Error(response.toString('utf8', 6));
    return response;
  });
}

async function logIn(host: string, password: string, timeoutMs: number): Promise<Connection> {
  const connection = openConnection({ host, port: 9042, timeoutMs, maxBytes: 10_000_000 });
  await send(connection, OPCODES.startup, STARTUP_OPTIONS);
  await send(
    connection,
    OPCODES.authResponse,
    prefixLength(Buffer.from(`\0cassandra\0${password}`)),
  );
  return connection;
}

function execute(
  connection: Connection,
  statement: string,
  consistency = CONSISTENCY.quorum,
): Promise<Buffer> {
  const parameters = Buffer.of(0, consistency, SKIP_METADATA);
  return send(
    connection,
    OPCODES.query,
    Buffer.concat([prefixLength(Buffer.from(statement)), parameters]),
  );
}

/** Parses rows of one integer. The row count ends a header of 16 bytes, and each value follows its length. */
function parseIntegers(result: Buffer): number[] {
  return Array.from({ length: result.readInt32BE(12) }, (_, row) =>
    result.readInt32BE(20 + row * 8),
  );
}

export async function createSchema(servers: Servers): Promise<void> {
  const connection = await logIn(servers.pickAddress(), INITIAL_PASSWORD, ADMIN_TIMEOUT_MS);
  for (const statement of SCHEMA) await execute(connection, statement, CONSISTENCY.all);
  connection.close();
}

export function listCassandraLanes(servers: Servers): Lane[] {
  async function connect(key: string): Promise<Client> {
    const connection = await logIn(servers.pickAddress(), PASSWORD, TIMEOUT_MS);
    return {
      write: (value) =>
        execute(connection, `INSERT INTO k.ledger (lane, n) VALUES ('${key}', ${value})`),
      read: async () =>
        parseIntegers(await execute(connection, `SELECT n FROM k.ledger WHERE lane = '${key}'`)),
      close: () => connection.close(),
    };
  }
  return ['a', 'b'].map((name) => ({ name, intervalMs: 100, connect }));
}
