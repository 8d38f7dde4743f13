import { parseArgs } from 'node:util';
import {
  ALL_OPTIONS,
  COMMANDS,
  type Command,
  type Option,
  optionsOf,
  VARIABLE_PREFIX,
  variableOf,
} from './options.ts';
import { didYouMean, nearest, Problem, quote } from './problem.ts';

/** Where a setting was given, the strongest first. */
const SOURCES = ['flag', 'environment', 'file'] as const;

/** A setting as the user wrote it. */
export interface Given {
  readonly text: string;
  readonly source: (typeof SOURCES)[number];
  /** How an error line names it: `--settle`, `QUORUM_PROBE_SETTLE` or `settle in FILE`. */
  readonly where: string;
}

/** Settings by option name. */
export type GivenSettings = ReadonlyMap<string, Given>;

/** What an option comes to: `null` where it may be left out and has no default. */
type ValueOf<One> =
  One extends Option<infer T> ? (One extends { readonly default: string } ? T : T | null) : never;

/** What a part of the table comes to, by the same keys. */
export type Values<Part> = { readonly [Key in keyof Part]: ValueOf<Part[Key]> };

/** The value of an option: as given, else its default. Throws a Problem that says where it was given. */
export function valueIn<One extends Option>(settings: GivenSettings, option: One): ValueOf<One>;
export function valueIn(settings: GivenSettings, { name, type, default: byDefault }: Option) {
  const given = settings.get(name);
  if (given !== undefined) return blaming(given.where, () => type.parse(given.text));
  return byDefault === undefined ? null : type.parse(byDefault);
}

/** The values of all options in a part of the table. */
export function valuesIn<Part extends Readonly<Record<string, Option>>>(
  settings: GivenSettings,
  part: Part,
): Values<Part>;
export function valuesIn(settings: GivenSettings, part: Readonly<Record<string, Option>>) {
  return Object.fromEntries(
    Object.entries(part).map(([key, option]) => [key, valueIn(settings, option)]),
  );
}

/** Runs `check`; a Problem in it is put down to `where`. */
export function blaming<T>(where: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw error instanceof Problem ? new Problem(`${where}: ${error.message}`) : error;
  }
}

/** How an error line names an option: as it was given, or as a flag. */
export function whereOf(settings: GivenSettings, option: Option): string {
  return settings.get(option.name)?.where ?? `--${option.name}`;
}

/**
 * Of options that exclude each other keeps the one from the strongest source, so that a flag replaces
 * another choice of the environment's. Two from one source contradict each other.
 */
export function keepStrongest(settings: GivenSettings, rivals: readonly Option[]): GivenSettings {
  const given = rivals.filter(({ name }) => settings.has(name));
  const ranks = given.map((option) => rankOf(settings, option));
  const [first, second] = given.filter((option) => rankOf(settings, option) === Math.min(...ranks));
  if (first !== undefined && second !== undefined) {
    throw new Problem(
      `${whereOf(settings, first)} and ${whereOf(settings, second)} exclude each other; use one of them`,
    );
  }
  const dropped = new Set(given.filter((option) => option !== first).map(({ name }) => name));
  return new Map([...settings].filter(([name]) => !dropped.has(name)));
}

/** Whether an option is given, and not merely left over from a weaker source than `other`'s. */
export function standsBeside(settings: GivenSettings, option: Option, other: Option): boolean {
  return settings.has(option.name) && rankOf(settings, option) <= rankOf(settings, other);
}

function rankOf(settings: GivenSettings, option: Option): number {
  const given = settings.get(option.name);
  return given === undefined ? SOURCES.length : SOURCES.indexOf(given.source);
}

export type Environment = Readonly<Record<string, string | undefined>>;

/** The settings in the environment; an empty variable counts as not set, as manifests leave it. */
export function readEnvironment(environment: Environment): GivenSettings {
  const optionByVariable = new Map(ALL_OPTIONS.map((option) => [variableOf(option), option]));
  // The prefix, which all have, says nothing about what was meant.
  const bare = (variable: string) => variable.slice(VARIABLE_PREFIX.length);
  const settings = new Map<string, Given>();
  for (const [variable, text] of Object.entries(environment)) {
    if (!variable.startsWith(VARIABLE_PREFIX) || text === undefined || text.trim() === '') continue;
    const option = optionByVariable.get(variable);
    if (option !== undefined) {
      settings.set(option.name, { text, source: 'environment', where: variable });
    } else if (!isInjected(variable, text)) {
      const closest = nearest(bare(variable), [...optionByVariable.keys()].map(bare));
      const remedy =
        closest === null
          ? 'remove it; "quorum-probe --help" lists the options'
          : `did you mean ${VARIABLE_PREFIX}${closest}?`;
      throw new Problem(`unknown variable ${quote(variable)}; ${remedy}`);
    }
  }
  return settings;
}

