import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../../src/common/model/report.ts';
import {
  createServerStatus,
  recordServerStatus,
  type ServerStatus,
} from '../../../../src/common/model/server-status.ts';
import { serverStatusSchema } from '../../../../src/common/model/server-status-schema.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { parseMembershipZnode } from '../../../../src/systems/zookeeper/status/config-node.ts';
import { listens, row } from '../../connections/rows.ts';
import { published } from '../observation.ts';
import { getFinding, getLastReport, listByAddress, repeatScan, scanOnce } from '../scans.ts';

// The addresses and sockets are those of a ZooKeeper 3.9.5 ensemble with multiAddress.
const [FIRST, SECOND, LEADER] = ['10.77.1.10', '10.77.2.10', '10.77.3.10'] as const;
const SETTINGS = { ensemble: listByAddress(FIRST, SECOND, LEADER) };
const ALL_ADDRESSES = [LEADER, '10.78.3.10'];
const CONFIG = `server.1=10.77.1.10:2888:3888|10.78.1.10:2888:3888:participant
server.2=10.77.2.10:2888:3888|10.78.2.10:2888:3888:participant
server.3=10.77.3.10:2888:3888|10.78.3.10:2888:3888:participant
version=0`;

const LISTENERS = [
  listens('*:2181'),
  ...ALL_ADDRESSES.flatMap((address) => [listens(`${address}:2888`), listens(`${address}:3888`)]),
];
const ON_FIRST_NETWORK = [
  row(`${LEADER}:2888`, `${FIRST}:56062`),
  row(`${LEADER}:2888`, `${SECOND}:56064`),
] as const;
const ON_SECOND_NETWORK = [
  row('10.78.3.10:2888', '10.78.1.10:45114'),
  row('10.78.3.10:2888', '10.78.2.10:36028'),
] as const;
const ON_BOTH_NETWORKS = [...LISTENERS, ON_FIRST_NETWORK[0], ON_SECOND_NETWORK[1]];

function createLeaderStatus(members: ServerStatus['members']): ServerStatus {
  return createServerStatus('serving', { role: 'leader', members });
}

function ask(members: ServerStatus['members']) {
  return { server: recordServerStatus(null, createLeaderStatus(members), 0) };
}

function listProblems({ findings }: Report): string[] {
  return findings.filter(({ severity }) => severity !== 'info').map(({ code }) => code);
}

/** Returns the report of a passive sidecar after its followers have left the first network. */
function moveFollowers(connections: readonly Socket[]): Report {
  const overrides = { podAddresses: ALL_ADDRESSES };
  const before = repeatScan([...LISTENERS, ...ON_FIRST_NETWORK], 10, overrides);
  const after = repeatScan([...LISTENERS, ...connections], 30, overrides).slice(11);
  return getLastReport([...before, ...after], SETTINGS);
}

test("the server's member list identifies a follower on the second network", () => {
  const queryResults = ask(parseMembershipZnode(CONFIG).members);
  for (const podAddresses of [ALL_ADDRESSES, [LEADER]]) {
    const report = scanOnce(ON_BOTH_NETWORKS, SETTINGS, { queryResults, podAddresses });
    assert.deepEqual([report.ready, report.quorum.margin, listProblems(report)], [true, 1, []]);
    assert.deepEqual(
      report.peers.map(({ name, addresses, status }) => [name, addresses, status]),
      [
        [FIRST, [FIRST, '10.78.1.10'], 'linked'],
        [SECOND, [SECOND, '10.78.2.10'], 'linked'],
      ],
    );
  }
});

test('a follower that is connected over both networks has one vote', () => {
  const rows = [...LISTENERS, ON_FIRST_NETWORK[0], ON_SECOND_NETWORK[0]];
  const queryResults = ask(parseMembershipZnode(CONFIG).members);
  const report = scanOnce(rows, SETTINGS, { queryResults, podAddresses: [LEADER] });
  assert.deepEqual([report.quorum.votes, listProblems(report)], [2, ['peer-missing']]);
});

test('a further address can be a host name', () => {
  const { members } = parseMembershipZnode(CONFIG.replace('10.78.2.10', 'zk-1.storage'));
  const names = new Map([['zk-1.storage', published(0, '10.78.2.10')]]);
  const overrides = { queryResults: ask(members), names, podAddresses: [LEADER] };
  assert.deepEqual(listProblems(scanOnce(ON_BOTH_NETWORKS, SETTINGS, overrides)), []);
});

test('an outdated address beside a host name is not added to a member', () => {
  const members = [['10.77.9.9', 'db-0.db'], [SECOND], [LEADER]].map((hosts) => ({
    hosts,
    voter: true,
    self: false,
  }));
  const names = new Map([['db-0.db', published(0, FIRST)]]);
  const overrides = { queryResults: ask(members), names, podAddresses: [LEADER] };
  assert.deepEqual(scanOnce(LISTENERS, SETTINGS, overrides).peers[0]?.addresses, [FIRST]);
});

test('a saved status keeps the further addresses', () => {
  const status = createLeaderStatus(parseMembershipZnode(CONFIG).members);
  assert.deepEqual(serverStatusSchema.parse(status).members, status.members);
});

test('a passive leader stays ready if its followers move to the second network', () => {
  const report = moveFollowers(ON_SECOND_NETWORK);
  assert.deepEqual([report.ready, listProblems(report)], [true, ['members-unmatched']]);
  assert.match(getFinding(report, 'members-unmatched').remedy, /--ask server/);
});

test('a passive leader still reports a follower that is on neither network', () => {
  const report = moveFollowers([ON_SECOND_NETWORK[1]]);
  assert.deepEqual([report.ready, report.quorum.votes], [true, 2]);
  assert.ok(listProblems(report).includes('peer-missing'));
});

test('an unknown address on the listed network does not replace a follower', () => {
  assert.equal(moveFollowers([row(`${LEADER}:2888`, '10.77.9.9:40000')]).ready, false);
});

test('a failing connection on the second network is not reported as an outdated address', () => {
  const isReported = (local: string, remote: string) => {
    const attempt = row(`${local}:40000`, `${remote}:3888`, undefined, { state: 'syn_sent' });
    const rows = [...LISTENERS, ...ON_FIRST_NETWORK, attempt];
    const report = getLastReport(repeatScan(rows, 90, { podAddresses: ALL_ADDRESSES }), SETTINGS);
    return listProblems(report).includes('stale-peer-address');
  };
  assert.deepEqual(
    [isReported('10.78.3.10', '10.78.1.10'), isReported(LEADER, '10.77.9.9')],
    [false, true],
  );
});
