import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { diagnoseLogFile } from '../../../../src/cli/diagnose/explain-log.ts';
import { createLogAnalyzer } from '../../../../src/cli/diagnose/logs/analyzer.ts';
import { createChronologicalBuffer } from '../../../../src/cli/diagnose/logs/chronological.ts';
import type { LogEntry } from '../../../../src/cli/diagnose/logs/entry.ts';
import { readLogLines } from '../../../../src/cli/diagnose/logs/lines.ts';
import type { LogRules, LogSignature } from '../../../../src/common/model/log-schema.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { createTempFolder, LOG_FIXTURES } from '../fake-cluster.ts';

const FIELD_NAMED_LINE = readFileSync(
  join(LOG_FIXTURES, '../log-exports/field-named-line.txt'),
  'utf8',
);

function createRules(pattern: string, fields: Partial<LogSignature> = {}): LogRules {
  return {
    signatures: [{ code: 'custom', pattern, title: 't', cause: 'c', remedy: 'r', ...fields }],
  };
}

async function matchesFile(t: TestContext, logs: LogRules, log: string): Promise<boolean> {
  const path = join(createTempFolder(t), 'log');
  writeFileSync(path, log);
  const { causes } = await diagnoseLogFile(path, { ...zookeeper, name: 'mydb', logs });
  return causes.some(({ code }) => code === 'custom');
}

async function matchesPodLog(logs: LogRules, log: string): Promise<boolean> {
  const analyzer = createLogAnalyzer(logs);
  await readLogLines([Buffer.from(log)], analyzer.push);
  return analyzer.getResult().match !== null;
}

/** The patterns that release e5a6a741 matched. */
for (const [pattern, log] of [
  [String.raw`license \S+ has expired`, FIELD_NAMED_LINE],
  ['has expired', '{"event":"the license has expired","log":"audit"}'],
  ['^second$', String.raw`{"log":"audit","error":"first\nsecond"}`],
  ['^node1: lost quorum', 'node1: lost quorum'],
  ['^node1: lost quorum', '[pod/db-0/db] 2026-01-05T10:00:00Z node1: lost quorum'],
  ['^db1 ready=no', 'db1 ready=no'],
  ['raft: lost', 'Jan  5 10:00:00 db1 raft: lost'],
  ['pod-7.*evicted', '{"pod":"pod-7","msg":"evicted"}'],
  ['lost#012quorum', 'lost#012quorum'],
  [String.raw`\.\.\. 4 more`, 'ERROR failed\n\t... 4 more'],
  [String.raw`a\x01b`, 'ERROR a\u0001b'],
  ['^-- Reboot --', 'INFO running\n-- Reboot --'],
  ['lost\u00a0quorum', 'lost\u00a0quorum'],
  ['^pod-7,evicted', 'pod,message\npod-7,evicted\n'],
  ['"reason": "evicted"', JSON.stringify([{ reason: 'evicted', log: 'x' }], null, 2)],
] as const) {
  test(`the pattern ${pattern} matches the original line ${JSON.stringify(log)}`, async (t) => {
    assert.ok(await matchesFile(t, createRules(pattern), log));
    assert.ok(await matchesPodLog(createRules(pattern), log));
  });
}

test("a pattern matches the server's output without the exporter's text", async (t) => {
  for (const log of [
    'node1: lost quorum',
    'Jan  5 10:00:00 db1 raft: first#012lost quorum',
    '{"pod":"pod-7","msg":"lost quorum"}',
    '{"stream":"stdout","log":"lost quorum"}',
    'pod,message\npod-7,lost quorum\n',
  ]) {
    assert.ok(await matchesFile(t, createRules('^lost quorum$'), log), log);
  }
});

test('a join in either form resolves an earlier error in either form', async (t) => {
  for (const pattern of ['^lost', '^node1: lost']) {
    for (const joined of ['^joined', '^node1: joined']) {
      const rules = { ...createRules(pattern), joined };
      assert.equal(await matchesFile(t, rules, 'node1: lost\nnode1: joined'), false);
      assert.equal(await matchesFile(t, rules, 'node1: joined\nnode1: lost'), true);
    }
  }
});

test('a context matches the previous line in either form', async (t) => {
  for (const context of ['^sync', '^node1: sync']) {
    const rules = createRules('failed', { context });
    assert.equal(await matchesFile(t, rules, 'node1: sync\nnode1: failed'), true);
    assert.equal(await matchesFile(t, rules, 'node1: sync\nnode1: idle\nnode1: failed'), false);
  }
  const rules = createRules('^Caused by', { context: '^ERROR sync' });
  assert.ok(await matchesFile(t, rules, 'ERROR sync\n\t... 4 more\nCaused by: x'));
});

test("unless applies to the server's output, whichever form the pattern matches", async (t) => {
  const log = 'test1: DEBUG lost';
  assert.equal(await matchesFile(t, createRules('lost', { unless: '^DEBUG' }), log), false);
  assert.equal(await matchesFile(t, createRules('^test1', { unless: '^DEBUG' }), log), false);
  assert.equal(await matchesFile(t, createRules('lost', { unless: 'test' }), log), true);
});

test('the original lines do not lower the size limit of a newest-first log', () => {
  const consumed: boolean[] = [];
  const consume = ({ lines }: LogEntry) => void consumed.push(lines !== undefined);
  const buffer = createChronologicalBuffer({ preview() {}, consume });
  for (let timeMs = 1_100; timeMs > 0; timeMs -= 1) {
    const lines = [{ text: 'x', original: 'x'.repeat(65_536) }];
    buffer.push({ pod: '', container: '', text: 'x', lines, timeMs });
  }
  buffer.end();
  assert.deepEqual([consumed.length, consumed[0], consumed.at(-1)], [1_100, false, true]);
});
