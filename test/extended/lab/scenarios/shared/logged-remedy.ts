import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createLogScanner } from '../../../../../src/cli/diagnose/logs/scanner.ts';
import { PROFILES_WITH_LOGS } from '../../../../../src/systems/logs.ts';
import { eventually } from '../../../../support/eventually.ts';
import type { Place } from '../../harness/system.ts';

/** Waits until a server's log shows the error `code`, and returns the remedy that `explain` prints for it. */
export function waitForLoggedRemedy(
  { directory }: Place,
  { profile, logName, code }: Readonly<Record<'profile' | 'logName' | 'code', string>>,
): Promise<string> {
  const rules = PROFILES_WITH_LOGS.get(profile)?.logs ?? assert.fail(`${profile} has no log rules`);
  return eventually({
    what: `${logName} shows ${code}`,
    withinMs: 300_000,
    async check() {
      const scanner = createLogScanner(rules);
      const log = await readFile(join(directory, logName), 'utf8');
      for (const line of log.split('\n')) scanner.push(line);
      const signature = scanner.getResult().match?.signature;
      return signature?.code === code ? signature.remedy : null;
    },
  });
}
