import { stat } from 'node:fs/promises';
import { getErrorMessage } from '../model/errors.ts';
import type { InlineOrFileSecret } from '../model/web-config.ts';
import { readRegularFile } from '../util/regular-file.ts';

/** Reads a regular file up to a size limit. Rejects with a message that names the file. */
export type TextFileReader = typeof readRegularFile;

/**
 * Loads a value from files and returns a watcher for those files. The `read` callback builds the
 * value. The watcher's `poll` method calls `read` again if a file has changed. Rejects if the first
 * load fails.
 */
export async function watchFiles<Value>(
  read: (text: TextFileReader) => Promise<Value>,
  on: {
    readonly change: (value: Value) => void;
    /** Called if reloading fails after a file has changed. It is called once for each change. */
    readonly error: (reason: string) => void;
  },
) {
  /** The modification time, inode and size of each watched file when it was last read, by path. */
  let loaded: ReadonlyMap<string, Promise<FileVersion>> = new Map();
  let value = await reload();

  function reload(): Promise<Value> {
    const versions = new Map<string, Promise<FileVersion>>();
    loaded = versions;
    return read(async (path, maxBytes) => {
      // The file's metadata is read before its contents. If the file is modified between the two
      // reads, the next poll sees different metadata and reloads it.
      const version = versions.get(path) ?? readFileVersion(path);
      versions.set(path, version);
      await version;
      return await readRegularFile(path, maxBytes);
    });
  }

  async function isChanged(): Promise<boolean> {
    const changes = [...loaded].map(
      async ([path, version]) => (await readFileVersion(path)).text !== (await version).text,
    );
    return (await Promise.all(changes)).includes(true);
  }

  async function poll(): Promise<void> {
    if (!(await isChanged())) return;
    try {
      value = await reload();
      on.change(value);
    } catch (error) {
      on.error(getErrorMessage(error));
    }
  }

  return {
    value: () => value,
    /**
     * Reloads the value if a file has changed. If that fails, the previous value stays. Never
     * rejects.
     */
    poll: skipOverlappingCalls(poll),
  };
}

/** Wraps `poll` so that a call does nothing while the previous call is still running. */
export function skipOverlappingCalls(poll: () => Promise<void>): () => Promise<void> {
  let isRunning = false;
  return async () => {
    if (isRunning) return;
    isRunning = true;
    try {
      await poll();
    } finally {
      isRunning = false;
    }
  };
}

export interface FileVersion {
  /**
   * The file's modification time, inode and size as one string, for detecting changes. Symbolic
   * links, as in a mounted Secret, are followed.
   */
  readonly text: string;
  /**
   * The file's inode number, which changes if the file is replaced instead of rewritten in place.
   * Null if the file is missing.
   */
  readonly inode: number | null;
}

export async function readFileVersion(path: string): Promise<FileVersion> {
  try {
    const { mtimeMs, ino, size } = await stat(path);
    return { text: `${mtimeMs} ${ino} ${size}`, inode: ino };
  } catch {
    return { text: 'unreadable', inode: null };
  }
}

/** The size limit for a certificate, key or password file. Real files have only a few kilobytes. */
const MAX_SECRET_BYTES = 256 * 1024;

/** Returns an inline certificate, key or password, or reads it from its file. */
export function readSecretText(pem: InlineOrFileSecret, read: TextFileReader): Promise<string> {
  return pem.kind === 'inline' ? Promise.resolve(pem.text) : read(pem.path, MAX_SECRET_BYTES);
}
