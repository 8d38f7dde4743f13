import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CAPTURES as ALL } from '../../support/captures.ts';

export const CAPTURES = join(ALL, 'zookeeper');
/** Addresses of the captured pods, by their number. */
export const ADDRESSES = ['10.96.8.10', '10.96.6.11', '10.96.7.10', '10.96.9.12', '10.96.5.13'];

/** The rows of `expect.tsv`: scenario, moment, pod, members, role, ready, findings. */
export const ROWS = readFileSync(
  new URL('../../fixtures/zookeeper/expect.tsv', import.meta.url),
  'utf8',
)
  .trim()
  .split('\n')
  .map((line) => line.split('\t'));

/** Builds the `scan` arguments for one row of `expect.tsv`. */
export function buildCaptureArguments([
  scenario = '',
  moment = '',
  pod = '',
  members = '3',
]: readonly string[]): string[] {
  return [
    '--json',
    '--profile',
    'zookeeper',
    '--members',
    ADDRESSES.slice(0, Number(members)).join(','),
    '--pod-ip',
    ADDRESSES[Number(pod)] ?? '',
    '--proc',
    join(CAPTURES, scenario, moment, pod),
  ];
}
