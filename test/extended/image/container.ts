import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../../deploy/tools.ts';

/** An image's program that runs in its own namespaces, as under a container engine. */
export interface Container {
  /** The program's process ID on the host. */
  readonly pid: number;
  readonly output: () => string;
  /** Resolves to the program's exit code. */
  readonly ended: Promise<number | null>;
  /** Runs a script with this machine's Node.js in the container's network and returns what it printed. */
  readonly inNetwork: (script: string) => string;
  /** Requests a graceful shutdown. */
  readonly stop: () => void;
  /** Kills the container if it is still running. */
  readonly discard: () => void;
}

/**
 * The container has a read-only root, its own PID namespace, loopback and one unconnected
 * interface. It has no capabilities and cannot gain privileges.
 */
const START = `
set -e
root=$1 user=$2
shift 2
ip link set lo up
ip link add eth0 mtu 1450 type veth peer name eth1
ip link set eth1 up
ip link set eth0 up
ip address add 192.0.2.7/24 dev eth0
mount --bind "$root" "$root"
mount -o remount,bind,ro "$root"
mount -t proc proc "$root/proc"
mount -t sysfs -o ro sysfs "$root/sys"
exec setpriv --no-new-privs unshare --root="$root" --wd=/app --setuid="$user" --setgid="$user" "$@"
`;

function findChildPid(pid: number): number | null {
  try {
    const [first = ''] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ');
    return first === '' ? null : Number(first);
  } catch {
    return null;
  }
}

async function waitForStart(
  child: ChildProcess,
  program: string,
  output: () => string,
): Promise<number> {
  for (let tries = 0; tries < 500; tries++) {
    const pid = child.pid === undefined ? null : findChildPid(child.pid);
    if (pid !== null && readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith(program))
      return pid;
    if (child.exitCode !== null) break;
    await sleep(20);
  }
  throw new Error(`the container did not start: ${output()}`);
}

/** Starts a program of an unpacked image. Needs root. */
export async function startContainer(
  root: string,
  user: string,
  command: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<Container> {
  const namespaces = ['--mount', '--net', '--pid', '--fork', '--kill-child'];
  const args = [...namespaces, 'sh', '-c', START, 'sh', root, user, ...command];
  const path = process.env['PATH'] ?? '';
  const child = spawn('unshare', args, {
    env: { ...env, PATH: path },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
    });
  }
  const output = () => text;
  const ended = new Promise<number | null>((resolve) => child.on('exit', resolve));
  const pid = await waitForStart(child, command[0] ?? '', output);
  return {
    pid,
    output,
    ended,
    inNetwork: (script) =>
      run('nsenter', [
        '--net',
        '--target',
        String(pid),
        process.execPath,
        '--input-type=module',
        '-e',
        script,
      ]),
    stop: () => process.kill(pid, 'SIGTERM'),
    discard: () => child.kill('SIGKILL'),
  };
}
