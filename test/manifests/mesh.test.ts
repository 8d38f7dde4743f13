import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readFixture, runInject } from './fixtures.ts';

const SET = readFixture('zookeeper/statefulset.yaml');
const FILTER = readFixture('zookeeper-istio/quick-elections.yaml');
const NAMESPACE =
  'apiVersion: v1\nkind: Namespace\nmetadata: { name: prod, labels: { istio-injection: enabled } }\n';

/** Returns the StatefulSet with this label or annotation added to its pod template. */
function addPodMetadata(kind: 'labels' | 'annotations', key: string, value: string): string {
  const template = SET.indexOf('\n  template:');
  const [before, after] = [SET.slice(0, template), SET.slice(template)];
  const mark = kind === 'labels' ? '      labels:\n' : '    metadata:\n      annotations:\n';
  return (
    before +
    after.replace(
      kind === 'labels' ? mark : '    metadata:\n',
      `${mark}        ${key}: "${value}"\n`,
    )
  );
}

const IN_MESH = addPodMetadata('labels', 'sidecar.istio.io/inject', 'true');
const findFilterAdvice = (text: string): string | undefined =>
  runInject(text).report.find((line) => line.includes('EnvoyFilter'));

test("suggests an EnvoyFilter with the pods' labels in a mesh", () => {
  for (const text of [IN_MESH, `${SET}\n---\n${NAMESPACE}`]) {
    const line = findFilterAdvice(text) ?? '';
    const filter = JSON.parse(line.slice(line.indexOf('{'), line.lastIndexOf('}') + 1));
    assert.equal(filter.metadata.name, 'zookeeper-quick-elections');
    assert.deepEqual(filter.spec.workloadSelector.labels, {
      'app.kubernetes.io/name': 'zookeeper',
    });
    assert.equal(filter.spec.configPatches[0].match.listener.filterChain.destinationPort, 2888);
  }
});

test('queries Envoy in a mesh unless --ask is set', () => {
  const getAskValue = (...args: string[]): string | undefined =>
    /QUORUM_PROBE_ASK\n +value: (.*)/.exec(runInject(IN_MESH, ...args).text)?.[1];
  assert.deepEqual(
    [getAskValue(), getAskValue('--gate'), getAskValue('--gate', '--ask=peers')],
    ['envoy', 'server,peers,envoy', 'peers'],
  );
});

test('suggests no EnvoyFilter without a mesh, if one exists, or if the system does not need it', () => {
  const kafka = readFixture('kafka-controllers.yaml');
  const left = addPodMetadata('labels', 'sidecar.istio.io/inject', 'false');
  for (const text of [SET, `${left}\n---\n${NAMESPACE}`, `${IN_MESH}\n---\n${FILTER}`]) {
    assert.equal(findFilterAdvice(text), undefined);
  }
  assert.equal(findFilterAdvice(`${kafka}\n---\n${NAMESPACE}`), undefined);
});

test('rejects --hold if the mesh proxy may exit before the server', () => {
  const native = 'sidecar.istio.io/nativeSidecar';
  assert.throws(
    () => runInject(IN_MESH, '--hold'),
    /--hold: the mesh proxy may be a regular sidecar.*nativeSidecar: "true"/,
  );
  const annotate = (value: string) =>
    `${addPodMetadata('annotations', native, value)}\n---\n${NAMESPACE}`;
  assert.throws(
    () => runInject(annotate('false'), '--hold'),
    /the mesh proxy is a regular sidecar/,
  );
  assert.match(runInject(annotate('true'), '--hold').text, /stop-allowed/);
  assert.match(runInject(SET, '--hold').text, /stop-allowed/);
});
