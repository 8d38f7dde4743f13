import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { PodEnvironmentSnapshot } from '../../../src/agent/loop/loop.ts';
import { openNetlinkSource } from '../../../src/agent/sockets/source.ts';
import { NO_QUERY_RESULTS } from '../../../src/common/model/evidence.ts';
import type { EvaluationSettings } from '../../../src/common/model/settings.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { hazelcast } from '../../../src/systems/hazelcast/profile.ts';
import {
  istioSidecar,
  listens,
  member,
  PEERS,
  POD,
  PROXY,
  row,
  unanswered,
} from '../connections/rows.ts';
import { TCP_INFO } from '../connections/tcp-info.ts';
import { createSizedEnsemble } from '../quorum/scans.ts';
import { fakeNetlink, respondWithSockets } from '../sockets/fake-kernel.ts';
import { type AgentHarness, createAgentHarness } from './harness.ts';
import { createFakeProcDirectory } from './pod.ts';

const [PEER, OTHER] = PEERS;

const LISTENERS = member(POD, 'other');
const TO_LEADER = row(`${POD}:40000`, `${PEER}:2888`);
const ELECTION = [row(`${POD}:3888`, `${PEER}:1`), row(`${POD}:3888`, `${OTHER}:2`)];
const LEARNER = [...LISTENERS, TO_LEADER, ...ELECTION];

/**
 * Creates an agent that reads sockets from a fake netlink source. A test can replace the sockets
 * with or without changing the kernel's TCP counters.
 */
async function createNetlinkHarness(
  t: TestContext,
  rows: readonly Socket[] = LEARNER,
  judge: Partial<EvaluationSettings> = {},
  around: () => Partial<PodEnvironmentSnapshot> = () => ({}),
) {
  let respond = respondWithSockets(rows);
  const { netlink } = fakeNetlink((request, writing) => respond(request, writing));
  const sockets = await openNetlinkSource(async () => ({ kind: 'open', netlink }));
  const pod = createFakeProcDirectory(t, rows);
  return {
    harness: createAgentHarness(pod, { sockets, judge, around }),
    setSockets(next: readonly Socket[]): void {
      respond = respondWithSockets(next);
    },
    setSocketsAndCounters(next: readonly Socket[]): void {
      respond = respondWithSockets(next);
      pod.shows(next);
    },
  };
}

async function startUntilReady(harness: AgentHarness): Promise<void> {
  await harness.agent.start();
  await harness.pass(6_000);
  assert.equal(harness.agent.report().ready, true);
}

/** Advances the clock by `ms` and returns the number of reports published in that time. */
async function countReportsDuring({ published, pass }: AgentHarness, ms: number): Promise<number> {
  const before = published.length;
  await pass(ms);
  return published.length - before;
}

/** Advances the clock until the member is unready, and returns the elapsed milliseconds. */
async function measureMsUntilUnready(harness: AgentHarness): Promise<number> {
  const fromMs = harness.nowMs();
  while (harness.agent.report().ready && harness.nowMs() - fromMs < 20_000) {
    await harness.pass(100);
  }
  return harness.nowMs() - fromMs;
}

test('every poll is evaluated after a change, and one every five seconds otherwise', async (t) => {
  const { harness } = await createNetlinkHarness(t);
  await startUntilReady(harness);
  const soon = await countReportsDuring(harness, 5_000);
  assert.ok(soon >= 4 && soon <= 6, `${soon}`);
  await harness.pass(10_000);
  const later = await countReportsDuring(harness, 20_000);
  assert.ok(later >= 3 && later <= 5, `${later}`);
});

test('known connections and their TCP info are refreshed between full scans', async (t) => {
  const { harness } = await createNetlinkHarness(t);
  await startUntilReady(harness);
  const scans = harness.scans.length;
  await harness.pass(1_000);
  assert.equal(harness.scans.length, scans, 'no table was read meanwhile');
  const { scan, links } = harness.agent.report();
  assert.deepEqual([scan.reason, scan.source], ['tick', 'netlink']);
  assert.ok(links.length > 0 && links.every(({ vitals }) => vitals !== null));
});

