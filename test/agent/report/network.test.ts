import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SrvrResponse } from '../../../src/common/model/evidence.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket, TcpInfo } from '../../../src/common/model/socket.ts';
import {
  buildTable,
  istioSidecar,
  listens,
  member,
  POD,
  PROXY,
  row,
  unanswered,
} from '../connections/rows.ts';
import { withTcpInfo } from '../connections/tcp-info.ts';
import { srvr } from '../quorum/asked-evidence.ts';
import {
  createSizedEnsemble,
  getFinding,
  listCodes,
  type ScanSequence,
  scanOnce,
  startScans,
} from '../quorum/scans.ts';
import { LEADER, LEARNER, OTHER, PEER } from '../quorum/zookeeper-rows.ts';

const SEGMENT = 1_448;

type TcpInfoProvider = (second: number, row: Socket) => Partial<TcpInfo>;

/** Scans once per second in the given time range, and returns the last report. */
function scanEverySecond(
  scans: ScanSequence,
  [from, to]: readonly [number, number],
  getTcpInfo: TcpInfoProvider,
  rows: readonly Socket[] = LEADER,
  answer?: SrvrResponse,
): Report {
  let report: Report | null = null;
  for (let second = from; second <= to; second += 1) {
    const table = withTcpInfo(buildTable(rows), (one) => getTcpInfo(second, one));
    const queryResults = answer ? srvr(answer, second * 1_000) : {};
    report = scans.scan(second * 1_000, rows, { table, queryResults });
  }
  assert.ok(report !== null);
  return report;
}

function sent(segments: number, again: number): Partial<TcpInfo> {
  return {
    sentSegments: segments,
    sentBytes: segments * SEGMENT,
    retransmittedSegments: again,
    retransmittedBytes: again * SEGMENT,
  };
}

const toPeer = ({ remote }: Socket): boolean => remote.address === PEER;

test('lossy-link names the peer with sustained retransmissions', () => {
  const report = scanEverySecond(startScans(), [0, 30], (second, one) =>
    sent(second * 20, toPeer(one) ? second : 0),
  );
  const one = getFinding(report, 'lossy-link');
  assert.match(one.summary, new RegExp(`${PEER} loses packets: 5\\.0 %`));
  assert.doesNotMatch(one.summary, new RegExp(OTHER));
  assert.equal(one.evidence.length, 1);
  assert.match(one.evidence[0] ?? '', /60 of 1200 segments and 86880 of 1737600 bytes/);
  assert.equal(report.verdict, 'degraded');
  assert.equal(report.ready, true);
});

test('lossy-link is not reported below its thresholds', () => {
  const quiet = scanEverySecond(startScans(), [0, 60], (second) => sent(second / 4, second / 8));
  const few = scanEverySecond(startScans(), [0, 60], (second) =>
    sent(second * 20, Math.floor(second / 20)),
  );
  const small = scanEverySecond(startScans(), [0, 60], (second) => sent(second * 100, second));
  for (const report of [quiet, few, small])
    assert.deepEqual(listCodes(report).includes('lossy-link'), false);
});

test('lossy-link ignores one burst and retransmissions from before the sidecar started', () => {
  const broken = scanEverySecond(startScans(), [0, 60], (second) =>
    sent(second * 20, second < 20 ? 0 : 100),
  );
  assert.equal(listCodes(broken).includes('lossy-link'), false);
  const old = scanEverySecond(startScans(), [0, 60], (second) =>
    sent(1_000_000 + second * 20, 500_000),
  );
  assert.equal(listCodes(old).includes('lossy-link'), false);
});

test('lossy-link ignores two 12 s outages within a minute', () => {
  /** Counts the retransmissions during an outage, with exponential backoff from 0.2 s. */
  const againAfter = (brokenForS: number): number =>
    brokenForS < 0 ? 0 : Math.floor(Math.log2(Math.min(brokenForS, 12) / 0.2 + 1));
  const report = scanEverySecond(startScans(), [0, 60], (second) => {
    const breaks = [6, 31].map((from) => second - from);
    const brokenForS = breaks.reduce((sum, since) => sum + Math.min(12, Math.max(0, since)), 0);
    const again = breaks.reduce((sum, since) => sum + againAfter(since), 0);
    return sent(Math.round((second - brokenForS) * 3) + again, again);
  });
  assert.equal(listCodes(report).includes('lossy-link'), false);
});

