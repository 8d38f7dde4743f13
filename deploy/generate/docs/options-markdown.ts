import { COMMAND_HELP } from '../../../src/agent/config/commands.ts';
import { COMMANDS } from '../../../src/agent/config/option.ts';
import { SERVE_AND_SCAN_OPTION_GROUPS } from '../../../src/agent/config/options.ts';
import { describeOption, formatOptionSyntax } from '../../../src/cli/help/help.ts';
import { code, renderTable } from './markdown-table.ts';

/** Lists the commands with the purpose and the exit codes that their help shows. */
export function renderCommands(): string {
  const rows = COMMANDS.map((command) => {
    const { purpose, exitCodes } = COMMAND_HELP[command];
    return [code(command), purpose, exitCodes];
  });
  return renderTable(['Command', 'Purpose', 'Exit codes'], rows);
}

/** Lists the options, grouped by the commands that accept them. */
export function renderOptions(): string {
  return ([undefined, 'serve', 'scan'] as const)
    .map((only) => {
      const own = Object.values(SERVE_AND_SCAN_OPTION_GROUPS)
        .flat()
        .filter((option) => option.only === only);
      const rows = own.map((option) => [
        code(formatOptionSyntax(option)),
        option.type.form === null || option.default === undefined ? '' : code(option.default),
        describeOption(option, ['serve', 'scan']),
      ]);
      return `For ${only ?? 'serve and scan'}:\n\n${renderTable(['Option', 'Default', 'Meaning'], rows)}`;
    })
    .join('\n');
}
