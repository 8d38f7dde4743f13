import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readEnvironment } from '../../../src/agent/config/sources.ts';
import { invoke } from './invocation.ts';

test('ignores the service link variables of a Service named quorum-probe', () => {
  const settings = readEnvironment({
    QUORUM_PROBE_SERVICE_HOST: '10.96.0.9',
    QUORUM_PROBE_SERVICE_PORT: '4888',
    QUORUM_PROBE_SERVICE_PORT_HTTP_METRICS: '4888',
    QUORUM_PROBE_PORT: 'tcp://10.96.0.9:4888',
    QUORUM_PROBE_PORT_4888_TCP: 'tcp://10.96.0.9:4888',
    QUORUM_PROBE_PORT_4888_TCP_PROTO: 'tcp',
    QUORUM_PROBE_PORT_4888_TCP_PORT: '4888',
    QUORUM_PROBE_PORT_4888_TCP_ADDR: '10.96.0.9',
    QUORUM_PROBE_PORT_53_UDP: 'udp://10.96.0.9:53',
  });
  assert.equal(settings.size, 0);
});

test('ignores the service link variables of a Service whose name starts with quorum-probe', () => {
  const injected = {
    QUORUM_PROBE_METRICS_SERVICE_HOST: '10.96.0.9',
    QUORUM_PROBE_METRICS_SERVICE_PORT: '4888',
    QUORUM_PROBE_METRICS_PORT: 'tcp://10.96.0.9:4888',
    QUORUM_PROBE_METRICS_PORT_4888_TCP_ADDR: '10.96.0.9',
  };
  assert.equal(readEnvironment(injected).size, 0);
  assert.throws(
    () => readEnvironment({ ...injected, QUORUM_PROBE_METRICS: 'x' }),
    /unknown environment variable/,
  );
});

test('reads settings that appear next to service link variables', () => {
  const settings = readEnvironment({
    QUORUM_PROBE_SERVICE_HOST: '10.96.0.9',
    QUORUM_PROBE_SERVICE: 'zk',
    QUORUM_PROBE_PORTS: 'client=2281',
  });
  assert.deepEqual([...settings.keys()], ['service', 'ports']);
  assert.equal(settings.get('service')?.where, 'QUORUM_PROBE_SERVICE');
});

for (const variable of [
  'QUORUM_PROBE_PORT_4888',
  'QUORUM_PROBE_PORT_X_TCP',
  'QUORUM_PROBE_SERVICE_PORTS',
  'QUORUM_PROBE_',
]) {
  test(`does not mistake ${variable} for a service link variable`, () => {
    assert.throws(
      () => readEnvironment({ [variable]: 'x' }),
      /unknown environment variable .*; (?:did you mean|remove it)/,
    );
  });
}

test('ignores empty variables and variables without the prefix', () => {
  assert.equal(
    readEnvironment({ QUORUM_PROBE_MEMBERS: ' ', QUORUM_PROBE: 'x', PATH: '/' }).size,
    0,
  );
});

test("only a manifest's default without a login makes the status request optional", async () => {
  const defaults = { QUORUM_PROBE_ALSO_ASK: 'server,envoy' };
  for (const [changes, expected] of [
    [{}, true],
    [{ QUORUM_PROBE_ASK: 'server' }, undefined],
    [{ QUORUM_PROBE_SERVER_CLIENT_CONFIG: '/login.yaml' }, undefined],
  ] as const) {
    const command = await invoke({ environment: { ...defaults, ...changes } });
    assert.ok(command.kind === 'serve');
    assert.equal(command.settings.evaluation.isStatusOptional, expected);
  }
});

test('the sidecar asks its server and its proxy unless --ask says otherwise', async () => {
  for (const [environment, expected] of [
    [{}, 'server,envoy'],
    [{ QUORUM_PROBE_ALSO_ASK: 'peers' }, 'server,envoy,peers'],
    [{ QUORUM_PROBE_ASK: 'peers' }, 'peers'],
    [{ QUORUM_PROBE_ASK: 'none' }, ''],
    [{ QUORUM_PROBE_PROC: '/host/proc/1234' }, ''],
  ] as const) {
    const command = await invoke({ environment });
    assert.ok(command.kind === 'serve');
    assert.equal(command.settings.ask.join(), expected);
  }
});
