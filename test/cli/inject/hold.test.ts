import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { listAppContainers, parseStatefulSet } from '../../../src/cli/inject/manifest.ts';
import { runInject } from './fixtures.ts';

const PORT = 'ports: [{containerPort: 6379}]';
const OWN_HOOK = `${PORT}\n          lifecycle: {preStop: {exec: {command: [/failover]}}}`;

function formatSet(redisFields: string): string {
  return `apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  replicas: 3
  template:
    spec:
      containers:
        - name: redis
          image: redis:7
          ${redisFields}
        - name: sentinel
          image: redis:7
          ports: [{containerPort: 26379}]
        - name: metrics
          image: exporter:1
`;
}

function listHooked(text: string): string[] {
  return listAppContainers(parseStatefulSet(parse(text)) ?? assert.fail(text))
    .filter(({ lifecycle }) => JSON.stringify(lifecycle ?? {}).includes('/stop-allowed'))
    .map(({ name }) => name);
}

for (const [title, fields, expected] of [
  ['declares its port', PORT, ['redis', 'sentinel']],
  ['declares another port', 'ports: [{name: redis, containerPort: 6380}]', ['redis', 'sentinel']],
  [
    'declares a port that the sidecar does not know',
    'ports: [{containerPort: 6380}, {containerPort: 7000}]',
    ['redis', 'sentinel', 'metrics'],
  ],
  ['declares no port', 'args: [redis-server]', ['redis', 'sentinel', 'metrics']],
  ['has its own hook', OWN_HOOK, ['sentinel']],
] as const) {
  test(`--hold hooks ${expected.join(', ')} if Redis ${title}`, () => {
    const input = formatSet(fields);
    const { text, report } = runInject(input, '--hold');
    assert.deepEqual(listHooked(text), expected);
    assert.equal(
      report.join().includes('container redis already has a preStop hook'),
      fields === OWN_HOOK,
    );
    assert.equal(runInject(text, '--hold').text, text);
    assert.equal(runInject(text, '--remove').text, input);
  });
}

test('a stored manifest in which only the Sentinel is hooked gains the hook on Redis', () => {
  const stored = runInject(formatSet(OWN_HOOK), '--hold').text.replace(OWN_HOOK, PORT);
  assert.deepEqual(listHooked(stored), ['sentinel']);
  const { text } = runInject(stored, '--hold');
  assert.deepEqual(listHooked(text), ['redis', 'sentinel']);
  assert.equal(runInject(text, '--remove').text, formatSet(PORT));
});

test('the warning about Redis Cluster says what the sidecar cannot know without a login', () => {
  const { report } = runInject(formatSet(PORT), '--profile=redis-cluster', '--ask=server');
  assert.match(report.join(), /Without a login, the sidecar does not know the voters.* no margin/);
});
