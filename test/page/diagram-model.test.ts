import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildDiagramPeers } from '../../src/page/sections/diagram-model.ts';
import type { PageState } from '../../src/page/view.ts';
import { createLink, createPageState, createPeer, renderSection, STATES } from './states.ts';

/** Formats each peer as its name, status, role and lines. */
function describePeers(state: PageState): readonly string[] {
  return buildDiagramPeers(state).map(({ name, status, role, lines }) => {
    const labels = lines.map((line) => `${line.label} ${line.direction ?? '-'} ${line.state}`);
    return `${name.split('.')[0]} ${status} ${role || '-'}: ${labels.join(', ')}`;
  });
}

test('a leader shows its followers with their connections on both ports', () => {
  assert.deepEqual(describePeers(STATES.leader), [
    'zk-1 linked follower: quorum 2888 inbound up, election 3888 inbound up',
    'zk-2 linked follower: quorum 2888 inbound up, election 3888 outbound up',
  ]);
});

test('a follower shows its leader, and an absent election connection is idle', () => {
  assert.deepEqual(describePeers(STATES.learner), [
    'zk-1 unknown -: election 3888 - idle',
    'zk-2 linked leader: quorum 2888 outbound up, election 3888 inbound up',
  ]);
});

test('an absent election connection is missing while the member looks for a leader', () => {
  assert.deepEqual(describePeers(STATES.looking), [
    'zk-1 connecting -: election 3888 outbound connecting',
    'zk-2 missing -: election 3888 - missing',
  ]);
});

test('connections that the mesh proxy hides are marked as hidden', () => {
  assert.deepEqual(describePeers(STATES.mesh), [
    'zk-1 linked -: election 3888 outbound up, quorum 2888 - hidden',
    'zk-2 linked -: election 3888 outbound up, quorum 2888 - hidden',
  ]);
});

test('a stalled connection shows its duration and unacknowledged bytes', () => {
  assert.match(renderSection(STATES.stalled, 'picture'), />stalled 12 s · 468 B</);
});

test('identical connections share one line with a count', () => {
  const twice = createPageState({
    links: [createLink('quorum', 'inbound', 1), createLink('quorum', 'inbound', 1)],
  });
  assert.match(renderSection(twice, 'picture'), />quorum 2888 ×2</);
});

test('a connection is matched to its peer by name or by address', () => {
  const byAddress = createPageState({
    links: [{ ...createLink('quorum', 'inbound', 1), peer: createPeer(1).addresses[0] ?? null }],
    peers: [createPeer(1)],
  });
  assert.deepEqual(describePeers(byAddress), [
    'zk-1 linked follower: quorum 2888 inbound up, election 3888 - idle',
  ]);
});

test('an unknown address is unlisted only if a member list is configured', () => {
  const links = [{ ...createLink('election', 'inbound', 1), peer: '10.0.0.9' }];
  assert.match(describePeers(createPageState({ links })).at(-1) ?? '', /^10 unlisted/);
  assert.match(describePeers(createPageState({ links, peers: [] })).at(-1) ?? '', /^10 linked/);
});

test('an unconfigured peer is stalled if any of its connections is stalled', () => {
  const statusWith = (...states: ReturnType<typeof createLink>['state'][]) => {
    const links = states.map((state) => ({
      ...createLink('election', 'inbound', 1, { state }),
      peer: '10.0.0.9',
    }));
    return buildDiagramPeers(createPageState({ links, peers: [] }))[0]?.status;
  };
  assert.equal(statusWith('up', 'stalled', 'connecting'), 'stalled');
  assert.equal(statusWith('connecting', 'up'), 'linked');
  assert.equal(statusWith('connecting', 'closing'), 'connecting');
  assert.equal(statusWith('closing'), 'unknown');
});

test('a leftover election connection to another follower is optional', () => {
  const links = [
    createLink('quorum', 'outbound', 2),
    createLink('election', 'outbound', 1),
    createLink('election', 'inbound', 2),
  ];
  const state = createPageState({ ...STATES.learner.report, links });
  const [peerOne] = buildDiagramPeers(state);
  assert.ok(peerOne?.status === 'unknown' && peerOne.lines.some(({ state }) => state === 'up'));
  assert.match(renderSection(state, 'picture'), /class="peer optional"/);
});

test('the roles that peers report take precedence over inferred roles', () => {
  assert.deepEqual(
    buildDiagramPeers(STATES.asked).map(({ role }) => role),
    ['follower', 'leader'],
  );
});
