import { chmodSync, copyFileSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { deployFolder } from '../../deploy/render.ts';
import { buildProgram } from '../../support/built-program.ts';
import { type Program, run, startProgram } from '../../support/programs.ts';
import { toolPath } from '../../support/tools.ts';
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
  start(line: string): Program;
}

/** Opens a shell that has `helm` and this checkout's `quorum-probe` on its PATH. */
export async function openShell(namespace: string): Promise<Shell> {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'quorum-probe-shell-')));
  registerCleanup(() => rmSync(folder, { recursive: true }));
  const program = resolve(buildProgram().path);
  const scripts = {
    'quorum-probe': `exec '${process.execPath}' '${program}' "$@"`,
    helm: `exec '${toolPath('helm')}' "$@"`,
  };
  for (const [name, line] of Object.entries(scripts)) {
    writeFileSync(join(folder, name), `#!/bin/sh\n${line}\n`);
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
    start: (line) => startProgram(['env', ...bash, line]),
  };
}