test('lossy-link clears once enough packets have arrived to show a repair', () => {
  for (const [perSecond, stillS, clearedS] of [
    [20, 78, 81],
    [2, 90, 100],
  ] as const) {
    const scans = startScans();
    const send = (second: number) =>
      sent(second * perSecond, Math.floor((Math.min(second, 60) * perSecond) / 20));
    assert.ok(listCodes(scanEverySecond(scans, [0, stillS], send)).includes('lossy-link'));
    const later = scanEverySecond(scans, [stillS + 1, clearedS], send);
    assert.equal(listCodes(later).includes('lossy-link'), false);
  }
});

test('slow-peer names the peer whose receive window is usually full', () => {
  const report = scanEverySecond(startScans(), [0, 20], (second, one) => ({
    windowLimitedMs: toPeer(one) && one.local.port === 2888 ? second * 600 : 0,
  }));
  const one = getFinding(report, 'slow-peer');
  assert.match(one.summary, new RegExp(`: ${PEER}\\.$`));
  assert.match(one.evidence.at(-1) ?? '', /12\.0 s of the last 20 s/);
  const less = scanEverySecond(startScans(), [0, 20], (second) => ({
    windowLimitedMs: second * 200,
  }));
  assert.equal(listCodes(less).includes('slow-peer'), false);
  const soon = scanEverySecond(startScans(), [0, 8], (second) => ({
    windowLimitedMs: second * 1_000,
  }));
  assert.equal(listCodes(soon).includes('slow-peer'), false);
});

const LINK = row(`${POD}:40000`, `${PEER}:2888`);
const STUCK = [...member(POD, 'other'), unanswered(LINK, 4, 20_000)];

test('mtu-black-hole is reported if a full-size segment is lost but a later, smaller one is acknowledged', () => {
  const table = withTcpInfo(buildTable(STUCK), () => ({ sackedSegments: 1 }));
  const report = scanOnce(table);
  const one = getFinding(report, 'mtu-black-hole');
  assert.equal(one.certainty, 'confirmed');
  assert.match(one.summary, /Full-size packets are lost between this pod and/);
  assert.match(
    one.evidence.join('\n'),
    /TCP segment size 1448 bytes, path MTU 1500 bytes: 1 later/,
  );
  assert.match(one.remedy, /ping -M do -s 1472/);
  assert.deepEqual(listCodes(report).includes('stalled-link'), false);
  assert.equal(report.inQuorum, false);
});

test('mtu-black-hole is suspected if a segment is lost again while data arrives', () => {
  const scans = startScans();
  const heard: TcpInfoProvider = (second) => ({ lastHeardMs: second < 2 ? 0 : 500 });
  // This also happens after a partition heals, until the next retransmission.
  assert.ok(!listCodes(scanEverySecond(scans, [0, 6], heard, STUCK)).includes('mtu-black-hole'));
  const again = [...member(POD, 'other'), unanswered(LINK, 5, 5_000)];
  assert.equal(
    getFinding(scanEverySecond(scans, [7, 8], heard, again), 'mtu-black-hole').certainty,
    'suspected',
  );
});

/** Scans a follower that has lost full-size packets for six seconds. */
function loseLargePackets() {
  const scans = startScans();
  const sacked: TcpInfoProvider = () => ({ sackedSegments: 1 });
  scanEverySecond(scans, [0, 2], sacked, STUCK);
  scanEverySecond(scans, [3, 5], sacked, [...member(POD, 'other'), unanswered(LINK, 5, 20_000)]);
  return (seconds: [number, number], rows: Socket[], answer?: SrvrResponse) =>
    listCodes(
      scanEverySecond(scans, seconds, (second) => ({ receivedBytes: second }), rows, answer),
    );
}

test('mtu-black-hole outlasts its socket and a short return to the quorum', () => {
  const scan = loseLargePackets();
  assert.equal(scan([6, 20], member(POD, 'other'))[0], 'mtu-black-hole');
  assert.equal(scan([21, 29], [...member(POD, 'other'), LINK])[0], 'mtu-black-hole');
  assert.equal(scan([30, 60], member(POD, 'other'))[0], 'mtu-black-hole');
  assert.equal(scan([61, 70], member(POD, 'other'))[0], 'no-quorum');
});

