import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswers } from '../../../src/common/model/names.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { listens, member, PEERS, POD, row, unanswered } from '../connections/rows.ts';
import { listCodes } from '../quorum/scans.ts';
import { endsAtProxy } from '../quorum/zookeeper-rows.ts';
import { fileText } from '../sockets/kernel-text.ts';
import { type AgentHarness, createAgentHarness, TEST_SCAN_SETTINGS } from './harness.ts';
import { createFakeProcDirectory } from './pod.ts';

const [PEER, OTHER] = PEERS;

const LISTENERS = member(POD, 'other');
const TO_LEADER = row(`${POD}:40000`, `${PEER}:2888`);
const ELECTION = [row(`${POD}:3888`, `${PEER}:1`), row(`${POD}:3888`, `${OTHER}:2`)];
const LEARNER = [...LISTENERS, TO_LEADER, ...ELECTION];
const LEADER = [
  ...member(POD, 'leader'),
  row(`${POD}:2888`, `${PEER}:1`),
  row(`${POD}:2888`, `${OTHER}:2`),
  ...ELECTION,
];

async function startUntilReady(harness: AgentHarness): Promise<void> {
  await harness.agent.start();
  await harness.pass(6_000);
  assert.equal(harness.agent.report().ready, true);
}

function listStateChanges({ published }: AgentHarness): string[] {
  const all = published.map(
    ({ report }) => `${report.role} ${report.ready ? 'ready' : 'not ready'} ${report.verdict}`,
  );
  return all.filter((role, at) => role !== all[at - 1]);
}

test('before the first scan the report is unknown, not ready, and says why', (t) => {
  const { agent } = createAgentHarness(createFakeProcDirectory(t, LEARNER));
  const report = agent.report();
  assert.deepEqual([report.role, report.verdict, report.ready], ['unknown', 'unknown', false]);
  assert.deepEqual(
    report.peers.map(({ name }) => name),
    [...PEERS],
  );
  assert.match(report.checks[0]?.reason ?? '', /has not finished yet/);
  assert.equal(agent.alive(), true);
});

test('a follower is recognized after two scans and is ready after the settle time', async (t) => {
  const harness = createAgentHarness(createFakeProcDirectory(t, LEARNER));
  await harness.agent.start();
  assert.deepEqual(harness.published, []);
  await harness.pass(200);
  assert.equal(harness.agent.report().role, 'learner');
  assert.equal(harness.agent.report().ready, false);
  await harness.pass(4_700);
  assert.equal(harness.agent.report().ready, false);
  await harness.pass(1_100);
  assert.equal(harness.agent.report().ready, true);
  assert.deepEqual(listStateChanges(harness), [
    'learner not ready healthy',
    'learner ready healthy',
  ]);
});

test('a socket that one scan misses does not affect readiness', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  const before = harness.published.length;
  pod.shows([...LISTENERS, ...ELECTION]);
  await harness.untilScan();
  assert.match(harness.scans.at(-1) ?? '', /change/);
  pod.shows(LEARNER);
  await harness.pass(3_000);
  assert.ok(harness.scans.some((scan) => scan.endsWith('confirm')));
  for (const { report } of harness.published.slice(before)) {
    assert.deepEqual([report.role, report.ready], ['learner', true]);
  }
  assert.equal(harness.agent.totals().linksLost.get(2888), 0);
  assert.equal(harness.agent.totals().quorumLosses, 0);
});

test('each loss of the quorum counts once, but a first start and a failed scan do not', async (t) => {
  const LOOKING = [...LISTENERS, ...ELECTION];
  const pod = createFakeProcDirectory(t, LOOKING);
  const harness = createAgentHarness(pod);
  await harness.agent.start();
  for (const [rows, inQuorum, losses] of [
    [LOOKING, false, 0],
    [LEARNER, true, 0],
    ['unreadable', null, 0],
    [LEARNER, true, 0],
    [LOOKING, false, 1],
    [[listens('*:4888')], false, 1],
    [LEARNER, true, 1],
    ['unreadable', null, 1],
    [[listens('*:4888')], false, 2],
  ] as const) {
    pod.shows(rows === 'unreadable' ? LEARNER : rows);
    if (rows === 'unreadable') pod.breaks('tcp', null);
    await harness.pass(6_000);
    const { agent } = harness;
    assert.deepEqual([agent.report().inQuorum, agent.totals().quorumLosses], [inQuorum, losses]);
  }
});