test('every poll is evaluated while a peer misses its heartbeat', async (t) => {
  const { harness, setSockets } = await createNetlinkHarness(t);
  await startUntilReady(harness);
  await harness.pass(20_000);
  setSockets(
    LEARNER.map((socket) => (socket === TO_LEADER ? withLastReceivedMs(socket, 1_600) : socket)),
  );
  await harness.pass(20_000);
  assert.ok((await countReportsDuring(harness, 5_000)) >= 4);
  assert.equal(getLastReceivedMs(harness), 1_600);
});

test('a silent peer is detected on time even if one scan missed its socket', async (t) => {
  const { harness, setSockets } = await createNetlinkHarness(t);
  const setLeaderSilence = (agoMs: number) =>
    setSockets(
      LEARNER.map((socket) => (socket === TO_LEADER ? withLastReceivedMs(socket, agoMs) : socket)),
    );
  setLeaderSilence(500);
  await startUntilReady(harness);
  await harness.pass(10_000);
  const scanCount = harness.seen.length;
  setSockets([...LISTENERS, ...ELECTION]);
  while (harness.seen.length === scanCount) await harness.pass(50);
  const fromMs = harness.nowMs();
  while (harness.nowMs() - fromMs < 9_000) {
    setLeaderSilence(500 + harness.nowMs() - fromMs);
    await harness.pass(100);
  }
  assert.equal(harness.agent.report().ready, false);
});

test('a lost connection, a stall and a closed listener are reported within 1.2 s without a counter change', async (t) => {
  for (const rows of [
    [...LISTENERS, ...ELECTION],
    [...LISTENERS, unanswered(TO_LEADER, 3), ...ELECTION],
    LEARNER.filter(({ local }) => local.port !== 2181),
  ]) {
    const { harness, setSockets } = await createNetlinkHarness(t);
    await startUntilReady(harness);
    await harness.pass(30_000);
    setSockets(rows);
    const tookMs = await measureMsUntilUnready(harness);
    assert.ok(tookMs <= 1_200, `${tookMs}`);
  }
});

test('a retransmission timeout speeds up polling', async (t) => {
  const { harness, setSockets } = await createNetlinkHarness(t);
  await startUntilReady(harness);
  await harness.pass(30_000);
  setSockets([...LISTENERS, unanswered(TO_LEADER, 2), ...ELECTION]);
  await harness.pass(1_000);
  setSockets([...LISTENERS, unanswered(TO_LEADER, 3), ...ELECTION]);
  const tookMs = await measureMsUntilUnready(harness);
  assert.ok(tookMs <= 500, `${tookMs}`);
});

test('a replacement connection counts after two scans', async (t) => {
  const { harness, setSockets } = await createNetlinkHarness(t);
  await startUntilReady(harness);
  setSockets([...LISTENERS, ...ELECTION, row(`${POD}:40001`, `${PEER}:2888`)]);
  await harness.pass(2_200);
  assert.equal(harness.agent.report().role, 'learner');
});

test('a change in the TCP counters reveals a new connection, which later polls then track', async (t) => {
  const { harness, setSocketsAndCounters, setSockets } = await createNetlinkHarness(t);
  await startUntilReady(harness);
  const added = row(`${POD}:40002`, `${OTHER}:3888`);
  setSocketsAndCounters([...LEARNER, added]);
  await harness.pass(2_000);
  assert.equal(harness.agent.report().links.length, 4);
  setSockets(LEARNER);
  await harness.pass(2_000);
  assert.equal(harness.agent.report().links.length, 3);
});

