import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseRunbookUrl } from '../../../src/common/input/values.ts';

test('accepts HTTP and HTTPS runbook URLs', () => {
  assert.equal(
    parseRunbookUrl('https://example.org/ops/RUNBOOK.md'),
    'https://example.org/ops/RUNBOOK.md',
  );
  assert.equal(parseRunbookUrl('http://wiki/zk?page=1'), 'http://wiki/zk?page=1');
});

test('rejects runbook URLs with another scheme, credentials or a fragment', () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['RUNBOOK.md', /is not an HTTP or HTTPS URL; use a value such as https:/],
    ['javascript:alert(1)', /is not an HTTP or HTTPS URL/],
    ['file:///etc/passwd', /is not an HTTP or HTTPS URL/],
    ['https://user:secret@example.org/', /^(?!.*secret).*contains a user name or a password/],
    ['https://example.org/RUNBOOK.md#top', /has a fragment/],
  ];
  for (const [text, problem] of cases) assert.throws(() => parseRunbookUrl(text), problem, text);
});
