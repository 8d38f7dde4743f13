import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  buildPreStopHook,
  buildReadinessProbe,
  SIDECAR_HTTP_PORT,
} from '../../../src/cli/inject/sidecar.ts';
import { getContainer, getStatefulSet, readEnv } from '../../deploy/manifest.ts';
import { parseManifestText } from '../../deploy/render.ts';
import { runInject } from './fixtures.ts';

/** Builds a ZooKeeper StatefulSet with these additional lines in its server container. */
function zookeeper(...lines: string[]): string {
  return `apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zk
spec:
  serviceName: zk
  replicas: 3
  template:
    metadata:
      labels:
        app: zk
    spec:
      containers:
        - name: metrics
          image: registry.example.com/exporter:1
        - name: server
          image: zookeeper
${lines.map((line) => `          ${line}\n`).join('')}`;
}

function parseSet(text: string) {
  return getStatefulSet(parseManifestText(text));
}

test('--gate adds a readinessProbe to the server and the sidecar, but to no other container', () => {
  const set = parseSet(runInject(zookeeper(), '--gate').text);
  assert.deepEqual(
    getContainer(set, 'server').readinessProbe,
    buildReadinessProbe(SIDECAR_HTTP_PORT),
  );
  assert.deepEqual(
    getContainer(set, 'quorum-probe').readinessProbe,
    buildReadinessProbe('quorum-probe'),
  );
  assert.equal(getContainer(set, 'metrics').readinessProbe, undefined);
  const watched = parseSet(runInject(zookeeper()).text);
  assert.equal(getContainer(watched, 'server').readinessProbe, undefined);
});

test("--gate keeps the server's own readinessProbe", () => {
  const text = zookeeper('readinessProbe: {httpGet: {path: /ok, port: 80}}');
  const { text: gated } = runInject(text, '--gate', '--image=r/q:1');
  const server = getContainer(parseSet(gated), 'server');
  assert.deepEqual(server.readinessProbe, { httpGet: { path: '/ok', port: 80 } });
  assert.equal(runInject(gated, '--remove').text, text);
  const ours = zookeeper('readinessProbe: {httpGet: {path: /readyz, port: 4888}}');
  assert.equal(runInject(runInject(ours, '--gate').text, '--remove').text, ours);
});

test("--listen-health moves all of the kubelet's requests to that port", () => {
  const args = ['--gate', '--hold', '--listen-health=4890'];
  const { text, report } = runInject(zookeeper(), ...args);
  const set = parseSet(text);
  const [server, probe] = [getContainer(set, 'server'), getContainer(set, 'quorum-probe')];
  assert.deepEqual(server.readinessProbe, buildReadinessProbe(4890));
  assert.deepEqual(server['lifecycle'], { preStop: buildPreStopHook(4890) });
  assert.deepEqual(probe['lifecycle'], { preStop: buildPreStopHook(4890) });
  assert.deepEqual(probe.readinessProbe, buildReadinessProbe('quorum-health'));
  assert.match(JSON.stringify(probe.livenessProbe), /"path":"\/livez","port":"quorum-health"/);
  assert.deepEqual(probe.ports, [
    { name: 'quorum-probe', containerPort: 4888, protocol: 'TCP' },
    { name: 'quorum-health', containerPort: 4890, protocol: 'TCP' },
  ]);
  assert.equal(readEnv(probe)['QUORUM_PROBE_LISTEN_HEALTH'], '4890');
  assert.match(report.join('\n'), /kubelet uses port 4890/);
  assert.doesNotMatch(JSON.stringify([server, probe.livenessProbe, probe['lifecycle']]), /4888/);
});

test('--web-config-secret mounts the Secret and adds a plain health port', () => {
  const args = ['--gate', '--web-config-secret=zk-web', '--image=r/q:1'];
  const { text, report } = runInject(zookeeper(), ...args);
  const set = parseSet(text);
  const probe = getContainer(set, 'quorum-probe');
  assert.deepEqual(set.spec.template.spec.volumes[1], {
    name: 'quorum-probe-web',
    secret: { secretName: 'zk-web' },
  });
  const environment = readEnv(probe);
  assert.equal(environment['QUORUM_PROBE_WEB_CONFIG'], '/etc/quorum-probe/web/web.yaml');
  assert.equal(environment['QUORUM_PROBE_LISTEN_HEALTH'], '4889');
  assert.equal(environment['QUORUM_PROBE_PEER_CLIENT_CONFIG'], undefined);
  assert.deepEqual(getContainer(set, 'server').readinessProbe, buildReadinessProbe(4889));
  assert.match(report.join('\n'), /Secret zk-web must contain web\.yaml and the files/);
});

test('--web-config-secret also configures requests to peers', () => {
  const args = ['--ask=peers', '--web-config-secret=zk-web', '--listen-health=9000'];
  const { text, report } = runInject(zookeeper(), ...args);
  const environment = readEnv(getContainer(parseSet(text), 'quorum-probe'));
  assert.equal(environment['QUORUM_PROBE_PEER_CLIENT_CONFIG'], '/etc/quorum-probe/web/peers.yaml');
  assert.equal(environment['QUORUM_PROBE_LISTEN_HEALTH'], '9000');
  assert.match(report.join('\n'), /Secret zk-web must contain web\.yaml and peers\.yaml/);
});

