import type { SchemaName } from '../config/commands.ts';
import { type Invocation, type InvocationInputs, invocationFrom } from '../config/invocation.ts';
import { textWidth } from '../util/text-layout.ts';

/** What the program reads and writes, apart from what its commands do themselves. */
interface ProgramIo extends Omit<InvocationInputs, 'argv' | 'environment'> {
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
  /** Takes stop signals over from then on: resolves to the first, and a second one ends the process. */
  readonly stopSignal: () => Promise<'SIGTERM' | 'SIGINT'>;
  /** Whether colours may be used on the output. */
  readonly colour: boolean;
  /** How wide the terminal is that the output goes to; left out, or `undefined`, where it goes to none. */
  readonly columns?: () => number | undefined;
  /** Writes one line of progress over the one before, for a person who waits; `null` where nobody does. */
  readonly progress?: ((line: string) => void) | null;
}

/** Chooses the command and runs it; each is loaded only when it runs. Resolves to the exit code. */
export async function run(
  argv: readonly string[],
  environment: InvocationInputs['environment'],
  io: ProgramIo,
): Promise<number> {
  const invocation = await invocationFrom({ argv, environment, ...io });
  const width = () => textWidth(environment['COLUMNS'], io.columns?.());
  switch (invocation.kind) {
    case 'serve': {
      const { serve } = await import('./serve/serve.ts');
      return await serve(invocation.settings, io);
    }
    case 'scan': {
      const { scan } = await import('./scan/scan.ts');
      return await scan(invocation.settings, { ...io, width: width() });
    }
    case 'scan-auto': {
      const { scanAuto } = await import('./scan/scan.ts');
      return await scanAuto(invocation.settings, { ...io, width: width() });
    }
    case 'diagnose': {
      const { diagnose } = await import('./diagnose/diagnose.ts');
      return await diagnose(invocation.words, { ...io, width: width() });
    }
    case 'inject': {
      const { inject } = await import('./inject/inject.ts');
      return await inject(invocation.words, io);
    }
    case 'refused':
      io.error(`quorum-probe: ${invocation.problem}\n`);
      return 2;
    default:
      io.out(await textOf(invocation, width()));
      return 0;
  }
}

/** What is printed by a command that reads nothing. */
async function textOf(
  invocation: Extract<
    Invocation,
    { kind: 'profiles' | 'schema' | 'help' | 'completion' | 'version' }
  >,
  width: number,
): Promise<string> {
  switch (invocation.kind) {
    case 'profiles': {
      const { profilesTable, profileYaml } = await import('./profiles.ts');
      if (invocation.show !== null) return profileYaml(invocation.show);
      return profilesTable((await import('../profiles/index.ts')).PROFILES.values(), width);
    }
    case 'schema':
      return `${JSON.stringify(await schemaOf(invocation.of), null, 2)}\n`;
    case 'help':
      return (await import('./help.ts')).helpText(invocation.command, width);
    case 'completion':
      return (await import('./help.ts')).completionScript(invocation.shell);
    case 'version':
      return `${(await import('../util/version.ts')).packageVersion()}\n`;
  }
}

async function schemaOf(name: SchemaName): Promise<unknown> {
  const { hostsReportSchema, publishedSchema, reportSchema } = await import(
    '../model/report-schema.ts'
  );
  switch (name) {
    case 'profile':
      return (await import('../model/profile-schema.ts')).profileJsonSchema();
    case 'hosts':
      return publishedSchema(hostsReportSchema);
    case 'ensemble':
      return publishedSchema((await import('../model/ensemble-schema.ts')).ensembleDocumentSchema);
    case 'diagnosis':
      return publishedSchema((await import('./diagnose/analyze/schema.ts')).diagnosisSchema);
    case 'report':
      return publishedSchema(reportSchema);
  }
}
