/** Version 4 of Cassandra's native protocol, as far as the lab and the cluster tests need it. */
import {
  type Connection,
  prefixLength,
} from '../../../../../src/systems/shared/status/connection.ts';

const OPCODES = { error: 0, startup: 1, query: 7, authResponse: 15 };
const HEADER_BYTES = 9;
const STARTUP_OPTIONS = Buffer.from('\0\x01\0\x0bCQL_VERSION\0\x053.0.0');
const SKIP_METADATA = 2;

export const CLIENT_PORT = 9042;
export const CONSISTENCY = { one: 1, quorum: 4, all: 5 };
export const THREE_REPLICAS =
  "WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}";

/** The server has answered with an error. */
export class CqlError extends Error {}

/** Returns the body of the response. An error response closes the connection and throws. */
function send(connection: Connection, opcode: number, body: Buffer): Promise<Buffer> {
  const frame = Buffer.concat([Buffer.of(4, 0, 0, 0, opcode), prefixLength(body)]);
  return connection.request(frame, (received) => {
    const response = received.subarray(HEADER_BYTES);
    if (received.length < HEADER_BYTES || response.length < received.readInt32BE(5))
      return undefined;
    if (received[4] === OPCODES.error) throw new CqlError(response.toString('utf8', 6));
    return response;
  });
}

/** With a password, the session belongs to the user `cassandra`. */
export async function startSession(connection: Connection, password?: string): Promise<void> {
  await send(connection, OPCODES.startup, STARTUP_OPTIONS);
  if (password !== undefined)
    await send(
      connection,
      OPCODES.authResponse,
      prefixLength(Buffer.from(`\0cassandra\0${password}`)),
    );
}

export function sendQuery(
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
