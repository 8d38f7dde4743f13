import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { watchAgreement } from '../harness/agreement.ts';
import { assertSourcesAgree } from '../harness/both-sources.ts';
import { createEnsemble, startTogether } from '../harness/ensemble.ts';
import { HAPROXY } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';
import { collectAlarms } from './shared/steady-scenarios.ts';

const MESH = { ...HAPROXY, delivery: 'loopback' } as const;
const FINDING = 'mesh-loopback-delivery';
/**
 * The finding needs ten seconds of failed connection attempts, and the servers back off between
 * attempts.
 */
const FINDING_TIMEOUT_MS = 60_000;
const WATCHED_MS = 10_000;

const skip = await checkRequirements(NEEDS.mesh);

describe('three members behind a mesh that delivers to 127.0.0.1', {
  skip,
  concurrency: true,
}, () => {
  it('reports the mesh if the peer ports listen only on the pod address', async () => {
    const ensemble = await createEnsemble(defineZooKeeper({ label: 'loopback' }), { mesh: MESH });
    try {
      const agreement = watchAgreement(ensemble);
      const named = Promise.all(
        ensemble.members.map(({ pod }) =>
          ensemble.watch.when(
            pod.index,
            FINDING_TIMEOUT_MS,
            ({ report }) => report?.findings.some(({ code }) => code === FINDING) ?? false,
          ),
        ),
      );
      await startTogether(ensemble);
      const namedMs = await named;
      const slowestMs = Math.max(...namedMs.map((ms) => ms ?? Number.POSITIVE_INFINITY));
      record({
        ...createEmptyOutcome('mesh, old loopback delivery', 'start, pod-IP listeners'),
        notReady: 0,
        finding: { name: FINDING, seconds: slowestMs / 1000 },
      });
      await ensemble.watch.until('no member is ready', WATCHED_MS, (states) =>
        states.every(({ readyz }) => readyz === 503),
      );
      await assertSourcesAgree(ensemble.watch, ensemble.fabric, 'the mesh delivers to loopback');
      for (const state of ensemble.watch.states) {
        assert.equal(state.report?.role, 'looking');
        assert.equal(state.report.ready, false);
        assert.equal(state.mode, 'not-serving');
      }
      assert.ok(Number.isFinite(slowestMs), `${FINDING} named after ${namedMs} ms`);
      assert.deepEqual(await agreement.takeDisagreements(), []);
    } finally {
      await ensemble.stop();
    }
  });

  it('reports nothing if the peer ports listen on all addresses', async () => {
    const server = { configuration: ['quorumListenOnAllIPs=true'] };
    const ensemble = await createEnsemble(defineZooKeeper({ label: 'wildcard', server }), {
      mesh: MESH,
    });
    try {
      const agreement = watchAgreement(ensemble);
      await startTogether(ensemble);
      await waitUntilSettled(ensemble);
      const alarms = collectAlarms(ensemble);
      await sleep(WATCHED_MS);
      record(createEmptyOutcome('mesh, old loopback delivery', 'healthy, wildcard listeners'));
      assert.deepEqual(alarms(), []);
      assert.deepEqual(await agreement.takeDisagreements(), []);
      // A follower with the highest ID opens all its connections itself, so it cannot see how the mesh delivers.
      const receiving = ensemble.watch.states.filter(({ report }) =>
        report?.links.some(({ direction }) => direction === 'inbound'),
      );
      assert.ok(receiving.length >= 2, `${receiving.length} members have an inbound connection`);
      for (const { report } of receiving) {
        assert.deepEqual(report?.mesh, { kind: 'istio-sidecar', inbound: 'loopback' });
      }
    } finally {
      await ensemble.stop();
    }
  });
});
