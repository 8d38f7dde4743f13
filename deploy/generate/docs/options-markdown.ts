import { formatOptionSyntax } from '../../../src/commands/help.ts';
import { SERVE_AND_SCAN_OPTIONS } from '../../../src/config/options.ts';
import { code, renderTable } from './markdown-table.ts';

/** Lists the options, grouped by the commands that accept them. */
export function renderOptions(): string {
  return ([undefined, 'serve', 'scan'] as const)
    .map((only) => {
      const own = SERVE_AND_SCAN_OPTIONS.filter((option) => option.only === only);
      const rows = own.map((option) => [
        code(formatOptionSyntax(option)),
        option.type.form === null || option.default === undefined ? '' : code(option.default),
        option.help,
      ]);
      return `For ${only ?? 'serve and scan'}:\n\n${renderTable(['Option', 'Default', 'Meaning'], rows)}`;
    })
    .join('\n');
}
