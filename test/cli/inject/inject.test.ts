import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inject } from '../../../src/cli/inject/inject.ts';
import {
  buildPreStopHook,
  PRE_STOP_GRACE_PERIOD_SECONDS,
  SIDECAR_HTTP_PORT,
} from '../../../src/cli/inject/sidecar.ts';
import { CLI_RULES } from '../../../src/systems/cli.ts';
import { getContainer, getStatefulSet, readEnv } from '../../deploy/manifest.ts';
import { parseManifestText } from '../../deploy/render.ts';
import { allowRollingUpdate, readFixture, runInject } from './fixtures.ts';

/** Runs `inject` on the text and returns its exit code and output. */
async function run(text: string | Uint8Array, args: readonly string[] = []) {
  let out = '';
  let error = '';
  const bytes = typeof text === 'string' ? new TextEncoder().encode(text) : text;
  const exitCode = await inject(allowRollingUpdate(args), {
    out: (more) => {
      out += more;
    },
    error: (more) => {
      error += more;
    },
    readText: (path) =>
      path.endsWith('kustomization.yaml')
        ? Promise.resolve('nameSuffix: -blue\n')
        : Promise.reject(new Error('none')),
    readBytes: () => Promise.resolve(bytes),
  });
  return { exitCode, out, error };
}

const SET = `apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  serviceName: any
  template:
    metadata:
      labels:
        app: any
    spec:
      containers:
`;

/** Builds a StatefulSet whose only container has these lines as its fields. */
function buildSet(...lines: string[]): string {
  return `${SET}        - name: server\n${lines.map((line) => `          ${line}\n`).join('')}`;
}

const KNOWN: readonly (readonly [string, string])[] = [
  ['zookeeper', 'image: docker.io/library/zookeeper:3.9'],
  ['zookeeper', 'image: confluentinc/cp-zookeeper:7.6.0'],
  ['zookeeper', 'command: [bash, -c, "exec zkServer.sh start-foreground"]'],
  ['zookeeper', 'ports: [{containerPort: 2181}, {containerPort: 2888}, {containerPort: 3888}]'],
  ['etcd', 'image: quay.io/coreos/etcd:v3.5.15'],
  ['etcd', 'command: [/bin/sh, -ec, "exec etcd --name $HOSTNAME"]'],
  ['etcd', 'ports: [{containerPort: 2379}, {containerPort: 2380}]'],
  ['kafka-kraft', 'env: [{name: KAFKA_PROCESS_ROLES, value: "broker,controller"}]'],
  ['rabbitmq', 'image: rabbitmq:4-management-alpine@sha256:abc'],
  ['cassandra', 'image: registry.example.com:5000/cassandra'],
  ['elasticsearch', 'image: docker.elastic.co/elasticsearch/elasticsearch:8.19.0'],
  ['redis-cluster', 'args: ["redis-server", "--cluster-enabled", "yes"]'],
  ['redis-cluster', 'image: bitnami/redis-cluster:7.2'],
  ['redis-sentinel', 'command: ["redis-sentinel", "/etc/sentinel.conf"]'],
  ['redis-sentinel', 'ports: [{containerPort: 26379}]'],
  ['nifi', 'image: apache/nifi:2.0.0'],
  ['opensearch', 'image: opensearchproject/opensearch:2.19.0'],
  ['nats', 'image: nats:2.12-alpine'],
  ['nats', 'ports: [{containerPort: 4222}, {containerPort: 6222}]'],
  ['hazelcast', 'image: hazelcast/hazelcast:5.7.0'],
  ['hazelcast', 'env: [{name: HZ_CLUSTERNAME, value: dev}]'],
  ['clickhouse-keeper', 'image: clickhouse/clickhouse-keeper:26.3-alpine'],
  ['clickhouse-keeper', 'ports: [{containerPort: 9181}, {containerPort: 9234}]'],
  ['redis-cluster', 'image: bitnami/valkey-cluster:9.1'],
  ['redis-sentinel', 'command: ["valkey-server", "/etc/sentinel.conf", "--sentinel"]'],
  ['galera', 'image: bitnami/mariadb-galera:11.4'],
  ['galera', 'args: ["--wsrep-cluster-address=gcomm://a,b,c"]'],
  [
    'consul',
    'image: hashicorp/consul:1.21\n          args: ["agent", "-server", "-bootstrap-expect=3"]',
  ],
  [
    'vault',
    'image: hashicorp/vault:1.20\n          args: ["server"]\n          ports: [{containerPort: 8200}, {containerPort: 8201}]',
  ],
];

