import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import * as z from 'zod';
import { run } from '../deploy/tools.ts';
import { followLog } from '../support/agent-log.ts';
import { CAPTURES } from '../support/captures.ts';

const GIT_URL = `git+file://${join(import.meta.dirname, '../..')}`;
const GIT_SPEC = ['--allow-git=all', GIT_URL];
const POD = join(CAPTURES, 'zookeeper/none-ipv4/healthy/0');

/** Runs one version of npm in a folder and returns its standard output. */
export type RunNpm = (args: readonly string[], cwd: string) => string;

let tarball: Buffer | undefined;

/** Writes the packed package into a folder. Packing builds the program, so the result is cached. */
function writeTarball(runNpm: RunNpm, folder: string): string {
  if (tarball === undefined) {
    const output = runNpm(['pack', '--prefer-offline', ...GIT_SPEC], folder);
    tarball = readFileSync(join(folder, output.trim().split('\n').at(-1) ?? ''));
  }
  const path = join(folder, 'package.tgz');
  writeFileSync(path, tarball);
  return path;
}

const packageManifest = z.object({ devDependencies: z.record(z.string(), z.string()) });

/** Lists the development dependencies that npm installed inside the package or beside it. */
function listInstalledDevDependencies(installed: string): string[] {
  const { devDependencies } = packageManifest.parse(
    JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')),
  );
  return Object.keys(devDependencies).filter((name) =>
    ['node_modules', '..'].some((modules) => existsSync(join(installed, modules, name))),
  );
}

/** Declares a test that installs the last commit with npm and runs the installed commands. */
export function testInstall(
  npmName: string,
  runNpm: RunNpm,
  source: 'tarball' | 'git URL',
  scope: 'local' | 'global',
): void {
  test(`${npmName} makes a working ${scope} install from a ${source}`, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-install-'));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    const spec = source === 'tarball' ? [writeTarball(runNpm, folder)] : GIT_SPEC;
    const target = scope === 'global' ? ['--global', `--prefix=${folder}`] : [];
    runNpm(['install', '--no-audit', '--no-fund', '--prefer-offline', ...target, ...spec], folder);

    const bin = join(folder, scope === 'global' ? 'bin' : 'node_modules/.bin');
    const program = join(bin, 'quorum-probe');
    assert.match(run(program, ['scan', '--proc', POD]), /^READY /);
    assert.match(run(join(bin, 'kubectl-quorum'), ['--help']), /^Usage: quorum-probe diagnose /m);
    const serve = spawn(program, ['serve', '--proc', POD, '--listen', '127.0.0.1:0']);
    t.after(() => serve.kill('SIGKILL'));
    assert.ok((await followLog(serve).watching()).port > 0);
    const installed = join(folder, scope === 'global' ? 'lib' : '', 'node_modules/quorum-probe');
    assert.deepEqual(listInstalledDevDependencies(installed), []);
    for (const file of [
      'chart/Chart.yaml',
      'chart/files/rules.yaml',
      'chart/files/dashboard.json',
      'helm/post-renderer/plugin.yaml',
    ]) {
      assert.ok(existsSync(join(installed, 'deploy', file)), `${file} is missing`);
    }
  });
}
