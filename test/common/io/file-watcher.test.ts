import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { watchFiles } from '../../../src/common/io/file-watcher.ts';

/** A settings file that names a certificate. */
function writeTwoFiles(t: TestContext): { settings: string; certificate: string } {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-followed-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const files = { settings: join(folder, 'web.yaml'), certificate: join(folder, 'tls.crt') };
  for (const path of Object.values(files)) writeFileSync(path, 'old');
  return files;
}

test('a change right after a read is loaded by the next poll', async (t) => {
  for (const written of ['settings', 'certificate'] as const) {
    const files = writeTwoFiles(t);
    let writes = true;
    const file = await watchFiles(
      async (read) => {
        const text = `${await read(files.settings, 99)} ${await read(files.certificate, 99)}`;
        if (writes) writeFileSync(files[written], 'another');
        writes = false;
        return text;
      },
      { change() {}, error: assert.fail },
    );
    assert.equal(file.value(), 'old old');
    await file.poll();
    assert.match(file.value(), /another/);
  }
});

test('an invalid change is reported once, and the previous value stays', async (t) => {
  const { settings, certificate } = writeTwoFiles(t);
  const errors: string[] = [];
  const file = await watchFiles(
    async (read) => `${await read(settings, 99)} ${await read(certificate, 99)}`,
    { change() {}, error: (reason) => errors.push(reason) },
  );
  rmSync(certificate);
  for (let polls = 0; polls < 3; polls += 1) await file.poll();
  assert.equal(errors.length, 1);
  assert.match(errors[0] ?? '', /ENOENT.*tls\.crt/);
  assert.equal(file.value(), 'old old');
  writeFileSync(certificate, 'another');
  await file.poll();
  assert.equal(file.value(), 'old another');
});

test('a failed reload is retried although the file does not change again', async (t) => {
  const { settings } = writeTwoFiles(t);
  const errors: string[] = [];
  let failures = 0;
  const file = await watchFiles(
    async (read) => {
      const text = await read(settings, 99);
      if (text === 'old' || failures >= 2) return text;
      failures += 1;
      throw new Error('EMFILE');
    },
    { error: (reason) => errors.push(reason) },
  );
  writeFileSync(settings, 'another');
  await file.poll();
  await file.poll();
  assert.deepEqual([file.value(), errors], ['old', ['EMFILE']]);
  await file.poll();
  assert.equal(file.value(), 'another');
});
