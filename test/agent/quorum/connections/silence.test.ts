import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { QueryResults } from '../../../../src/common/model/evidence.ts';
import { createMemberReport } from '../../../../src/common/model/member-report.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import {
  createServerStatus,
  recordServerStatus,
  type ServerStatus,
} from '../../../../src/common/model/server-status.ts';
import type { EvaluationSettings } from '../../../../src/common/model/settings.ts';
import type { Socket, TcpInfo } from '../../../../src/common/model/socket.ts';
import { elasticsearch } from '../../../../src/systems/elasticsearch/profile.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { kafkaKraft } from '../../../../src/systems/kafka-kraft/profile.ts';
import {
  buildTable,
  istioSidecar,
  listens,
  member,
  POD,
  PROXY,
  row,
  unanswered,
} from '../../connections/rows.ts';
import { withTcpInfo } from '../../connections/tcp-info.ts';
import { peers, silent } from '../asked-evidence.ts';
import {
  getCheckStatus,
  getFinding,
  listByAddress,
  listCodes,
  type ScanSequence,
  startScans,
} from '../scans.ts';
import { LEADER, LEARNER, OTHER, PEER } from '../zookeeper-rows.ts';

const TICK_MS = 250;

/** Returns when data last arrived from an address. By default, a heartbeat arrives every second. */
type LastHeard = (nowMs: number, address: string) => number;

const everySecond: LastHeard = (nowMs) => nowMs - (nowMs % 1_000);

/** All peers send a heartbeat every second until the given time. */
function until(lastMs: number, who: readonly string[] = [PEER, OTHER]): LastHeard {
  return (nowMs, address) =>
    who.includes(address)
      ? Math.min(everySecond(nowMs, address), lastMs)
      : everySecond(nowMs, address);
}

interface Watch {
  readonly rows?: readonly Socket[];
  readonly heard?: LastHeard;
  readonly awakeSinceMs?: number;
  readonly queryResults?: Partial<QueryResults>;
  readonly changes?: Partial<TcpInfo>;
}

/** Scans every 250 ms over an inclusive time range and returns the last report. */
function watch(scans: ScanSequence, fromMs: number, toMs: number, seen: Watch = {}): Report {
  const {
    rows = LEARNER,
    heard = everySecond,
    awakeSinceMs = 0,
    queryResults = {},
    changes,
  } = seen;
  let report: Report | null = null;
  const plain = buildTable(rows, 4096, scans.profile);
  for (let nowMs = fromMs; nowMs <= toMs; nowMs += TICK_MS) {
    const table = withTcpInfo(plain, ({ remote }) => ({
      ...changes,
      lastHeardMs: nowMs - heard(nowMs, remote.address),
    }));
    report = scans.scan(nowMs, table, { awakeSinceMs, queryResults });
  }
  assert.ok(report !== null);
  return report;
}

/** Returns the first time in the range at which the report matches, or null. */
function findFirstMatchMs(
  scans: ScanSequence,
  [fromMs, toMs]: readonly [number, number],
  isWanted: (report: Report) => boolean,
  seen: Watch,
): number | null {
  for (let nowMs = fromMs; nowMs <= toMs; nowMs += TICK_MS) {
    if (isWanted(watch(scans, nowMs, nowMs, seen))) return nowMs;
  }
  return null;
}

const isFound = (report: Report): boolean => listCodes(report).includes('silent-peer');
const isOut = (report: Report): boolean => !report.ready;

function ready(changes: Partial<EvaluationSettings> = {}, seen: Watch = {}): ScanSequence {
  const scans = startScans(changes);
  assert.equal(watch(scans, 0, 20_000, seen).ready, true);
  return scans;
}

