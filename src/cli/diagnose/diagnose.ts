import { UsageError } from '../../common/input/usage-error.ts';
import type { TerminalOutput } from '../../common/util/terminal.ts';
import type { EnsembleDiagnosis, Health } from './analyze/schema.ts';
import {
  type DiagnoseSettings,
  type LiveClusterOptions,
  readDiagnoseArguments,
} from './arguments.ts';
import { applyDetectionOverrides } from './collect/collect.ts';
import { addPodLogin } from './collect/fetch-login.ts';
import { loadCollectedData, saveCollectedData } from './collect/folder.ts';
import { maskLogin } from './collect/mask-login.ts';
import type { DataCollectionDependencies } from './collect/read-pod.ts';
import { diagnoseLogFile } from './explain-log.ts';
import { formatDiagnosis, formatHealthSummaryLine } from './format.ts';
import {
  analyzeCollectedData,
  createDataCollectionDependencies,
  inspectEnsemble,
} from './inspect.ts';

interface DiagnoseIo extends TerminalOutput {
  /** Resolves when the process receives a stop signal. */
  readonly stopSignal: () => Promise<unknown>;
  /**
   * Shows a progress message in place of the previous one. Null if the output is not a terminal.
   */
  readonly progress?: ((line: string) => void) | null;
  /** Lets tests replace kubectl and the clocks. */
  readonly createDependencies?: (flags: readonly string[]) => DataCollectionDependencies;
}

const EXIT_CODES: Readonly<Record<Health, number>> = { healthy: 0, 'not-healthy': 1, unknown: 2 };

/** The exit code that shells report after Ctrl-C. */
const INTERRUPTED = 130;

const WATCH_INTERVAL_MS = 5_000;

/** Runs the `diagnose` command. Resolves to 0 if healthy, 1 if not healthy, and 2 if unknown or on a usage error. */
export async function diagnose(args: readonly string[], io: DiagnoseIo): Promise<number> {
  try {
    const settings = await readDiagnoseArguments(args);
    const { source, overrides } = settings;
    if (source.kind === 'cluster') return await diagnoseCluster(source, settings, io);
    if (source.kind === 'log') {
      return printDiagnosis(await diagnoseLogFile(source.path, overrides.profile), settings, io);
    }
    const saved = await loadCollectedData(source.path, overrides.profile);
    const collection = applyDetectionOverrides(saved, overrides);
    return printDiagnosis(analyzeCollectedData(collection, overrides).diagnosis, settings, io);
  } catch (error) {
    return reportUsageError(error, io);
  }
}

async function diagnoseCluster(
  { target, flags, debugImage, save, watch }: LiveClusterOptions,
  settings: DiagnoseSettings,
  io: DiagnoseIo,
): Promise<number> {
  const dependencies =
    io.createDependencies?.(flags) ??
    createDataCollectionDependencies(flags, (text) => io.progress?.(text));
  const warn = (message: string): void => io.error(`quorum-probe: warning: ${message}\n`);
  const diagnoseOnce = async (): Promise<number> => {
    // Each diagnosis reads the login again, so that a watch follows a rotated Secret.
    const overrides = await addPodLogin(dependencies.kubectl, target, settings.overrides, {
      onFound: (message) => io.error(`quorum-probe: ${message}\n`),
      onMissing: warn,
      onUnreadable: warn,
    });
    const request = { target, debugImage, overrides, explain: true, findsChanges: true };
    const { collection, diagnosis } = await inspectEnsemble(request, {
      ...dependencies,
      kubectl: maskLogin(dependencies.kubectl, overrides.serverClient),
    });
    io.progress?.('');
    if (save !== null) {
      await saveCollectedData(save, collection);
      io.error(`quorum-probe: saved the collected data in ${save}\n`);
    }
    return printDiagnosis(diagnosis, settings, io);
  };
  const stopped = io.stopSignal().then(() => 'stopped' as const);
  try {
    let code = await Promise.race([diagnoseOnce(), stopped]);
    if (code === 'stopped') return INTERRUPTED;
    while (
      watch &&
      (await Promise.race([dependencies.delay(WATCH_INTERVAL_MS), stopped])) !== 'stopped'
    ) {
      io.out('\n');
      // After the first diagnosis, an error does not end the watch, because the cluster may become reachable again.
      const next = diagnoseOnce().catch((error: unknown) => reportUsageError(error, io));
      const result = await Promise.race([next, stopped]);
      if (result === 'stopped') break;
      code = result;
    }
    return code;
  } finally {
    dependencies.kubectl.end();
  }
}

/** Prints a UsageError and returns the exit code. Any other error is a bug and is rethrown. */
function reportUsageError(error: unknown, io: DiagnoseIo): number {
  if (!(error instanceof UsageError)) throw error;
  io.progress?.('');
  io.error(`quorum-probe: ${error.message}\n`);
  return 2;
}

/** Prints a diagnosis and returns the exit code. */
function printDiagnosis(
  diagnosis: EnsembleDiagnosis,
  { output }: DiagnoseSettings,
  io: DiagnoseIo,
): number {
  if (output === 'json') io.out(`${JSON.stringify(diagnosis, null, 2)}\n`);
  else if (output === 'short') io.out(formatHealthSummaryLine(diagnosis, io));
  else io.out(formatDiagnosis(diagnosis, io));
  return EXIT_CODES[diagnosis.health];
}
