import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PageState } from '../../../src/http/page/view.ts';
import { buildEnsembleView } from '../../../src/quorum/ensemble/view.ts';
import { buildEvidence, capturedReports } from '../../report/captured-ensemble.ts';
import { createPageState, link, renderSection, STATES } from './states.ts';

const pictureOf = (state: PageState): string => renderSection(state, 'picture');

/** The page of a captured follower that asks the others. */
async function captured(moment: string): Promise<PageState> {
  const [dead, own, leader] = await capturedReports(moment);
  assert.ok(dead && own && leader);
  return createPageState(own, { ensemble: buildEnsembleView(buildEvidence([own, dead, leader])) });
}

test('a dead voter and the link that it lacks stand on another follower’s page', async () => {
  const text = pictureOf(await captured('none-basic/follower-down-3s'));
  assert.match(text, /class="stage absent">absent</);
  assert.match(
    text,
    /<li class="missing"><strong>10\.96\.7\.10 – 10\.96\.8\.10<\/strong> quorum missing/,
  );
});

test('the picture marks this member and who leads, and names no link that nobody needs', async () => {
  const text = pictureOf(await captured('none-basic/healthy'));
  assert.equal(text.split('class="star"').length, 2);
  assert.equal(text.split('>this member<').length, 2);
  assert.doesNotMatch(text, /Links that do not work/);
});

test('a leader whose probe is silent keeps its star, and the link that this member has with it its line', async () => {
  const [other, own, leader] = await capturedReports('none-basic/healthy');
  assert.ok(other && own && leader);
  const evidence = buildEvidence([own, other, leader]);
  const silent = { kind: 'timeout', reason: 'no answer' } as const;
  const answers = new Map(evidence.answers).set(leader.member.addresses[0] ?? '', silent);
  const text = pictureOf(
    createPageState(own, { ensemble: buildEnsembleView({ ...evidence, answers }) }),
  );
  assert.match(text, />probe silent</);
  assert.equal(text.split('class="star"').length, 2);
  assert.match(text, /class="lane up outbound"/);
});

test('without asking nothing is said of what is not known', () => {
  assert.doesNotMatch(pictureOf(STATES.leader), /class="stage|Links that do not work|port-forward/);
});

test('a peer that needs no link has no line that looks as if it mattered', () => {
  const links = [link('quorum', 'outbound', 2), link('election', 'outbound', 1)];
  const text = pictureOf(createPageState({ ...STATES.learner.report, links }));
  assert.match(
    text,
    /class="peer unknown spare">\n<ul class="lanes"><li class="lane up outbound">/,
  );
});
