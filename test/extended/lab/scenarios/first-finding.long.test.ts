/** Checks on real servers that the first finding points to the right place, and that its remedy works. */
import assert from 'node:assert/strict';
import { appendFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { groupFindingsByCause } from '../../../../src/common/problems/finding-groups.ts';
import { stageAgent, startAgent } from '../harness/agent.ts';
import {
  createEnsemble,
  type Ensemble,
  type EnsembleOptions,
  startEnsemble,
  startTogether,
  waitUntilHealthy,
} from '../harness/ensemble.ts';
import type { Pod } from '../harness/fabric.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import type { DroppedQueries } from '../harness/lossy-resolver.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { getPodDnsName } from '../harness/resolver.ts';
import { runInPod, type System, startInPod, waitUntil } from '../harness/system.ts';
import { hasFinding, type PodState } from '../harness/watch.ts';
import { getWorkspace } from '../harness/workspace.ts';
import { etcd } from '../systems/etcd/etcd.ts';
import { defineCluster, redisSentinel, runCli } from '../systems/redis/redis.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

const TIMEOUT_MS = 120_000;
const ASK = '--ask=server,peers';

const skip = await checkRequirements([...NEEDS.ensemble, ...NEEDS.etcd, ...NEEDS.redis]);

function getFirst(state: PodState | undefined) {
  return groupFindingsByCause(state?.report?.findings ?? []).first;
}

async function startWith(t: TestContext, system: System, options: EnsembleOptions) {
  const ensemble = await createEnsemble(system, options);
  t.after(() => ensemble.stop());
  await startTogether(ensemble);
  await waitUntilHealthy(ensemble);
  return ensemble;
}

function waitForFirst({ watch }: Ensemble, pod: number, ...codes: string[]): Promise<void> {
  return watch.until(`the first finding is ${codes.join(' or ')}`, TIMEOUT_MS, (states) =>
    codes.includes(getFirst(states[pod])?.code ?? ''),
  );
}

describe('the first finding', { skip }, () => {
  it('is a partition until the names of the silent pods leave DNS', async (t) => {
    const ensemble = await startWith(t, etcd, {
      getHost: getPodDnsName,
      agentArguments: () => [ASK],
    });
    const { pods } = ensemble.fabric;
    for (const pod of pods.slice(1)) await ensemble.fabric.isolate(pod);
    await waitForFirst(ensemble, 0, 'isolated', 'stalled-link', 'peer-connecting');
    await ensemble.resolver.publish(pods.slice(0, 1));
    await waitForFirst(ensemble, 0, 'members-unresolved');
    const state = ensemble.watch.states[0];
    assert.equal(state?.readyz, 503);
    assert.ok(!hasFinding(state, ['isolated', 'stalled-link', 'peer-connecting', 'silent-peer']));
  });

  it('is a risk to the quorum only in the pod whose DNS queries all stay unanswered', async (t) => {
    const getHost = ({ name }: Pod) => `${name}.members.test`;
    const faults: DroppedQueries[] = ['repeated', 'aaaa', 'unknown-names'];
    const { watch } = await startWith(
      t,
      { ...etcd, label: 'lossy-dns' },
      {
        getHost,
        agentArguments: () => [ASK],
        async prepare(fabric, resolver) {
          await resolver.stop();
          const { pods, nodeAddress: address } = fabric;
          for (const pod of pods)
            await writeFile(
              join(getWorkspace().createEtcDirectory(pod.namespace), 'resolv.conf'),
              `nameserver ${address}\nsearch node.test\noptions ndots:5 timeout:1\n`,
            );
          const zone = Object.fromEntries(pods.map((pod) => [getHost(pod), pod.address]));
          const dropped = Object.fromEntries(pods.map((pod) => [pod.address, faults[pod.index]]));
          await new Promise((resolve) => {
            const args = [JSON.stringify({ address, zone, dropped })];
            const server = startInFabric(
              fabric,
              'extended/lab/harness/lossy-resolver.ts',
              args,
              resolve,
            );
            t.after(() => server.stop());
          });
        },
      },
    );
    await watch.until('the quorum is at risk', 2 * TIMEOUT_MS, ([first]) =>
      hasFinding(first, ['quorum-at-risk']),
    );
    assert.match(getFirst(watch.states[0])?.remedy ?? '', /port 53/);
    assert.deepEqual(
      watch.states.map((state) => [state.readyz, hasFinding(state, ['quorum-at-risk'])]),
      [
        [200, true],
        [200, false],
        [200, false],
      ],
    );
  });

  it('of a standalone server is a warning at the limit for one address, and then its hang', async (t) => {
    const ensemble = await createEnsemble(
      defineZooKeeper({
        label: 'standalone',
        size: 1,
        serverOfPod: ({ address }) => ({
          configuration: [`clientPortAddress=${address}`, 'maxClientCnxns=60'],
        }),
      }),
    );
    t.after(() => ensemble.stop());
    const { watch } = ensemble;
    const member = getMember(ensemble, 0);
    const { directory, pod, server } = member;
    await server.start();
    startAgent(await stageAgent(), directory, pod, ['--ask=server']);
    await watch.until('the server is ready', TIMEOUT_MS, ([state]) => state?.readyz === 200);
    const hold = `const hold = () => net.connect(2181, '${pod.address}').on('error', () => {}).on('close', () => setTimeout(hold, 20)).resume(); for (let i = 0; i < 62; i += 1) hold();`;
    const clients = startInPod(member, 'clients.log', [process.execPath, '-e', hold]);
    await waitForFirst(ensemble, 0, 'client-connection-limit');
    // Two failed tests of a new connection, ten seconds apart, would count as a refusal.
    const isWrong = (state: PodState) =>
      state.readyz === 503 || hasFinding(state, ['server-rejects-connections', 'peer-port-closed']);
    assert.equal(await watch.when(0, 40_000, isWrong), null);
    await clients.stop('SIGKILL');
    await waitUntilHealthy(ensemble);
    server.signal('SIGSTOP');
    await waitForFirst(ensemble, 0, 'server-unresponsive');
    assert.ok(!hasFinding(watch.states[0], ['peer-port-closed']));
  });

  it('of an emptied Redis node says how to add it again', async (t) => {
    const ensemble = await startEnsemble(defineCluster('redis-server', 'emptied', 1), [ASK]);
    t.after(() => ensemble.stop());
    const [first, emptied] = [getMember(ensemble, 0), getMember(ensemble, 5)];
    const [, , , master = ''] =
      /^.*myself.*$/m.exec((await runCli(emptied, ['CLUSTER', 'NODES'])) ?? '')?.[0].split(' ') ??
      [];
    await emptied.server.stop();
    for (const file of ['nodes.conf', 'dump.rdb'])
      await rm(join(emptied.directory, file), { force: true });
    await emptied.server.start();
    await ensemble.watch.until('the remedy adds the node', TIMEOUT_MS, (states) =>
      /^The server says that it knows no other member.*CLUSTER MEET/.test(
        getFirst(states[5])?.remedy ?? '',
      ),
    );
    await runCli(emptied, ['CLUSTER', 'MEET', first.pod.address, '6379']);
    await waitUntil(
      'the node follows its master',
      async () => (await runCli(emptied, ['CLUSTER', 'REPLICATE', master]))?.trim() === 'OK',
    );
    await ensemble.watch.until(
      'the node is ready',
      TIMEOUT_MS,
      (states) => states[5]?.readyz === 200,
    );
  });
});

describe('a lasting risk', { skip }, () => {
  it('is a replica that has never synced, until it may no longer be promoted', async (t) => {
    const ensemble = await startEnsemble(redisSentinel, [ASK]);
    t.after(() => ensemble.stop());
    const replica = getMember(ensemble, 1);
    await replica.server.stop();
    await appendFile(
      join(replica.directory, 'redis.conf'),
      'masteruser nobody\nmasterauth wrong\nreplica-priority 10\n',
    );
    await replica.server.start();
    const isWarned = ([master]: readonly PodState[]) =>
      master?.report?.findings.some(({ remedy }) => remedy.includes('replica-priority 0')) === true;
    await ensemble.watch.until('the risk is reported', TIMEOUT_MS, isWarned);
    await runCli(replica, ['CONFIG', 'SET', 'replica-priority', '0']);
    await ensemble.watch.until('the risk has ended', TIMEOUT_MS, (states) => !isWarned(states));
  });
});

describe('scan --ensemble', { skip }, () => {
  it('asks the members that the server lists', async (t) => {
    const ensemble = await startEnsemble(defineZooKeeper({ label: 'scanned' }), [ASK]);
    t.after(() => ensemble.stop());
    const program = join(await stageAgent(), 'dist', 'main.js');
    const command = [process.execPath, program, 'scan', '--ensemble', ASK, '-o', 'json'];
    const output = await runInPod(getMember(ensemble, 0), command, 60);
    assert.equal(JSON.parse(output ?? '{}').verdict, 'healthy');
  });
});
