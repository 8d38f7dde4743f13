import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Transition } from '../../src/common/model/transition.ts';
import { createPageState, NOW, renderSection } from './states.ts';

const FINDING: Transition = {
  at: NOW,
  kind: 'finding',
  from: 'none',
  to: 'no-quorum',
  lastedMs: null,
  detail: 'A summary.',
};

function render(changes: readonly Partial<Transition>[]): string {
  const transitions = changes.map((change) => ({ ...FINDING, ...change }));
  return renderSection(createPageState({}, { transitions }), 'transitions');
}

function listLines(html: string): readonly string[] {
  return (html.match(/<span title.*?<\/li>/g) ?? []).map((line) => line.replace(/<[^>]*>/g, ''));
}

test('each notable change takes one line, newest first', () => {
  const html = render([
    { kind: 'mesh', from: 'unknown/unknown', to: 'none/none' },
    { kind: 'ready', from: 'ready', to: 'not-ready', lastedMs: 50_000 },
    FINDING,
    { from: 'no-quorum', severity: 'critical', lastedMs: 10_000 },
    { from: 'no-quorum', to: 'none', lastedMs: 19_000 },
    { kind: 'role', from: 'looking', to: 'learner', lastedMs: 39_800 },
  ]);
  assert.deepEqual(listLines(html), [
    'role: looking → follower after 39 s',
    'no-quorum resolved after 19 s',
    'no-quorum is now critical after 10 s',
    'no-quorum found',
    'became not ready after 50 s',
  ]);
});

test('older changes are collapsed', () => {
  const parts = render(Array(20).fill(FINDING)).split('<details');
  assert.deepEqual(
    parts.map((part) => listLines(part).length),
    [8, 12],
  );
});

test('the section is empty if nothing has changed', () => {
  assert.equal(render([]), '');
});

test('simultaneous changes share one permalink', () => {
  assert.deepEqual(render([FINDING, FINDING]).match(/<a [^>]*>/g), [
    `<a id="at=${NOW}" href="#at=${NOW}">`,
  ]);
});
