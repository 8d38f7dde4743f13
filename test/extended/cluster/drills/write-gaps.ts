// Shows when writes failed during an incident, so that the delay of its page can be compared with the outage.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Deployment } from '../acceptance/deployment.ts';

const PAUSE_MS = 200;
/** A shorter gap can be a single slow write. */
const MIN_GAP_SECONDS = 2;

/** Writes until the incident is over, and then logs the periods without an acknowledged write. */
export async function logWriteGaps(
  { setup, servers }: Deployment,
  isOver: () => boolean,
): Promise<void> {
  const [lane = assert.fail('the setup has no lane')] = setup.listLanes(servers);
  const startMs = performance.now();
  const readSeconds = (): number => Math.round((performance.now() - startMs) / 1000);
  const timesSeconds = [0];
  async function writeUntilError(): Promise<void> {
    const client = await lane.connect(randomUUID());
    try {
      for (let value = 0; !isOver(); await sleep(PAUSE_MS)) {
        await client.write(value++);
        timesSeconds.push(readSeconds());
      }
    } finally {
      client.close();
    }
  }
  while (!isOver()) await writeUntilError().catch(() => sleep(PAUSE_MS));
  const gaps = [...timesSeconds, readSeconds()].flatMap((end, index) => {
    const start = timesSeconds[index - 1] ?? end;
    return end - start >= MIN_GAP_SECONDS ? `${start} to ${end}` : [];
  });
  console.log(`No write was acknowledged in these seconds after the fault: ${gaps.join(', ')}`);
}
