import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse, parseAllDocuments, stringify } from 'yaml';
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

test('queries Envoy unless --ask is set, even if the input shows no mesh', () => {
  const getAskValue = (...args: string[]): string | undefined =>
    /QUORUM_PROBE_(?:ALSO_)?ASK\n +value: (.*)/.exec(runInject(SET, ...args).text)?.[1];
  assert.deepEqual(
    [
      getAskValue(),
      getAskValue('--gate'),
      getAskValue('--hold'),
      getAskValue('--gate', '--ask=peers'),
    ],
    [undefined, 'server,peers,envoy', 'server,peers,envoy', 'peers'],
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

test('rejects --hold if the mesh proxy exits before the server, and warns if it may', () => {
  const native = 'sidecar.istio.io/nativeSidecar';
  assert.match(
    runInject(IN_MESH, '--hold').report.join('\n'),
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

const EXCLUDE = 'traffic.sidecar.istio.io/excludeInboundPorts';
const PEERS = '--ask=server,peers';
const readExcludedPorts = (text: string): unknown =>
  parseAllDocuments(text)[0]?.getIn(['spec', 'template', 'metadata', 'annotations', EXCLUDE]);
/** Reformats a manifest, as the API server does. */
const convertToJson = (text: string): string => JSON.stringify(parse(text), null, 2);
const buildService = (port: number): string =>
  `apiVersion: v1\nkind: Service\nmetadata: { name: ${parse(SET).spec.serviceName} }\nspec: { clusterIP: None, ports: [{ name: tcp-probe, port: ${port} }] }\n`;

test("excludes the sidecar's port from a possible mesh if the sidecars query each other", () => {
  for (const text of [SET, `${SET}\n---\n${buildService(2888)}`]) {
    for (const ask of [PEERS, `${PEERS},envoy`]) {
      const result = runInject(text, ask);
      assert.equal(readExcludedPorts(result.text), '4888');
      assert.ok(!result.messages.some((one) => one.text.includes(EXCLUDE)));
      assert.equal(runInject(result.text, '--remove').text, text);
    }
  }
});

test('warns that a new annotation replaces the mesh-wide exclusions', () => {
  const setting = /global\.proxy\.excludeInboundPorts/;
  assert.match(runInject(IN_MESH, PEERS).report.join(), setting);
  assert.doesNotMatch(
    runInject(addPodMetadata('annotations', EXCLUDE, '2888'), PEERS).report.join(),
    setting,
  );
});

test('does not exclude the port if the Service declares it or nothing needs it', () => {
  const outside = addPodMetadata('labels', 'sidecar.istio.io/inject', 'false');
  for (const result of [
    runInject(`${IN_MESH}\n---\n${buildService(4888)}`, PEERS),
    runInject(`${runInject(SET, PEERS).text}\n---\n${buildService(4888)}`, PEERS),
    runInject(outside, PEERS),
    runInject(IN_MESH, '--ask=server'),
  ]) {
    assert.equal(readExcludedPorts(result.text), undefined);
  }
});

test("keeps the user's excluded ports, also when it removes the sidecar from a live object", () => {
  for (const [before, after] of [
    [undefined, '4888'],
    ['', '4888'],
    ['2888, 3888', '2888,3888,4888'],
    ['4888,2888', '4888,2888'],
  ]) {
    const text = before === undefined ? SET : addPodMetadata('annotations', EXCLUDE, before);
    const injected = runInject(text, PEERS).text;
    assert.equal(readExcludedPorts(injected), after);
    assert.equal(runInject(injected, '--remove').text, text);
    assert.deepEqual(parse(runInject(convertToJson(injected), '--remove').text), parse(text));
  }
});

test('keeps ports that the user excluded after the injection', () => {
  const edited = runInject(SET, PEERS).text.replace(`${EXCLUDE}: "4888"`, `${EXCLUDE}: 4888,2888`);
  assert.equal(readExcludedPorts(runInject(edited, '--remove').text), '2888');
  assert.equal(readExcludedPorts(runInject(edited, PEERS).text), '2888,4888');
});

test('does not take its own annotation for evidence of a mesh', () => {
  const injected = runInject(SET, '--hold').text;
  assert.equal(runInject(injected, '--hold').text, injected);
});

test('the annotation decides whether a proxy with image: auto is a native sidecar', () => {
  const native = addPodMetadata('annotations', 'sidecar.istio.io/nativeSidecar', 'true');
  const hold = (text: string, image: string) => {
    const set = parse(text);
    set.spec.template.spec.containers.push({ name: 'istio-proxy', image });
    return runInject(JSON.stringify(set), '--hold').report.join('\n');
  };
  assert.doesNotMatch(hold(native, 'auto'), /regular sidecar/);
  assert.match(hold(SET, 'auto'), /may be a regular sidecar.*annotate/);
  assert.throws(() => hold(native, 'istio/proxyv2'), /is a regular sidecar.*set image: auto/);
});

test('upgrades and removes a sidecar that was injected without envoy', () => {
  const earlier = runInject(SET, '--hold', '--ask=peers').text;
  const upgraded = runInject(earlier, '--hold').text;
  assert.equal(upgraded, runInject(SET, '--hold').text);
  for (const text of [earlier, upgraded]) assert.equal(runInject(text, '--remove').text, SET);
});

const MODE = 'istio.io/dataplane-mode';
const AMBIENT = addPodMetadata('labels', MODE, 'ambient');
const addAmbientNamespace = (text: string): string =>
  `${text}\n---\n${NAMESPACE.replace('istio-injection: enabled', `${MODE}: ambient`)}`;

function addPolicy(
  text: string,
  ingress: readonly object[],
  podSelector: object = parse(SET).spec.selector,
): string {
  const spec = { podSelector, policyTypes: ['Ingress'], ingress };
  return `${text}\n---\n${stringify({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'members' }, spec })}`;
}

test('adds no annotation or advice for a sidecar proxy in ambient mode', () => {
  for (const text of [
    AMBIENT,
    addAmbientNamespace(SET),
    addAmbientNamespace(runInject(SET, PEERS).text),
    addAmbientNamespace(addPodMetadata('labels', 'sidecar.istio.io/inject', 'false')),
    addAmbientNamespace(addPodMetadata('annotations', 'proxy.istio.io/config', '{}')),
  ]) {
    const result = runInject(text, '--hold');
    assert.equal(readExcludedPorts(result.text), undefined);
    assert.match(result.report.join(), /ambient mode/);
    assert.doesNotMatch(result.report.join(), /EnvoyFilter|excludeInboundPorts/);
  }
});

test('warns about slow elections in ambient mode unless the manifests enable quorum TLS', () => {
  for (const [name, value, warns] of [
    ['ZOO_CFG_EXTRA', 'sslQuorum=false', true],
    ['ZOO_CFG_EXTRA', 'sslQuorum=true portUnification=true', false],
    ['ZOO_CFG_EXTRA', 'portUnification=true sslQuorum=true', false],
    ['ZOO_TLS_QUORUM_ENABLE', 'true', false],
  ] as const) {
    const set = parse(AMBIENT);
    set.spec.template.spec.containers[0].env = [{ name, value }];
    assert.equal(
      runInject(stringify(set), PEERS).report.join().includes('sslQuorum=true'),
      warns,
      value,
    );
  }
});

test('a pod that opts out or has an injected proxy is not in ambient mode', () => {
  for (const text of [
    addAmbientNamespace(addPodMetadata('labels', MODE, 'none')),
    addAmbientNamespace(IN_MESH),
    `${AMBIENT}\n---\n${NAMESPACE}`,
  ]) {
    assert.equal(readExcludedPorts(runInject(text, PEERS).text), '4888');
  }
});

test("opens the tunnel port in the members' NetworkPolicy in ambient mode", () => {
  for (const port of [2888, 4888, 'quorum-probe']) {
    const input = addPolicy(AMBIENT, [{ ports: [{ port }] }]);
    const { text, report } = runInject(input, PEERS);
    assert.deepEqual(parseAllDocuments(text)[1]?.toJS().spec.ingress[1], {
      from: [{ podSelector: parse(SET).spec.selector }],
      ports: [{ port: 15_008, protocol: 'TCP' }],
    });
    assert.equal(report.join().includes('169.254.7.127'), port === 2888);
    assert.equal(runInject(text, PEERS).text, text);
    assert.equal(runInject(text, '--remove').text, input);
  }
  const open = runInject(addPolicy(AMBIENT, [{ ports: [{ port: 15_008 }] }]), PEERS);
  assert.doesNotMatch(open.report.join(), /(opened|blocks) port/);
});

test('an upgrade in ambient mode replaces an earlier rule for port 4888', () => {
  const input = addPolicy(SET, [{ ports: [{ port: 2888 }] }]);
  const earlier = addAmbientNamespace(runInject(input, PEERS).text);
  assert.equal(runInject(earlier, PEERS).text, runInject(addAmbientNamespace(input), PEERS).text);
});

test('prints a policy for the tunnel port if a default deny policy blocks it', () => {
  for (const ask of [PEERS, '--ask=server']) {
    const { report } = runInject(addPolicy(AMBIENT, [], {}), ask);
    assert.match(report.join(), /blocks port 15008.*"port":15008/s);
  }
});
