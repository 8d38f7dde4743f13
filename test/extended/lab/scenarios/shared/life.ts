/** Stages the states of `test/extended/life/table.ts` on real servers. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../../../../src/common/model/report.ts';
import { eventually } from '../../../../support/eventually.ts';
import {
  EXPORTER_PORT,
  listMistakes,
  listSettings,
  listStates,
  ROWS,
  SECOND_SYSTEM,
  type State,
} from '../../../life/table.ts';
import { AGENT_PORT } from '../../harness/agent.ts';
import { createEnsemble, startTogether } from '../../harness/ensemble.ts';
import { getMember, type Member } from '../../harness/members.ts';
import { type RunningProcess, start, UIDS } from '../../harness/processes.ts';
import { runInPod, type System, waitUntil } from '../../harness/system.ts';

/** The sidecar needs 40 s to learn that DNS publishes unready pods. */
const TIMEOUT_MS = 100_000;
const START_TIMEOUT_MS = 180_000;
/** A result counts only if it lasts this long, because a sidecar that has just started knows nothing. */
const LASTING_MS = 4_000;

export async function createPods(
  t: TestContext,
  { needsSize, needsProfile, ...system }: System,
  first: State,
) {
  const row = ROWS[system.profile] ?? assert.fail(`${system.profile} has no row`);
  const profile = needsProfile ? [`--profile=${system.profile}`] : [];
  let settings = listSettings(row, first);
  const ensemble = await createEnsemble(system, {
    agentArguments: () => [...new Set([...profile, ...settings])],
  });
  t.after(() => ensemble.stop());
  const { members, watch } = ensemble;

  /** Waits until the running sidecars' reports have had no mistake for a while. */
  async function waitForReports(
    listFaults: (reports: Report[]) => readonly unknown[],
  ): Promise<void> {
    const calledMs = Date.now();
    let rightSinceMs = calledMs;
    await eventually({
      what: 'the reports are right',
      withinMs: TIMEOUT_MS,
      async check() {
        await sleep(200);
        const running = members.filter(({ agent }) => agent.pid !== null);
        const reports = running
          .flatMap(({ pod }) => watch.states[pod.index]?.report ?? [])
          .filter(({ scan }) => scan.at !== null);
        const faults =
          reports.length < running.length ? ['a report is missing'] : listFaults(reports);
        if (faults.length > 0) rightSinceMs = Date.now();
        assert.deepEqual(faults, []);
        return Date.now() - rightSinceMs >= LASTING_MS || null;
      },
    });
  }

  return {
    ensemble,
    waitForReports,
    has: (state: State) => listStates(row).includes(state),
    check: (state: State) =>
      t.test(state, () =>
        waitForReports((reports) => listMistakes(system.profile, state, reports)),
      ),
    async restartSidecars(state: State, restarted: readonly Member[] = members): Promise<void> {
      settings = listSettings(row, state);
      const stoppedMs = Date.now();
      for (const { agent } of restarted) await agent.stop('SIGKILL');
      for (const { agent } of restarted) await agent.start();
      await watch.until('the new sidecars report', START_TIMEOUT_MS, (states) =>
        restarted.every(
          ({ pod }) => Date.parse(states[pod.index]?.report?.scan.at ?? '') > stoppedMs + 500,
        ),
      );
    },
  };
}

/** Takes one ensemble through all states that need no other configuration of its servers. */
export async function testLife(t: TestContext, system: System): Promise<void> {
  const { ensemble, check, has, restartSidecars } = await createPods(t, system, 'healthy');
  const { members, fabric, resolver } = ensemble;
  const first = getMember(ensemble, 0);
  const others = members.slice(1);
  const checkBeside = async (state: State, port: number): Promise<void> => {
    const programs = members.map((member) => startListener(member, port));
    await waitForListeners(members, port);
    await check(state);
    await Promise.all(programs.map((program) => program.stop('SIGKILL')));
  };

  await restartSidecars('never starts');
  await check('never starts');
  await checkBeside('never starts beside an exporter', EXPORTER_PORT);

  await Promise.all(members.map(({ server }) => server.start()));
  await system.form?.(members);
  await ensemble.serverStatus.until(START_TIMEOUT_MS, (serving) => serving.every(Boolean));
  ensemble.serverStatus.stop();
  await check('healthy');
  if (ROWS[system.profile]?.settings !== undefined) {
    await restartSidecars('healthy without any setting');
    await check('healthy without any setting');
    await restartSidecars('healthy');
  }
  // With --profile, the user has chosen the system.
  if (has('shares the pod with a second system') && !system.needsProfile)
    await checkBeside('shares the pod with a second system', SECOND_SYSTEM.port);

  await Promise.all(others.map(({ server }) => server.stop('SIGKILL')));
  await check('loses the quorum');
  await restartSidecars('loses the quorum, and the sidecar restarts');
  await check('loses the quorum, and the sidecar restarts');
  await Promise.all([first.server.stop('SIGKILL'), first.agent.stop('SIGKILL')]);
  await first.server.start();
  await restartSidecars('loses the quorum, and the pod is replaced', [first]);
  await ensemble.watch.until(
    'the server listens',
    START_TIMEOUT_MS,
    ([state]) => state?.report?.role !== 'absent',
  );
  await check('loses the quorum, and the pod is replaced');

  for (const { pod, agent } of others) {
    await agent.stop('SIGKILL');
    await fabric.isolate(pod);
  }
  await resolver.publish([first.pod]);
  await restartSidecars('starts cold behind the gate', [first]);
  await probeAsKubelet(first);
  await check('starts cold behind the gate');
}

/** Checks a state in which the servers of `system` are from their start. Returns the pods. */
export async function testVariant(t: TestContext, system: System, state: State) {
  const pods = await createPods(t, system, state);
  const { ensemble } = pods;
  await startTogether(ensemble);
  await system.form?.(ensemble.members);
  await ensemble.serverStatus.until(START_TIMEOUT_MS, (serving) => serving.every(Boolean));
  ensemble.serverStatus.stop();
  await pods.check(state);
  return pods;
}

/** One request tells the sidecar that its readiness is the pod's. */
async function probeAsKubelet(member: Member): Promise<void> {
  const url = `http://127.0.0.1:${AGENT_PORT}/readyz`;
  const command = ['curl', '--silent', '--noproxy', '*', '--user-agent', 'kube-probe/1.34', url];
  await waitUntil('the sidecar answers', async () => (await runInPod(member, command)) !== null);
}

function startListener({ pod, directory }: Member, port: number): RunningProcess {
  return start({
    namespace: pod.namespace,
    uid: UIDS.tools,
    workingDirectory: '/',
    logFile: `${directory}/listener.log`,
    command: [process.execPath, '-e', `net.createServer().listen(${port})`],
  });
}

async function waitForListeners(members: readonly Member[], port: number): Promise<void> {
  const listening = new RegExp(`:${port.toString(16).toUpperCase()} 0+:0000 0A`);
  for (const member of members)
    await eventually({
      what: `port ${port} is open`,
      withinMs: TIMEOUT_MS,
      check: async () => listening.test(await member.socketTables()) || null,
    });
}
