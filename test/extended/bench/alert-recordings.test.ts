/** Scores the shipped rules on recordings of real ensembles. test/extended/lab/README.md says how to add one. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { deployFolder } from '../../deploy/render.ts';
import { resolveTestPath } from '../../runner/parts.ts';
import { skipWithout } from '../../support/tools.ts';
import { evaluateRules } from '../lab/accuracy/alerts/evaluate.ts';
import { loadRecording } from '../lab/accuracy/alerts/recording.ts';
import { findOutages, scorePages } from '../lab/accuracy/alerts/score.ts';

const skip = skipWithout('promtool');
const FOLDER = resolveTestPath('fixtures/alerts');
const RULES_FILE = join(deployFolder, 'prometheus/rules.yaml');
const MAX_DELAY_SECONDS = { unbroken: 150, interrupted: 300 };

for (const file of readdirSync(FOLDER)) {
  test(`the rules page if and only if writes fail: ${file}`, { skip }, () => {
    const recording = loadRecording(join(FOLDER, file));
    const evaluations = evaluateRules(RULES_FILE, recording, 'sidecar');
    const { outages, falsePages } = scorePages(findOutages(recording), evaluations);
    assert.deepEqual(falsePages, []);
    for (const { startSeconds, endSeconds, failedSeconds, page } of outages) {
      const kind = failedSeconds === endSeconds - startSeconds ? 'unbroken' : 'interrupted';
      assert.ok(page, `the outage that began at ${startSeconds} s did not page`);
      assert.ok(
        page.delaySeconds <= MAX_DELAY_SECONDS[kind],
        `the page took ${page.delaySeconds} s`,
      );
      assert.equal(page.resolvedEarly, false);
    }
  });
}
