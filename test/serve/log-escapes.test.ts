import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

test('the log escapes characters that a terminal obeys, and keeps their value', () => {
  const text = 'a\u009b2J\u202eb';
  const module = new URL('../../src/serve/log.ts', import.meta.url).href;
  const program = `const { log } = (await import('${module}')).createLog('info'); log.info(process.argv[1]);`;
  const args = ['--input-type=module', '--eval', program, text];
  const line = execFileSync(process.execPath, args, { encoding: 'utf8' });
  assert.match(line, /^[ -~]+\n$/);
  assert.equal(JSON.parse(line).msg, text);
});
