import { accessSync, constants, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Socket } from '../../../src/common/model/socket.ts';
import { fileText, getSocketFamily } from '../sockets/kernel-text.ts';

/** The kernel counters that a test changes. */
export interface TcpCounterOverrides {
  readonly activeOpens?: number;
  readonly passiveOpens?: number;
  readonly attemptFails?: number;
  readonly outRsts?: number;
  readonly retransSegs?: number;
}

/** A directory that mimics a pod's `/proc`. */
export interface FakeProcDirectory {
  readonly root: string;
  /** Writes the tables and updates the counters as if a connection had been opened. */
  shows(rows: readonly Socket[], moved?: TcpCounterOverrides): void;
  /** Writes only the tables, because a growing receive queue changes no counter. */
  showsQuietly(rows: readonly Socket[]): void;
  /** Deletes a file or replaces its contents. */
  breaks(file: 'tcp' | 'tcp6' | 'snmp' | 'sockstat' | 'sockstat6', text: string | null): void;
}

/** The tests rewrite the tables thousands of times, so they prefer a memory file system. */
const SCRATCH = isWritable('/dev/shm') ? '/dev/shm' : tmpdir();

const SNMP = ['ActiveOpens', 'PassiveOpens', 'AttemptFails', 'EstabResets', 'CurrEstab'] as const;

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

export function createFakeProcDirectory(
  t: TestContext,
  rows: readonly Socket[],
): FakeProcDirectory {
  const root = mkdtempSync(join(SCRATCH, 'quorum-probe-pod-'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  mkdirSync(join(root, 'net'));
  const written = new Map<string, string>();
  const write = (file: string, text: string): void => {
    if (written.get(file) === text) return;
    writeFileSync(join(root, 'net', file), text);
    written.set(file, text);
  };
  let opened = 0;
  let seen: Required<TcpCounterOverrides> = {
    activeOpens: 0,
    passiveOpens: 0,
    attemptFails: 0,
    outRsts: 0,
    retransSegs: 0,
  };

  function tables(next: readonly Socket[]): void {
    for (const family of ['tcp', 'tcp6'] as const) {
      const own = next.filter((row) => getSocketFamily(row) === family);
      const inUse = own.filter(({ state }) => state !== 'time_wait').length;
      write(family, fileText(own));
      if (family === 'tcp') write('sockstat', `TCP: inuse ${inUse} orphan 0 tw 0 alloc 0 mem 0\n`);
      else write('sockstat6', `TCP6: inuse ${inUse}\n`);
    }
  }

  const folder: FakeProcDirectory = {
    root,
    shows(next, moved = {}) {
      tables(next);
      opened += 1;
      seen = { ...seen, activeOpens: opened, ...moved };
      const established = next.filter(({ state }) => state === 'established').length;
      const values = [seen.activeOpens, seen.passiveOpens, seen.attemptFails, 0, established];
      write(
        'snmp',
        `Tcp: ${SNMP.join(' ')} RetransSegs OutRsts\nTcp: ${values.join(' ')} ${seen.retransSegs} ${seen.outRsts}\n`,
      );
    },
    showsQuietly: tables,
    breaks(file, text) {
      if (text !== null) write(file, text);
      else if (written.delete(file)) rmSync(join(root, 'net', file));
    },
  };
  folder.shows(rows);
  return folder;
}
