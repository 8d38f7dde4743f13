import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { FINDING_CODES } from '../../../src/common/problems/findings.ts';
import {
  APP,
  istioSidecar,
  listens,
  member,
  orphan,
  PEERS,
  POD,
  PROXY,
  row,
  unanswered,
} from '../connections/rows.ts';
import { counters, published } from '../quorum/observation.ts';
import {
  createSizedEnsemble,
  getCheckStatus,
  getFinding,
  listByName,
  listCodes,
  scanOnce,
  startScans,
} from '../quorum/scans.ts';

const [PEER, OTHER] = PEERS;
const ALONE = member(POD, 'other');
const TO_LEADER = row(`${POD}:40000`, `${PEER}:2888`);
const ELECTION = [
  row(`${POD}:3888`, `${PEER}:1`, APP, { timer: 'keepalive' }),
  row(`${POD}:3888`, `${OTHER}:2`, APP, { timer: 'keepalive' }),
];
const LEARNER = [...ALONE, TO_LEADER, ...ELECTION];
const LEADING = [
  ...member(POD, 'leader'),
  row(`${POD}:2888`, `${PEER}:1`),
  row(`${POD}:2888`, `${OTHER}:2`),
  ...ELECTION,
];

/** Returns the agent's report after the same sockets were scanned for `forMs`. */
function scanRepeatedly(rows: readonly Socket[], forMs: number): Report {
  const zk = startScans();
  let report = zk.scan(0, rows);
  for (let nowMs = 1_000; nowMs <= forMs; nowMs += 1_000) report = zk.scan(nowMs, rows);
  return report;
}

test('healthy members have no finding', () => {
  for (const rows of [LEARNER, LEADING]) {
    assert.deepEqual(listCodes(scanOnce(rows)), []);
    assert.deepEqual(listCodes(scanRepeatedly(rows, 20_000)), []);
  }
});

test('a one-shot scan lists findings in catalog order with their catalog severity', () => {
  const order: readonly string[] = FINDING_CODES.map(({ code }) => code);
  const looking = scanOnce([
    ...ALONE,
    row(`${POD}:1`, `${PEER}:3888`, APP, { state: 'syn_sent' }),
    unanswered(row(`${POD}:2`, `${OTHER}:3888`), 4),
  ]);
  assert.ok(looking.findings.length >= 3);
  const places = looking.findings.map(({ code }) => order.indexOf(code));
  assert.deepEqual(
    places,
    places.toSorted((a, b) => a - b),
  );
  for (const one of looking.findings) {
    assert.equal(one.severity, FINDING_CODES.find(({ code }) => code === one.code)?.severity);
    assert.ok(one.cause !== '' && one.remedy !== '' && one.evidence.length > 0, one.code);
  }
});

test('client-port-closed is reported for a starting server and for an absent one', () => {
  const starting = scanOnce([listens(`${POD}:3888`)]);
  assert.match(getFinding(starting, 'client-port-closed').summary, /client port 2181 or 2281/);
  assert.match(
    getFinding(starting, 'client-port-closed').evidence[0] ?? '',
    /LISTEN 10\.96\.8\.10:3888/,
  );
  const absent = scanOnce([]);
  assert.match(
    getFinding(absent, 'client-port-closed').summary,
    /2181 or 2281, election port 3888/,
  );
  assert.deepEqual([absent.role, absent.verdict], ['absent', 'broken']);
  assert.equal(getCheckStatus(absent, 'client-port'), 'fail');
});

test('a member with only the secure client port is ready', () => {
  const secure = [listens('*:2281'), listens(`${POD}:3888`), TO_LEADER];
  assert.equal(scanOnce(secure).ready, true);
});

test('peer-port-closed is reported if the server is not configured as a member', () => {
  const report = scanOnce([listens('*:2181')]);
  assert.match(getFinding(report, 'peer-port-closed').summary, /election port 3888/);
  assert.deepEqual([report.role, report.verdict], ['unknown', 'broken']);
  const one = scanOnce([listens('*:2181')], { ensemble: createSizedEnsemble(1) });
  assert.deepEqual([listCodes(one), one.verdict], [[], 'healthy']);
});

