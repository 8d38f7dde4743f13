import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { measureCost, parseTimes, readCpuMs } from './cost.ts';

/** Uses `forMs` of CPU time. Wall-clock time would be unreliable on a busy machine. */
function spin(forMs: number): void {
  const begin = process.cpuUsage();
  while (usedMs(process.cpuUsage(begin)) < forMs);
}

function usedMs({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1_000;
}

test("bash's times are read from the last line", () => {
  const cost = parseTimes('ss: a complaint\n0.246 0.010 0.230\n');
  assert.deepEqual([cost.wallMs, Math.round(cost.cpuMs)], [246, 240]);
  assert.throws(
    () => parseTimes('bash: ss: command not found'),
    /cannot parse the output of bash's time:/,
  );
});

test('the measured CPU time includes child processes', async () => {
  const own = await measureCost(() => spin(50));
  assert.ok(own.wallMs > 5 && own.cpuMs > 5, JSON.stringify(own));
  const child = 'while (process.cpuUsage().user < 100_000);';
  const others = await measureCost(() => execFileSync(process.execPath, ['-e', child]));
  assert.ok(others.wallMs > 20 && others.cpuMs > 20, JSON.stringify(others));
});

test('the CPU time of a process includes all its threads', () => {
  const before = readCpuMs(process.pid);
  spin(50);
  assert.ok(readCpuMs(process.pid) - before > 5);
});
