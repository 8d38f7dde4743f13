import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { run } from '../deploy/tools.ts';
import { followLog } from '../support/agent-log.ts';
import { CAPTURES } from '../support/captures.ts';

const REPOSITORY = join(import.meta.dirname, '../..');
const POD = join(CAPTURES, 'zookeeper/none-ipv4/healthy/0');

/** The package as `npm pack` makes it, in a folder. */
function packedIn(folder: string): string {
  const printed = run('npm', ['pack', '--json', '--pack-destination', folder], { cwd: REPOSITORY });
  // What `prepare` prints comes first.
  const [{ filename }] = JSON.parse(printed.slice(printed.indexOf('[\n')));
  return join(folder, filename);
}

for (const [what, specOf] of [
  ['the packed package', packedIn],
  ['a git URL', () => `git+file://${REPOSITORY}`],
] as const) {
  test(`npm installs ${what}, and its commands run`, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-install-'));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    const spec = specOf(folder);
    run('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline', spec], {
      cwd: folder,
    });
    const program = join(folder, 'node_modules/.bin/quorum-probe');
    const scan = spawnSync(program, ['scan', '--proc', POD], { encoding: 'utf8' });
    assert.equal(scan.status, 0, scan.stderr);
    assert.match(scan.stdout, /^READY /);
    const plugin = join(folder, 'node_modules/.bin/kubectl-quorum');
    const help = spawnSync(plugin, ['--help'], { encoding: 'utf8' });
    assert.equal(help.status, 0, help.stderr);
    assert.match(help.stdout, /^Usage: quorum-probe diagnose /m);
    const serve = spawn(program, ['serve', '--proc', POD, '--listen', '127.0.0.1:0']);
    t.after(() => serve.kill('SIGKILL'));
    assert.ok((await followLog(serve).watching()).port > 0);
    const chart = join(folder, 'node_modules/quorum-probe/deploy/chart');
    for (const file of ['Chart.yaml', 'files/rules.yaml', 'files/dashboard.json']) {
      assert.ok(existsSync(join(chart, file)), `${file} of the chart is missing`);
    }
  });
}
