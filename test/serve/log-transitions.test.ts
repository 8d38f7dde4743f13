import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../src/common/model/report.ts';
import { createServerStatus } from '../../src/common/model/server-status.ts';
import type { Transition } from '../../src/common/model/transition.ts';
import { logStateTransitions, warnIfSizeIsUnknown } from '../../src/serve/log.ts';
import { createLookingReport } from '../agent/http/sample-report.ts';
import { createFakeClock } from '../agent/loop/fakes.ts';
import { createSizedEnsemble, scanOnce } from '../agent/quorum/scans.ts';
import { LEADER, LEARNER, LOOKING } from '../agent/quorum/zookeeper-rows.ts';

/** Captures the log lines for transitions that the test emits. */
function captureLog() {
  const time = createFakeClock();
  const lines: string[] = [];
  let notify: (transition: Transition) => void = () => {};
  const line =
    (level: string) =>
    (fields: unknown, text?: string): void => {
      assert.ok(typeof fields === 'object');
      lines.push(`${level} ${text}`);
    };
  logStateTransitions(
    {
      onTransition(listener) {
        notify = listener;
        return () => {};
      },
    },
    () => createLookingReport(),
    { info: line('info'), warn: line('warn') },
    time.schedule,
  );
  return {
    lines,
    time,
    changes(kind: Transition['kind'], from: string, to: string, detail = ''): void {
      notify({ at: '2026-01-01T00:00:00.000Z', kind, from, to, lastedMs: 250, detail });
    },
  };
}

test('each transition is one line, and a deterioration is a warning', () => {
  const { lines, changes } = captureLog();
  changes('ready', 'ready', 'not-ready');
  changes('ready', 'not-ready', 'ready');
  changes('finding', 'none', 'stalled-link');
  assert.deepEqual(lines, ['warn not ready', 'info ready', 'warn finding: none to stalled-link']);
});

test('readiness and the verdict name their new state before their common reason', () => {
  const { lines, changes } = captureLog();
  changes('ready', 'ready', 'not-ready', 'no leader');
  changes('verdict', 'healthy', 'broken', 'no leader');
  assert.deepEqual(lines, [
    'warn not ready (no leader)',
    'warn verdict: healthy to broken (no leader)',
  ]);
});

test('a flapping finding is limited to ten lines and a summary per minute', async () => {
  const { lines, changes, time } = captureLog();
  for (let change = 0; change < 240; change += 1) {
    const appears = change % 2 === 0;
    changes('finding', appears ? 'none' : 'mixed-owners', appears ? 'mixed-owners' : 'none');
    await time.pass(250);
  }
  await time.pass(60_000);
  assert.equal(lines.length, 11);
  assert.equal(
    lines.at(-1),
    'warn finding mixed-owners: changed 230 more times within a minute, most recently to none',
  );
});

test('the rate limit applies per kind and resets after a minute', async () => {
  const { lines, changes, time } = captureLog();
  for (let change = 0; change < 30; change += 1) changes('finding', 'none', 'mixed-owners');
  changes('finding', 'none', 'stalled-link');
  changes('ready', 'ready', 'not-ready');
  assert.deepEqual(lines.slice(10), ['warn finding: none to stalled-link', 'warn not ready']);
  await time.pass(60_000);
  const before = lines.length;
  changes('finding', 'none', 'mixed-owners');
  assert.deepEqual(lines.slice(before), ['warn finding: none to mixed-owners']);
});

test('ten changes in a minute are logged without a summary', async () => {
  const { lines, changes, time } = captureLog();
  for (let change = 0; change < 10; change += 1) changes('role', 'leader', 'learner');
  await time.pass(120_000);
  assert.equal(lines.length, 10);
});

test('a finding that escalates to critical is logged as a warning', () => {
  const { lines, changes } = captureLog();
  changes('finding', 'no-quorum', 'no-quorum');
  assert.match(lines.join(), /^warn /);
});

test('the message for a new follower explains the role name in its fields', () => {
  const { lines, changes } = captureLog();
  changes('role', 'unknown', 'learner');
  assert.match(lines.join(), /unknown to follower .*learner/);
});

/** Publishes one report every three seconds, and returns the warnings. */
function listSizeWarnings(reports: readonly Report[]): string[] {
  const lines: string[] = [];
  const timers = new Map<number, () => void>();
  let index = 0;
  let notify: (report: Report, previous: Report) => void = () => {};
  warnIfSizeIsUnknown(
    {
      report: () => reports[index] ?? assert.fail(),
      onReport(listener) {
        notify = listener;
        return () => {};
      },
    },
    { warn: (_: unknown, text?: string) => void lines.push(text ?? '') },
    (work, afterMs) => timers.set(index + Math.ceil(afterMs / 3_000), work),
  );
  for (const [at, report] of reports.entries()) {
    index = at;
    notify(report, report);
    timers.get(index)?.();
  }
  return lines;
}

test('a leader that is unready only because the size is unknown logs one warning', () => {
  const [leader, follower, looking] = [LEADER, LEARNER, LOOKING].map((rows) =>
    scanOnce(rows, { ensemble: { kind: 'unset' } }),
  );
  assert.ok(leader && follower && looking);
  const sized = scanOnce(LEADER, { ensemble: createSizedEnsemble(3) });
  const term = Array(5).fill(leader);
  const lines = listSizeWarnings([...term, follower, ...term]);
  assert.equal(lines.length, 1);
  assert.match(lines[0] ?? '', /--ensemble-size/);
  assert.deepEqual(listSizeWarnings([leader, sized, sized, sized]), []);
  assert.deepEqual(listSizeWarnings(Array(5).fill(follower)), []);
  assert.deepEqual(listSizeWarnings(Array(5).fill(looking)), []);
});

test('the warning about the size names a missing password first', () => {
  const server = {
    status: createServerStatus('unauthorized'),
    atMs: 0,
    consecutive: 1,
    stalledMs: 0,
  };
  const report = scanOnce(
    LEADER,
    { ensemble: { kind: 'unset' }, isStatusOptional: true },
    { queryResults: { server } },
  );
  const [line = ''] = listSizeWarnings(Array(5).fill(report));
  for (const text of [line, report.readiness.reason])
    assert.match(text, /password is missing.*--ensemble-size/);
});
