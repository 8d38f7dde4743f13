import { createHash } from 'node:crypto';
import { chmod, mkdir, readdir, realpath, writeFile } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { quote, UsageError } from '../../../common/input/usage-error.ts';
import { parseBoundedJson } from '../../../common/io/bounded.ts';
import type { Profile } from '../../../common/model/profile.ts';
import { getErrorCode, getErrorMessage } from '../../../common/util/pure/errors.ts';
import { readBytes } from '../../../common/util/regular-file.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { maskUrlPasswords } from '../../../common/util/url-passwords.ts';
import {
  type CollectedEnsembleData,
  type PodProcSnapshot,
  PROC_FILES,
  type ProcFile,
  SAVED_FOLDER_FORMAT_VERSION,
  type SavedFileChecksum,
  type SavedProcSnapshot,
  savedFormatVersionSchema,
} from './collection.ts';
import { type AnyFolder, anyFolderSchema, upgradeFolder } from './upgrade-folder.ts';

const INDEX_FILE_NAME = 'collection.json';
const MAX_INDEX_BYTES = 8 * 1024 * 1024;
const MAX_INDEX_VALUES = 400_000;

const MAX_FILE_BYTES = 64 * 1024 * 1024;

/** A log line can contain a secret that no rule recognizes. */
const OWNER_ONLY = { folder: 0o700, file: 0o600 };

/**
 * Saves the collected data in a folder, so that `diagnose --from` can analyze it without a cluster.
 * Each snapshot of a pod's /proc files becomes a subfolder that `scan --proc` accepts.
 */
export async function saveCollectedData(
  folder: string,
  collection: CollectedEnsembleData,
): Promise<void> {
  try {
    await mkdir(dirname(folder), { recursive: true });
    await mkdir(folder, { recursive: true, mode: OWNER_ONLY.folder });
    if ((await readdir(folder)).length > 0) {
      throw new UsageError(`--save: ${quote(folder)} is not empty; specify a new or empty folder`);
    }
    // An existing folder has kept its own mode.
    await chmod(folder, OWNER_ONLY.folder);
    const fileOptions = { mode: OWNER_ONLY.file, flag: 'wx' };
    for (const { facts, reads } of collection.pods) {
      for (const [at, read] of reads.entries()) {
        if (read.kind === 'failed') continue;
        for (const [file, bytes] of read.files) {
          const path = join(folder, buildFilePath(facts.name, at, file));
          await mkdir(dirname(path), { recursive: true, mode: OWNER_ONLY.folder });
          await writeFile(path, bytes, fileOptions);
        }
      }
    }
    // The index is written last, so that an interrupted save cannot be mistaken for a complete one.
    await writeFile(
      join(folder, INDEX_FILE_NAME),
      `${JSON.stringify(serializeCollection(collection), maskSavedText, 2)}\n`,
      fileOptions,
    );
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`--save: cannot write to ${quote(folder)} (${describeFileError(error)})`);
  }
}

/** Masks the passwords of URLs in every saved string, whichever source it came from. */
function maskSavedText(_key: string, value: unknown): unknown {
  return typeof value === 'string' ? maskUrlPasswords(value) : value;
}

function buildFilePath(pod: string, read: number, file: ProcFile): string {
  return `pods/${pod}/read-${read + 1}/${file}`;
}

function serializeCollection({ damage: _, ...collection }: CollectedEnsembleData): unknown {
  const serializeRead = (read: PodProcSnapshot): unknown =>
    read.kind === 'failed'
      ? read
      : {
          ...read,
          files: Object.fromEntries(
            [...read.files].map(([name, text]) => [name, computeChecksum(text)]),
          ),
        };
  return {
    schemaVersion: SAVED_FOLDER_FORMAT_VERSION,
    ...collection,
    pods: collection.pods.map(({ reads, envoy, ...pod }) => ({
      ...pod,
      reads: reads.map(serializeRead),
      envoy: envoy?.kind === 'answered' ? { ...envoy, ports: [...envoy.ports] } : envoy,
    })),
  };
}

function computeChecksum(bytes: Buffer): SavedFileChecksum {
  return { bytes: bytes.length, sha256: createHash('sha256').update(bytes).digest('hex') };
}

/**
 * Loads the data that `diagnose --save` wrote to a folder. Rejects with a UsageError if
 * `collection.json` is unusable. If a saved /proc file is missing, truncated or modified, the
 * result lists the error in `damage` and marks that socket snapshot as failed. `profile`
 * replaces the one that the folder names.
 */
