import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { readIntendedBreaks } from './breaks.ts';
import { type Contract, findMissing } from './contract.ts';

const contract: z.ZodType<Contract> = z.lazy(() =>
  z.union([z.string(), z.record(z.string(), contract)]),
);

/** What each release offered, by its commit. */
export const RECORDS: ReadonlyMap<string, Readonly<Record<string, Contract>>> = new Map(
  readdirSync(import.meta.dirname)
    .filter((name) => /^[0-9a-f]{7}\.yaml$/.test(name))
    .map((name) => [
      name.slice(0, 7),
      z
        .record(z.string(), contract)
        .parse(parse(readFileSync(join(import.meta.dirname, name), 'utf8'))),
    ]),
);

const intended = readIntendedBreaks().flatMap(({ gone }) => gone);

/** What users lose against `then`, apart from the intended breaks. */
export function findRegressions(
  current: Contract,
  released: Contract,
  path = '',
): readonly string[] {
  return findMissing(current, released, path).filter(
    (lost) => !intended.some((prefix) => lost.startsWith(prefix)),
  );
}
