import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parsePeerReportResponse } from '../../../../src/agent/evidence/peers/peer-report.ts';
import { listObservers, listOtherMembers } from '../../../../src/agent/loop/current-members.ts';
import {
  describeMembersForPeers,
  rememberLeaderMembers,
} from '../../../../src/agent/quorum/members/leader-members.ts';
import { NO_QUERY_RESULTS, type QueryResults } from '../../../../src/common/model/evidence.ts';
import {
  createServerStatus,
  recordServerStatus,
  type ServerStatus,
} from '../../../../src/common/model/server-status.ts';
import { SCHEMA_VERSION } from '../../../../src/common/model/vocabulary.ts';
import { POD } from '../../connections/rows.ts';
import { peers } from '../asked-evidence.ts';
import { listByAddress } from '../scans.ts';
import { OTHER, PEER } from '../zookeeper-rows.ts';

const ALL = [POD, PEER, OTHER];
const FOLLOWER = createServerStatus('serving', { role: 'follower', leader: PEER });
const LEADERLESS = createServerStatus('not-serving');

function listMembers(...voters: string[]) {
  return ALL.map((host) => ({ hosts: [host], voter: voters.includes(host) }));
}

/** Applies one poll. `lists` are the values of `quorum.serverMembers` in the peers' reports. */
function poll(before: QueryResults, status: ServerStatus, ...lists: unknown[]): QueryResults {
  const answers = lists.map((serverMembers, index) => {
    const report = { schemaVersion: SCHEMA_VERSION, role: 'leader', quorum: { serverMembers } };
    return [
      index === 0 ? PEER : OTHER,
      parsePeerReportResponse(JSON.stringify(report), 1),
    ] as const;
  });
  const server = recordServerStatus(null, status, 0);
  return rememberLeaderMembers({ ...before, server, ...peers([], new Map(answers)) });
}

function createContext(queryResults: QueryResults) {
  return { queryResults, ensemble: listByAddress(...ALL), names: new Map(), podAddresses: [POD] };
}

function findObservers(queryResults: QueryResults): string[] {
  return [...listObservers('pod', createContext(queryResults))];
}

const KNOWN = poll(NO_QUERY_RESULTS, FOLLOWER, listMembers(POD, PEER));

test("a follower uses the list of the leader's sidecar, but does not share it", () => {
  assert.deepEqual(findObservers(KNOWN), [OTHER]);
  assert.deepEqual(describeMembersForPeers(KNOWN), {});
  assert.deepEqual(findObservers(poll(KNOWN, FOLLOWER, listMembers(PEER))), ['pod', OTHER]);
});

test('a known list outlives an election, two leaders, and a leader of an older release', () => {
  for (const queryResults of [
    poll(KNOWN, LEADERLESS),
    poll(KNOWN, FOLLOWER, listMembers(...ALL), listMembers(PEER)),
    poll(KNOWN, FOLLOWER, undefined),
  ])
    assert.deepEqual(findObservers(queryResults), [OTHER]);
  assert.deepEqual(findObservers(poll(NO_QUERY_RESULTS, FOLLOWER, undefined)), []);
});

test("the current leader's list replaces the one from this member's own term", () => {
  const members = listMembers(POD, PEER).map((one) => ({ ...one, self: one.hosts.includes(POD) }));
  const status = createServerStatus('serving', {
    role: 'leader',
    members,
    isMemberListLeaderOnly: true,
  });
  const leading = poll(NO_QUERY_RESULTS, status, listMembers(PEER));
  assert.deepEqual(findObservers(leading), [OTHER]);
  assert.deepEqual(describeMembersForPeers(leading), { serverMembers: listMembers(POD, PEER) });
  // The server poller keeps the last list in the status.
  const following = poll(leading, { ...FOLLOWER, members }, listMembers(PEER, OTHER));
  assert.deepEqual(findObservers(following), ['pod']);
  assert.deepEqual(findObservers(poll(following, { ...LEADERLESS, members })), ['pod']);
});

test('the list of a peer that leads a separate quorum is ignored', () => {
  for (const status of [FOLLOWER, LEADERLESS])
    assert.deepEqual(findObservers(poll(KNOWN, status, undefined, listMembers(OTHER))), [OTHER]);
});

test('a list with an invalid entry or without a voter is ignored', () => {
  const leader = { hosts: [PEER], voter: true };
  for (const list of [[leader, { hosts: [], voter: true }], [leader, { hosts: [POD] }], [], 'all'])
    assert.deepEqual(findObservers(poll(KNOWN, FOLLOWER, list)), [OTHER]);
});

test('a configured member that the leader omits is still polled, but has no vote', () => {
  const queryResults = poll(NO_QUERY_RESULTS, FOLLOWER, [{ hosts: [PEER], voter: true }]);
  assert.deepEqual(
    listOtherMembers('pod', createContext(queryResults)).map(({ name, voter }) => [name, voter]),
    [
      [PEER, true],
      [OTHER, false],
    ],
  );
});

test('the local member keeps its vote if an unmatched voter may be this member', () => {
  const list = [PEER, OTHER, '10.9.9.9'].map((host) => ({ hosts: [host], voter: true }));
  assert.deepEqual(findObservers(poll(NO_QUERY_RESULTS, FOLLOWER, list)), []);
});
