import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { getBuiltInProfile } from '../../../../src/agent/config/profile-names.ts';
import { loadClientConfig } from '../../../../src/agent/evidence/peers/peer-client.ts';
import { loadStatusAdapter } from '../../../../src/agent/evidence/server/query.ts';
import { SERVER_REQUEST_LIMITS } from '../../../../src/common/io/bounded.ts';
import { serveRedis, serveTcp } from './fake-servers.ts';

type Serve = (t: TestContext, accepts: (password: string) => boolean) => Promise<number>;

const SERVERS: Readonly<Record<string, Serve>> = {
  'redis-cluster': (t, accepts) => {
    let password = '';
    return serveRedis(t, (command) => {
      if (!command.startsWith('AUTH ')) return accepts(password) ? '-LOADING' : '-NOAUTH';
      password = command.slice('AUTH '.length);
      return accepts(password) ? '+OK' : '-WRONGPASS';
    });
  },
  elasticsearch: (t, accepts) =>
    serveTcp(t, (socket) =>
      socket.on('data', (data) => {
        const [, password = ''] = atob(/Basic (\S+)/.exec(String(data))?.[1] ?? '').split(':');
        socket.end(
          `HTTP/1.1 ${accepts(password) ? 200 : 401} X\r\nConnection: close\r\n\r\n{"cluster_uuid":"a"}`,
        );
      }),
    ),
};

for (const [profile, serve] of Object.entries(SERVERS)) {
  test(`${profile}: a working password stays in use until the server accepts the new one`, async (t) => {
    let accepted = 'first\n';
    const port = await serve(t, (password) => password === accepted);
    const { status } = getBuiltInProfile(profile);
    assert.ok(status);
    const adapter = await loadStatusAdapter(status, {
      clock: () => 0,
      srvrOnly: false,
      isOneShot: false,
    });
    t.after(() => adapter.close?.());
    const configure = async (password: string) => {
      const client = await loadClientConfig(
        '{"basic_auth":{"username":"default","password_file":"/password"}}',
        () => Promise.resolve(password),
      );
      return async () =>
        (await adapter.query({ ...SERVER_REQUEST_LIMITS, host: '127.0.0.1', port, client })).status;
    };
    for (const password of ['first\n', 'second', 'third']) {
      const query = await configure(password);
      assert.equal((await query()).state, 'not-serving', password);
    }
    const query = await configure('fourth');
    await query();
    accepted = 'fourth';
    // The first request may still use the old session.
    await query();
    assert.equal((await query()).state, 'not-serving');
    accepted = 'another';
    assert.equal((await query()).isLoginRejected, true);
  });
}
