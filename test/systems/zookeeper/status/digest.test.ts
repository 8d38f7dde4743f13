import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { queryServerOnce } from '../../../../src/agent/evidence/server/query.ts';
import { recordDataReading } from '../../../../src/common/model/data-readings.ts';
import { readDataReading } from '../../../../src/common/model/server-status.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { createZooKeeperAdapter } from '../../../../src/systems/zookeeper/status/adapter.ts';
import {
  parseDigestSetting,
  parseMismatchCount,
} from '../../../../src/systems/zookeeper/status/digest-commands.ts';
import { convertSrvrToStatus } from '../../../../src/systems/zookeeper/status/srvr.ts';
import { SERVING } from '../../../agent/quorum/asked-evidence.ts';
import { startFakeZooKeeper, type ZooKeeperSettings } from './fake-zookeeper.ts';

const OLD_MNTR = 'zk_version\t3.5.10-78ef\nzk_avg_latency\t0\nzk_server_state\tfollower\n';

async function startChecks(t: TestContext, settings: ZooKeeperSettings = {}, isOneShot = false) {
  const { server, commit, port } = await startFakeZooKeeper(t, settings);
  let nowMs = 0;
  const adapter = createZooKeeperAdapter({ clock: () => nowMs, isOneShot, waitMs: 30_000 });
  const target = { host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: 4_096 };
  /** Queries the status after the given time, and returns the result of the digest check. */
  async function check(afterMs = 15_000) {
    nowMs += afterMs;
    const { hasDigestMismatch, digestGap } = (await adapter.query(target)).status;
    assert.notEqual(hasDigestMismatch === undefined, digestGap === undefined);
    return digestGap ?? (hasDigestMismatch ? 'mismatch' : 'match');
  }
  const countCommands = (name: string) => server.commands.filter((sent) => sent === name).length;
  return { server, commit, check, countCommands };
}

const FIRST_RESULTS: readonly (readonly [string, ZooKeeperSettings, string])[] = [
  ['equal data', {}, 'match'],
  ['diverged data', { isDiverged: true }, 'mismatch'],
  ['a mismatch that has ended', { mismatches: 65, allowList: ['srvr', 'mntr'] }, 'match'],
  [
    'the Prometheus metrics provider',
    { isDiverged: true, mismatches: 1_144, formatCount: (count) => `${count}.0` },
    'mismatch',
  ],
  [
    'a count of over ten million',
    { isDiverged: true, mismatches: 1e7, formatCount: (count) => `${count / 1e7}E7` },
    'mismatch',
  ],
  ['disabled digests', { isDiverged: true, hasDigests: false }, 'unavailable'],
  ['no entry in hash', { isDiverged: true, hasDigests: false, hasHashEntry: false }, 'unproven'],
  ['a denied hash', { allowList: ['srvr', 'mntr'] }, 'unproven'],
  ['a denied mntr', { allowList: ['srvr'] }, 'unavailable'],
  ['a release without digests', { mntr: OLD_MNTR }, 'unavailable'],
  [
    'too many top-level nodes',
    { mntr: 'zk_cnt_a_write_per_namespace\t1\n'.repeat(150_000) },
    'oversized',
  ],
  ['a count that is no number', { formatCount: () => 'NaN' }, 'pending'],
  ['required SASL', { requiresSasl: true }, 'match'],
  [
    'required SASL and local sessions',
    { requiresSasl: true, hasLocalSessions: true },
    'unavailable',
  ],
  ['refused sessions', { refusesSessions: true }, 'pending'],
];

for (const [title, settings, expected] of FIRST_RESULTS) {
  test(`the first query of an idle server with ${title} gives ${expected}`, async (t) => {
    assert.equal(await (await startChecks(t, settings)).check(), expected);
  });

  test(`a single query of a server with ${title} gives ${expected} with one session`, async (t) => {
    const { server, check } = await startChecks(t, settings, true);
    const { zxid } = server;
    assert.equal(await check(), expected);
    assert.ok(server.sessions <= 1 && server.zxid - zxid <= 2);
  });
}