test('a silent leader raises a finding within 3 s and ends readiness at 80% of the server timeout', () => {
  const scans = ready();
  const heard = until(20_000);
  const foundMs = findFirstMatchMs(scans, [20_250, 40_000], isFound, { heard });
  assert.equal(foundMs, 22_500);
  const outMs = findFirstMatchMs(scans, [23_000, 40_000], isOut, { heard });
  assert.equal(outMs, 28_000);
  const report = watch(scans, 28_250, 28_250, { heard });
  assert.equal(report.inQuorum, false);
  assert.equal(getCheckStatus(report, 'quorum-link'), 'fail');
  assert.match(getFinding(report, 'no-quorum').summary, /heartbeat/);
  assert.equal(report.peers.find(({ name }) => name === PEER)?.status, 'stalled');
});

test('a five-second pause raises only a finding, which clears when the leader resumes', () => {
  const scans = ready();
  const paused: LastHeard = (nowMs, address) =>
    nowMs < 25_000 ? until(20_000)(nowMs, address) : everySecond(nowMs, address);
  for (let nowMs = 20_250; nowMs <= 27_000; nowMs += TICK_MS) {
    const report = watch(scans, nowMs, nowMs, { heard: paused });
    assert.equal(report.ready, true);
    assert.equal(isFound(report), nowMs >= 22_500 && nowMs < 25_000, `${nowMs} ms`);
  }
});

test('idle heartbeats after a period of load are not a silence', () => {
  const scans = ready({}, { heard: (nowMs) => nowMs - 3 });
  const idle = findFirstMatchMs(scans, [20_250, 60_000], isFound, {});
  assert.equal(idle, null);
});

test('a silence with unacknowledged data ends readiness immediately', () => {
  const scans = ready();
  const rows = LEARNER.map((one) => (one.remote.port === 2888 ? unanswered(one, 1) : one));
  const outMs = findFirstMatchMs(scans, [20_250, 40_000], isOut, { rows, heard: until(20_000) });
  assert.equal(outMs, 22_500);
});

test('a silence with a sidecar timeout ends readiness', () => {
  const scans = ready();
  const queryResults = peers([silent(21_000, 1), silent(0, 0)]);
  const outMs = findFirstMatchMs(scans, [20_250, 40_000], isOut, {
    heard: until(20_000),
    queryResults,
  });
  assert.equal(outMs, 22_500);
});

test('a leader discounts a silent follower at 80% of the server timeout', () => {
  const scans = ready({}, { rows: LEADER });
  const heard = until(20_000);
  const report = watch(scans, 20_250, 27_750, { rows: LEADER, heard });
  assert.equal(report.ready, true);
  assert.match(getFinding(report, 'silent-peer').summary, new RegExp(OTHER));
  assert.equal(findFirstMatchMs(scans, [28_000, 40_000], isOut, { rows: LEADER, heard }), 28_000);
});

test('a leader of three keeps its majority with one silent follower', () => {
  const scans = ready({}, { rows: LEADER });
  const report = watch(scans, 20_250, 32_000, { rows: LEADER, heard: until(20_000, [PEER]) });
  assert.equal(report.ready, true);
  assert.match(getFinding(report, 'silent-peer').summary, new RegExp(PEER));
  assert.equal(report.quorum.votes, 2);
});

test('a leader that sends nothing is named as the cause', () => {
  const scans = ready({}, { rows: LEADER });
  const report = watch(scans, 20_250, 24_000, {
    rows: LEADER,
    heard: until(20_000),
    changes: { lastSentMs: 4_000 },
  });
  assert.match(getFinding(report, 'silent-peer').cause, /own process is hung/);
});

test('a pause of the sidecar does not count as silence', () => {
  const scans = ready();
  const stopped = watch(scans, 60_000, 60_500, { heard: until(20_000), awakeSinceMs: 60_000 });
  assert.equal(isFound(stopped), false);
  assert.equal(stopped.ready, true);
  const later = findFirstMatchMs(scans, [60_750, 80_000], isFound, {
    heard: until(20_000),
    awakeSinceMs: 60_000,
  });
  assert.equal(later, 62_500);
});