/** Opens and closes a client connection every second, and returns the number of full scans. */
async function countScansBesideClients(
  { harness, setSocketsAndCounters }: Awaited<ReturnType<typeof createNetlinkHarness>>,
  rows: readonly Socket[],
  seconds: number,
): Promise<number> {
  const before = harness.scans.length;
  for (let second = 0; second < seconds; second += 1) {
    setSocketsAndCounters([...rows, row(`${POD}:2181`, `10.98.0.1:${30_000 + second}`)]);
    await harness.pass(1_000);
  }
  return harness.scans.length - before;
}

test('clients of a healthy member cause no scan, and are counted within five seconds', async (t) => {
  const pod = await createNetlinkHarness(t);
  await startUntilReady(pod.harness);
  await pod.harness.pass(20_000);
  assert.equal(await countScansBesideClients(pod, LEARNER, 5), 1);
  const client = pod.harness.agent.report().ports.find(({ port }) => port === 2181);
  assert.equal(client?.states['established'], 1);
  assert.equal(await countScansBesideClients(pod, LEARNER, 20), 4);
});

/** Returns a member whose input has not changed for so long that it defers its regular scans. */
async function startSteadyMember(t: TestContext, around?: () => Partial<PodEnvironmentSnapshot>) {
  const pod = await createNetlinkHarness(t, LEARNER, {}, around);
  await startUntilReady(pod.harness);
  await pod.harness.pass(70_000);
  await pod.harness.untilScan();
  return pod;
}

test('a steady member without a reader is scanned and evaluated every 15 s', async (t) => {
  const pod = await startSteadyMember(t);
  assert.equal(await countScansBesideClients(pod, LEARNER, 60), 4);
  assert.equal(await countReportsDuring(pod.harness, 60_000), 4);
});

test('a steady member reports a fault as soon as any other', async (t) => {
  for (const rows of [
    [...LISTENERS, ...ELECTION],
    [...LISTENERS, unanswered(TO_LEADER, 3), ...ELECTION],
    LEARNER.filter(({ local }) => local.port !== 2181),
  ]) {
    const { harness, setSockets } = await startSteadyMember(t);
    setSockets(rows);
    const tookMs = await measureMsUntilUnready(harness);
    assert.ok(tookMs <= 1_200, `${tookMs}`);
  }
});

test('a reader gets counts that are at most five seconds old, and the polls keep their times', async (t) => {
  const { harness, setSocketsAndCounters } = await startSteadyMember(t);
  const startMs = harness.nowMs();
  setSocketsAndCounters([...LEARNER, row(`${POD}:2181`, '10.98.0.1:30000')]);
  const readCount = async () => {
    await harness.agent.refresh({ isRepeated: false });
    return harness.agent.report().ports.find(({ port }) => port === 2181)?.states['established'];
  };
  await harness.pass(5_300);
  assert.deepEqual(await Promise.all([readCount(), readCount()]), [1, 1]);
  await harness.pass(20_000);
  assert.equal(harness.published.at(-1)?.atMs, startMs + 21_000);
});

test('a flood of readers causes only the regular scans', async (t) => {
  const { agent, pass } = (await startSteadyMember(t)).harness;
  const before = agent.totals().scans['max-age'];
  for (let request = 0; request < 300; request += 1) {
    await pass(100);
    await agent.refresh({ isRepeated: false });
  }
  assert.equal(agent.totals().scans['max-age'] - before, 6);
});

test('nothing is deferred while a reader keeps reading or a stop is announced, or if the peers are asked', async (t) => {
  const read = (await startSteadyMember(t)).harness;
  await read.agent.refresh({ isRepeated: true });
  assert.equal(await countReportsDuring(read, 14_000), 2);

  const stopping = (await startSteadyMember(t)).harness;
  stopping.agent.setStopping({ state: 'held', since: '2026-01-01T00:00:00.000Z', reason: '' });
  assert.equal(await countReportsDuring(stopping, 60_000), 12);

  const peers = {
    answer: { answers: new Map(), history: new Map(), reportTimings: new Map() },
    atMs: 0,
  };
  const asking = await startSteadyMember(t, () => ({
    queryResults: { ...NO_QUERY_RESULTS, peers },
  }));
  assert.equal(await countReportsDuring(asking.harness, 60_000), 12);
});

