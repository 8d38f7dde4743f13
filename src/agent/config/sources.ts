import { parseArgs } from 'node:util';
import {
  findClosestMatch,
  formatTypoSuggestion,
  quote,
  UsageError,
} from '../../common/input/usage-error.ts';
import { isValidValue } from '../../common/input/values.ts';
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import { listCommandOptions } from './cli-options.ts';
import { applyDefaultSources } from './default-sources.ts';
import { COMMANDS, type Command, ENV_VAR_PREFIX, type Option, toEnvVarName } from './option.ts';
import { REMOVED_OPTIONS, SERVE_AND_SCAN_OPTIONS } from './options.ts';

/** The sources of settings, highest precedence first. */
const SOURCES = ['flag', 'environment', 'file'] as const;

/** An option's unparsed value, together with the flag, environment variable or file that set it. */
export interface RawSetting {
  readonly text: string;
  readonly source: (typeof SOURCES)[number];
  /**
   * The setting's name in error messages: `--settle`, `QUORUM_PROBE_SETTLE` or `settle in FILE`.
   */
  readonly where: string;
}

/** The unparsed values of the options that the user set, keyed by option name. */
export type RawSettings = ReadonlyMap<string, RawSetting>;

/** The parsed type of an option. It includes `null` if the option has no default. */
type ValueOf<One> =
  One extends Option<infer T> ? (One extends { readonly default: string } ? T : T | null) : never;

/** The parsed values of a group of options, under the same keys. */
export type OptionValues<Part> = { readonly [Key in keyof Part]: ValueOf<Part[Key]> };

/** Parses an option's value or its default. Throws a UsageError that names the value's source. */
export function parseOption<One extends Option>(settings: RawSettings, option: One): ValueOf<One>;
export function parseOption(settings: RawSettings, { name, type, default: byDefault }: Option) {
  const given = settings.get(name);
  if (given !== undefined) return withErrorContext(given.where, () => type.parse(given.text));
  return byDefault === undefined ? null : type.parse(byDefault);
}

/** Parses the values of all options in a group. */
export function parseOptions<Part extends Readonly<Record<string, Option>>>(
  settings: RawSettings,
  part: Part,
): OptionValues<Part>;
export function parseOptions(settings: RawSettings, part: Readonly<Record<string, Option>>) {
  return Object.fromEntries(
    Object.entries(part).map(([key, option]) => [key, parseOption(settings, option)]),
  );
}

/** No argument of a process can contain this character. */
const REPEAT_SEPARATOR = '\0';

/** Returns the unparsed value of each occurrence of a repeatable flag. */
export function listRepeatedValues(settings: RawSettings, { name }: Option): readonly string[] {
  return settings.get(name)?.text.split(REPEAT_SEPARATOR) ?? [];
}

/** Runs `check` and prefixes the message of any UsageError with `where`. */
export function withErrorContext<T>(where: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`${where}: ${error.message}`) : error;
  }
}

/** Returns the flag, variable or file key that set an option, for use in an error message. */
export function describeOptionSource(settings: RawSettings, option: Option): string {
  return settings.get(option.name)?.where ?? `--${option.name}`;
}

/**
 * Among mutually exclusive options, keeps the one whose source has the highest precedence, so that
 * a flag overrides an environment variable. Throws a UsageError if two come from the same source.
 */
export function resolveExclusiveOptions(
  settings: RawSettings,
  exclusive: readonly Option[],
): RawSettings {
  const given = exclusive.filter(({ name }) => settings.has(name));
  const ranks = given.map((option) => getPrecedence(settings, option));
  const [first, second] = given.filter(
    (option) => getPrecedence(settings, option) === Math.min(...ranks),
  );
  if (first !== undefined && second !== undefined) {
    throw new UsageError(
      `${describeOptionSource(settings, first)} and ${describeOptionSource(settings, second)} are mutually exclusive; set only one of them`,
    );
  }
  const dropped = new Set(given.filter((option) => option !== first).map(({ name }) => name));
  return new Map([...settings].filter(([name]) => !dropped.has(name)));
}

/**
 * Returns true if `option` is set and its source ranks at least as high as the source of `other`.
 * Flags rank above environment variables, which rank above the configuration file.
 */
export function hasEqualOrHigherPrecedence(
  settings: RawSettings,
  option: Option,
  other: Option,
): boolean {
  return (
    settings.has(option.name) && getPrecedence(settings, option) <= getPrecedence(settings, other)
  );
}

