/** Tests the states of a server that its connections do not show, but its status does. */
import assert from 'node:assert/strict';
import { appendFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { writeCredentials } from '../harness/credentials.ts';
import { type Ensemble, startEnsemble, waitUntilHealthy } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { type Place, waitUntil } from '../harness/system.ts';
import { hasFinding } from '../harness/watch.ts';
import { buildSecuredEtcd } from '../systems/etcd/etcd.ts';
import { buildNats, fillVolume } from '../systems/nats/nats.ts';
import { defineCluster, runCli } from '../systems/redis/redis.ts';
import { fetchValkey } from '../systems/valkey/valkey.ts';
import { fetchVault } from '../systems/vault/vault.ts';
import { readStopDecision, waitForStopDecision } from './shared/stop-decisions.ts';
import { expectToStayReady } from './shared/system-scenarios.ts';

const TIMEOUT_MS = 30_000;

const skip = {
  valkey: await checkRequirements(NEEDS.valkey),
  vault: await checkRequirements(NEEDS.conda),
  nats: await checkRequirements(NEEDS.nats),
  etcd: await checkRequirements(NEEDS.newestEtcd),
};

test('a Valkey replica that is loading does not count as a copy', {
  skip: skip.valkey,
}, async (t) => {
  const system = defineCluster(await fetchValkey(), 'valkey-loading', 1);
  const ensemble = await startEnsemble(system, ['--ask=server,peers']);
  t.after(() => ensemble.stop());
  const replica = getMember(ensemble, 3);
  const masterAddress = /^master_host:(\S+)/m.exec(await readInfo(replica))?.[1];
  const master = ensemble.members.find(({ pod }) => pod.address === masterAddress);
  assert.ok(master);
  await addKeys(master, 20_000);
  // The stop of a master without persistence is held even if it has a replica.
  await runCli(master, ['CONFIG', 'SET', 'save', '3600 1']);
  await waitForStopDecision(master, /^allowed/);

  await replica.server.stop('SIGKILL');
  await rm(join(replica.directory, 'dump.rdb'), { force: true });
  // The replica needs 10 ms for each key, and answers requests after every kilobyte.
  await appendFile(
    join(replica.directory, 'redis.conf'),
    'key-load-delay 10000\nloading-process-events-interval-bytes 1024\n',
  );
  await replica.server.start();
  await waitUntil('the replica loads the data', async () =>
    /^loading:1/m.test(await readInfo(replica)),
  );
  await waitUntil('the master lists the replica as online', async () =>
    (await readInfo(master)).includes('state=online'),
  );
  await waitForNotServing(ensemble, replica, /loading/);
  await waitForStopDecision(master, /^held: .*last working copy/);
  const becameReady = ensemble.watch.when(replica.pod.index, 5_000, ({ readyz }) => readyz === 200);
  assert.equal(await becameReady, null, 'the replica must stay unready');
  assert.match(await readStopDecision(master), /^held: .*last working copy/);
  assert.match(await readInfo(replica), /^loading:1/m);

  await runCli(replica, ['CONFIG', 'SET', 'key-load-delay', '0']);
  await waitUntilHealthy(ensemble);
  await waitForStopDecision(master, /^allowed/);
});

test('a Valkey node stays ready if its peers announce other addresses to clients', {
  skip: skip.valkey,
}, async (t) => {
  const system = defineCluster(await fetchValkey(), 'valkey-announced', 0);
  const ensemble = await startEnsemble(system, ['--ask=server,peers']);
  t.after(() => ensemble.stop());
  for (const peer of ensemble.members.slice(1)) {
    const unusedAddress = peer.pod.address.replace(/\d+$/, '200');
    await runCli(peer, ['CONFIG', 'SET', 'cluster-announce-client-ipv4', unusedAddress]);
    await waitUntil('the first node lists the announced address', async () =>
      ((await runCli(getMember(ensemble, 0), ['CLUSTER', 'NODES'])) ?? '').includes(unusedAddress),
    );
  }
  const stayedReady = expectToStayReady(ensemble, ensemble.members, 15_000);
  await stayedReady();
});

test('the active Vault server with Consul storage is ready without its standbys', {
  skip: skip.vault,
}, async (t) => {
  const vault = await fetchVault({ storage: 'consul' });
  const ensemble = await startEnsemble(vault, ['--ask=server']);
  t.after(() => ensemble.stop());
  const { members, watch } = ensemble;
  const active = getMember(
    ensemble,
    watch.states.findIndex(({ report }) => report?.asked?.server?.role === 'leader'),
  );
  const standbys = members.filter((member) => member !== active);

  const stayedReady = expectToStayReady(ensemble, [active], 20_000);
  await Promise.all(
    standbys.flatMap(({ server, agent }) => [server.stop('SIGKILL'), agent.stop()]),
  );
  await stayedReady();

  assert.notEqual(await vault.call(active, 'kv/lab', { value: 'written' }), null);
  const { report } = watch.states[active.pod.index] ?? assert.fail();
  assert.deepEqual(
    report?.findings.map(({ code }) => code),
    ['quorum-not-used'],
  );
  assert.equal(report?.verdict, 'healthy');
});

test('a NATS server whose JetStream has shut down does not count as a voter', {
  skip: skip.nats,
}, async (t) => {
  const ensemble = await startEnsemble(await buildNats({ hasSmallVolume: true }), [
    '--ask=server,peers',
  ]);
  t.after(() => ensemble.stop());
  const [full, other] = [getMember(ensemble, 0), getMember(ensemble, 1)];
  await waitForStopDecision(other, /^allowed/);

  await fillVolume(full);
  await waitForNotServing(ensemble, full, /JetStream has shut down/);
  await ensemble.watch.until('the others are ready and count two votes', TIMEOUT_MS, (states) =>
    states
      .slice(1)
      .every(
        ({ readyz, report }) =>
          readyz === 200 && report?.quorum.votes === 2 && report.quorum.margin === 0,
      ),
  );
  assert.match(await readStopDecision(other), /^held/);
});

test('a probe without a login reports the request that etcd denies', {
  skip: skip.etcd,
}, async (t) => {
  const credentials = await writeCredentials(t, 'etcd', null);
  const etcd = await buildSecuredEtcd(credentials);
  // The cluster is healthy until `form` enables authentication.
  const ensemble = await startEnsemble({ ...etcd, form: async () => {} }, [
    '--ask=server',
    `--server-client-config=${credentials.clientConfig}`,
  ]);
  t.after(() => ensemble.stop());

  await etcd.form?.(ensemble.members);
  await ensemble.watch.until('every probe reports the denied request', TIMEOUT_MS, (states) =>
    states.every((state) => hasFinding(state, ['server-login-rejected'])),
  );
  for (const { readyz, report } of ensemble.watch.states) {
    assert.equal(readyz, 200);
    assert.equal(report?.verdict, 'degraded');
    const finding = report.findings.find(({ code }) => code === 'server-login-rejected');
    assert.match(
      finding?.summary ?? '',
      /denies the request for \/v3\/(?:maintenance\/status|cluster\/member\/list)/,
    );
  }
});

async function readInfo(place: Place): Promise<string> {
  return (await runCli(place, ['INFO', 'replication', 'persistence'])) ?? '';
}

/** Writes keys to one hash slot of a master. The three tags belong to the three masters. */
async function addKeys(master: Place, count: number): Promise<void> {
  const script = `for i = 1, ${count} do redis.call('SET', KEYS[1] .. i, i) end`;
  for (const tag of ['{a}', '{b}', '{c}']) await runCli(master, ['EVAL', script, '1', tag]);
  assert.equal(Number(await runCli(master, ['DBSIZE'])), count);
}

function waitForNotServing({ watch }: Ensemble, { pod }: Place, reason: RegExp): Promise<void> {
  return watch.until(`${pod.name} is unready because of ${reason}`, TIMEOUT_MS, (states) => {
    const state = states[pod.index];
    return state?.readyz === 503 && reason.test(state.report?.asked?.server?.reason ?? '');
  });
}
