import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { removeCgroup, wrapInCgroup } from './cgroup.ts';

/** A memory cgroup (v1 or v2) like the one that Kubernetes creates for a container. */
export interface MemoryCgroup {
  /** Wraps `command` so that it runs in the cgroup. */
  inside(command: readonly string[]): string[];
  /** Lists the processes in the cgroup. */
  pids(): number[];
  /** The working set, which Kubernetes uses for eviction: usage minus inactive page cache. */
  workingSetMiB(): number;
  /** Returns how often usage reached the limit and forced the kernel to reclaim memory. */
  limitHits(): number;
  /** Waits until the cgroup is empty and removes it. */
  close(): Promise<void>;
}

interface Version {
  readonly root: string;
  readonly limitFile: string;
  readonly usageFile: string;
  /**
   * The key for inactive page cache in `memory.stat`. In cgroup v1, only the key with the prefix
   * `total_` includes child cgroups.
   */
  readonly inactiveFile: string;
  hits(folder: string): number;
}

const V1: Version = {
  root: '/sys/fs/cgroup/memory',
  limitFile: 'memory.limit_in_bytes',
  usageFile: 'memory.usage_in_bytes',
  inactiveFile: 'total_inactive_file',
  hits: (folder) => Number(readFileSync(join(folder, 'memory.failcnt'), 'latin1')),
};
const V2: Version = {
  root: '/sys/fs/cgroup',
  limitFile: 'memory.max',
  usageFile: 'memory.current',
  inactiveFile: 'inactive_file',
  hits: (folder) => readStatistic(join(folder, 'memory.events'), 'max'),
};

const MIB = 2 ** 20;
let made = 0;

/** Returns the reason why memory cgroups cannot be created, or `null`. */
export function checkMemoryCgroupSupport(): string | null {
  try {
    const version = detectCgroupVersion();
    if (version === null) return 'there is no memory cgroup controller';
    const probe = join(version.root, `quorum-probe-${process.pid}-probe`);
    mkdirSync(probe);
    const usable = existsSync(join(probe, version.usageFile));
    rmdirSync(probe);
    return usable ? null : 'the memory controller is not enabled for child cgroups';
  } catch (error) {
    return `no memory cgroup can be made: ${error instanceof Error ? error.message : error}`;
  }
}

/** Creates a cgroup with the given memory limit. This requires root. */
export function openMemoryCgroup(limitMiB: number): MemoryCgroup {
  const version = detectCgroupVersion();
  if (version === null) throw new Error('there is no memory cgroup controller');
  made += 1;
  const folder = join(version.root, `quorum-probe-${process.pid}-${made}`);
  mkdirSync(folder);
  writeFileSync(join(folder, version.limitFile), String(limitMiB * MIB));
  return {
    inside: (command) => wrapInCgroup(folder, command),
    pids: () =>
      readFileSync(join(folder, 'cgroup.procs'), 'latin1').split('\n').filter(Boolean).map(Number),
    workingSetMiB() {
      const usage = Number(readFileSync(join(folder, version.usageFile), 'latin1'));
      const inactive = readStatistic(join(folder, 'memory.stat'), version.inactiveFile);
      return Math.max(0, usage - inactive) / MIB;
    },
    limitHits: () => version.hits(folder),
    close: () => removeCgroup(folder),
  };
}

function detectCgroupVersion(): Version | null {
  if (existsSync(join(V1.root, V1.usageFile))) return V1;
  const controllers = join(V2.root, 'cgroup.subtree_control');
  if (!existsSync(controllers)) return null;
  if (!/\bmemory\b/.test(readFileSync(controllers, 'latin1')))
    writeFileSync(controllers, '+memory');
  return V2;
}

function readStatistic(file: string, key: string): number {
  const line = readFileSync(file, 'latin1')
    .split('\n')
    .find((text) => text.startsWith(`${key} `));
  return Number(line?.slice(key.length + 1) ?? Number.NaN);
}
