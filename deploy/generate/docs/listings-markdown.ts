import { SUPPORTED_FORMATS } from '../../../src/cli/scan/listings/formats.ts';
import { renderTable } from './markdown-table.ts';

/** Lists the formats that `scan --input` accepts. */
export function renderListingFormats(): string {
  return renderTable(
    ['Format', 'Commands', 'Missing data'],
    Object.values(SUPPORTED_FORMATS).map(({ name, commands, lacks }) => [name, commands, lacks]),
  );
}
