import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { quoteShellArgument } from '../../../../src/common/util/pure/shell.ts';

test('a shell reads each quoted argument as the original text', async () => {
  const unit = fc.constantFrom(...'a \'"\\$()`;|&<>*?~#!{},=\né');
  const values = await fc.sample(fc.string({ unit }), { numRuns: 300 });
  const script = `printf '%s\\0' ${values.map(quoteShellArgument).join(' ')}`;
  const printed = execFileSync('sh', ['-c', script], { encoding: 'utf8' });
  assert.deepEqual(printed.split('\0').slice(0, -1), values);
});

test('a valid Kubernetes name is not quoted', () => {
  assert.equal(quoteShellArgument('statefulset/zk-0.a'), 'statefulset/zk-0.a');
});

test('no message passes an unquoted name to kubectl or echo', () => {
  const root = join(import.meta.dirname, '../../../../src');
  const unquoted =
    /(?:kubectl (?:patch|delete|describe|scale|logs|port-forward) (?:[a-z,]+[ /])?|echo '?)\$\{(?!quoteShellArgument|formatStatefulSetTarget|formatNamespaceFlag)/;
  const offenders = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(
    (path) => path.endsWith('.ts') && unquoted.test(readFileSync(join(root, path), 'utf8')),
  );
  assert.deepEqual(offenders, []);
});
