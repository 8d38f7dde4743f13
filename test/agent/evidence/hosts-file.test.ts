import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readHostsFile } from '../../../src/process.ts';

function createTemporaryDirectory(t: TestContext): string {
  const path = mkdtempSync(join(tmpdir(), 'quorum-probe-hosts-'));
  t.after(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

test('the whole hosts file is read', (t) => {
  const path = join(createTemporaryDirectory(t), 'hosts');
  writeFileSync(path, '127.0.0.1\tlocalhost\n');
  assert.equal(readHostsFile(path), '127.0.0.1\tlocalhost\n');
});

test('a pipe without a writer does not block the read', (t) => {
  const path = join(createTemporaryDirectory(t), 'hosts');
  execFileSync('mkfifo', [path]);
  assert.equal(readHostsFile(path), null);
});

test('a directory, a missing file and an oversized file are not read', (t) => {
  const path = join(createTemporaryDirectory(t), 'hosts');
  assert.equal(readHostsFile(join(path, '..')), null);
  assert.equal(readHostsFile(path), null);
  writeFileSync(path, '');
  truncateSync(path, 64 * 1024 * 1024);
  assert.equal(readHostsFile(path), null);
});
