import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerQueryHistory, PeerResponse } from '../../src/model/evidence.ts';
import { toMemberReport } from '../../src/quorum/ensemble/view.ts';
import {
  detectIsolation,
  EMPTY_PEER_HISTORY,
  type PeerHistory,
  recordPeerReachable,
  recordPeerResponse,
} from '../../src/quorum/reachability.ts';
import { createLeaderReport } from '../http/sample-report.ts';

const ANSWERED: PeerResponse = {
  kind: 'answered',
  rttMs: 2,
  report: toMemberReport(createLeaderReport()),
};
const TIMEOUT: PeerResponse = { kind: 'timeout', reason: 'no answer' };
const fault = (
  kind: 'refused' | 'reset' | 'http-error' | 'invalid' | 'not-asked',
): PeerResponse => ({
  kind,
  reason: kind,
});

/** A peer asked once a second from 0 s on. */
function peer(...answers: readonly PeerResponse[]): PeerQueryHistory {
  return answers.reduce(
    (memory, answer, second) => recordPeerResponse(memory, answer, second * 1000),
    EMPTY_PEER_HISTORY,
  );
}

const peers = (...memories: readonly PeerQueryHistory[]): PeerHistory =>
  new Map(memories.map((memory, index) => [`zk-${index}`, memory]));

const CUT = peer(ANSWERED, TIMEOUT, TIMEOUT);
const WELL = peer(ANSWERED, ANSWERED, ANSWERED);

test('both peers of three silent after they had answered: isolated since the first such question', () => {
  assert.deepEqual(detectIsolation(peers(CUT, CUT), 3000, 'hub', null), {
    kind: 'isolated',
    silent: ['zk-0', 'zk-1'],
    sinceMs: 1000,
  });
});

test('one silent peer of two is no isolation: with the other there is a majority', () => {
  assert.equal(detectIsolation(peers(CUT, WELL), 3000, 'hub', null).kind, 'connected');
});

test('of four peers three must be silent', () => {
  assert.equal(detectIsolation(peers(CUT, CUT, WELL, WELL), 3000, 'hub', null).kind, 'connected');
  assert.equal(detectIsolation(peers(CUT, CUT, CUT, WELL), 3000, 'hub', null).kind, 'isolated');
});

test('two pods that are replaced one after the other cut nobody off', () => {
  const replaced: PeerQueryHistory = { lastAnswerMs: 0, timeouts: 20, silentSinceMs: 1_000 };
  const next: PeerQueryHistory = { lastAnswerMs: 20_000, timeouts: 2, silentSinceMs: 21_000 };
  assert.equal(detectIsolation(peers(replaced, next), 23_000, 'hub', null).kind, 'connected');
});

test('one time-out alone may be one lost packet', () => {
  const once = peer(ANSWERED, TIMEOUT);
  assert.equal(detectIsolation(peers(once, once), 2000, 'hub', null).kind, 'connected');
});

for (const kind of ['refused', 'reset', 'http-error', 'invalid'] as const) {
  test(`${kind} comes from the other end and makes nobody isolated`, () => {
    const rolledOut = peer(ANSWERED, fault(kind), fault(kind), fault(kind));
    assert.equal(detectIsolation(peers(rolledOut, rolledOut), 4000, 'hub', null).kind, 'connected');
    const between = peer(ANSWERED, TIMEOUT, fault(kind), TIMEOUT);
    assert.equal(detectIsolation(peers(between, between), 4000, 'hub', null).kind, 'connected');
  });
}

test('a question that never left neither adds to the silence nor ends it', () => {
  const memory = peer(ANSWERED, TIMEOUT, fault('not-asked'), fault('not-asked'));
  assert.equal(detectIsolation(peers(memory, memory), 4000, 'hub', null).kind, 'connected');
  const silent = recordPeerResponse(memory, TIMEOUT, 4000);
  assert.equal(detectIsolation(peers(silent, silent), 5000, 'hub', null).kind, 'isolated');
});

test('peers that never answered, as behind a network policy, tell nothing by their silence', () => {
  const never = peer(TIMEOUT, TIMEOUT, TIMEOUT, TIMEOUT);
  assert.equal(detectIsolation(peers(never, never), 5000, 'hub', null).kind, 'connected');
});

test('what answered more than 30 s ago tells nothing by its silence', () => {
  assert.equal(detectIsolation(peers(CUT, CUT), 30_002, 'hub', null).kind, 'isolated');
  assert.equal(detectIsolation(peers(CUT, CUT), 30_003, 'hub', null).kind, 'connected');
});

test('packets that arrive some other way, as from a peer whose port alone is shut, end the silence', () => {
  const heard = recordPeerReachable(CUT);
  assert.equal(detectIsolation(peers(heard, heard), 3000, 'hub', null).kind, 'connected');
});

test('an answer ends it at once', () => {
  const back = recordPeerResponse(CUT, ANSWERED, 3000);
  assert.equal(detectIsolation(peers(back, back), 3100, 'hub', null).kind, 'connected');
});

test('without peers there is nobody to be cut off from', () => {
  assert.equal(detectIsolation(new Map(), 0, 'hub', null).kind, 'connected');
});

test('where no majority is needed, a member is cut off only when every peer is silent', () => {
  const silent: PeerQueryHistory = { lastAnswerMs: 95_000, timeouts: 2, silentSinceMs: 98_000 };
  const talking: PeerQueryHistory = { lastAnswerMs: 99_000, timeouts: 0, silentSinceMs: null };
  const divided = new Map([
    ['a', silent],
    ['b', silent],
    ['c', talking],
  ]);
  for (const kind of ['hub', 'star', 'pairwise'] as const) {
    assert.equal(detectIsolation(divided, 100_000, kind, null).kind, 'isolated', kind);
  }
  assert.equal(detectIsolation(divided, 100_000, 'gossip', null).kind, 'connected');
  const alone = new Map([
    ['a', silent],
    ['b', silent],
  ]);
  assert.equal(detectIsolation(alone, 100_000, 'gossip', null).kind, 'isolated');
});
