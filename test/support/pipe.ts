import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';

/** A real pipe. The "pipes" of `child_process` are sockets, which behave differently. */
export interface Pipe {
  readonly path: string;
  /** A blocking descriptor for a child process to write to. */
  readonly writeEnd: number;
  /** Fills the pipe's buffer completely. */
  fill(): void;
  /** Reads all available data. */
  read(): string;
  /** Closes the read end, so that writers get EPIPE. */
  closeReader(): void;
}

export function makeFifo(path: string): void {
  assert.equal(spawnSync('mkfifo', [path]).status, 0);
}

export function makePipe(t: TestContext): Pipe {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-pipe-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'pipe');
  makeFifo(path);
  // Opening for both reading and writing keeps the next `open` from blocking.
  const own = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const writeEnd = openSync(path, 'w');
  t.after(() => closeSync(writeEnd));
  let isOpen = true;
  const closeReader = (): void => {
    if (isOpen) closeSync(own);
    isOpen = false;
  };
  t.after(closeReader);
  const untilItWouldWait = (step: () => void): void => {
    try {
      for (;;) step();
    } catch (error) {
      assert.ok(
        error instanceof Error && 'code' in error && error.code === 'EAGAIN',
        String(error),
      );
    }
  };
  return {
    path,
    writeEnd,
    fill() {
      const page = Buffer.alloc(4096, '.');
      untilItWouldWait(() => writeSync(own, page));
      untilItWouldWait(() => writeSync(own, '.'));
    },
    read() {
      const chunks: Buffer[] = [];
      untilItWouldWait(() => {
        const chunk = Buffer.alloc(65_536);
        const length = readSync(own, chunk);
        chunks.push(chunk.subarray(0, length));
      });
      return Buffer.concat(chunks).toString();
    },
    closeReader,
  };
}
