import { PROFILES_WITH_LOGS } from '../../../src/profiles/logs/index.ts';
import { groupBy } from '../../../src/util/pure/collections.ts';
import { code, renderTable } from './markdown-table.ts';

/** Lists the built-in profiles' log codes with their titles. `explain` and `/runbook` have the remedies. */
export function renderLogCodes(): string {
  const signatures = [...PROFILES_WITH_LOGS.values()].flatMap(({ logs }) => logs?.signatures ?? []);
  return renderTable(
    ['Code', 'The log shows that'],
    [...groupBy(signatures, (signature) => signature.code)]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, group]) => [
        // Earlier releases had a heading for each code, to which users' own pages may link.
        `<a id="${name}"></a>${code(name)}`,
        [...new Set(group.map(({ title }) => title))].join(', or '),
      ]),
  );
}
