import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { startComparingEnsemble, writeBurst } from './shared/divergence.ts';

const DURATION_MS = 600_000;
const skip = await checkRequirements(NEEDS.ensemble);

test('no divergence is reported in ten minutes of mixed load with restarts', {
  skip,
}, async (t) => {
  const ensemble = await startComparingEnsemble('divergence-soak');
  t.after(() => ensemble.stop());
  const counts = { equal: 0, diverged: 0 };
  ensemble.watch.subscribe((sample) => {
    const diverged = sample.kind === 'report' ? sample.report.quorum.dataDiverged : undefined;
    if (diverged !== undefined) counts[diverged ? 'diverged' : 'equal'] += 1;
  });
  const endMs = performance.now() + DURATION_MS;
  for (let round = 0; performance.now() < endMs; round++) {
    const member = ensemble.members[round % 3];
    assert.ok(member);
    await writeBurst(ensemble, member, `round-${round}`, [1, 30, 1_000, 5][round % 4] ?? 1, 20);
    // The pauses are part of the load, because the sidecars compare only stable readings.
    await sleep((round % 5) * 2_500);
    if (round % 7 !== 6) continue;
    await member.server.stop('SIGKILL');
    await member.server.start();
    await waitUntilSettled(ensemble);
  }
  t.diagnostic(`${counts.equal} reports compared equal data`);
  assert.equal(counts.diverged, 0);
  assert.ok(counts.equal > 0);
});
