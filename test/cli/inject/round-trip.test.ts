import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parse, stringify } from 'yaml';
import * as z from 'zod';
import { FIXTURES, OPTION_SETS, readFixture, removeCompletely, runInject } from './fixtures.ts';

type Ending = readonly [string, (text: string) => string];
const ENDINGS: readonly [Ending, ...Ending[]] = [
  ['as it is', (text) => text],
  ['with CRLF', (text) => text.replaceAll('\n', '\r\n')],
  ['without a line break at its end', (text) => text.replace(/\n+$/, '')],
  ['with a byte order mark', (text) => `\uFEFF${text}`],
];

/** Checks that injecting is idempotent and that `--remove` restores every byte. */
function assertRoundTrip(text: string, args: readonly string[]): string {
  const once = runInject(text, ...args).text;
  assert.equal(runInject(once, ...args).text, once, args.join(' '));
  assert.equal(removeCompletely(once), text, args.join(' '));
  return once;
}

/** The option sets that change the most fields. The property test covers the others. */
const MAIN_OPTION_SETS = [OPTION_SETS[8] ?? [], OPTION_SETS[5] ?? [], OPTION_SETS[7] ?? []];

for (const [index, [name, original]] of [...FIXTURES].entries()) {
  const [how, change] = ENDINGS[index % ENDINGS.length] ?? ENDINGS[0];
  test(`${name} ${how}: injecting is idempotent, and --remove restores every byte`, () => {
    for (const args of MAIN_OPTION_SETS) assertRoundTrip(change(original), args);
  });
}

for (const release of ['e45587d', '6d21a2e7', 'e5a6a741']) {
  test(`removes and upgrades what release ${release} injected`, () => {
    const file = join(import.meta.dirname, `../../fixtures/injected-by-${release}.json`);
    const cases = z
      .array(z.object({ words: z.array(z.string()), before: z.string(), after: z.string() }))
      .parse(JSON.parse(readFileSync(file, 'utf8')));
    assert.ok(cases.length > 5);
    for (const { words: args, before, after } of cases) {
      const text = FIXTURES.get(before) ?? before;
      assert.equal(removeCompletely(after), text);
      const upgraded = runInject(after, ...args);
      assert.equal(upgraded.text, runInject(text, ...args).text);
      assert.equal(
        /earlier release/.test(upgraded.report.join()),
        after.includes('spec.podManagementPolicy'),
      );
    }
  });
}

const SERVER = '{name: zk, image: zookeeper}';
const POD_SPEC = `spec: {containers: [${SERVER}]}`;

/** The lines of a StatefulSet's spec, in which `other` shares a node with the pod template. */
const SHARED_NODES: Readonly<Record<string, readonly string[]>> = {
  'labels that are an alias': [
    'other: &a {app: zk}',
    'template:',
    '  metadata:',
    '    labels: *a # shared',
    `  ${POD_SPEC}`,
  ],
  'labels that have an alias': [
    'template:',
    '  metadata:',
    '    labels: &a',
    '      app: zk',
    `  ${POD_SPEC}`,
    'other: [*a, {<<: *a}]',
  ],
  'nested aliases': [
    'other: [&a {app: zk}, &b {labels: *a}]',
    'template:',
    '  metadata: *b',
    `  ${POD_SPEC}`,
  ],
  'a container that is an alias': [
    `other: &a ${SERVER}`,
    'template:',
    '  spec:',
    '    containers:',
    '    - *a',
  ],
  'merged containers and volumes': [
    `other: &a {containers: [${SERVER}], volumes: [{name: v, secret: {defaultMode: 0644}}]}`,
    'template:',
    '  spec:',
    '    <<: *a',
  ],
  'an anchored number': ['minReadySeconds: &a 5', 'other: *a', `template: {${POD_SPEC}}`],
};

for (const [title, lines] of Object.entries(SHARED_NODES)) {
  test(`edits ${title} without changing the other uses of the anchor`, () => {
    const text = `apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: zk}\nspec:\n  ${lines.join('\n  ')}\n`;
    const injected = assertRoundTrip(text, ['--gate', '--hold']);
    const [before, after] = [text, injected].map((yaml) => parse(yaml, { version: '1.1' }).spec);
    assert.deepEqual(after.other, before.other);
    assert.equal(after.template.metadata.labels['quorum-probe'], 'observed');
    assert.deepEqual(after.template.spec.volumes.slice(0, -1), before.template.spec.volumes ?? []);
  });
}

test('an option of a later injection replaces that of an earlier one', () => {
  const text = readFixture('zookeeper-chart.yaml');
  const protections = ['--gate', '--hold', '--web-config-secret=a', '--server-client-secret=b'];
  for (const first of MAIN_OPTION_SETS) {
    const once = runInject(text, ...first).text;
    for (const args of [protections, [...protections, '--native-sidecar', '--on-delete']])
      assert.equal(runInject(once, ...args).text, runInject(text, ...args).text);
  }
});

test('keeps the spelling of numbers and the text of other documents', () => {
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
    updateStrategy: optional(
      fc.constantFrom(
        null,
        {},
        { type: 'OnDelete' },
        { rollingUpdate: {} },
        { rollingUpdate: { partition: 1, maxUnavailable: 1 }, type: 'RollingUpdate' },
      ),
    ),
    minReadySeconds: optional(fc.nat(40)),
  })
  .map((parts) => ({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'set', annotations: parts.annotations },
    spec: {
      serviceName: 'set',
      podManagementPolicy: parts.policy,
      updateStrategy: parts.updateStrategy,
      minReadySeconds: parts.minReadySeconds,
      template: {
        metadata: parts.labels === undefined ? undefined : { labels: parts.labels },
        spec: {
          ...parts.extra,
          containers: [
            {
              name: 'zk',
              image: 'zookeeper',
              lifecycle: parts.lifecycle,
              readinessProbe: parts.readiness,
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

test('in any YAML or JSON style, injecting is idempotent and --remove restores every byte', async () => {
  await fc.assert(
    fc.property(
      written,
      fc.constantFrom(...OPTION_SETS),
      fc.constantFrom(...ENDINGS),
      (text, args, ending) => {
        const given = ending[1](text);
        assert.notEqual(assertRoundTrip(given, args), given);
      },
    ),
    { numRuns: 60, seed: 1 },
  );
});
