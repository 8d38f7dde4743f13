import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { SERVE_AND_SCAN_OPTIONS } from '../../../src/agent/config/options.ts';
import { hasEnvoyAdmin } from '../../../src/agent/config/settings.ts';
import { MESH_KINDS } from '../../../src/common/model/link.ts';
import { PROFILES } from '../../../src/systems/index.ts';
import { listens } from '../connections/rows.ts';
import { invoke } from './invocation.ts';

async function resolveServe(...argv: readonly string[]) {
  const invocation = await invoke({ argv });
  assert.ok(invocation.kind === 'serve', JSON.stringify(invocation));
  return invocation.settings;
}

async function resolveScan(...argv: readonly string[]) {
  const invocation = await invoke({ argv: ['scan', ...argv] });
  assert.ok(invocation.kind === 'scan', JSON.stringify(invocation));
  return invocation.settings;
}

test('runs serve with the defaults if there are no arguments', async () => {
  const { evaluation, resolveForSystem, ...rest } = await resolveServe();
  assert.ok(resolveForSystem, 'the system is recognized later');
  assert.equal(evaluation.profile.name, 'zookeeper');
  assert.deepEqual(
    { ...evaluation, profile: null, ...rest },
    {
      profile: null,
      ensemble: { kind: 'unset' },
      podName: 'zk-0',
      identity: { kind: 'unknown' },
      service: { from: 'none' },
      leaderServes: null,
      mesh: 'auto',
      settleMs: 5000,
      persistMs: 10_000,
      podManagementPolicy: 'OrderedReady',
      bootstrap: true,
      derivesBootstrap: true,
      certificateFile: null,
      serverUids: [],
      podAddresses: null,
      membersFile: null,
      mayShareHost: true,
      sidecarPorts: [4888],
      givenPorts: [],
      scan: {
        hintIntervalMs: 1000,
        minIntervalMs: 1000,
        maxIntervalMs: 5000,
        intervalCapMs: 15_000,
        confirmDelayMs: 200,
        sliceMs: 4,
        busyShare: 0.02,
        idleShare: 0.004,
        rowCap: 4096,
      },
      envoyAdmin: { host: null, port: 15_000 },
      isEnvoyAdminGiven: false,
      listen: { host: null, port: 4888 },
      listenHealth: null,
      webConfig: null,
      peerClientConfig: null,
      serverClientConfig: null,
      serverPassword: null,
      serverUser: null,
      serverStatusPort: null,
      logLevel: 'info',
      runbookUrl: null,
      ask: ['server', 'envoy'],
      isStatusOptional: true,
      ignored: [],
      procRoot: '/proc',
      socketSource: 'auto',
    },
  );
});

test('the variables of removed options in an injected manifest have no effect', async () => {
  const environment = { QUORUM_PROBE_SCAN_MIN_INTERVAL: '500ms', QUORUM_PROBE_SCAN_ROW_CAP: '9' };
  const invocation = await invoke({ argv: [], environment });
  assert.ok(invocation.kind === 'serve');
  assert.deepEqual(invocation.settings.scan, (await resolveServe()).scan);
});

test('warns about a configuration file that sets nothing', async () => {
  for (const file of ['', '# members: zk-0\n']) {
    const invocation = await invoke({ argv: ['--config=probe.yaml'], file });
    assert.equal(invocation.kind, 'serve');
    if (invocation.kind === 'serve') {
      assert.deepEqual(invocation.settings.ignored, [
        '--config: the configuration file contains no settings',
      ]);
    }
  }
});

test('a key without a value keeps its default and causes a warning', async () => {
  const invocation = await invoke({
    argv: ['--config=probe.yaml'],
    file: 'profile:\nensemble-size: 3\n',
  });
  assert.ok(invocation.kind === 'serve');
  assert.equal(invocation.settings.evaluation.profile.name, 'zookeeper');
  assert.match(invocation.settings.ignored.join(), /"profile" has no value/);
});

test('ignores --ask srvr for a profile that does not support it', async () => {
  for (const name of PROFILES.keys()) {
    const environment = { QUORUM_PROBE_PROFILE: name, QUORUM_PROBE_ASK: 'srvr,peers' };
    const invocation = await invoke({ argv: [], environment });
    assert.equal(invocation.kind, 'serve', name);
    if (invocation.kind !== 'serve') continue;
    const { ask, ignored } = invocation.settings;
    if (name === 'zookeeper') assert.deepEqual([ask, ignored], [['srvr', 'peers'], []]);
    else {
      assert.deepEqual(ask, ['peers']);
      assert.deepEqual(ignored, [
        `QUORUM_PROBE_ASK: srvr is ignored, because ${name} servers do not support that status command`,
      ]);
    }
  }
});

