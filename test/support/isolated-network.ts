import { spawnSync } from 'node:child_process';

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

/** The `skip` option of a test that uses `UNSHARE_ARGS`. In CI, such a test fails instead. */
export const SKIP_WITHOUT_UNSHARE =
  !canUnshare && process.env['CI'] !== 'true' && 'needs unshare and ip';
