import type { Profile } from '../model/profile.ts';
import { DEFAULT_PROFILE } from '../profiles/index.ts';
import { SCHEMAS, type SchemaName, SHELLS, type Shell } from './commands.ts';
import {
  COMMANDS,
  type Command,
  ENSEMBLE,
  type Option,
  type RunCommand,
  SHOW,
  SOURCE,
} from './options.ts';
import { didYouMean, Problem, quote, whyUnreadable } from './problem.ts';
import {
  type AutoScan,
  autoScan,
  type Place,
  type ScanCommand,
  type ServeCommand,
  scanCommand,
  serveCommand,
} from './settings.ts';
import {
  type Environment,
  type GivenSettings,
  keepStrongest,
  readEnvironment,
  readWords,
  valueIn,
  whereOf,
} from './sources.ts';
import { AUTO_PROFILE } from './values.ts';

/** What the program is to do, with every setting settled. */
export type Invocation =
  | { readonly kind: 'help'; readonly command: Command | null }
  | { readonly kind: 'version' }
  /** `show` is the profile to print whole, or `null` for the list of them. */
  | { readonly kind: 'profiles'; readonly show: Profile | null }
  | { readonly kind: 'schema'; readonly of: SchemaName }
  | { readonly kind: 'completion'; readonly shell: Shell }
  /** The words after the command, which it reads itself. */
  | { readonly kind: 'diagnose' | 'inject'; readonly words: readonly string[] }
  | { readonly kind: 'serve'; readonly settings: ServeCommand }
  | { readonly kind: 'scan'; readonly settings: ScanCommand }
  | { readonly kind: 'scan-auto'; readonly settings: AutoScan }
  /** Bad usage: one line that names what is at fault and says what to do. */
  | { readonly kind: 'refused'; readonly problem: string };

/** All that an invocation depends on. */
export interface InvocationInputs extends Place {
  /** The words after the program's name. */
  readonly argv: readonly string[];
  readonly environment: Environment;
  /** Gives a file's text; called for `--config` and `--profile-file` alone. */
  readonly readText: (path: string) => Promise<string>;
}

/** Settles what to do from the command line, the environment and the configuration file; never rejects for what the user wrote. */
export async function invocationFrom(inputs: InvocationInputs): Promise<Invocation> {
  try {
    return await invocationOf(inputs);
  } catch (error) {
    if (error instanceof Problem) return { kind: 'refused', problem: error.message };
    throw error;
  }
}

async function invocationOf(inputs: InvocationInputs): Promise<Invocation> {
  const { argv } = inputs;
  const [first] = argv;
  if (first === 'help') return helpAbout(argv.slice(1));
  if (first === 'diagnose' || first === 'inject') {
    const words = argv.slice(1);
    const asksForHelp = words.includes('--help') || words.includes('-h');
    return asksForHelp ? { kind: 'help', command: first } : { kind: first, words };
  }
  const { command, given, others, asks } = readWords(argv);
  const [word, argument, ...more] = others;
  checkCommand(word);
  if (asks === 'help') return { kind: 'help', command: word === command ? command : null };
  // After the options: the value of a mistyped one stands here as a word.
  const takesArgument = command === 'schema' || command === 'completion';
  const [extra] = takesArgument ? more : [argument];
  if (extra !== undefined) {
    throw new Problem(
      `unexpected argument ${quote(extra)}; write options after the command, as --name=value`,
    );
  }
  if (asks === 'version' || word === 'version') return { kind: 'version' };
  switch (command) {
    case 'serve':
    case 'scan':
      return await runWith(command, given, inputs);
    case 'diagnose':
    case 'inject':
      throw new Problem(`${command} comes first; write its options after it`);
    case 'profiles':
      return { kind: 'profiles', show: valueIn(given, SHOW) };
    case 'schema':
      return { kind: 'schema', of: schemaNamed(argument) };
    case 'completion':
      return { kind: 'completion', shell: shellNamed(argument) };
  }
}

