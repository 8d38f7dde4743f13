/** `npm run test:install`: tests every kind of install with npm 11 and 12. It is too slow for CI. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { after } from 'node:test';
import { run } from '../deploy/tools.ts';
import { type RunNpm, testInstall } from './npm-install.ts';

for (const major of [12, 11]) {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-npm-'));
  after(() => rmSync(folder, { recursive: true }));
  run('npm', ['install', '--prefer-offline', `--prefix=${folder}`, `npm@${major}`]);
  const bin = join(folder, 'node_modules/.bin');
  const path = `PATH=${bin}${delimiter}${process.env['PATH']}`;
  const runNpm: RunNpm = (args, cwd) => run('env', [path, 'npm', ...args], { cwd });
  for (const source of ['git URL', 'tarball'] as const) {
    testInstall(`npm ${major}`, runNpm, source, 'global');
    testInstall(`npm ${major}`, runNpm, source, 'local');
  }
}