test('a retransmission or a new answer of DNS restores the regular evaluations', async (t) => {
  const lossy = await startSteadyMember(t);
  const resent = { ...TO_LEADER, tcpInfo: { ...TCP_INFO, retransmittedSegments: 77 } };
  lossy.setSockets([...LISTENERS, resent, ...ELECTION]);
  assert.equal(await countReportsDuring(lossy.harness, 30_000), 6);

  let names: PodEnvironmentSnapshot['names'] = new Map();
  const { harness } = await startSteadyMember(t, () => ({ names }));
  names = new Map([['zk-1', { kind: 'published', addresses: [PEER], atMs: 0 }]]);
  assert.equal(await countReportsDuring(harness, 30_000), 6);
});

test('a queue of a healthy member is watched without extra scans, and reported once it is stuck', async (t) => {
  const { harness, setSockets } = await startSteadyMember(t);
  const before = harness.scans.length;
  setSockets([...LISTENERS, { ...TO_LEADER, rxQueueBytes: 20 }, ...ELECTION]);
  assert.equal(await countReportsDuring(harness, 9_000), 9);
  assert.equal(harness.scans.length, before);
  await harness.pass(3_000);
  assert.ok(harness.agent.report().findings.some(({ code }) => code === 'unread-bytes'));
});

test('a lost peer connection makes the TCP counters trigger scans again', async (t) => {
  const pod = await createNetlinkHarness(t);
  await startUntilReady(pod.harness);
  await countScansBesideClients(pod, LEARNER, 20);
  assert.ok((await countScansBesideClients(pod, LEARNER.slice(0, -1), 6)) >= 5);
  assert.equal(pod.harness.agent.report().links.length, 2);
  await countScansBesideClients(pod, LEARNER, 1);
  assert.equal(pod.harness.agent.report().links.length, 3);
});

test('a member that is out of the quorum sees a new connection within a second', async (t) => {
  const alone = [...LISTENERS, ...ELECTION];
  const pod = await createNetlinkHarness(t, alone);
  await pod.harness.agent.start();
  await pod.harness.pass(61_000);
  assert.equal(await countScansBesideClients(pod, alone, 10), 10);
});

test('full scans stay within their CPU budget under connection churn', async (t) => {
  const { harness, setSocketsAndCounters } = await createNetlinkHarness(t);
  await startUntilReady(harness);
  harness.costs(100);
  await harness.pass(20_000);
  const before = harness.scans.length;
  for (let at = 0; at < 100; at += 1) {
    setSocketsAndCounters(at % 2 === 0 ? [...LISTENERS, ...ELECTION] : LEARNER);
    await harness.pass(1_000);
  }
  const scans = harness.scans.slice(before);
  assert.ok(scans.length * 100 <= 0.03 * 100_000, scans.join());
});

test('expensive scans exceed their budget only while the TCP counters change, and mainly for a reader', async (t) => {
  const pod = await createNetlinkHarness(t);
  const { harness } = pod;
  await startUntilReady(harness);
  harness.costs(1_000);
  await harness.pass(60_000);
  const before = harness.scans.length;
  await harness.pass(120_000);
  assert.equal(harness.scans.length - before, 2);
  assert.equal(harness.agent.report().verdict, 'healthy');
  assert.equal(await countScansBesideClients(pod, LEARNER, 135), 3);
  const scanned = harness.agent.totals().scans['max-age'];
  for (let second = 0; second < 120; second += 1) {
    await harness.agent.refresh({ isRepeated: true });
    await countScansBesideClients(pod, LEARNER, 1);
  }
  assert.equal(harness.agent.totals().scans['max-age'] - scanned, 8);
});

const SIZED = { ensemble: createSizedEnsemble(3) };

