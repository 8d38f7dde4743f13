import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsFrequentDnsPolling } from '../../../src/agent/loop/dns-interval.ts';
import { member, PEERS, POD, row } from '../connections/rows.ts';
import { createAgentHarness } from './harness.ts';
import { createFakeProcDirectory } from './pod.ts';

const [PEER, OTHER] = PEERS;
const ELECTION = [row(`${POD}:3888`, `${PEER}:1`), row(`${POD}:3888`, `${OTHER}:2`)];
const ALONE = [...member(POD, 'other'), ...ELECTION];
const SHORT_LEADER = [...member(POD, 'leader'), ...ELECTION, row(`${POD}:2888`, `${PEER}:1`)];

for (const [name, rows, isFrequent] of [
  ['a healthy follower', [...ALONE, row(`${POD}:40000`, `${PEER}:2888`)], false],
  ['a leader with all followers', [...SHORT_LEADER, row(`${POD}:2888`, `${OTHER}:2`)], false],
  ['a leader that lacks a follower', SHORT_LEADER, true],
  ['a member without a leader', ALONE, true],
] as const) {
  test(`${name} resolves the members ${isFrequent ? 'often' : 'rarely'}`, async (t) => {
    const { agent, pass } = createAgentHarness(createFakeProcDirectory(t, rows));
    await agent.start();
    await pass(7_000);
    assert.equal(needsFrequentDnsPolling(agent.report()), isFrequent);
  });
}
