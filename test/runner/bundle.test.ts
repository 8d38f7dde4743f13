import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { bundlePrograms, createBundleFolder, restoreSourcePositions } from './bundle.ts';

test('a stack trace from a bundle names the source file and its line', async () => {
  const folder = createBundleFolder();
  const source = join(folder, 'program.ts');
  writeFileSync(source, 'type Fault = Error;\n\n\n\nexport const fault: Fault = new Error();\n');
  const bundle = (await bundlePrograms([source], folder)).get(source) ?? assert.fail();
  const { fault } = await import(pathToFileURL(bundle).href);
  const [, frame] = fault.stack.split('\n');
  assert.equal(restoreSourcePositions(frame, folder).trim(), `at ${relative('', source)}:5`);
});