function getPrecedence(settings: RawSettings, option: Option): number {
  const given = settings.get(option.name);
  return given === undefined ? SOURCES.length : SOURCES.indexOf(given.source);
}

export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Reads settings from the environment. An empty variable counts as not set, because templates often
 * leave them empty.
 */
export function readEnvironment(environment: Environment): RawSettings {
  const optionByVariable = new Map(
    SERVE_AND_SCAN_OPTIONS.map((option) => [toEnvVarName(option), option]),
  );
  // Typo suggestions compare the names without the QUORUM_PROBE_ prefix, because the prefix would
  // make all variables look similar.
  const stripPrefix = (variable: string) => variable.slice(ENV_VAR_PREFIX.length);
  const settings = new Map<string, RawSetting>();
  for (const [variable, text] of Object.entries(applyDefaultSources(environment))) {
    if (!variable.startsWith(ENV_VAR_PREFIX) || text === undefined || text.trim() === '') continue;
    const option = optionByVariable.get(variable);
    if (option !== undefined) {
      settings.set(option.name, { text, source: 'environment', where: variable });
    } else if (!isServiceLinkVariable(variable, text) && !isRemovedOption(variable)) {
      if (stripPrefix(variable) === 'PORT')
        throw new UsageError(
          `unknown environment variable ${quote(variable)}; use ${ENV_VAR_PREFIX}LISTEN for the sidecar's own port, or ${ENV_VAR_PREFIX}PORTS for the ports of the monitored server`,
        );
      const closest = findClosestMatch(
        stripPrefix(variable),
        [...optionByVariable.keys()].map(stripPrefix),
      );
      const remedy =
        closest === null
          ? 'remove it, or run "quorum-probe serve --help" to list the options'
          : `did you mean ${ENV_VAR_PREFIX}${closest}?`;
      throw new UsageError(`unknown environment variable ${quote(variable)}; ${remedy}`);
    }
  }
  return settings;
}

function isRemovedOption(variable: string): boolean {
  return REMOVED_OPTIONS.some((name) => toEnvVarName({ name }) === variable);
}

/**
 * Returns true for a variable that Kubernetes injects for a Service, such as
 * `QUORUM_PROBE_SERVICE_HOST`. See
 * https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables
 */
function isServiceLinkVariable(variable: string, text: string): boolean {
  const isAddress = variable.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(text);
  return (
    isAddress ||
    /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT_\d+_(?:TCP|UDP|SCTP)(?:_\w+)?)$/.test(variable)
  );
}

/** A command line, split into options and positional arguments. The values are not parsed yet. */
interface CommandLine {
  readonly command: Command;
  readonly given: RawSettings;
  readonly positionals: readonly string[];
  /** Set if `--help` or `--version` was given. */
  readonly infoFlag: 'help' | 'version' | null;
  /** Set if a positional argument could be an entry of the list before it, as in `--ask server peers`. */
  readonly splitList: SplitList | null;
}

interface SplitList {
  readonly option: Option;
  readonly value: string;
  readonly nextEntry: string;
}

/**
 * The option definitions for Node's `parseArgs`. All commands can share one table, because options
 * with the same name agree on whether they take a value.
 */
const PARSE_ARGS_OPTIONS = Object.fromEntries(
  COMMANDS.flatMap(listCommandOptions).map(({ name, short, type }) => [
    name,
    {
      type: type.form === null ? ('boolean' as const) : ('string' as const),
      ...(short === undefined ? {} : { short }),
    },
  ]),
);

/**
 * Splits a command line into options and positional arguments. Unless the caller names the command,
 * it is the first positional argument. Throws a UsageError for an unknown option, a missing value
 * or a repeated option.
 */