test('the sidecar tests the data of an idle server with local sessions', async (t) => {
  for (const isDiverged of [false, true]) {
    const { check } = await startChecks(t, { hasLocalSessions: true, isDiverged });
    assert.equal(await check(), isDiverged ? 'mismatch' : 'match');
  }
});

test('the sidecar confirms a mismatch on a server that requires SASL', async (t) => {
  const { check } = await startChecks(t, { requiresSasl: true, isDiverged: true });
  assert.equal(await check(), 'mismatch');
});

test('a single query confirms counted mismatches with local sessions or required SASL', async (t) => {
  for (const settings of [{ hasLocalSessions: true }, { requiresSasl: true }]) {
    const { check } = await startChecks(t, { ...settings, isDiverged: true, mismatches: 9 }, true);
    assert.equal(await check(), 'mismatch');
  }
});

test('a single query that cannot commit waits for the writes of clients', async (t) => {
  const settings = { requiresSasl: true, hasLocalSessions: true, isDiverged: true, mismatches: 9 };
  const { commit, port } = await startFakeZooKeeper(t, settings);
  const target = { host: '127.0.0.1', port, timeoutMs: 30_000 };
  const timers = { clock: () => 0, delay: async () => commit() };
  const { status } = await queryServerOnce(zookeeper, target, { timers });
  assert.equal(status.hasDigestMismatch, true);
});

test('a follower that has seen no transaction of the new leader gets a result', async (t) => {
  const { check } = await startChecks(t, { zxid: 0x1_ffff_ffff }, true);
  assert.equal(await check(), 'match');
});

test('if the sidecar cannot commit, the writes of clients decide', async (t) => {
  const settings = { requiresSasl: true, hasLocalSessions: true };
  const { server, commit, check } = await startChecks(t, settings);
  await check();
  const { sessions } = server;
  const results = [];
  for (const isDiverged of [false, true, true]) {
    server.isDiverged = isDiverged;
    commit();
    results.push(await check());
  }
  assert.deepEqual([results, server.sessions], [['match', 'pending', 'mismatch'], sessions]);
});

test('transactions that each raise the count once are no mismatch', async (t) => {
  const { server, commit, check } = await startChecks(t);
  for (let round = 0; round < 4; round += 1) {
    assert.equal(await check(), 'match');
    commit();
    server.mismatches += 1;
  }
});

test('a mismatch lasts until a transaction with a digest is clean', async (t) => {
  const { server, commit, check } = await startChecks(t, { isDiverged: true });
  assert.equal(await check(), 'mismatch');
  const { sessions } = server;
  assert.deepEqual([await check(), server.sessions], ['mismatch', sessions]);
  for (const refusesSessions of [true, false]) {
    // A failed write advances the zxid, but has no digest.
    Object.assign(server, { zxid: server.zxid + 1, refusesSessions });
    assert.equal(await check(), 'mismatch');
  }
  server.isDiverged = false;
  commit();
  assert.equal(await check(), 'match');
});

test('srst does not turn a mismatch into a match', async (t) => {
  for (const received of [1, 1_000]) {
    const { server, check } = await startChecks(t, { isDiverged: true });
    await check();
    Object.assign(server, { mismatches: 0, received });
    assert.deepEqual([await check(), await check()], ['mismatch', 'mismatch']);
  }
});

test('a lost or garbled response ends a match, but not a mismatch', async (t) => {
  for (const mntr of ['', 'zk_version\t3.9.5\nzk_digest_mismatches_count\t0', OLD_MNTR]) {
    for (const isDiverged of [false, true]) {
      const { server, commit, check } = await startChecks(t, { isDiverged });
      const before = await check();
      server.mntr = mntr;
      commit();
      assert.equal(await check(), isDiverged ? 'mismatch' : 'pending');
      server.mntr = null;
      assert.equal(await check(2_000), before);
    }
  }
});

test('the result does not outlive its leader', async (t) => {
  const { server, check } = await startChecks(t);
  assert.equal(await check(), 'match');
  Object.assign(server, { zxid: 0x2_0000_0000, isDiverged: true });
  assert.equal(await check(2_000), 'mismatch');
});

