import { setTimeout as delay } from 'node:timers/promises';
import { UsageError } from '../../config/usage-error.ts';
import { createKubectl } from '../../kubernetes/kubectl.ts';
import type { TerminalOutput } from '../../util/terminal.ts';
import { analyzeEnsemble } from './analyze/analyze.ts';
import type { Health } from './analyze/schema.ts';
import { type DiagnoseSettings, type Overrides, readDiagnoseArguments } from './arguments.ts';
import { collect } from './collect/collect.ts';
import type { Collection } from './collect/collection.ts';
import { decodeCollection } from './collect/decode.ts';
import { readCollection, saveCollection } from './collect/folder.ts';
import type { CollectDependencies } from './collect/read-pod.ts';
import { formatDiagnosis, formatFirstLine } from './format.ts';

interface DiagnoseIo extends TerminalOutput {
  /** Resolves when a stop signal comes, which ends `--watch`. */
  readonly stopSignal: () => Promise<unknown>;
  /** Is given one line of progress, to be written over the one before; `null` where nobody watches. */
  readonly progress?: ((line: string) => void) | null;
  /** How the cluster is reached; by the kubectl on the PATH unless given. */
  readonly createDependencies?: (flags: readonly string[]) => CollectDependencies;
}

const EXIT_CODES: Readonly<Record<Health, number>> = { healthy: 0, 'not-healthy': 1, unknown: 2 };

/** Calls of kubectl at a time: each is a process of 60 MB that waits for the network most of the time. */
const AT_ONCE = 12;

/** What shells give for a program that Ctrl-C ended. */
const INTERRUPTED = 130;

/** Between the end of one diagnosis and the beginning of the next. */
const WATCH_MS = 5_000;

/**
 * Asks all pods of an ensemble, or reads a saved folder, and prints what they show together. Resolves to 0
 * when healthy, 1 when not, 2 when it cannot be told or for bad usage.
 */
export async function diagnose(args: readonly string[], io: DiagnoseIo): Promise<number> {
  try {
    const settings = readDiagnoseArguments(args);
    const { source, overrides: given } = settings;
    if (source.kind === 'folder') {
      return printDiagnosis(applyOverrides(await readCollection(source.path), given), settings, io);
    }
    const dependencies =
      io.createDependencies?.(source.flags) ?? createDependencies(source.flags, io);
    const once = async (): Promise<number> => {
      const collection = applyOverrides(await collect(source, given, dependencies), given);
      io.progress?.('');
      if (source.save !== null) {
        await saveCollection(source.save, collection);
        io.error(`quorum-probe: what was read is in ${source.save}\n`);
      }
      return printDiagnosis(collection, settings, io);
    };
    const stopped = io.stopSignal().then(() => 'stopped' as const);
    try {
      let code = await Promise.race([once(), stopped]);
      if (code === 'stopped') return INTERRUPTED;
      while (
        source.watch &&
        (await Promise.race([dependencies.delay(WATCH_MS), stopped])) !== 'stopped'
      ) {
        io.out('\n');
        // A target that cannot be found at all was refused; later the cluster may be away for a while.
        const next = once().catch((error: unknown) => reportProblem(error, io));
        const ended = await Promise.race([next, stopped]);
        if (ended === 'stopped') break;
        code = ended;
      }
      return code;
    } finally {
      dependencies.kubectl.end();
    }
  } catch (error) {
    return reportProblem(error, io);
  }
}

function createDependencies(
  flags: readonly string[],
  { progress }: DiagnoseIo,
): CollectDependencies {
  return {
    kubectl: createKubectl({ program: 'kubectl', flags, concurrency: AT_ONCE }),
    clock: () => performance.now(),
    wallClock: () => new Date(),
    delay: (ms) => delay(ms),
    onProgress: (text) => progress?.(text),
  };
}

/** Says in one line why there is no diagnosis; whatever is not the user's or the cluster's fault is thrown again. */
function reportProblem(error: unknown, { error: say, progress }: DiagnoseIo): number {
  if (!(error instanceof UsageError)) throw error;
  progress?.('');
  say(`quorum-probe: ${error.message}\n`);
  return 2;
}

/** The collection with what was given in the place of what was found. */
function applyOverrides(collection: Collection, { profile, size }: Overrides): Collection {
  const found = collection.profile;
  const same = found.kind === 'known' && found.name === profile?.name ? found : {};
  return {
    ...collection,
    ...(profile === null
      ? {}
      : { profile: { ...same, kind: 'known', name: profile.name, by: '--profile' } }),
    ...(size === null ? {} : { size: { kind: 'known', members: size, by: '--ensemble-size' } }),
  };
}

/** Judges a collection and prints the diagnosis; gives the exit code. */
function printDiagnosis(
  collection: Collection,
  { overrides: given, output }: DiagnoseSettings,
  io: DiagnoseIo,
): number {
  const diagnosis = analyzeEnsemble(decodeCollection(collection, given));
  if (output === 'json') io.out(`${JSON.stringify(diagnosis, null, 2)}\n`);
  else if (output === 'short') io.out(formatFirstLine(diagnosis, io));
  else io.out(formatDiagnosis(diagnosis, io));
  return EXIT_CODES[diagnosis.health];
}
