import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { createHttpAdapter } from '../../../../src/agent/evidence/server/http.ts';
import type { Profile } from '../../../../src/common/model/profile.ts';
import { elasticsearch } from '../../../../src/systems/elasticsearch/profile.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { serveHttp } from './fake-servers.ts';

/** Returns a function that polls the server through one adapter. */
function createPoller(t: TestContext, profile: Profile, port: number, login: string | null = null) {
  assert.equal(profile.status?.protocol, 'http');
  const adapter = createHttpAdapter(profile.status, () => 0);
  t.after(() => adapter.close?.());
  const client = { tls: null, authorization: login === null ? null : `Basic ${btoa(login)}` };
  const target = { host: '127.0.0.1', port, client, timeoutMs: 30_000, maxBytes: 10_000 };
  return async () => (await adapter.query(target)).status;
}

/** Imitates an etcd leader with authentication enabled and the NOSPACE alarm active. */
async function serveEtcd(t: TestContext) {
  const server: { token: string; logins: number; canLogIn: boolean } = {
    token: 'first.1',
    logins: 0,
    canLogIn: true,
  };
  const port = await serveHttp(t, async (request, response) => {
    const body = await text(request);
    const { url = '', headers } = request;
    const reply = (code: number, json: unknown) =>
      response.writeHead(code).end(JSON.stringify(json));
    if (url === '/health?exclude=NOSPACE') return reply(200, { health: 'true' });
    if (url.startsWith('/health')) return reply(503, { health: 'false', reason: 'ALARM NOSPACE' });
    if (url === '/v3/auth/authenticate') {
      server.logins += 1;
      if (!server.canLogIn) return reply(503, { message: 'etcdserver: no leader' });
      return body === '{"name":"probe","password":"se:cret"}'
        ? reply(200, { token: server.token })
        : reply(400, { message: 'etcdserver: authentication failed, invalid user ID or password' });
    }
    if (headers.authorization === undefined)
      return reply(400, { message: 'etcdserver: user name is empty' });
    if (headers.authorization !== server.token)
      return reply(401, { message: 'etcdserver: invalid auth token' });
    return reply(200, { header: { member_id: '1' }, leader: '1', errors: ['alarm:NOSPACE'] });
  });
  return { server, port };
}

test('the probe logs in to etcd once, and again after its token has expired', async (t) => {
  const { server, port } = await serveEtcd(t);
  const poll = createPoller(t, etcd, port, 'probe:se:cret');
  for (const [token, logins] of [
    ['first.1', 1],
    ['first.1', 1],
    ['second.2', 2],
  ] as const) {
    server.token = token;
    const status = await poll();
    assert.deepEqual(
      [status.role, status.deniedRequest, server.logins],
      ['leader', undefined, logins],
    );
    assert.doesNotMatch(JSON.stringify(status), /cret|first|second/);
  }
});

test('a login that the server could not check is repeated in the next poll', async (t) => {
  const { server, port } = await serveEtcd(t);
  const poll = createPoller(t, etcd, port, 'probe:se:cret');
  server.canLogIn = false;
  assert.equal((await poll()).state, 'serving');
  server.canLogIn = true;
  assert.equal((await poll()).role, 'leader');
});

for (const login of [null, 'probe:wrong']) {
  test(`etcd with the login ${login} reports the denial and the NOSPACE alarm`, async (t) => {
    const { server, port } = await serveEtcd(t);
    const poll = createPoller(t, etcd, port, login);
    await poll();
    const { logins } = server;
    const { state, deniedRequest, warning } = await poll();
    assert.deepEqual([state, deniedRequest], ['serving', '/v3/maintenance/status']);
    assert.match(warning ?? '', /NOSPACE/);
    assert.equal(server.logins, logins);
  });
}

for (const [warning, isKept] of [
  ['the [?local] query parameter to this API has no effect, is now deprecated', false],
  ['the setting [node.max_local_storage_nodes] is deprecated', true],
] as const) {
  test(`the local parameter is ${isKept ? 'kept' : 'dropped'} after the warning "${warning}"`, async (t) => {
    const paths: string[] = [];
    const port = await serveHttp(t, ({ url = '' }, response) => {
      paths.push(url);
      response.setHeader('warning', `299 Elasticsearch "${warning}"`).end('{"master_node":"a"}');
    });
    const poll = createPoller(t, elasticsearch, port);
    await poll();
    paths.length = 0;
    assert.equal((await poll()).state, 'serving');
    assert.deepEqual(
      paths.map((path) => path.includes('local=true')),
      [isKept, isKept],
    );
  });
}