test('the clients of a shared port cause no extra scan, and do not hide the loss of a peer', async (t) => {
  const listRows = (second: number, peers: readonly string[]): Socket[] => [
    listens('*:5701'),
    ...Array.from({ length: 50 }, (_, index) =>
      row(`${POD}:5701`, `10.98.0.${1 + index}:${30_000 + second}`),
    ),
    ...peers.map((peer) => row(`${POD}:40000`, `${peer}:5701`)),
  ];
  const pod = await createNetlinkHarness(t, listRows(0, PEERS), { ...SIZED, profile: hazelcast });
  const { harness, setSocketsAndCounters } = pod;
  await startUntilReady(harness);
  await harness.pass(20_000);
  const before = harness.scans.length;
  for (let second = 1; second <= 30; second += 1) {
    setSocketsAndCounters(listRows(second, PEERS));
    await harness.pass(1_000);
  }
  const scans = harness.scans.slice(before);
  assert.deepEqual([...new Set(scans.map((scan) => scan.split(' ')[1]))], ['max-age']);
  setSocketsAndCounters(listRows(30, [PEER]));
  await harness.pass(1_200);
  assert.ok(harness.agent.report().links.every(({ peer }) => peer !== OTHER));
});

test("an overdue heartbeat makes a leader search the clients for its follower's stall", async (t) => {
  const listRows = (silentMs: number): Socket[] => [
    ...member(POD, 'leader'),
    ...istioSidecar(),
    ...Array.from({ length: 50 }, (_, index) =>
      row(`${POD}:15006`, `10.98.0.${1 + index}:30000`, PROXY),
    ),
    ...PEERS.flatMap((peer, index) => [
      {
        ...row(`${POD}:15006`, `${peer}:40000`, PROXY),
        ...(peer === PEER && silentMs >= 3_000 && STALLED),
      },
      row(`127.0.0.6:${40_000 + index}`, `${POD}:2888`, PROXY),
      withLastReceivedMs(
        row(`${POD}:2888`, `127.0.0.6:${40_000 + index}`),
        peer === PEER ? silentMs : 0,
      ),
    ]),
  ];
  // The fault starts at each second of the interval between two routine scans.
  for (let offsetMs = 0; offsetMs < 5_000; offsetMs += 1_000) {
    const { harness, setSocketsAndCounters } = await createNetlinkHarness(t, listRows(0), SIZED);
    await startUntilReady(harness);
    await harness.pass(20_000 + offsetMs);
    for (let silentMs = 1_000; silentMs <= 4_000; silentMs += 1_000) {
      setSocketsAndCounters(listRows(silentMs));
      await harness.pass(1_000);
    }
    const codes = harness.agent.report().findings.map(({ code }) => code);
    assert.ok(codes.includes('stalled-link'), `${offsetMs}: ${codes}`);
  }
});

const STALLED = { timer: 'retransmit', retransmits: 3, txQueueBytes: 20 } as const;

function withLastReceivedMs(socket: Socket, lastHeardMs: number): Socket {
  return { ...socket, tcpInfo: { ...TCP_INFO, lastHeardMs } };
}

function getLastReceivedMs({ agent }: AgentHarness): number | null {
  const link = agent.report().links.find(({ role }) => role === 'quorum');
  return link?.vitals?.lastHeardMs ?? null;
}

test('a thousand connections are reread less often, and a lost one is still noticed', async (t) => {
  const many = Array.from({ length: 1_000 }, (_, at) => row(`${POD}:3888`, `${OTHER}:${at + 10}`));
  const { harness, setSockets } = await createNetlinkHarness(t, [...LEARNER, ...many]);
  await harness.agent.start();
  await harness.pass(12_000);
  assert.equal(harness.agent.report().ready, true);
  setSockets([...LISTENERS, ...ELECTION, ...many]);
  const unreadyMs = await measureMsUntilUnready(harness);
  assert.ok(unreadyMs <= 4_000, `${unreadyMs}`);
});
