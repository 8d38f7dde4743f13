/** Runs the built `inject` on the inputs that it must refuse, and on their harmless look-alikes. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { parse, stringify } from 'yaml';
import { buildProgram } from '../../support/built-program.ts';
import { readManifestCase } from './fixtures.ts';
import { formatSet } from './small-set.ts';

const program = buildProgram();

function run(input: string, args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [program.path, 'inject', ...args],
    { input, encoding: 'utf8' },
  );
  return { status, stdout, message: stderr.replace(/\n {2,}/g, ' ') };
}

function accept(input: string, ...args: string[]): string {
  const { status, stdout, message } = run(input, args);
  assert.equal(status, 0, message);
  return stdout;
}

function refuse(input: string, ...args: string[]): string {
  const { status, stdout, message } = run(input, args);
  assert.deepEqual([status, stdout], [2, ''], message);
  return message;
}

function readAdvisedFlags(message: string): string[] {
  return (/add `([^`]+)`/.exec(message)?.[1] ?? assert.fail(message)).split(' ');
}

const SET = formatSet();
const PASSWORD = { valueFrom: { secretKeyRef: { name: 'redis', key: 'password' } } };
const formatRedis = (env: readonly object[]) =>
  formatSet({ image: 'bitnami/redis-cluster:7.0', env });
const REDIS = formatRedis([{ name: 'REDIS_PASSWORD', ...PASSWORD }]);
const WITH_FILES = formatSet(
  { volumeMounts: [{ name: 'tls', mountPath: '/tls' }] },
  { volumes: [{ name: 'tls', secret: { secretName: 'tls' } }] },
);

for (const [input, unchanged, flags] of [
  [SET, [], '--gate --hold --web-config-secret web --server-client-secret login'],
  [SET, ['--native-sidecar'], '--hold'],
  [REDIS, [], '--pod-login'],
  [REDIS, ['--pod-login'], '--login-key password=monitoring/secret'],
  [SET, ['--listen-health=4890'], '--set listen=127.0.0.1:4888'],
  [
    WITH_FILES,
    ['--ask=server,peers'],
    '--set web-config=/tls/web.yaml --set peer-client-config=/tls/peers.yaml --set server-client-config=/tls/server.yaml',
  ],
] as const) {
  test(`a second inject refuses to drop ${flags}, and the printed flags keep it`, () => {
    const common = ['--on-delete', ...unchanged];
    const first = accept(input, ...common, ...flags.split(' '));
    const advised = readAdvisedFlags(refuse(first, ...common, '--image=example.com/probe:2'));
    assert.equal(advised.join(' '), flags);
    assert.equal(accept(first, ...common, ...advised), first);
  });
}

test('a second inject keeps a password that the user added to the sidecar', () => {
  const set = parse(accept(REDIS, '--on-delete'));
  set.spec.template.spec.containers[1].env.push({
    name: 'QUORUM_PROBE_SERVER_PASSWORD',
    ...PASSWORD,
  });
  const advised = readAdvisedFlags(refuse(stringify(set), '--on-delete'));
  assert.deepEqual(advised, ['--login-key', 'password=redis/password']);
  assert.match(accept(stringify(set), '--on-delete', ...advised), /named-password/);
});

test('a second inject accepts a replaced or needless protection, and a removal on purpose', () => {
  const secured = accept(SET, '--on-delete', '--web-config-secret=web');
  assert.match(accept(secured, '--on-delete', '--web-config-secret=other', '--gate'), /other/);
  const removed = accept(secured, '--remove', '--on-delete');
  assert.doesNotMatch(accept(removed, '--on-delete'), /WEB_CONFIG/);

  const withLogin = accept(REDIS, '--on-delete', '--pod-login');
  accept(withLogin, '--on-delete', '--server-client-secret=login');
  accept(withLogin, '--on-delete', '--ask=none');
  const open = parse(withLogin);
  open.spec.template.spec.containers[0].env = [];
  assert.doesNotMatch(accept(stringify(open), '--on-delete', '--pod-login'), /CLIENT_CONFIG/);
});

test('--gate needs a choice of how the pods are replaced', () => {
  for (const input of [SET, `${SET}  podManagementPolicy: Parallel\n`]) {
    assert.match(refuse(input, '--gate'), /--on-delete/);
    assert.match(accept(input, '--gate', '--on-delete'), /OnDelete/);
    assert.match(accept(input, '--gate', '--rolling-update'), /readinessProbe/);
  }
  accept(`${SET}  updateStrategy: {type: OnDelete}\n`, '--gate');
});

const withBudget = (fields: string) =>
  `${SET}---\napiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: zk}\nspec: {selector: {matchLabels: {app: zk}}, ${fields}}\n`;
const withLimit = (limit: string) =>
  `${SET}  updateStrategy: {rollingUpdate: {maxUnavailable: ${limit}}}\n`;
const withJvmFlags = (value: string) => formatSet({ env: [{ name: 'JVMFLAGS', value }] });
const GALERA = formatSet({ image: 'bitnami/mariadb-galera:11' });
const WAITING = readManifestCase('gate-with-script-that-awaits-peers');

for (const [name, input, reason, lookAlike] of [
  [
    'a budget for two evictions',
    withBudget('maxUnavailable: 2'),
    /allows 2 pods/,
    withBudget('maxUnavailable: 2').replace('replicas: 3', 'replicas: 5'),
  ],
  [
    'a budget that ignores unready pods',
    withBudget('maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow'),
    /AlwaysAllow/,
    withBudget('maxUnavailable: 1, unhealthyPodEvictionPolicy: IfHealthyBudget'),
  ],
  ['an update of two pods at once', withLimit('67%'), /stop 2 members/, withLimit('50%')],
  [
    "ZooKeeper's read-only mode",
    withJvmFlags('-Xmx1g -Dreadonlymode.enabled=true'),
    /keep serving reads/,
    withJvmFlags('-Xmx1g -Dreadonlymode.enabled=false'),
  ],
  ['Galera', GALERA, /last node/, GALERA.replace('replicas: 3', 'replicas: 1')],
  [
    'a start script that waits for later pods',
    WAITING,
    /deadlock/,
    WAITING.replace(/^( +)serviceName:/m, '$1podManagementPolicy: Parallel\n$&'),
  ],
] as const) {
  test(`inject refuses the gate with ${name}`, () => {
    assert.match(refuse(input, '--gate', '--rolling-update'), reason);
    assert.match(refuse(input, '--gate', '--policy'), reason);
    accept(input, '--rolling-update');
    accept(lookAlike, '--gate', '--rolling-update');
  });
}

test('the user can overrule the guess about a start script, and OnDelete has no limit', () => {
  accept(WAITING, '--gate', '--on-delete', '--accept-risk=waits-for-peers');
  accept(withLimit('2'), '--gate', '--on-delete');
});

for (const [profile, path, harmless] of [
  ['vault', '/v1/sys/health?standbyok=true', '&haunhealthycode=204'],
  ['nats', '/healthz?js-server-only=true', '&js-enabled-only=true'],
] as const) {
  test(`inject advises a tcpSocket probe in place of ${path}`, () => {
    const inject = (url: string) =>
      run(formatSet({ image: 'server', livenessProbe: { httpGet: { path: url, port: 8200 } } }), [
        '--on-delete',
        `--profile=${profile}`,
      ]).message;
    assert.match(inject(path), /liveness probe .* Use a tcpSocket probe of the client port /);
    assert.doesNotMatch(inject(path + harmless), /liveness probe/);
  });
}

test('a Service publishes unready pods for as long as gated pods may run', () => {
  const original = readManifestCase('gate-that-can-never-be-ready');
  const gated = accept(original, '--gate', '--rolling-update');
  const removal = run(gated, ['--remove', '--rolling-update']);
  const setting = /publishNotReadyAddresses: true/;
  assert.match(removal.stdout, setting);
  assert.match(removal.message, /kubectl get service\/ledger -o yaml \| quorum-probe inject/);
  assert.match(accept(removal.stdout, '--on-delete'), setting);

  const removeWithStatus = (updatedReplicas: number) =>
    accept(
      `${removal.stdout}status: {replicas: 3, updatedReplicas: ${updatedReplicas}}\n`,
      '--remove',
      '--on-delete',
    );
  assert.match(removeWithStatus(2), setting);
  assert.doesNotMatch(removeWithStatus(3), setting);
  const [service = ''] = removal.stdout.split('---\n');
  assert.ok(original.startsWith(accept(service, '--remove')));
});
