import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { assertWithin } from '../../../support/timing.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import type { Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

/** A stop needs two rounds of peer queries. This limit assumes that neither is late. */
const RELEASED_WITHIN_MS = 6_000;
const TIMEOUT_MS = 30_000;

const skip = await checkRequirements(NEEDS.ensemble);

describe('/stop-allowed on real members', { skip }, () => {
  let ensemble: Ensemble;
  beforeEach(async () => {
    ensemble = await createEnsemble(defineZooKeeper({ label: 'hold' }), {
      agentArguments: () => ['--ask=peers'],
    });
    await startTogether(ensemble);
    await waitUntilSettled(ensemble);
  });
  // Each test needs a new ensemble, because a member whose stop was approved counts as stopping for
  // two minutes.
  afterEach(() => ensemble.stop());

  it('allows one of two simultaneous stops, and holds the other until the first member is back', async () => {
    const [first, second] = groupByRole(ensemble).followers;
    const asked = requestStops(ensemble, [second, first]);
    const lower = await asked.next();
    assert.deepEqual([lower.status, lower.address], [200, first.pod.address]);
    try {
      await waitForStopState(ensemble, second, 'held');
      await first.server.stop();
      await ensemble.watch.until('the first is seen to be gone', TIMEOUT_MS, (states) => {
        const state = states[first.pod.index];
        return state?.mode === 'refused' && state.readyz === 503;
      });
    } finally {
      // A wrongly approved stop also causes a timeout above. This assertion replaces that
      // TimingError, so that CI does not retry the test.
      assert.equal(asked.answers(), 1, 'the second stop is held while the first server is away');
    }
    await first.server.start();
    const higher = await asked.next();
    assert.deepEqual([higher.status, higher.address], [200, second.pod.address]);
    await asked.stop();
    await second.server.stop();
    await ensemble.watch.until('the second is gone', TIMEOUT_MS, (states) => {
      return states[second.pod.index]?.mode === 'refused';
    });
    await second.server.start();
    await waitUntilSettled(ensemble);
    assertWithin(lower.tookMs, RELEASED_WITHIN_MS, 'the first stop is allowed');
  });

  it('holds a stop while a member is isolated, and allows it after the repair', async () => {
    const { leader, followers } = groupByRole(ensemble);
    const [isolated, other] = followers;
    const partition = await ensemble.fabric.isolate(isolated.pod);
    const isolatedMs = performance.now();
    // The other follower learns of the partition from its peers a few seconds later. Until then it
    // allows a stop.
    await ensemble.watch.until('all members have detected the partition', TIMEOUT_MS, (states) => {
      return states[isolated.pod.index]?.readyz === 503 && performance.now() - isolatedMs > 8_000;
    });
    const asked = requestStops(ensemble, [other, leader]);
    try {
      await Promise.all(
        [other, leader].map((member) => waitForStopState(ensemble, member, 'held')),
      );
      const before = performance.now();
      await ensemble.watch.until('the leader still leads', TIMEOUT_MS, (states) => {
        return states[leader.pod.index]?.mode === 'leader' && performance.now() - before > 5_000;
      });
    } finally {
      // As above, a wrongly approved stop must not end as a TimingError.
      assert.equal(asked.answers(), 0, 'both stops are held while a member is isolated');
    }
    const healedMs = performance.now();
    await partition.heal();
    const released = await asked.next();
    const tookMs = performance.now() - healedMs;
    assert.equal(released.status, 200);
    await asked.stop();
    record(
      createEmptyOutcome(
        'plain',
        `a stop held with a member isolated: released ${(tookMs / 1000).toFixed(1)} s after it healed`,
      ),
    );
  });
});

interface Answer {
  readonly address: string;
  readonly status: number;
  readonly tookMs: number;
}

/** Requests stops for several members at once, as their preStop hooks would. */
function requestStops({ fabric }: Ensemble, members: readonly Member[]) {
  const lines: string[] = [];
  let awaited: (() => void) | null = null;
  let taken = 0;
  const addresses = members.map(({ pod }) => pod.address);
  const program = startInFabric(
    fabric,
    'extended/lab/harness/stop-client.ts',
    ['60s', ...addresses],
    (line) => {
      lines.push(line);
      awaited?.();
    },
  );
  return {
    answers: () => lines.length,
    stop: () => program.stop(),
    async next(): Promise<Answer> {
      while (lines[taken] === undefined) {
        await new Promise<void>((resolve) => {
          awaited = resolve;
        });
      }
      const [address = '', status = '', tookMs = ''] = lines[taken]?.split(' ') ?? [];
      taken += 1;
      return { address, status: Number(status), tookMs: Number(tookMs) };
    },
  };
}

function waitForStopState(
  { watch }: Ensemble,
  { pod }: Member,
  state: 'held' | 'going',
): Promise<void> {
  return watch.until(`${pod.name} reports its stop as ${state}`, TIMEOUT_MS, (states) => {
    return states[pod.index]?.report?.stopping?.state === state;
  });
}
