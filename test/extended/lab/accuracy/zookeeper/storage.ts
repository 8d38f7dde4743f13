/** Scenarios in which a disk stalls or fills up, or a member cannot load the leader's data. */
import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../../support/programs.ts';
import type { Member } from '../../harness/members.ts';
import { limitBandwidth } from '../../harness/network.ts';
import { getWorkspace } from '../../harness/workspace.ts';
import { storeData } from '../../systems/zookeeper/client.ts';
import type { Lab, Scenario } from '../types.ts';
import { type Roles, startZooKeeper, type ZooKeeperMember } from './ensemble.ts';

export const STORAGE_SCENARIOS: Readonly<Record<string, Scenario>> = {
  async 'fsync-leader'(lab) {
    const { leader, follower } = await startWithStallableDisks(lab);
    await stallDisk(leader);
    await lab.observe({ label: 'both followers commit', seconds: 20, victim: leader });
    await lab.stopMember(follower);
    await lab.observe({
      label: 'one follower stopped',
      seconds: 45,
      victim: leader,
      causes: ['commits-stalled'],
    });
    await resumeDisk(leader);
    await lab.recover();
  },
  async 'fsync-follower'(lab) {
    const { follower } = await startWithStallableDisks(lab);
    await stallDisk(follower);
    await lab.observe({
      seconds: 45,
      victim: follower,
      causes: ['commits-stalled', 'cannot-join-leader'],
    });
    await resumeDisk(follower);
    await lab.recover();
  },
  async 'fsync-all'(lab) {
    const { leader, members } = await startWithStallableDisks(lab);
    await Promise.all(members.map(stallDisk));
    await lab.observe({ seconds: 45, victim: leader, causes: ['commits-stalled'] });
    await Promise.all(members.map(resumeDisk));
    await lab.recover();
  },
  'full-leader': (lab) => fillDisk(lab, 'leader'),
  'full-follower': (lab) => fillDisk(lab, 'follower'),
  async 'long-sync'(lab) {
    const { leader, follower, other } = await startSlowSync(lab, ['initLimit=60']);
    await lab.observe({
      label: 'syncing',
      seconds: 36,
      victim: follower,
      causes: ['member-syncing'],
    });
    await lab.stopMember(other);
    await lab.observe({ label: 'the other follower stopped', seconds: 35, victim: leader });
  },
  async 'long-sync-defaults'(lab) {
    const { follower, members } = await startSlowSync(lab, []);
    await lab.observe({ seconds: 55, victim: follower, causes: ['member-syncing'] });
    await lab.stopFirstAllowed(members);
  },
  async 'epoch-loop'(lab) {
    const { follower, members } = await startZooKeeper(lab);
    await follower.server.stop('SIGKILL');
    await writeFile(join(follower.directory, 'data/version-2/acceptedEpoch'), '99');
    await follower.server.start();
    await lab.observe({ seconds: 48, victim: follower, causes: ['cannot-join-leader'] });
    await lab.stopFirstAllowed(members);
  },
  async 'jute-loop'(lab) {
    const { leader, follower, members } = await startZooKeeper(lab);
    await follower.server.stop('SIGKILL');
    await storeData(leader, 1);
    follower.jvm.push('-Djute.maxbuffer=20000');
    await follower.server.start();
    await lab.observe({ seconds: 48, victim: follower, causes: ['cannot-join-leader'] });
    await lab.stopFirstAllowed(members);
  },
};

/** Builds the library that a server must preload for `stallDisk`, and returns its path. */
export async function buildStallLibrary(): Promise<string> {
  const library = join(getWorkspace().directory, 'stall-fsync.so');
  await run('gcc', ['-shared', '-fPIC', join(import.meta.dirname, 'stall-fsync.c'), '-o', library]);
  return library;
}

export async function startWithStallableDisks(lab: Lab): Promise<Roles> {
  const library = await buildStallLibrary();
  return startZooKeeper(lab, {
    jvm: ['-Dzookeeper.forceSync=yes'],
    wrapper: ['env', `LD_PRELOAD=${library}`],
  });
}

export function stallDisk({ directory }: Member): Promise<void> {
  return writeFile(join(directory, 'stall'), '');
}

export function resumeDisk({ directory }: Member): Promise<void> {
  return rm(join(directory, 'stall'));
}

export function startWithSmallDisks(lab: Lab): Promise<Roles> {
  // Each server mounts a small volume in its own mount namespace, so no mount outlives it.
  const mount = 'mkdir -p data/version-2 && mount -t tmpfs -o size=4m data data/version-2';
  return startZooKeeper(lab, {
    wrapper: ['unshare', '--mount', 'sh', '-c', `${mount} && exec "$@"`, 'sh'],
  });
}

export async function useUpDisk(victim: ZooKeeperMember): Promise<void> {
  const filler = `/proc/${victim.server.pid}/cwd/data/version-2/filler`;
  await assert.rejects(writeFile(filler, Buffer.alloc(5_000_000)), { code: 'ENOSPC' });
  victim.writer.bytes = 4000;
}

async function fillDisk(lab: Lab, role: 'leader' | 'follower'): Promise<void> {
  const roles = await startWithSmallDisks(lab);
  const victim = roles[role];
  await useUpDisk(victim);
  await lab.observe({ seconds: 30, victim, causes: ['cannot-join-leader'] });
  await lab.stopFirstAllowed(roles.members);
}

/** Makes an empty follower download a snapshot of 10 MB at 1 Mbit/s, which takes over 80 s. */
async function startSlowSync(lab: Lab, configuration: readonly string[]): Promise<Roles> {
  const roles = await startZooKeeper(lab, {
    configuration,
    jvm: ['-Dzookeeper.forceSnapshotSync=true'],
  });
  const { leader, follower } = roles;
  await follower.server.stop('SIGKILL');
  await rm(join(follower.directory, 'data/version-2'), { recursive: true });
  await storeData(leader, 10);
  await limitBandwidth(leader, follower, '1mbit');
  await follower.server.start();
  return roles;
}
