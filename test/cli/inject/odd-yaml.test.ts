import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseManifests } from '../../../src/cli/inject/documents.ts';
import { removeCompletely, runInject } from './fixtures.ts';

const SET = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: zk}
spec:
  serviceName: zk
  replicas: 3
  template:
    metadata:
      labels: {
  app: zk
  }
    spec:
      containers:
      - name: zk
        image: zookeeper
`;
const SERVICE = 'kind: Service\nmetadata: {name: zk}\nspec:\n  clusterIP: None\n';

/** Ways to write `args`, and the values that kubectl reads. */
const FORMS: readonly (readonly [written: string, value: readonly string[]])[] = [
  ['[\n        "a",\n        b\n        ]', ['a', 'b']],
  ['[a,\nb\nc, # comment\n\t"d\ne"\n]', ['a', 'b c', 'd e']],
  ['\n        - "a\n        b"\n        - |\n          [c', ['a b', '[c\n']],
  ["\n        - 'a''\n- b: c\n\n# d'", ["a' - b: c\n# d"]],
  ['\n        - "a\\\nb"', ['ab']],
  ['[-, -f, -]', ['-', '-f', '-']],
  ['\n        -\n        |-\n          #a\n        - b', ['#a', 'b']],
  ['\n        -\n#comment\n          a\n        - b', ['a', 'b']],
  ['["it\\\'s"]# comment', ["it's"]],
];

function parse(text: string) {
  return parseManifests(text, 'test', Number.POSITIVE_INFINITY);
}

function injectAndRestore(text: string) {
  const injected = runInject(text, '--gate', '--on-delete').text;
  assert.equal(removeCompletely(injected), text);
  const containers = parse(injected).flatMap(({ sets }) =>
    sets.flatMap(({ set }) => set.spec.template.spec.containers),
  );
  assert.equal(containers.length, 2);
  return containers;
}

for (const [written, value] of FORMS) {
  test(`reads, edits and restores args: ${JSON.stringify(written)}`, () => {
    const text = `${SET}        args: ${written}\n`;
    for (const input of [text, text.replaceAll('\n', '\r\n')])
      assert.deepEqual(injectAndRestore(input)[0]?.args, value);
  });
}

test("accepts kubectl's ways to separate objects", () => {
  const text = `${SERVICE}---# comment\n${SET}`;
  injectAndRestore(text);
  const objects = parse(text).flatMap((document) => document.objects.filter(Boolean));
  for (const indent of [0, 2])
    injectAndRestore(objects.map((one) => JSON.stringify(one, null, indent)).join('\n'));
});

test('reads the booleans of YAML 1.1', () => {
  const text = `${SERVICE}  publishNotReadyAddresses: no\n---\n${SET}`;
  assert.throws(() => runInject(text, '--gate'), /on purpose/);
});

test('a syntax error stops the command only in an object that inject depends on', () => {
  const build = (kind: string, name: string) =>
    `kind: ${kind}\nmetadata: {name: ${name}}\ndata: {a: "\\q"}\n---\n${SET}`;
  injectAndRestore(build('Secret', 'zk'));
  injectAndRestore(build('ConfigMap', 'dashboard'));
  for (const kind of ['ConfigMap', 'Service', 'NetworkPolicy', 'StatefulSet'])
    assert.throws(() => runInject(build(kind, 'zk')), /is not YAML.*line 3/);
});
