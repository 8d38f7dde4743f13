import assert from 'node:assert/strict';
import { test } from 'node:test';
import { computeClusterQuorumState } from '../../src/agent/quorum/ensemble/quorum-model.ts';
import { buildEnsembleView } from '../../src/agent/quorum/ensemble/view.ts';
import { NO_QUERY_RESULTS } from '../../src/common/model/evidence.ts';
import { collectStopEvidence } from '../../src/hold/stop-evidence.ts';
import { nifi } from '../../src/systems/nifi/profile.ts';
import { listCodes } from '../agent/quorum/scans.ts';
import { scanCoordinatorAndNode } from '../agent/report/coordinator-scans.ts';

/** Returns why the node must not stop, one minute after its sidecar has started. */
function findStopRisk(lastHeartbeatSecond: number): string | null {
  const { own, queryResults } = scanCoordinatorAndNode(lastHeartbeatSecond);
  assert.deepEqual(listCodes(own), []);
  const answers = queryResults.peers?.answer.answers ?? null;
  const view = buildEnsembleView({ own, answers, profile: nifi, observers: new Set() });
  const reported = computeClusterQuorumState(view, nifi.quorum);
  const { members } = collectStopEvidence(
    { view, reported, own, profile: nifi, hasMembersFile: false },
    { ...NO_QUERY_RESULTS, ...queryResults },
    {
      clientData: 'present',
      rejoined: [],
      missedByPeers: [],
      wasDiverged: false,
      openElectionPorts: null,
    },
  );
  return members.get(own.member.name)?.status?.stopRisk ?? null;
}

test('an overdue heartbeat holds a stop before the coordinator is reported as missing', () => {
  assert.match(findStopRisk(50) ?? '', /recent heartbeat/);
});

test('the pause between two heartbeats holds no stop', () => {
  assert.equal(findStopRisk(60), null);
  assert.equal(findStopRisk(55), null);
});