export function parseCommandLine(args: readonly string[], knownCommand?: Command): CommandLine {
  const { tokens } = parseArgs({
    args: [...args],
    options: PARSE_ARGS_OPTIONS,
    strict: false,
    allowPositionals: true,
    tokens: true,
  });
  const positionals = tokens.flatMap((token) => (token.kind === 'positional' ? [token.value] : []));
  const command =
    knownCommand ?? COMMANDS.find((candidate) => candidate === positionals[0]) ?? 'serve';
  const given = new Map<string, RawSetting>();
  let infoFlag: CommandLine['infoFlag'] = null;
  let splitList: SplitList | null = null;
  for (const [index, token] of tokens.entries()) {
    if (token.kind !== 'option') continue;
    const { rawName } = token;
    if (rawName === '--help' || rawName === '-h')
      return { command, given, positionals, infoFlag: 'help', splitList };
    if (rawName === '--version' || rawName === '-v') {
      infoFlag = 'version';
      continue;
    }
    const option = listCommandOptions(command).find(
      ({ name, short }) => rawName === `--${name}` || rawName === `-${short}`,
    );
    if (option === undefined) throw createUnknownOptionError(command, args[token.index] ?? rawName);
    const where = `--${option.name}`;
    const earlier = given.get(option.name);
    if (earlier !== undefined && !option.isRepeatable)
      throw new UsageError(`${where} is specified more than once; remove the duplicate`);
    const value = readOptionValue(option, token);
    const text = earlier === undefined ? value : appendValue(option, earlier.text, value);
    given.set(option.name, { text, source: 'flag', where });
    const next = tokens[index + 1];
    if (next?.kind === 'positional' && next.value !== command && isListEntry(option, next.value))
      splitList ??= { option, value, nextEntry: next.value };
  }
  return { command, given, positionals, infoFlag, splitList };
}

function appendValue({ type }: Option, earlier: string, value: string): string {
  return type.shape === 'scalar'
    ? earlier + REPEAT_SEPARATOR + value
    : [...new Set(`${earlier},${value}`.split(','))].join(',');
}

function isListEntry({ type }: Option, text: string): boolean {
  return type.shape !== 'scalar' && isValidValue(type.parse, text);
}

/**
 * Returns the remedy for a surplus positional argument. If a list may have been written with spaces
 * instead of commas, the result suggests the comma before it gives `remedy`.
 */
export function adviseOnExtraArgument({ splitList }: CommandLine, remedy: string): string {
  if (splitList === null) return remedy;
  const { option, value, nextEntry } = splitList;
  const joined = `--${option.name} ${value.replace(/,$/, '')},${nextEntry}`;
  return `if ${quote(nextEntry)} belongs to --${option.name}, join the entries with a comma, as in ${quote(joined)}; otherwise ${remedy}`;
}

/** Builds the error for an option that the command does not accept. */
function createUnknownOptionError(command: Command, word: string): UsageError {
  const written = word.split('=', 1)[0] ?? '';
  const advice = adviseOnForeignOption(command, written);
  if (advice !== null) return new UsageError(`unknown option ${quote(written)}; ${advice}`);
  const owners = COMMANDS.filter((one) =>
    listCommandOptions(one).some(({ name }) => written === `--${name}`),
  );
  if (owners.length > 0) {
    return new UsageError(
      `${written} is not supported by ${command}; it is an option of ${joinWithAnd(owners)}`,
    );
  }
  const flags = [
    ...listCommandOptions(command).map(({ name }) => `--${name}`),
    '--help',
    '--version',
  ];
  return new UsageError(
    `unknown option ${quote(written)}; ${formatTypoSuggestion(written, flags, `run "quorum-probe ${command} --help" to list the options`)}`,
  );
}

/**
 * Returns advice for an option that users know from other tools, if the option with the most similar
 * spelling would be the wrong suggestion.
 */
function adviseOnForeignOption(command: Command, written: string): string | null {
  if (command === 'serve' && (written === '--port' || written === '-p')) {
    return "use --listen [HOST:]PORT for the sidecar's own port, or --ports for the ports of the monitored server";
  }
  if (command === 'inject' && ['-f', '--filename', '--file'].includes(written)) {
    return `inject takes the manifest file as an argument, so remove ${written} and run "quorum-probe inject FILE"`;
  }
  const hasNamespace = listCommandOptions(command).some(({ name }) => name === 'namespace');
  if (hasNamespace && (written === '-A' || written === '--all-namespaces')) {
    return `${command} needs one namespace; select it with -n NAMESPACE`;
  }
  return null;
}

function readOptionValue(
  { name, type: { form } }: Option,
  { value, inlineValue }: { value?: string | undefined; inlineValue?: boolean | undefined },
): string {
  if (form === null) return value ?? 'true';
  if (value === undefined || value.trim() === '') {
    throw new UsageError(`--${name} needs a value; use --${name}=${form}`);
  }
  // "--members --json" is a forgotten value far more often than a value that begins with a dash.
  if (inlineValue === false && value.startsWith('-') && value !== '-') {
    throw new UsageError(
      `--${name} needs a value, and ${quote(value)} looks like an option; use --${name}=${form}`,
    );
  }
  return value;
}
