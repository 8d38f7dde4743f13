import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../../../support/programs.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import type { Fabric } from '../harness/fabric.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import { collectFindings } from '../harness/measure.ts';
import type { Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';

const skip = await checkRequirements(NEEDS.ensemble);

const WRITERS = 3;
const LOST = 0.08;
const LOSSY_MS = 75_000;
/** Smaller than the MTU of the pods' interfaces. */
const TUNNEL_BYTES = 1_300;
const BLACK_HOLE_MS = 12_000;
const SLOW_MS = 60_000;
/** This timeout is long because the probe keeps reporting packet loss for up to a minute. */
const QUIET_MS = 120_000;
/** A slow reader alternates between being paused and running for these times. */
const PAUSED_MS = 450;
const RUNS_MS = 50;

describe('degraded network paths and slow peers', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await createEnsemble(defineZooKeeper({ label: 'paths' }), {
      prepare: shrinkBuffers,
    });
    await startTogether(ensemble);
    await waitForNoFindings(ensemble);
  });
  after(() => ensemble.stop());

  /** Injects a fault under write load, and asserts that the member reports the finding in time. */
  async function expectFinding(
    code: string,
    scenario: string,
    { at, bytes, withinMs, fault }: PathFault,
  ): Promise<void> {
    const writers = Array.from({ length: WRITERS }, () => startWriter(ensemble, bytes));
    const raised = collectFindings(ensemble.watch, ensemble.fabric);
    const shown = ensemble.watch.when(
      at.pod.index,
      withinMs,
      ({ report }) => report?.findings.some((finding) => finding.code === code) ?? false,
    );
    const heal = await fault();
    const shownMs = await shown;
    await heal();
    for (const one of writers) await one.stop();
    console.log(`${scenario}: findings ${raised() || 'none'}`);
    const seconds = shownMs === null ? null : shownMs / 1000;
    record({ ...createEmptyOutcome('plain', scenario), finding: { name: code, seconds } });
    await waitForNoFindings(ensemble);
    assert.notEqual(shownMs, null, `${code} is missing`);
  }

  it('reports packet loss', async () => {
    const { leader, followers } = groupByRole(ensemble);
    await expectFinding('lossy-link', `${LOST * 100} % of the packets to a follower lost`, {
      at: leader,
      bytes: 4_000,
      withinMs: LOSSY_MS,
      fault: async () => {
        const partition = await ensemble.fabric.dropRandomly(leader.pod, followers[0].pod, LOST);
        return () => partition.heal();
      },
    });
  });

  it('reports an MTU black hole', async () => {
    const { leader, followers } = groupByRole(ensemble);
    await expectFinding(
      'mtu-black-hole',
      `packets above ${TUNNEL_BYTES} bytes to a follower dropped`,
      {
        at: leader,
        bytes: 20_000,
        withinMs: BLACK_HOLE_MS,
        fault: async () => {
          const partition = await ensemble.fabric.dropLargePackets(
            leader.pod,
            followers[0].pod,
            TUNNEL_BYTES,
          );
          return () => partition.heal();
        },
      },
    );
  });

  it('reports a follower that reads too slowly', async () => {
    const { leader, followers } = groupByRole(ensemble);
    await expectFinding('slow-peer', 'a follower is paused 90 % of the time', {
      at: leader,
      bytes: 20_000,
      withinMs: SLOW_MS,
      fault: async () => slowDown(followers[0]),
    });
  });
});

/** With small receive buffers, a little data is enough to fill the window of a slow reader. */
async function shrinkBuffers({ pods }: Fabric): Promise<void> {
  for (const { namespace } of pods) {
    await run(
      'ip',
      ['netns', 'exec', namespace, 'tee', '/proc/sys/net/ipv4/tcp_rmem'],
      '4096 16384 32768',
    );
  }
}

/** Waits until all members are ready and earlier findings have cleared. */
async function waitForNoFindings(ensemble: Ensemble): Promise<void> {
  await waitUntilSettled(ensemble);
  await ensemble.watch.until(
    'all warnings and critical findings have cleared',
    QUIET_MS,
    (states) =>
      states.every(({ report }) =>
        (report?.findings ?? []).every(({ severity }) => severity === 'info'),
      ),
  );
}

interface PathFault {
  readonly at: Member;
  /** The size of each write. */
  readonly bytes: number;
  readonly withinMs: number;
  /** Injects the fault and returns a function that repairs it. */
  readonly fault: () => Promise<() => Promise<void>>;
}

function startWriter(ensemble: Ensemble, bytes: number): ReturnType<typeof startInFabric> {
  // The leader's own clients do not wait for the follower that is broken.
  const { leader } = groupByRole(ensemble);
  const args = [String(PORTS.client), leader.pod.address, `--bytes=${bytes}`];
  return startInFabric(ensemble.fabric, 'extended/lab/harness/writer.ts', args, () => {});
}

/** Pauses and resumes a server in a loop. Returns a function that ends the loop. */
function slowDown({ server }: Member): () => Promise<void> {
  let isOver = false;
  const turns = (async () => {
    while (!isOver) {
      server.signal('SIGSTOP');
      await sleep(PAUSED_MS);
      server.signal('SIGCONT');
      await sleep(RUNS_MS);
    }
  })();
  return async () => {
    isOver = true;
    await turns;
  };
}