test('silence is ignored on election links and before a heartbeat is established', () => {
  const mute = startScans();
  assert.equal(findFirstMatchMs(mute, [0, 60_000], isFound, { heard: () => 0 }), null);
  const quiet = ready({}, { rows: LEADER });
  const onElection: LastHeard = (nowMs) => everySecond(nowMs, PEER);
  assert.equal(
    findFirstMatchMs(quiet, [20_250, 60_000], isFound, { rows: LEADER, heard: onElection }),
    null,
  );
});

test('silence is not detected without TCP info', () => {
  const scans = ready();
  let report: Report | null = null;
  for (let nowMs = 20_250; nowMs < 60_000; nowMs += TICK_MS) report = scans.scan(nowMs, LEARNER);
  assert.deepEqual([report?.ready, report && isFound(report)], [true, false]);
});

test('a one-shot scan never reports silence', () => {
  const table = withTcpInfo(buildTable(LEARNER), () => ({ lastHeardMs: 60_000 }));
  const report = startScans({ settleMs: 0, persistMs: 0 }).scan(0, LEARNER, {
    table,
    awakeSinceMs: null,
  });
  assert.equal(isFound(report), false);
  assert.equal(report.ready, true);
});

test('a longer tick in the members file extends the thresholds', () => {
  const ensemble = listByAddress(POD, PEER, OTHER);
  assert.ok(ensemble.kind === 'members');
  const slow = { ...ensemble, heartbeat: { everyMs: 3_000, timeoutMs: 30_000 } };
  const heard: LastHeard = (nowMs) => Math.min(nowMs - (nowMs % 3_000), 18_000);
  const scans = ready({ ensemble: slow }, { heard });
  assert.equal(findFirstMatchMs(scans, [20_250, 80_000], isFound, { heard }), 25_500);
  assert.equal(findFirstMatchMs(scans, [26_000, 80_000], isOut, { heard }), 42_000);
});

test('silence is measured against the observed interval if heartbeats are less frequent than assumed', () => {
  const every4 = (nowMs: number): number => nowMs - (nowMs % 4_000);
  const scans = startScans();
  assert.equal(watch(scans, 0, 60_000, { heard: every4 }).ready, true);
  assert.equal(findFirstMatchMs(scans, [60_250, 100_000], isFound, { heard: every4 }), null);
  const heard: LastHeard = (nowMs) => Math.min(every4(nowMs), 100_000);
  assert.equal(findFirstMatchMs(scans, [100_250, 140_000], isFound, { heard }), 110_000);
});

test('a long pause does not delay the detection of the next silence', () => {
  const scans = ready();
  const heard: LastHeard = (nowMs, address) => {
    if (nowMs >= 20_000 && nowMs < 26_000) return 20_000;
    return Math.min(everySecond(nowMs, address), 60_000);
  };
  watch(scans, 20_250, 60_000, { heard });
  assert.equal(findFirstMatchMs(scans, [60_250, 90_000], isFound, { heard }), 62_500);
});

const OUTER = `${POD}:41000`;
const MESHED_LEARNER = [
  ...member(POD, 'other'),
  ...istioSidecar(),
  row(`${POD}:40000`, `${PEER}:2888`),
  row('127.0.0.1:15001', `${POD}:40000`, PROXY),
  row(OUTER, `${PEER}:2888`, PROXY),
];

test('behind a mesh, a follower measures heartbeats on the upstream socket', () => {
  const scans = ready({}, { rows: MESHED_LEARNER });
  const heard = until(20_000);
  assert.equal(
    findFirstMatchMs(scans, [20_250, 40_000], isFound, { rows: MESHED_LEARNER, heard }),
    22_500,
  );
  assert.equal(
    findFirstMatchMs(scans, [23_000, 40_000], isOut, { rows: MESHED_LEARNER, heard }),
    28_000,
  );
});

