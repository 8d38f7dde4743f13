import { listConfigurablePorts, type PortOverride, type Profile } from '../model/profile.ts';
import { formatTypoSuggestion, quote, UsageError } from './usage-error.ts';

/**
 * Describes how an option's value is parsed and shown in the help. `parse` throws a UsageError for
 * an invalid value.
 */
export interface OptionValueType<T> {
  /** The value's placeholder in the help text, or `null` for a flag that takes no value. */
  readonly form: string | null;
  /** The YAML structure that a configuration file may use instead of a string. */
  readonly shape: 'scalar' | 'list' | 'ports';
  readonly parse: (text: string) => T;
  /** The values that shell completion offers. */
  readonly choices?: readonly string[];
}

export function createScalarOptionType<T>(
  parse: (text: string) => T,
  form: string,
): OptionValueType<T> {
  return { form, shape: 'scalar', parse: (text) => parse(text.trim()) };
}

/**
 * Creates the option type for a comma-separated list. The parser rejects two entries for which
 * `key` returns the same string.
 */
export function createListOptionType<T>(
  item: (text: string) => T,
  key: (value: T) => string,
  form = 'LIST',
): OptionValueType<readonly T[]> {
  return {
    form,
    shape: 'list',
    parse: (text) => {
      const seen = new Set<string>();
      return splitList(text, item).map((entry) => {
        if (entry === '')
          throw new UsageError('the list has an empty entry; remove the extra comma');
        const value = item(entry);
        if (seen.has(key(value)))
          throw new UsageError(`the list contains ${quote(entry)} twice; remove the duplicate`);
        seen.add(key(value));
        return value;
      });
    },
  };
}

/**
 * Splits a list at its commas. npm's launcher for PowerShell passes an unquoted `a,b` as `a b`, so
 * spaces separate the entries too if only that reading is valid. An entry that may contain a space,
 * such as the name of a group, therefore stays whole.
 */
function splitList(text: string, parseEntry: (text: string) => unknown): string[] {
  const isValid = (entry: string): boolean => isValidValue(parseEntry, entry);
  return text.split(',').flatMap((written) => {
    const entry = written.trim();
    const words = entry.split(/ +/);
    return words.length > 1 && !isValid(entry) && words.every(isValid) ? words : [entry];
  });
}

