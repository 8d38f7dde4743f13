// Locates the packed folders that test/extended/cluster/faults/record.ts writes.
import { join } from 'node:path';

export const RECORDED_FAULTS = join(import.meta.dirname, '../../fixtures/faults');

export function getArchivePath(name: string): string {
  return join(RECORDED_FAULTS, `${name}.tar.gz`);
}
