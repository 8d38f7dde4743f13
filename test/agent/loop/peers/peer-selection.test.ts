import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pollPeers } from '../../../../src/agent/loop/peers/peer-poller.ts';
import {
  MAX_FULLY_POLLED_PEERS,
  MAX_PEERS_FOR_SAMPLING,
  SAMPLED_PEERS,
  selectPeersToPoll,
} from '../../../../src/agent/loop/peers/peer-selection.ts';
import { detectIsolationFromPeerTimeouts } from '../../../../src/agent/quorum/local/isolation.ts';
import type {
  PeerQueryResults,
  PeerResponse,
  QueryableMember,
} from '../../../../src/common/model/evidence.ts';

function createPeers(count: number, voters = count): QueryableMember[] {
  return Array.from({ length: count }, (_, index) => ({
    name: `redis-${index}`,
    addresses: [`10.96.${index >> 8}.${index & 255}`],
    voter: index < voters,
  }));
}

test('the number of polled peers is bounded', () => {
  const countPolled = (count: number) => selectPeersToPoll(createPeers(count), 'pod').length;
  assert.equal(countPolled(MAX_FULLY_POLLED_PEERS), MAX_FULLY_POLLED_PEERS);
  assert.equal(countPolled(MAX_FULLY_POLLED_PEERS + 1), SAMPLED_PEERS);
  assert.equal(countPolled(MAX_PEERS_FOR_SAMPLING), SAMPLED_PEERS);
  assert.equal(countPolled(MAX_PEERS_FOR_SAMPLING + 1), 0);
});

test('the selection prefers voters and does not depend on the order of the members', () => {
  const peers = createPeers(200, 3);
  const selected = selectPeersToPoll(peers, 'pod');
  assert.equal(selected.filter(({ voter }) => voter).length, 3);
  assert.deepEqual(selectPeersToPoll(peers.toReversed(), 'pod'), selected);
});

test('the requests of all pods spread over the sidecars', () => {
  const peers = createPeers(200);
  const requests = peers.flatMap(({ name }) => selectPeersToPoll(peers, name));
  const counts = peers.map((peer) => requests.filter((one) => one === peer).length);
  assert.ok(Math.max(...counts) <= 3 * SAMPLED_PEERS);
});

test('a peer that is not polled is unknown, so a silent sample is not a network partition', async () => {
  const peers = createPeers(200);
  const responses: readonly PeerResponse[] = [
    { kind: 'not-understood', rttMs: 1, reason: 'another release' },
    { kind: 'timeout', reason: 'no response' },
    { kind: 'timeout', reason: 'no response' },
  ];
  let results: PeerQueryResults | null = null;
  for (const response of responses) {
    results = await pollPeers(
      {
        clock: () => 0,
        isPortReachable: async () => false,
        clientPorts: [6379],
        members: () => peers,
        selectPeers: (members) => selectPeersToPoll(members, 'pod'),
      },
      async (targets) => new Map(targets.map(({ name }) => [name, response])),
      4888,
      results,
    );
  }
  assert.ok(results !== null);
  assert.equal(results.answers.size, SAMPLED_PEERS);
  assert.equal(results.unpolled, peers.length - SAMPLED_PEERS);
  const silent = [...results.history.values()].filter(({ timeouts }) => timeouts > 0);
  assert.equal(silent.length, SAMPLED_PEERS);
  assert.equal(
    detectIsolationFromPeerTimeouts(results.history, 1, 'pairwise', null).kind,
    'connected',
  );
});
