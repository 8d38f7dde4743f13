import { spawn } from 'node:child_process';
import { chmodSync, copyFileSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { deployFolder } from '../../../deploy/render.ts';
import { buildProgram } from '../../../support/built-program.ts';
import { type Program, run, startProgram, waitForExit } from '../../../support/programs.ts';
import { toolPath } from '../../../support/tools.ts';
import { findPolicyApiVersion, STABLE_POLICY_API } from './admission-api.ts';
import { registerCleanup } from './cleanup.ts';
import { kubectl } from './kubernetes.ts';

/**
 * A user's shell, with its own working directory and a kubeconfig that selects the test's
 * namespace.
 */
export interface Shell {
  readonly folder: string;
  /** Runs a command line and returns its output. Throws if the command fails. */
  run(line: string): Promise<string>;
  /** Runs a command line that may fail, and returns its exit code with both output streams. */
  attempt(line: string, input?: string): Promise<{ code: number | string; output: string }>;
  start(line: string): Program;
}

/** Opens a shell that has `helm` and this checkout's `quorum-probe` on its PATH. */
export async function openShell(namespace: string): Promise<Shell> {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'quorum-probe-shell-')));
  registerCleanup(() => rmSync(folder, { recursive: true }));
  const program = resolve(buildProgram().path);
  const command = `'${process.execPath}' '${program}' "$@"`;
  const useServedApi = `sed 's|${STABLE_POLICY_API}$|${await findPolicyApiVersion()}|'`;
  const scripts = {
    'quorum-probe': `[[ " $* " == *' --policy '* ]] || exec ${command}\nset -o pipefail\n${command} | ${useServedApi}`,
    helm: `exec '${toolPath('helm')}' "$@"`,
  };
  for (const [name, line] of Object.entries(scripts)) {
    writeFileSync(join(folder, name), `#!/usr/bin/env bash\n${line}\n`);
    chmodSync(join(folder, name), 0o755);
  }
  const kubeconfig = join(folder, 'kubeconfig');
  const [own = ''] = (
    process.env['KUBECONFIG'] ?? join(process.env['HOME'] ?? '', '.kube/config')
  ).split(delimiter);
  copyFileSync(own, kubeconfig);
  const context = ['set-context', '--current', `--namespace=${namespace}`];
  await kubectl(['config', ...context, `--kubeconfig=${kubeconfig}`]);
  const bash = [
    `--chdir=${folder}`,
    `KUBECONFIG=${kubeconfig}`,
    `HOME=${folder}`,
    `HELM_PLUGINS=${join(deployFolder, 'helm')}`,
    `PATH=${folder}:${process.env['PATH']}`,
    'bash',
    '-euo',
    'pipefail',
    '-c',
  ];
  return {
    folder,
    run: (line) => run('env', [...bash, line]),
    async attempt(line, input = '') {
      const child = spawn('env', [...bash, `exec 2>&1\n${line}`], {
        stdio: ['pipe', 'pipe', 'inherit'],
      });
      // EPIPE only means that the command did not read its input.
      child.stdin.on('error', () => {}).end(input);
      const [code, output] = await Promise.all([waitForExit(child), text(child.stdout)]);
      return { code, output };
    },
    start: (line) => startProgram(['env', ...bash, line]),
  };
}