test('a follower with a closed election port gets both peer-port-closed and quorum-at-risk', () => {
  const zk = startScans();
  for (let nowMs = 0; nowMs <= 10_000; nowMs += 1_000) zk.scan(nowMs, LEARNER);
  const closed = LEARNER.filter(({ state, local }) => state !== 'listen' || local.port !== 3888);
  const report = zk.scan(11_000, closed);
  assert.deepEqual(
    [report.ready, listCodes(report), getFinding(report, 'quorum-at-risk').severity],
    [true, ['peer-port-closed', 'quorum-at-risk'], 'warning'],
  );
});

test('no-quorum names the peers that do not respond', () => {
  const report = scanOnce([...ALONE, row(`${POD}:1`, `${PEER}:3888`, APP, { state: 'syn_sent' })]);
  const one = getFinding(report, 'no-quorum');
  assert.match(one.summary, /looking for a leader/);
  assert.match(one.cause, new RegExp(PEER));
  assert.ok(one.evidence.some((line) => line.startsWith(`SYN_SENT ${POD}:1 ${PEER}:3888`)));
});

test('no-quorum reports a closed connection to the leader', () => {
  const report = scanOnce([...ALONE, { ...TO_LEADER, state: 'close_wait', rxQueueBytes: 9 }]);
  const one = getFinding(report, 'no-quorum');
  assert.match(one.summary, new RegExp(`follows ${PEER}.*2888 is closing`));
  assert.match(one.cause, /is hung/);
});

test('leader-without-quorum names the votes and the members that are missing', () => {
  const report = scanOnce([...member(POD, 'leader'), row(`${POD}:3888`, `${PEER}:1`)]);
  const one = getFinding(report, 'leader-without-quorum');
  assert.match(one.summary, /1 of 3.*2 are needed/);
  assert.match(one.cause, new RegExp(`${PEER}, ${OTHER}`));
  assert.deepEqual([report.verdict, getCheckStatus(report, 'majority')], ['broken', 'fail']);
});

test('peer-missing is reported after a voter has been missing for 10 s', () => {
  const rows = [...member(POD, 'leader'), row(`${POD}:2888`, `${PEER}:1`), ...ELECTION];
  assert.match(getFinding(scanOnce(rows), 'peer-missing').summary, new RegExp(`${OTHER}`));
  assert.equal(scanRepeatedly(rows, 5_000).verdict, 'healthy');
  const late = scanRepeatedly(rows, 12_000);
  assert.deepEqual([listCodes(late), late.verdict], [['peer-missing'], 'degraded']);
  assert.equal(getCheckStatus(late, 'peers'), 'warn');
});

test('a follower needs a connection only to its leader', () => {
  const report = scanRepeatedly([...ALONE, TO_LEADER], 20_000);
  assert.deepEqual(listCodes(report), ['idle-election-links']);
  assert.equal(report.verdict, 'healthy');
  assert.deepEqual(
    report.peers.map(({ status: how }) => how),
    ['linked', 'unknown'],
  );
});

test('a missing member is named with its last known address', () => {
  const rows = [...member(POD, 'leader'), row(`${POD}:2888`, `${PEER}:1`), ...ELECTION];
  const report = scanOnce(
    rows,
    { ensemble: listByName('zk-0', 'zk-1', 'zk-2'), podName: 'zk-0' },
    {
      names: new Map([
        ['zk-1', published(0, PEER)],
        ['zk-2', published(0, OTHER)],
      ]),
    },
  );
  assert.match(getFinding(report, 'peer-missing').summary, /: zk-2 \(10\.96\.7\.10\)\.$/);
});

