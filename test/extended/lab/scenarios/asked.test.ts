import { describe, it } from 'node:test';
import { assertWithin } from '../../../support/timing.ts';
import { createEnsemble, startTogether, waitForRegularHeartbeats } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

/** Querying the peers must detect the partition sooner than the sockets and the server's status do. */
const DETECTION_MS = 4_000;
const TIMEOUT_MS = 20_000;

const skip = await checkRequirements(NEEDS.ensemble);

describe('three members whose probes query the server and each other', { skip }, () => {
  it('detect an isolated follower within seconds', async () => {
    const ensemble = await createEnsemble(defineZooKeeper({ label: 'asked' }), {
      agentArguments: () => ['--ask=server,peers'],
    });
    try {
      await startTogether(ensemble);
      await waitUntilSettled(ensemble);
      const [follower] = groupByRole(ensemble).followers;
      // A sidecar that has never responded may be absent, so its timeouts would prove nothing.
      await ensemble.watch.until('the follower has heard from both peers', TIMEOUT_MS, (states) => {
        const series = Object.entries(states[follower.pod.index]?.series ?? {});
        return (
          series.filter(([name, up]) => name.includes('peer_probe_up') && up === 1).length === 2
        );
      });
      await waitForRegularHeartbeats(ensemble, follower);
      // The poller still reaches the probe, because only traffic between pods is dropped.
      const detected = ensemble.watch.when(
        follower.pod.index,
        TIMEOUT_MS,
        ({ readyz }) => readyz === 503,
      );
      const partition = await ensemble.fabric.isolate(follower.pod);
      const detectedMs = await detected;
      await partition.heal();
      record({
        ...createEmptyOutcome('plain', 'follower isolated, probes query each other'),
        notReady: detectedMs === null ? null : detectedMs / 1000,
      });
      assertWithin(detectedMs, DETECTION_MS, 'the follower becomes unready');
      await waitUntilSettled(ensemble);
    } finally {
      await ensemble.stop();
    }
  });
});
