import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** The cost of one run. CPU time is the user and system time of all threads. */
export interface Cost {
  readonly wallMs: number;
  readonly cpuMs: number;
}

/** Measures `work`, including the child processes that it waits for. */
export async function measureCost(work: () => unknown): Promise<Cost> {
  const childrenBeforeMs = childrenCpuMs();
  const cpuBefore = process.cpuUsage();
  const startedAt = performance.now();
  await work();
  const wallMs = performance.now() - startedAt;
  const { user, system } = process.cpuUsage(cpuBefore);
  return { wallMs, cpuMs: (user + system) / 1_000 + childrenCpuMs() - childrenBeforeMs };
}

/** Measures a program with bash's `time`, which has a resolution of 1 ms. */
export async function measureProgramCost(command: string): Promise<Cost> {
  const timed = `TIMEFORMAT='%R %U %S'; time ${command} > /dev/null`;
  const { stderr } = await run('bash', ['-c', timed], { env: { ...process.env, LC_ALL: 'C' } });
  return parseTimes(stderr);
}

/** Parses the real, user and system seconds from the last line, such as `0.246 0.010 0.236`. */
export function parseTimes(text: string): Cost {
  const last = text.trim().split('\n').at(-1) ?? '';
  const [real, user, system] = last.split(' ').map((seconds) => Number(seconds) * 1_000);
  if (real === undefined || user === undefined || system === undefined || Number.isNaN(real)) {
    throw new Error(`cannot parse the output of bash's time: "${text.trim()}"`);
  }
  return { wallMs: real, cpuMs: user + system };
}

/** CPU time of a running process over all its threads, from the scheduler's own nanoseconds. */
export function readCpuMs(pid: number): number {
  const tasks = `/proc/${pid}/task`;
  return readdirSync(tasks)
    .map((task) => readFileSync(`${tasks}/${task}/schedstat`, 'latin1').split(' ')[0])
    .reduce((sum, nanoseconds) => sum + Number(nanoseconds) / 1e6, 0);
}

/** Observes running processes for a time, and returns a lookup of their CPU use in ms per second. */
export async function measureCpuRates(
  pids: readonly number[],
  durationMs: number,
): Promise<(pid: number) => number> {
  const before = new Map(pids.map((pid) => [pid, readCpuMs(pid)]));
  await sleep(durationMs);
  const rates = new Map(
    [...before].map(([pid, cpuMs]) => [pid, (readCpuMs(pid) - cpuMs) / (durationMs / 1_000)]),
  );
  return (pid) => rates.get(pid) ?? Number.NaN;
}

/** CPU time of ended children: `cutime` and `cstime` of proc_pid_stat(5), in ticks of 10 ms. */
function childrenCpuMs(): number {
  const stat = readFileSync('/proc/self/stat', 'latin1');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[13]) + Number(fields[14])) * 10;
}
