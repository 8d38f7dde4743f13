import { flagOptionType, type OptionValueType } from '../../common/input/values.ts';

export const COMMANDS = [
  'serve',
  'scan',
  'diagnose',
  'inject',
  'rollout',
  'explain',
  'profiles',
  'schema',
  'completion',
] as const;

export type Command = (typeof COMMANDS)[number];

/**
 * The two commands that read a socket table directly and accept the same options: `serve` runs the
 * sidecar, and `scan` checks once.
 */
export type ServeOrScanCommandName = 'serve' | 'scan';

/** A command-line option. Help, parsing, completion and documentation are generated from it. */
export interface Option<T = unknown> extends OptionDetails {
  readonly name: string;
  readonly type: OptionValueType<T>;
  /** Set if the option affects only `serve` or only `scan`. */
  readonly only?: ServeOrScanCommandName;
}

interface OptionDetails {
  readonly help: string;
  /** Sentences that follow `help` only in the help of one command. */
  readonly helpByCommand?: Readonly<Partial<Record<Command, string>>>;
  /** The default value, written as a user would write it. */
  readonly default?: string;
  /** The single-letter alias. */
  readonly short?: string;
  /**
   * Whether the flag may occur several times, for example because a message says to add it to a command that may
   * already have it. Lists are merged, and `listRepeatedValues` returns the values of a scalar.
   */
  readonly isRepeatable?: boolean;
}

export function defineOption<T, More extends OptionDetails>(
  name: string,
  type: OptionValueType<T>,
  more: More,
) {
  return { name, type, ...more };
}

export function defineServeOption<T, More extends OptionDetails>(
  name: string,
  type: OptionValueType<T>,
  more: More,
) {
  return { ...defineOption(name, type, more), only: 'serve' as const };
}

export function defineScanOption<T, More extends OptionDetails>(
  name: string,
  type: OptionValueType<T>,
  more: More,
) {
  return { ...defineOption(name, type, more), only: 'scan' as const };
}

/** Defines a boolean option that takes no value. */
export function defineFlag(name: string, more: Omit<OptionDetails, 'default'>) {
  return defineOption(name, flagOptionType, { ...more, default: 'false' });
}

/** Options, grouped by their heading in the help text. */
export type OptionGroups = Readonly<Record<string, readonly Option[]>>;

export const ENV_VAR_PREFIX = 'QUORUM_PROBE_';

/** The environment variable that sets an option. */
export function toEnvVarName({ name }: Pick<Option, 'name'>): string {
  return ENV_VAR_PREFIX + name.toUpperCase().replaceAll('-', '_');
}
