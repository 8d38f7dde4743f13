import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renderPage } from '../../src/page/render.ts';
import { createLink, createPageState, createPeer, renderSection, STATES } from './states.ts';

test("a hung member's connection to the leader is stalled in every view", () => {
  const state = STATES.hungFollower;
  assert.match(renderSection(state, 'graph'), /class="edge troubled"/);
  assert.equal(renderSection(state, 'ensemble').match(/<b class="troubled"/g)?.length, 2);
  assert.match(renderSection(state, 'picture'), /line stalled outbound"><span>quorum 2888/);
  assert.match(renderSection(state, 'picture'), /line up inbound"><span>election 3888/);
  assert.match(renderSection(state, 'tables'), /connection stalled.*2888 quorum.*?>stalled</s);
  assert.match(renderSection(state, 'ports'), /2888<small>.*?"status stalled">1</);
  assert.equal(state.report.links[0]?.state, 'up', 'the report is unchanged');
});

test('the leader is not drawn as failed because the local member hangs', () => {
  assert.match(renderSection(STATES.hungFollower, 'picture'), /peer working.*leader · working/s);
  const withoutPeers = createPageState(STATES.hungFollower.report);
  assert.doesNotMatch(renderSection(withoutPeers, 'picture'), /class="peer (?:stalled|out)/);
});

test('a peer that stalls during an election is stalled in the graph and in the diagram', () => {
  const state = createPageState({
    ...STATES.looking.report,
    peers: [createPeer(1, 'stalled')],
    links: [createLink('election', 'outbound', 1)],
  });
  assert.match(renderSection(state, 'graph'), /election port: stalled/);
  assert.match(renderSection(state, 'picture'), /line stalled outbound/);
});

test('the views that repeat the ports and the quorum are folded', () => {
  const folded = renderPage(STATES.asked).match(/(?<=<\/summary><section id=")\w+/g);
  assert.deepEqual(folded, ['ensemble', 'picture', 'tables']);
});