test('peer-missing counts voters if only the size is known, and skips stalled peers', () => {
  const linked = row(`${POD}:2888`, `${PEER}:1`);
  const rows = [...member(POD, 'leader'), linked, ...ELECTION];
  const one = getFinding(scanOnce(rows, { ensemble: createSizedEnsemble(3) }), 'peer-missing');
  assert.match(one.summary, /: 1 of the 2 other voters\.$/);
  assert.match(one.remedy, /--members/);
  const agent = startScans({ ensemble: createSizedEnsemble(3) });
  agent.scan(0, rows);
  assert.deepEqual(listCodes(agent.scan(9_500, rows)), []);
  assert.deepEqual(listCodes(agent.scan(10_500, rows)), ['peer-missing']);
  const stalls = unanswered(row(`${POD}:2888`, `${OTHER}:2`), 3);
  const stalled = scanOnce([...rows, stalls], { ensemble: createSizedEnsemble(3) });
  assert.deepEqual(listCodes(stalled), ['stalled-link']);
  assert.deepEqual(listCodes(scanOnce(LEADING, { ensemble: createSizedEnsemble(3) })), []);
  assert.deepEqual(listCodes(scanOnce(LEARNER, { ensemble: createSizedEnsemble(3) })), []);
});

test('stalled-link reports the retransmitted bytes and the socket', () => {
  const report = scanOnce([...ALONE, unanswered(TO_LEADER, 3, 44), ...ELECTION]);
  const one = getFinding(report, 'stalled-link');
  assert.match(one.summary, new RegExp(`${PEER}\\. 44 bytes`));
  assert.match(one.evidence[0] ?? '', /send-q=44 retransmits=3$/);
  assert.equal(report.links.find(({ state }) => state === 'stalled')?.peer, PEER);
  const port = report.ports.find((candidate) => candidate.port === 2888);
  assert.deepEqual([port?.links.outbound, port?.links.stalled, port?.unackedBytes], [1, 1, 44]);
});

test('one or two retransmission timeouts are not a stall', () => {
  assert.deepEqual(listCodes(scanOnce([...ALONE, unanswered(TO_LEADER, 2), ...ELECTION])), []);
});

test('a zero receive window breaks the link after 10 s', () => {
  const full: Socket = { ...TO_LEADER, txQueueBytes: 5_000, timer: 'window-probe' };
  const rows = [...ALONE, full, ...ELECTION];
  assert.equal(scanRepeatedly(rows, 8_000).inQuorum, true);
  const late = scanRepeatedly(rows, 11_000);
  assert.equal(late.inQuorum, false);
  assert.match(getFinding(late, 'stalled-link').summary, /5000 bytes/);
});

test('stalled-link is detected on the inbound port of a mesh proxy', () => {
  const report = scanOnce([
    ...istioSidecar(),
    ...member(POD, 'leader'),
    row('127.0.0.6:1', `${POD}:2888`, PROXY),
    row(`${POD}:2888`, '127.0.0.6:1'),
    unanswered(row(`${POD}:15006`, `${PEER}:9`, PROXY), 5, 60),
  ]);
  assert.match(getFinding(report, 'stalled-link').summary, new RegExp(PEER));
  assert.equal(report.ports.find(({ port }) => port === 2888)?.links.stalled, 1);
  assert.equal(report.peers.find(({ name }) => name === PEER)?.status, 'stalled');
});

test('peer-connecting uses the pending socket of the mesh proxy', () => {
  const report = scanOnce([
    ...istioSidecar(),
    ...ALONE,
    row(`${POD}:40000`, `${PEER}:3888`),
    row('127.0.0.1:15001', `${POD}:40000`, PROXY),
    row(`${POD}:40001`, `${PEER}:3888`, PROXY, { state: 'syn_sent', retransmits: 1 }),
  ]);
  const one = getFinding(report, 'peer-connecting');
  assert.match(
    one.summary,
    new RegExp(`${PEER} on port 3888.*server sees these connections as open`),
  );
  assert.match(one.evidence[0] ?? '', /^SYN_SENT 10\.96\.8\.10:40001 .* uid=1337/);
});

const RESETS = { attemptFails: 40, outRsts: 44, activeOpens: 60 };

