// Replays the folders that test/extended/cluster/faults/record.ts has saved on a real Kubernetes node.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { test } from 'node:test';
import { createTempFolder } from './fake-cluster.ts';
import { getArchivePath, RECORDED_FAULTS } from './fault-archives.ts';
import { assertFirstScreen, FIRST_SCREENS } from './first-screens.ts';

test('every recorded fault has an expectation', () => {
  assert.deepEqual(
    readdirSync(RECORDED_FAULTS).filter((file) => !(basename(file, '.tar.gz') in FIRST_SCREENS)),
    [],
  );
});

for (const [name, expected] of Object.entries(FIRST_SCREENS)) {
  test(`the first screen explains the recorded fault ${name}`, (t) => {
    const folder = createTempFolder(t);
    execFileSync('tar', ['-xzf', getArchivePath(name), '-C', folder]);
    return assertFirstScreen(folder, expected);
  });
}
