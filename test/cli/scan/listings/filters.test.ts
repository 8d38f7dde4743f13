import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parsePipelineFilters } from '../../../../src/cli/scan/listings/filters.ts';
import { splitPipeline } from '../../../../src/cli/scan/listings/shell.ts';

/** Returns whether the command prints the row, or `undefined` if the command is unsupported. */
function applyFilter(command: string, text: string): boolean | undefined {
  const endpoint = { address: '*', port: 0 };
  return parsePipelineFilters(splitPipeline(command), 1)[0]?.({
    text,
    local: endpoint,
    remote: endpoint,
  });
}

test('filters select the same rows as the real tools', () => {
  for (const [command, text, expected] of [
    ['grep -E "2888|3888"', ':3888 ', true],
    ['grep "2888\\|3888"', ':3888 ', true],
    ['egrep "2181|[23]888"', ':2888 ', true],
    ['egrep "(3888|2888)"', ':2181 ', false],
    ['grep "(LISTEN)"', 'LISTEN', false],
    ['grep ":\\(2\\|3\\)888"', ':3888 ', true],
    ['grep --invert-match [23]888', ':2888 ', false],
    ['/bin/grep -i listen 2>/dev/null', 'LISTEN', true],
    ['grep -w 218', ':2181 ', false],
    ['grep -F 2.81', ':2181 ', false],
    ['grep -A 1 3888', ':2181 ', false],
    ['grep -e 2181 -e 3888', ':3888 ', true],
    ['grep "tcp.*2181.*LISTEN$"', 'tcp :2181 LISTEN', true],
    ['grep "\\<2181\\>"', ':2181 ', true],
    ['grep "2181[[:space:]]"', ':21810 ', false],
    ['sed -n /2181/p', ':2181 ', true],
    [`awk '$2 == "LISTEN"'`, 'tcp LISTEN', true],
    ['findstr.exe "9200 9300"', ':9300 ', true],
    ['find "9200 9300"', ':9300 ', false],
    ['sls 2181, 2888', ':3888 ', false],
    ['grep -c 2181', ':2181 ', undefined],
  ] as const) {
    assert.equal(applyFilter(command, text), expected, command);
  }
});

test('patterns that would backtrack exponentially still finish', () => {
  for (const pattern of ['(a*)*b', '(a|a)*b', `${'(.|.)'.repeat(38)}b`]) {
    assert.equal(applyFilter(`egrep "${pattern}"`, 'a'.repeat(900)), false, pattern);
  }
});

test('invalid and oversized patterns are unsupported', () => {
  for (const pattern of ['(?=a)', '\\1', '(', '.{999}', '((a{9}){9}){9}', 'x'.repeat(300)]) {
    assert.equal(applyFilter(`egrep "${pattern}"`, 'a'), undefined, pattern);
  }
});
