/**
 * `kubelet.ts DURATION_MS URL…` probes each URL with the gate's settings, and prints the results as one
 * line of JSON. Like the kubelet, it has at most one request to each URL in flight.
 */
import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

export interface ProbeResults {
  readonly latenciesMs: readonly number[];
  readonly failures: number;
  /** How often the failures reached the probe's `failureThreshold`. */
  readonly timesUnready: number;
}

const PROBE = { periodMs: 1_000, timeoutMs: 2_000, failureThreshold: 2 };

function probeOnce(url: string): Promise<boolean> {
  return new Promise((resolve) => {
    get(url, { agent: false, signal: AbortSignal.timeout(PROBE.timeoutMs) }, (response) => {
      response.resume().on('end', () => resolve(response.statusCode === 200));
    }).on('error', () => resolve(false));
  });
}

async function probeUntil(url: string, endMs: number): Promise<ProbeResults> {
  const results = { latenciesMs: [] as number[], failures: 0, timesUnready: 0 };
  let consecutive = 0;
  while (performance.now() < endMs) {
    const startMs = performance.now();
    consecutive = (await probeOnce(url)) ? 0 : consecutive + 1;
    const elapsedMs = performance.now() - startMs;
    results.latenciesMs.push(elapsedMs);
    if (consecutive > 0) results.failures += 1;
    if (consecutive === PROBE.failureThreshold) results.timesUnready += 1;
    await sleep(Math.max(0, PROBE.periodMs - elapsedMs));
  }
  return results;
}

const [durationMs, ...urls] = process.argv.slice(2);
const endMs = performance.now() + Number(durationMs);
console.log(JSON.stringify(await Promise.all(urls.map((url) => probeUntil(url, endMs)))));