export async function loadCollectedData(
  folder: string,
  profile: Profile | null = null,
): Promise<CollectedEnsembleData> {
  const saved = upgradeFolder(await readIndex(folder), profile);
  const damage: string[] = [];
  const loadRead = async (
    pod: string,
    at: number,
    read: SavedProcSnapshot,
  ): Promise<PodProcSnapshot> => {
    if (read.kind === 'failed') return read;
    const files = new Map<ProcFile, Buffer>();
    const faults: string[] = [];
    for (const file of PROC_FILES) {
      const checksum = read.files[file];
      if (checksum === undefined) continue;
      const path = buildFilePath(pod, at, file);
      const content = await readVerified(folder, path, checksum);
      if (typeof content === 'string') faults.push(`the folder is damaged: ${path} ${content}`);
      else files.set(file, content);
    }
    damage.push(...faults);
    if (faults.length === 0) return { ...read, files };
    return { kind: 'failed', why: 'unreadable', reason: faults.join('; ') };
  };
  const pods: CollectedEnsembleData['pods'][number][] = [];
  for (const pod of saved.pods) {
    const { name } = pod.facts;
    const [first, second] = pod.reads;
    pods.push({ ...pod, reads: [await loadRead(name, 0, first), await loadRead(name, 1, second)] });
  }
  const advice =
    damage.length === 0 ? [] : ['copy the folder again, or save a new one with diagnose --save'];
  return { ...saved, pods, gaps: [...advice, ...saved.gaps], damage: damage.slice(0, 64) };
}

async function readIndex(folder: string): Promise<AnyFolder> {
  const text = await readInsideFolder(folder, INDEX_FILE_NAME, MAX_INDEX_BYTES).catch(
    (error: unknown) => {
      throw new UsageError(
        `--from: cannot read ${INDEX_FILE_NAME} in ${quote(folder)} (${describeFileError(error)}); specify a folder created by diagnose --save`,
      );
    },
  );
  const index = `--from: ${INDEX_FILE_NAME} of ${quote(folder)}`;
  const json = parseBoundedJson(text.toString('utf8'), MAX_INDEX_VALUES);
  if (json.kind === 'refused') {
    const why = json.tooLarge
      ? 'is too large to have been written by diagnose --save'
      : 'is not valid JSON; the file may have been truncated or modified';
    throw new UsageError(`${index} ${why}`);
  }
  const version = savedFormatVersionSchema.safeParse(json.value).data?.schemaVersion;
  if (version !== undefined && version !== SAVED_FOLDER_FORMAT_VERSION) {
    throw new UsageError(
      `--from: ${quote(folder)} was saved by another release: its schemaVersion is ${version}, and this release reads ${SAVED_FOLDER_FORMAT_VERSION}; use the release that saved it`,
    );
  }
  const { data, error } = anyFolderSchema.safeParse(json.value);
  if (data !== undefined) return data;
  const [issue] = error.issues;
  const path = sanitizeLine((issue?.path ?? []).join('.'));
  throw new UsageError(
    `${index} has an invalid format${path === '' ? '' : `, at ${path}`}: ${sanitizeLine(issue?.message ?? '')}`,
  );
}

/** Reads a saved file, and refuses symbolic links that point outside the folder. */
async function readInsideFolder(folder: string, path: string, maxBytes: number): Promise<Buffer> {
  const [root, file] = await Promise.all([realpath(folder), realpath(join(folder, path))]);
  if (!file.startsWith(root.endsWith(sep) ? root : `${root}${sep}`)) {
    throw new Error('the path contains a symbolic link that points outside the folder');
  }
  return await readBytes(file, maxBytes);
}

/** Returns the file's content, or an error message if it does not match its checksum. */
async function readVerified(
  folder: string,
  path: string,
  { bytes, sha256 }: SavedFileChecksum,
): Promise<Buffer | string> {
  try {
    const content = await readInsideFolder(folder, path, MAX_FILE_BYTES);
    if (content.length < bytes) return `is truncated: it has ${content.length} of ${bytes} bytes`;
    return computeChecksum(content).sha256 === sha256 ? content : 'was changed after it was saved';
  } catch (error) {
    const code = describeFileError(error);
    return code === 'ENOENT' || code === 'ENOTDIR' ? 'is missing' : `cannot be read (${code})`;
  }
}

/** Returns the code of a file system error, or the message of any other error. */
function describeFileError(error: unknown): string {
  return getErrorCode(error) ?? sanitizeLine(getErrorMessage(error));
}