test('a connection that two consecutive scans miss is reported as lost within 1.2 s', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  pod.shows([...LISTENERS, ...ELECTION]);
  await harness.pass(1_200);
  const { role, ready: isReady, verdict, findings } = harness.agent.report();
  assert.deepEqual([role, isReady, verdict], ['looking', false, 'broken']);
  assert.equal(findings[0]?.code, 'no-quorum');
  assert.equal(harness.agent.totals().linksLost.get(2888), 1);
  assert.equal(harness.agent.totals().linksOpened.get(2888), 1);
});

test('a reconnect restarts the settle time', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  pod.shows([...LISTENERS, ...ELECTION, row(`${POD}:40001`, `${OTHER}:2888`)]);
  await harness.pass(1_500);
  assert.equal(harness.agent.report().role, 'learner');
  assert.equal(harness.agent.report().ready, false);
  await harness.pass(3_000);
  assert.equal(harness.agent.report().ready, false);
  await harness.pass(3_500);
  assert.equal(harness.agent.report().ready, true);
});

test('a connection with unacknowledged data is stalled after repeated retransmissions', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  pod.shows([...LISTENERS, unanswered(TO_LEADER, 1), ...ELECTION]);
  await harness.pass(1_500);
  assert.equal(harness.agent.report().ready, true);
  pod.showsQuietly([...LISTENERS, unanswered(TO_LEADER, 3), ...ELECTION]);
  await harness.pass(1_500);
  const { ready: isReady, findings } = harness.agent.report();
  assert.equal(isReady, false);
  assert.ok(findings.some(({ code }) => code === 'stalled-link'));
});

test('a closed listener makes the member unready within 1.2 s', async (t) => {
  const pod = createFakeProcDirectory(t, LEADER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  pod.shows(LEADER.filter(({ state, local }) => state !== 'listen' || local.port !== 2888));
  await harness.pass(1_200);
  assert.equal(harness.agent.report().ready, false);
});

test('a connection seen in only one scan does not count as a peer', async (t) => {
  const alone = [...member(POD, 'leader'), ...ELECTION];
  const pod = createFakeProcDirectory(t, alone);
  const harness = createAgentHarness(pod);
  await harness.agent.start();
  await harness.pass(2_000);
  const probe = row(`${POD}:2888`, `${PEER}:9`);
  pod.shows([...alone, probe]);
  await harness.untilScan();
  pod.shows(alone);
  await harness.pass(2_000);
  assert.ok(harness.published.every(({ report }) => report.inQuorum !== true));
  assert.equal(harness.agent.totals().linksOpened.get(2888), 0);
});

test('an unreadable table is unknown and not ready after a second attempt, and recovers by itself', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  pod.shows(LEARNER);
  pod.breaks('tcp', null);
  await harness.pass(1_500);
  const failedReport = harness.agent.report();
  assert.deepEqual(
    [failedReport.verdict, failedReport.role, failedReport.ready],
    ['unknown', 'unknown', false],
  );
  assert.equal(failedReport.findings[0]?.code, 'stale-scan');
  assert.match(failedReport.scan.error ?? '', /ENOENT/);
  assert.equal(failedReport.checks.find(({ name }) => name === 'scan')?.status, 'fail');
  assert.ok(harness.agent.totals().scanErrors['table-unreadable'] >= 2);
  await harness.pass(90_000);
  assert.equal(harness.agent.alive(), true);
  pod.shows(LEARNER);
  await harness.pass(1_500);
  assert.equal(harness.agent.report().ready, true);
  assert.equal(harness.agent.totals().linksLost.get(2888), 0);
  assert.equal(harness.agent.totals().linksOpened.get(2888), 1);
});

test('a socket table without any valid line gives an unknown verdict', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  pod.shows(LEARNER);
  pod.breaks('tcp', 'nothing of this\nis a table\n');
  await harness.pass(1_500);
  assert.equal(harness.agent.report().verdict, 'unknown');
  assert.ok(harness.agent.totals().scanErrors['table-malformed'] >= 2);
});

test('an empty or header-only table gives an unknown verdict', async (t) => {
  for (const text of ['', fileText([])]) {
    const pod = createFakeProcDirectory(t, LEARNER);
    const harness = createAgentHarness(pod);
    await startUntilReady(harness);
    pod.shows(LEARNER);
    pod.breaks('tcp', text);
    pod.breaks('tcp6', text);
    await harness.pass(1_500);
    const report = harness.agent.report();
    assert.deepEqual([report.verdict, report.role, report.ready], ['unknown', 'unknown', false]);
    assert.deepEqual(listCodes(report), ['stale-scan']);
    pod.shows(LEARNER);
    await harness.pass(1_500);
    assert.equal(harness.agent.report().ready, true);
  }
});

