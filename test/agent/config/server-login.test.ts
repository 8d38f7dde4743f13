import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addServerLogin } from '../../../src/agent/config/server-login.ts';
import { listAuthorizations } from '../../../src/common/io/client-connection.ts';
import { elasticsearch } from '../../../src/systems/elasticsearch/profile.ts';
import { invoke } from './invocation.ts';

async function listLogins(environment: Record<string, string>): Promise<string[]> {
  const command = await invoke({ environment });
  assert.ok(command.kind === 'serve');
  assert.equal(command.settings.evaluation.isStatusOptional, undefined);
  return listAuthorizations(addServerLogin(command.settings, undefined)).map((header) =>
    header.startsWith('Basic ') ? atob(header.slice('Basic '.length)) : header,
  );
}

test("one variable gives the sidecar a password for the system's own user, and another names a user", async () => {
  const password = { QUORUM_PROBE_SERVER_PASSWORD: 'a:b c' };
  const etcd = { ...password, QUORUM_PROBE_PROFILE: 'etcd' };
  assert.deepEqual(await listLogins(etcd), ['root:a:b c']);
  assert.deepEqual(await listLogins({ ...etcd, QUORUM_PROBE_SERVER_USER: 'monitor' }), [
    'monitor:a:b c',
  ]);
  assert.deepEqual(await listLogins({ ...password, QUORUM_PROBE_PROFILE: 'vault' }), [
    'Bearer a:b c',
  ]);
});

test("a server with Elasticsearch's ports also gets OpenSearch's user, unless a profile or a user is named", async () => {
  const environment = { QUORUM_PROBE_SERVER_PASSWORD: 'secret' };
  const listRecognized = async (more: Record<string, string> = {}) => {
    const command = await invoke({ environment: { ...environment, ...more } });
    assert.ok(command.kind === 'serve' && command.settings.resolveForSystem);
    const settings = command.settings.resolveForSystem(elasticsearch, 'ports 9200 and 9300 listen');
    return listAuthorizations(addServerLogin(settings, undefined)).map((header) =>
      atob(header.slice('Basic '.length)),
    );
  };
  assert.deepEqual(await listRecognized(), ['elastic:secret', 'admin:secret']);
  assert.deepEqual(await listRecognized({ QUORUM_PROBE_SERVER_USER: 'monitor' }), [
    'monitor:secret',
  ]);
  assert.deepEqual(await listLogins({ ...environment, QUORUM_PROBE_PROFILE: 'elasticsearch' }), [
    'elastic:secret',
  ]);
});

test('a password with a final newline is tried without it and with it', async () => {
  const logins = await listLogins({
    QUORUM_PROBE_SERVER_PASSWORD: 'secret\n',
    QUORUM_PROBE_PROFILE: 'redis-cluster',
  });
  assert.deepEqual(logins, ['default:secret', 'default:secret\n']);
});

test('a password on the command line and a user without a password are refused', async () => {
  for (const inputs of [
    { argv: ['--server-password=hunter2'] },
    { argv: ['--server-user=monitor'] },
  ]) {
    const command = await invoke(inputs);
    assert.ok(command.kind === 'refused');
    assert.match(command.problem, /QUORUM_PROBE_SERVER_PASSWORD/);
    assert.doesNotMatch(command.problem, /hunter2/);
  }
});
