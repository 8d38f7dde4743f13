import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addPeerNames } from '../../src/page/displayed-members.ts';
import { createFinding, createPageState, createPeer, renderSection } from './states.ts';

const STATE = createPageState({
  peers: [
    { ...createPeer(1), addresses: ['10.0.0.1', 'fd00::1'] },
    { ...createPeer(2), name: '10.0.0.2', addresses: ['10.0.0.2'] },
    { ...createPeer(3), addresses: ['10.0.0.3'] },
    { ...createPeer(4), addresses: ['10.0.0.3'] },
  ],
});

test("a peer's address gets its name", () => {
  for (const [text, expected] of [
    ['No response from 10.0.0.1.', 'No response from zk-1 (10.0.0.1).'],
    ['connection to 10.0.0.1:2888 is up', 'connection to zk-1 (10.0.0.1:2888) is up'],
    ['Missing: fd00::1, zk-10', 'Missing: zk-1 (fd00::1), zk-10'],
    ['connection to [fd00::1]:2888', 'connection to zk-1 ([fd00::1]:2888)'],
  ] as const) {
    assert.equal(addPeerNames(text, STATE), expected);
  }
});

test('other addresses, code and peers that are already named stay as they are', () => {
  for (const text of [
    '10.0.0.11 and 110.0.0.1 and fd00::1:2 and 10.0.0.1/32',
    'Run `ping 10.0.0.1`.',
    `${createPeer(1).name} (10.0.0.1)`,
    'zk-1 (10.0.0.1)',
    '10.0.0.2 has no known name',
    '10.0.0.3 belongs to two members',
  ]) {
    assert.equal(addPeerNames(text, STATE), text);
  }
});

test('findings name a peer, but their evidence stays exact', () => {
  const text = 'No response from 10.96.8.11.';
  const details = { summary: text, cause: text, evidence: ['SYN_SENT 10.96.8.11:3888'] };
  const state = createPageState({ findings: [createFinding('stalled-link', 'warning', details)] });
  assert.match(renderSection(state, 'verdict'), /from zk-1 \(10\.96\.8\.11\)/);
  assert.match(
    renderSection(state, 'findings'),
    /from zk-1 \(10\.96\.8\.11\).*>SYN_SENT 10\.96\.8\.11:3888</s,
  );
});