async function runWith(
  command: RunCommand,
  flags: GivenSettings,
  inputs: InvocationInputs,
): Promise<Invocation> {
  const environment = readEnvironment(inputs.environment);
  const outside = new Map([...environment, ...flags]);
  // The YAML parser costs memory for good: only those who give a file pay for it.
  const inFile = await readFileOf(outside, SOURCE.config, inputs, async (path, text) =>
    (await import('./config-file.ts')).readConfigFile(path, text),
  );
  const all = new Map([...(inFile ?? []), ...outside]);
  const ignored =
    inFile?.size === 0 ? [`${whereOf(outside, SOURCE.config)}: the file sets nothing`] : [];
  const settings = keepStrongest(all, [ENSEMBLE.profile, ENSEMBLE.profileFile]);
  const system = valueIn(settings, ENSEMBLE.profile);
  if (system === AUTO_PROFILE) {
    if (command === 'scan') return { kind: 'scan-auto', settings: autoScan(settings, inputs) };
    throw new Problem(
      `${whereOf(settings, ENSEMBLE.profile)}: auto is for scan, diagnose and inject; the agent's series must exist before anything listens: give the name of a profile, such as ${DEFAULT_PROFILE}`,
    );
  }
  const ownProfile = await readFileOf(settings, ENSEMBLE.profileFile, inputs, async (path, text) =>
    (await import('./profile-file.ts')).readProfileFile(path, text),
  );
  const profile = ownProfile ?? system;
  if (command === 'serve') {
    const serve = serveCommand(settings, inputs, profile);
    return { kind: 'serve', settings: { ...serve, ignored: [...ignored, ...serve.ignored] } };
  }
  const scan = scanCommand(settings, inputs, profile);
  return { kind: 'scan', settings: { ...scan, ignored: [...ignored, ...scan.ignored] } };
}

function helpAbout([word, more]: readonly string[]): Invocation {
  if (more !== undefined) throw new Problem(`unexpected argument ${quote(more)}; name one command`);
  checkCommand(word);
  return { kind: 'help', command: COMMANDS.find((command) => command === word) ?? null };
}

function checkCommand(word: string | undefined): void {
  const known: readonly string[] = [...COMMANDS, 'help', 'version'];
  if (word === undefined || known.includes(word)) return;
  const meant = didYouMean(word, known, '"quorum-probe help" lists them');
  throw new Problem(`unknown command ${quote(word)}; ${meant}`);
}

function schemaNamed(word = 'report'): SchemaName {
  const name = SCHEMAS.find((candidate) => candidate === word);
  if (name !== undefined) return name;
  throw new Problem(`there is no schema of ${quote(word)}; write ${SCHEMAS.join(' or ')}`);
}

function shellNamed(word: string | undefined): Shell {
  const shell = SHELLS.find((candidate) => candidate === word);
  if (shell !== undefined) return shell;
  const problem = word === undefined ? 'no shell is named' : `${quote(word)} is not supported`;
  throw new Problem(`completion: ${problem}; write completion ${SHELLS.join(' or completion ')}`);
}

/** What the file says that an option names; `null` where the option is not given. */
async function readFileOf<Read>(
  settings: GivenSettings,
  option: Option<string>,
  { readText }: InvocationInputs,
  read: (path: string, text: string) => Promise<Read>,
): Promise<Read | null> {
  const path = valueIn(settings, option);
  if (path === null) return null;
  const text = await readText(path).catch((error: unknown) => {
    throw new Problem(`${whereOf(settings, option)}: ${unreadable(path, error)}`);
  });
  return await read(path, text);
}

/** The file system's errors are codes; those of a file that is none, or too long, say themselves what is wrong. */
function unreadable(path: string, error: unknown): string {
  if (error instanceof Error && !('code' in error)) return error.message;
  const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown error';
  return `cannot read ${quote(path)}: ${whyUnreadable(code)}; name a YAML file`;
}