for (const [profile, line] of KNOWN) {
  test(`detects ${profile} in a container with ${line}`, () => {
    const { text } = runInject(buildSet(line));
    const [set] = parseManifestText(text);
    assert.match(text, new RegExp(`value: ${profile}\\n`));
    assert.equal(set?.kind, 'StatefulSet');
  });
}

for (const name of ['clickhouse-keeper']) {
  test(`the untested profile ${name} can be injected, but --gate is rejected`, () => {
    const set = buildSet('image: registry.example.com/server');
    assert.match(
      runInject(set, '--statefulset=any', `--profile=${name}`).text,
      /name: quorum-probe/,
    );
    assert.throws(
      () => runInject(set, '--statefulset=any', `--profile=${name}`, '--gate'),
      new RegExp(`--gate: the profile ${name} has never been tested.*omit --gate`),
    );
  });
}

test('every system has a container detection rule', () => {
  for (const [
    name,
    {
      detection: { containers },
    },
  ] of CLI_RULES)
    assert.notEqual(containers.length, 0, name);
});

for (const line of [
  'image: bitnami/zookeeper-exporter:1',
  'image: redis:7',
  'image: oliver006/redis_exporter:v1',
  'image: provectuslabs/kafka-ui',
  'image: quay.io/prometheus/alertmanager\n          ports: [{containerPort: 9093}]',
  'image: hashicorp/consul:1.21\n          args: [agent]',
  'image: natsio/nats-box',
]) {
  test(`a container with ${line} is left as it is`, () => {
    const { text, report } = runInject(buildSet(line));
    assert.equal(text, buildSet(line));
    assert.match(report.join('\n'), /unchanged: .*supported system; specify --statefulset=any/);
  });
}

test('--profile auto makes an ambiguous detection an error', () => {
  const set = buildSet('image: zookeeper');
  assert.deepEqual(runInject(set, '--profile=auto'), runInject(set));
  assert.match(runInject(set, '--profile=auto').report.join('\n'), /with profile zookeeper/);
  assert.throws(
    () => runInject(buildSet('image: zookeeper', 'command: [redis-sentinel]'), '--profile=auto'),
    /StatefulSet any: the containers match more than one supported system \(zookeeper or redis-sentinel\); specify --statefulset=any/,
  );
  const others = readFixture('redis.yaml');
  assert.equal(runInject(others, '--profile=auto').text, runInject(others).text);
});

test('leaves an ambiguous StatefulSet unchanged unless --profile is set', () => {
  const both = buildSet('image: zookeeper', 'command: [redis-sentinel]');
  assert.match(runInject(both).report.join('\n'), /zookeeper or redis-sentinel/);
  assert.match(runInject(both, '--profile=zookeeper').text, /value: zookeeper/);
});

test('derives the members from serviceName, replicas and the first ordinal', () => {
  const kafka = readFixture('kafka-controllers.yaml');
  const { text } = runInject(kafka, '--statefulset=kafka-controller');
  const [, set] = parseManifestText(text);
  assert.ok(set);
  const env = readEnv(getContainer(getStatefulSet([{ ...set }]), 'quorum-probe'));
  assert.equal(env['QUORUM_PROBE_SERVICE'], 'kafka-controller-headless.$(POD_NAMESPACE)');
  assert.equal(env['QUORUM_PROBE_REPLICAS'], '3');
  assert.equal(env['QUORUM_PROBE_FIRST_ORDINAL'], '100');
  assert.equal(env['QUORUM_PROBE_BOOTSTRAP'], undefined, 'only --gate sets this variable');
});

test('omits QUORUM_PROBE_SERVICE if the StatefulSet has no serviceName', () => {
  const { text } = runInject(readFixture('by-ports.yaml'));
  assert.doesNotMatch(text, /QUORUM_PROBE_SERVICE/);
  assert.match(text, /QUORUM_PROBE_REPLICAS/);
});

test('--gate queries the server and the peers by default', () => {
  const of = (image: string, ...args: string[]) =>
    /QUORUM_PROBE_ASK\n +value: (.*)/.exec(
      runInject(buildSet(`image: ${image}`), ...args).text,
    )?.[1];
  assert.equal(of('zookeeper'), undefined);
  assert.equal(of('zookeeper', '--ask=envoy'), 'envoy');
  assert.equal(of('zookeeper', '--gate'), 'server,peers,envoy');
  assert.equal(of('zookeeper', '--gate', '--web-config-secret=web'), 'server,envoy');
  assert.equal(of('zookeeper', '--gate', '--ask=peers'), 'peers');
  assert.equal(of('etcd', '--gate'), 'server,peers,envoy');
  assert.equal(of('etcd', '--ask=srvr,peers'), 'peers');
});