test('every option of serve reaches its setting', async () => {
  const settings = await resolveServe(
    'serve',
    '--pod-name=zk-1',
    '--pod-ip=10.0.0.1,::ffff:10.0.0.2',
    '--ports=client=2281,quorum=2889+2890',
    '--mesh=istio-sidecar',
    '--settle=1m',
    '--bootstrap=false',
    '--ask=srvr,peers',
    '--listen=[::1]:0',
    '--log-level=debug',
    '--proc=/tmp/x/',
  );
  assert.equal(settings.evaluation.podName, 'zk-1');
  assert.deepEqual(settings.podAddresses, ['10.0.0.1', '10.0.0.2']);
  assert.deepEqual(
    settings.evaluation.profile.ports.map(({ role, ports }) => [role, ports]),
    [
      ['client', [2281]],
      ['quorum', [2889, 2890]],
      ['election', [3888]],
    ],
  );
  assert.equal(settings.evaluation.mesh, 'istio-sidecar');
  assert.equal(settings.evaluation.settleMs, 60_000);
  assert.equal(settings.evaluation.bootstrap, false);
  assert.deepEqual(settings.ask, ['srvr', 'peers']);
  assert.deepEqual(settings.listen, { host: '::1', port: 0 });
  assert.equal(settings.logLevel, 'debug');
  assert.equal(settings.procRoot, '/tmp/x');
});

test('scan has no settle time, and sends requests only for the live host', async () => {
  const live = await resolveScan('--settle=5s', '--ask=srvr', '--json');
  assert.equal(live.evaluation.settleMs, 0);
  assert.equal(live.evaluation.persistMs, 0);
  assert.equal(live.evaluation.bootstrap, false);
  assert.equal(live.output, 'json');
  assert.deepEqual(live.ask, ['srvr']);
  assert.deepEqual(live.source, { kind: 'proc', root: '/proc', live: true });

  const copy = await resolveScan('--proc', 'capture/', '--ask=srvr');
  assert.deepEqual(copy.source, { kind: 'proc', root: 'capture', live: false });
  assert.deepEqual(copy.ask, []);

  const listing = await resolveScan('--input', '-', '--ask=srvr');
  assert.deepEqual(listing.source, { kind: 'input', path: '-' });
  assert.deepEqual(listing.ask, []);
});

test('treats /proc/ as the live host and any other folder as a copy', async () => {
  const slash = await resolveScan('--proc=/proc/');
  assert.deepEqual(slash.source, { kind: 'proc', root: '/proc', live: true });
  const other = await resolveScan('--proc=/proc/1');
  assert.deepEqual(other.source, { kind: 'proc', root: '/proc/1', live: false });
});

test('rejects netlink for a copied socket table', async () => {
  const agent = await invoke({ argv: ['--socket-source=netlink'] });
  assert.ok(agent.kind === 'serve' && agent.settings.socketSource === 'netlink');
  const copy = await invoke({ argv: ['--proc=/tmp/x'] });
  assert.ok(copy.kind === 'serve' && copy.settings.socketSource === 'proc');
  const both = await invoke({ argv: ['--proc=/tmp/x', '--socket-source=netlink'] });
  assert.ok(both.kind === 'refused');
  assert.match(both.problem, /--socket-source .* --proc \/tmp\/x/);
  for (const capture of ['--proc=/tmp/x', '--input=-']) {
    const scan = await invoke({ argv: ['scan', '--socket-source=netlink', capture] });
    assert.ok(scan.kind === 'scan' && scan.settings.socketSource === 'proc', capture);
  }
  const live = await invoke({ argv: ['scan', '--socket-source=netlink'] });
  assert.ok(live.kind === 'scan' && live.settings.socketSource === 'netlink');
});

test('matches observers to members by full name or first label', async () => {
  const { evaluation } = await resolveServe(
    '--members=zk-0.zk,zk-1.zk,10.0.0.3',
    '--observers=zk-1,10.0.0.3',
  );
  assert.deepEqual(evaluation.ensemble, {
    kind: 'members',
    members: [
      { name: 'zk-0.zk', literal: false, observer: false },
      { name: 'zk-1.zk', literal: false, observer: true },
      { name: '10.0.0.3', literal: true, observer: true },
    ],
  });
});

