import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertWithin } from '../../../support/timing.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import type { Pod } from '../harness/fabric.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { getPodDnsName, writeHosts } from '../harness/resolver.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { type PodState, startWatch, type Watch } from '../harness/watch.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

const FINDING = 'stale-peer-address';
/** The finding needs a lookup after the member left, and one more 5 s later. */
const FOUND_MS = 45_000;
const NOT_READY_MS = 2_000;
const JOINED_MS = 90_000;

const skip = await checkRequirements(NEEDS.ensemble);

/**
 * The member with the highest id returns with a new address and is then elected. A follower that
 * has not restarted may still have the old address in its JVM's DNS cache.
 */
describe('a member comes back under another address', { skip }, () => {
  it('is reported by a member that dials the old address, until that member restarts', async () => {
    await withMovedLeader('kept', ['-Dsun.net.inetaddr.ttl=-1'], async (moved) => {
      const { ensemble, now, was, watch, fault } = moved;
      const found = watch.when(STAYED, FOUND_MS, (state) => findStaleAddress(state) !== undefined);
      const lost = watch.when(STAYED, FOUND_MS, ({ readyz }) => readyz === 503);
      await fault();
      const foundMs = await found;
      const finding = findStaleAddress(watch.states[STAYED]);
      assert.ok(foundMs !== null && finding !== undefined, `${FINDING} is missing`);
      for (const { address } of [was, now])
        assert.ok(finding.summary.includes(address), finding.summary);
      assert.equal(finding.certainty, 'confirmed');
      assert.match(finding.remedy, /networkaddress\.cache\.ttl/);
      // The finding can appear a moment before the loss of the leader changes the readiness.
      const lostMs = await lost;
      await watch.until(
        'the moved member leads and is ready',
        JOINED_MS,
        ([, , state]) => state?.mode === 'leader' && state.readyz === 200,
      );
      assert.notEqual(
        watch.states[STAYED]?.readyz,
        200,
        'the member must be unready because it cannot reach the leader',
      );
      assertWithin(lostMs, NOT_READY_MS, 'the member becomes unready');
      const repaired = Date.now();
      const server = ensemble.members[STAYED]?.server;
      await server?.stop();
      await server?.start();
      await waitUntilHealthy(watch);
      record({
        ...createEmptyOutcome(
          'plain, by names',
          'leader has a new address, DNS cache never expires',
        ),
        finding: { name: FINDING, seconds: foundMs / 1000 },
        readyAgain: (Date.now() - repaired) / 1000,
      });
    });
  });

  it('is followed without a restart if the JVM resolves names again, which is the default', async () => {
    await withMovedLeader('asked', [], async ({ watch, fault }) => {
      const found = watch.when(STAYED, FOUND_MS, (state) => findStaleAddress(state) !== undefined);
      // The member must lose its leader first, so that its earlier readiness does not count.
      const lost = watch.when(STAYED, FOUND_MS, ({ readyz }) => readyz === 503);
      const started = Date.now();
      await fault();
      assert.notEqual(await lost, null, 'the member must become unready when it loses its leader');
      await waitUntilHealthy(watch);
      const readyAgain = (Date.now() - started) / 1000;
      const foundMs = await found;
      record({
        ...createEmptyOutcome('plain, by names', 'leader has a new address, default DNS cache'),
        finding: foundMs === null ? null : { name: FINDING, seconds: foundMs / 1000 },
        readyAgain,
      });
    });
  });
});

/** The member that keeps running throughout the scenario. */
const STAYED = 0;

function waitUntilHealthy(watch: Watch): Promise<void> {
  return watch.until('all are ready, and no address is stale', JOINED_MS, (states) =>
    states.every((state) => state.readyz === 200 && findStaleAddress(state) === undefined),
  );
}

interface Moved {
  readonly ensemble: Ensemble;
  /** The member with the highest id, before and now. */
  readonly was: Pod;
  readonly now: Pod;
  /** Polls the moved member at its new address. */
  readonly watch: Watch;
  /** Restarts the server that leads, so that the moved member is elected. */
  readonly fault: () => Promise<void>;
}

async function withMovedLeader(
  label: string,
  jvm: readonly string[],
  act: (moved: Moved) => Promise<void>,
): Promise<void> {
  const ensemble = await createEnsemble(
    defineZooKeeper({ label: `moved-${label}`, server: { getHost: getPodDnsName, jvm } }),
    {
      agentArguments: (pod, fabric) => [
        ...['--members', fabric.pods.map(getPodDnsName).join(',')],
        ...['--pod-name', pod.name],
      ],
    },
  );
  let watch: Watch | undefined;
  try {
    const { fabric, resolver } = ensemble;
    const [first, second, was] = fabric.pods;
    const [, leading, member] = ensemble.members;
    assert.ok(first && second && was && leading && member);
    await startTogether(ensemble);
    await waitUntilSettled(ensemble);
    await member.server.stop('SIGKILL');
    await member.agent.stop('SIGKILL');
    const now = await fabric.renumber(was);
    const pods = [first, second, now];
    await writeHosts(now);
    await resolver.publish(pods);
    watch = startWatch({ ...fabric, pods }, ensemble.system.srvrPort);
    // The other two elect a leader first, so the moved member returns as a follower.
    await watch.until('the other two serve', JOINED_MS, (states) =>
      states.slice(0, 2).every(({ readyz }) => readyz === 200),
    );
    await Promise.all([member.server.start(), member.agent.start()]);
    await waitUntilHealthy(watch);
    const fault = async (): Promise<void> => {
      await leading.server.stop('SIGKILL');
      await leading.server.start();
    };
    await act({ ensemble, was, now, watch, fault });
  } finally {
    await watch?.stop();
    await ensemble.stop();
  }
}

function findStaleAddress(state: PodState | undefined) {
  return state?.report?.findings.find(({ code }) => code === FINDING);
}
