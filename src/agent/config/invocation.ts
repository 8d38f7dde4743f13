import {
  describeErrorCode,
  formatTypoSuggestion,
  quote,
  UsageError,
} from '../../common/input/usage-error.ts';
import type { Profile } from '../../common/model/profile.ts';
import { getErrorCode } from '../../common/util/pure/errors.ts';
import { DEFAULT_PROFILE } from '../../systems/index.ts';
import { EXPLAIN_PROFILE_FILE_OPTION, SHOW_PROFILE_OPTION } from './cli-options.ts';
import { COMPLETION_SHELLS, JSON_SCHEMA_NAMES, type SchemaName, type Shell } from './commands.ts';
import { COMMANDS, type Command, type Option, type ServeOrScanCommandName } from './option.ts';
import { ENSEMBLE_OPTIONS, INPUT_SOURCE_OPTIONS, POD_OPTIONS } from './options.ts';
import { AUTO_DETECT_PROFILE, getBuiltInProfile } from './profile-names.ts';
import {
  type HostInfo,
  type ProfileDetectionSettings,
  resolveProfileDetectionSettings,
  resolveScanCommandSettings,
  resolveServeCommandSettings,
  type ScanCommandSettings,
  type ServeCommandSettings,
  type Settings,
} from './settings.ts';
import {
  adviseOnExtraArgument,
  describeOptionSource,
  type Environment,
  parseCommandLine,
  parseOption,
  type RawSettings,
  readEnvironment,
  resolveExclusiveOptions,
} from './sources.ts';

/** The command to run, with all its settings resolved. */
export type ParsedCliCommand =
  | { readonly kind: 'help'; readonly command: Command | null }
  | { readonly kind: 'version' }
  /** `show` is the profile to print, or `null` to list all profiles. */
  | { readonly kind: 'profiles'; readonly show: Profile | null }
  /** `code` is the code to explain, or `null` to list all codes. */
  | { readonly kind: 'explain'; readonly code: string | null; readonly ownProfile: Profile | null }
  | { readonly kind: 'schema'; readonly of: SchemaName }
  | { readonly kind: 'completion'; readonly shell: Shell }
  /** These commands parse their own arguments. */
  | { readonly kind: 'diagnose' | 'inject' | 'rollout'; readonly args: readonly string[] }
  | { readonly kind: 'serve'; readonly settings: ServeCommandSettings }
  | { readonly kind: 'scan'; readonly settings: ScanCommandSettings }
  | { readonly kind: 'scan-auto'; readonly settings: ProfileDetectionSettings }
  /** A usage error, with a one-line message that names the mistake and the fix. */
  | { readonly kind: 'refused'; readonly problem: string };

/** The inputs of the CLI: its arguments, its environment variables and a function to read files. */
export interface CliArgsAndEnvironment extends HostInfo {
  /** The arguments after the program's name. */
  readonly argv: readonly string[];
  readonly environment: Environment;
  /** Reads a text file. It is only called for `--config` and `--profile-file`. */
  readonly readText: (path: string) => Promise<string>;
}

/**
 * Resolves the command and its settings from the command line, the environment and the
 * configuration file. A usage error is returned as a `refused` invocation instead of being thrown.
 */
export async function parseCliCommand(inputs: CliArgsAndEnvironment): Promise<ParsedCliCommand> {
  try {
    return await parseInvocation(inputs);
  } catch (error) {
    if (error instanceof UsageError) return { kind: 'refused', problem: error.message };
    throw error;
  }
}

/** The advice for an argument that the user probably meant as the value of an option. */
const EXTRA_ARGUMENT_REMEDIES: Partial<Record<Command, string>> = {
  scan: 'to scan saved ss or netstat output, use --input FILE; pass other options as --name=value',
  profiles: 'to print one profile, use --show NAME',
};

