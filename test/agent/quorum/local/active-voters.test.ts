import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  createServerStatus,
  recordServerStatus,
} from '../../../../src/common/model/server-status.ts';
import { elasticsearch } from '../../../../src/systems/elasticsearch/profile.ts';
import { APP, listens, POD, row } from '../../connections/rows.ts';
import { listByAddress, listCodes, scanOnce } from '../scans.ts';

const OTHERS = ['10.9.0.2', '10.9.0.3', '10.9.0.4', '10.9.0.5'] as const;
const [SECOND, THIRD, FOURTH] = OTHERS;
const STALLED = { txQueueBytes: 200, retransmits: 5, timer: 'retransmit' } as const;

interface Situation {
  readonly size?: number;
  readonly connected?: readonly string[];
  readonly isStalled?: boolean;
  readonly activeVoters?: readonly (string | null)[];
  readonly leader?: string | null;
  readonly statusAtMs?: number;
}

function scanNode({
  size = 5,
  connected = [SECOND],
  isStalled = false,
  activeVoters = [POD, SECOND, null],
  leader = POD,
  statusAtMs = 0,
}: Situation) {
  const connections = connected.flatMap((peer) =>
    [40_000, 40_001, 40_002].flatMap((port) => [
      row(`${POD}:${port}`, `${peer}:9300`, APP, isStalled ? STALLED : {}),
      row(`${POD}:9300`, `${peer}:${port}`),
    ]),
  );
  const status = createServerStatus('serving', { leader, activeVoters });
  return scanOnce(
    [listens('*:9200'), listens('*:9300'), ...connections],
    { profile: elasticsearch, ensemble: listByAddress(POD, ...OTHERS.slice(0, size - 1)) },
    { queryResults: { server: recordServerStatus(null, status, statusAtMs) } },
  );
}

for (const size of [4, 5]) {
  test(`two of ${size} nodes are ready and degraded if they are two of three voters`, () => {
    for (const leader of [POD, SECOND]) {
      const { ready, verdict, quorum, ensemble } = scanNode({ size, leader });
      assert.deepEqual([ready, verdict, ensemble.verdict], [true, 'degraded', 'degraded']);
      assert.deepEqual([quorum.size, quorum.majority, quorum.margin], [size, 2, 0]);
    }
  });
}

test('a node that reaches a majority of the member list keeps that majority', () => {
  const { quorum } = scanNode({ size: 4, connected: [SECOND, THIRD, FOURTH] });
  assert.deepEqual([quorum.majority, quorum.margin], [3, 1]);
});

for (const [title, situation] of [
  ['it has no connection', { connected: [] }],
  ['its connections stall', { isStalled: true }],
  ['its only peer has no vote', { activeVoters: [POD, THIRD, FOURTH] }],
  ['it has no vote itself', { activeVoters: [SECOND, THIRD, FOURTH], leader: SECOND }],
  ['it does not reach the master', { activeVoters: [POD, SECOND, THIRD], leader: THIRD }],
  ['the master is unknown', { leader: null }],
  ['the failed nodes still have votes', { activeVoters: [POD, SECOND, null, null, null] }],
  ['it has formed a cluster of its own', { activeVoters: [POD] }],
  ['the status is outdated', { statusAtMs: -11_000 }],
] as const) {
  test(`a node without a majority of the member list is unready if ${title}`, () => {
    const report = scanNode(situation);
    assert.equal(report.ready, false);
    assert.ok(listCodes(report).includes('no-quorum'));
  });
}