/**
 * Whether Kubernetes injects the variable for a service named quorum-probe, or with a longer name such as
 * quorum-probe-metrics: https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables
 */
function isInjected(variable: string, text: string): boolean {
  const isAddress = variable.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(text);
  return (
    isAddress ||
    /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT_\d+_(?:TCP|UDP|SCTP)(?:_\w+)?)$/.test(variable)
  );
}

/** What the words of a command line are, before any value is looked at. */
export interface Words {
  readonly command: Command;
  readonly given: GivenSettings;
  /** Those that are neither options nor their values. */
  readonly others: readonly string[];
  /** What was asked for instead of running the command. */
  readonly asks: 'help' | 'version' | null;
}

/** Which options take a value is the same for every command that has them. */
const KINDS = Object.fromEntries(
  COMMANDS.flatMap(optionsOf).map(({ name, short, type }) => [
    name,
    {
      type: type.form === null ? ('boolean' as const) : ('string' as const),
      ...(short === undefined ? {} : { short }),
    },
  ]),
);

/**
 * Tells options and other words apart. The command is `of`, or the first of the other words. Throws a Problem for an
 * option that the command does not have, one without its value, and one that is given twice.
 */
export function readWords(words: readonly string[], of?: Command): Words {
  const { tokens } = parseArgs({
    args: [...words],
    options: KINDS,
    strict: false,
    allowPositionals: true,
    tokens: true,
  });
  const others = tokens.flatMap((token) => (token.kind === 'positional' ? [token.value] : []));
  const command = of ?? COMMANDS.find((candidate) => candidate === others[0]) ?? 'serve';
  const given = new Map<string, Given>();
  let asks: Words['asks'] = null;
  for (const token of tokens) {
    if (token.kind !== 'option') continue;
    const { rawName } = token;
    if (rawName === '--help' || rawName === '-h') return { command, given, others, asks: 'help' };
    if (rawName === '--version' || rawName === '-v') {
      asks = 'version';
      continue;
    }
    const option = optionsOf(command).find(
      ({ name, short }) => rawName === `--${name}` || rawName === `-${short}`,
    );
    if (option === undefined) throw notTaken(command, words[token.index] ?? rawName);
    const where = `--${option.name}`;
    if (given.has(option.name)) throw new Problem(`${where} is given twice; give it once`);
    given.set(option.name, { text: textOf(option, token), source: 'flag', where });
  }
  return { command, given, others, asks };
}

/** `word` gave the option. */
function notTaken(command: Command, word: string): Problem {
  const written = word.split('=', 1)[0] ?? '';
  const owners = COMMANDS.filter((one) =>
    optionsOf(one).some(({ name }) => written === `--${name}`),
  );
  if (owners.length > 0) {
    return new Problem(
      `${written} is not supported by ${command}; it is an option of ${owners.join(' and ')}`,
    );
  }
  const flags = [...optionsOf(command).map(({ name }) => `--${name}`), '--help', '--version'];
  const all = command === 'serve' ? 'quorum-probe --help' : `quorum-probe ${command} --help`;
  return new Problem(
    `unknown option ${quote(written)}; ${didYouMean(written, flags, `"${all}" lists them`)}`,
  );
}

function textOf(
  { name, type: { form } }: Option,
  { value, inlineValue }: { value?: string | undefined; inlineValue?: boolean | undefined },
): string {
  if (form === null) return value ?? 'true';
  if (value === undefined || value.trim() === '') {
    throw new Problem(`--${name} needs a value; write --${name}=${form}`);
  }
  // "--members --json" is a forgotten value far more often than a value that begins with a dash.
  if (inlineValue === false && value.startsWith('-') && value !== '-') {
    throw new Problem(
      `--${name} needs a value, and ${quote(value)} looks like an option; write --${name}=${form}`,
    );
  }
  return value;
}