const withReplicas = (text: string) => text.replace('spec:\n', 'spec:\n  replicas: 3\n');

test('--hold adds a preStop hook and a grace period, and queries the peers', () => {
  const injectHold = (text: string, ...args: string[]) => {
    const set = getStatefulSet(
      parseManifestText(withReplicas(runInject(text, '--hold', ...args).text)),
    );
    const { spec } = set.spec.template;
    const probe = getContainer(set, 'quorum-probe');
    const hooks = spec.containers.map(({ name, ...one }) => [name, one['lifecycle'] ?? null]);
    return { hooks, probe, graceSeconds: spec['terminationGracePeriodSeconds'] };
  };
  const hook = { preStop: buildPreStopHook(SIDECAR_HTTP_PORT) };
  const both = `${SET}        - name: metrics\n          image: any\n${buildSet('image: zookeeper').slice(SET.length)}`;
  const ordinary = injectHold(both);
  assert.deepEqual(ordinary.hooks, [
    ['metrics', null],
    ['server', hook],
    ['quorum-probe', hook],
  ]);
  assert.equal(ordinary.graceSeconds, PRE_STOP_GRACE_PERIOD_SECONDS);
  assert.equal(readEnv(ordinary.probe)['QUORUM_PROBE_ASK'], 'server,peers,envoy');
  const native = injectHold(both, '--native-sidecar', '--gate');
  assert.deepEqual(native.hooks.slice(1), [['server', hook]]);
  assert.equal(native.probe['lifecycle'], undefined);
  assert.equal(readEnv(native.probe)['QUORUM_PROBE_ASK'], 'server,peers,envoy');
  const longer = both.replace(
    '    spec:\n',
    '    spec:\n      terminationGracePeriodSeconds: 300\n',
  );
  assert.equal(injectHold(longer).graceSeconds, 300);
});

test('--hold keeps existing hooks and warns about an existing preStop hook', () => {
  const started = buildSet('image: zookeeper', 'lifecycle:', '  postStart: {exec: {command: [a]}}');
  const { text } = runInject(started, '--hold', '--native-sidecar');
  const [server] = getStatefulSet(parseManifestText(withReplicas(text))).spec.template.spec
    .containers;
  assert.deepEqual(server?.['lifecycle'], {
    postStart: { exec: { command: ['a'] } },
    preStop: buildPreStopHook(SIDECAR_HTTP_PORT),
  });
  assert.equal(runInject(text, '--remove').text, started);
  const stopped = buildSet('image: zookeeper', 'lifecycle:', '  preStop: {exec: {command: [a]}}');
  const left = runInject(stopped, '--hold', '--native-sidecar');
  assert.match(left.report.join('\n'), /container server already has a preStop hook/);
  assert.match(left.text, /preStop: {exec: {command: \[a\]}}/);
  assert.equal(runInject(left.text, '--remove').text, stopped);
});

test('--remove restores empty keys that --hold filled', () => {
  const server = buildSet('image: zookeeper', 'lifecycle:');
  const bare = server.replace('    spec:\n', '    spec:\n      terminationGracePeriodSeconds:\n');
  const { text } = runInject(bare, '--hold');
  assert.match(text, /terminationGracePeriodSeconds: 90\n/);
  assert.equal(runInject(text, '--hold').text, text);
  assert.equal(runInject(text, '--remove').text, bare);
});

const ADVICE: readonly (readonly [string, string, RegExp, ...string[]])[] = [
  [
    'no publishNotReadyAddresses',
    'kafka-controllers.yaml',
    /Service kafka-controller-headless should have publishNotReadyAddresses: true/,
  ],
  [
    'a Service that is not in the input',
    'redis.yaml',
    /Service redis-headless is not in the input/,
  ],
  [
    'the rollout command for a gated Parallel set',
    'rabbitmq-operator.yaml',
    /quorum-probe rollout statefulset\/queue-server/,
    '--gate',
  ],
  [
    'the safe way to install without the gate',
    'rabbitmq-operator.yaml',
    /OnDelete.*quorum-probe rollout statefulset\/queue-server/,
    '--on-delete',
  ],
  [
    'a ConfigMap that is not in the input',
    'zookeeper/statefulset.yaml',
    /ConfigMap zookeeper is not/,
  ],
  ['a name prefix', 'kustomize-input.yaml', /namePrefix: prod-/],
  ['hostNetwork', 'rabbitmq-operator.yaml', /hostNetwork: true/],
  [
    "another container on the sidecar's port",
    'rabbitmq-operator.yaml',
    /container rabbitmq also declares port 4888/,
  ],
  [
    'containers that share a uid',
    'kafka-controllers.yaml',
    /kafka, jmx-exporter all run as uid 1001/,
  ],
  [
    "a server with the sidecar's uid",
    'by-ports.yaml',
    /container server and the quorum-probe sidecar both run as uid 65532/,
  ],
  ['no service name', 'by-ports.yaml', /no serviceName/],
  ['an image without a registry', 'by-ports.yaml', /has no registry/],
];

