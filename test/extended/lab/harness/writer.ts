/**
 * Usage: `writer.ts PORT ADDRESS… [--bytes=N] [--pause-ms=N]`. Writes to the ensemble until it is
 * killed, and prints the time of each acknowledged write. After a failure it tries the next server.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { encodeCreate, encodeSetData } from '../systems/zookeeper/jute.ts';
import { openSession } from '../systems/zookeeper/zookeeper-client.ts';

const PATH = '/lab-writer';
const TIMEOUT_MS = 2000;
const PAUSE_MS = 50;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    bytes: { type: 'string', default: '0' },
    'pause-ms': { type: 'string', default: String(PAUSE_MS) },
  },
});
const [port, ...addresses] = positionals;
const bytes = Number(values.bytes);
const pauseMs = Number(values['pause-ms']);

for (let turn = 0; ; turn++) {
  await writeUntilFailure(addresses[turn % addresses.length] ?? '').catch(() => sleep(PAUSE_MS));
}

async function writeUntilFailure(host: string): Promise<never> {
  const session = await openSession(host, Number(port), TIMEOUT_MS);
  try {
    await session.request((xid) => encodeCreate(xid, PATH));
    for (;;) {
      const data = String(Date.now()).padEnd(bytes, '.');
      const error = await session.request((xid) => encodeSetData(xid, PATH, data));
      if (error !== 0) throw new Error(`the write failed with error ${error}`);
      console.log(Date.now());
      if (pauseMs > 0) await sleep(pauseMs);
    }
  } finally {
    session.destroy();
  }
}
