import { stat } from 'node:fs/promises';
import { getErrorMessage } from '../model/errors.ts';
import type { Pem } from '../model/web-config.ts';
import { readRegularFile } from '../util/regular-file.ts';

/** Reads a regular file up to a size limit. Rejects with a message that names the file. */
export type ReadText = typeof readRegularFile;

/**
 * Loads a value by calling `read` with a function that reads files. The watcher records the files
 * that were read, and its `poll` method loads the value again if any of them has changed. Rejects
 * if the first load fails.
 */
export async function watchFiles<Value>(
  read: (text: ReadText) => Promise<Value>,
  on: {
    readonly change: (value: Value) => void;
    /** Called once for each change that could not be loaded. */
    readonly error: (reason: string) => void;
  },
) {
  /** The version of each file at the last load. */
  let loaded: ReadonlyMap<string, Promise<FileVersion>> = new Map();
  let value = await reload();

  function reload(): Promise<Value> {
    const versions = new Map<string, Promise<FileVersion>>();
    loaded = versions;
    return read(async (path, maxBytes) => {
      // The version is read before the text, so that the next poll notices a change in between.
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
    poll: skipWhileRunning(poll),
  };
}

/** Wraps `poll` so that a call does nothing while the previous call is still running. */
export function skipWhileRunning(poll: () => Promise<void>): () => Promise<void> {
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
  /** Changes whenever the file changes. Symbolic links, as in a mounted Secret, are followed. */
  readonly text: string;
  /** Changes if the file is replaced rather than rewritten. Null if the file is missing. */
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

/** A certificate chain or a key takes only a few kilobytes. */
const MAX_SECRET_BYTES = 256 * 1024;

/** Returns an inline certificate, key or password, or reads it from its file. */
export function readSecretText(pem: Pem, read: ReadText): Promise<string> {
  return pem.kind === 'inline' ? Promise.resolve(pem.text) : read(pem.path, MAX_SECRET_BYTES);
}
