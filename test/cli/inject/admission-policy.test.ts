import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { runInject } from './fixtures.ts';
import { formatSet } from './small-set.ts';

const IN_PROD = formatSet({}, {}, { namespace: 'prod' });

test('a policy and its binding have the fields that the API server would fill in', () => {
  const [policy, binding] = parseAllDocuments(runInject(IN_PROD, '--policy').text).map(
    (one) => one.toJS().spec,
  );
  for (const match of [policy.matchConstraints, binding.matchResources]) {
    assert.equal(match.matchPolicy, 'Equivalent');
    assert.ok(match.namespaceSelector && match.objectSelector);
  }
  assert.equal(policy.matchConstraints.resourceRules[0].scope, '*');
});

test('a policy creates the list of volumes once, before it appends to the list', () => {
  const { text } = runInject(IN_PROD, '--policy', '--server-client-secret=login');
  assert.deepEqual(text.match(/\/spec\/volumes[^"]*/g), [
    '/spec/volumes',
    '/spec/volumes/-',
    '/spec/volumes/-',
  ]);
});

test('a policy chooses the resources for each pod instead of for the present template', () => {
  const { text } = runInject(formatSet(), '--policy');
  const guaranteed = formatSet({ resources: { limits: { cpu: 1, memory: '1Gi' } } });
  assert.equal(runInject(guaranteed, '--policy').text, text);
  assert.match(text, /variables.isGuaranteed \? \S+\s*requests: (\{.*?\}),\s+limits: \1/);
});

test('-n gives a policy its namespace, and must not contradict the manifest', () => {
  assert.deepEqual(
    runInject(formatSet(), '--policy', '-n', 'prod'),
    runInject(IN_PROD, '--policy'),
  );
  assert.throws(() => runInject(IN_PROD, '--policy', '-n', 'test'), /not in the namespace test/);
  assert.throws(() => runInject(IN_PROD, '--policy', '-n', 'Prod'), /not the name of a namespace/);
  assert.throws(() => runInject(IN_PROD, '-n', 'prod'), /no effect without --policy/);
});

test('refuses two policies with the same name', () => {
  const sets = [
    { namespace: 'kafka', name: 'prod-zk' },
    { namespace: 'kafka-prod', name: 'zk' },
  ].map((metadata) => formatSet({}, {}, metadata));
  assert.throws(
    () => runInject(sets.join('---\n'), '--policy'),
    /both get the policy quorum-probe-kafka-prod-zk/,
  );
});

test('--policy --remove names the commands that remove the policy', () => {
  assert.throws(
    () => runInject(IN_PROD, '--policy', '--remove', '--statefulset=zk', '-n', 'prod'),
    /kubectl delete \S+ quorum-probe-prod-zk.*rollout statefulset\/zk -n prod --restart/,
  );
});

test('the printed rollout has --failover only for a system with primaries', () => {
  for (const profile of ['redis-sentinel', 'redis-cluster', 'zookeeper']) {
    for (const mode of ['--policy', '--on-delete']) {
      const { report } = runInject(IN_PROD, mode, `--profile=${profile}`);
      assert.equal(/rollout .*--failover/.test(report.join('\n')), profile !== 'zookeeper');
    }
  }
});
