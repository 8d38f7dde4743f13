import assert from 'node:assert/strict';
import type { Agreement } from './agreement.ts';
import type { Ensemble } from './ensemble.ts';
import type { NetworkFault } from './fabric.ts';
import { expectMargin, expectOutOfQuorum, expectStalledLinks } from './metrics.ts';
import { createEmptyOutcome, record } from './results.ts';
import { groupByRole, runScenario, waitUntilSettled } from './scenario.ts';

/** The network a scenario is played in, as the table names it. */
export interface ScenarioContext {
  readonly network: string;
  readonly ensemble: Ensemble;
  readonly agreement: Agreement;
}

/** How soon a kill, or a repair, must be followed in role, links and readiness. */
export const DETECTION_MS = 1500;
/** How soon a leader whose packets vanish must know, while ZooKeeper waits for its sync limit. */
export const ISOLATED_LEADER_MS = 3500;
/** How soon a follower that hears its leader no more must know, by silence alone: 0.8 of ZooKeeper's ten seconds. */
export const SILENT_LEADER_MS = 8_800;
/** How long ZooKeeper itself may take to notice silence, with something to spare. */
export const SILENCE_MS = 16_000;
/** How long an agent that has just started is watched for a wrong word. */
const AGENT_START_MS = 8000;

export async function testKilledFollower(context: ScenarioContext): Promise<void> {
  const { leader, follower } = await waitForRoles(context);
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'follower killed, restarted',
    subject: follower,
    fault: () => follower.server.stop('SIGKILL'),
    repair: () => follower.server.start(),
    timeoutMs: 5000,
    notReadyWithinMs: DETECTION_MS,
    finding: { at: follower, code: 'client-port-closed' },
    metric: expectMargin(leader, 0),
  });
}

export async function testKilledLeader(context: ScenarioContext): Promise<void> {
  const { leader } = await waitForRoles(context);
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'leader killed, restarted',
    subject: leader,
    fault: () => leader.server.stop('SIGKILL'),
    repair: () => leader.server.start(),
    timeoutMs: 5000,
    notReadyWithinMs: DETECTION_MS,
    finding: { at: leader, code: 'client-port-closed' },
    metric: expectOutOfQuorum(leader),
  });
}

export async function testTwoKilled(context: ScenarioContext): Promise<void> {
  const { leader, follower, other } = await waitForRoles(context);
  const killed = [leader, follower];
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'two of three killed, restarted',
    subject: other,
    fault: () => Promise.all(killed.map(({ server }) => server.stop('SIGKILL'))),
    repair: () => Promise.all(killed.map(({ server }) => server.start())),
    timeoutMs: 6000,
    notReadyWithinMs: DETECTION_MS,
    finding: { at: other, code: 'no-quorum' },
    metric: expectOutOfQuorum(other),
  });
}

/**
 * A silent follower sends nothing itself: that the leader is heard no more is all its sockets show, and that the
 * leader's segments go unanswered is all the leader's do.
 */
export async function testIsolatedFollower(context: ScenarioContext): Promise<void> {
  const { leader, follower } = await waitForRoles(context);
  let partition: NetworkFault | undefined;
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'follower cut off in silence',
    subject: follower,
    fault: async () => {
      partition = await context.ensemble.fabric.isolate(follower.pod);
    },
    repair: async () => partition?.heal(),
    timeoutMs: SILENCE_MS,
    notReadyWithinMs: SILENT_LEADER_MS,
    finding: { at: follower, code: 'silent-peer' },
    metric: expectStalledLinks(leader),
  });
}

export async function testIsolatedLeader(context: ScenarioContext): Promise<void> {
  const { leader } = await waitForRoles(context);
  let partition: NetworkFault | undefined;
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'leader cut off in silence',
    subject: leader,
    fault: async () => {
      partition = await context.ensemble.fabric.isolate(leader.pod);
    },
    repair: async () => partition?.heal(),
    timeoutMs: SILENCE_MS,
    notReadyWithinMs: ISOLATED_LEADER_MS,
    finding: { at: leader, code: 'stalled-link' },
    metric: expectOutOfQuorum(leader),
  });
}

