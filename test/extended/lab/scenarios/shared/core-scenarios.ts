import assert from 'node:assert/strict';
import { assertWithin } from '../../../../support/timing.ts';
import type { Agreement } from '../../harness/agreement.ts';
import type { Ensemble } from '../../harness/ensemble.ts';
import { waitForRegularHeartbeats } from '../../harness/ensemble.ts';
import type { NetworkFault } from '../../harness/fabric.ts';
import { defineCrash, defineIsolation } from '../../harness/faults.ts';
import { expectMargin, expectOutOfQuorum, expectStalledLinks } from '../../harness/metrics.ts';
import { createEmptyOutcome, record } from '../../harness/results.ts';
import { groupByRole, runScenario, waitUntilSettled } from '../../harness/scenario.ts';

/** The ensemble that a scenario runs on. `network` is its name in the results table. */
export interface ScenarioContext {
  readonly network: string;
  readonly ensemble: Ensemble;
  readonly agreement: Agreement;
}

/** How soon role, links and readiness must reflect a kill or a repair. */
export const DETECTION_MS = 1500;
/** How soon an isolated leader must be unready. ZooKeeper itself waits for its sync limit. */
export const ISOLATED_LEADER_MS = 3500;
/** How soon an isolated follower must be unready. ZooKeeper itself waits for 10 s. */
export const ISOLATED_FOLLOWER_MS = 6_500;
/** How soon a hung server must be unready. Its status requests time out three times. */
export const HUNG_SERVER_MS = 11_000;
/** How long ZooKeeper itself may take to detect a silent peer, with a margin. */
export const SILENCE_MS = 16_000;
/** How long a restarted agent is watched for a wrong verdict. */
const AGENT_START_MS = 8000;

export async function testKilledFollower(context: ScenarioContext): Promise<void> {
  const { leader, follower } = await waitForRoles(context);
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'follower killed, restarted',
    subject: follower,
    ...defineCrash(follower),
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
    ...defineCrash(leader),
    timeoutMs: 5000,
    notReadyWithinMs: DETECTION_MS,
    finding: { at: leader, code: 'client-port-closed' },
    metric: expectOutOfQuorum(leader),
  });
}

export async function testTwoKilled(context: ScenarioContext): Promise<void> {
  const { leader, follower, other } = await waitForRoles(context);
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'two of three killed, restarted',
    subject: other,
    ...defineCrash(leader, follower),
    timeoutMs: 6000,
    notReadyWithinMs: DETECTION_MS,
    finding: { at: other, code: 'no-quorum' },
    metric: expectOutOfQuorum(other),
  });
}

/**
 * A follower only responds to pings. Its own sockets therefore show only silence, until the sidecar
 * makes it send a request to the leader.
 */
export async function testIsolatedFollower(context: ScenarioContext): Promise<void> {
  const { leader, follower } = await waitForRoles(context);
  await waitForRegularHeartbeats(context.ensemble, follower);
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'follower isolated',
    subject: follower,
    ...defineIsolation(follower),
    timeoutMs: SILENCE_MS,
    notReadyWithinMs: ISOLATED_FOLLOWER_MS,
    finding: { at: follower, code: 'silent-peer' },
    metric: expectStalledLinks(leader),
  });
}

export async function testIsolatedLeader(context: ScenarioContext): Promise<void> {
  const { leader } = await waitForRoles(context);
  return runScenario(context.ensemble, context.agreement, {
    network: context.network,
    name: 'leader isolated',
    subject: leader,
    ...defineIsolation(leader),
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
    // A blocked election connection has no effect until the next election.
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
    notReadyWithinMs: HUNG_SERVER_MS,
    finding: { at: follower, code: 'unread-bytes' },
    metric: expectOutOfQuorum(follower),
  });
}

/**
 * An agent that starts during an outage has no history, but it must still report the member as
 * unready.
 */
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
  assertWithin(reportedMs, AGENT_START_MS, 'the restarted agent reports the closed port');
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

/**
 * Waits for a healthy ensemble and returns the current roles, because the last scenario may have
 * changed the leader.
 */
async function waitForRoles({ ensemble }: ScenarioContext): Promise<{
  leader: Ensemble['members'][number];
  follower: Ensemble['members'][number];
  other: Ensemble['members'][number];
}> {
  await waitUntilSettled(ensemble);
  const { leader, followers } = groupByRole(ensemble);
  return { leader, follower: followers[0], other: followers[1] };
}