test("a service's members are named after the pod's StatefulSet", async () => {
  const { evaluation } = await resolveServe(
    '--service=zk.default.svc',
    '--replicas=3',
    '--first-ordinal=1',
    '--pod-name=my-zk-2',
    '--observers=my-zk-3',
  );
  assert.deepEqual(evaluation.ensemble, {
    kind: 'members',
    members: [1, 2, 3].map((ordinal) => ({
      name: `my-zk-${ordinal}.zk.default.svc`,
      literal: false,
      observer: ordinal === 3,
    })),
  });
});

const HOSTS = `# Kubernetes-managed hosts file.
10.244.0.3\tzk-0.zk.data.svc.cluster.local\tzk-0
`;

test('reads the Service name from /etc/hosts if only --replicas is set', async () => {
  const invocation = await invoke({ argv: ['--replicas=2'], hosts: HOSTS });
  assert.ok(invocation.kind === 'serve');
  const { ensemble, service, identity } = invocation.settings.evaluation;
  assert.deepEqual(service, { from: 'hosts-file', name: 'zk' });
  assert.equal(identity.kind, 'known');
  assert.ok(ensemble.kind === 'members');
  assert.deepEqual(
    ensemble.members.map(({ name }) => name),
    ['zk-0.zk', 'zk-1.zk'],
  );
});

test('keeps an explicit --service that differs from /etc/hosts', async () => {
  const invocation = await invoke({ argv: ['--replicas=2', '--service=zok'], hosts: HOSTS });
  assert.ok(invocation.kind === 'serve');
  assert.deepEqual(invocation.settings.evaluation.service, { from: 'option', name: 'zok' });
});

test('ignores /etc/hosts when scanning a capture', async () => {
  const invocation = await invoke({
    argv: ['scan', '--input=-', '--service=zk', '--replicas=2'],
    hosts: HOSTS,
  });
  assert.ok(invocation.kind === 'scan');
  assert.deepEqual(invocation.settings.evaluation.identity, { kind: 'unknown' });
});

test('--ensemble-size includes the observers', async () => {
  const { evaluation } = await resolveServe('--ensemble-size=5', '--observers=zk-3,zk-4');
  assert.deepEqual(evaluation.ensemble, { kind: 'size', voters: 3, observers: 2 });
});

test('leaves the ensemble unset until the members file is read', async () => {
  const { evaluation, membersFile } = await resolveServe('--members-file=/conf/zoo.cfg');
  assert.equal(membersFile, '/conf/zoo.cfg');
  assert.deepEqual(evaluation.ensemble, { kind: 'unset' });
});

test('flags override the environment, which overrides the file', async () => {
  const invocation = await invoke({
    argv: ['--config=f', '--settle=1s'],
    environment: { QUORUM_PROBE_SETTLE: '2s', QUORUM_PROBE_LOG_LEVEL: 'warn' },
    file: 'settle: 3s\nlog-level: error\nlisten: 4999\n',
  });
  assert.ok(invocation.kind === 'serve');
  assert.equal(invocation.settings.evaluation.settleMs, 1000);
  assert.equal(invocation.settings.logLevel, 'warn');
  assert.equal(invocation.settings.listen.port, 4999);
});

test('uses the membership option with the highest precedence and ignores the others', async () => {
  const invocation = await invoke({
    argv: ['--members=a,b,c'],
    environment: {
      QUORUM_PROBE_SERVICE: 'zk',
      QUORUM_PROBE_REPLICAS: '5',
      QUORUM_PROBE_FIRST_ORDINAL: '1',
    },
  });
  assert.ok(invocation.kind === 'serve', JSON.stringify(invocation));
  const { ensemble } = invocation.settings.evaluation;
  assert.ok(ensemble.kind === 'members');
  assert.deepEqual(
    ensemble.members.map(({ name }) => name),
    ['a', 'b', 'c'],
  );
});

test('an environment variable can set the path of the configuration file', async () => {
  const invocation = await invoke({
    environment: { QUORUM_PROBE_CONFIG: 'f' },
    file: 'members: [zk-0, zk-1, zk-2]\n',
  });
  assert.ok(invocation.kind === 'serve');
  assert.equal(invocation.settings.evaluation.ensemble.kind, 'members');
});

