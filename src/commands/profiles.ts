import { stringify } from 'yaml';
import { isProven, type Profile } from '../model/profile.ts';
import { portsText } from '../profiles/index.ts';
import { GAP, textTable } from '../util/terminal.ts';
import { hanging } from '../util/text-layout.ts';

/** Below this the sentence would stand word by word. */
const LEAST_SENTENCE_WIDTH = 30;

/** The profiles as a table for people: name, ports by role, what ready means. */
export function profilesTable(profiles: Iterable<Profile>, width: number): string {
  const rows = [...profiles].map((profile): readonly [string, string, string] => [
    profile.name,
    portsText(new Map(profile.ports.map(({ role, ports }) => [role, ports]))) ?? '',
    isProven(profile) ? profile.ready : `unproven, for observing only: ${profile.ready}`,
  ]);
  const widest = (column: 0 | 1) => Math.max(...rows.map((row) => row[column].length));
  const lines =
    width - widest(0) - widest(1) - 2 * GAP.length < LEAST_SENTENCE_WIDTH
      ? rows.flatMap(([name, ports, ready]) => [
          name,
          ...hanging('  ', '  ', ports.replaceAll(',', ', '), width),
          ...hanging('  ', '  ', ready, width),
        ])
      : textTable(['PROFILE', 'PORTS', 'READY WHEN'], rows, { colour: false, width });
  return `${lines.join('\n')}\n`;
}

/** A profile as a file for `--profile-file`. */
export function profileYaml(profile: Profile): string {
  return [
    `# The profile ${profile.name}, as --profile-file takes it.`,
    '# "quorum-probe schema profile" says what each field may hold.',
    stringify(profile, { lineWidth: 100, flowCollectionPadding: false }),
  ].join('\n');
}
