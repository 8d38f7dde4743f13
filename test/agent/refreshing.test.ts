import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Socket } from '../../src/model/socket.ts';
import { openNetlinkSource } from '../../src/sockets/source.ts';
import { member, PEERS, POD, row, unanswered } from '../links/rows.ts';
import { VITALS } from '../links/vitals.ts';
import { answering, fakeNetlink } from '../sockets/fake-kernel.ts';
import { podFolder } from './pod.ts';
import { type Watching, watch } from './watching.ts';

const [PEER, OTHER] = PEERS;

const LISTENERS = member(POD, 'other');
const TO_LEADER = row(`${POD}:40000`, `${PEER}:2888`);
const ELECTION = [row(`${POD}:3888`, `${PEER}:1`), row(`${POD}:3888`, `${OTHER}:2`)];
const LEARNER = [...LISTENERS, TO_LEADER, ...ELECTION];

/** An agent that netlink serves, on a kernel whose rows a test changes without any counter. */
async function refreshing(t: TestContext, rows: readonly Socket[] = LEARNER) {
  let now = rows;
  const { netlink } = fakeNetlink((request, writing) => answering(now)(request, writing));
  const sockets = await openNetlinkSource(async () => ({ kind: 'open', netlink }));
  const pod = podFolder(t, rows);
  return {
    watching: watch(pod, { sockets }),
    shows(next: readonly Socket[]): void {
      now = next;
    },
    moves(next: readonly Socket[]): void {
      now = next;
      pod.shows(next);
    },
  };
}

async function ready(watching: Watching): Promise<void> {
  await watching.agent.start();
  await watching.pass(6_000);
  assert.equal(watching.agent.report().ready, true);
}

/** How many reports were published meanwhile. */
async function reportsIn({ published, pass }: Watching, ms: number): Promise<number> {
  const before = published.length;
  await pass(ms);
  return published.length - before;
}

/** How long it took until the member was not ready any more. */
async function msUntilUnready(watching: Watching): Promise<number> {
  const fromMs = watching.nowMs();
  while (watching.agent.report().ready && watching.nowMs() - fromMs < 20_000) {
    await watching.pass(100);
  }
  return watching.nowMs() - fromMs;
}

test('every poll is evaluated after a change, and one every five seconds otherwise', async (t) => {
  const { watching } = await refreshing(t);
  await ready(watching);
  const soon = await reportsIn(watching, 5_000);
  assert.ok(soon >= 4 && soon <= 6, `${soon}`);
  await watching.pass(10_000);
  const later = await reportsIn(watching, 20_000);
  assert.ok(later >= 3 && later <= 5, `${later}`);
});

test('known connections and their TCP info are refreshed between full scans', async (t) => {
  const { watching } = await refreshing(t);
  await ready(watching);
  const scans = watching.scans.length;
  await watching.pass(1_000);
  assert.equal(watching.scans.length, scans, 'no table was read meanwhile');
  const { scan, links } = watching.agent.report();
  assert.deepEqual([scan.reason, scan.source], ['tick', 'netlink']);
  assert.ok(links.length > 0 && links.every(({ vitals }) => vitals !== null));
});

test('every poll is evaluated while a peer misses its heartbeat', async (t) => {
  const { watching, shows } = await refreshing(t);
  await ready(watching);
  await watching.pass(20_000);
  shows(LEARNER.map((one) => (one === TO_LEADER ? silentFor(one, 1_200) : one)));
  await watching.pass(20_000);
  assert.ok((await reportsIn(watching, 5_000)) >= 4);
  assert.equal(heardAgo(watching), 1_200);
});

test('a silent peer is detected on time even if one scan missed its row', async (t) => {
  const { watching, shows } = await refreshing(t);
  const showsHeard = (agoMs: number) =>
    shows(LEARNER.map((one) => (one === TO_LEADER ? silentFor(one, agoMs) : one)));
  showsHeard(500);
  await ready(watching);
  await watching.pass(10_000);
  const looks = watching.seen.length;
  shows([...LISTENERS, ...ELECTION]);
  while (watching.seen.length === looks) await watching.pass(50);
  const fromMs = watching.nowMs();
  while (watching.nowMs() - fromMs < 9_000) {
    showsHeard(500 + watching.nowMs() - fromMs);
    await watching.pass(100);
  }
  assert.equal(watching.agent.report().ready, false);
});

test('a lost connection, a stall and a closed listener are reported within 1.2 s without a counter change', async (t) => {
  for (const rows of [
    [...LISTENERS, ...ELECTION],
    [...LISTENERS, unanswered(TO_LEADER, 3), ...ELECTION],
    LEARNER.filter(({ local }) => local.port !== 2181),
  ]) {
    const { watching, shows } = await refreshing(t);
    await ready(watching);
    await watching.pass(30_000);
    shows(rows);
    const tookMs = await msUntilUnready(watching);
    assert.ok(tookMs <= 1_200, `${tookMs}`);
  }
});

test('a retransmission timeout speeds up polling', async (t) => {
  const { watching, shows } = await refreshing(t);
  await ready(watching);
  await watching.pass(30_000);
  shows([...LISTENERS, unanswered(TO_LEADER, 2), ...ELECTION]);
  await watching.pass(1_000);
  shows([...LISTENERS, unanswered(TO_LEADER, 3), ...ELECTION]);
  const tookMs = await msUntilUnready(watching);
  assert.ok(tookMs <= 500, `${tookMs}`);
});

test('a replacement connection counts after two scans', async (t) => {
  const { watching, shows } = await refreshing(t);
  await ready(watching);
  shows([...LISTENERS, ...ELECTION, row(`${POD}:40001`, `${PEER}:2888`)]);
  await watching.pass(2_200);
  assert.equal(watching.agent.report().role, 'learner');
});

test('a new link is found by the counters, and is known from then on', async (t) => {
  const { watching, moves, shows } = await refreshing(t);
  await ready(watching);
  const added = row(`${POD}:40002`, `${OTHER}:3888`);
  moves([...LEARNER, added]);
  await watching.pass(2_000);
  assert.equal(watching.agent.report().links.length, 4);
  shows(LEARNER);
  await watching.pass(2_000);
  assert.equal(watching.agent.report().links.length, 3);
});

test('full scans stay within their CPU budget under connection churn', async (t) => {
  const { watching, moves } = await refreshing(t);
  await ready(watching);
  watching.costs(100);
  await watching.pass(20_000);
  const before = watching.scans.length;
  for (let at = 0; at < 100; at += 1) {
    moves(at % 2 === 0 ? [...LISTENERS, ...ELECTION] : LEARNER);
    await watching.pass(1_000);
  }
  const scans = watching.scans.slice(before);
  assert.ok(scans.length * 100 <= 0.03 * 100_000, scans.join());
});

function silentFor(one: Socket, lastHeardMs: number): Socket {
  return { ...one, vitals: { ...VITALS, lastHeardMs } };
}

function heardAgo({ agent }: Watching): number | null {
  const link = agent.report().links.find(({ role }) => role === 'quorum');
  return link?.vitals?.lastHeardMs ?? null;
}
