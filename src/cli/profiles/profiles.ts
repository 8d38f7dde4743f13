import { stringify } from 'yaml';
import {
  formatPorts,
  isTestedAgainstRealServers,
  type Profile,
} from '../../common/model/profile.ts';
import { COLUMN_GAP, formatTable } from '../../common/util/terminal.ts';
import { wrapWithIndent } from '../../common/util/text-layout.ts';
import { addBuiltInLogRules } from '../../systems/logs.ts';

/**
 * The minimum width of the READY WHEN column. If the terminal leaves less room, the profiles are
 * printed as a list instead of a table.
 */
const MIN_DESCRIPTION_WIDTH = 30;

/** Formats a table of the profiles with their ports and readiness conditions. */
export function formatProfilesTable(profiles: Iterable<Profile>, width: number): string {
  const rows = [...profiles].map((profile): readonly [string, string, string] => [
    profile.name,
    formatPorts(new Map(profile.ports.map(({ role, ports }) => [role, ports]))) ?? '',
    isTestedAgainstRealServers(profile)
      ? profile.ready
      : `unproven (not tested with real servers), for monitoring only: ${profile.ready}`,
  ]);
  const widest = (column: 0 | 1) => Math.max(...rows.map((row) => row[column].length));
  const lines =
    width - widest(0) - widest(1) - 2 * COLUMN_GAP.length < MIN_DESCRIPTION_WIDTH
      ? rows.flatMap(([name, ports, ready]) => [
          name,
          ...wrapWithIndent('  ', '  ', ports.replaceAll(',', ', '), width),
          ...wrapWithIndent('  ', '  ', ready, width),
        ])
      : formatTable(['PROFILE', 'PORTS', 'READY WHEN'], rows, { colour: false, width });
  return `${lines.join('\n')}\n`;
}

/**
 * Formats a profile (the description of a clustered system) as YAML that `--profile-file` accepts.
 */
export function formatProfileYaml(profile: Profile): string {
  return [
    `# The ${profile.name} profile, in the format of --profile-file.`,
    '# Run "quorum-probe schema profile" for a description of each field.',
    stringify(addBuiltInLogRules(profile), { lineWidth: 100, flowCollectionPadding: false }),
  ].join('\n');
}
