import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { findAdminServer } from '../../../../src/systems/shared/status/hosts.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { createZooKeeperAdapter } from '../../../../src/systems/zookeeper/status/adapter.ts';
import { createAdminClient } from '../../../../src/systems/zookeeper/status/admin-server.ts';
import { serveHttp, serveTcp } from '../../../agent/evidence/server/fake-servers.ts';
import { startFakeZooKeeper, type ZooKeeperSettings } from './fake-zookeeper.ts';

const HOST = '127.0.0.1';

async function startPolling(t: TestContext, settings: ZooKeeperSettings = {}) {
  const fake = await startFakeZooKeeper(t, { allowList: ['srvr'], ...settings });
  let nowMs = 0;
  const adapter = createZooKeeperAdapter({ clock: () => nowMs, isOneShot: false, waitMs: 30_000 });
  /** Returns the status after three polls. */
  async function poll(adminPort?: number) {
    const adminServer = adminPort === undefined ? undefined : { host: HOST, port: adminPort };
    const target = { host: HOST, port: fake.port, adminServer, timeoutMs: 30_000, maxBytes: 4_096 };
    for (let count = 1; ; count += 1) {
      nowMs += 2_000;
      const { status } = await adapter.query(target);
      if (count === 3) return status;
    }
  }
  return { ...fake, poll };
}

test('the AdminServer shows a stalled log, and the denied commands are sent only once', async (t) => {
  const { server, commit, serveAdmin, poll } = await startPolling(t);
  const port = await serveAdmin();
  const { hasDigestMismatch, isLogWatched, isVoteSuspended } = await poll(port);
  assert.deepEqual([hasDigestMismatch, isLogWatched, isVoteSuspended], [false, true, undefined]);
  server.isLogStalled = true;
  commit();
  assert.equal((await poll(port)).isVoteSuspended, true);
  assert.deepEqual(
    server.commands.filter((one) => ['mntr', 'hash'].includes(one)),
    ['mntr', 'hash'],
  );
});

test('the AdminServer shows diverged data, and whether digests are disabled', async (t) => {
  const diverged = await startPolling(t, { isDiverged: true, mismatches: 5 });
  assert.equal((await diverged.poll(await diverged.serveAdmin())).hasDigestMismatch, true);
  const disabled = await startPolling(t, { hasDigests: false });
  assert.equal((await disabled.poll(await disabled.serveAdmin())).digestGap, 'unavailable');
});

test('an AdminServer whose port shows late is still used', async (t) => {
  const { serveAdmin, poll } = await startPolling(t);
  const { digestGap, isLogWatched } = await poll();
  assert.deepEqual([digestGap, isLogWatched], ['unavailable', undefined]);
  assert.equal((await poll(await serveAdmin())).isLogWatched, true);
});

test('a server that allows both commands gets no request on its AdminServer', async (t) => {
  const { server, serveAdmin, poll } = await startPolling(t, {
    allowList: ['srvr', 'mntr', 'hash'],
  });
  assert.equal((await poll(await serveAdmin())).hasDigestMismatch, false);
  assert.ok(!server.commands.some((one) => one.startsWith('/')));
});

test('another program on the port gets one request, and holds no stop', async (t) => {
  let requests = 0;
  const answer = (text: string) =>
    serveHttp(t, (_, response) => {
      requests += 1;
      response.end(text);
    });
  const reset = await serveTcp(t, (socket) => {
    requests += 1;
    socket.destroy();
  });
  for (const port of [
    await answer('jvm_threads 7\n'),
    await answer('{"digest_mismatches_count":0}'),
    reset,
  ]) {
    const { digestGap, isLogWatched } = await (await startPolling(t)).poll(port);
    assert.deepEqual([digestGap, isLogWatched], ['unavailable', undefined]);
  }
  assert.equal(requests, 3);
});

test("port 8080 is asked only if it belongs to ZooKeeper's user", () => {
  const listen = (port: number, uid?: number) => ({
    address: '*',
    port,
    owner: uid === undefined ? { kind: 'unknown' as const } : { kind: 'uid' as const, uid },
  });
  const find = (listeners: ReturnType<typeof listen>[], profile = zookeeper) =>
    findAdminServer(profile, { listeners, localAddresses: [] })?.port;
  assert.equal(find([listen(2181, 1000), listen(8080, 1000)]), 8080);
  assert.equal(find([listen(2181, 1000), listen(8080, 1001)]), undefined);
  assert.equal(find([listen(2181), listen(8080)]), undefined);
  assert.equal(find([listen(8080, 1000)]), undefined);
  assert.equal(find([listen(2379, 1000), listen(8080, 1000)], etcd), undefined);
});

test('a slow AdminServer is asked again, but a port that stays silent is given up', async (t) => {
  const responses: string[] = [];
  const port = await serveHttp(t, (_, response) => {
    for (const text of responses) response.end(text);
  });
  const ask = async (query: ReturnType<typeof createAdminClient>, timeoutMs: number) => {
    const endpoint = { host: HOST, port };
    return (await query({ ...endpoint, adminServer: endpoint, timeoutMs, maxBytes: 4_096 }, 'mntr'))
      .kind;
  };
  const [slow, silent] = [createAdminClient(), createAdminClient()];
  for (let count = 0; count < 9; count += 1)
    assert.deepEqual(await Promise.all([ask(slow, 5), ask(silent, 5)]), ['lost', 'lost']);
  assert.equal(await ask(silent, 5), 'absent');
  responses.push('{"command":"monitor"}');
  assert.deepEqual([await ask(slow, 30_000), await ask(silent, 30_000)], ['json', 'absent']);
});
