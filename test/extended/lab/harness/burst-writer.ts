/**
 * Usage: `burst-writer.ts PORT ADDRESS PREFIX CREATES UPDATES`. Creates and updates that many znodes
 * in one session, and then prints `done` or the error.
 */
import { encodeCreate, encodeSetData } from '../systems/zookeeper/jute.ts';
import { openSession } from '../systems/zookeeper/zookeeper-client.ts';

const TIMEOUT_MS = 10_000;
const [port, host = '', prefix = '', creates, updates] = process.argv.slice(2);

async function write(): Promise<void> {
  const session = await openSession(host, Number(port), TIMEOUT_MS);
  for (let index = 0; index < Number(creates); index++)
    await session.request((xid) => encodeCreate(xid, `/${prefix}-${index}`));
  for (let index = 0; index < Number(updates); index++)
    await session.request((xid) => encodeSetData(xid, `/${prefix}-0`, String(index)));
  await session.close();
}

console.log(await write().then(() => 'done', String));
