import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../../src/common/model/report.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { kafkaKraft } from '../../../../src/systems/kafka-kraft/profile.ts';
import { listens, member, POD, row } from '../../connections/rows.ts';
import { SERVING, srvr } from '../asked-evidence.ts';
import { published, unpublished } from '../observation.ts';
import { listByAddress, listByName, listCodes, startScans } from '../scans.ts';

const [TWO, THREE] = ['10.0.0.2', '10.0.0.3'];
const NAMED = listByName('zk-0', 'zk-1', 'zk-2');

function createLeaderSockets(...from: readonly string[]): Socket[] {
  return [
    ...member(POD, 'leader'),
    ...from.map((peer, index) =>
      row(`${POD}:2888`, `${peer.includes(':') ? `[${peer}]` : peer}:${5_000 + index}`),
    ),
  ];
}

type Names = Readonly<Record<string, readonly string[] | null>>;

/** Scans the same sockets for a minute with fresh DNS answers, and returns the last report. */
function scanForOneMinute(rows: readonly Socket[], ensemble = NAMED, names: Names = {}): Report {
  const zk = startScans({ ensemble, podName: 'zk-0' });
  let report: Report | null = null;
  for (let nowMs = 0; nowMs <= 60_000; nowMs += 2_000) {
    const answers = Object.entries(names).map(
      ([name, addresses]) =>
        [
          name,
          addresses === null ? unpublished(nowMs, 0) : published(nowMs, ...addresses),
        ] as const,
    );
    report = zk.scan(nowMs, rows, { names: new Map(answers) });
  }
  assert.ok(report);
  return report;
}

const TRANSLATED_ADDRESS_CASES: readonly (readonly [string, Report])[] = [
  [
    'its peers share one NAT address',
    scanForOneMinute(
      createLeaderSockets('192.168.1.5', '192.168.1.5'),
      listByAddress(POD, TWO, THREE),
    ),
  ],
  [
    'a wildcard DNS record hides the addresses of its peers',
    scanForOneMinute(createLeaderSockets(TWO, THREE), NAMED, {
      'zk-0': ['203.0.113.9'],
      'zk-1': ['203.0.113.9'],
      'zk-2': ['203.0.113.9'],
    }),
  ],
  [
    'the name of a peer resolves to the local pod',
    scanForOneMinute(createLeaderSockets(TWO), NAMED, {
      'zk-0': [POD],
      'zk-1': [POD],
      'zk-2': [THREE],
    }),
  ],
  [
    'its peers connect over the other IP family',
    scanForOneMinute(createLeaderSockets('fd00::2', 'fd00::3'), listByAddress(POD, TWO, THREE)),
  ],
];

for (const [how, report] of TRANSLATED_ADDRESS_CASES) {
  test(`a leader is ready and warns about the unmatched peers if ${how}`, () => {
    assert.deepEqual([report.role, report.ready, report.verdict], ['leader', true, 'degraded']);
    assert.ok(listCodes(report).includes('members-unmatched'), listCodes(report).join());
  });
}

test('an unknown address does not replace an unpublished or missing follower', () => {
  const report = scanForOneMinute(createLeaderSockets('10.9.9.1'), NAMED, {
    'zk-0': [POD],
    'zk-1': null,
    'zk-2': [THREE],
  });
  assert.deepEqual([report.role, report.ready], ['leader', false]);
});

test('unknown addresses are not voters while no name is published', () => {
  const five = listByName('zk-0', 'zk-1', 'zk-2', 'zk-3', 'zk-4');
  const none = Object.fromEntries(['zk-0', 'zk-1', 'zk-2', 'zk-3', 'zk-4'].map((n) => [n, null]));
  assert.equal(
    scanForOneMinute(createLeaderSockets('10.9.9.1', '10.9.9.2'), five, none).ready,
    false,
  );
});

test('a leader stays ready if two names resolve to one address', () => {
  const names = { 'zk-0': [POD], 'zk-1': [TWO], 'zk-2': [TWO] };
  assert.equal(scanForOneMinute(createLeaderSockets(TWO, THREE), NAMED, names).ready, true);
});

