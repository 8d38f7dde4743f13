import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createEnsemble, type Ensemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { getPodDnsName, type Resolver } from '../harness/resolver.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { deleteAll, type Policy, rollOut } from '../harness/stateful-set.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

/**
 * Two members may each wait 30 s before an unpublished name counts as a deadlock, and the servers
 * also need an election.
 */
const TIMEOUT_MS = 180_000;
const FINDING = 'bootstrap-unpublished';
/** Longer than the 30 s after which an unpublished name would count as a deadlock. */
const STRICT_MS = 40_000;

const skip = await checkRequirements(NEEDS.ensemble);

describe('three members that find each other by names', { skip, concurrency: true }, () => {
  it('requires a quorum if the Service publishes unready pods', async () => {
    await withNames('published', async (ensemble, resolver) => {
      const policy = { management: 'Parallel', publishNotReadyAddresses: true } as const;
      for (const what of ['first start', 'full restart']) {
        const bootstrapped = collectBootstraps(ensemble);
        await measureRollout(`${what}, names published always`, ensemble, resolver, policy);
        assert.deepEqual(bootstrapped(), [], 'readiness must be strict');
        await deleteAll(ensemble, resolver);
      }
    });
  });

  it('also requires a quorum under OrderedReady, so the second pod is never created', async () => {
    await withNames('ordered', async (ensemble, resolver) => {
      const policy = { management: 'OrderedReady', publishNotReadyAddresses: true } as const;
      const bootstrapped = collectBootstraps(ensemble);
      await assert.rejects(
        rollOut(ensemble, resolver, policy, STRICT_MS),
        /not rolled out .*: zk-0 ready false$/,
      );
      assert.deepEqual(bootstrapped(), [], 'readiness must be strict');
      assert.equal(ensemble.watch.states[0]?.report?.role, 'looking');
      record(createEmptyOutcome('plain, by names', 'names published always, OrderedReady: waits'));
    });
  });

  it("starts under OrderedReady with the gate's setting, and after all pods are lost", async () => {
    await withNames(
      'gated',
      async (ensemble, resolver) => {
        const policy = { management: 'OrderedReady', publishNotReadyAddresses: true } as const;
        for (const what of ['first start', 'full restart']) {
          const reasons = collectReasons(ensemble);
          await measureRollout(`${what}, gated, OrderedReady`, ensemble, resolver, policy);
          assert.ok(reasons().includes('zk-0: zk-1'), reasons().join('\n'));
          await deleteAll(ensemble, resolver);
        }
      },
      ['--bootstrap=false'],
    );
  });

  it('does not deadlock under OrderedReady if only ready pods are published', async () => {
    await withNames('unpublished', async (ensemble, resolver) => {
      const policy = { management: 'OrderedReady', publishNotReadyAddresses: false } as const;
      for (const what of ['first start', 'full restart']) {
        const bootstrapped = collectBootstraps(ensemble);
        await measureRollout(
          `${what}, only ready pods published, OrderedReady`,
          ensemble,
          resolver,
          policy,
        );
        const names = bootstrapped();
        assert.ok(names.includes('zk-0'), 'the first pod must be let through');
        assert.ok(!names.some((name) => name.includes('without')), names.join());
        await deleteAll(ensemble, resolver);
      }
    });
  });
});

async function withNames(
  label: string,
  act: (ensemble: Ensemble, resolver: Resolver) => Promise<void>,
  more: readonly string[] = [],
): Promise<void> {
  const ensemble = await createEnsemble(
    defineZooKeeper({ label, server: { getHost: getPodDnsName } }),
    {
      getHost: getPodDnsName,
      agentArguments: () => more,
      prepare: (_, resolver) => resolver.publish([]),
    },
  );
  try {
    await act(ensemble, ensemble.resolver);
  } finally {
    await ensemble.stop();
  }
}

async function measureRollout(
  scenario: string,
  ensemble: Ensemble,
  resolver: Resolver,
  policy: Policy,
): Promise<void> {
  const started = Date.now();
  await rollOut(ensemble, resolver, policy, TIMEOUT_MS);
  await waitUntilSettled(ensemble);
  const readyAgain = (Date.now() - started) / 1000;
  record({ ...createEmptyOutcome('plain, by names', scenario), readyAgain });
}

/**
 * Collects the members that were ready only because of the bootstrap rule, and marks those that
 * lacked its finding.
 */
function collectBootstraps({ watch, members }: Ensemble): () => string[] {
  const names = new Set<string>();
  const unsubscribe = watch.subscribe((sample) => {
    if (sample.kind !== 'report' || !sample.report.bootstrap) return;
    const named = sample.report.findings.some(({ code }) => code === FINDING);
    names.add(`${members[sample.pod]?.pod.name}${named ? '' : ` without ${FINDING}`}`);
  });
  return () => {
    unsubscribe();
    return [...names];
  };
}

/** Collects `MEMBER: MISSING_POD` for each member that was ready without a quorum. */
function collectReasons({ watch, members }: Ensemble): () => string[] {
  const reasons = new Set<string>();
  const unsubscribe = watch.subscribe((sample) => {
    if (sample.kind !== 'report' || !sample.report.bootstrap) return;
    const missing = /zk-\d/.exec(sample.report.readiness.reason)?.[0];
    reasons.add(`${members[sample.pod]?.pod.name}: ${missing}`);
  });
  return () => {
    unsubscribe();
    return [...reasons];
  };
}
