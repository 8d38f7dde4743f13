import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_QUERY_RESULTS, type PeerResponse } from '../../src/common/model/evidence.ts';
import { collectStopEvidence } from '../../src/hold/stop-evidence.ts';
import { zookeeper } from '../../src/systems/zookeeper/profile.ts';
import { peers, silent } from '../agent/quorum/asked-evidence.ts';
import { simulate, toAddress } from '../agent/quorum/simulated-ensemble.ts';

/** Returns the leader's comparison of the data if the fifth voter sends `response` instead of a report. */
function compareWith(response: PeerResponse, { hasMesh = false, isDead = false } = {}): string {
  const { report, model, view } = simulate({
    conditions: ['healthy', 'healthy', 'healthy', 'healthy', isDead ? 'dead' : 'healthy'],
    withoutProbe: [4],
  })(0);
  const mesh = { ...report.mesh, kind: hasMesh ? 'istio-sidecar' : 'none' } as const;
  return collectStopEvidence(
    { view, reported: model, own: { ...report, mesh }, profile: zookeeper, hasMembersFile: true },
    { ...NO_QUERY_RESULTS, ...peers([silent(0, 0)], new Map([[toAddress(4), response]])) },
    {
      clientData: 'present',
      rejoined: [],
      missedByPeers: [],
      wasDiverged: false,
      openElectionPorts: null,
    },
  ).data.kind;
}

const reason = 'failed';

test('an unreadable report of a working voter holds the comparison', () => {
  assert.equal(compareWith({ kind: 'invalid', reason }), 'unread');
  assert.equal(compareWith({ kind: 'reset', reason }), 'unread');
  assert.equal(
    compareWith({ kind: 'http-error', status: 401, reason }, { hasMesh: true }),
    'unread',
  );
});

test('a voter without a sidecar does not hold the comparison', () => {
  assert.equal(compareWith({ kind: 'refused', reason }), 'not-comparable');
  assert.equal(compareWith({ kind: 'reset', reason }, { hasMesh: true }), 'not-comparable');
  assert.equal(
    compareWith({ kind: 'http-error', status: 503, reason }, { hasMesh: true }),
    'not-comparable',
  );
});

test('a failed voter does not hold the comparison', () => {
  assert.equal(compareWith({ kind: 'invalid', reason }, { isDead: true }), 'equal');
});