test('a port scanner does not affect a healthy leader', () => {
  const report = scanForOneMinute(
    createLeaderSockets(TWO, THREE, '10.9.9.1'),
    listByAddress(POD, TWO, THREE),
  );
  assert.deepEqual([report.ready, report.verdict, report.quorum.votes], [true, 'healthy', 3]);
});

test('unknown addresses count as followers if the server reports that it leads', () => {
  const zk = startScans({ ensemble: listByAddress(POD, TWO, THREE), podName: 'zk-0' });

  let report: Report | null = null;
  for (let nowMs = 0; nowMs <= 12_000; nowMs += 1_000) {
    report = zk.scan(nowMs, createLeaderSockets('10.9.9.1'), {
      queryResults: srvr({ ...SERVING, mode: 'leader' }, nowMs),
    });
  }
  assert.deepEqual([report?.ready, report?.verdict], [true, 'degraded']);
});

/** Returns the report 20 s after the sockets changed from `before` to `after`. */
function scanAfterChange(
  before: readonly Socket[],
  after: readonly Socket[],
  ...given: Parameters<typeof startScans>
): Report {
  const scans = startScans(...given);
  for (let nowMs = 0; nowMs < 10_000; nowMs += 1_000) scans.scan(nowMs, before);
  for (let nowMs = 10_000; nowMs < 30_000; nowMs += 1_000) scans.scan(nowMs, after);
  return scans.last().report;
}

test('unlisted observers and brokers do not replace missing voters', () => {
  const others = ['10.0.0.21', '10.0.0.22'];
  const settings = { ensemble: listByAddress(POD, TWO, THREE), podName: POD };
  const zk = scanAfterChange(
    createLeaderSockets(TWO, THREE, ...others),
    createLeaderSockets(...others),
    settings,
  );
  assert.deepEqual([zk.ready, zk.quorum.votes], [false, 1]);
  const active = (...from: readonly string[]): Socket[] => [
    listens('*:9093'),
    ...from.map((peer, index) => row(`${POD}:9093`, `${peer}:${50_000 + index}`)),
  ];
  const kraft = { ...settings, profile: kafkaKraft };
  const kafka = scanAfterChange(active(...others, TWO, THREE), active(...others), kraft);
  assert.deepEqual([kafka.ready, kafka.quorum.votes], [false, 1]);
});

test('members behind NAT are counted along with a member that connects from its own address', () => {
  const ensemble = listByAddress(POD, TWO, THREE, '10.0.0.4', '10.0.0.5');
  const nat = ['192.168.1.5', '192.168.1.5', '192.168.1.5'];
  const report = scanAfterChange(createLeaderSockets(TWO, ...nat), createLeaderSockets(...nat), {
    ensemble,
    podName: POD,
  });
  assert.deepEqual([report.ready, report.quorum.votes], [true, 4]);
});

test('an unknown address does not replace a member that leaves', () => {
  const ensemble = listByAddress(POD, TWO, THREE, '10.0.0.4', '10.0.0.5');
  const unknownAddress = '10.9.9.1';
  assert.equal(
    scanForOneMinute(createLeaderSockets(TWO, THREE, unknownAddress), ensemble).quorum.votes,
    3,
  );
  const report = scanAfterChange(
    createLeaderSockets(TWO, THREE, unknownAddress),
    createLeaderSockets(TWO, unknownAddress),
    { ensemble },
  );
  assert.deepEqual([report.ready, report.quorum.votes], [false, 2]);
});

test('an observer whose name does not resolve is not counted as a voter', () => {
  const ensemble = listByName('zk-0', 'zk-1', 'zk-2', '*zk-3');
  const names = { 'zk-0': [POD], 'zk-1': [TWO], 'zk-2': null, 'zk-3': null };
  const observer = '10.0.0.9';
  const votesOf = (...from: readonly string[]) =>
    scanForOneMinute(createLeaderSockets(...from), ensemble, names).quorum.votes;
  assert.deepEqual([votesOf(TWO, observer), votesOf(observer)], [2, 1]);
});
