/** The state of the test node on this machine, of which only one can exist. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the PID of the node's init process, or null if no node is up. */
export function findNodePid(): number | null {
  const library = join(import.meta.dirname, 'node/lib.sh');
  const script = '. "$1" && is_up && cat "$state/node.pid"';
  const { status, stdout } = spawnSync('bash', ['-c', script, 'bash', library], {
    encoding: 'utf8',
  });
  return status === 0 ? Number(stdout) : null;
}

/** Returns the reason why a node cannot start now, or null. */
export function findNodeObstacle(): string | null {
  if (process.getuid?.() !== 0) return 'the test node needs root';
  if (!existsSync('/sys/fs/cgroup/memory'))
    return 'the test node needs cgroup v1, which this machine does not have: use --provider=kind';
  if (findNodePid() !== null)
    return 'another test node is up: end it with test/extended/cluster/node/down when nobody uses it';
  return null;
}
