import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { runDiagnoseWith } from '../../../cli/diagnose/fake-cluster.ts';
import { createLabKubectl, formatPodName } from '../harness/diagnose-kubectl.ts';
import { createEnsemble, type Ensemble } from '../harness/ensemble.ts';
import type { Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { isServing } from '../harness/sample.ts';
import { groupByRole } from '../harness/scenario.ts';
import { getWorkspace } from '../harness/workspace.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

const LABEL = 'diagnose';
const START_MS = 60_000;
/** ZooKeeper drops a silent peer only after syncLimit, and an election may follow. */
const DETECTION_TIMEOUT_MS = 45_000;
/** The time limit for one diagnosis of three pods on a busy machine. */
const MAX_MS = 15_000;

const skip = await checkRequirements(NEEDS.ensemble);

describe('diagnose on an ensemble without sidecars', { skip }, () => {
  let ensemble: Ensemble;
  const configFiles = new Map<number, string>();

  before(async () => {
    ensemble = await createEnsemble(defineZooKeeper({ label: LABEL }));
    for (const { pod } of ensemble.members) {
      configFiles.set(pod.index, await readFile(configOf(pod.name), 'utf8'));
    }
    await start();
  });
  after(() => ensemble.stop());

  const start = async (): Promise<void> => {
    await Promise.all(ensemble.members.map(({ server }) => server.start()));
    await serving();
  };
  const stop = () => Promise.all(ensemble.members.map(({ server }) => server.stop('SIGKILL')));
  const serving = () =>
    ensemble.watch.until('all serve', START_MS, (states) =>
      states.every(({ mode }) => mode !== null && isServing(mode)),
    );

  const diagnose = async (configMap: string | null) => {
    const startMs = performance.now();
    const ran = await runDiagnoseWith(['statefulset/zookeeper'], () =>
      createLabKubectl(ensemble.fabric, configMap),
    );
    return { ...ran, ms: performance.now() - startMs };
  };

  /**
   * Repeats the diagnosis until the first line matches, because a fault takes time to become
   * visible.
   */
  const expect = async (
    t: TestContext,
    line: RegExp,
    code: number,
    configMap: string | null = null,
  ) => {
    const startMs = performance.now();
    for (;;) {
      const { first, code: got, ms, out } = await diagnose(configMap);
      const afterMs = performance.now() - startMs;
      t.diagnostic(
        `${(afterMs / 1_000).toFixed(1)} s, took ${(ms / 1_000).toFixed(1)} s: ${first}`,
      );
      if (line.test(first)) {
        assert.equal(got, code, out);
        assert.ok(ms < MAX_MS, `it took ${ms} ms`);
        return out;
      }
      assert.ok(afterMs < DETECTION_TIMEOUT_MS, out);
    }
  };

  it('reports a healthy ensemble', async (t) => {
    await expect(t, /^HEALTHY {2}3 of 3 voters in quorum/, 0);
  });

  it('names a hung member', async (t) => {
    const { followers } = groupByRole(ensemble);
    followers[0].server.signal('SIGSTOP');
    await expect(t, new RegExp(`; ${nameOf(followers[0])} is hung$`), 1);
    followers[0].server.signal('SIGCONT');
    await serving();
  });

  it('names the direction that loses packets', async (t) => {
    const { leader, followers } = groupByRole(ensemble);
    const partition = await ensemble.fabric.dropRandomly(leader.pod, followers[1].pod, 1);
    const line = `packets from ${nameOf(leader)} do not reach ${nameOf(followers[1])}$`;
    await expect(t, new RegExp(line), 1);
    await partition.heal();
    await serving();
  });

  it('names a partitioned member', async (t) => {
    const { followers } = groupByRole(ensemble);
    const partition = await ensemble.fabric.isolate(followers[0].pod);
    const line = `2 of 3 voters in quorum; .*${nameOf(followers[0])} is partitioned from both`;
    await expect(t, new RegExp(line), 1);
    await partition.heal();
    await serving();
  });

  it('names two killed members', async (t) => {
    const { leader, followers } = groupByRole(ensemble);
    const killed = [leader, followers[0]].sort((a, b) => a.pod.index - b.pod.index);
    await Promise.all(killed.map(({ server }) => server.stop('SIGKILL')));
    const names = killed.map(nameOf).join(' and ');
    await expect(t, new RegExp(`^NOT HEALTHY {2}No quorum: .*; ${names} are not running$`), 1);
    await stop();
  });

  it('names a member whose peers cannot reach it because it listens on loopback', async (t) => {
    const [member] = ensemble.members;
    assert.ok(member);
    const { name, address, index } = member.pod;
    const loopback = configFiles.get(index)?.replace(`=${address}:`, '=127.0.0.1:') ?? '';
    await writeFile(configOf(name), loopback);
    await Promise.all(ensemble.members.map(({ server }) => server.start()));
    await expect(t, /the server on zookeeper-0 listens for peers only on a loopback address$/, 1);
    await stop();
    await writeFile(configOf(name), configFiles.get(index) ?? '');
  });

  it('names configured hosts that match no pod', async (t) => {
    const servers = ensemble.members.map(
      ({ pod }) => `server.${pod.index + 1}=${formatPodName(pod.index)}.zk-typo:2888:3888`,
    );
    for (const { pod } of ensemble.members) {
      const own = configFiles.get(pod.index)?.replace(/^server\..*\n/gm, '') ?? '';
      await writeFile(
        configOf(pod.name),
        `${own}${servers.join('\n')}\nquorumListenOnAllIPs=true\n`,
      );
    }
    await Promise.all(ensemble.members.map(({ server }) => server.start()));
    const line =
      /^NOT HEALTHY {2}No quorum: .*; the server configuration lists zookeeper-0\.zk-typo/;
    const out = await expect(t, line, 1, servers.join('\n'));
    assert.match(out, /the StatefulSet's serviceName is zookeeper-headless, not zk-typo/);
    await stop();
  });
});

function nameOf({ pod }: Member): string {
  return formatPodName(pod.index);
}

function configOf(pod: string): string {
  return join(getWorkspace().directory, LABEL, pod, 'zoo.cfg');
}
