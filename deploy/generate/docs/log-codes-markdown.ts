import { createLogEntries } from '../../../src/http/runbook/log-entries.ts';
import { PROFILES } from '../../../src/profiles/index.ts';

/** Renders the entries of the built-in profiles' log codes, as `explain` and `/runbook` show them. */
export function renderLogCodes(): string {
  const entries = createLogEntries([...PROFILES.values()]);
  return `${entries.map(({ markdown }) => markdown.trimEnd()).join('\n\n')}\n`;
}