/** Returns false if `parse` rejects the text with a UsageError. */
export function isValidValue(parse: (text: string) => unknown, text: string): boolean {
  try {
    parse(text);
    return true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

/** Accepts a pod's name, and kubectl's form `pod/NAME`, which `kubectl get pods -o name` prints. */
function parsePodName(text: string): string {
  return text.replace(/^(?:po|pods?)\/(?=.)/, '');
}

export const podOptionType = createScalarOptionType(parsePodName, 'POD');
export const podListOptionType = createListOptionType(parsePodName, String, 'POD[,POD]');

export function createStringOptionType(form: string): OptionValueType<string> {
  return createScalarOptionType((written) => written, form);
}

/**
 * Creates the option type for a boolean that the help shows as `yes` or `no`, or as `true` or
 * `false`. Both spellings are accepted, because YAML 1.1 tools convert one into the other.
 */
export function createBooleanOptionType(yes: string, no: string): OptionValueType<boolean> {
  const parse = (text: string): boolean => {
    if (text === 'true' || text === 'yes') return true;
    if (text === 'false' || text === 'no') return false;
    throw new UsageError(`${quote(text)} is neither ${yes} nor ${no}`);
  };
  return { ...createScalarOptionType(parse, `${yes}|${no}`), choices: [yes, no] };
}

export const booleanOptionType = createBooleanOptionType('true', 'false');

/** A flag without a value. In the environment and in files it is written as `true` or `false`. */
export const flagOptionType: OptionValueType<boolean> = { ...booleanOptionType, form: null };

/** Creates the option type for a value that must be one of `choices`. */
export function createEnumOptionType<const T extends string>(
  choices: readonly T[],
  form = choices.join('|'),
): OptionValueType<T> {
  return { ...createScalarOptionType(createChoiceParser(choices), form), choices };
}

/** Creates the option type for a comma-separated list whose entries must be among `choices`. */
export function createEnumListOptionType<const T extends string>(
  choices: readonly T[],
  form?: string,
): OptionValueType<readonly T[]> {
  return { ...createListOptionType(createChoiceParser(choices), String, form), choices };
}

function createChoiceParser<const T extends string>(choices: readonly T[]): (text: string) => T {
  return (text) => {
    const choice = choices.find((candidate) => candidate === text);
    if (choice === undefined) {
      throw new UsageError(`${quote(text)} is unknown; valid values are ${choices.join(', ')}`);
    }
    return choice;
  };
}

/** Creates the option type for an integer from `min` to `max`, inclusive. */
export function createIntegerOptionType(
  min: number,
  max: number,
  form = 'N',
): OptionValueType<number> {
  return createScalarOptionType((text) => {
    const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
    if (value >= min && value <= max) return value;
    throw new UsageError(`${quote(text)} is not a whole number from ${min} to ${max}`);
  }, form);
}

const MS_PER_UNIT = new Map([
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
]);

/**
 * A duration such as `500ms`, `5s` or `1m`, parsed to milliseconds. The bounds use the same syntax.
 */
export function createDurationOptionType(min: string, max: string): OptionValueType<number> {
  const minMs = parseDurationMs(min);
  const maxMs = parseDurationMs(max);
  return createScalarOptionType((text) => {
    const ms = parseDurationMs(text);
    if (Number.isNaN(ms)) {
      throw new UsageError(`${quote(text)} is not a duration; use a value such as 500ms, 5s or 1m`);
    }
    if (ms >= minMs && ms <= maxMs) return ms;
    throw new UsageError(`${quote(text)} is out of range; use a duration from ${min} to ${max}`);
  }, 'TIME');
}

function parseDurationMs(text: string): number {
  const [, figure, unit] = /^(\d{1,9}(?:\.\d{1,9})?)(ms|s|m)$/.exec(text) ?? [];
  return Number(figure ?? Number.NaN) * (MS_PER_UNIT.get(unit ?? '') ?? Number.NaN);
}

/** Parses a TCP port number from 1 to 65535. */
export function parsePort(text: string): number {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : Number.NaN;
  if (port >= 1 && port <= 65_535) return port;
  throw new UsageError(`${quote(text)} is not a port; use a number from 1 to 65535`);
}

/**
 * The option type of `--ports`, which overrides the server's default ports, as in
 * `client=2181+2281,quorum=2889`.
 */
export const portOverrideOptionType: OptionValueType<PortOverride> = {
  form: 'ROLE=PORT[+PORT],…',
  shape: 'ports',
  parse: (text) => {
    const override = new Map<string, readonly number[]>();
    for (const entry of splitList(text, parsePortEntry)) {
      const { role, ports } = parsePortEntry(entry);
      if (override.has(role)) {
        throw new UsageError(
          `the port role ${quote(role)} is specified twice; combine its ports, as in ${role}=2181+2281`,
        );
      }
      override.set(role, ports.split('+').map(parsePort));
    }
    return override;
  },
};

function parsePortEntry(entry: string): { role: string; ports: string } {
  const [, role, ports] = /^([^=\s]+)\s*=\s*(\S+)$/.exec(entry) ?? [];
  if (role !== undefined && ports !== undefined) return { role, ports };
  throw new UsageError(
    `${quote(entry)} does not have the format ROLE=PORT[+PORT]; use a value such as client=2181+2281`,
  );
}

/** Parses the runbook's HTTP or HTTPS URL. It must have neither credentials nor a fragment. */
export function parseRunbookUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : null;
  // This error does not quote the URL, because the password would end up in the container's log.
  if (url !== null && (url.username !== '' || url.password !== '')) {
    throw new UsageError(
      'the URL contains a user name or a password, which the status page would expose; remove the credentials',
    );
  }
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw new UsageError(
      `${quote(text)} is not an HTTP or HTTPS URL; use a value such as https://example.org/RUNBOOK.md`,
    );
  }
  if (text.includes('#')) {
    throw new UsageError(
      `${quote(text)} has a fragment; remove the # and the text after it, because the status page appends its own fragment, such as #no-quorum`,
    );
  }
  return url.href;
}

const createPatternParser =
  (pattern: RegExp, what: string, example: string) =>
  (text: string): string => {
    if (pattern.test(text)) return text;
    throw new UsageError(`${quote(text)} is not ${what}; use a value such as ${example}`);
  };

/** Parses the name of a Secret, which must be an RFC 1123 subdomain. */
export const parseSecretName = createPatternParser(
  /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/,
  'a valid Secret name',
  'quorum-probe-web, in lower case',
);

/** Parses an image reference. Whitespace and YAML's special characters are rejected. */
export const parseImageReference = createPatternParser(
  /^\w[\w.:/@-]*$/,
  'a valid image reference',
  'registry.example.com/quorum-probe:TAG',
);

/**
 * Validates `--ports`. Throws a UsageError if the monitored system has no port with a given name
 * (role), or if a port number is used twice.
 */
export function validatePortOverrides(profile: Profile, override: PortOverride): void {
  const specs = listConfigurablePorts(profile);
  const roles = specs.map((port) => port.role);
  for (const role of override.keys()) {
    if (!roles.includes(role)) {
      throw new UsageError(
        `the profile ${profile.name} has no port role ${quote(role)}; ${formatTypoSuggestion(role, roles, `its roles are ${roles.join(', ')}`)}`,
      );
    }
  }
  const roleByPort = new Map<number, string>();
  for (const spec of specs) {
    for (const port of override.get(spec.role) ?? spec.ports) {
      const other = roleByPort.get(port);
      if (other !== undefined) {
        throw new UsageError(
          other === spec.role
            ? `port ${port} is listed twice for the port role ${spec.role}`
            : `port ${port} cannot be both ${other} and ${spec.role}; use a different port number for each`,
        );
      }
      roleByPort.set(port, spec.role);
    }
  }
}