async function parseInvocation(inputs: CliArgsAndEnvironment): Promise<ParsedCliCommand> {
  const { argv } = inputs;
  const [first] = argv;
  if (first === 'help') return parseHelpCommand(argv.slice(1));
  if (first === 'diagnose' || first === 'inject' || first === 'rollout') {
    const args = argv.slice(1);
    const asksForHelp = args.includes('--help') || args.includes('-h');
    if (asksForHelp) return { kind: 'help', command: first };
    // Next to other arguments, -v is more likely meant as kubectl's verbosity flag.
    const asksForVersion = args.includes('--version') || (args.length === 1 && args[0] === '-v');
    return asksForVersion ? { kind: 'version' } : { kind: first, args };
  }
  const commandLine = parseCommandLine(argv);
  const { command, given, positionals, infoFlag } = commandLine;
  const [word, argument, ...more] = positionals;
  checkCommand(word);
  if (infoFlag === 'help') return { kind: 'help', command: word === command ? command : null };
  // Extra arguments are reported only after unknown options. Otherwise the error for `--memebers
  // a,b` would be about `a,b` instead of the typo.
  const takesArgument = command === 'schema' || command === 'completion' || command === 'explain';
  const [extra] = takesArgument ? more : [argument];
  if (extra !== undefined) {
    const remedy =
      EXTRA_ARGUMENT_REMEDIES[command] ?? 'pass options after the command, as --name=value';
    throw new UsageError(
      `unexpected argument ${quote(extra)}; ${adviseOnExtraArgument(commandLine, remedy)}`,
    );
  }
  if (infoFlag === 'version' || word === 'version') return { kind: 'version' };
  switch (command) {
    case 'serve':
    case 'scan':
      return await resolveAgentCommand(command, given, inputs);
    case 'diagnose':
    case 'inject':
    case 'rollout':
      throw new UsageError(`${command} must be the first argument; put its options after it`);
    case 'explain': {
      const ownProfile = await readOptionFile(
        given,
        EXPLAIN_PROFILE_FILE_OPTION,
        inputs,
        parseProfileFile,
      );
      return { kind: 'explain', code: argument ?? null, ownProfile };
    }
    case 'profiles':
      return { kind: 'profiles', show: parseOption(given, SHOW_PROFILE_OPTION) };
    case 'schema':
      return { kind: 'schema', of: parseSchemaName(argument) };
    case 'completion':
      return { kind: 'completion', shell: parseShellName(argument) };
  }
}

async function resolveAgentCommand(
  command: ServeOrScanCommandName,
  flags: RawSettings,
  inputs: CliArgsAndEnvironment,
): Promise<ParsedCliCommand> {
  const environment = readEnvironment(inputs.environment);
  const outside = new Map([...environment, ...flags]);
  const ignored: string[] = [];
  const warnAboutFile = (problem: string): void => {
    ignored.push(`${describeOptionSource(outside, INPUT_SOURCE_OPTIONS.config)}: ${problem}`);
  };
  // A template with an unset value produces such a key.
  const warnAboutEmptyKey = (key: string): void => {
    if (!outside.has(key))
      warnAboutFile(
        `the key "${key}" has no value, so its default applies; set a value or remove the key`,
      );
  };
  // The YAML parser is loaded on demand, because its memory is never released.
  const inFile = await readOptionFile(
    outside,
    INPUT_SOURCE_OPTIONS.config,
    inputs,
    async (path, text) =>
      (await import('./config-file.ts')).readConfigFile(path, text, warnAboutEmptyKey),
  );
  const all = new Map([...(inFile ?? []), ...outside]);
  if (inFile?.size === 0) warnAboutFile('the configuration file contains no settings');
  const settings = resolveExclusiveOptions(all, [
    ENSEMBLE_OPTIONS.profile,
    ENSEMBLE_OPTIONS.profileFile,
  ]);
  const system = parseOption(settings, ENSEMBLE_OPTIONS.profile);
  if (system === AUTO_DETECT_PROFILE && command === 'scan')
    return { kind: 'scan-auto', settings: resolveProfileDetectionSettings(settings, inputs) };
  const ownProfile = await readOptionFile(
    settings,
    ENSEMBLE_OPTIONS.profileFile,
    inputs,
    parseProfileFile,
  );
  const named = ownProfile ?? (system === AUTO_DETECT_PROFILE ? null : system);
  const profile = named ?? getBuiltInProfile(DEFAULT_PROFILE);
  // The names of ports and the format of a members file belong to one system.
  const isOpen =
    named === null &&
    ![POD_OPTIONS.ports, ENSEMBLE_OPTIONS.membersFile].some(({ name }) => settings.has(name));
  const complete = <Command extends Settings>(resolved: Command, by?: string): Command => ({
    ...resolved,
    ...(by !== undefined && { evaluation: { ...resolved.evaluation, profileBy: by } }),
    ignored: [...ignored, ...resolved.ignored],
  });
  if (command === 'serve') {
    const resolveForSystem = (found: Profile, by?: string) =>
      complete(resolveServeCommandSettings(settings, inputs, found), by);
    return {
      kind: 'serve',
      settings: { ...resolveForSystem(profile), ...(isOpen && { resolveForSystem }) },
    };
  }
  const resolveForSystem = (found: Profile, by?: string) =>
    complete(resolveScanCommandSettings(settings, inputs, found), by);
  const scan = resolveForSystem(profile);
  const isLive = scan.source.kind === 'proc' && scan.source.live;
  return { kind: 'scan', settings: { ...scan, ...(isOpen && isLive && { resolveForSystem }) } };
}

