/** Tests the verdicts and stop decisions for states of Redis that its connections do not show. */
import assert from 'node:assert/strict';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { eventually } from '../../../support/eventually.ts';
import { AGENT_PORT, stageAgent } from '../harness/agent.ts';
import { getMember, type Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { runInPod, startInPod } from '../harness/system.ts';
import {
  type RedisEnsemble,
  startCluster,
  startSentinels,
  waitForReply,
} from '../systems/redis/with-password.ts';
import { runCommand } from './shared/redis-commands.ts';

const skip = await checkRequirements(NEEDS.sentinel);

const STOP = '/stop-allowed?format=json';
const SAFE = /"safe": ?true/;
const NOT_SAFE = /"safe": ?false/;

/** Waits for a response that matches all patterns. The status code follows the body. */
async function waitForResponse(member: Member, path: string, ...patterns: RegExp[]): Promise<void> {
  const url = `http://${member.pod.address}:${AGENT_PORT}${path}`;
  await eventually({
    what: `${path} of ${member.pod.name} matches`,
    withinMs: 30_000,
    async check() {
      const response = await runInPod(
        member,
        ['curl', '--silent', '--write-out', ' %{http_code}', url],
        15,
      );
      for (const pattern of patterns) assert.match(response ?? '', pattern);
      return true;
    },
  });
}

async function startSidecars({ members }: RedisEnsemble): Promise<void> {
  for (const { agent } of members) await agent.start();
  for (const member of members) await waitForResponse(member, '/readyz', /200$/);
}

function diagnose(t: TestContext, ensemble: RedisEnsemble): Promise<string> {
  return runCommand(t, ensemble, 'diagnose', ensemble.loginArgument);
}

test('the stop of a Sentinel pod needs evidence about its data', { skip }, async (t) => {
  const ensemble = await startSentinels(t, { settings: ['', '', 'replica-priority 0'] });
  const [master, candidate, other] = ensemble.members;
  await startSidecars(ensemble);
  await waitForResponse(other, STOP, SAFE);
  await waitForResponse(candidate, STOP, NOT_SAFE, /no other replica may take over/);
  await waitForResponse(master, STOP, /runs the primary/, /503$/);
  assert.match(
    await runCommand(
      t,
      ensemble,
      'rollout',
      '--yes',
      '--timeout=15s',
      '--accept-risk=data-copy-missing',
    ),
    /--server-client-config.*primary-not-moved.*exit 1$/s,
  );
  await master.server.stop();
  await waitForResponse(master, `${STOP}&wait=5s`, NOT_SAFE, /503$/);
});

test('a second master hides no risk in the stop of a replica', { skip }, async (t) => {
  const ensemble = await startSentinels(t, {
    settings: ['', '', 'replica-priority 0'],
    downAfterMs: 3000,
  });
  const [master, candidate, other] = ensemble.members;
  startInPod(master, 'cache.log', ['redis-server', '--port', '6380', '--protected-mode', 'no']);
  for (const { sentinel } of ensemble.members)
    await waitForReply(sentinel, `SENTINEL MONITOR cache ${master.pod.address} 6380 2`, /OK/);
  await startSidecars(ensemble);
  await waitForResponse(other, STOP, SAFE);
  await waitForResponse(candidate, STOP, NOT_SAFE, /no other replica may take over/);

  for (const { redis } of ensemble.members) await redis('CONFIG SET min-replicas-to-write 1');
  await waitForResponse(other, STOP, SAFE);
  // The sentinels keep counting this replica after it has died.
  await candidate.server.stop('SIGKILL');
  await waitForResponse(other, STOP, NOT_SAFE, /min-replicas-to-write/);
});

test('the stop of a replica is not safe while the replicas may not be listed', {
  skip,
}, async (t) => {
  const ensemble = await startSentinels(t);
  const [, , replica] = ensemble.members;
  await startSidecars(ensemble);
  await waitForResponse(replica, STOP, SAFE);
  await waitForReply(replica.sentinel, 'ACL SETUSER default -sentinel|replicas', /OK/);
  await waitForResponse(replica, STOP, NOT_SAFE, /rejected SENTINEL REPLICAS with NOPERM/);
  await waitForResponse(replica, '/readyz', /200$/);
  await waitForReply(replica.sentinel, 'ACL SETUSER default +sentinel|replicas', /OK/);
  await waitForResponse(replica, STOP, SAFE);
});

test('rollout prints the failover for a master whose sentinel is dead', { skip }, async (t) => {
  const ensemble = await startSentinels(t);
  await ensemble.sentinels[0]?.stop();
  assert.match(
    await runCommand(t, ensemble, 'rollout', ensemble.loginArgument, '--yes', '--timeout=15s'),
    /CLIENT PAUSE.*SENTINEL FAILOVER lab.*exit 1$/s,
  );
});

test('Redis on an undeclared port keeps its data checks', { skip }, async (t) => {
  const ensemble = await startSentinels(t, { port: 6380 });
  await startSidecars(ensemble);
  await waitForResponse(ensemble.members[0], STOP, NOT_SAFE, /--ports/);
  assert.match(
    await runCommand(t, ensemble, 'rollout', '--yes', '--timeout=15s'),
    /--server-client-config.*exit 1$/s,
  );
});

test('sentinels without a master are not healthy', { skip }, async (t) => {
  const ensemble = await startSentinels(t, {
    downAfterMs: 3_000,
    settings: Array(3).fill('replica-priority 0'),
  });
  const [master, replica] = ensemble.members;
  await startSidecars(ensemble);
  await master.server.stop('SIGKILL');
  await waitForResponse(replica, '/metrics', /server-rejects-work.*\} 1/);
  assert.match(await diagnose(t, ensemble), /master lab is.*exit 1$/s);
});

