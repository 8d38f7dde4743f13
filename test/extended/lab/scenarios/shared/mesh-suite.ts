import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Agreement, watchAgreement } from '../../harness/agreement.ts';
import { createEnsemble, type Ensemble, startTogether } from '../../harness/ensemble.ts';
import type { MeshOptions } from '../../harness/mesh.ts';
import { expectOutOfQuorum } from '../../harness/metrics.ts';
import { groupByRole, runScenario, waitUntilSettled } from '../../harness/scenario.ts';
import { defineZooKeeper } from '../../systems/zookeeper/zookeeper.ts';
import {
  DETECTION_MS,
  type ScenarioContext,
  testHungFollower,
  testIsolatedFollower,
  testIsolatedLeader,
  testKilledFollower,
  testKilledLeader,
} from './core-scenarios.ts';
import { testClientStorm } from './steady-scenarios.ts';

interface Suite {
  /** The network's name in the table of results. */
  readonly network: string;
  readonly skip: string | false;
  readonly mesh: MeshOptions;
}

/** Defines the tests for three members behind a mesh that delivers from 127.0.0.6. */
export function defineMeshSuite({ network, skip, mesh }: Suite): void {
  describe(`three members behind a mesh that delivers from 127.0.0.6: ${network}`, { skip }, () => {
    let ensemble: Ensemble;
    let agreement: Agreement;
    const getContext = (): ScenarioContext => ({ network, ensemble, agreement });

    before(async () => {
      ensemble = await createEnsemble(defineZooKeeper({ label: 'mesh' }), { mesh });
      agreement = watchAgreement(ensemble);
      await startTogether(ensemble);
      await waitUntilSettled(ensemble);
    });
    after(() => ensemble.stop());

    it('recognises the mesh and how it delivers', () => {
      for (const { report } of ensemble.watch.states) {
        assert.equal(report?.mesh.kind, 'istio-sidecar');
        // The follower with the highest ID opens all of its connections, so it may have seen no delivery.
        const hasInbound = report.links.some(({ direction }) => direction === 'inbound');
        assert.match(
          report.mesh.inbound,
          hasInbound ? /^passthrough$/ : /^(?:passthrough|unknown)$/,
        );
      }
    });
    // The storm comes first, because the retransmissions of a partition count as packet loss for a minute.
    it('stays ready through a storm of clients', () => testClientStorm(getContext()));
    it('detects a killed follower and its return', () => testKilledFollower(getContext()));
    it('detects a killed leader and its return', () => testKilledLeader(getContext()));
    it('reports the stalled connection to an isolated follower', () =>
      testIsolatedFollower(getContext()));
    it('detects an isolated leader before ZooKeeper does', () => testIsolatedLeader(getContext()));
    it('detects a hung process', () => testHungFollower(getContext()));

    it('detects a killed proxy and its return', async () => {
      await waitUntilSettled(ensemble);
      const [follower] = groupByRole(ensemble).followers;
      const { proxy } = follower;
      assert.ok(proxy !== null);
      await runScenario(ensemble, agreement, {
        network,
        name: "follower's proxy killed, restarted",
        subject: follower,
        fault: () => proxy.stop('SIGKILL'),
        repair: () => proxy.start(),
        timeoutMs: 6000,
        notReadyWithinMs: DETECTION_MS,
        finding: { at: follower, code: 'no-quorum' },
        metric: expectOutOfQuorum(follower),
      });
    });
  });
}
