import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { CAPTURES } from '../../../support/captures.ts';
import { eventually } from '../../../support/eventually.ts';
import { assertWithin } from '../../../support/timing.ts';
import { AGENT_PORT } from '../harness/agent.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import { collectFindings, RECOVERY_MS } from '../harness/measure.ts';
import type { Member } from '../harness/members.ts';
import { AMBIENT } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record, toSeconds } from '../harness/results.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { runInPod } from '../harness/system.ts';
import { hasFinding } from '../harness/watch.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';
import { EXPIRE_POOL_SIGNAL, ZTUNNEL_PORTS } from '../systems/ztunnel/settings.ts';
import { listSocketShapes } from '../systems/ztunnel/table-shape.ts';
import { countConnectionAttempts, setDeniedPorts } from '../systems/ztunnel/ztunnel.ts';
import { defineQuorumTlsSuite, waitUntilServing } from './shared/quorum-tls.ts';
import { collectAlarms } from './shared/steady-scenarios.ts';
import { readStopDecision, waitForStopDecision } from './shared/stop-decisions.ts';

const NETWORK = 'ambient stand-in';
const SOAK_SECONDS = Number(process.env['QUORUM_LAB_SOAK_SECONDS'] ?? 45);
/** An idle tunnel is silent for ten seconds between its pings, and this time covers two such periods. */
const IDLE_TUNNEL_MS = 22_000;
const NOT_READY_WITHIN_MS = 7_000;
const TIMEOUT_MS = 20_000;
const HOOK_WAIT_SECONDS = 8;
const ASK = ['--ask=server,peers,envoy'];
const DENIED = /^(?!allowed).*leader's replication port fail/;

const skip = await checkRequirements(NEEDS.ambient);

