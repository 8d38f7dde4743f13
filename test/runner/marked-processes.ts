/**
 * Finds the descendants of a process by a random marker that they inherit in their environment. A recorded PID
 * could belong to another process after a reboot, and a process group would miss the test node, which leaves it.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { eventually } from '../support/eventually.ts';

const EXIT_MS = 60_000;

/** A process can have several markers, if each is the value of a different variable. */
export function listMarkedProcesses(marker: string): number[] {
  if (process.platform !== 'linux') return [];
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && hasMarker(name, marker))
    .map(Number);
}

function hasMarker(pid: string, marker: string): boolean {
  try {
    return readFileSync(`/proc/${pid}/environ`).includes(`=${marker}\0`);
  } catch {
    // The process has exited, or belongs to another user.
    return false;
  }
}

/** Repeats until no process is left, because one may start another before its signal arrives. */
export async function killMarkedProcesses(marker: string): Promise<void> {
  await eventually({
    what: `the processes with the marker ${marker} have ended`,
    withinMs: EXIT_MS,
    check() {
      const pids = listMarkedProcesses(marker);
      for (const pid of pids) killProcess(pid);
      return pids.length === 0 || null;
    },
  });
}

function killProcess(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // The process has already exited.
  }
}
