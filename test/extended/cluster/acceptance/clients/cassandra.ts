import {
  type Connection,
  openConnection,
} from '../../../../../src/systems/shared/status/connection.ts';
import { ADMIN_TIMEOUT_MS } from '../../../lab/harness/client.ts';
import {
  CLIENT_PORT,
  CONSISTENCY,
  sendQuery,
  startSession,
  THREE_REPLICAS,
} from '../../../lab/systems/cassandra/protocol.ts';
import { PASSWORD, type Servers } from '../servers.ts';
import type { Client, Lane } from '../writer.ts';

const TIMEOUT_MS = 3_000;
const INITIAL_PASSWORD = 'cassandra';
const SCHEMA = [
  `ALTER KEYSPACE system_auth ${THREE_REPLICAS}`,
  // A read at the level ALL copies the role to its new replicas.
  'SELECT * FROM system_auth.roles',
  `CREATE KEYSPACE IF NOT EXISTS k ${THREE_REPLICAS}`,
  'CREATE TABLE IF NOT EXISTS k.ledger (lane text, n int, PRIMARY KEY (lane, n))',
  `ALTER ROLE cassandra WITH PASSWORD = '${PASSWORD}'`,
];

async function logIn(host: string, password: string, timeoutMs: number): Promise<Connection> {
  const connection = openConnection({ host, port: CLIENT_PORT, timeoutMs, maxBytes: 10_000_000 });
  await startSession(connection, password);
  return connection;
}

/** Parses rows of one integer. The row count ends a header of 16 bytes, and each value follows its length. */
function parseIntegers(result: Buffer): number[] {
  return Array.from({ length: result.readInt32BE(12) }, (_, row) =>
    result.readInt32BE(20 + row * 8),
  );
}

export async function createSchema(servers: Servers): Promise<void> {
  const connection = await logIn(servers.pickAddress(), INITIAL_PASSWORD, ADMIN_TIMEOUT_MS);
  for (const statement of SCHEMA) await sendQuery(connection, statement, CONSISTENCY.all);
  connection.close();
}

export function listCassandraLanes(servers: Servers): Lane[] {
  async function connect(key: string): Promise<Client> {
    const connection = await logIn(servers.pickAddress(), PASSWORD, TIMEOUT_MS);
    return {
      write: (value) =>
        sendQuery(connection, `INSERT INTO k.ledger (lane, n) VALUES ('${key}', ${value})`),
      read: async () =>
        parseIntegers(await sendQuery(connection, `SELECT n FROM k.ledger WHERE lane = '${key}'`)),
      close: () => connection.close(),
    };
  }
  return ['a', 'b'].map((name) => ({ name, intervalMs: 100, connect }));
}
