import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { readProfileFile } from '../../src/agent/config/profile-file.ts';
import {
  buildPreStopHook,
  PRE_STOP_GRACE_PERIOD_SECONDS,
  SIDECAR_HTTP_PORT,
} from '../../src/cli/inject/sidecar.ts';
import { resolveSources } from '../released/kubelet-env.ts';
import { skipWithout } from '../support/tools.ts';
import {
  getContainer,
  getStatefulSet,
  listContainers,
  readEnv,
  type StatefulSet,
} from './manifest.ts';
import { OVERLAYS, SYSTEMS } from './overlays.ts';
import { hasToken, listPrivileges } from './policy.ts';
import { deployFolder, renderChart, renderComponents } from './render.ts';

function probesOf(set: StatefulSet) {
  return listContainers(set.spec.template.spec).filter(({ name }) =>
    name.startsWith('quorum-probe'),
  );
}

for (const { title, tool, render } of OVERLAYS) {
  test(`${title} requires no privileges`, { skip: skipWithout(tool) }, () => {
    const set = getStatefulSet(render());
    assert.deepEqual(listPrivileges(set.spec.template.spec), []);
    const probes = probesOf(set);
    assert.ok(probes.length > 0);
    for (const probe of probes) assert.equal(hasToken(probe, set.spec.template.spec), false);
  });

  test(`${title} keeps the server in front of the sidecar`, { skip: skipWithout(tool) }, () => {
    const [first] = getStatefulSet(render()).spec.template.spec.containers;
    assert.equal(first?.name.startsWith('quorum-probe'), false);
  });

  test(`${title} derives the members from the StatefulSet`, {
    skip: skipWithout(tool),
  }, () => {
    const set = getStatefulSet(render());
    for (const probe of probesOf(set)) {
      const { QUORUM_PROBE_SERVICE, QUORUM_PROBE_REPLICAS } = readEnv(probe);
      assert.equal(QUORUM_PROBE_SERVICE, `${set.spec.serviceName}.$(POD_NAMESPACE)`);
      assert.equal(QUORUM_PROBE_REPLICAS, String(set.spec.replicas));
    }
  });

  test(`${title} has a livenessProbe that does not depend on the quorum`, {
    skip: skipWithout(tool),
  }, () => {
    for (const probe of probesOf(getStatefulSet(render()))) {
      assert.equal(probe.livenessProbe?.httpGet.path, '/livez');
      assert.match(JSON.stringify(probe.startupProbe), /"tcpSocket"|"exec"/);
      assert.ok(probe.ports.some(({ name }) => name === probe.livenessProbe?.httpGet.port));
    }
  });

  test(`${title} limits the probe's memory but not its CPU`, {
    skip: skipWithout(tool),
  }, () => {
    for (const { resources } of probesOf(getStatefulSet(render()))) {
      assert.deepEqual(Object.keys(resources?.limits ?? {}), ['memory']);
      assert.deepEqual(new Set(Object.keys(resources?.requests ?? {})), new Set(['cpu', 'memory']));
    }
  });
}

test('the observe component adds no readinessProbe and changes no other container', {
  skip: skipWithout('kubectl'),
}, () => {
  const bare = getStatefulSet(renderComponents('full', []));
  const observed = getStatefulSet(renderComponents('full', ['components/observe']));
  const probe = getContainer(observed, 'quorum-probe');
  assert.equal(probe.readinessProbe, undefined);
  const { spec, metadata } = observed.spec.template;
  const others = spec.containers.filter(({ name }) => name !== 'quorum-probe');
  assert.deepEqual(others, bare.spec.template.spec.containers);
  assert.deepEqual(spec.initContainers, bare.spec.template.spec.initContainers);
  assert.deepEqual(spec.securityContext, bare.spec.template.spec.securityContext);
  assert.equal(spec.automountServiceAccountToken, undefined);
  assert.equal(
    metadata.annotations['traffic.sidecar.istio.io/excludeInboundPorts'],
    '2888,3888',
    'ports that are excluded from the mesh stay excluded',
  );
  assert.equal(observed.spec.podManagementPolicy, undefined);
});

for (const components of [['components/observe'], ['components/observe', 'components/gate']]) {
  test(`the server stays kubectl's default container with ${components.join(' and ')}`, {
    skip: skipWithout('kubectl'),
  }, () => {
    const { metadata } = getStatefulSet(renderComponents('full', components)).spec.template;
    assert.equal(metadata.annotations['kubectl.kubernetes.io/default-container'], 'server');
  });
}

for (const components of [
  ['components/observe', 'components/gate'],
  ['components/native-sidecar', 'components/native-sidecar-gate'],
]) {
  test(`${components.join(' and ')} make readiness depend on the quorum`, {
    skip: skipWithout('kubectl'),
  }, () => {
    const set = getStatefulSet(renderComponents('full', components));
    const probe = getContainer(set, 'quorum-probe');
    assert.equal(probe.readinessProbe?.httpGet.path, '/readyz');
    assert.equal(readEnv(probe)['QUORUM_PROBE_ASK'], 'server,peers,envoy');
    assert.equal(set.spec.podManagementPolicy, undefined);
    assert.ok((set.spec.minReadySeconds ?? 0) >= 20, 'one scrape sees the whole ensemble');
  });
}

