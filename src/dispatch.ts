import type { SchemaName } from './agent/config/commands.ts';
import {
  type CliArgsAndEnvironment,
  type ParsedCliCommand,
  parseCliCommand,
} from './agent/config/invocation.ts';
import { escapeControlCharacters, replaceControlCharacters } from './common/util/terminal.ts';
import { chooseLineWidth } from './common/util/text-layout.ts';
import { PROFILES } from './systems/index.ts';

/** The output streams, signals and file access that commands use. Tests pass in fakes. */
interface ProgramIo extends Omit<CliArgsAndEnvironment, 'argv' | 'environment'> {
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
  /**
   * Installs handlers for SIGTERM and SIGINT so that the command can shut down gracefully. Resolves
   * on the first signal. A second signal terminates the process. Rejects if an error that nothing
   * catches ends a CLI command.
   */
  readonly stopSignal: () => Promise<NodeJS.Signals>;
  /** Runs work that no signal may cut short. `stopSignal` still resolves in the meantime. */
  readonly deferSignals?: <Result>(work: () => Promise<Result>) => Promise<Result>;
  /** Whether colours may be used on the output. */
  readonly colour: boolean;
  /** Returns the terminal's width, or `undefined` if the output is not a terminal. */
  readonly columns?: () => number | undefined;
  /**
   * Replaces the progress message on the terminal's current line. The field is `null` if standard
   * error is not a terminal.
   */
  readonly progress?: ((line: string) => void) | null;
}

/** Loads and runs the requested command. Resolves to the exit code. */
export async function dispatchCommand(
  argv: readonly string[],
  environment: CliArgsAndEnvironment['environment'],
  unfiltered: ProgramIo,
): Promise<number> {
  const invocation = await parseCliCommand({ argv, environment, ...unfiltered });
  const io = filterOutput(unfiltered, invocation.kind);
  const width = () => chooseLineWidth(environment['COLUMNS'], io.columns?.());
  switch (invocation.kind) {
    case 'serve': {
      const { serve } = await import('./serve/serve.ts');
      return await serve(invocation.settings, io);
    }
    case 'scan': {
      const { scan } = await import('./cli/scan/scan.ts');
      return await scan(invocation.settings, { ...io, width: width() });
    }
    case 'scan-auto': {
      const { scanWithDetectedProfile } = await import('./cli/scan/scan.ts');
      return await scanWithDetectedProfile(invocation.settings, { ...io, width: width() });
    }
    case 'diagnose': {
      const { diagnose } = await import('./cli/diagnose/diagnose.ts');
      return await diagnose(invocation.args, { ...io, width: width() });
    }
    case 'inject': {
      const { inject } = await import('./cli/inject/inject.ts');
      return await inject(invocation.args, { ...io, width: width() });
    }
    case 'rollout': {
      const { rollout } = await import('./cli/rollout/rollout.ts');
      return await rollout(invocation.args, io);
    }
    case 'explain': {
      const { explain } = await import('./cli/explain/explain.ts');
      return await explain(invocation.code, invocation.ownProfile, { ...io, width: width() });
    }
    case 'refused':
      io.error(`quorum-probe: ${invocation.problem}\n`);
      return 2;
    default:
      io.out(await renderStaticOutput(invocation, width()));
      return 0;
  }
}

/**
 * Passes everything that a command prints through the filter for control characters. The only
 * exception is the manifest that `inject` writes to a file or a pipe, because `inject` must
 * preserve the text that it does not edit.
 */
function filterOutput(io: ProgramIo, command: ParsedCliCommand['kind']): ProgramIo {
  const { progress } = io;
  const colour = command === 'scan' || command === 'scan-auto' || command === 'diagnose';
  const isVerbatim = command === 'inject' && io.columns?.() === undefined;
  return {
    ...io,
    out: isVerbatim ? io.out : (text) => io.out(escapeControlCharacters(text, { colour })),
    error: (text) => io.error(escapeControlCharacters(text)),
    progress: progress ? (line) => progress(replaceControlCharacters(line)) : null,
  };
}

/** Returns the output of the commands that only print static information. */
async function renderStaticOutput(
  invocation: Extract<
    ParsedCliCommand,
    { kind: 'profiles' | 'schema' | 'help' | 'completion' | 'version' }
  >,
  width: number,
): Promise<string> {
  switch (invocation.kind) {
    case 'profiles': {
      const { formatProfilesTable, formatProfileYaml } = await import('./cli/profiles/profiles.ts');
      if (invocation.show !== null) return formatProfileYaml(invocation.show);
      return formatProfilesTable(PROFILES.values(), width);
    }
    case 'schema':
      return `${JSON.stringify(await loadSchema(invocation.of), null, 2)}\n`;
    case 'help':
      return (await import('./cli/help/help.ts')).formatHelp(invocation.command, width);
    case 'completion': {
      const codes = await (await import('./cli/explain/explain.ts')).listBuiltInCodes();
      return (await import('./cli/help/help.ts')).generateCompletionScript(invocation.shell, codes);
    }
    case 'version':
      return `${(await import('./common/util/version.ts')).readPackageVersion()}\n`;
  }
}

async function loadSchema(name: SchemaName): Promise<unknown> {
  const {
    multiHostReportSchema: hostsReportSchema,
    toPublishedJsonSchema,
    reportSchema,
  } = await import('./common/model/report-schema.ts');
  switch (name) {
    case 'profile':
      return (await import('./common/model/profile-schema.ts')).buildProfileJsonSchema();
    case 'hosts':
      return toPublishedJsonSchema(hostsReportSchema);
    case 'ensemble':
      return toPublishedJsonSchema(
        (await import('./common/model/ensemble-schema.ts')).ensembleDocumentSchema,
      );
    case 'diagnosis':
      return toPublishedJsonSchema(
        (await import('./cli/diagnose/analyze/schema.ts')).diagnosisSchema,
      );
    case 'report':
      return toPublishedJsonSchema(reportSchema);
  }
}
