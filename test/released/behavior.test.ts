import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { buildProgram } from '../support/built-program.ts';
import { readBehavior } from './behavior.ts';
import { FILTERED_COMMANDS } from './listings.ts';
import { findRegressions, RECORDS } from './records.ts';

/** The recorded results that were wrong, by release. Correcting them is not a regression. */
const WRONG_RESULTS: Readonly<Record<string, readonly string[]>> = {
  // This release could not evaluate these listings. The record of e45587d has the right results.
  '6d21a2e7': FILTERED_COMMANDS.map((command) => `/behavior/listings/${command}/`),
};

const installed = resolve(buildProgram().path, '../..');
const current = await readBehavior({ installed, deploy: resolve('deploy') });

for (const [name, { behavior }] of RECORDS) {
  // The record of the first release covers only its interface and stored files.
  if (behavior === undefined) continue;
  test(`streams, members, listings and ensembles give the results of ${name}`, () => {
    const regressions = findRegressions(current, behavior, '/behavior').filter(
      (path) => !WRONG_RESULTS[name]?.some((prefix) => path.startsWith(prefix)),
    );
    assert.equal(regressions.length, 0, regressions.join('\n'));
  });
}
