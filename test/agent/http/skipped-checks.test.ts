import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatHealthText } from '../../../src/agent/http/health.ts';
import { scanOnce } from '../quorum/scans.ts';
import { LEADER } from '../quorum/zookeeper-rows.ts';

test('a health response shows a check that did not run as skipped', () => {
  const { checks } = scanOnce(LEADER);
  const body = formatHealthText(
    { endpoint: 'readyz', passed: true, checks, reason: null },
    [],
    true,
  );
  assert.match(body, /^\[\+\]server skipped/m);
  assert.match(body, /^\[\+\]majority ok$/m);
});
