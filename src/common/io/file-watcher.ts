import { stat } from 'node:fs/promises';
import { getErrorMessage } from '../util/pure/errors.ts';
import { readRegularFile } from '../util/regular-file.ts';

/** Reads a regular file up to a size limit. Rejects with a message that names the file. */
export type TextFileReader = typeof readRegularFile;

/** A change of the watched files that has not been applied yet. */
export interface FileChange<Value> {
  /** The value that is in use. */
  readonly current: Value;
  /** How long ago the watcher noticed the latest change. */
  readonly unchangedMs: number;
  /** True if the file was rewritten instead of replaced, so that the writer may not have finished. */
  readonly isInPlace: boolean;
  /** Reads the files again, and returns the new value without applying it. */
  readonly load: () => Promise<Value>;
}

interface FileWatcherOptions<Value> {
  /**
   * Loads and validates a change. It rejects if the new value must not replace the current one, and
   * resolves to null to postpone the decision. By default, every value that loads is accepted.
   */
  readonly reload?: (change: FileChange<Value>) => Promise<Value | null>;
  /** Applies a new value. If it throws, the previous value stays in use. */
  readonly change?: (value: Value) => void;
  /** Called if a reload fails. A retry that fails for the same reason is not reported again. */
  readonly error: (reason: string) => void;
  /** A monotonic clock in milliseconds. */
  readonly clock?: () => number;
}

/**
 * Loads a value from files and returns a watcher for those files. The sidecar reloads all of its
 * files through this function. The `read` callback builds the value. If a reload fails, the last valid
 * value stays in use, and every poll retries, because a cause such as wrong permissions or a lack of
 * file descriptors can end without a change to the file. Rejects if the first load fails.
 */
export async function watchFiles<Value>(
  read: (text: TextFileReader) => Promise<Value>,
  {
    reload = (change) => change.load(),
    change,
    error,
    clock = () => performance.now(),
  }: FileWatcherOptions<Value>,
) {
  /** The modification time, inode and size of each watched file when it was last seen, by path. */
  let versions = new Map<string, Promise<FileVersion>>();
  let current = await load();
  let pending: { readonly sinceMs: number; readonly isInPlace: boolean } | null = null;
  let reportedReason: string | null = null;

  function load(): Promise<Value> {
    const seen = new Map<string, Promise<FileVersion>>();
    versions = seen;
    return read(async (path, maxBytes) => {
      // The file's metadata is read before its contents. If the file is modified between the two
      // reads, the next poll sees different metadata and reloads it.
      const version = seen.get(path) ?? readFileVersion(path);
      seen.set(path, version);
      await version;
      return await readRegularFile(path, maxBytes);
    });
  }

  async function detectChanges(): Promise<void> {
    for (const [path, seen] of versions) {
      const [known, version] = await Promise.all([seen, readFileVersion(path)]);
      if (version.text === known.text) continue;
      versions.set(path, Promise.resolve(version));
      pending = { sinceMs: clock(), isInPlace: version.inode === known.inode };
      reportedReason = null;
    }
  }

  async function poll(): Promise<void> {
    await detectChanges();
    if (pending === null) return;
    const { sinceMs, isInPlace } = pending;
    try {
      const next = await reload({ current, unchangedMs: clock() - sinceMs, isInPlace, load });
      if (next === null) return;
      change?.(next);
      current = next;
      pending = null;
    } catch (failure) {
      const reason = getErrorMessage(failure);
      if (reason !== reportedReason) error(reason);
      reportedReason = reason;
    }
  }

  return {
    value: () => current,
    /**
     * Reloads the value if a file has changed or the last reload has failed. Never rejects.
     */
    poll: skipOverlappingCalls(poll),
  };
}

/** Wraps `poll` so that a call does nothing while the previous call is still running. */
function skipOverlappingCalls(poll: () => Promise<void>): () => Promise<void> {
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

interface FileVersion {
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

async function readFileVersion(path: string): Promise<FileVersion> {
  try {
    const { mtimeMs, ino, size } = await stat(path);
    return { text: `${mtimeMs} ${ino} ${size}`, inode: ino };
  } catch {
    return { text: 'unreadable', inode: null };
  }
}