async function parseProfileFile(path: string, text: string): Promise<Profile> {
  return (await import('./profile-file.ts')).readProfileFile(path, text);
}

function parseHelpCommand([word, more]: readonly string[]): ParsedCliCommand {
  if (more !== undefined)
    throw new UsageError(`unexpected argument ${quote(more)}; help accepts only one command name`);
  checkCommand(word);
  return { kind: 'help', command: COMMANDS.find((command) => command === word) ?? null };
}

function checkCommand(command: string | undefined): void {
  const known: readonly string[] = [...COMMANDS, 'help', 'version'];
  if (command === undefined || known.includes(command)) return;
  const hint = formatTypoSuggestion(command, known, 'run "quorum-probe help" to list the commands');
  throw new UsageError(`unknown command ${quote(command)}; ${hint}`);
}

function parseSchemaName(command = 'report'): SchemaName {
  const name = JSON_SCHEMA_NAMES.find((candidate) => candidate === command);
  if (name !== undefined) return name;
  throw new UsageError(
    `unknown schema ${quote(command)}; valid values are ${JSON_SCHEMA_NAMES.join(', ')}`,
  );
}

function parseShellName(command: string | undefined): Shell {
  const shell = COMPLETION_SHELLS.find((candidate) => candidate === command);
  if (shell !== undefined) return shell;
  const problem =
    command === undefined ? 'a shell name is required' : `${quote(command)} is not supported`;
  throw new UsageError(`completion: ${problem}; specify ${COMPLETION_SHELLS.join(' or ')}`);
}

/** Reads and parses the file that an option names. Returns `null` if the option is not set. */
async function readOptionFile<Read>(
  settings: RawSettings,
  option: Option<string>,
  { readText }: CliArgsAndEnvironment,
  read: (path: string, text: string) => Promise<Read>,
): Promise<Read | null> {
  const path = parseOption(settings, option);
  if (path === null) return null;
  const text = await readText(path).catch((error: unknown) => {
    throw new UsageError(
      `${describeOptionSource(settings, option)}: ${describeUnreadableFile(path, error)}`,
    );
  });
  return await read(path, text);
}

/**
 * Returns the message for a file that could not be read. An error without an errno code, such as an
 * exceeded size limit, keeps its own message.
 */
function describeUnreadableFile(path: string, error: unknown): string {
  if (error instanceof Error && !('code' in error)) return error.message;
  const code = getErrorCode(error) ?? 'unknown error';
  return `cannot read ${quote(path)}: ${describeErrorCode(code)}; specify a readable YAML file`;
}