const MESHED_LEADER = [
  ...member(POD, 'leader'),
  ...istioSidecar(),
  ...['127.0.0.6:41000', '127.0.0.6:41001'].flatMap((from) => [
    row(`${POD}:2888`, from),
    row(from, `${POD}:2888`, PROXY),
  ]),
  row(`${POD}:15006`, `${PEER}:42000`, PROXY),
  row(`${POD}:15006`, `${OTHER}:42000`, PROXY),
];

test('behind a mesh, a leader measures heartbeats on the capture port', () => {
  const scans = ready({}, { rows: MESHED_LEADER });
  const heard = until(20_000);
  const foundMs = findFirstMatchMs(scans, [20_250, 40_000], isFound, {
    rows: MESHED_LEADER,
    heard,
  });
  assert.equal(foundMs, 22_500);
  assert.equal(
    findFirstMatchMs(scans, [23_000, 40_000], isOut, { rows: MESHED_LEADER, heard }),
    28_000,
  );
});

const SEARCH_LINKS = [PEER, OTHER].flatMap((peer) => [
  ...[1, 2, 3, 4].map((at) => row(`${POD}:4${at}000`, `${peer}:9300`)),
  ...[1, 2, 3, 4].map((at) => row(`${POD}:9300`, `${peer}:4${at}000`)),
]);
const SEARCH = [listens('*:9200'), listens(`${POD}:9300`), ...SEARCH_LINKS];

test('if only the leader sends heartbeats, a silence requires that all peers are silent', () => {
  const settings = { profile: elasticsearch };
  const master: LastHeard = (nowMs, address) =>
    address === PEER ? everySecond(nowMs, address) : 0;
  const scans = ready(settings, { rows: SEARCH, heard: master });
  assert.equal(
    findFirstMatchMs(scans, [20_250, 60_000], isFound, { rows: SEARCH, heard: master }),
    null,
  );
  const heard: LastHeard = (nowMs, address) => Math.min(master(nowMs, address), 60_000);
  assert.equal(
    findFirstMatchMs(scans, [60_250, 120_000], isFound, { rows: SEARCH, heard }),
    62_500,
  );
  assert.equal(findFirstMatchMs(scans, [63_000, 120_000], isOut, { rows: SEARCH, heard }), 84_000);
});

test('connections in the accept queue of a hung server do not count as heartbeats', () => {
  const rows = [listens('*:9093'), row(`${POD}:41000`, `${PEER}:9093`)];
  const scans = ready({ profile: kafkaKraft }, { rows });
  // Another member requests a vote. The kernel completes the connection, but the server never
  // accepts it.
  const waiting = row(`${POD}:9093`, `${OTHER}:42000`, undefined, { accepted: false });
  const heard: LastHeard = (nowMs, address) => (address === PEER ? 20_000 : nowMs);
  const hung = { rows: [...rows, waiting], heard };
  assert.equal(findFirstMatchMs(scans, [20_250, 60_000], isOut, hung), 21_750);
});

test('new connections that the kernel of a frozen peer accepts do not count as heartbeats', () => {
  const rows = [listens('*:9093'), row(`${POD}:41000`, `${PEER}:9093`)];
  const scans = ready({ profile: kafkaKraft }, { rows });
  const redialing: Watch = { rows, heard: (nowMs) => nowMs, changes: { receivedBytes: 0 } };
  assert.equal(findFirstMatchMs(scans, [20_250, 60_000], isOut, redialing), 21_750);
});

test('a sidecar that starts beside frozen peers does not become ready', () => {
  const links = [PEER, OTHER].flatMap((peer) => [
    row(`${POD}:41000`, `${peer}:2380`),
    row(`${POD}:2380`, `${peer}:42000`),
  ]);
  const rows = [listens('*:2379'), listens('*:2380'), ...links];
  const findReadyMs = (receivedBytes: number) =>
    findFirstMatchMs(startScans({ profile: etcd }), [0, 30_000], ({ ready }) => ready, {
      rows,
      changes: { receivedBytes },
    });
  assert.equal(findReadyMs(0), null);
  assert.notEqual(findReadyMs(1_000), null);
});

