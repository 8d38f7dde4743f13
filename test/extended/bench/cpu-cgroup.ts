import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { removeCgroup } from './cgroup.ts';

/** A CPU cgroup (v1 or v2) with the weight that the kubelet gives to a CPU request. */
export interface CpuCgroup {
  /** Moves a running process into the cgroup, with all its threads. */
  add(pid: number): void;
  /** Returns a command that runs `command` in the cgroup from its start. */
  wrap(command: readonly string[]): [string, ...string[]];
  /** Waits until the cgroup is empty and removes it. */
  close(): Promise<void>;
}

const V1_ROOT = '/sys/fs/cgroup/cpu';
const V2_ROOT = '/sys/fs/cgroup';
/** The default period of both the kernel and the kubelet. */
const PERIOD_MICROSECONDS = 100_000;
let made = 0;

function hasV1(): boolean {
  return existsSync(join(V1_ROOT, 'cpu.shares'));
}

/** Returns the reason why CPU cgroups cannot be created, or `null`. */
export function checkCpuCgroupSupport(): string | null {
  const controllers = join(V2_ROOT, 'cgroup.subtree_control');
  const hasV2 = existsSync(controllers) && /\bcpu\b/.test(readFileSync(controllers, 'latin1'));
  return hasV1() || hasV2 ? null : 'the CPU controller is not enabled for child cgroups';
}

/** The conversions are the kubelet's `MilliCPUToShares` and `getCPUWeight`. This requires root. */
export function openCpuCgroup(requestMillicores: number, limitMillicores?: number): CpuCgroup {
  const shares = Math.max(2, Math.floor((requestMillicores * 1_024) / 1_000));
  const [root, file, value] = hasV1()
    ? [V1_ROOT, 'cpu.shares', shares]
    : [V2_ROOT, 'cpu.weight', 1 + Math.floor(((shares - 2) * 9_999) / 262_142)];
  made += 1;
  const folder = join(root, `quorum-probe-${process.pid}-cpu-${made}`);
  mkdirSync(folder);
  writeFileSync(join(folder, file), String(value));
  if (limitMillicores !== undefined) {
    const quota = (limitMillicores * PERIOD_MICROSECONDS) / 1_000;
    writeFileSync(join(folder, hasV1() ? 'cpu.cfs_quota_us' : 'cpu.max'), String(quota));
  }
  return {
    wrap: (command) => ['sh', '-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', folder, ...command],
    add: (pid) => writeFileSync(join(folder, 'cgroup.procs'), String(pid)),
    close: () => removeCgroup(folder),
  };
}
