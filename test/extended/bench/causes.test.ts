import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gradeCode } from '../lab/accuracy/causes/grades.ts';
import { type ObservedMember, observeCause } from '../lab/accuracy/causes/observation.ts';

const END_MS = 120_000;
const FAULT = { kinds: ['exit'], hasNewPod: false } as const;

function createMember(
  commits: boolean,
  series: readonly string[],
  atMs = END_MS - 1000,
): ObservedMember {
  const body = series.map((one) => `quorum_probe_outage_cause${one}\n`).join('');
  return {
    // The second write waits for the repair, and then commits.
    writes: [
      { atMs: END_MS - 7000, value: commits },
      { atMs: END_MS - 1000, value: true },
    ],
    reports: [{ atMs, value: { findings: [] } }],
    scrapes: [{ atMs, value: { state: 'up', body } }],
  };
}

test('a code is a cause only for its own kind of fault', () => {
  assert.equal(gradeCode('server-stopped', ['exit']), 'cause');
  assert.equal(gradeCode('server-stopped', ['network']), 'wrong');
  assert.equal(gradeCode('server-stopped', ['network', 'exit']), 'cause');
  assert.equal(gradeCode('stalled-link', ['mtu']), 'symptom');
  assert.equal(gradeCode('no-quorum', ['dns']), 'symptom');
  assert.equal(gradeCode(null, ['hang']), 'nothing');
});

test('the page is the greatest cause of all members', () => {
  const members = [
    createMember(true, ['{cause="Out",member="zk-1",reason=""} 3']),
    createMember(false, ['{cause="Stopped",member="zk-1",reason=""} 9']),
    createMember(true, ['{cause="Stopped",member="zk-2",reason=""} 0']),
  ];
  const { page, failingWrites } = observeCause(FAULT, members, END_MS, {
    Stopped: 'server-stopped',
  });
  assert.deepEqual(page, { code: 'server-stopped', members: ['zk-1'] });
  assert.equal(failingWrites, 'some');
});

test('the samples of a stopped sidecar and those after the fault are ignored', () => {
  const series = ['{cause="Stopped",member="zk-1",reason=""} 9'];
  const members = [createMember(false, series, 0), createMember(false, series, END_MS + 1)];
  const { page, findings, failingWrites } = observeCause(FAULT, members, END_MS, {});
  assert.deepEqual([page, findings, failingWrites], [null, [], 'all']);
});