export async function testBlockedPort(context: ScenarioContext, port: 2888 | 3888): Promise<void> {
  const { leader, follower } = await waitForRoles(context);
  let partition: NetworkFault | undefined;
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: `${port} alone blocked between leader and follower`,
    subject: follower,
    fault: async () => {
      partition = await context.ensemble.fabric.blockPort(leader.pod, follower.pod, port);
    },
    repair: async () => partition?.heal(),
    // A silent election link matters to nobody before the next election.
    ...(port === 3888
      ? { timeoutMs: 6000, notReadyWithinMs: 'never' }
      : {
          timeoutMs: SILENCE_MS,
          notReadyWithinMs: SILENCE_MS,
          finding: { at: leader, code: 'stalled-link' },
          metric: expectStalledLinks(leader),
        }),
  });
}

export async function testHungFollower(context: ScenarioContext): Promise<void> {
  const { follower } = await waitForRoles(context);
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'follower hung (SIGSTOP), resumed',
    subject: follower,
    fault: async () => follower.server.signal('SIGSTOP'),
    repair: async () => follower.server.signal('SIGCONT'),
    timeoutMs: SILENCE_MS,
    notReadyWithinMs: SILENCE_MS,
    finding: { at: follower, code: 'unread-bytes' },
    metric: expectOutOfQuorum(follower),
  });
}

/** An agent that starts while its member is down must not call it ready for want of memory. */
export async function testRestartedAgent({
  network,
  ensemble,
  agreement,
}: ScenarioContext): Promise<void> {
  await waitUntilSettled(ensemble);
  await agreement.takeDisagreements();
  const { watch } = ensemble;
  const [follower] = groupByRole(ensemble).followers;
  const { index } = follower.pod;
  agreement.markDisruption();
  await follower.server.stop('SIGKILL');
  await watch.until(
    'the member is not ready',
    DETECTION_MS,
    (states) => states[index]?.readyz === 503,
  );
  await follower.agent.stop('SIGKILL');
  await watch.until('the agent is gone', DETECTION_MS, (states) => states[index]?.readyz === 0);
  const wronglyReady = watch.when(index, AGENT_START_MS, ({ readyz }) => readyz === 200);
  const reported = watch.when(index, AGENT_START_MS, ({ report }) =>
    (report?.findings ?? []).some(({ code }) => code === 'client-port-closed'),
  );
  await follower.agent.start();
  assert.equal(await wronglyReady, null, 'ready while the member is down');
  const reportedMs = await reported;
  assert.ok(reportedMs !== null, 'the restarted agent says nothing of the closed port');
  assert.equal(watch.states[index]?.readyz, 503);
  assert.equal(watch.states[index]?.report?.role, 'absent');
  agreement.markDisruption();
  const repaired = Date.now();
  await follower.server.start();
  await waitUntilSettled(ensemble);
  record({
    ...createEmptyOutcome(network, 'agent killed and restarted while its follower is down'),
    finding: { name: 'client-port-closed', seconds: reportedMs / 1000 },
    readyAgain: (Date.now() - repaired) / 1000,
  });
  assert.deepEqual(await agreement.takeDisagreements(), [], 'agent and server disagree');
}

/** The members by role once all is well: who leads may have changed since the last scenario. */
async function waitForRoles({ ensemble }: ScenarioContext): Promise<{
  leader: Ensemble['members'][number];
  follower: Ensemble['members'][number];
  other: Ensemble['members'][number];
}> {
  await waitUntilSettled(ensemble);
  const { leader, followers } = groupByRole(ensemble);
  return { leader, follower: followers[0], other: followers[1] };
}