const MASTER: LastHeard = (nowMs, address) => (address === PEER ? everySecond(nowMs, address) : 0);
const WITHOUT_MASTER = SEARCH.filter(({ remote }) => remote.address !== PEER);
const isFaulty = (report: Report): boolean => isFound(report) || isOut(report);

test('idle peers do not count as silent after the connections of the leader close', () => {
  const scans = ready({ profile: elasticsearch }, { rows: SEARCH, heard: MASTER });
  watch(scans, 20_250, 80_000, { rows: SEARCH, heard: MASTER });
  const left = { rows: WITHOUT_MASTER, heard: () => 0 };
  assert.equal(findFirstMatchMs(scans, [80_250, 120_000], isFaulty, left), null);
  const elected: LastHeard = (nowMs, address) => everySecond(nowMs, address);
  watch(scans, 120_250, 140_000, { rows: WITHOUT_MASTER, heard: elected });
  const silent = { rows: WITHOUT_MASTER, heard: until(140_000) };
  assert.equal(findFirstMatchMs(scans, [140_250, 180_000], isFound, silent), 142_500);
});

test('a silence persists after the connections of the silent leader close', () => {
  const scans = ready({ profile: elasticsearch }, { rows: SEARCH, heard: MASTER });
  const heard: LastHeard = (nowMs, address) => Math.min(MASTER(nowMs, address), 20_000);
  watch(scans, 20_250, 30_000, { rows: SEARCH, heard });
  const given = { rows: WITHOUT_MASTER, heard: () => 0 };
  assert.equal(findFirstMatchMs(scans, [30_250, 80_000], isOut, given), 44_000);
  assert.equal(
    findFirstMatchMs(scans, [44_250, 80_000], (report) => report.ready, given),
    null,
  );
});

const everyThreeSeconds: LastHeard = (nowMs) => nowMs - (nowMs % 3_000);

/** Returns query results in which the status stays fresh. */
function withStatus(status: ServerStatus): Partial<QueryResults> {
  return { server: recordServerStatus(null, status, Number.MAX_SAFE_INTEGER) };
}

test('a longer interval that the server reveals prevents a warning when the load ends', () => {
  const queryResults = withStatus(createServerStatus('serving', { heartbeatMs: 3_000 }));
  const scans = ready({}, { queryResults, heard: (nowMs) => nowMs });
  const idle = { queryResults, heard: everyThreeSeconds };
  assert.equal(findFirstMatchMs(scans, [21_000, 60_000], isFound, idle), null);
});

test('a longer interval is learned from an idle connection, so a frozen leader is detected', () => {
  const scans = startScans();
  const idle = { heard: everyThreeSeconds };
  assert.equal(findFirstMatchMs(scans, [0, 60_000], isFound, idle), null);
  assert.equal(findFirstMatchMs(scans, [60_250, 90_000], isOut, { heard: () => 60_000 }), 72_000);
});

test('a silent leader counts as lost at once if its sidecar reports a hang', () => {
  const report = createMemberReport({ role: 'leader', inQuorum: false, fault: 'hung' });
  const queryResults = peers([], new Map([[PEER, { kind: 'answered', rttMs: 1, report }]]));
  const frozen = { queryResults, heard: until(20_000) };
  assert.equal(findFirstMatchMs(ready(), [20_250, 40_000], isOut, frozen), 22_500);
});

test('a leader that serves no clients is ready once its followers answer heartbeats', () => {
  const seen = { rows: LEADER, queryResults: withStatus(createServerStatus('not-serving')) };
  const working = watch(startScans(), 0, 20_000, seen);
  assert.deepEqual([working.ready, working.verdict], [true, 'healthy']);
  assert.equal(watch(startScans(), 0, 20_000, { ...seen, heard: () => 0 }).ready, false);
  assert.equal(watch(startScans({ leaderServes: true }), 0, 20_000, seen).ready, false);
});
