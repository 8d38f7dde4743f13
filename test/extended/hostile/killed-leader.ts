/**
 * Runs a stand-in ensemble and kills its leader for each input line `kill`. Prints how many
 * milliseconds the agent on PORT stayed ready.
 */
import { get } from 'node:http';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { startStandIn } from '../../demo/stand-in.ts';
import { ENSEMBLE } from '../bench/pod.ts';

const POLL_MS = 50;
const GIVE_UP_MS = 20_000;

const [port = ''] = process.argv.slice(2);
const standIn = await startStandIn({ addresses: ENSEMBLE });
printLine('up');
for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'ready') printLine(String(await msUntil(200)));
  if (line === 'kill') {
    await standIn.loseLeader();
    printLine(String(await msUntil(503)));
  }
  if (line === 'restore') {
    await standIn.elect();
    await standIn.restore();
    printLine(String(await msUntil(200)));
  }
}
process.exit(0);

/** Returns the time until the agent responds with `status`, or the timeout if it never does. */
async function msUntil(status: number): Promise<number> {
  const beganMs = performance.now();
  for (;;) {
    const tookMs = performance.now() - beganMs;
    if (tookMs > GIVE_UP_MS || (await fetchStatus()) === status) return Math.round(tookMs);
    await pause(POLL_MS);
  }
}

function fetchStatus(): Promise<number | null> {
  return new Promise((resolve) => {
    const request = get({ port, path: '/readyz', agent: false, timeout: 5_000 }, (response) => {
      response.resume().on('end', () => resolve(response.statusCode ?? null));
    });
    request.on('timeout', () => request.destroy());
    request.on('error', () => resolve(null));
  });
}

function printLine(text: string): void {
  process.stdout.write(`${text}\n`);
}
