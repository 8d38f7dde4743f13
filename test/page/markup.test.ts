import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { adviseFasterElections } from '../../src/agent/report/findings/mesh/remedies.ts';
import { escapeMarkup, markup } from '../../src/page/markup.ts';

test('strings are escaped and markup is kept', () => {
  const inner = markup`<b title="${'"'}">${'<x>'}</b>`;
  assert.equal(inner.text, '<b title="&quot;">&lt;x&gt;</b>');
  assert.equal(markup`<p>${[inner, inner]}${3}</p>`.text, `<p>${inner.text}${inner.text}3</p>`);
});

test('invisible characters are shown as escape sequences', () => {
  assert.equal(escapeMarkup('zk\u202e0\u0000\n\ud800'), 'zk\\u{202e}0\\u{0}\\u{a}\\u{d800}');
});

test('very long values are truncated, but a remedy with a manifest is not', () => {
  assert.ok(escapeMarkup('x'.repeat(1_000_000)).length < 3_000);
  assert.doesNotMatch(escapeMarkup(adviseFasterElections([2888, 3888], '1.31.0')), /…/);
});

test('escaped text contains no markup or control characters', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      assert.doesNotMatch(
        escapeMarkup(text),
        /[<>"'\p{Cc}\p{Cf}\p{Cs}]|&(?!(amp|lt|gt|quot|#39);)/u,
      );
    }),
  );
});
