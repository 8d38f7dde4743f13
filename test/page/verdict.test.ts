import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../src/common/model/report.ts';
import { renderPage } from '../../src/page/render.ts';
import type { PageState } from '../../src/page/view.ts';
import { createCheck, createPageState, NOW_MS, renderSection, STATES } from './states.ts';

function createState(state: Report['readiness']['state'], more: Partial<Report> = {}): PageState {
  const since = new Date(NOW_MS - 252_000).toISOString();
  const readiness = { state, by: null, since, until: null, reason: 'some reason' };
  return createPageState({ ready: state === 'ready', readiness, ...more });
}

const renderVerdict = (state: PageState): string => renderSection(state, 'verdict');

test('a healthy member that is not ready yet is neither green nor red', () => {
  for (const state of ['settling', 'awaiting-server'] as const) {
    const html = renderVerdict(createState(state)).split('</p>\n<div')[1] ?? '';
    assert.match(html, /class="verdict settling"/);
    assert.doesNotMatch(html, /\b(?:healthy|broken)"/, 'no other colour');
    assert.match(renderPage(createState(state)), /<title>◔ settling · /);
    assert.match(renderSection(createState(state), 'picture'), /class="box member settling"/);
  }
});

test('each readiness state has its own label', () => {
  const labels = (['ready', 'settling', 'awaiting-server', 'unknown', 'out'] as const).map(
    (state) => />([^<]*)<\/strong><\/p>/.exec(renderVerdict(createState(state)))?.[1],
  );
  assert.deepEqual(labels, [
    'ready',
    'settling',
    'waiting for the server',
    'readiness unknown',
    'not ready',
  ]);
});

test('the headline shows the time since the last change', () => {
  const since = (state: PageState) =>
    /<small>(.*?)<\/small>/.exec(renderVerdict(state))?.[1]?.replace(/<[^>]*>/g, '');
  assert.equal(since(createState('ready')), 'for 4 min 12 s');
  assert.equal(since(STATES.looking), 'for 1 min 12 s');
  assert.equal(since(STATES.leader), undefined, 'it has only begun');
});

test('a check that does not apply is not shown as passed', () => {
  const html = renderSection(
    createPageState({
      checks: [createCheck('peers', 'pass', 'not applicable: no link is required')],
    }),
    'checks',
  );
  assert.match(
    html,
    /<strong>peers<\/strong> <span class="status skipped">not applicable.*no link is required/,
  );
  assert.doesNotMatch(html, /class="pass"|>pass</);
});
