import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logResultSchema } from '../../../../src/cli/diagnose/collect/log-result.ts';
import { createLogAnalyzer, type LogAnalysis } from '../../../../src/cli/diagnose/logs/analyzer.ts';
import { DISK_FULL } from '../../../../src/systems/shared/logs/common.ts';

function analyze(lines: readonly string[]): LogAnalysis {
  const analyzer = createLogAnalyzer({ signatures: [DISK_FULL] });
  for (const line of lines) analyzer.push(line);
  return analyzer.getResult();
}

test('the tail shows a repeated log once, also if its lines have no level', () => {
  const run = [
    "Unrecognized VM option 'UseConcMarkSweepGC'",
    'Error: Could not create the Java Virtual Machine.',
    'Error: A fatal exception has occurred. Program will exit.',
  ];
  assert.deepEqual(analyze([...run, ...run]).tail, run);
});

test('the tail omits stack frames, debug lines, health checks and repeats', () => {
  const { tail } = analyze([
    '10:00:01 INFO waiting for zk-0, attempt 9',
    '10:00:02 INFO waiting for zk-0, attempt 10',
    '\tat a.b.C.run(C.java:1)',
    'goroutine 1 [running]:',
    'main.main()',
    '\t/src/main.go:12 +0x1d',
    '   ',
    '10:00:03 DEBUG polling',
    '10:00:04 INFO Processing ruok command from /127.0.0.1:4000',
  ]);
  assert.deepEqual(tail, ['10:00:02 INFO waiting for zk-0, attempt 10']);
  assert.equal(analyze([]).tail, undefined);
});

test('a shutdown does not displace the root exception', () => {
  const steps = [...'ghijklmnopqrstuvwxyz'].map((name) => `INFO Released the pool ${name}`);
  const { tail } = analyze([
    'ERROR Fatal error during startup',
    'java.lang.RuntimeException: outer',
    'Caused by: java.io.IOException: root',
    ...steps,
    'WARN Interrupted',
    'java.lang.InterruptedException',
    'INFO Shutting down the scheduler',
    'ERROR Exiting JVM with code 1',
  ]);
  assert.equal(tail?.length, 4);
  assert.equal(tail[1], 'Caused by: java.io.IOException: root');
  assert.equal(tail[3], 'ERROR Exiting JVM with code 1');
});

test('every quoted line is masked, and the tail can be saved', () => {
  const { match, unrecognized, tail } = analyze([
    'INFO using password swordfish',
    'ERROR No space left on device for --password swordfish',
    'java.io.IOException: token=swordfish',
  ]);
  assert.equal(match?.lines.length, 2);
  assert.doesNotMatch(JSON.stringify([match, unrecognized, tail]), /swordfish/);
  assert.deepEqual(logResultSchema.parse({ state: 'out', match, tail }).tail, tail);
  assert.equal(logResultSchema.parse({ state: 'out', match }).tail, undefined);
});
