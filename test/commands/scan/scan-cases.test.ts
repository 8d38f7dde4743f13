import assert from 'node:assert/strict';
import { test } from 'node:test';
import { caseNames, checkCase, readExpectation } from './cases.ts';

/** Cases that the judging does not yet get right, and why. A case that passes must go from this table. */
const PENDING: ReadonlyMap<string, string> = new Map();

test('there are cases, and every pending one is among them', () => {
  assert.ok(caseNames.length > 30);
  for (const name of PENDING.keys()) assert.ok(caseNames.includes(name), name);
});

for (const name of caseNames) {
  const pending = PENDING.get(name);
  if (pending === undefined) {
    test(`a listing as it was posted is judged as a good operator would: ${name}, ${readExpectation(name).why}`, () =>
      checkCase(name));
  } else {
    test(`still wrong for ${pending}: ${name}`, async () => {
      await assert.rejects(checkCase(name), `${name} is right now: take it from the table`);
    });
  }
}
