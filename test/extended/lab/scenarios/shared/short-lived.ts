import assert from 'node:assert/strict';
import { type Ensemble, waitUntilHealthy } from '../../harness/ensemble.ts';
import { defineIsolation } from '../../harness/faults.ts';
import { getMember } from '../../harness/members.ts';
import { hasFinding } from '../../harness/watch.ts';
import { expectToStayReady, observe } from './system-scenarios.ts';

/** Asserts that all members stay healthy while short-lived connections open and close. */
export async function testShortLivedConnections(
  ensemble: Ensemble,
  role: string,
  forMs: number,
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const { watch, fabric } = ensemble;
  const disturbed = fabric.pods.map(({ index }) =>
    watch.when(
      index,
      forMs,
      ({ readyz, report }) => readyz === 503 || (report !== null && report.verdict !== 'healthy'),
    ),
  );
  const ended = fabric.pods.map(({ index }) =>
    watch.when(index, forMs, ({ report }) =>
      Boolean(
        report?.ports.some((port) => port.role === role && (port.states['time_wait'] ?? 0) > 0),
      ),
    ),
  );
  assert.deepEqual(
    await Promise.all(disturbed),
    fabric.pods.map(() => null),
    'every member stays ready and healthy',
  );
  const saw = (await Promise.all(ended)).filter((ms) => ms !== null);
  assert.ok(saw.length > 0, `links on the ${role} port came and went`);
}

/**
 * Isolates one member. All members must stay ready, because none can tell which side is isolated.
 * The `reporters` report a finding only if their server tries to connect, so that time is measured
 * but not asserted.
 */
export async function testUndetectableIsolation(
  ensemble: Ensemble,
  index: number,
  { reporters, timeoutMs }: { readonly reporters: readonly number[]; readonly timeoutMs: number },
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const { watch } = ensemble;
  const subject = getMember(ensemble, index);
  const stayed = expectToStayReady(ensemble, ensemble.members, timeoutMs);
  const reported = reporters.map((reporter) =>
    watch.when(
      reporter,
      timeoutMs,
      (state) => hasFinding(state, ['peer-connecting']) && state.report?.verdict === 'degraded',
    ),
  );
  const bounds = { notReadyWithinMs: null, timeoutMs };
  await observe(ensemble, 'isolated', subject, bounds, {
    ...defineIsolation(subject),
    during: async () => {
      const reportedMs = (await Promise.all(reported)).filter((ms) => ms !== null);
      await stayed();
      return reportedMs.length === 0
        ? null
        : { name: 'peer-connecting', seconds: Math.max(...reportedMs) / 1000 };
    },
  });
}