for (const [what, name, expected, ...args] of ADVICE) {
  test(`the report names ${what}`, () => {
    assert.match(runInject(readFixture(name), ...args).report.join('\n'), expected);
  });
}

test('a correct StatefulSet only gets advice on how to roll it out', () => {
  // The fixture lists only two of its five pods as servers, and its budget selects no pod.
  const text = readFixture('zookeeper-chart.yaml')
    .replace(/^( +)release-zookeeper-1:2888.*\n/m, '$&$1release-zookeeper-2:2888:3888::3\n')
    .replace('  maxUnavailable: 1\n', '$&  selector: {}\n')
    .replace(
      /^( +)image: .*bitnami\/zookeeper.*\n/m,
      '$&$1volumeMounts: [{name: data, mountPath: /bitnami}]\n',
    );
  const { report } = runInject(text, '--image=r/q:0.6.0');
  assert.equal(report.length, 2, report.join('\n'));
  assert.match(report[1] ?? '', /kubectl rollout status/);
});

/** Runs `inject --gate` on a StatefulSet that has these additional lines in its `spec`. */
function injectGate(...spec: readonly string[]) {
  const text = buildSet('image: zookeeper').replace(
    /^spec:\n/m,
    `spec:\n${['replicas: 3', ...spec].map((line) => `  ${line}\n`).join('')}`,
  );
  const once = runInject(text, '--gate');
  assert.equal(runInject(once.text, '--gate').text, once.text);
  assert.equal(runInject(once.text, '--remove').text, text);
  const { podManagementPolicy, updateStrategy } = getStatefulSet(parseManifestText(once.text)).spec;
  return { podManagementPolicy, updateStrategy, report: once.report.join('\n') };
}

const PARALLEL = 'podManagementPolicy: Parallel';

for (const policy of [[], ['podManagementPolicy: OrderedReady']]) {
  test(`--gate keeps podManagementPolicy: ${policy.join('') || 'default'}`, () => {
    const { podManagementPolicy, updateStrategy } = injectGate(...policy);
    assert.deepEqual(
      [podManagementPolicy, updateStrategy],
      [policy.length > 0 ? 'OrderedReady' : undefined, undefined],
    );
  });
}

const STRATEGIES: readonly (readonly string[])[] = [
  [],
  ['updateStrategy:'],
  ['updateStrategy: {type: RollingUpdate}'],
  ['updateStrategy:', '  type: RollingUpdate', '  rollingUpdate:', '    partition: 0 # all'],
  ['updateStrategy:', '  rollingUpdate:', '    maxUnavailable: 2'],
];

for (const lines of STRATEGIES) {
  test(`--gate switches a Parallel set to OnDelete: ${lines.join(' ') || 'no strategy'}`, () => {
    const { podManagementPolicy, updateStrategy, report } = injectGate(PARALLEL, ...lines);
    assert.equal(podManagementPolicy, 'Parallel');
    assert.deepEqual(updateStrategy, { type: 'OnDelete', rollingUpdate: null });
    assert.match(report, /quorum-probe rollout statefulset\/any/);
  });
}

test("warns if the kustomization in the file's folder changes names", async () => {
  const { error } = await run(buildSet('image: zookeeper'), ['set.yaml']);
  assert.match(error, /nameSuffix: -blue/);
  assert.doesNotMatch((await run(buildSet('image: zookeeper'))).error, /nameSuffix/);
});

test('neither changes nor removes a sidecar that inject did not add', () => {
  const own = buildSet('image: zookeeper').concat('        - {name: quorum-probe, image: x}\n');
  const { text, report } = runInject(own);
  assert.equal(text, own);
  assert.match(report.join('\n'), /a quorum-probe container that inject did not add/);
  assert.equal(runInject(own, '--remove').text, own);
});

test('injecting with another profile replaces the existing sidecar and prints a warning', () => {
  const once = runInject(buildSet('image: apache/nifi:2.0.0'));
  assert.doesNotMatch(once.report.join('\n'), /was replaced/);
  const twice = runInject(once.text, '--profile=zookeeper');
  assert.match(
    twice.report.join('\n'),
    /StatefulSet any: the existing sidecar with profile nifi was replaced; to run two quorum-probe sidecars in one pod, see deploy\/PROFILES\.md/,
  );
  assert.equal(
    twice.text.match(/name: quorum-probe$/gm)?.length,
    once.text.match(/name: quorum-probe$/gm)?.length,
  );
  assert.doesNotMatch(twice.text, /value: nifi$/m);
  assert.doesNotMatch(runInject(once.text).report.join('\n'), /was replaced/);
});

