import assert from 'node:assert/strict';
import { test } from 'node:test';
import { measureAccuracy } from '../accuracy/benchmark.ts';
import { parseAccuracyOptions } from '../accuracy/options.ts';
import { hasLastingError } from '../accuracy/score.ts';
import { formatSummary, listFailures } from '../accuracy/summary.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';

const skip = await checkRequirements(NEEDS.mesh);

test('readiness matches committed writes during a few seeded faults', { skip }, async () => {
  const options = parseAccuracyOptions({}, true);
  const results = await measureAccuracy(options);
  console.log(formatSummary(results));
  const phases = results.flatMap((result) => result.phases);
  const timelines = phases.map(({ timeline }) => timeline).join('\n');
  assert.deepEqual(listFailures(results), [], timelines);
  assert.deepEqual(listFailures(results, 'default'), [], timelines);
  assert.equal(phases.length, options.faultCount);
  assert.ok(
    phases.some(({ scores: { tcp } }) => tcp !== undefined && hasLastingError(tcp)),
    `a TCP check must miss at least one fault, or the faults had no effect\n${timelines}`,
  );
});