test('the native sidecar differs only in its restartPolicy and startupProbe', {
  skip: skipWithout('kubectl'),
}, () => {
  const gated = ['components/observe', 'components/gate'];
  const nativeGated = ['components/native-sidecar', 'components/native-sidecar-gate'];
  const plain = getStatefulSet(renderComponents('full', gated));
  const native = getStatefulSet(renderComponents('full', nativeGated));
  assert.equal(native.spec.template.spec.initContainers[0]?.name, 'quorum-probe');
  const { restartPolicy, ...container } = getContainer(native, 'quorum-probe');
  assert.equal(restartPolicy, 'Always');
  const regular = getContainer(plain, 'quorum-probe');
  assert.deepEqual({ ...container, startupProbe: regular.startupProbe }, regular);
  assert.deepEqual(native.spec.template.spec.volumes, plain.spec.template.spec.volumes);
  assert.deepEqual(native.spec.template.metadata.labels, plain.spec.template.metadata.labels);
});

for (const more of [[], ['components/native-sidecar-gate']]) {
  test(`the hold component adds the preStop hook and grace period after ${['native-sidecar', ...more].join(' and ')}`, {
    skip: skipWithout('kubectl'),
  }, () => {
    const without = ['components/native-sidecar', ...more];
    const bare = getStatefulSet(renderComponents('full', without));
    const set = getStatefulSet(renderComponents('full', [...without, 'components/hold']));
    const { spec } = set.spec.template;
    assert.equal(spec['terminationGracePeriodSeconds'], PRE_STOP_GRACE_PERIOD_SECONDS);
    const [server, ...others] = spec.containers;
    assert.deepEqual(server?.['lifecycle'], { preStop: buildPreStopHook(SIDECAR_HTTP_PORT) });
    assert.ok(others.every((one) => one['lifecycle'] === undefined));
    const probe = getContainer(set, 'quorum-probe');
    assert.equal(readEnv(probe)['QUORUM_PROBE_ASK'], 'server,peers,envoy');
    assert.equal(probe['lifecycle'], undefined);
    assert.deepEqual(probe.readinessProbe, getContainer(bare, 'quorum-probe').readinessProbe);
    assert.equal(set.spec.podManagementPolicy, bare.spec.podManagementPolicy);
  });
}

const VALUES: readonly (readonly [string, readonly string[]])[] = [
  ['zookeeper-values.yaml', ['components/observe']],
  ['extra-containers-values.yaml', ['components/observe']],
  ['zookeeper-gate-values.yaml', ['components/observe', 'components/gate']],
];

for (const [values, components] of VALUES) {
  test(`the chart with ${values} has the container that ${components.join(' and ')} give`, {
    skip: skipWithout('helm') || skipWithout('kubectl'),
  }, () => {
    const charted = getStatefulSet(renderChart(values));
    const kustomized = getStatefulSet(renderComponents('plain', components));
    const members = ['QUORUM_PROBE_SERVICE', 'QUORUM_PROBE_REPLICAS'];
    const plain = (set: StatefulSet) => {
      const { env, ...container } = getContainer(set, 'quorum-probe');
      const others = env.filter(({ name }) => !members.includes(name));
      return { ...container, env: others.sort((a, b) => a.name.localeCompare(b.name)) };
    };
    assert.deepEqual(plain(charted), plain(kustomized));
    assert.equal(charted.spec.template.metadata.labels['quorum-probe'], 'observed');
    assert.equal(charted.spec.podManagementPolicy, 'OrderedReady');
  });
}

for (const system of SYSTEMS) {
  test(`the ${system} example watches with the profile of that name`, {
    skip: skipWithout('kubectl'),
  }, () => {
    const set = getStatefulSet(renderComponents('plain', [`examples/${system}`]));
    const environment = readEnv(getContainer(set, 'quorum-probe'));
    assert.equal(environment['QUORUM_PROBE_PROFILE'], system);
  });
}

test('two probes in one pod watch two services on two ports', {
  skip: skipWithout('kubectl'),
}, () => {
  const set = getStatefulSet(renderComponents('full', ['examples/nifi-embedded-zookeeper']));
  const nifi = getContainer(set, 'quorum-probe');
  const zookeeper = getContainer(set, 'quorum-probe-zookeeper');
  assert.equal(readEnv(nifi)['QUORUM_PROBE_PROFILE'], 'nifi');
  assert.equal(readEnv(zookeeper)['QUORUM_PROBE_PROFILE'], 'zookeeper');
  assert.equal(readEnv(zookeeper)['QUORUM_PROBE_LISTEN'], '4889');
  assert.deepEqual(
    [nifi, zookeeper].map(({ ports }) => ports),
    [
      [{ name: 'quorum-probe', containerPort: 4888, protocol: 'TCP' }],
      [{ name: 'quorum-probe-zk', containerPort: 4889, protocol: 'TCP' }],
    ],
  );
});

test("the example's custom profile is valid", () => {
  const file = join(deployFolder, 'examples', 'redis-with-sentinel', 'redis-profile.yaml');
  const profile = readProfileFile(file, readFileSync(file, 'utf8'));
  assert.equal(profile.name, 'redis');
});

test('every folder of deploy/examples and deploy/components is rendered here', () => {
  const components = [
    'gate',
    'gate-server',
    'hold',
    'native-sidecar',
    'native-sidecar-gate',
    'observe',
  ];
  assert.deepEqual(new Set(readdirSync(join(deployFolder, 'components'))), new Set(components));
  const examples = [
    ...SYSTEMS,
    'nifi-embedded-zookeeper',
    'redis-with-sentinel',
    'zookeeper',
    'zookeeper-istio',
  ];
  assert.deepEqual(new Set(readdirSync(join(deployFolder, 'examples'))), new Set(examples));
});

test('the redis-cluster example queries the server', { skip: skipWithout('kubectl') }, async () => {
  const set = getStatefulSet(renderComponents('plain', ['examples/redis-cluster']));
  assert.equal(await resolveSources(readEnv(getContainer(set, 'quorum-probe'))), 'server,envoy');
});
