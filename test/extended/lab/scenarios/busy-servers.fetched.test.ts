/** Connects thousands of clients to real servers on a port of the peers, and through a mesh proxy. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../../../src/common/model/report.ts';
import { run } from '../../../support/programs.ts';
import { readCpuMs } from '../../bench/cost.ts';
import { statusMiB } from '../../bench/memory.ts';
import { AGENT_PORT } from '../harness/agent.ts';
import {
  createEnsemble,
  type Ensemble,
  type EnsembleOptions,
  startTogether,
  waitUntilHealthy,
} from '../harness/ensemble.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import type { Member } from '../harness/members.ts';
import { ENVOY } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { groupByRole } from '../harness/scenario.ts';
import { runInPod, type System, waitUntil } from '../harness/system.ts';
import { redisSentinel } from '../systems/redis/redis.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';

const CLIENTS = 5_000;
const OBSERVATION_MS = 60_000;
const MEMORY_LIMIT_MIB = 128;
const POLL_MS = 5_000;

async function readReport(member: Member): Promise<Report> {
  const url = `http://127.0.0.1:${AGENT_PORT}/api/v1/report`;
  return JSON.parse((await runInPod(member, ['curl', '--silent', url], 30)) ?? 'null');
}

async function start(t: TestContext, system: System, options: EnsembleOptions): Promise<Ensemble> {
  const ensemble = await createEnsemble(system, {
    ...options,
    agentArguments: () => ['--ensemble-size=3', '--ask=server'],
    prepare: async ({ namespace }) => {
      await run('ip', ['-n', namespace, ...'route add local 10.200.0.0/16 dev lo'.split(' ')]);
    },
  });
  t.after(() => ensemble.stop());
  await startTogether(ensemble);
  await system.form?.(ensemble.members);
  await waitUntilHealthy(ensemble);
  return ensemble;
}

/** Checks that the busy member stays healthy, and that it still notices the loss of its peers. */
async function testBusyMember(
  t: TestContext,
  ensemble: Ensemble,
  [busy, idle]: readonly [Member, Member],
  [port, ...protocol]: readonly [number, ...string[]],
): Promise<void> {
  const { fabric, watch, members } = ensemble;
  await new Promise((resolve) => {
    const args = [busy.pod.address, `${port}`, `${CLIENTS}`, ...protocol];
    const clients = startInFabric(fabric, 'extended/lab/harness/idle-clients.ts', args, resolve);
    t.after(() => clients.stop());
  });
  // The lab's own polls would cost the sidecars far more than the clients do.
  await watch.stop();
  await waitUntil('all clients are counted', async () =>
    (await readReport(busy)).ports.some(({ states }) => (states['established'] ?? 0) >= CLIENTS),
  );
  const readBoth = () => [busy, idle].map(({ agent }) => readCpuMs(agent.pid ?? 0));
  const before = readBoth();
  for (let elapsedMs = 0; elapsedMs < OBSERVATION_MS; elapsedMs += POLL_MS) {
    await sleep(POLL_MS);
    for (const { verdict, checks } of [await readReport(busy), await readReport(idle)])
      assert.equal(verdict, 'healthy', JSON.stringify(checks));
  }
  const rates = readBoth().map((ms, at) => (ms - (before[at] ?? 0)) / (OBSERVATION_MS / 1_000));
  const peakMiB = statusMiB(busy.agent.pid ?? 0, 'VmHWM');
  t.diagnostic(
    `CPU in ms/s with and without clients: ${rates.map((rate) => rate.toFixed(1)).join(', ')}; peak ${peakMiB.toFixed(0)} MiB`,
  );
  assert.ok(peakMiB < MEMORY_LIMIT_MIB, `${peakMiB} MiB`);
  assert.doesNotMatch(JSON.stringify((await readReport(busy)).links), /10\.200\./);

  for (const member of members) if (member !== busy) await member.server.stop('SIGKILL');
  await waitUntil('the quorum is lost', async () => (await readReport(busy)).inQuorum === false);
}

test(`a Sentinel keeps its verdict beside ${CLIENTS} clients`, {
  skip: await checkRequirements(NEEDS.sentinel),
}, async (t) => {
  const ensemble = await start(t, redisSentinel, {});
  const [, busy, idle] = ensemble.members;
  assert.ok(busy && idle);
  await testBusyMember(t, ensemble, [busy, idle], [26_379]);
});

test(`ZooKeeper behind Envoy keeps its verdict beside ${CLIENTS} clients`, {
  skip: await checkRequirements(NEEDS.envoy),
}, async (t) => {
  const mesh = { ...ENVOY, mtls: 'disable' } as const;
  const ensemble = await start(t, defineZooKeeper({ label: 'busy' }), { mesh });
  const { followers } = groupByRole(ensemble);
  await testBusyMember(t, ensemble, followers, [PORTS.client, 'zookeeper']);
});
