import { INJECT_OPTIONS, listCommandOptions } from '../../agent/config/cli-options.ts';
import { ENV_VAR_PREFIX } from '../../agent/config/option.ts';
import { STATUS_QUERY_OPTIONS } from '../../agent/config/options.ts';
import { listRepeatedValues, type RawSettings } from '../../agent/config/sources.ts';
import { formatTypoSuggestion, quote, UsageError } from '../../common/input/usage-error.ts';

/**
 * Reads each `--set NAME=VALUE`. If `inject` has an option of the same name, the value joins `flags`,
 * because it affects more than one variable. The other values are returned in `settings`.
 */
export function readSetOptions(given: RawSettings): {
  flags: RawSettings;
  settings: ReadonlyMap<string, string>;
} {
  const names = listCommandOptions('serve').map(({ name }) => name);
  const flags = new Map(given);
  const settings = new Map<string, string>();
  for (const entry of listRepeatedValues(given, INJECT_OPTIONS.set)) {
    const [name = ''] = entry.split('=', 1);
    const text = entry.slice(name.length + 1).trim();
    if (!names.includes(name)) {
      const remedy = formatTypoSuggestion(
        // People also write the name of the variable that the option sets.
        name.replace(ENV_VAR_PREFIX, '').replaceAll('_', '-'),
        names,
        'run "quorum-probe serve --help" to list the options, and omit their leading dashes',
      );
      throw new UsageError(`--set: ${quote(name)} is not an option of serve; ${remedy}`);
    }
    const where = `--set ${name}`;
    if (name === STATUS_QUERY_OPTIONS.serverPassword.name)
      throw new UsageError(
        `${where} would write the password into the manifest; use --pod-login or --login-key`,
      );
    if (text === '') throw new UsageError(`${where} needs a value; use ${where}=VALUE`);
    if (flags.has(name) || settings.has(name))
      throw new UsageError(
        `${where}: the option is specified more than once; remove the duplicate`,
      );
    if (listCommandOptions('inject').some((option) => option.name === name))
      flags.set(name, { text, source: 'flag', where });
    else settings.set(name, text);
  }
  return { flags, settings };
}
