/** Finds the settings that a script computes. Their text has only pieces of the value that the server gets. */

import type { ServerConfigSetting } from '../../shared/from-settings.ts';

/** Each pattern captures a variable that takes several values: `for i in`, `read i`, `i++`, `++i`, `i+=` and `i=$((i + 1))`. */
const LOOP_VARIABLES = [
  /\bfor\s+(\w+)\s+in\s/g,
  /\bread\s+(?:-r\s+)?(\w+)\s*;/g,
  /\b(\w+)(?:\+\+|--\s*\)|\s?\+=)/g,
  /\+\+(\w+)/g,
  /\b(\w+)=(?:\$\(\(|\$\(expr|`expr)?\s*\$?\1\s*[-+]\s*\d/g,
];
/** Matches a word that is the output of a command with arguments. `$(NAME)` is a variable of Kubernetes instead. */
const COMMAND_OUTPUT = /(?:^|[\s,])(?:\$\(|`)[\w./-]+\s/;
const REFERENCE = /\$(?:\{|\(\(\s*)?(\w+)/g;

/** Returns the names of the settings that depend on a loop or on a command's output, also through other variables. */
export function listComputedNames(
  settings: readonly ServerConfigSetting[],
  scripts: readonly string[],
): ReadonlySet<string> {
  const names = new Set(
    scripts.flatMap((script) => LOOP_VARIABLES.flatMap((pattern) => listCaptures(script, pattern))),
  );
  const users = Map.groupBy(
    settings.flatMap(({ name, value }) =>
      listCaptures(value, REFERENCE).map((variable) => ({ name, variable })),
    ),
    ({ variable }) => variable,
  );
  // The iteration also visits the names that it adds.
  for (const variable of names) for (const { name } of users.get(variable) ?? []) names.add(name);
  // A command's output is often only the domain of a host, so it does not count through other variables.
  for (const { name, value } of settings) if (COMMAND_OUTPUT.test(value)) names.add(name);
  return names;
}

function listCaptures(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, name = '']) => name);
}
