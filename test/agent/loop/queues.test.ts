import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Socket } from '../../../src/common/model/socket.ts';
import { randomNumbers } from '../../support/random.ts';
import { listens, member, PEERS, POD, row } from '../connections/rows.ts';
import { type AgentHarness, createAgentHarness } from './harness.ts';
import { createFakeProcDirectory } from './pod.ts';

const [PEER] = PEERS;

const createFollowerSockets = (unreadBytes: number, waiting = 0): Socket[] => [
  ...member(POD, 'other').filter(({ local }) => local.port !== 2181),
  listens('*:2181', undefined, waiting),
  row(`${POD}:40000`, `${PEER}:2888`, undefined, { rxQueueBytes: unreadBytes }),
];

async function startUntilReady(harness: AgentHarness): Promise<void> {
  await harness.agent.start();
  await harness.pass(8_000);
  assert.equal(harness.agent.report().ready, true);
}

test('a busy follower with a fluctuating receive queue stays ready', async (t) => {
  for (const share of [0.1, 0.5, 0.8]) {
    const random = randomNumbers(share * 1_000);
    const pod = createFakeProcDirectory(t, createFollowerSockets(0));
    const level = (): number => (random() < share ? 1 + Math.floor(random() * 65_536) : 0);
    const harness = createAgentHarness(pod, {
      pause: async () => pod.showsQuietly(createFollowerSockets(level(), level() > 0 ? 1 : 0)),
    });
    await startUntilReady(harness);
    const [scansBefore, before] = [harness.scans.length, harness.published.length];
    await harness.pass(100_000);
    const later = harness.published.slice(before).map(({ report }) => report);
    assert.ok(later.every(({ ready, verdict }) => ready && verdict === 'healthy'));
    const scans = harness.scans.length - scansBefore;
    assert.ok(scans < 8 * 20, `${scans} scans in 100 s`);
  }
});

test('a follower that stops reading becomes unready 10 to 12 s after a scan first shows unread bytes', async (t) => {
  for (const costMs of [1, 20]) {
    const pod = createFakeProcDirectory(t, createFollowerSockets(0));
    const harness = createAgentHarness(pod);
    harness.costs(costMs);
    await startUntilReady(harness);
    let bytes = 57;
    pod.showsQuietly(createFollowerSockets(bytes));
    await harness.untilScan();
    const seenMs = harness.nowMs();
    while (harness.agent.report().ready && harness.nowMs() - seenMs < 20_000) {
      bytes += 3;
      pod.showsQuietly(createFollowerSockets(bytes));
      await harness.pass(250);
    }
    const tookMs = harness.nowMs() - seenMs;
    assert.ok(tookMs >= 10_000 && tookMs <= 12_000, `${tookMs} ms at ${costMs} ms a scan`);
    assert.ok(harness.agent.report().findings.some(({ code }) => code === 'unread-bytes'));
    await harness.pass(60_000);
    assert.equal(harness.agent.report().ready, false);
    pod.showsQuietly(createFollowerSockets(0));
    await harness.pass(25_000);
    assert.equal(harness.agent.report().ready, true);
  }
});

test('an accept queue that is not drained is detected like unread bytes', async (t) => {
  const pod = createFakeProcDirectory(t, createFollowerSockets(0));
  const harness = createAgentHarness(pod);
  await startUntilReady(harness);
  pod.showsQuietly(createFollowerSockets(0, 3));
  await harness.pass(17_000);
  assert.ok(harness.agent.report().findings.some(({ code }) => code === 'accept-queue-backlog'));
});
