import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInject } from './fixtures.ts';
import { formatSet, injectSidecar } from './small-set.ts';

const MOUNT = { name: 'config', mountPath: '/conf/zoo.cfg', subPath: 'zoo.cfg' };
const SET = formatSet({ volumeMounts: [{ name: 'scratch', mountPath: '/conf' }, MOUNT] });

test('--set adds and replaces variables in a template and in a policy', () => {
  const args = [
    '--set',
    'server-uid=1,2',
    '--set=service=peers.$(POD_NAMESPACE)',
    '--set=pod-ip=192.0.2.7',
  ];
  const { env, text } = injectSidecar(SET, ...args);
  assert.equal(env['QUORUM_PROBE_SERVER_UID'], '1,2');
  assert.equal(env['QUORUM_PROBE_SERVICE'], 'peers.$(POD_NAMESPACE)');
  assert.doesNotMatch(text, /status.podIPs/);
  assert.match(runInject(SET, '--policy', ...args).text, /_SERVER_UID", value: "1,2"/);
});

test('--set has the whole effect of an option that inject has too', () => {
  for (const option of ['ask=peers', 'listen-health=4890', 'ports=client=2281'])
    assert.equal(runInject(SET, `--set=${option}`).text, runInject(SET, `--${option}`).text);
});

test("--set members-file replaces the derived members and shares the server's mount", () => {
  const { env, sidecar, text } = injectSidecar(SET, '--set=members-file=/conf/zoo.cfg');
  assert.equal(env['QUORUM_PROBE_REPLICAS'], undefined);
  assert.deepEqual(sidecar.volumeMounts?.slice(1), [{ ...MOUNT, readOnly: true }]);
  assert.equal(runInject(text, '--remove').text, SET);
});

for (const [args, error] of [
  ['--set=server-uids=1', /did you mean "?server-uid/],
  ['--set=QUORUM_PROBE_LOG_LEVEL=debug', /did you mean log-level\?/],
  ['--profile=redis', /did you mean redis-cluster or redis-sentinel\?/],
  ['--set=json=true', /not an option of serve/],
  ['--set=server-password=example', /would write the password into the manifest/],
  ['--set=server-password=example --policy', /would write the password into the manifest/],
  ['--set=settle', /needs a value/],
  ['--set=server-uid=root', /--set server-uid: /],
  ['--set=settle=2h', /--set settle: "2h"/],
  ['--set=settle=1s --set=settle=2s', /more than once/],
  ['--set=ask=peers --ask=server', /more than once/],
  ['--set=ensemble-size=3 --members=a,b,c', /mutually exclusive/],
  ['--set=config=/config/probe.yaml', /no volume/],
  ['--set=config=probe.yaml', /absolute path/],
  ['--set=listen=9000', /keep that port/],
  ['--set=listen=127.0.0.1:4888', /add --listen-health/],
] as const) {
  test(`inject refuses ${args}`, () => {
    assert.throws(() => runInject(SET, ...args.split(' ')), error);
  });
}

test('inject refuses a derived setting that the sidecar would reject', () => {
  const withReplicas = (count: number) => SET.replace('replicas: 3', `replicas: ${count}`);
  for (const args of [[], ['--policy']])
    assert.throws(() => runInject(withReplicas(1001), ...args), /QUORUM_PROBE_REPLICAS.*1000/);
  assert.equal(injectSidecar(withReplicas(1000)).env['QUORUM_PROBE_REPLICAS'], '1000');
});

test("inject refuses a mount that would hide the sidecar's program", () => {
  const set = formatSet({ volumeMounts: [{ name: 'config', mountPath: '/app' }] });
  assert.throws(() => runInject(set, '--set=members-file=/app/zoo.cfg'), /would hide/);
});

test('a quantity whose unit is probably a mistake gets a warning', () => {
  const listWarnings = (resources: string) =>
    runInject(SET, `--sidecar-resources=${resources}`)
      .report.join('\n')
      .match(/Did you mean \w+/g);
  assert.deepEqual(listWarnings('requests.cpu=100,requests.memory=64m'), [
    'Did you mean 100m',
    'Did you mean 64Mi',
  ]);
  assert.deepEqual(listWarnings('limits.ephemeral-storage=50'), ['Did you mean 50Mi']);
  assert.equal(listWarnings('requests.cpu=1,requests.memory=64M,limits.memory=none'), null);
});