test('mesh-loopback-delivery is suspected for a pod-address listener with many resets', () => {
  const rows = [...istioSidecar(), ...ALONE];
  const one = getFinding(
    scanOnce(rows, {}, { counters: counters(RESETS) }),
    'mesh-loopback-delivery',
  );
  assert.equal(one.certainty, 'suspected');
  assert.match(one.summary, /only on 10\.96\.8\.10:3888/);
  assert.match(one.remedy, /quorumListenOnAllIPs=true/);
  assert.ok(one.evidence.some((line) => line.includes('AttemptFails')));
});

test('mesh-loopback-delivery requires failed attempts and local resets', () => {
  const rows = [...istioSidecar(), ...ALONE];
  for (const known of [
    { ...RESETS, outRsts: 3 },
    { ...RESETS, attemptFails: 2, outRsts: 2 },
    { ...RESETS, activeOpens: 1_000 },
  ]) {
    assert.ok(
      !listCodes(scanOnce(rows, {}, { counters: counters(known) })).includes(
        'mesh-loopback-delivery',
      ),
    );
  }
  const zk = startScans();
  const old = { activeOpens: 10_000, attemptFails: 50, outRsts: 60 };
  zk.scan(0, rows, { counters: counters(old) });
  const now = counters({ activeOpens: 10_010, attemptFails: 54, outRsts: 64 });
  // Some attempts fail during every startup, so the failures must persist.
  assert.ok(!listCodes(zk.scan(3_000, rows, { counters: now })).includes('mesh-loopback-delivery'));
  const risen = getFinding(zk.scan(11_000, rows, { counters: now }), 'mesh-loopback-delivery');
  assert.ok(risen.evidence.some((line) => line.includes('rose by 4')));
});

test('mesh-loopback-delivery is not reported with passthrough or a wildcard listener', () => {
  const seen = { counters: counters(RESETS) };
  const delivered = [...istioSidecar(), ...ALONE, row(`${POD}:3888`, '127.0.0.6:9')];
  const past = [
    ...istioSidecar(),
    ...ALONE,
    orphan({ ...row('127.0.0.6:9', `${POD}:3888`), timer: 'time-wait' }, 'time_wait'),
  ];
  const everywhere = [...istioSidecar(), listens('*:2181'), listens('*:3888')];
  for (const rows of [delivered, past, everywhere, ALONE]) {
    assert.ok(!listCodes(scanOnce(rows, {}, seen)).includes('mesh-loopback-delivery'));
  }
});

test('loopback-only-listener is reported for a peer port that is bound to loopback', () => {
  const report = scanOnce([listens('*:2181'), listens('127.0.0.1:3888')]);
  assert.match(getFinding(report, 'loopback-only-listener').summary, /election port 3888/);
  assert.equal(getCheckStatus(report, 'election-port'), 'fail');
});

test('accept-queue-backlog is reported if connections are not accepted for 10 s', () => {
  const rows = [listens('*:2181', APP, 5), listens(`${POD}:3888`), TO_LEADER, ...ELECTION];
  assert.match(
    getFinding(scanOnce(rows), 'accept-queue-backlog').summary,
    /5 on the client port 2181/,
  );
  assert.deepEqual(listCodes(scanRepeatedly(rows, 9_000)), []);
  const late = scanRepeatedly(rows, 11_000);
  assert.deepEqual([listCodes(late), late.verdict], [['accept-queue-backlog'], 'degraded']);
  assert.equal(getCheckStatus(late, 'queues'), 'warn');
});

test('a draining accept queue is not a backlog', () => {
  const zk = startScans();
  const waiting = (count: number): Socket[] => [
    listens('*:2181', APP, count),
    listens(`${POD}:3888`),
    TO_LEADER,
    ...ELECTION,
  ];
  for (let second = 0; second <= 30; second += 1) {
    const report = zk.scan(second * 1_000, waiting(5 + (second % 5)));
    assert.ok(!listCodes(report).includes('accept-queue-backlog'));
  }
});