test('a settled check costs one mntr in 15 s and no session', async (t) => {
  for (const allowList of [
    ['srvr', 'mntr'],
    ['srvr', 'mntr', 'hash'],
  ]) {
    const { server, check, countCommands } = await startChecks(t, { allowList });
    await check();
    const { sessions } = server;
    server.commands.length = 0;
    for (let poll = 0; poll < 20; poll += 1) {
      server.zxid += 200;
      await check(3_000);
    }
    assert.deepEqual(
      [...['srvr', 'mntr', 'hash'].map(countCommands), server.sessions],
      [20, 4, 0, sessions],
    );
  }
});

test('an empty hash is sent again when it has gained an entry', async (t) => {
  const { server, check, countCommands } = await startChecks(t, { hasHashEntry: false });
  assert.deepEqual(
    [await check(), await check(), countCommands('hash')],
    ['unproven', 'unproven', 1],
  );
  Object.assign(server, { zxid: server.zxid + 128, hasHashEntry: true });
  assert.equal(await check(), 'match');
});

test('a server that does not allow mntr is asked once', async (t) => {
  const { check, countCommands } = await startChecks(t, { allowList: ['srvr'] });
  assert.deepEqual([await check(), await check()], ['unavailable', 'unavailable']);
  assert.deepEqual(['mntr', 'hash'].map(countCommands), [1, 0]);
});

test('a check without a result is repeated quickly only a few times', async (t) => {
  const { check, countCommands } = await startChecks(t, { mntr: '' });
  for (let poll = 0; poll < 8; poll += 1) assert.equal(await check(2_000), 'pending');
  assert.equal(countCommands('mntr'), 4);
});

test('a stall is found although the server grants local sessions', async (t) => {
  const settings = { hasLocalSessions: true, isStalled: true, allowList: ['srvr'] };
  const { port } = await startFakeZooKeeper(t, settings);
  const adapter = createZooKeeperAdapter({ clock: () => 0, isOneShot: false, waitMs: 30_000 });
  const target = { host: '127.0.0.1', port, timeoutMs: 2_000, maxBytes: 4_096 };
  assert.equal((await adapter.query(target)).status.commits?.isBlocked, true);
});

test('only a complete mntr shows that the count is unavailable', () => {
  const start = 'zk_version\t3.9.5\nzk_server_state\tleader\nzk_peer_state\tleading - broadcast\n';
  assert.equal(parseMismatchCount(start), 'unavailable');
  assert.equal(parseMismatchCount(`${start}zk_uptime\t5\n`), null);
  assert.equal(parseMismatchCount(OLD_MNTR.slice(0, -3)), null);
  assert.equal(
    parseMismatchCount('This ZooKeeper instance is not currently serving requests\n'),
    null,
  );
  assert.equal(parseMismatchCount(`${start}zk_digest_mismatches_count\t1.0E7\r\n`), 1e7);
});

test('only the complete last line of hash shows the setting', () => {
  assert.equal(parseDigestSetting('100000480: 0\n100000500: 0\n'), 'disabled');
  assert.equal(parseDigestSetting('100000500: -72\n'), 'enabled');
  assert.equal(parseDigestSetting('100000480: 0\n100000500: 7'), null);
  assert.equal(
    parseDigestSetting('This ZooKeeper instance is not currently serving requests'),
    null,
  );
});

test('ZooKeeper 3.4 is compared only with itself, and ClickHouse Keeper not at all', () => {
  const read = (version: string) => readDataReading(convertSrvrToStatus({ ...SERVING, version }));
  assert.notEqual(read('3.4.14')?.position, read('3.5.10')?.position);
  assert.deepEqual(read('3.4.14'), read('3.4.6'));
  assert.deepEqual(read('3.5.10'), read('3.9.5'));
  assert.equal(read('25.8.1.1'), null);
});

test('a reading expires under constant writes', () => {
  const at = (position: string) => ({ position, entries: 5 });
  const history = recordDataReading(undefined, at('1'), at('1'), 0);
  assert.equal(recordDataReading(history, at('2'), at('3'), 299_000)?.shared.position, '1');
  assert.equal(recordDataReading(history, at('3'), at('4'), 300_000), undefined);
});
