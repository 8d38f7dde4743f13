import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import fc from 'fast-check';
import { parseAllDocuments, stringify } from 'yaml';
import * as z from 'zod';
import { NO_TOKEN_COMMENT } from '../../../src/commands/inject/sidecar.ts';
import { FIXTURES, OPTION_SETS, readFixture, runInject } from './fixtures.ts';

/** The objects of a text. */
function objectsIn(text: string): unknown[] {
  const all = [parseAllDocuments(text, { merge: true, uniqueKeys: false })].flat();
  return all.map((one): unknown => one.toJS());
}

/** As Kubernetes takes them: nothing, an empty list and an empty map are the same. What inject notes is its own business. */
function plain(text: string): unknown {
  return JSON.parse(
    JSON.stringify(objectsIn(text), (_, value: unknown) =>
      /^(?:\[\]|{("quorum-probe.injected":.*)?})$/.test(JSON.stringify(value)) ? null : value,
    ),
  );
}

/** The comments of a text without that which explains a part of the probe; in braces a # stands in texts only. */
function commentsIn(text: string): string[] {
  if (/^\uFEFF?\s*\{/.test(text)) return [];
  const all = text.match(/#.*?(?=\r?$)/gm) ?? [];
  return all.filter((line) => !NO_TOKEN_COMMENT.includes(line.slice(2)));
}

type Ending = readonly [string, (text: string) => string];
const ENDINGS: readonly [Ending, ...Ending[]] = [
  ['as it is', (text) => text],
  ['with CRLF', (text) => text.replaceAll('\n', '\r\n')],
  ['without a line break at its end', (text) => text.replace(/\n+$/, '')],
  ['with a byte order mark', (text) => `\uFEFF${text}`],
];

/** What holds for every way to inject, whatever the text. */
function assertRoundTrip(text: string, way: readonly string[]): string {
  const once = runInject(text, ...way).text;
  assert.equal(runInject(once, ...way).text, once, way.join(' '));
  const back = runInject(once, '--remove').text;
  assert.deepEqual(objectsIn(back), objectsIn(text), way.join(' '));
  assert.deepEqual(commentsIn(back), commentsIn(text), way.join(' '));
  assert.deepEqual(commentsIn(once), commentsIn(text), way.join(' '));
  return once;
}

/** The ways that change most; the others are tried on whatever a set may look like. */
const TELLING_WAYS = [OPTION_SETS[0] ?? [], OPTION_SETS[5] ?? [], OPTION_SETS[7] ?? []];

for (const [index, [name, original]] of [...FIXTURES].entries()) {
  const [how, change] = ENDINGS[index % ENDINGS.length] ?? ENDINGS[0];
  test(`${name} ${how}: injecting twice is injecting once, and --remove gives the objects back`, () => {
    for (const way of TELLING_WAYS) assertRoundTrip(change(original), way);
  });
}

test('what an earlier release injected is taken out again, and replaced', () => {
  const file = join(import.meta.dirname, '../../fixtures/injected-by-e45587d.json');
  const cases = z
    .array(z.object({ words: z.array(z.string()), before: z.string(), after: z.string() }))
    .parse(JSON.parse(readFileSync(file, 'utf8')));
  assert.ok(cases.length > 20);
  for (const { words, before, after } of cases) {
    const text = FIXTURES.get(before) ?? before;
    const what = `${before.slice(0, 40)} ${words.join(' ')}`;
    const back = runInject(after, '--remove').text;
    assert.deepEqual(plain(back), plain(text), what);
    assert.deepEqual(commentsIn(back), commentsIn(text), what);
    const again = runInject(after, ...words).text;
    assert.deepEqual(plain(again), plain(runInject(text, ...words).text), what);
  }
});

test('an option of a later injection replaces that of an earlier one', () => {
  const text = readFixture('zookeeper-chart.yaml');
  for (const first of TELLING_WAYS) {
    const once = runInject(text, ...first).text;
    for (const way of TELLING_WAYS)
      assert.equal(runInject(once, ...way).text, runInject(text, ...way).text);
  }
});

test('numbers stay as they are written, and documents without a change byte for byte', () => {
  const other = 'kind:   ConfigMap   # odd\ndata: {a:   "1",b: [ 2 ]}\n\n\n---\n';
  const set = readFixture('zookeeper-chart.yaml')
    .replace(/^---\n/, '')
    .replace(
      '      containers:',
      '      odd: [0644, 0x1F, 1e3, +7, 12345678901234567890]\n      containers:',
    );
  const { text } = runInject(other + set);
  assert.ok(text.startsWith(other));
  assert.match(text, /\[0644, 0x1F, 1e3, \+7, 12345678901234567890\]/);
});

const word = fc.stringMatching(/^[a-z][a-z0-9]{0,6}$/);
const scalar = fc.oneof(
  word,
  fc.integer(),
  fc.constant(null),
  fc.boolean(),
  fc.string({ maxLength: 12 }),
);
const extra = fc.dictionary(
  word.map((key) => `x-${key}`),
  fc.oneof(scalar, fc.array(scalar, { maxLength: 3 }), fc.dictionary(word, scalar, { maxKeys: 2 })),
  { maxKeys: 3 },
);
const optional = <T>(value: fc.Arbitrary<T>) => fc.oneof(value, fc.constant(undefined));

const statefulSet = fc
  .record({
    extra,
    labels: optional(fc.dictionary(word, word, { maxKeys: 2 })),
    annotations: optional(fc.oneof(fc.constant(null), fc.dictionary(word, word, { maxKeys: 2 }))),
    containers: fc.array(fc.record({ extra, name: word }), { maxLength: 2 }),
    lifecycle: optional(
      fc.constantFrom(null, {}, { postStart: { exec: {} } }, { preStop: { exec: {} } }),
    ),
    readiness: optional(fc.constantFrom(null, {}, { httpGet: { path: '/readyz', port: 4888 } })),
    graceSeconds: optional(fc.constantFrom(null, 30, 300)),
    volumes: optional(
      fc.oneof(fc.constant(null), fc.array(fc.record({ name: word }), { maxLength: 2 })),
    ),
    policy: optional(fc.constantFrom('Parallel', 'OrderedReady')),
    minReadySeconds: optional(fc.nat(40)),
  })
  .map((parts) => ({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'set', annotations: parts.annotations },
    spec: {
      serviceName: 'set',
      podManagementPolicy: parts.policy,
      minReadySeconds: parts.minReadySeconds,
      template: {
        metadata: parts.labels === undefined ? undefined : { labels: parts.labels },
        spec: {
          ...parts.extra,
          containers: [
            {
              ...{ name: 'zk', image: 'zookeeper' },
              ...{ lifecycle: parts.lifecycle, readinessProbe: parts.readiness },
            },
            ...parts.containers.map((one) => ({ name: one.name, ...one.extra })),
          ],
          terminationGracePeriodSeconds: parts.graceSeconds,
          volumes: parts.volumes,
        },
      },
      ...parts.extra,
    },
  }));

const written = fc
  .record({
    set: statefulSet,
    indentSeq: fc.boolean(),
    indent: fc.constantFrom(2, 3, 4),
    style: fc.constantFrom('block', 'json', 'pretty json', 'flow'),
    nullStr: fc.constantFrom('', '~', 'null'),
  })
  .map(({ set, indentSeq, indent, style, nullStr }) => {
    if (style === 'json') return JSON.stringify(set);
    if (style === 'pretty json') return JSON.stringify(set, null, indent);
    const collectionStyle = style === 'flow' ? 'flow' : 'any';
    const plain: unknown = JSON.parse(JSON.stringify(set));
    return stringify(plain, {
      indent,
      indentSeq,
      nullStr: style === 'flow' ? 'null' : nullStr,
      collectionStyle,
    });
  });

test('whatever a set looks like: twice is once, and --remove gives it back', () => {
  fc.assert(
    fc.property(
      written,
      fc.constantFrom(...OPTION_SETS),
      fc.constantFrom(...ENDINGS),
      (text, way, ending) => {
        const given = ending[1](text);
        assert.notEqual(assertRoundTrip(given, way), given);
      },
    ),
    { numRuns: 30 },
  );
});