test('keeps the profile when injecting again without --profile', () => {
  const once = runInject(buildSet('image: store'), '--profile=etcd').text;
  assert.equal(runInject(once).text, once);
});

test('text without a StatefulSet passes through', async () => {
  for (const text of ['', '\n', '# nothing\n', '---\n---\n', 'a: 1\n', '[1, 2]', '--- "x"']) {
    const { exitCode, out, error } = await run(text);
    assert.deepEqual([exitCode, out], [0, text]);
    assert.match(error, /no StatefulSet in standard input was changed/);
  }
});

const REFUSED: readonly (readonly [string, string | Uint8Array, readonly string[], RegExp])[] = [
  ['invalid YAML', 'a: [1', [], /is not YAML or JSON: .*line 1/],
  [
    'a template',
    '{{ if .Values.x }}\na: 1\n{{ end }}\n',
    [],
    /not YAML or JSON.*rendered manifests/,
  ],
  ['bare carriage returns', 'a: 1\rb: 2\r', [], /carriage return/],
  [
    'a comment before JSON',
    Buffer.from('// exported\n{\n  "kind": "StatefulSet"\n}\n'),
    [],
    /line 1 starts a comment, which JSON does not allow/,
  ],
  ['UTF-16 without a byte order mark', Buffer.from(SET, 'utf16le'), [], /convert it to UTF-8/],
  ['invalid UTF-8', new Uint8Array([0x61, 0xe9, 0x0a]), [], /is neither UTF-8 nor UTF-16/],
  [
    'exponential aliases',
    `a: &a [${'x,'.repeat(20)}]\n${'bcdefgh'
      .split('')
      .map((c, i) => `${c}: &${c} [${`*${'abcdefg'[i]},`.repeat(20)}]\n`)
      .join('')}`,
    [],
    /cannot be read/,
  ],
  ['an unknown set', 'a: 1', ['--statefulset=zk'], /has no StatefulSet zk/],
  [
    'a selected StatefulSet that runs no supported system',
    buildSet('image: x'),
    ['--statefulset=any'],
    /specify --statefulset=any --profile/,
  ],
  [
    '--profile for several sets',
    readFixture('redis.yaml'),
    ['--profile=etcd'],
    /has 3 StatefulSets; use --statefulset=NAME to select the one/,
  ],
  ['an unknown profile', 'a: 1', ['--profile=zoo'], /--profile: "zoo" is not a built-in profile/],
  ['an unknown option', 'a: 1', ['--gated'], /unknown option "--gated"; did you mean --gate/],
  ['an unknown --ask source', 'a: 1', ['--ask=ruok'], /--ask: "ruok" is unknown/],
  ['an invalid image', 'a: 1', ['--image=a b'], /is not a valid image reference/],
  ['a missing option value', 'a: 1', ['--image', '--gate'], /--image needs a value/],
  ['a repeated option', 'a: 1', ['--gate', '--gate'], /specified more than once/],
  [
    '--remove with an incompatible option',
    'a: 1',
    ['--remove', '--gate'],
    /--gate has no effect with --remove/,
  ],
  ['two files', 'a: 1', ['a', 'b'], /unexpected argument "b"/],
  [
    'a corrupted annotation',
    runInject(buildSet('image: zookeeper')).text.replace("'{", "'x{"),
    ['--remove'],
    /annotation quorum-probe\/injected has an invalid value/,
  ],
  [
    'credentials that nothing uses',
    'a: 1',
    ['--server-client-secret=a', '--ask=peers'],
    /--ask includes server/,
  ],
  ['the root user', 'a: 1', ['--run-as-user=0'], /--run-as-user/],
];

test('reads UTF-16 from PowerShell and prints UTF-8', async () => {
  const bytes = new Uint8Array(Buffer.from(`\uFEFF${SET}`, 'utf16le'));
  assert.equal((await run(bytes)).out, (await run(SET)).out);
});

for (const [what, text, args, expected] of REFUSED) {
  test(`${what}: one line, exit code 2 and nothing on standard output`, async () => {
    const { exitCode, out, error } = await run(text, args);
    assert.equal(exitCode, 2, error);
    assert.equal(out, '');
    assert.match(error, /^quorum-probe: [^\n]+\n$/);
    assert.match(error, expected);
  });
}
