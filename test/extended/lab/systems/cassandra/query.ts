// Sends statements to one node, and prints the last four bytes of the last response as a number, such as a count.
// It must run in the fabric's namespace. Usage: query.ts ADDRESS CONSISTENCY STATEMENT...
import { openConnection } from '../../../../../src/systems/shared/status/connection.ts';
import { ADMIN_TIMEOUT_MS } from '../../harness/client.ts';
import { CLIENT_PORT, sendQuery, startSession } from './protocol.ts';

const [host = '', consistency, ...statements] = process.argv.slice(2);
const connection = openConnection({
  host,
  port: CLIENT_PORT,
  timeoutMs: ADMIN_TIMEOUT_MS,
  maxBytes: 65_536,
});
try {
  await startSession(connection);
  let last = 0;
  for (const statement of statements) {
    const body = await sendQuery(connection, statement, Number(consistency));
    last = body.readUInt32BE(body.length - 4);
  }
  console.log(last);
} finally {
  connection.close();
}
