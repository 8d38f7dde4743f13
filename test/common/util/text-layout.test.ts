import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseLineWidth, wrapTextToWidth } from '../../../src/common/util/text-layout.ts';

test('the line width follows the terminal between 50 and 100 columns, and defaults to 100', () => {
  assert.equal(chooseLineWidth(undefined, undefined), 100);
  assert.equal(chooseLineWidth(undefined, 72), 72);
  assert.equal(chooseLineWidth(undefined, 20), 50);
  assert.equal(chooseLineWidth(undefined, 250), 100);
});

test("a numeric COLUMNS overrides the terminal's width", () => {
  assert.equal(chooseLineWidth('64', 80), 64);
  for (const wrong of ['', '0', '-5', 'wide', '6e1']) assert.equal(chooseLineWidth(wrong, 80), 80);
});

test('lines are broken between words, and a longer word has a line of its own', () => {
  assert.deepEqual(wrapTextToWidth('one two three', 7), ['one two', 'three']);
  assert.deepEqual(wrapTextToWidth('a incomprehensible b', 5), ['a', 'incomprehensible', 'b']);
});
