import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildProgram } from '../../support/built-program.ts';
import { HEAP_LIMIT_MIB, IMAGE_FLAGS } from '../../support/image-flags.ts';
import { buildTestProgramCommand, startProgram } from '../../support/programs.ts';
import { measureLiveHeap } from '../bench/memory.ts';
import { checkNamespaceSupport } from '../bench/network.ts';
import { openPod, type Pod } from '../bench/pod.ts';
import { LIVE_HEAP, WORST_ORIGIN, worstArguments } from '../load/worst-case.ts';

const SCHEMAS = 200;
/**
 * The heap may grow by this much, because V8 keeps the code that it compiles for the first
 * responses.
 */
const GROWTH_MIB = 1;
const STREAMERS = 3;
const ROUNDS_SECONDS = 10;
/**
 * The number of heap samples is odd, so that one is the median. They are spaced so that most fall
 * between scans.
 */
const COLLECTIONS = 9;
const APART_MS = 250;

const obstacle = checkNamespaceSupport();
const skip = obstacle === null || process.env['CI'] === 'true' ? false : obstacle;

let pod: Pod;

before(async () => {
  if (skip !== false) return;
  const agent = [...IMAGE_FLAGS, `--import=${LIVE_HEAP}`, buildProgram().path];
  pod = await openPod(
    [process.execPath, ...agent, ...worstArguments()],
    buildTestProgramCommand('extended/load/worst-pod.ts'),
  );
  assert.equal(await runInPod('extended/bench/scraper.ts', `${WORST_ORIGIN}/metrics`, '1'), '1');
});

after(async () => {
  if (skip === false) await pod.close();
});

/** Runs a program in the pod and returns its first line of output. */
async function runInPod(file: string, ...args: readonly string[]): Promise<string> {
  const program = startProgram(pod.namespace.inside(buildTestProgramCommand(file, ...args)));
  return await program.nextLine();
}

/**
 * Asserts that half of the heap is free between scans, and a third at any time. A sample during a
 * scan includes about 3 MiB of temporary socket data.
 */
async function assertHeapHeadroom(t: { diagnostic(text: string): void }): Promise<number> {
  const samples: number[] = [];
  while (samples.length < COLLECTIONS) {
    samples.push(await measureLiveHeap(pod));
    await sleep(APART_MS);
  }
  samples.sort((a, b) => a - b);
  const usualMiB = samples[COLLECTIONS >> 1] ?? Number.NaN;
  const maxMiB = samples.at(-1) ?? Number.NaN;
  const alive = `${usualMiB.toFixed(1)} MiB alive of ${HEAP_LIMIT_MIB}, at most ${maxMiB.toFixed(1)}`;
  t.diagnostic(alive);
  assert.ok(usualMiB <= HEAP_LIMIT_MIB / 2, alive);
  assert.ok(maxMiB <= (HEAP_LIMIT_MIB * 2) / 3, alive);
  return usualMiB;
}

test('the schema, fetched 200 times, leaves nothing in memory', { skip }, async (t) => {
  const url = `${WORST_ORIGIN}/api/v1/report/schema`;
  // Warm up first, because the sidecar's state about the members also grows during its first
  // seconds.
  assert.equal(await runInPod('extended/bench/scraper.ts', url, `${SCHEMAS}`), `${SCHEMAS}`);
  const beforeMiB = await assertHeapHeadroom(t);
  assert.equal(await runInPod('extended/bench/scraper.ts', url, `${SCHEMAS}`), `${SCHEMAS}`);
  const afterMiB = await assertHeapHeadroom(t);
  assert.ok(afterMiB - beforeMiB < GROWTH_MIB, `grew from ${beforeMiB} to ${afterMiB} MiB`);
});

for (const readers of [STREAMERS * 8, 36, 64]) {
  test(`${readers} readers of all paths and streams, 4,000 sockets and nine members leave half of the heap free`, {
    skip,
  }, async (t) => {
    const reading = runInPod(
      'extended/load/readers.ts',
      WORST_ORIGIN,
      `${readers}`,
      String(ROUNDS_SECONDS),
    );
    await assertHeapHeadroom(t);
    const answers: Record<string, number> = JSON.parse(await reading);
    t.diagnostic(JSON.stringify(answers));
    assert.ok(Number(answers['200']) > readers, 'too few requests succeeded');
    await assertHeapHeadroom(t);
    assert.equal(await runInPod('extended/bench/scraper.ts', `${WORST_ORIGIN}/livez`, '1'), '1');
  });
}
