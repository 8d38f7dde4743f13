import { stat } from 'node:fs/promises';
import { getErrorMessage } from '../../model/format.ts';
import type { Profile } from '../../model/profile.ts';
import type { Ensemble } from '../../model/settings.ts';
import { MAX_CONFIG_BYTES, readRegularFile } from '../../util/regular-file.ts';
import { readFileVersion, skipWhileRunning } from '../file-watcher.ts';
import { describeUnwatchedPort, parseMembersFile } from './parse-members-file.ts';

/** How long a file must rest that is written anew in its place: half of it is no ensemble. */
const IN_PLACE_MS = 2_000;
/** How long a list must rest that lacks members it had. */
const SMALLER_MS = 10_000;

type MembersEnsemble = Extract<Ensemble, { kind: 'members' }>;

/** What the file is followed with, beside its place. */
interface MembersFileDependencies {
  /** Milliseconds of a clock that never steps back. */
  readonly clock: () => number;
  /** Is told why a change is not followed, once for each state of the file. */
  readonly onError: (reason: string) => void;
  /** The ports that are watched; a list with members on others cannot be followed. */
  readonly profile: Profile;
  /** Roles whose ports were given otherwise, whatever the file says. */
  readonly givenPorts: readonly string[];
}

/** What a members file says, and whether its last line has an end. Rejects where it cannot be read or understood. */
export async function readMembersFile(
  path: string,
  podName: string,
  read = (file: string) => readRegularFile(file, MAX_CONFIG_BYTES),
) {
  const text = await read(path);
  const file = parseMembersFile(text, podName);
  if (file.kind === 'invalid') throw new Error(`members file ${path}: ${file.problem}`);
  return { ...file, isEnded: /[\r\n]$/.test(text) };
}

/**
 * Follows a file of `server.N=` lines. Rejects at the start where it cannot be read or understood.
 * A file that another takes the place of, as in a mounted ConfigMap, is whole; one that is written in its
 * place may be seen half-written, as a smaller ensemble whose majority is too easily reached.
 */
export async function watchMembersFile(
  path: string,
  podName: string,
  dependencies: MembersFileDependencies,
) {
  // Before the text, so that a change between the two is seen.
  let seen = await readFileVersion(path);
  let { ensemble } = await readMembersFile(path, podName);
  let changed = { stamp: seen, sinceMs: dependencies.clock() };

  /** The new members, or `null` while they may still be half of them. Rejects where they cannot be followed. */
  async function nextEnsemble(inode: number | null): Promise<MembersEnsemble | null> {
    const restedMs = dependencies.clock() - changed.sinceMs;
    const inPlace = inode === seen.inode;
    if (inPlace && restedMs < IN_PLACE_MS) return null;
    const file = await readMembersFile(path, podName);
    const lost = ensemble.members.filter(
      ({ name }) => !file.ensemble.members.some((member) => member.name === name),
    );
    if (lost.length > 0 && restedMs < SMALLER_MS) return null;
    const [first] = lost;
    if (first !== undefined && inPlace && !file.isEnded) {
      throw new Error(
        `members file ${path} has no final line break and lacks ${first.name}, so it may be half-written; the previous members are kept: write the whole file, with a final line break`,
      );
    }
    const problem = describeUnwatchedPort(
      dependencies.profile,
      file.ports,
      dependencies.givenPorts,
    );
    if (problem !== null) throw new Error(`members file ${path}: ${problem}`);
    return file.ensemble;
  }

  async function round(): Promise<void> {
    const stamp = await readFileVersion(path);
    if (stamp.text === seen.text) return;
    if (stamp.text !== changed.stamp.text) changed = { stamp, sinceMs: dependencies.clock() };
    try {
      const next = await nextEnsemble(stamp.inode);
      if (next === null) return;
      ensemble = next;
    } catch (error) {
      dependencies.onError(getErrorMessage(error));
    }
    seen = stamp;
  }

  return {
    ensemble: (): Ensemble => ensemble,
    /** Reads the file again if it changed; the last good members stay where it cannot be understood. Never rejects. */
    poll: skipWhileRunning(round),
  };
}

/**
 * Waits until a file has not been written for two seconds, so that a start beside its writer does not
 * take half of it; ten seconds at the most. A file that cannot be seen is waited for by nobody.
 */
export async function waitUntilUnmodified(
  path: string,
  dependencies: { readonly wallMs: () => number; readonly pause: (ms: number) => Promise<void> },
): Promise<void> {
  for (let left = 5; left > 0; left -= 1) {
    const writtenMs = await stat(path).then(
      (stats) => (stats.isFIFO() ? Number.NEGATIVE_INFINITY : stats.mtimeMs),
      () => Number.NEGATIVE_INFINITY,
    );
    const restedMs = dependencies.wallMs() - writtenMs;
    // A time to come is of a clock that was set: nobody writes then.
    if (restedMs < 0 || restedMs >= IN_PLACE_MS) return;
    await dependencies.pause(IN_PLACE_MS - restedMs);
  }
}
