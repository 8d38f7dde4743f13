import { createInterface } from 'node:readline';
import { UsageError } from '../../common/input/usage-error.ts';
import type { TerminalOutput } from '../../common/util/terminal.ts';
import type { HandoverOutcome } from '../../systems/shared/failover.ts';
import { addPodLogin } from '../diagnose/collect/fetch-login.ts';
import { maskLogin } from '../diagnose/collect/mask-login.ts';
import { createDataCollectionDependencies } from '../diagnose/inspect.ts';
import { readRolloutArguments } from './arguments.ts';
import { createRolloutClusterClient } from './cluster.ts';
import { type RolloutDependencies, RolloutStoppedError } from './engine.ts';
import { executeRollout } from './execute.ts';
import { checkIfPodMayStop } from './may-stop.ts';

interface RolloutIo extends Pick<TerminalOutput, 'out' | 'error'> {
  /** Resolves when the process receives a stop signal. */
  readonly stopSignal: () => Promise<unknown>;
  /** Runs work that no signal may cut short. `stopSignal` still resolves in the meantime. */
  readonly deferSignals?: <Result>(work: () => Promise<Result>) => Promise<Result>;
  /**
   * Shows a progress message in place of the previous one. Null if standard error is not a
   * terminal.
   */
  readonly progress?: ((line: string) => void) | null;
}

/** The exit code that shells report after Ctrl-C. */
const INTERRUPTED = 130;

/** Runs the `rollout` command. Resolves to 0 if it completed, 1 if it stopped, and 2 on a usage error. */
export async function rollout(args: readonly string[], io: RolloutIo): Promise<number> {
  try {
    return await runUntilInterrupted(args, io);
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof RolloutStoppedError)) throw error;
    printError(error.message, io);
    return error instanceof UsageError ? 2 : 1;
  }
}

async function runUntilInterrupted(args: readonly string[], io: RolloutIo): Promise<number> {
  const given = await readRolloutArguments(args);
  const showProgress = io.progress ?? (given.mayStop === null ? printEachOnce(io) : () => {});
  const dependencies = createDataCollectionDependencies(given.flags, showProgress);
  const target = { kind: 'statefulset', name: given.name } as const;
  const overrides = await addPodLogin(dependencies.kubectl, target, given.overrides, {
    onFound: (message) => printError(message, io),
    onMissing: (message) => printError(`warning: ${message}`, io),
    // A missing permission must not turn off the safety checks that need the login.
    onUnreadable(message) {
      throw new UsageError(message);
    },
  });
  const settings = { ...given, overrides };
  const { mayStop } = settings;
  const kubectl = maskLogin(dependencies.kubectl, overrides.serverClient);
  const cluster = createRolloutClusterClient(
    settings,
    { ...dependencies, kubectl },
    io.deferSignals,
  );
  const engine: RolloutDependencies = {
    cluster,
    clock: dependencies.clock,
    delay: dependencies.delay,
    confirm: () => askForConfirmation(io),
    print(line) {
      io.progress?.('');
      io.out(`${line}\n`);
    },
  };
  const completed =
    mayStop === null
      ? executeRollout(settings, engine)
      : checkIfPodMayStop(mayStop, settings, engine);
  try {
    const code = await Promise.race([
      completed.then(() => 0),
      io.stopSignal().then(() => INTERRUPTED),
    ]);
    if (code === INTERRUPTED) {
      await finishHandover(cluster.interrupt(), io);
      printError('interrupted; run rollout again to continue', io);
    }
    return code;
  } finally {
    await Promise.allSettled([cluster.interrupt()]);
    dependencies.kubectl.end();
  }
}

/** The plan can take half a minute, during which a Job's log would stay empty. Later inspections repeat the messages. */
function printEachOnce(io: RolloutIo): (text: string) => void {
  const printed = new Set<string>();
  return (text) => {
    if (!printed.has(text)) printError(text, io);
    printed.add(text);
  };
}

async function finishHandover(
  running: Promise<HandoverOutcome> | null,
  io: RolloutIo,
): Promise<void> {
  if (running === null) return;
  printError(
    'rollout first completes a failover that has started; do not kill it, because that can lose writes',
    io,
  );
  const outcome = await running;
  if (outcome.kind === 'failed') printError(`the failover has failed: ${outcome.reason}`, io);
}

async function askForConfirmation(io: RolloutIo): Promise<boolean> {
  io.error('Continue? [y/N] ');
  for await (const line of createInterface({ input: process.stdin }))
    return /^y(?:es)?$/i.test(line.trim());
  io.error('\n');
  throw new UsageError('standard input ended without a confirmation; add --yes to run without one');
}

function printError(message: string, io: RolloutIo): void {
  io.progress?.('');
  io.error(`quorum-probe: ${message}\n`);
}
