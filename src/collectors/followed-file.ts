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
export async function followFiles<Value>(
  read: (text: ReadText) => Promise<Value>,
  on: {
    readonly change: (value: Value) => void;
    /** Is told why a change is not followed, once for each state of the files. */
    readonly trouble: (reason: string) => void;
  },
) {
  /** The state of each file as it was read. */
  let seen: ReadonlyMap<string, Promise<Stamp>> = new Map();
  let value = await readAnew();

  function readAnew(): Promise<Value> {
    const stamps = new Map<string, Promise<Stamp>>();
    seen = stamps;
    return read(async (path, mostBytes) => {
      // Before the text, so that a change between the two is seen.
      const stamp = stamps.get(path) ?? stampOf(path);
      stamps.set(path, stamp);
      await stamp;
      return await readRegularFile(path, mostBytes);
    });
  }

  async function isChanged(): Promise<boolean> {
    const changes = [...seen].map(
      async ([path, stamp]) => (await stampOf(path)).text !== (await stamp).text,
    );
    return (await Promise.all(changes)).includes(true);
  }

  async function round(): Promise<void> {
    if (!(await isChanged())) return;
    try {
      value = await readAnew();
      on.change(value);
    } catch (error) {
      on.trouble(getErrorMessage(error));
    }
  }

  return {
    value: () => value,
    /** Reads again what changed; the last good one stays in force where it cannot be understood. Never rejects. */
    poll: oneAtATime(round),
  };
}

/** Does a round each time that it is called, unless the one before is still under way. */
export function oneAtATime(round: () => Promise<void>): () => Promise<void> {
  let underWay = false;
  return async () => {
    if (underWay) return;
    underWay = true;
    await round();
    underWay = false;
  };
}

interface Stamp {
  /** Changes whenever the file does; links, such as those of a mounted Secret, are followed. */
  readonly text: string;
  /** Another one where another file took its place, as in a mounted ConfigMap; `null` where there is none. */
  readonly inode: number | null;
}

export async function stampOf(path: string): Promise<Stamp> {
  try {
    const { mtimeMs, ino, size } = await stat(path);
    return { text: `${mtimeMs} ${ino} ${size}`, inode: ino };
  } catch {
    return { text: 'unreadable', inode: null };
  }
}

/** A chain of certificates, or a key, is a few kilobytes. */
const MOST_BYTES = 256 * 1024;

/** The text of a certificate, a key or a password. Rejects with one line that names the file. */
export function pemText(pem: Pem, read: ReadText): Promise<string> {
  return pem.kind === 'inline' ? Promise.resolve(pem.text) : read(pem.path, MOST_BYTES);
}
