import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import '../support/property-seed.ts';

/**
 * Loads one shard of a part's test files into this process. A file that cannot be loaded fails a
 * test.
 */
export async function loadPart(
  part: string,
  files: readonly (readonly [name: string, load: () => Promise<unknown>])[],
): Promise<void> {
  failOnEarlyExit();
  const broken: string[] = [];
  let loaded: () => void = () => {};
  const all = new Promise<void>((resolve) => {
    loaded = resolve;
  });
  // The first test holds up the others, so that none runs while files are still being loaded.
  test(`every file of the part ${part} can be loaded`, async () => {
    await all;
    assert.notEqual(files.length, 0, `no test file belongs to the part ${part}`);
    assert.equal(broken.length, 0, broken.join('\n\n'));
  });
  for (const [file, load] of files) {
    try {
      await load();
    } catch (error) {
      broken.push(`test/${file}: ${error instanceof Error ? error.stack : String(error)}`);
    }
  }
  loaded();
}

/**
 * Fails the run if a test exits the process, even with code 0, because the remaining tests would
 * not run.
 */
function failOnEarlyExit(): void {
  let complete = false;
  after(() => {
    complete = true;
  });
  process.on('exit', () => {
    if (complete || process.exitCode) return;
    console.error('the process ended before its tests did');
    process.exitCode = 1;
  });
}
