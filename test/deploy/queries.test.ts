import assert from 'node:assert/strict';
import test from 'node:test';
import { findUnknownNames } from './queries.ts';

test('a query of exported metrics is accepted', () => {
  const query = 'max by (pod) (quorum_probe_finding{code=~"stalled-link|no-quorum",pod="a"}) == 1';
  assert.deepEqual(findUnknownNames(query), []);
});

test('unknown metrics, labels and finding codes are reported', () => {
  const query =
    'quorum_probe_gone + quorum_probe_ready{colour="red"} + quorum_probe_finding{code="x"}';
  assert.deepEqual(findUnknownNames(query), [
    'metric quorum_probe_gone',
    'label colour of quorum_probe_ready',
    'x',
  ]);
});