for (const [flag, expected] of [
  ['--listen-health=4888', /4888 is already the sidecar's main HTTP port/],
  ['--listen-health=0', /"0" is not a port/],
  ['--listen-health=127.0.0.1:4889', /is not a port/],
  ['--web-config-secret=Zk', /"Zk" is not a valid Secret name/],
] as const) {
  test(`${flag} is refused`, () => {
    assert.throws(() => runInject(zookeeper(), flag), expected);
  });
}

test('warns if a container declares the health port', () => {
  const text = zookeeper('ports: [{containerPort: 4889}]');
  assert.match(
    runInject(text, '--listen-health=4889').report.join('\n'),
    /container server also declares port 4889.*--listen-health/,
  );
  assert.doesNotMatch(runInject(text).report.join('\n'), /4889/);
});

test('the summary refers to the resizing guide', () => {
  assert.match(
    runInject(zookeeper()).report.join('\n'),
    /3 members behind Service zk.*[Rr]esizing/,
  );
});

test('warns about a HorizontalPodAutoscaler for the StatefulSet', () => {
  const scaler = (kind: string, name: string) =>
    `---\nkind: HorizontalPodAutoscaler\nmetadata: {name: grow}\nspec:\n  scaleTargetRef: {kind: ${kind}, name: ${name}}\n`;
  const getReport = (text: string) => runInject(text).report.join('\n');
  assert.match(
    getReport(zookeeper() + scaler('StatefulSet', 'zk')),
    /HorizontalPodAutoscaler grow scales this StatefulSet/,
  );
  for (const other of [scaler('StatefulSet', 'web'), scaler('Deployment', 'zk')]) {
    assert.doesNotMatch(getReport(zookeeper() + other), /HorizontalPodAutoscaler/);
  }
});

test('adds and removes two volumes in every list style', () => {
  for (const volumes of ['[]', '[{name: a, emptyDir: {}}]', '', '\n        - name: a']) {
    const text = zookeeper().replace(
      '      containers:',
      `      volumes: ${volumes}\n      containers:`,
    );
    const once = runInject(text, '--web-config-secret=web').text;
    const { volumes: all } = parseSet(once).spec.template.spec;
    assert.deepEqual(
      all.slice(-2).map(({ name }) => name),
      ['quorum-probe-no-token', 'quorum-probe-web'],
    );
    assert.equal(runInject(once, '--remove').text, text);
  }
});

test('the sidecar has a startupProbe, which for a native sidecar does not go through the mesh', () => {
  const getStartupProbe = (...args: string[]) =>
    JSON.stringify(
      getContainer(parseSet(runInject(zookeeper(), ...args).text), 'quorum-probe').startupProbe,
    );
  // An HTTP probe would fail if an overlay enables TLS and patches only the livenessProbe.
  assert.match(getStartupProbe(), /"tcpSocket":{"port":"quorum-probe"}/);
  assert.doesNotMatch(getStartupProbe(), /httpGet/);
  assert.match(getStartupProbe('--listen-health=4890'), /"tcpSocket":{"port":"quorum-health"}/);
  assert.match(getStartupProbe('--native-sidecar', '--listen-health=4890'), /"exec":.*4890/);
});

test('the volume that hides the token is not local storage for kubectl drain', () => {
  assert.deepEqual(parseSet(runInject(zookeeper()).text).spec.template.spec.volumes, [
    { name: 'quorum-probe-no-token', downwardAPI: {} },
  ]);
});

test('--server-client-secret mounts the credentials and enables --ask server', () => {
  const set = parseSet(runInject(zookeeper(), '--server-client-secret=login').text);
  const probe = getContainer(set, 'quorum-probe');
  assert.deepEqual(set.spec.template.spec.volumes[1], {
    name: 'quorum-probe-server',
    secret: { secretName: 'login' },
  });
  const env = readEnv(probe);
  assert.equal(
    env['QUORUM_PROBE_SERVER_CLIENT_CONFIG'],
    `${probe.volumeMounts[1]?.mountPath}/server.yaml`,
  );
  assert.equal(env['QUORUM_PROBE_ASK'], 'server,envoy');
});

test('the sidecar gets a fixed uid only if OpenShift does not assign one', () => {
  const getUid = (podContext: string, ...args: string[]) => {
    const text = `${zookeeper()}      securityContext: {${podContext}}\n`;
    return getContainer(parseSet(runInject(text, ...args).text), 'quorum-probe').securityContext
      ?.runAsUser;
  };
  assert.equal(getUid(''), undefined);
  assert.equal(getUid('runAsUser: 1000660000'), undefined);
  assert.equal(getUid('runAsUser: 0'), 65_532);
  assert.equal(getUid('runAsUser: 1000', '--run-as-user=none'), undefined);
  assert.equal(getUid('', '--run-as-user=1000660001'), 1_000_660_001);
  assert.throws(() => getUid('runAsUser: 0', '--run-as-user=none'), /inherit runAsUser: 0/);
});
