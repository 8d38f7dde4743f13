/**
 * Keeps a test file's own traffic on this machine. The runner starts each file in a network namespace without
 * a route out, so a client that dials a pod from outside the fabric fails at once. Only downloads leave it.
 */
import { spawnSync } from 'node:child_process';
import { resolveTestPath } from '../../../runner/parts.ts';
import { run } from '../../../support/programs.ts';

const OFFLINE = resolveTestPath('../.ci/offline');
const RUNNER_NAMESPACE_VARIABLE = 'QUORUM_LAB_RUNNER_NAMESPACE';

/** The prefix is empty for a user who cannot create a namespace, because the tests that need pods are then skipped. */
export function buildIsolationPrefix(): string[] {
  if (spawnSync(OFFLINE, ['true']).status !== 0) return [];
  return ['env', `${RUNNER_NAMESPACE_VARIABLE}=/proc/${process.pid}/ns/net`, OFFLINE];
}

/** Runs a package manager with the network that the runner has. */
export function runDownload(command: string, args: readonly string[]): Promise<string> {
  const namespace = process.env[RUNNER_NAMESPACE_VARIABLE];
  return namespace === undefined
    ? run(command, args)
    : run('nsenter', [`--net=${namespace}`, command, ...args]);
}
