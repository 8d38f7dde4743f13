import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { buildTestProgramCommand, run } from '../../../support/programs.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { startComparingEnsemble, writeBurst } from './shared/divergence.ts';

/** A sidecar shares a new reading every 30 s. */
const TIMEOUT_MS = 90_000;
const skip = await checkRequirements(NEEDS.ensemble);

test('a member that ran standalone and rejoined is named, stays ready, and holds stops', {
  skip,
}, async (t) => {
  const ensemble = await startComparingEnsemble('divergence');
  t.after(() => ensemble.stop());
  const { leader, followers } = groupByRole(ensemble);
  const [member] = followers;
  assert.equal(await writeBurst(ensemble, leader, 'before', 3), 'done');
  const path = join(member.directory, 'zoo.cfg');
  const config = await readFile(path, 'utf8');
  await member.server.stop();
  await writeFile(path, config.replace(/^(?:server\.|standaloneEnabled).*$/gm, ''));
  await member.server.start();
  await ensemble.watch.until('the member runs standalone', TIMEOUT_MS, (states) => {
    return states[member.pod.index]?.mode === 'standalone';
  });
  assert.equal(await writeBurst(ensemble, member, 'alone', 10), 'done');
  await member.server.stop();
  // The leader gets further ahead, so it sends the member only the transactions that seem missing.
  assert.equal(await writeBurst(ensemble, leader, 'together', 1, 50), 'done');
  await writeFile(path, config);
  await member.server.start();
  await waitUntilSettled(ensemble);
  assert.equal(await writeBurst(ensemble, leader, 'after', 1), 'done');
  await ensemble.watch.until('all sidecars name the member', TIMEOUT_MS, (states) =>
    states.every(({ report }, index) => {
      const finding = report?.findings.find(({ code }) => code === 'data-diverged');
      const name = index === member.pod.index ? report?.member.name : member.pod.address;
      return finding?.certainty === 'confirmed' && finding.summary.includes(`of ${name} `);
    }),
  );
  assert.deepEqual(
    ensemble.watch.states.map(({ readyz }) => readyz),
    [200, 200, 200],
  );
  const client = buildTestProgramCommand(
    'extended/lab/harness/stop-client.ts',
    '8s',
    leader.pod.address,
  );
  const answer = await run('ip', ['netns', 'exec', ensemble.fabric.namespace, ...client]);
  assert.match(answer, / 503 /, "the leader's stop must be held");
  await ensemble.watch.until('the leader reports the reason', TIMEOUT_MS, (states) =>
    /data differs/.test(states[leader.pod.index]?.report?.stopping?.reason ?? ''),
  );
});
