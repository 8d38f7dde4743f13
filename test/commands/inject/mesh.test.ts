import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readFixture, runInject } from './fixtures.ts';

const SET = readFixture('zookeeper/statefulset.yaml');
const FILTER = readFixture('zookeeper-istio/quick-elections.yaml');
const NAMESPACE =
  'apiVersion: v1\nkind: Namespace\nmetadata: { name: prod, labels: { istio-injection: enabled } }\n';

/** The set with this label or annotation in its pod template. */
function marked(kind: 'labels' | 'annotations', key: string, value: string): string {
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

const IN_MESH = marked('labels', 'sidecar.istio.io/inject', 'true');
const advice = (text: string): string | undefined =>
  runInject(text).report.find((line) => line.includes('EnvoyFilter'));

test('pods in a mesh get the filter for quick elections, for their own labels', () => {
  for (const text of [IN_MESH, `${SET}\n---\n${NAMESPACE}`]) {
    const line = advice(text) ?? '';
    const filter = JSON.parse(line.slice(line.indexOf('{'), line.lastIndexOf('}') + 1));
    assert.equal(filter.metadata.name, 'zookeeper-quick-elections');
    assert.deepEqual(filter.spec.workloadSelector.labels, {
      'app.kubernetes.io/name': 'zookeeper',
    });
    assert.equal(filter.spec.configPatches[0].match.listener.filterChain.destinationPort, 2888);
  }
});

test('the probe asks the proxy of such pods, unless it is said what to ask', () => {
  const asked = (...words: string[]): string | undefined =>
    /QUORUM_PROBE_ASK\n +value: (.*)/.exec(runInject(IN_MESH, ...words).text)?.[1];
  assert.deepEqual(
    [asked(), asked('--gate'), asked('--gate', '--ask=peers')],
    ['envoy', 'srvr,peers,envoy', 'peers'],
  );
});

test('no filter is printed without a mesh, beside one that is there, or where no port is the leader’s alone', () => {
  const kafka = readFixture('kafka-controllers.yaml');
  const left = marked('labels', 'sidecar.istio.io/inject', 'false');
  for (const text of [SET, `${left}\n---\n${NAMESPACE}`, `${IN_MESH}\n---\n${FILTER}`]) {
    assert.equal(advice(text), undefined);
  }
  assert.equal(advice(`${kafka}\n---\n${NAMESPACE}`), undefined);
});

test('a hold is refused where the mesh proxy may end before the server', () => {
  const native = 'sidecar.istio.io/nativeSidecar';
  assert.throws(
    () => runInject(IN_MESH, '--hold'),
    /--hold: its mesh proxy may be an ordinary sidecar.*nativeSidecar: "true"/,
  );
  const said = (value: string) => `${marked('annotations', native, value)}\n---\n${NAMESPACE}`;
  assert.throws(() => runInject(said('false'), '--hold'), /its mesh proxy is an ordinary sidecar/);
  assert.match(runInject(said('true'), '--hold').text, /stop-allowed/);
  assert.match(runInject(SET, '--hold').text, /stop-allowed/);
});