test('a single failed scan only increments the error counter', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  pod.shows(LEARNER);
  pod.breaks('tcp', null);
  await harness.untilScan();
  pod.shows(LEARNER);
  await harness.pass(2_000);
  assert.equal(harness.agent.totals().scanErrors['table-unreadable'], 1);
  assert.ok(harness.published.every(({ report }) => report.verdict === 'healthy'));
});

test('a report expires after twice the maximum interval, and liveness fails after 60 s without a poll', async (t) => {
  const harness = createAgentHarness(createFakeProcDirectory(t, LEARNER));
  await startUntilReady(harness);
  harness.freeze(29_000);
  assert.equal(harness.agent.report().ready, true);
  harness.freeze(6_000);
  const old = harness.agent.report();
  assert.deepEqual([old.ready, old.inQuorum, old.verdict], [false, null, 'unknown']);
  assert.deepEqual(
    old.findings.map(({ code }) => code),
    ['stale-scan'],
  );
  assert.equal(harness.agent.alive(), true);
  harness.freeze(30_000);
  assert.equal(harness.agent.alive(), false);
  await harness.pass(0);
  assert.equal(harness.agent.report().ready, true);
  assert.equal(harness.agent.alive(), true);
});

test('the sockets are scanned every 5 s while nothing changes', async (t) => {
  const harness = createAgentHarness(createFakeProcDirectory(t, LEARNER));
  await startUntilReady(harness);
  const before = harness.scans.length;
  await harness.pass(60_000);
  const later = harness.scans.slice(before);
  assert.equal(later.length, 12);
  assert.ok(later.every((scan) => scan.endsWith('max-age')));
});

test('the sockets are scanned once a second while the TCP counters change', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  const before = harness.scans.length;
  for (let at = 0; at < 40; at += 1) {
    pod.shows(LEARNER);
    await harness.pass(250);
  }
  const later = harness.scans.slice(before);
  assert.equal(later.length, 10);
  assert.ok(later.every((scan) => scan.endsWith('change')));
});

test('expensive scans lengthen the interval, but a single outlier does not', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  const change = async (seconds: number): Promise<number> => {
    const before = harness.scans.length;
    for (let at = 0; at < seconds; at += 1) {
      pod.shows(LEARNER);
      await harness.pass(1_000);
    }
    return harness.scans.length - before;
  };
  harness.costs(200);
  await change(1);
  harness.costs(1);
  assert.equal(await change(10), 10);
  harness.costs(100);
  await change(10);
  assert.equal(await change(50), 10);
});

test("the sidecar's own connections do not trigger a scan", async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  const own = { accepted: 0, open: 0 };
  const harness = createAgentHarness(pod, { ownConnections: () => ({ ...own, dialed: 0 }) });
  await startUntilReady(harness);
  const before = harness.scans.length;
  for (let at = 0; at < 4; at += 1) {
    own.accepted += 1;
    own.open += 1;
    const scrape = Array.from({ length: own.open }, (_, port) =>
      row(`${POD}:4888`, `10.0.0.9:${port + 1}`),
    );
    pod.shows([...LEARNER, ...scrape], { passiveOpens: own.accepted, activeOpens: 1 });
    await harness.pass(1_000);
  }
  assert.ok(harness.scans.slice(before).every((scan) => scan.endsWith('max-age')));
});

test('if the counters are unreadable, the table is scanned every second', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  for (const file of ['snmp', 'sockstat', 'sockstat6'] as const) pod.breaks(file, null);
  const harness = createAgentHarness(pod);
  await harness.agent.start();
  await harness.pass(10_000);
  assert.ok(harness.scans.filter((scan) => scan.endsWith('change')).length >= 9);
  assert.equal(harness.agent.report().ready, true);
  assert.ok(harness.agent.totals().scanErrors['counters-unreadable'] > 0);
});

test('a protocol without a socket in use is not read', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  pod.breaks('tcp6', 'not a table');
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  assert.equal(harness.agent.totals().scanErrors['table-malformed'], 0);
});

test('both tables of a capture are read regardless of its sockstat files', async (t) => {
  const pod = createFakeProcDirectory(t, LEARNER);
  pod.breaks('sockstat', 'TCP: inuse 0 orphan 0 tw 0 alloc 0 mem 0\n');
  const liveHarness = createAgentHarness(pod);
  await liveHarness.agent.start();
  assert.notEqual(liveHarness.agent.report().role, 'learner');
  const harness = createAgentHarness(pod, { isLiveProc: false });
  await startUntilReady(harness);
  assert.equal(harness.agent.report().role, 'learner');
});

