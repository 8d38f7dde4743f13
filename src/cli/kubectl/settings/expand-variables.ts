import type { ServerConfigSetting } from '../../shared/from-settings.ts';

/** Matches `$NAME`, `$(NAME)`, `${NAME}` and `${NAME:-default}`. */
const VARIABLE_REFERENCE = /\$(?:(\w+)|\((\w+)\)|\{(\w+)(?::?[-=]([^{}$]*))?\})/g;
/** These two limits keep variables that refer to each other from expanding without bound. */
const MAX_EXPANSION_DEPTH = 3;
const MAX_EXPANDED_LENGTH = 16_384;

/**
 * Returns a function that expands the variables in a setting, as a start script or `envsubst` would.
 * A variable that is assigned different values stays unexpanded, because its value is only known at run time.
 */
export function createVariableExpander(
  settings: readonly ServerConfigSetting[],
): (setting: ServerConfigSetting) => ServerConfigSetting {
  const variables = new Map<string, string | null>();
  for (const { name, value } of settings) {
    variables.set(name, variables.has(name) && variables.get(name) !== value ? null : value);
  }
  const expandOnce = (text: string): string => {
    let { length } = text;
    return text.replace(
      VARIABLE_REFERENCE,
      (reference, bare, parenthesized, braced, fallback?: string) => {
        const name: string = bare ?? parenthesized ?? braced;
        const value = (variables.has(name) ? variables.get(name) : fallback) ?? reference;
        length += value.length;
        return length > MAX_EXPANDED_LENGTH ? reference : value;
      },
    );
  };
  return (setting) => {
    let { value } = setting;
    for (let depth = 0; depth < MAX_EXPANSION_DEPTH; depth += 1) value = expandOnce(value);
    return { ...setting, value };
  };
}
