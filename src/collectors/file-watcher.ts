import { stat } from 'node:fs/promises';
import { getErrorMessage } from '../model/format.ts';
import type { Pem } from '../model/web-config.ts';
import { readRegularFile } from '../util/regular-file.ts';

/** Reads the text of a regular file of at most `mostBytes`. Rejects with one line that names it. */
export type ReadText = typeof readRegularFile;

/**
 * Follows a settings file and the files that it names: all that `read` reads with the function it is given. Rejects
 * at the start where one cannot be read or understood.
 */
export async function watchFiles<Value>(
  read: (text: ReadText) => Promise<Value>,
  on: {
    readonly change: (value: Value) => void;
    /** Is told why a change is not followed, once for each state of the files. */
    readonly error: (reason: string) => void;
  },
) {
  /** The state of each file as it was read. */
  let loaded: ReadonlyMap<string, Promise<FileVersion>> = new Map();
  let value = await reload();

  function reload(): Promise<Value> {
    const versions = new Map<string, Promise<FileVersion>>();
    loaded = versions;
    return read(async (path, maxBytes) => {
      // Before the text, so that a change between the two is seen.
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
    /** Reads again what changed; the last good one stays in force where it cannot be understood. Never rejects. */
    poll: skipWhileRunning(poll),
  };
}

/** Does a round each time that it is called, unless the one before is still under way. */
export function skipWhileRunning(poll: () => Promise<void>): () => Promise<void> {
  let isRunning = false;
  return async () => {
    if (isRunning) return;
    isRunning = true;
    await poll();
    isRunning = false;
  };
}

interface FileVersion {
  /** Changes whenever the file does; links, such as those of a mounted Secret, are followed. */
  readonly text: string;
  /** Another one where another file took its place, as in a mounted ConfigMap; `null` where there is none. */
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

/** A chain of certificates, or a key, is a few kilobytes. */
const MAX_SECRET_BYTES = 256 * 1024;

/** The text of a certificate, a key or a password. Rejects with one line that names the file. */
export function readSecretText(pem: Pem, read: ReadText): Promise<string> {
  return pem.kind === 'inline' ? Promise.resolve(pem.text) : read(pem.path, MAX_SECRET_BYTES);
}