test('an unknown address is reported to the resolver until the names are resolved again', async (t) => {
  let answeredMs = -1;
  const harness = createAgentHarness(createFakeProcDirectory(t, LEARNER), {
    judge: {
      ensemble: {
        kind: 'members',
        members: ['zk-0', 'zk-1', 'zk-2'].map((name) => ({
          name,
          literal: false,
          observer: false,
        })),
      },
    },
    around: () => ({
      names: new Map(
        ['zk-0', 'zk-1', 'zk-2'].map((name, at) => [
          name,
          { kind: 'published', addresses: [`10.1.1.${at}`], atMs: answeredMs },
        ]),
      ),
    }),
  });
  await harness.agent.start();
  const countScansWithUnknownAddresses = () =>
    harness.seen.filter(({ unknownAddresses }) => unknownAddresses.length > 0).length;
  assert.equal(countScansWithUnknownAddresses(), 1);
  answeredMs = 100;
  await harness.pass(30_000);
  assert.equal(countScansWithUnknownAddresses(), 1);
  assert.ok(harness.seen.length > 1);
});

test('a stopped agent reports that it is stopping and no longer scans', async (t) => {
  const harness = createAgentHarness(createFakeProcDirectory(t, LEARNER));
  await startUntilReady(harness);
  harness.agent.stop();
  const before = harness.published.length;
  assert.equal(harness.agent.stopping(), true);
  harness.freeze(10_000);
  harness.agent.pollNow();
  await new Promise(setImmediate);
  assert.equal(harness.published.length, before);
});

test('pollNow publishes a report without waiting for the timer', async (t) => {
  const harness = createAgentHarness(createFakeProcDirectory(t, LEARNER));
  await startUntilReady(harness);
  const before = harness.published.length;
  harness.freeze(10_000);
  harness.agent.pollNow();
  harness.agent.pollNow();
  await new Promise(setImmediate);
  assert.equal(harness.published.length, before + 1);
});

test('an unsubscribed report listener is no longer called', async (t) => {
  const harness = createAgentHarness(createFakeProcDirectory(t, LEARNER));
  let calls = 0;
  const end = harness.agent.onReport(() => {
    calls += 1;
  });
  await startUntilReady(harness);
  const before = calls;
  assert.ok(before > 0);
  end();
  await harness.pass(20_000);
  assert.equal(calls, before);
});

test('client connections are not kept in memory', async (t) => {
  const clients: Socket[] = Array.from({ length: 3_000 }, (_, at) =>
    row(`${POD}:2181`, `10.97.${at >> 8}.${at & 255}:5`),
  );
  const harness = createAgentHarness(
    createFakeProcDirectory(t, [...LEARNER, listens('*:4888'), ...clients]),
  );
  await startUntilReady(harness);
  const port = harness.agent.report().ports.find((one) => one.port === 2181);
  assert.equal(port?.links.inbound, 3_000);
  assert.equal(harness.agent.report().scan.truncated, false);
});

test('a flood from unknown addresses does not displace the connection to the leader', async (t) => {
  const flood = Array.from({ length: 2 * TEST_SCAN_SETTINGS.rowCap }, (_, at) =>
    row(`${POD}:3888`, `10.97.${at >> 8}.${at & 255}:5`),
  );
  const harness = createAgentHarness(createFakeProcDirectory(t, [...flood, ...LEARNER]));
  await startUntilReady(harness);
  assert.equal(harness.agent.report().scan.truncated, false);
});

test('an evaluation error is counted and reported, and polling continues', async (t) => {
  const faults: unknown[] = [];
  const getEmptyDnsAnswers = (): DnsAnswers => new Map();
  let names = getEmptyDnsAnswers;
  const harness = createAgentHarness(createFakeProcDirectory(t, LEARNER), {
    around: () => ({ names: names() }),
    onFault: (error) => faults.push(error),
  });
  await startUntilReady(harness);
  names = () => {
    throw new Error('a simulated bug');
  };
  await harness.pass(40_000);
  assert.ok(faults.length > 0);
  assert.equal(harness.agent.totals().scanErrors['judging-failed'], faults.length);
  assert.equal(harness.agent.report().verdict, 'unknown');
  assert.equal(harness.agent.report().ready, false);
  names = getEmptyDnsAnswers;
  await harness.pass(20_000);
  assert.equal(harness.agent.report().ready, true);
});

test('the first scan reports whether the local proxy hides the address of a peer', async (t) => {
  for (const [rows, expected] of [
    [endsAtProxy(), true],
    [LEARNER, false],
  ] as const) {
    const harness = createAgentHarness(createFakeProcDirectory(t, rows));
    await harness.agent.start();
    assert.deepEqual(
      harness.seen.map(({ unattributed }) => unattributed),
      [expected],
    );
  }
});