test('help and version are commands too', async () => {
  assert.deepEqual(await invoke({ argv: ['help'] }), { kind: 'help', command: null });
  assert.deepEqual(await invoke({ argv: ['help', 'scan'] }), { kind: 'help', command: 'scan' });
  for (const word of ['version', '--version', '-v']) {
    assert.deepEqual(await invoke({ argv: [word] }), { kind: 'version' });
  }
});

test('help and version work even if a setting is invalid', async () => {
  const environment = { QUORUM_PROBE_SETTLE: 'soon' };
  assert.deepEqual(await invoke({ argv: ['--help'], environment }), {
    kind: 'help',
    command: null,
  });
  assert.deepEqual(await invoke({ argv: ['scan', '-h'], environment }), {
    kind: 'help',
    command: 'scan',
  });
  assert.deepEqual(await invoke({ argv: ['--version'], environment }), { kind: 'version' });
  assert.deepEqual(await invoke({ argv: ['profiles'], environment }), {
    kind: 'profiles',
    show: null,
  });
  assert.deepEqual(await invoke({ argv: ['schema'], environment }), {
    kind: 'schema',
    of: 'report',
  });
});

test('never throws for arbitrary arguments, variables or files', async () => {
  const name = fc.constantFrom(...SERVE_AND_SCAN_OPTIONS.map((option) => option.name), 'help', 'x');
  const word = fc.oneof(
    fc.string(),
    name.map((flag) => `--${flag}`),
    fc.tuple(name, fc.string()).map(([flag, text]) => `--${flag}=${text}`),
    fc.constantFrom('serve', 'scan', '--', '-', '5s', '3', 'a,b,c', '--config=f'),
  );
  const variable = fc.oneof(
    fc.string(),
    name.map((flag) => `QUORUM_PROBE_${flag.toUpperCase().replaceAll('-', '_')}`),
  );
  await fc.assert(
    fc.property(
      fc.array(word, { maxLength: 6 }),
      fc.dictionary(variable, fc.string(), { maxKeys: 3 }),
      fc.oneof(fc.string(), fc.json()),
      async (argv, environment, file) => {
        const invocation = await invoke({ argv, environment, file });
        if (invocation.kind === 'refused') assert.match(invocation.problem, /^[^\n\r\0]+$/);
      },
    ),
    { numRuns: 500 },
  );
});

test('--envoy-admin defaults to loopback in both address families', async () => {
  for (const [text, expected] of [
    ['15001', { host: null, port: 15_001 }],
    ['localhost:9901', { host: null, port: 9901 }],
    ['127.0.0.2:15000', { host: '127.0.0.2', port: 15_000 }],
    ['[::1]:15000', { host: '::1', port: 15_000 }],
  ] as const) {
    assert.deepEqual((await resolveServe(`--envoy-admin=${text}`)).envoyAdmin, expected);
  }
});

test('a pod beyond --replicas runs with the configured members instead of exiting', async () => {
  const { ensemble } = (await resolveServe('--service=zk', '--replicas=2', '--pod-name=zk-3'))
    .evaluation;
  assert.ok(ensemble.kind === 'members');
  assert.deepEqual(
    ensemble.members.map(({ name }) => name),
    ['zk-0.zk', 'zk-1.zk'],
  );
});

test('suggests --input for a file argument, and a profile for its abbreviation', async () => {
  assert.match(JSON.stringify(await invoke({ argv: ['scan', 'listing.txt'] })), /--input FILE/);
  assert.match(JSON.stringify(await invoke({ argv: ['--profile=zk'] })), /did you mean zookeeper/);
});

test('only a pod with an Istio sidecar proxy has an Envoy to query, unless --envoy-admin is set', async () => {
  const byDefault = await resolveServe('--ask=envoy');
  assert.deepEqual(
    MESH_KINDS.filter((mesh) => hasEnvoyAdmin(byDefault, mesh)),
    ['istio-sidecar'],
  );
  const explicit = await resolveServe('--envoy-admin=15000');
  assert.ok(hasEnvoyAdmin(byDefault, 'none', [listens('127.0.0.1:15000')]));
  assert.ok(MESH_KINDS.every((mesh) => hasEnvoyAdmin(explicit, mesh)));
});
