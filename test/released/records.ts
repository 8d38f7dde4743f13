import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { readIntendedBreaks } from './breaks.ts';
import { type Contract, findMissing } from './contract.ts';

const contract: z.ZodType<Contract> = z.lazy(() =>
  z.union([z.string(), z.record(z.string(), contract)]),
);

/** The recorded contract of each release, by commit. */
export const RECORDS: ReadonlyMap<string, Readonly<Record<string, Contract>>> = new Map(
  readdirSync(import.meta.dirname)
    .filter((name) => /^[0-9a-f]{7,8}\.yaml$/.test(name))
    .map((name) => [
      name.replace('.yaml', ''),
      z
        .record(z.string(), contract)
        .parse(parse(readFileSync(join(import.meta.dirname, name), 'utf8'))),
    ]),
);

const intended = readIntendedBreaks().flatMap(({ gone }) => gone);

/** Lists what users of a release would lose, except for the intended breaks. */
export function findRegressions(
  current: Contract,
  released: Contract,
  path = '',
): readonly string[] {
  return findMissing(current, released, path).filter(
    (lost) => !intended.some((prefix) => lost.startsWith(prefix)),
  );
}
