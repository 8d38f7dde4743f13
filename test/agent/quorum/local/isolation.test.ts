import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  EMPTY_PEER_HISTORY,
  type RequestHistoryByPeer,
  recordPeerReachable,
  recordPeerResponse,
} from '../../../../src/agent/quorum/connections/reachability.ts';
import { toMemberReport } from '../../../../src/agent/quorum/ensemble/view.ts';
import { detectIsolationFromPeerTimeouts } from '../../../../src/agent/quorum/local/isolation.ts';
import type { PeerQueryHistory, PeerResponse } from '../../../../src/common/model/evidence.ts';
import { createLeaderReport } from '../../http/sample-report.ts';

const ANSWERED: PeerResponse = {
  kind: 'answered',
  rttMs: 2,
  report: toMemberReport(createLeaderReport()),
};
const TIMEOUT: PeerResponse = { kind: 'timeout', reason: 'no answer' };
const fault = (kind: 'refused' | 'reset' | 'http-error' | 'invalid' | 'not-asked'): PeerResponse =>
  kind === 'http-error' ? { kind, status: 503, reason: kind } : { kind, reason: kind };

/** Builds the history of a peer that is queried once a second. */
function peer(...answers: readonly PeerResponse[]): PeerQueryHistory {
  return answers.reduce(
    (memory, answer, second) => recordPeerResponse(memory, answer, second * 1000),
    EMPTY_PEER_HISTORY,
  );
}

const peers = (...memories: readonly PeerQueryHistory[]): RequestHistoryByPeer =>
  new Map(memories.map((memory, index) => [`zk-${index}`, memory]));

const PARTITIONED = peer(ANSWERED, TIMEOUT, TIMEOUT);
const HEALTHY = peer(ANSWERED, ANSWERED, ANSWERED);

test('a member of three is isolated from the first timeout if both peers stop responding', () => {
  assert.deepEqual(
    detectIsolationFromPeerTimeouts(peers(PARTITIONED, PARTITIONED), 3000, 'hub', null),
    {
      kind: 'isolated',
      silent: ['zk-0', 'zk-1'],
      sinceMs: 1000,
    },
  );
});

test('one silent peer of two is not an isolation', () => {
  assert.equal(
    detectIsolationFromPeerTimeouts(peers(PARTITIONED, HEALTHY), 3000, 'hub', null).kind,
    'connected',
  );
});

test('an isolation requires three silent peers of four', () => {
  assert.equal(
    detectIsolationFromPeerTimeouts(
      peers(PARTITIONED, PARTITIONED, HEALTHY, HEALTHY),
      3000,
      'hub',
      null,
    ).kind,
    'connected',
  );
  assert.equal(
    detectIsolationFromPeerTimeouts(
      peers(PARTITIONED, PARTITIONED, PARTITIONED, HEALTHY),
      3000,
      'hub',
      null,
    ).kind,
    'isolated',
  );
});

test('two pods that are replaced in sequence do not cause an isolation', () => {
  const replaced: PeerQueryHistory = { lastAnswerMs: 0, timeouts: 20, silentSinceMs: 1_000 };
  const next: PeerQueryHistory = { lastAnswerMs: 20_000, timeouts: 2, silentSinceMs: 21_000 };
  assert.equal(
    detectIsolationFromPeerTimeouts(peers(replaced, next), 23_000, 'hub', null).kind,
    'connected',
  );
});

test('a single timeout does not cause an isolation', () => {
  const once = peer(ANSWERED, TIMEOUT);
  assert.equal(
    detectIsolationFromPeerTimeouts(peers(once, once), 2000, 'hub', null).kind,
    'connected',
  );
});

for (const kind of ['refused', 'reset', 'http-error', 'invalid'] as const) {
  test(`${kind} proves that the peer is reachable`, () => {
    const rolledOut = peer(ANSWERED, fault(kind), fault(kind), fault(kind));
    assert.equal(
      detectIsolationFromPeerTimeouts(peers(rolledOut, rolledOut), 4000, 'hub', null).kind,
      'connected',
    );
    const between = peer(ANSWERED, TIMEOUT, fault(kind), TIMEOUT);
    assert.equal(
      detectIsolationFromPeerTimeouts(peers(between, between), 4000, 'hub', null).kind,
      'connected',
    );
  });
}

test('a request that was not sent leaves the timeout count unchanged', () => {
  const memory = peer(ANSWERED, TIMEOUT, fault('not-asked'), fault('not-asked'));
  assert.equal(
    detectIsolationFromPeerTimeouts(peers(memory, memory), 4000, 'hub', null).kind,
    'connected',
  );
  const silent = recordPeerResponse(memory, TIMEOUT, 4000);
  assert.equal(
    detectIsolationFromPeerTimeouts(peers(silent, silent), 5000, 'hub', null).kind,
    'isolated',
  );
});

test('timeouts of peers that never responded are ignored', () => {
  const never = peer(TIMEOUT, TIMEOUT, TIMEOUT, TIMEOUT);
  assert.equal(
    detectIsolationFromPeerTimeouts(peers(never, never), 5000, 'hub', null).kind,
    'connected',
  );
});

test('timeouts count only if they began within 30 s after the last response', () => {
  const detect = (silentSinceMs: number) => {
    const memory = { lastAnswerMs: 0, timeouts: 2, silentSinceMs };
    return detectIsolationFromPeerTimeouts(peers(memory, memory), 600_000, 'hub', null).kind;
  };
  assert.deepEqual([detect(30_000), detect(30_001)], ['isolated', 'connected']);
});

test('a response on another port clears the timeouts', () => {
  const heard = recordPeerReachable(PARTITIONED);
  assert.equal(
    detectIsolationFromPeerTimeouts(peers(heard, heard), 3000, 'hub', null).kind,
    'connected',
  );
});

test('a response ends the isolation immediately', () => {
  const back = recordPeerResponse(PARTITIONED, ANSWERED, 3000);
  assert.equal(
    detectIsolationFromPeerTimeouts(peers(back, back), 3100, 'hub', null).kind,
    'connected',
  );
});

test('a member without peers is never isolated', () => {
  assert.equal(detectIsolationFromPeerTimeouts(new Map(), 0, 'hub', null).kind, 'connected');
});

test('without a majority rule, an isolation requires that every peer is silent', () => {
  const silent: PeerQueryHistory = { lastAnswerMs: 95_000, timeouts: 2, silentSinceMs: 98_000 };
  const talking: PeerQueryHistory = { lastAnswerMs: 99_000, timeouts: 0, silentSinceMs: null };
  const divided = new Map([
    ['a', silent],
    ['b', silent],
    ['c', talking],
  ]);
  for (const kind of ['hub', 'star', 'pairwise'] as const) {
    assert.equal(
      detectIsolationFromPeerTimeouts(divided, 100_000, kind, null).kind,
      'isolated',
      kind,
    );
  }
  assert.equal(detectIsolationFromPeerTimeouts(divided, 100_000, 'gossip', null).kind, 'connected');
  const alone = new Map([
    ['a', silent],
    ['b', silent],
  ]);
  assert.equal(detectIsolationFromPeerTimeouts(alone, 100_000, 'gossip', null).kind, 'isolated');
});