test('a master without a replica has no copy, and its rejected writes are reported', {
  skip,
}, async (t) => {
  const ensemble = await startCluster(t, 3, { settings: Array(3).fill('save 3600 1') });
  const [first, second] = ensemble.members;
  await startSidecars(ensemble);
  await waitForResponse(first, STOP, NOT_SAFE, /no second copy/);
  // Redis cannot replace a directory with its snapshot.
  const snapshot = join(first.directory, 'dump.rdb');
  await rm(snapshot, { force: true });
  await mkdir(snapshot);
  await first.redis('BGSAVE');
  await waitForReply(first.redis, 'SET b 1', /MISCONF/);
  await second.redis('CONFIG SET maxmemory 1');
  await waitForReply(second.redis, 'SET c 1', /OOM/);
  for (const member of [first, second])
    await waitForResponse(member, '/metrics', /server-rejects-work.*\} 1/);
  assert.match(await diagnose(t, ensemble), /MISCONF.*exit 1$/s);
  await first.redis('CONFIG SET stop-writes-on-bgsave-error no');
  assert.match(await diagnose(t, ensemble), /OOM.*exit 1$/s);
});

test('a master without persistence and a replica that writes need may not stop', {
  skip,
}, async (t) => {
  const ensemble = await startCluster(t, 6);
  const replica = getMember(ensemble, 3);
  await startSidecars(ensemble);
  await waitForResponse(replica, STOP, SAFE);
  await waitForResponse(ensemble.members[0], STOP, /does not save its data/, /503$/);
  // A status request through the stand-in kubectl can time out on a busy machine.
  const answer = await eventually({
    what: 'rollout reads every status',
    withinMs: 60_000,
    async check() {
      const output = await runCommand(
        t,
        ensemble,
        'rollout',
        ensemble.loginArgument,
        '--may-stop=redis-cluster-0',
      );
      return output.includes('did not respond') ? null : output;
    },
  });
  assert.match(answer, /does not save its data.*exit 1$/s);
  for (const { redis } of ensemble.members) await redis('CONFIG SET min-replicas-to-write 1');
  await waitForResponse(replica, STOP, /min-replicas-to-write/, /503$/);
});

test('replicas do not count as voters without a login', { skip }, async (t) => {
  const ensemble = await startCluster(t, 6, { sidecarsLogIn: false });
  const [master] = ensemble.members;
  await startSidecars(ensemble);
  const output = await runCommand(t, ensemble, 'diagnose');
  assert.match(output, /login/);
  assert.doesNotMatch(output, /6 voters|tolerate 2/);
  for (const { server } of ensemble.members.slice(3)) await server.stop('SIGKILL');
  for (const replica of ensemble.members.slice(3))
    await waitForResponse(replica, '/readyz', /503$/);
  await waitForReply(master.redis, 'CLUSTER NODES', /(?:slave,fail.*){3}/s);
  assert.equal(await master.redis('SET b 1'), 'OK');
  await waitForResponse(master, '/readyz', /200$/);
  await waitForResponse(master, '/metrics', /^(?!.*\nquorum_probe_voters\S* 6).*200$/s);
});

/** Runs `scan --ensemble --allow-degraded` in the first master's pod. The exit code follows the output. */
async function scanEnsemble({ members }: RedisEnsemble, ...options: string[]): Promise<string> {
  const command = [
    ...['sh', '-c', '"$@" 2>&1; printf "exit $?"', 'sh'],
    ...[process.execPath, join(await stageAgent(), 'dist', 'main.js')],
    ...['scan', '--ensemble', '--allow-degraded', '--profile=redis-cluster', '--ask=server,peers'],
    `--members=${members.map(({ pod }) => pod.address)}`,
    ...options,
  ];
  return (await runInPod(members[0], command, 60)) ?? '';
}

for (const { lost, indexes, write, withoutLogin, withLogin } of [
  { lost: 'one replica', indexes: [5], write: /OK/, withoutLogin: 0, withLogin: 0 },
  { lost: 'two replicas', indexes: [4, 5], write: /OK/, withoutLogin: 2, withLogin: 0 },
  { lost: 'two masters', indexes: [1, 2], write: /CLUSTERDOWN/, withoutLogin: 2, withLogin: 1 },
])
  test(`scan needs evidence of a quorum after the loss of ${lost}`, { skip }, async (t) => {
    const ensemble = await startCluster(t, 6);
    for (const index of indexes) await getMember(ensemble, index).server.stop('SIGKILL');
    const { redis } = ensemble.members[0];
    await waitForReply(redis, 'CLUSTER NODES', new RegExp(`(?:,fail.*){${indexes.length}}`, 's'));
    await waitForReply(redis, 'SET b 1', write);
    assert.match(
      await scanEnsemble(ensemble),
      new RegExp(`of 6 members.*exit ${withoutLogin}$`, 's'),
    );
    assert.match(
      await scanEnsemble(ensemble, ensemble.loginArgument),
      new RegExp(`exit ${withLogin}$`),
    );
  });
