import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { createCertificateAuthority } from '../../../support/certificates.ts';
import { assertWithin } from '../../../support/timing.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import type { PodState } from '../harness/watch.ts';
import { getWorkspace } from '../harness/workspace.ts';
import { defineZooKeeper, type ServerOptions } from '../systems/zookeeper/zookeeper.ts';

const START_MS = 90_000;
/** This is longer than three status timeouts, and than the delay of any finding in these cases. */
const STEADY_MS = 20_000;

/** Runs a test on three members whose probes have the gate's settings and no members file. */
async function runOnGatedEnsemble(
  label: string,
  server: Partial<ServerOptions>,
  run: (ensemble: Ensemble) => Promise<void>,
): Promise<void> {
  const ensemble = await createEnsemble(defineZooKeeper({ label, server }), {
    agentArguments: () => ['--ask=server,peers', '--bootstrap=false'],
  });
  try {
    await startTogether(ensemble);
    await ensemble.watch.until('all members are healthy', START_MS, (states) =>
      states.every(({ readyz, report }) => readyz === 200 && report?.verdict === 'healthy'),
    );
    await run(ensemble);
  } finally {
    await ensemble.stop();
  }
}

async function assertNever(
  { members, watch }: Ensemble,
  what: string,
  condition: (state: PodState) => boolean,
): Promise<void> {
  const times = members.map(({ pod }) => watch.when(pod.index, STEADY_MS, condition));
  assert.deepEqual(
    await Promise.all(times),
    members.map(() => null),
    what,
  );
}

function assertStaysHealthy(ensemble: Ensemble): Promise<void> {
  return assertNever(
    ensemble,
    'a member is unready or has a problem',
    ({ readyz, report }) =>
      readyz === 503 || (report?.findings ?? []).some(({ severity }) => severity !== 'info'),
  );
}

function readZxid({ report }: PodState): string | null {
  const srvr = report?.asked.srvr;
  return srvr?.zxid ?? null;
}

function editConfig(label: string, podName: string, edit: (text: string) => string): void {
  const path = join(getWorkspace().directory, label, podName, 'zoo.cfg');
  writeFileSync(path, edit(readFileSync(path, 'utf8')));
}

const skip = await checkRequirements(NEEDS.ensemble);

describe('ZooKeeper with production settings', { skip }, () => {
  it('is healthy if its only client port requires TLS', async (t) => {
    const authority = createCertificateAuthority(t);
    const { key, cert } = authority.issue('server', 'IP:127.0.0.1');
    const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-tls-'));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    chmodSync(folder, 0o755);
    const store = join(folder, 'server.pem');
    writeFileSync(store, authority.textOf(key) + authority.textOf(cert));
    chmodSync(store, 0o644);
    const configuration = [
      // A later line overrides an earlier one, and ZooKeeper opens no plaintext port for 0.
      'clientPort=0',
      'secureClientPort=2281',
      'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
      `ssl.keyStore.location=${store}`,
      `ssl.trustStore.location=${store}`,
    ];
    await runOnGatedEnsemble('tls', { configuration }, assertStaysHealthy);
  });

  it('is healthy if its leader serves no clients', () =>
    runOnGatedEnsemble('shy', { configuration: ['leaderServes=no'] }, assertStaysHealthy));

  it('is healthy with a long tick, and an idle follower notices a frozen leader', () =>
    runOnGatedEnsemble(
      'tick',
      { configuration: ['tickTime=6000', 'syncLimit=30'] },
      async (ensemble) => {
        await assertStaysHealthy(ensemble);
        const { leader, followers } = groupByRole(ensemble);
        const detected = ensemble.watch.when(
          followers[0].pod.index,
          30_000,
          ({ readyz }) => readyz === 503,
        );
        leader.server.signal('SIGSTOP');
        const detectedMs = await detected.finally(() => leader.server.signal('SIGCONT'));
        assertWithin(detectedMs, 15_000, 'the follower becomes unready');
      },
    ));

  it('commits nothing while it is idle with dynamic reconfiguration', () =>
    runOnGatedEnsemble(
      'idle',
      { configuration: ['reconfigEnabled=true', 'standaloneEnabled=false'] },
      async (ensemble) => {
        await assertStaysHealthy(ensemble);
        const [zxid] = ensemble.watch.states.map(readZxid);
        assert.ok(zxid, 'the report has no zxid');
        await assertNever(
          ensemble,
          'the zxid moves',
          (state) => (readZxid(state) ?? zxid) !== zxid,
        );
      },
    ));

  it('keeps its majority ready if one member restarts with a list that names only itself', () =>
    runOnGatedEnsemble('lone', { configuration: ['standaloneEnabled=false'] }, async (ensemble) => {
      await waitUntilSettled(ensemble);
      const [lone, other] = groupByRole(ensemble).followers;
      await lone.server.stop();
      const otherServers = new RegExp(`^server\\.(?!${lone.pod.index + 1}=).*\n`, 'gm');
      editConfig('lone', lone.pod.name, (text) => text.replace(otherServers, ''));
      await lone.server.start();
      const isRight = (states: readonly PodState[]) =>
        states.every(({ readyz, mode }, index) =>
          index === lone.pod.index ? readyz === 503 && mode === 'leader' : readyz === 200,
        );
      await ensemble.watch.until('only the majority is ready', START_MS, isRight);
      await other.agent.stop();
      await other.agent.start();
      await ensemble.watch.when(other.pod.index, START_MS, ({ readyz }) => readyz === 200);
      const changes = ensemble.members.map(({ pod }) =>
        ensemble.watch.when(
          pod.index,
          STEADY_MS,
          ({ readyz }) => readyz === (pod === lone.pod ? 200 : 503),
        ),
      );
      assert.deepEqual(await Promise.all(changes), [null, null, null], 'readiness changes');
    }));
});
