import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseQuantity } from '../../../src/cli/kubectl/quantity.ts';
import { runInject } from './fixtures.ts';
import { formatSet, injectSidecar } from './small-set.ts';

const SERVER = { cpu: 1, memory: '1Gi' };
const GUARANTEED_SET = formatSet({ resources: { limits: SERVER } });
const LIMITS = { cpu: '200m', memory: '128Mi' };
const DEFAULT = { requests: { cpu: '50m', memory: '64Mi' }, limits: { memory: '128Mi' } };
const GUARANTEED = { requests: LIMITS, limits: LIMITS };

for (const [title, resources, pod, expected] of [
  ['no resources', {}, {}, DEFAULT],
  ['only limits', { limits: SERVER }, {}, GUARANTEED],
  [
    'equal values in other units',
    { limits: SERVER, requests: { cpu: '1000m', memory: '1024Mi' } },
    {},
    GUARANTEED,
  ],
  [
    'a lower request',
    { limits: SERVER, requests: { cpu: 0.5 } },
    {},
    { ...DEFAULT, limits: LIMITS },
  ],
  [
    'an init container without limits',
    { limits: SERVER },
    { initContainers: [{ name: 'init' }] },
    DEFAULT,
  ],
  ['full pod-level requests', { requests: SERVER }, { resources: { requests: SERVER } }, {}],
  ['only pod-level limits', {}, { resources: { limits: SERVER } }, {}],
  ['room in its pod-level requests', {}, { resources: { requests: SERVER } }, DEFAULT],
] as const) {
  test(`the sidecar fits a pod with ${title}`, () => {
    const input = formatSet({ resources }, pod);
    const { sidecar, text } = injectSidecar(input);
    assert.deepEqual(sidecar.resources, expected);
    assert.equal(runInject(text).text, text);
    assert.equal(runInject(text, '--remove').text, input);
  });
}

test('the sidecar has a seccomp profile only in a pod that uses one', () => {
  const confined = { securityContext: { seccompProfile: { type: 'RuntimeDefault' } } };
  const profiles = [formatSet(), formatSet(confined), formatSet({}, confined)].map(
    (input) => injectSidecar(input).sidecar.securityContext?.['seccompProfile'] !== undefined,
  );
  assert.deepEqual(profiles, [false, true, true]);
});

test('--sidecar-resources keeps a pod Guaranteed unless its values rule that out', () => {
  const expected = { ...LIMITS, cpu: '100m' };
  for (const side of ['requests', 'limits']) {
    const { sidecar } = injectSidecar(GUARANTEED_SET, `--sidecar-resources=${side}.cpu=100m`);
    assert.deepEqual(sidecar.resources, { requests: expected, limits: expected });
  }
  for (const values of [
    'requests.cpu=100m,limits.cpu=500m',
    'limits.cpu=none',
    'requests.memory=32Mi',
  ])
    assert.match(
      injectSidecar(GUARANTEED_SET, `--sidecar-resources=${values}`).report,
      /to Burstable/,
    );
});

test('a default limit grows with the request', () => {
  const { sidecar } = injectSidecar(formatSet(), '--sidecar-resources=requests.memory=1Gi');
  assert.deepEqual(sidecar.resources?.limits, { memory: '1Gi' });
});

test('--sidecar-resources refuses values with which the pod would not start', () => {
  for (const [values, error] of [
    ['cpu=1', /not a request or a limit/],
    ['limits.memory=128MB', /no valid quantity/],
    ['requests.cpu=-1', /no valid quantity/],
    ['limits.memory=128m', /at least 96Mi/],
    ['requests.cpu=1,limits.cpu=500m', /exceeds limits.cpu/],
    ['limits.cpu=1,limits.cpu=2', /twice/],
  ] as const)
    assert.throws(() => runInject(formatSet(), `--sidecar-resources=${values}`), error);
});

test('parses the notations of a quantity', () => {
  const amounts = ['100m', '.5', '1.5Ki', '2M', '1e3', '1E', '1K', ''].map(parseQuantity);
  assert.deepEqual(amounts, [0.1, 0.5, 1536, 2e6, 1000, 1e18, null, null]);
});
