import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toEnvVarName } from '../../../src/agent/config/option.ts';
import { SERVE_AND_SCAN_OPTIONS } from '../../../src/agent/config/options.ts';

test('option names are unique and lower case, and map to environment variables', () => {
  const names = SERVE_AND_SCAN_OPTIONS.map(({ name }) => name);
  assert.equal(new Set(names).size, names.length);
  for (const name of names) assert.match(name, /^[a-z]+(?:-[a-z]+)*$/);
  const podName = SERVE_AND_SCAN_OPTIONS.find(({ name }) => name === 'pod-name');
  assert.ok(podName);
  assert.equal(toEnvVarName(podName), 'QUORUM_PROBE_POD_NAME');
});

test('every default is a valid value for its option', () => {
  for (const { name, type, default: byDefault } of SERVE_AND_SCAN_OPTIONS) {
    if (byDefault !== undefined) assert.doesNotThrow(() => type.parse(byDefault), name);
  }
});