test('mtu-black-hole lasts through failed synchronizations while the peer stays connected', () => {
  const scan = loseLargePackets();
  const electing = [...member(POD, 'other'), row(`${POD}:3888`, `${PEER}:1`)];
  assert.equal(scan([6, 150], electing)[0], 'mtu-black-hole');
  assert.equal(scan([151, 160], electing)[0], 'no-quorum');
});

test('a server that leaves data unread ends mtu-black-hole only if it does not answer', () => {
  const closed = { ...LINK, state: 'close_wait', rxQueueBytes: 81 } as const;
  const rows = [...member(POD, 'other'), closed];
  assert.ok(!loseLargePackets()([6, 30], rows).includes('mtu-black-hole'));
  assert.equal(loseLargePackets()([6, 30], rows, { kind: 'not-serving' })[0], 'mtu-black-hole');
});

test('mtu-black-hole does not explain a later outage, an exit or the loss of small packets', () => {
  const recovered = loseLargePackets();
  assert.ok(!recovered([6, 25], [...member(POD, 'other'), LINK]).includes('mtu-black-hole'));
  assert.ok(!recovered([26, 30], member(POD, 'other')).includes('mtu-black-hole'));
  assert.ok(!loseLargePackets()([6, 8], []).includes('mtu-black-hole'));
  const syn = row(`${POD}:40001`, `${PEER}:3888`, undefined, {
    state: 'syn_sent',
    timer: 'retransmit',
    retransmits: 2,
  });
  assert.equal(loseLargePackets()([6, 8], [...member(POD, 'other'), syn])[0], 'peer-connecting');
  const heartbeat = unanswered(row(`${POD}:40002`, `${PEER}:2888`), 4, 44);
  assert.equal(loseLargePackets()([6, 8], [...member(POD, 'other'), heartbeat])[0], 'stalled-link');
});

test('mtu-black-hole is suspected if a new connection waits in vain for the segments before a later one', () => {
  const hasFinding = (info: Partial<TcpInfo>, link = LINK) =>
    listCodes(
      scanEverySecond(startScans(), [0, 2], () => info, [...member(POD, 'other'), link]),
    ).includes('mtu-black-hole');
  const gap = { outOfOrderSegments: 1, receivedBytes: 24, lastHeardMs: 6_000 };
  assert.equal(hasFinding(gap), true);
  assert.equal(hasFinding(gap, row(`${POD}:3888`, `${PEER}:1`)), false, 'an idle connection');
  assert.equal(hasFinding({ ...gap, lastHeardMs: 1_500 }), false, 'an ordinary loss');
  assert.equal(hasFinding({ ...gap, outOfOrderSegments: 0 }), false, 'a slow leader');
  assert.equal(
    hasFinding({ ...gap, receivedBytes: 90_000 }),
    false,
    'an earlier loss, and then a silence',
  );
});

test('a stall is not an MTU black hole unless small packets get through', () => {
  const silent = scanEverySecond(
    startScans(),
    [0, 6],
    (second) => ({ lastHeardMs: second * 1_000 }),
    STUCK,
  );
  assert.deepEqual(
    listCodes(silent).filter((code) => code !== 'no-quorum'),
    ['stalled-link'],
  );
  const small = [...member(POD, 'other'), unanswered(LINK, 4, 44)];
  const report = scanOnce(withTcpInfo(buildTable(small), () => ({ sackedSegments: 1 })));
  assert.equal(listCodes(report).includes('mtu-black-hole'), false);
});

