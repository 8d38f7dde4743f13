import { READ_FORMATS } from '../../../src/commands/scan/listings/formats.ts';
import { renderTable } from './markdown-table.ts';

/** What `scan --input` reads; what it refuses, it names itself, with the command to run instead. */
export function renderListingFormats(): string {
  return renderTable(
    ['Read', 'Commands', 'Does not say'],
    Object.values(READ_FORMATS).map(({ name, commands, lacks }) => [name, commands, lacks]),
  );
}
