import { stat } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import { quote } from '../../../common/input/usage-error.ts';
import { type FileChange, watchFiles } from '../../../common/io/file-watcher.ts';
import type { Profile } from '../../../common/model/profile.ts';
import type { Ensemble } from '../../../common/model/settings.ts';
import { getErrorCode } from '../../../common/util/pure/errors.ts';
import { MAX_CONFIG_BYTES, readRegularFile } from '../../../common/util/regular-file.ts';
import {
  getUnmonitoredPortError,
  type MembersFileParseResult,
  parseMembersFile,
} from './parse-members-file.ts';
import { getProperty, type Property, readProperties } from './properties.ts';

/**
 * If the configuration file is modified in place, it is reloaded only after it has been unchanged
 * for this long, because the writer may not have finished.
 */
const IN_PLACE_DELAY_MS = 2_000;
/**
 * If members disappear from the configuration file, the change is applied only after the file has
 * been unchanged for this long, because the file may be half-written.
 */
const SHRINK_DELAY_MS = 10_000;

/**
 * Matches the suffix of ZooKeeper's dynamic configuration files, such as
 * `zoo.cfg.dynamic.10000000a`. The last part is the configuration version in hexadecimal.
 */
const DYNAMIC_SUFFIX = /\.dynamic(?:\.[\da-f]+)?$/;

type ReadFile = (path: string) => Promise<string>;

interface LoadedMembers extends Extract<MembersFileParseResult, { kind: 'members' }> {
  /** The file that contains the `server.N=` lines. */
  readonly source: string;
  readonly endsWithNewline: boolean;
}

interface MembersFileDependencies {
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  /** Called once for each change to the configuration file that cannot be loaded or applied. */
  readonly onError: (reason: string) => void;
  /**
   * The profile with the ports that the sidecar monitors. If the file changes to other ports, the
   * sidecar must restart to apply it.
   */
  readonly profile: Profile;
  /**
   * The port roles, such as `client`, that the user has set with `--ports`. The flag takes
   * precedence over the ports in the file.
   */
  readonly givenPorts: readonly string[];
}

/** A megabyte of short lines would exhaust the image's heap. This is enough for a weight and a group for each server. */
const MAX_LINES = 10_000;

function limitLines(read: ReadFile): ReadFile {
  return async (path) => {
    const text = await read(path);
    if (text.split(/[\r\n]+/, MAX_LINES + 2).length <= MAX_LINES + 1) return text;
    throw new Error(
      `members file ${formatPath(path)} has more than ${MAX_LINES} lines; check the script that writes it`,
    );
  };
}

const readConfigFile: ReadFile = (path) => readRegularFile(path, MAX_CONFIG_BYTES);

function formatPath(path: string): string {
  return /\p{C}/u.test(path) ? quote(path) : path;
}

/**
 * Reads the current members, starting from a zoo.cfg or from one of its dynamic files. ZooKeeper writes
 * a new dynamic file for each reconfiguration and points `dynamicConfigFile=` at it. Rejects if the
 * files are unreadable or invalid.
 */
export async function readMembersFile(
  path: string,
  podName: string,
  readText = readConfigFile,
): Promise<LoadedMembers> {
  const read = limitLines(readText);
  if (DYNAMIC_SUFFIX.test(path)) {
    const staticText = await read(path.replace(DYNAMIC_SUFFIX, '')).catch(() => '');
    const current = await readDynamicFile(path, readProperties(staticText), podName, read);
    if (current !== null) return current;
  }
  const text = await read(path);
  const properties = readProperties(text);
  return (await readDynamicFile(path, properties, podName, read)) ?? parseFile(path, text, podName);
}

/**
 * Reads the members from the file that `dynamicConfigFile` in zoo.cfg points to. Returns null if
 * that setting is absent or the file is unreadable.
 */
async function readDynamicFile(
  path: string,
  properties: readonly Property[],
  podName: string,
  read: ReadFile,
): Promise<LoadedMembers | null> {
  const named = getProperty(properties, 'dynamicConfigFile');
  if (named === null) return null;
  for (const candidate of listDynamicFilePaths(path, named)) {
    const text = await read(candidate).catch(() => null);
    if (text !== null) return parseFile(candidate, text, podName, properties);
  }
  return null;
}

/**
 * The file is also searched for next to zoo.cfg, because the sidecar may mount the volume at a
 * different path than the ZooKeeper container does.
 */
function listDynamicFilePaths(path: string, named: string): string[] {
  return [...new Set([named, basename(named)].map((name) => resolve(dirname(path), name)))];
}