test('behind a mesh, the statistics come from the connection between proxy and peer', () => {
  const rows = [
    ...member(POD, 'other'),
    ...istioSidecar(),
    LINK,
    row('127.0.0.1:15001', `${POD}:40000`, PROXY),
    row(`${POD}:41000`, `${PEER}:2888`, PROXY),
  ];
  const lossyOutside: TcpInfoProvider = (second, { owner }) =>
    sent(second * 20, owner.kind === 'uid' && owner.uid === PROXY ? second : 0);
  assert.ok(
    listCodes(scanEverySecond(startScans(), [0, 30], lossyOutside, rows)).includes('lossy-link'),
  );
  const lossyInside: TcpInfoProvider = (second, { owner }) =>
    sent(second * 20, owner.kind === 'uid' && owner.uid === PROXY ? 0 : second);
  assert.equal(
    listCodes(scanEverySecond(startScans(), [0, 30], lossyInside, rows)).includes('lossy-link'),
    false,
  );
});

test('the traffic totals of a peer accumulate across its connections', () => {
  const scans = startScans();
  const getTotals = (report: Report) =>
    report.peers.find(({ name }) => name === PEER)?.vitals ?? null;
  const received =
    (bytes: number): TcpInfoProvider =>
    () => ({ receivedBytes: bytes });
  assert.equal(getTotals(scanEverySecond(scans, [0, 0], received(5_000)))?.receivedBytes, 0);
  const two = scanEverySecond(scans, [1, 1], received(6_000));
  assert.deepEqual(getTotals(two), {
    lastHeardMs: 620,
    rttMs: 0.5,
    sentBytes: 0,
    receivedBytes: 2_000,
    retransmittedBytes: 0,
  });
  const none = scans.scan(2_000, member(POD, 'leader'), {
    table: buildTable(member(POD, 'leader')),
  });
  assert.deepEqual([getTotals(none)?.receivedBytes, getTotals(none)?.lastHeardMs], [2_000, null]);
  const again = [...member(POD, 'leader'), row(`${POD}:2888`, `${PEER}:9`)];
  scanEverySecond(scans, [3, 3], received(100), again);
  assert.equal(
    getTotals(scanEverySecond(scans, [4, 4], received(150), again))?.receivedBytes,
    2_050,
  );
});

test('the traffic history stays bounded with many unknown addresses', () => {
  const unknownConnections = Array.from({ length: 500 }, (_, at) =>
    row(`${POD}:2888`, `10.9.${at >> 8}.${at & 255}:1`),
  );
  const kept = (scans: ScanSequence): number => {
    scanEverySecond(scans, [0, 1], () => ({}), [...LEADER, ...unknownConnections]);
    return scans.last().state.traffic.size;
  };
  assert.equal(kept(startScans()), 2);
  assert.equal(kept(startScans({ ensemble: createSizedEnsemble(3) })), 64);
});

test('peers have no TCP statistics without netlink', () => {
  const report = scanOnce(LEARNER);
  assert.deepEqual(
    report.peers.map(({ vitals }) => vitals),
    [null, null],
  );
});

test('accept-queue-backlog gives the length and the limit of the queue', () => {
  const table = buildTable([listens('*:2181', 1001, 25), ...LEARNER.slice(1)]);
  const listeners = table.listeners.map((one) => ({ ...one, acceptQueueLimit: 50 }));
  assert.equal(
    getFinding(scanOnce({ ...table, listeners }), 'accept-queue-backlog').summary,
    'Connections are waiting to be accepted: 25 of at most 50 on the client port 2181.',
  );
});

test('lossy-link ignores a few retransmissions that the peer reports as duplicates', () => {
  const isLossy = (segmentsPerSecond: number, duplicatesPerSecond: number): boolean =>
    listCodes(
      scanEverySecond(startScans(), [0, 30], (second) => ({
        ...sent(second * segmentsPerSecond, second),
        duplicateSegments: second * duplicatesPerSecond,
      })),
    ).includes('lossy-link');
  assert.deepEqual([isLossy(40, 0), isLossy(40, 1), isLossy(10, 1)], [true, false, true]);
});

test('mtu-black-hole is reported as soon as the link stalls if small packets got through before', () => {
  const scans = startScans();
  const scanAt = (retransmits: number): Report =>
    scanEverySecond(scans, [retransmits, retransmits], () => ({ sackedSegments: 1 }), [
      ...member(POD, 'other'),
      unanswered(LINK, retransmits, 5_000),
    ]);
  assert.deepEqual(
    [1, 2, 3].map((count) => listCodes(scanAt(count))[0] === 'mtu-black-hole'),
    [false, false, true],
  );
});
