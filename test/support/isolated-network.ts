import { spawnSync } from 'node:child_process';
import { ARE_TOOLS_REQUIRED } from './tools.ts';

/**
 * With these arguments, `unshare` runs a command in a new network namespace that has only loopback.
 * The command then sees no socket of the host or of another test.
 */
export const UNSHARE_ARGS: readonly string[] = [
  '--map-root-user',
  '--net',
  'sh',
  '-c',
  'ip link set lo up && exec "$@"',
  'sh',
];

const canUnshare = spawnSync('unshare', [...UNSHARE_ARGS, 'true']).status === 0;

/** The `skip` option of a test that uses `UNSHARE_ARGS`. If tools are required, it fails instead. */
export const SKIP_WITHOUT_UNSHARE = !canUnshare && !ARE_TOOLS_REQUIRED && 'needs unshare and ip';
