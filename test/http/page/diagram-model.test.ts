import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildDiagramPeers } from '../../../src/http/page/diagram-model.ts';
import type { PageState } from '../../../src/http/page/view.ts';
import { createPageState, createPeer, link, renderSection, STATES } from './states.ts';

/** The picture as lines of text: peer, status, role, then each of its lines. */
function drawn(state: PageState): readonly string[] {
  return buildDiagramPeers(state).map(({ name, status, role, lines: lanes }) => {
    const lines = lanes.map((lane) => `${lane.label} ${lane.direction ?? '-'} ${lane.state}`);
    return `${name.split('.')[0]} ${status} ${role}: ${lines.join(', ')}`;
  });
}

test('a leader shows its learners with the links of both ports', () => {
  assert.deepEqual(drawn(STATES.leader), [
    'zk-1 linked learner: quorum 2888 inbound up, election 3888 inbound up',
    'zk-2 linked learner: quorum 2888 inbound up, election 3888 outbound up',
  ]);
});

test('a learner shows its leader, and an idle-cut election link as nothing to worry about', () => {
  assert.deepEqual(drawn(STATES.learner), [
    'zk-1 unknown unknown: election 3888 - idle',
    'zk-2 linked leader: quorum 2888 outbound up, election 3888 inbound up',
  ]);
});

test('while it looks for a leader, an election link that is not there is missing', () => {
  assert.deepEqual(drawn(STATES.looking), [
    'zk-1 connecting unknown: election 3888 outbound connecting',
    'zk-2 missing unknown: election 3888 - missing',
  ]);
});

test('links that the mesh proxy hides are drawn as seen at the proxy', () => {
  assert.deepEqual(drawn(STATES.mesh), [
    'zk-1 linked unknown: election 3888 outbound up, quorum 2888 - hidden',
    'zk-2 linked unknown: election 3888 outbound up, quorum 2888 - hidden',
  ]);
});

test('a stalled link bears its time and its unacknowledged bytes', () => {
  assert.match(renderSection(STATES.stalled, 'picture'), />stalled 12 s · 468 B</);
});

test('links of one kind become one line with a count', () => {
  const twice = createPageState({
    links: [link('quorum', 'inbound', 1), link('quorum', 'inbound', 1)],
  });
  assert.match(renderSection(twice, 'picture'), />quorum 2888 ×2</);
});

test('a link is its peer’s by name or by address', () => {
  const byAddress = createPageState({
    links: [{ ...link('quorum', 'inbound', 1), peer: createPeer(1).addresses[0] ?? null }],
    peers: [createPeer(1)],
  });
  assert.deepEqual(drawn(byAddress), [
    'zk-1 linked learner: quorum 2888 inbound up, election 3888 - idle',
  ]);
});

test('an address of no member is a stranger where members are known, a peer where none are', () => {
  const links = [{ ...link('election', 'inbound', 1), peer: '10.0.0.9' }];
  assert.match(drawn(createPageState({ links })).at(-1) ?? '', /^10 stranger/);
  assert.match(drawn(createPageState({ links, peers: [] })).at(-1) ?? '', /^10 linked/);
});

test('a peer that is known by its links alone is not called linked beside a link that has stalled', () => {
  const statusWith = (...states: ReturnType<typeof link>['state'][]) => {
    const links = states.map((state) => ({
      ...link('election', 'inbound', 1, { state }),
      peer: '10.0.0.9',
    }));
    return buildDiagramPeers(createPageState({ links, peers: [] }))[0]?.status;
  };
  assert.equal(statusWith('up', 'stalled', 'connecting'), 'stalled');
  assert.equal(statusWith('connecting', 'up'), 'linked');
  assert.equal(statusWith('connecting', 'closing'), 'connecting');
  assert.equal(statusWith('closing'), 'unknown');
});

test('a peer that this role needs no link with is not unknown because an election left one', () => {
  const links = [
    link('quorum', 'outbound', 2),
    link('election', 'outbound', 1),
    link('election', 'inbound', 2),
  ];
  const state = createPageState({ ...STATES.learner.report, links });
  const [peerOne] = buildDiagramPeers(state);
  assert.ok(peerOne?.status === 'unknown' && peerOne.lines.some(({ state }) => state === 'up'));
  assert.match(renderSection(state, 'picture'), /class="status">no link needed</);
});

test('roles that the members told themselves go first', () => {
  assert.deepEqual(
    buildDiagramPeers(STATES.asked).map(({ role }) => role),
    ['learner', 'leader'],
  );
});