function parseFile(
  source: string,
  text: string,
  podName: string,
  staticProperties: readonly Property[] = [],
): LoadedMembers {
  const file = parseMembersFile(text, podName, staticProperties);
  if (file.kind === 'invalid') {
    throw new Error(`members file ${formatPath(source)}: ${file.problem}`);
  }
  return { ...file, source, endsWithNewline: /[\r\n]$/.test(text) };
}

/**
 * Watches the member list in the ZooKeeper configuration that `--members-file` names, including its
 * dynamic configuration file. Rejects if the first read fails. Some changes are applied with a
 * delay, because a half-written file looks like a smaller ensemble with a smaller majority.
 */
export async function watchMembersFile(
  path: string,
  podName: string,
  { clock, onError, profile, givenPorts }: MembersFileDependencies,
) {
  const files = await watchFiles(
    (read) => readMembersFile(path, podName, (file) => read(file, MAX_CONFIG_BYTES)),
    { reload: loadChange, error: onError, clock },
  );

  /**
   * Reloads the member list after the file has changed. Returns null if the file may still be
   * half-written, so that the caller retries later. Rejects if the new list cannot be used.
   */
  async function loadChange({
    current,
    unchangedMs,
    isInPlace,
    load,
  }: FileChange<LoadedMembers>): Promise<LoadedMembers | null> {
    if (isInPlace && unchangedMs < IN_PLACE_DELAY_MS) return null;
    const next = await load();
    const names = new Set(next.ensemble.members.map(({ name }) => name));
    const lost = current.ensemble.members.find(({ name }) => !names.has(name));
    // A switch to a new dynamic configuration file is applied without delay, because ZooKeeper
    // finishes writing that file before it points zoo.cfg at it.
    const isReconfiguration =
      next.source !== current.source && resolve(next.source) !== resolve(path);
    if (lost !== undefined && !isReconfiguration) {
      if (unchangedMs < SHRINK_DELAY_MS) return null;
      if (isInPlace && !next.endsWithNewline) {
        throw new Error(
          `members file ${next.source} may be half-written, because it no longer lists ${lost.name} and does not end with a newline; quorum-probe keeps the previous member list until the file ends with a newline`,
        );
      }
    }
    const problem = getUnmonitoredPortError(profile, next.ports, givenPorts);
    if (problem !== null) throw new Error(`members file ${next.source}: ${problem}`);
    return next;
  }

  return {
    ensemble: (): Ensemble => files.value().ensemble,
    /**
     * Reloads the member list if a configuration file has changed. If the new contents are invalid,
     * the previous list is kept. Never rejects.
     */
    poll: files.poll,
  };
}

/** Says which file the server has yet to write, as a clause. Resolves to null if there is none. */
export async function findUnwrittenMembersFile(path: string): Promise<string | null> {
  const stats = await stat(path).catch(getErrorCode);
  if (stats === 'ENOENT') return `${path} does not exist`;
  if (stats === null || typeof stats === 'string' || !stats.isFile()) return null;
  if (stats.size === 0) return `${path} is empty`;
  const properties = readProperties(await limitLines(readConfigFile)(path).catch(() => ''));
  const named = getProperty(properties, 'dynamicConfigFile');
  if (named === null || properties.some(({ key }) => key.startsWith('server.'))) return null;
  const found = await Promise.all(
    listDynamicFilePaths(path, named).map((candidate) => stat(candidate).catch(() => null)),
  );
  return found.some((one) => one !== null && one.size > 0)
    ? null
    : `its dynamicConfigFile ${quote(named)} does not exist or is empty`;
}

/**
 * Waits up to ten seconds until a file has been unchanged for two seconds, because the server's entrypoint
 * may still be writing it. Returns immediately for a missing file or a pipe.
 */
export async function waitUntilFileStopsChanging(
  path: string,
  {
    wallMs,
    pause,
  }: { readonly wallMs: () => number; readonly pause: (ms: number) => Promise<void> },
): Promise<void> {
  for (let attempts = 0; attempts < 5; attempts += 1) {
    const stats = await stat(path).catch(() => null);
    if (stats === null || stats.isFIFO()) return;
    const unchangedMs = wallMs() - stats.mtimeMs;
    // A modification time in the future means that the clock was changed, not that a write is in progress.
    if (unchangedMs < 0 || unchangedMs >= IN_PLACE_DELAY_MS) return;
    await pause(IN_PLACE_DELAY_MS - unchangedMs);
  }
}
