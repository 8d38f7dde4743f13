import assert from 'node:assert/strict';
import { test } from 'node:test';
import { caseNames, checkCase, readExpectation } from './cases.ts';

test('the listing fixtures are found', () => {
  assert.notEqual(caseNames.length, 0);
});

for (const name of caseNames) {
  test(`listing ${name}: ${readExpectation(name).why}`, () => checkCase(name));
}
