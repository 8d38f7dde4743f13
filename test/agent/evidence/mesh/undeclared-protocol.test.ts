import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPortFilterChains } from '../../../../src/agent/evidence/mesh/listeners.ts';
import { readLiveChains } from './live-listeners.ts';

test('the HTTP chain of a port without a declared protocol does not hide connect retries', () => {
  const chains = readLiveChains('quick-elections');
  assert.equal(readPortFilterChains(2888, chains, 'default').triesAgain, true);
  assert.equal(readPortFilterChains(3888, chains, 'default').triesAgain, false);
});
