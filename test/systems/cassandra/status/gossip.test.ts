import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  computeHeartbeatWaitMs,
  deriveNodeStatus,
  type GossipEntry,
  type GossipHistory,
  recordGossipReading,
} from '../../../../src/systems/cassandra/status/gossip.ts';

type Node = (second: number) => Partial<GossipEntry>;
const BEATING: Node = (second) => ({ heartbeat: second });
const STILL: Node = () => ({});
const withStatus =
  (status: string): Node =>
  (second) => ({ status, heartbeat: second });
const PROXY: Node = (second) => ({ status: '', isRingMember: false, heartbeat: second });

/** Reads the table at the given seconds. The first node is the local one. */
function read(seconds: readonly number[], ...nodes: readonly Node[]) {
  let history: GossipHistory | null = null;
  for (const second of seconds) {
    const entries = nodes.map((node, index) => ({
      address: `10.0.0.${index}`,
      isSelf: index === 0,
      hostId: `host-${index}`,
      status: 'NORMAL',
      isRingMember: true,
      generation: 1,
      heartbeat: 0,
      ...node(second),
    }));
    history = recordGossipReading(history, entries, second * 1_000);
  }
  return deriveNodeStatus(history ?? assert.fail('nothing was read'));
}
const TEN_SECONDS = [0, 2, 4, 6, 8, 10];

test('one reading confirms no peer, and a second one confirms those that advanced', () => {
  const first = read([0], BEATING, BEATING, BEATING);
  assert.deepEqual([first.status.state, first.isProvisional], ['unknown', true]);
  const { status, isProvisional } = read([0, 1], BEATING, BEATING, BEATING);
  assert.deepEqual([status.livePeers, status.stopRisk, isProvisional], [2, null, false]);
});

test('a peer whose heartbeat stands still holds stops at once, and is down after the waiting time', () => {
  const early = read([0, 2], BEATING, BEATING, STILL).status;
  assert.deepEqual(early.downPeers, []);
  assert.match(early.stopRisk ?? '', /no heartbeat of 10.0.0.2/);
  const late = read(TEN_SECONDS, BEATING, BEATING, STILL).status;
  assert.deepEqual([late.state, late.downPeers], ['serving', ['10.0.0.2']]);
  assert.match(late.stopRisk ?? '', /10.0.0.2 as down/);
});

test('a large ring waits longer for a heartbeat', () => {
  const { status } = read(TEN_SECONDS, ...Array.from({ length: 99 }, () => BEATING), STILL);
  assert.deepEqual(status.downPeers, []);
  assert.ok(computeHeartbeatWaitMs(1_000) > 20_000);
});

test('a change across a long gap between readings confirms nothing', () => {
  assert.equal(read([0, 1, 60], BEATING, BEATING).status.state, 'unknown');
});

test('a node that joins, leaves or has shut down holds stops, and one that has left does not', () => {
  const readRisk = (...nodes: Node[]) => read([0, 2], ...nodes).status.stopRisk;
  assert.equal(readRisk(BEATING, BEATING, withStatus('BOOT')), '10.0.0.2 is joining');
  assert.equal(readRisk(BEATING, BEATING, withStatus('LEAVING')), '10.0.0.2 is leaving');
  assert.equal(readRisk(withStatus('LEAVING'), BEATING), 'this node is leaving');
  assert.match(readRisk(BEATING, BEATING, withStatus('shutdown')) ?? '', /as down/);
  assert.equal(
    readRisk(BEATING, BEATING, () => ({ status: 'LEFT' })),
    null,
  );
});

test('a node without a status holds stops only if it is a member of the ring', () => {
  assert.equal(read([0, 2], BEATING, BEATING, PROXY).status.stopRisk, null);
  const { status } = read([0, 2], BEATING, BEATING, withStatus(''));
  assert.equal(status.stopRisk, '10.0.0.2 is starting');
});

test('any advancing heartbeat is a live peer, also that of a node outside the ring', () => {
  assert.equal(read([0], BEATING, PROXY).status.state, 'unknown');
  const { status } = read([0, 2], BEATING, PROXY);
  assert.deepEqual([status.livePeers, status.ringPeers], [1, []]);
});

test('the first node serves and sees no risk', () => {
  const { status, isProvisional } = read([0], BEATING);
  assert.deepEqual([status.state, status.stopRisk, isProvisional], ['serving', null, false]);
});

test('a node that hears no peer serves, but reports a risk', () => {
  const { status } = read(TEN_SECONDS, BEATING, STILL, STILL);
  assert.deepEqual([status.state, status.livePeers], ['serving', 0]);
  assert.match(status.stopRisk ?? '', /10.0.0.1, 10.0.0.2 as down/);
});

test('a node with disabled gossip serves and reports a risk, but states nothing about its peers', () => {
  const { status } = read(TEN_SECONDS, withStatus('shutdown'), STILL, STILL);
  assert.deepEqual(
    [status.state, status.isMarkedDown, status.downPeers, status.ringPeers],
    ['serving', true, undefined, undefined],
  );
  assert.match(status.stopRisk ?? '', /gossip/);
});

test('no reading of a ring with a silent member is serving without a risk', () => {
  const kinds = [BEATING, STILL, PROXY, ...['shutdown', 'LEFT', 'BOOT', ''].map(withStatus)];
  for (const own of [BEATING, withStatus('shutdown'), PROXY])
    for (const other of kinds)
      for (const seconds of [[0], [0, 1], [0, 2, 4], TEN_SECONDS, [0, 1, 60]]) {
        const { status } = read(seconds, own, other, STILL);
        assert.ok(status.state !== 'serving' || status.stopRisk !== null, JSON.stringify(status));
      }
});

test('the status lists the ring and the departed nodes, but no members', () => {
  const peers = [BEATING, STILL, ...['BOOT', 'LEFT', 'removed'].map(withStatus), PROXY];
  const { status } = read(TEN_SECONDS, BEATING, ...peers);
  assert.deepEqual(status.ringPeers, ['10.0.0.1', '10.0.0.2', '10.0.0.3']);
  assert.deepEqual(status.departedPeers, ['10.0.0.4', '10.0.0.5']);
  assert.equal(status.members, null);
});

test('a ring that exceeds the limit is not listed in part', () => {
  const { status } = read([0, 1], ...Array.from({ length: 1_002 }, () => BEATING));
  assert.deepEqual([status.livePeers, status.ringPeers], [1_001, undefined]);
});

test('the former address of a peer or of the node itself is ignored', () => {
  for (const hostId of ['host-0', 'host-1']) {
    const restarted: Node = (second) => ({ heartbeat: second, generation: 2 });
    const { status } = read(TEN_SECONDS, restarted, restarted, () => ({ hostId }));
    assert.deepEqual(
      [status.stopRisk, status.ringPeers, status.departedPeers],
      [null, ['10.0.0.1'], []],
    );
  }
});

test('nodes without a host ID do not replace each other', () => {
  const newer: Node = (second) => ({ hostId: '', heartbeat: second, generation: 2 });
  const { status } = read(TEN_SECONDS, BEATING, newer, () => ({ hostId: '' }));
  assert.deepEqual(status.downPeers, ['10.0.0.2']);
});

test('an unrecognized status of the node or of a peer is a risk', () => {
  for (const nodes of [
    [withStatus('NEW'), BEATING],
    [BEATING, withStatus('NEW')],
  ]) {
    const { status } = read([0, 2], ...nodes);
    assert.equal(status.state, 'serving');
    assert.match(status.stopRisk ?? '', /does not recognize/);
  }
});