describe('ZooKeeper behind the stand-in for ztunnel', { skip }, () => {
  let ensemble: Ensemble;
  let sources: readonly string[] = [];

  before(async () => {
    ensemble = await createEnsemble(defineZooKeeper({ label: 'ambient' }), {
      mesh: AMBIENT,
      agentArguments: () => sources,
    });
    await startTogether(ensemble);
  });
  after(() => ensemble.stop());

  async function waitForRoles(): Promise<ReturnType<typeof groupByRole>> {
    await waitUntilServing(ensemble);
    await waitUntilSettled(ensemble);
    return groupByRole(ensemble);
  }

  /** New sidecars remember no earlier test connection and no approved stop. */
  async function restartSidecars(): Promise<void> {
    sources = ASK;
    await Promise.all(ensemble.members.map(({ agent }) => agent.stop('SIGKILL')));
    await ensemble.watch.until('the sidecars are down', TIMEOUT_MS, (states) =>
      states.every(({ readyz }) => readyz === 0),
    );
    await Promise.all(ensemble.members.map(({ agent }) => agent.start()));
  }

  /** Waits until earlier alarms have cleared. The returned function lists the alarms since then. */
  async function watchAlarms(): Promise<() => string[]> {
    await ensemble.watch.until('earlier alarms have cleared', RECOVERY_MS, (states) =>
      states.every(({ report }) =>
        report?.findings.every(
          ({ code, severity }) => severity === 'info' || code === 'slow-elections',
        ),
      ),
    );
    const listAlarms = collectAlarms(ensemble);
    return () => listAlarms().filter((alarm) => !alarm.includes(' raised slow-elections:'));
  }

  function denyPorts(ports: readonly number[]): Promise<unknown> {
    return Promise.all(ensemble.members.map((member) => setDeniedPorts(member, ports)));
  }

  async function testZtunnelFault(signal: 'SIGKILL' | 'SIGSTOP'): Promise<void> {
    const {
      leader,
      followers: [{ pod, proxy }, other],
    } = await waitForRoles();
    assert.ok(proxy);
    const formatFindings = collectFindings(ensemble.watch, ensemble.fabric);
    proxy.signal(signal);
    const [notReadyMs, findingMs] = await Promise.all([
      ensemble.watch.when(pod.index, TIMEOUT_MS, ({ readyz }) => readyz === 503),
      ensemble.watch.when(
        pod.index,
        TIMEOUT_MS,
        ({ report }) => report?.findings[0]?.code === 'ztunnel-down',
      ),
    ]);
    const blamed = ensemble.watch.states.map((state) => hasFinding(state, ['ztunnel-down']));
    const scenario = `${signal} to a follower's ztunnel, ${sources.join(' ') || 'sockets only'}`;
    console.log(`${scenario}: findings ${formatFindings()}`);
    if (signal === 'SIGKILL') await proxy.start();
    else proxy.signal('SIGCONT');
    record({
      ...createEmptyOutcome(NETWORK, scenario),
      notReady: toSeconds(notReadyMs),
      finding: { name: 'ztunnel-down', seconds: toSeconds(findingMs) },
    });
    assert.deepEqual([blamed[leader.pod.index], blamed[other.pod.index]], [false, false]);
    assertWithin(notReadyMs, TIMEOUT_MS, 'the member becomes unready');
    assertWithin(findingMs, TIMEOUT_MS, 'ztunnel-down is the first finding');
  }

  describe('with sockets only', () => {
    it('has the same kinds of sockets as behind a real ztunnel', async () => {
      await waitForRoles();
      const expected = new Set(listCapturedShapes());
      assert.ok(expected.has(`ztunnel: tcp peer:* to tcp pod:${PORTS.quorum}, keepalive`));
      // A socket shows its keepalive timer only while it has no unacknowledged data.
      await eventually({
        what: 'the socket tables match the capture',
        withinMs: TIMEOUT_MS,
        check: async () =>
          assert.deepEqual(
            new Set((await Promise.all(ensemble.members.map(readShapes))).flat()),
            expected,
          ),
      });
      for (const { report } of ensemble.watch.states)
        assert.deepEqual(report?.mesh, { kind: 'istio-ambient', inbound: 'original-source' });
    });

    it('raises no alarm for a second, idle tunnel', async () => {
      const { leader, followers } = await waitForRoles();
      const listAlarms = await watchAlarms();
      for (const follower of followers) {
        follower.proxy?.signal(EXPIRE_POOL_SIGNAL);
        await runInPod(follower, [
          'curl',
          '--silent',
          `http://${leader.pod.address}:${AGENT_PORT}/livez`,
        ]);
      }
      await sleep(IDLE_TUNNEL_MS);
      const tunnels = (await readShapes(leader)).filter((shape) =>
        shape.includes(`pod:${ZTUNNEL_PORTS.tunnel}`),
      );
      assert.equal(tunnels.length, 2 * followers.length);
      assert.deepEqual(listAlarms(), []);
    });

    it('makes a leader unready within 7 s of a network partition', async () => {
      const { leader } = await waitForRoles();
      const partition = await ensemble.fabric.isolate(leader.pod);
      const notReadyMs = await ensemble.watch.when(
        leader.pod.index,
        TIMEOUT_MS,
        ({ readyz }) => readyz === 503,
      );
      await partition.heal();
      record({
        ...createEmptyOutcome(NETWORK, 'leader cut off, sockets only'),
        notReady: toSeconds(notReadyMs),
      });
      assertWithin(notReadyMs, NOT_READY_WITHIN_MS, 'the leader becomes unready');
    });

    it('names a frozen ztunnel first', () => testZtunnelFault('SIGSTOP'));
    it('names a killed ztunnel first', () => testZtunnelFault('SIGKILL'));
  });

  describe('with all status sources', () => {
    before(restartSidecars);

    it(`raises no alarm and does not test the leader's port in ${SOAK_SECONDS} s of writes`, async (t) => {
      const { leader } = await waitForRoles();
      const attempts = await countConnectionAttempts(leader, PORTS.quorum);
      const listAlarms = await watchAlarms();
      let writes = 0;
      const args = [String(PORTS.client), ...ensemble.fabric.pods.map(({ address }) => address)];
      const writer = startInFabric(
        ensemble.fabric,
        'extended/lab/harness/writer.ts',
        args,
        () => writes++,
      );
      t.after(() => writer.stop());
      await sleep(SOAK_SECONDS * 1000);
      record(createEmptyOutcome(NETWORK, `healthy for ${SOAK_SECONDS} s, ${writes} writes`));
      assert.equal(await countConnectionAttempts(leader, PORTS.quorum), attempts);
      assert.deepEqual(listAlarms(), []);
      assert.ok(writes > SOAK_SECONDS, `only ${writes} writes committed`);
    });

    it("allows each stop of a healthy ensemble after a test of the leader's port", async () => {
      const { leader, followers } = await waitForRoles();
      const attempts = await countConnectionAttempts(leader, PORTS.quorum);
      const listAlarms = await watchAlarms();
      for (const member of [leader, ...followers]) await waitForStopDecision(member, /^allowed/);
      assert.ok(
        (await countConnectionAttempts(leader, PORTS.quorum)) >= attempts + followers.length,
      );
      assert.deepEqual(listAlarms(), []);
    });

    for (const [role, request, ask] of [
      ['leader', 'dry run', readStopDecision],
      ['leader', 'hook', callStopHook],
      ['follower', 'dry run', readStopDecision],
      ['follower', 'hook', callStopHook],
    ] as const) {
      it(`holds the ${request} of a ${role} while a policy denies the replication port`, async (t) => {
        t.after(() => denyPorts([]));
        await restartSidecars();
        const { leader, followers } = await waitForRoles();
        const member = role === 'leader' ? leader : followers[0];
        await denyPorts([PORTS.quorum]);
        // A new sidecar first holds every stop, so the test waits for an approval or for the expected reason.
        const answer = await eventually({
          what: 'the sidecar has tested the port',
          withinMs: TIMEOUT_MS,
          check: async () => {
            const text = await ask(member);
            return text.startsWith('allowed') || DENIED.test(text) ? text : null;
          },
        });
        assert.match(answer, DENIED);
        await denyPorts([]);
        await waitForStopDecision(member, /^allowed/);
        assert.match(await ask(member), /^allowed/);
      });
    }
  });

  describe('with all status sources and no approved stop', () => {
    before(restartSidecars);
    it('names a frozen ztunnel first', () => testZtunnelFault('SIGSTOP'));
    it('names a killed ztunnel first', () => testZtunnelFault('SIGKILL'));
    defineQuorumTlsSuite(NETWORK, () => ensemble);
  });
});

async function callStopHook(member: Member): Promise<string> {
  const url = `http://${member.pod.address}:${AGENT_PORT}/stop-allowed?wait=${HOOK_WAIT_SECONDS}s`;
  return (await runInPod(member, ['curl', '--silent', url], 2 * HOOK_WAIT_SECONDS)) ?? '';
}

async function readShapes(member: Member): Promise<string[]> {
  return listSocketShapes(await member.socketTables(), member.pod.address);
}

function listCapturedShapes(): string[] {
  const read = (path: string): string =>
    readFileSync(join(CAPTURES, 'ambient/healthy', path), 'utf8');
  const { members }: { members: Record<string, { address: string }> } = JSON.parse(
    read('truth.json'),
  );
  return Object.entries(members).flatMap(([name, { address }]) =>
    listSocketShapes(`${read(`${name}/net/tcp`)}\n${read(`${name}/net/tcp6`)}`, address),
  );
}