test('only findings about slowness mention node pressure', () => {
  const rows = [...ALONE, { ...TO_LEADER, rxQueueBytes: 300 }, ...ELECTION];
  const node = { load: 9.3, cpus: 2, availableBytes: 2 ** 30, memoryBytes: 2 ** 33 };
  const unread = (changes: Partial<typeof node>) =>
    getFinding(scanOnce(rows, {}, { node: { ...node, ...changes } }), 'unread-bytes').summary;
  assert.match(unread({}), /CPU \(load 9\.3/);
  assert.match(
    unread({ load: 3, availableBytes: 2 ** 26 }),
    /is short of memory \(64 of 8192 MiB left\)\.$/,
  );
  assert.match(unread({ load: 3 }), /sent\.$/);
  const closed = scanOnce([listens(`${POD}:3888`)], {}, { node });
  assert.doesNotMatch(closed.findings.map(({ summary }) => summary).join(), /short of/);
});

test('unread-bytes is reported if the server does not read for 10 s', () => {
  const rows = [...ALONE, { ...TO_LEADER, rxQueueBytes: 300 }, ...ELECTION];
  assert.match(
    getFinding(scanOnce(rows), 'unread-bytes').summary,
    new RegExp(`300 bytes that ${PEER} sent`),
  );
  assert.deepEqual(listCodes(scanRepeatedly(rows, 9_000)), []);
  // A server that has stopped reading is also out of the quorum.
  assert.deepEqual(listCodes(scanRepeatedly(rows, 11_000)), ['unread-bytes', 'no-quorum']);
  assert.equal(getCheckStatus(scanRepeatedly(rows, 11_000), 'quorum-link'), 'fail');
  const ping = [...ALONE, { ...TO_LEADER, rxQueueBytes: 26 }, ...ELECTION];
  assert.deepEqual(listCodes(scanOnce(ping)), []);
});

test('connection-churn is informational', () => {
  const past = Array.from({ length: 12 }, (_, index) =>
    orphan({ ...row(`${POD}:${50_000 + index}`, `${PEER}:3888`), timer: 'time-wait' }, 'time_wait'),
  );
  const report = scanOnce([...LEARNER, ...past]);
  assert.deepEqual([listCodes(report), report.verdict], [['connection-churn'], 'healthy']);
  assert.match(getFinding(report, 'connection-churn').summary, /12 on the peer ports closed/);
  const inMesh = scanOnce([...istioSidecar(), ...LEARNER, ...past]);
  assert.ok(!listCodes(inMesh).includes('connection-churn'), 'the sidecars test this port');
});

test('idle-election-links is informational and leaves the member healthy', () => {
  const report = scanOnce([...ALONE, TO_LEADER]);
  assert.deepEqual(
    [listCodes(report), report.verdict, report.ready],
    [['idle-election-links'], 'healthy', true],
  );
  assert.match(
    getFinding(report, 'idle-election-links').summary,
    /^0 of 2 connections on the election port 3888/,
  );
});

test('keepalive-off is informational and is not reported in a mesh', () => {
  const silent = [row(`${POD}:3888`, `${PEER}:1`), row(`${POD}:3888`, `${OTHER}:2`)];
  const report = scanOnce([...ALONE, TO_LEADER, ...silent]);
  assert.deepEqual([listCodes(report), report.verdict], [['keepalive-off'], 'healthy']);
  assert.ok(
    !listCodes(scanOnce([...istioSidecar(), ...ALONE, TO_LEADER, ...silent])).includes(
      'keepalive-off',
    ),
  );
});

test('long evidence is truncated with a count of the omitted sockets', () => {
  const many = Array.from({ length: 20 }, (_, index) =>
    unanswered(row(`${POD}:${40_000 + index}`, `${PEER}:3888`), 3),
  );
  const { evidence } = getFinding(scanOnce([...ALONE, ...many]), 'stalled-link');
  assert.equal(evidence.length, 9);
  assert.equal(evidence.at(-1), 'and 12 more');
});
