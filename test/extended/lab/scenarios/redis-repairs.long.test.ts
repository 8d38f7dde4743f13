// Runs the repairs that discard a Redis server's data or force a failover, as the remedies describe them.
import assert from 'node:assert/strict';
import { appendFile, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { listCauseSteps } from '../../../../src/cli/diagnose/problems/cause-remedies.ts';
import { PROFILES } from '../../../../src/systems/index.ts';
import { listBlockingScriptSteps } from '../../../../src/systems/shared/redis/blocking-scripts.ts';
import { run } from '../../../support/programs.ts';
import { createEnsemble, type Ensemble } from '../harness/ensemble.ts';
import { getMember, type Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { runInPod, type System, startInPod, waitUntil } from '../harness/system.ts';
import { defineRedisCluster, redisSentinel, waitForSentinels } from '../systems/redis/redis.ts';
import { compareCopies, listPrintedSteps, runComparison } from './shared/comparisons.ts';
import { waitForLoggedRemedy } from './shared/logged-remedy.ts';

const skip = await checkRequirements(NEEDS.redis);

/** The hash tag puts all keys into one slot of the first shard. */
const KEYS = Array.from({ length: 100 }, (_, index) => `{b}${index}`);
/** A master logs these commands in another form, which must be the same in its replica's file. */
const REWRITTEN_COMMANDS = [
  'SET {b}0 written EX 3600',
  'EXPIRE {b}1 3600',
  'MULTI',
  'set {b}2 1',
  'INCRBYFLOAT {b}2 0.5',
  'EXEC',
  `EVAL "redis.call('SET', KEYS[1], 1) redis.call('INCR', KEYS[1])" 1 {b}3`,
];
const APPEND_ONLY = ['appendonly yes', 'appendfsync always'];
const LOG_FILE = 'appendonlydir/appendonly.aof.1.incr.aof';
const DAMAGED_LOG = 'corrupt-append-only-file';
const DAMAGED_BASE = 'corrupt-append-only-base';
const SHARD_COUNT = 3;
let ensembleCount = 0;

/** Returns a function that sends commands to one port of a pod, and resolves to the lines of all replies. */
function createCli(port: number) {
  const script = `printf '%s\\n' "$@" | redis-cli -p ${port}`;
  return async (member: Member, ...commands: readonly string[]): Promise<string> =>
    (await runInPod(member, ['sh', '-c', script, 'sh', ...commands], 30))?.trim() ?? '';
}

const send = createCli(6379);
const sendToSentinel = createCli(26_379);

/** Starts the servers without sidecars. Member 0 is the master of the keys. */
async function startServers(
  t: TestContext,
  profile: 'redis-cluster' | 'redis-sentinel',
  settings: readonly string[],
): Promise<Ensemble> {
  const isCluster = profile === 'redis-cluster';
  const base = isCluster ? defineRedisCluster(1) : redisSentinel;
  const lines = [...settings, 'repl-diskless-sync-delay 0', 'cluster-node-timeout 5000'];
  const system: System = {
    ...base,
    label: `repair-${ensembleCount++}`,
    async prepare(place) {
      await base.prepare(place);
      await appendFile(join(place.directory, 'redis.conf'), `${lines.join('\n')}\n`);
    },
  };
  const ensemble = await createEnsemble(system);
  const { members } = ensemble;
  t.after(async () => {
    await Promise.all(members.map(({ server }) => server.stop('SIGKILL')));
    await ensemble.stop();
  });
  await Promise.all(members.map(({ server }) => server.start()));
  await system.form?.(members);
  if (isCluster) for (const member of members) await waitForSlots(member);
  return ensemble;
}

/** redis-cli chooses the master of each replica. */
async function findReplica({ members }: Ensemble): Promise<Member> {
  for (const member of members) {
    const info = await send(member, 'INFO replication');
    if (info.includes(`master_host:${members[0]?.pod.address}\r`)) return member;
  }
  return assert.fail('member 0 has no replica');
}

async function monitor(member: Member, address: string): Promise<void> {
  const commands = ['SENTINEL REMOVE lab', `SENTINEL MONITOR lab ${address} 6379 2`];
  assert.equal(await sendToSentinel(member, ...commands), 'OK\nOK');
}

/** Waits until the node serves, and knows the replicas, so that it would vote for one. */
function waitForSlots(member: Member): Promise<void> {
  return waitUntil(
    'the node knows all slots and replicas',
    async () =>
      (await send(member, 'CLUSTER INFO')).includes('cluster_state:ok') &&
      (await send(member, 'CLUSTER NODES')).match(/slave/g)?.length === SHARD_COUNT,
  );
}

async function writeKeys(master: Member, keys: readonly string[], replicas: number): Promise<void> {
  const commands = keys.map((key) => `SET ${key} written`);
  assert.match(await send(master, ...commands), /^(?:OK\n?)+$/);
  await waitUntil('the replicas have the keys', async () => {
    const replies = await send(master, ...commands.slice(-1), `WAIT ${replicas} 100`);
    return Number(replies.split('\n')[1]) >= replicas;
  });
}

/** Stops the server, overwrites the first byte of `record` in one of its files, and returns the remedy for its next start. */
async function damage(
  { system }: Ensemble,
  member: Member,
  { file, record, code }: Readonly<Record<'file' | 'record' | 'code', string>>,
): Promise<string> {
  await member.server.stop('SIGKILL');
  const path = join(member.directory, file);
  const content = await readFile(path);
  const offset = content.indexOf(record);
  assert.ok(offset >= 0, `${file} lacks the record`);
  content.write('X', offset);
  await writeFile(path, content);
  await member.server.start();
  return waitForLoggedRemedy(member, { profile: system.profile, logName: 'redis.conf.log', code });
}

function damageRecord(ensemble: Ensemble, key: string): Promise<string> {
  return damage(ensemble, getMember(ensemble, 0), {
    file: LOG_FILE,
    record: `*3\r\n$3\r\nSET\r\n$${key.length}\r\n${key}\r\n`,
    code: DAMAGED_LOG,
  });
}

async function fixAppendOnlyFiles(directory: string): Promise<void> {
  const manifest = join(directory, 'appendonlydir/appendonly.aof.manifest');
  await run('sh', ['-c', 'echo y | redis-check-aof --fix "$0"', manifest]);
}

/** Runs the comparison that the remedy of `code` prints. */
function compareFiles(
  { system }: Ensemble,
  code: string,
  ...members: [Member, Member]
): Promise<string> {
  const [damaged = '', intact = ''] = members.map(({ directory }) =>
    join(directory, 'appendonlydir'),
  );
  return compareCopies(listPrintedSteps(system.profile, code), { damaged: [damaged], intact });
}

/** Writes all keys, of which the replicas get only the first ten. */
async function leaveBehind(master: Member, replicas: readonly Member[]): Promise<void> {
  await writeKeys(master, KEYS.slice(0, 10), replicas.length);
  for (const replica of replicas)
    await send(replica, 'CONFIG SET masteruser nobody masterauth wrong', 'CLIENT KILL TYPE master');
  await writeKeys(master, KEYS.slice(10), 0);
}

async function damageBaseFile(ensemble: Ensemble): Promise<string> {
  const master = getMember(ensemble, 0);
  const files = await readdir(join(master.directory, 'appendonlydir'));
  const file = `appendonlydir/${files.find((name) => name.endsWith('.base.rdb'))}`;
  return damage(ensemble, master, { file, record: 'redis-bits', code: DAMAGED_BASE });
}

/** Waits until CLUSTER NODES or SENTINEL MASTER shows that another member has replaced member 0. */
function waitForNewMaster(ensemble: Ensemble): Promise<void> {
  const old = getMember(ensemble, 0).pod.address;
  const witness = getMember(ensemble, 2);
  return waitUntil('another member is the master', async () => {
    const named =
      ensemble.system.profile === 'redis-cluster'
        ? / (\S+):6379@.* 0-5460/.exec(await send(witness, 'CLUSTER NODES'))
        : /^ip\n(.+)/m.exec(await sendToSentinel(witness, 'SENTINEL MASTER lab'));
    return named !== null && named[1] !== old;
  });
}

async function resync(ensemble: Ensemble, name: string): Promise<void> {
  const member = getMember(ensemble, 0);
  await waitForNewMaster(ensemble);
  await rename(join(member.directory, name), join(member.directory, `${name}.backup`));
  await member.server.stop('SIGKILL');
  await member.server.start();
  await waitForCopy(member, KEYS.length);
}

async function waitForCopy(replica: Member, keyCount: number): Promise<void> {
  await waitUntil('the member has copied the data', async () =>
    (await send(replica, 'INFO replication')).includes('master_link_status:up'),
  );
  assert.equal(Number(await send(replica, 'DBSIZE')), keyCount);
}

for (const mode of ['FORCE', 'TAKEOVER']) {
  test(`CLUSTER FAILOVER ${mode} replaces a damaged master if its replica is current`, {
    skip,
  }, async (t) => {
    const ensemble = await startServers(t, 'redis-cluster', [
      ...APPEND_ONLY,
      'cluster-replica-no-failover yes',
    ]);
    const [master, replica] = [getMember(ensemble, 0), await findReplica(ensemble)];
    await writeKeys(master, KEYS, 1);
    await send(master, ...REWRITTEN_COMMANDS);
    await writeKeys(master, KEYS.slice(-1), 1);
    if (mode === 'TAKEOVER') await getMember(ensemble, 1).server.stop('SIGKILL');
    const remedy = await damageRecord(ensemble, '{b}50');
    assert.equal(await compareFiles(ensemble, DAMAGED_LOG, master, replica), 'continue');
    assert.match(
      remedy,
      new RegExp(
        `FAILOVER ${mode} on the replica that has every write.*Move the append-only files`,
      ),
    );
    assert.equal(await send(replica, `CLUSTER FAILOVER ${mode}`), 'OK');
    await resync(ensemble, 'appendonlydir');
  });
}

test('a replica that is behind is not promoted, and only the damaged write is lost', {
  skip,
}, async (t) => {
  const ensemble = await startServers(t, 'redis-cluster', [
    ...APPEND_ONLY,
    'cluster-replica-no-failover yes',
  ]);
  const [master, replica] = [getMember(ensemble, 0), await findReplica(ensemble)];
  await leaveBehind(master, [replica]);
  const remedy = await damageRecord(ensemble, '{b}99');
  assert.equal(await compareFiles(ensemble, DAMAGED_LOG, master, replica), 'stop');
  assert.match(
    remedy,
    /Promote and empty no member, keep the copies, and follow Redis' own procedure/,
  );
  await fixAppendOnlyFiles(master.directory);
  await master.server.stop('SIGKILL');
  await master.server.start();
  await waitForSlots(master);
  assert.match(await send(master, 'ROLE'), /^master/);
  assert.equal(await send(master, 'DBSIZE'), '99');
});

test('a damaged append-only file is replaced after the failover of Sentinel', {
  skip,
}, async (t) => {
  const ensemble = await startServers(t, 'redis-sentinel', APPEND_ONLY);
  await writeKeys(getMember(ensemble, 0), KEYS, 2);
  const remedy = await damageRecord(ensemble, '{b}50');
  const [master, replica] = [getMember(ensemble, 0), getMember(ensemble, 1)];
  assert.equal(await compareFiles(ensemble, DAMAGED_LOG, master, replica), 'continue');
  assert.match(remedy, /shows another running master.*Move the append-only files/);
  await resync(ensemble, 'appendonlydir');
});

test('a damaged master gets the files of its best replica if the Sentinels cannot fail over', {
  skip,
}, async (t) => {
  const ensemble = await startServers(t, 'redis-sentinel', APPEND_ONLY);
  const [master = assert.fail(), behind = assert.fail(), current = assert.fail()] =
    ensemble.members;
  const getFolder = ({ directory }: Member) => join(directory, 'appendonlydir');
  await writeKeys(master, KEYS.slice(0, 30), 2);
  await send(behind, 'CONFIG SET masteruser nobody masterauth wrong', 'CLIENT KILL TYPE master');
  await writeKeys(master, KEYS.slice(30), 1);
  for (const member of ensemble.members) await sendToSentinel(member, 'SENTINEL REMOVE lab');
  const remedy = await damageRecord(ensemble, '{b}5');
  for (const member of ensemble.members)
    await sendToSentinel(member, `SENTINEL MONITOR lab ${master.pod.address} 6379 2`);
  assert.match(await sendToSentinel(current, 'SENTINEL FAILOVER lab'), /NOGOODSLAVE/);
  const { output, complete = assert.fail(output) } = await runComparison(
    listPrintedSteps('redis-sentinel', DAMAGED_LOG),
    {
      damaged: [getFolder(master)],
      intact: [behind, current].map(getFolder),
    },
  );
  assert.match(output, /^intact\/db-1 has the last 20 commands of damaged\/db-0 0 times/m);
  assert.match(remedy, /cannot fail over\. Copy the folder that has every write/);
  await rename(getFolder(master), `${getFolder(master)}.backup`);
  await run('cp', ['-r', complete, getFolder(master)]);
  await run('chown', ['-R', `--reference=${getFolder(master)}.backup`, getFolder(master)]);
  await master.server.stop('SIGKILL');
  await master.server.start();
  await send(behind, 'CONFIG SET masteruser "" masterauth ""');
  for (const replica of [behind, current]) await waitForCopy(replica, KEYS.length);
  assert.equal(await send(master, 'SET {b}0 again'), 'OK');
});

test('a damaged append-only file is kept if Sentinel has promoted a replica that is behind', {
  skip,
}, async (t) => {
  const ensemble = await startServers(t, 'redis-sentinel', APPEND_ONLY);
  const [master = assert.fail(), ...replicas] = ensemble.members;
  await leaveBehind(master, replicas);
  const remedy = await damageRecord(ensemble, '{b}5');
  await waitForNewMaster(ensemble);
  for (const replica of replicas)
    assert.equal(await compareFiles(ensemble, DAMAGED_LOG, master, replica), 'stop');
  assert.match(remedy, /stop here.*Promote and empty no member.*Move the append-only files/);
});

for (const profile of ['redis-cluster', 'redis-sentinel'] as const) {
  const listReplicas = async (ensemble: Ensemble) =>
    profile === 'redis-cluster' ? [await findReplica(ensemble)] : ensemble.members.slice(1);

  test(`${profile}: a damaged snapshot is replaced after the failover`, { skip }, async (t) => {
    const ensemble = await startServers(t, profile, ['rdbcompression no']);
    const master = getMember(ensemble, 0);
    await writeKeys(master, KEYS, profile === 'redis-cluster' ? 1 : 2);
    await waitUntil('the master has saved', async () => (await send(master, 'SAVE')) === 'OK');
    const fault = { file: 'dump.rdb', record: 'written', code: 'corrupt-snapshot' };
    assert.match(await damage(ensemble, master, fault), /another running master.*Move dump\.rdb/);
    await resync(ensemble, 'dump.rdb');
  });

  test(`${profile}: a damaged base file is replaced after the failover`, { skip }, async (t) => {
    const ensemble = await startServers(t, profile, APPEND_ONLY);
    const master = getMember(ensemble, 0);
    const replicas = await listReplicas(ensemble);
    await writeKeys(master, KEYS, replicas.length);
    assert.match(await damageBaseFile(ensemble), /stop here.*Move the append-only files/);
    for (const replica of replicas)
      assert.equal(await compareFiles(ensemble, DAMAGED_BASE, master, replica), 'continue');
    await resync(ensemble, 'appendonlydir');
  });

  test(`${profile}: the writes after a damaged base file are kept if the replica lacks them`, {
    skip,
  }, async (t) => {
    const ensemble = await startServers(t, profile, APPEND_ONLY);
    const master = getMember(ensemble, 0);
    const replicas = await listReplicas(ensemble);
    await leaveBehind(master, replicas);
    await damageBaseFile(ensemble);
    for (const replica of replicas)
      assert.equal(await compareFiles(ensemble, DAMAGED_BASE, master, replica), 'stop');
  });
}

test('--cluster fix closes an open slot and keeps its keys', { skip }, async (t) => {
  const ensemble = await startServers(t, 'redis-cluster', []);
  const [source, target] = [getMember(ensemble, 0), getMember(ensemble, 1)];
  await writeKeys(source, KEYS, 1);
  const slot = await send(source, 'CLUSTER KEYSLOT b');
  await send(target, `CLUSTER SETSLOT ${slot} IMPORTING ${await send(source, 'CLUSTER MYID')}`);
  await send(source, `CLUSTER SETSLOT ${slot} MIGRATING ${await send(target, 'CLUSTER MYID')}`);
  assert.equal(await send(source, `MIGRATE ${target.pod.address} 6379 ${KEYS[0]} 0 5000`), 'OK');
  assert.match(listCauseSteps('slot-migration-open')[0]?.text ?? '', /--cluster fix/);
  const fix = ['redis-cli', '--cluster', 'fix', `${source.pod.address}:6379`];
  assert.notEqual(await runInPod(source, fix, 60), null);
  const count = await runInPod(source, ['redis-cli', '-c', 'EXISTS', ...KEYS], 30);
  assert.equal(Number(count), KEYS.length);
  assert.doesNotMatch(await send(source, 'CLUSTER NODES'), /->-/);
});

test('REPLICAOF, SENTINEL REMOVE and SENTINEL MONITOR join separate masters', {
  skip,
}, async (t) => {
  const ensemble = await startServers(t, 'redis-sentinel', []);
  const [kept = assert.fail(), ...others] = ensemble.members;
  for (const member of ensemble.members) await sendToSentinel(member, 'SENTINEL REMOVE lab');
  for (const other of others) await send(other, 'REPLICAOF NO ONE');
  for (const member of ensemble.members)
    await sendToSentinel(member, `SENTINEL MONITOR lab ${member.pod.address} 6379 2`);
  await writeKeys(kept, KEYS, 0);
  assert.match(
    PROFILES.get('redis-sentinel')?.advice.rejoinPrimary ?? '',
    /SENTINEL REMOVE and then SENTINEL MONITOR/,
  );
  for (const other of others) await send(other, `REPLICAOF ${kept.pod.address} 6379`);
  for (const other of others) await monitor(other, kept.pod.address);
  await waitForSentinels(ensemble.members);
  for (const other of others) await waitForCopy(other, KEYS.length);
});

/** Starts an endless script on the master, and returns a function that runs the printed command of a step. */
async function blockMaster(t: TestContext, master: Member, script: string) {
  const command = ['redis-cli', 'EVAL', `${script} while true do end`, '1', '{b}script'] as const;
  const client = startInPod(master, 'script.log', command);
  t.after(() => client.stop('SIGKILL'));
  await waitUntil('the script blocks', async () => (await send(master, 'PING')).startsWith('BUSY'));
  return (action: string) => {
    const step = listBlockingScriptSteps('db-0', 'env').find((one) => one.action === action);
    return runInPod(master, ['sh', '-c', `${step?.commands?.[0] ?? assert.fail()} 2>&1`], 30);
  };
}

test('a script that has not written is killed without a restart', { skip }, async (t) => {
  const master = getMember(await startServers(t, 'redis-cluster', []), 0);
  await writeKeys(master, KEYS, 1);
  const runStep = await blockMaster(t, master, '');
  assert.match((await runStep('configure')) ?? '', /^OK/);
  await waitUntil('the master serves', async () => (await send(master, 'PING')) === 'PONG');
  assert.equal(Number(await send(master, 'DBSIZE')), KEYS.length);
});

for (const situation of ['current', 'behind']) {
  test(`a script that has written ends with the restart of its master, whose replica is ${situation}`, {
    skip,
  }, async (t) => {
    const ensemble = await startServers(t, 'redis-cluster', ['appendonly yes']);
    const [master, replica] = [getMember(ensemble, 0), await findReplica(ensemble)];
    if (situation === 'behind') await leaveBehind(master, [replica]);
    else await writeKeys(master, KEYS, 1);
    const runStep = await blockMaster(t, master, "redis.call('SET', KEYS[1], 'partial')");
    assert.match((await runStep('configure')) ?? '', /UNKILLABLE/);
    await runStep('discard-data');
    await waitUntil('the server has exited', async () => master.server.pid === null);
    // The kubelet restarts a container at once after its first exit.
    await master.server.start();
    await waitUntil(
      'the master accepts writes',
      async () => (await send(master, 'SET {b}0 again')) === 'OK',
    );
    assert.deepEqual(new Set((await send(master, 'KEYS *')).split('\n')), new Set(KEYS));
  });
}
