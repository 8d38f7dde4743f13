import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readConfigFile } from '../../../src/agent/config/config-file.ts';

function readValues(yaml: string) {
  return Object.fromEntries([...readConfigFile('f', yaml)].map(([name, { text }]) => [name, text]));
}

test('converts YAML scalars, lists and port mappings to command-line syntax', () => {
  assert.deepEqual(
    readValues(`
members: [zk-0.zk, 10.0.0.1]
pod-ip: fd00::7
replicas: 3
bootstrap: false
settle: 0.5s
ports:
  client: 2281
  quorum: [2888, 2889]
`),
    {
      members: 'zk-0.zk,10.0.0.1',
      'pod-ip': 'fd00::7',
      replicas: '3',
      bootstrap: 'false',
      settle: '0.5s',
      ports: 'client=2281,quorum=2888+2889',
    },
  );
});

test('an empty file and a key without a value set nothing', () => {
  assert.deepEqual(readValues(''), {});
  assert.deepEqual(readValues('# nothing\n'), {});
  assert.deepEqual(readValues('members:\n'), {});
});

test('keys of the object prototype are unknown keys like any other', () => {
  assert.throws(() => readValues('__proto__: {}'), /unknown key "__proto__"/);
  assert.throws(() => readValues('constructor: x'), /unknown key "constructor"/);
});

test('rejects aliases that would expand exponentially', () => {
  const nest = ['a: &a [x, x, x, x, x, x, x, x, x, x]'];
  for (let depth = 0; depth < 9; depth++) {
    const from = String.fromCharCode(97 + depth);
    const to = String.fromCharCode(98 + depth);
    nest.push(`${to}: &${to} [${Array(10).fill(`*${from}`).join(', ')}]`);
  }
  assert.throws(() => readValues(nest.join('\n')), /aliases/);
});

test("rejects deep nesting before it can overflow the parser's stack", () => {
  const steps = Array.from({ length: 400 }, (_, depth) => `${' '.repeat(depth)}a:`);
  for (const text of [
    '['.repeat(50_000),
    '{a: '.repeat(20_000),
    '- '.repeat(50_000),
    steps.join('\n'),
  ]) {
    assert.throws(
      () => readValues(text),
      /^Error: f: the YAML is nested more than 30 levels deep[^\n]*$/,
    );
  }
});

test('reports only the first error of a file that has many', () => {
  assert.throws(
    () => readValues(`a: 1\n${']'.repeat(1000)}`),
    /not valid YAML: .* at line 2, column 1/,
  );
});
