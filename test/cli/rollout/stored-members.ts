/** Builds three ZooKeeper members with a choice of volumes, in or out of their quorum. */
import type { TestContext } from 'node:test';
import type { Socket } from '../../../src/common/model/socket.ts';
import { listens, row } from '../../agent/connections/rows.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { type FakeMember, writeProcFolder } from './fake-rollout.ts';

const ADDRESSES = ['10.96.8.10', '10.96.6.11', '10.96.7.10'] as const;
const [, , LEADER] = ADDRESSES;

const DATA = { name: 'data', mountPath: '/data' };
const LOGS = { name: 'logs', mountPath: '/logs' };
const claim = (name: string, ordinal: number) => ({
  name,
  persistentVolumeClaim: { claimName: `${name}-zookeeper-${ordinal}` },
});

function createSpec(volumeMounts: object[], volumes: object[], env: object[] = []) {
  return {
    containers: [{ name: 'zookeeper', image: 'zookeeper:3.9', env, volumeMounts }],
    volumes,
  };
}

export type Storage = (ordinal: number) => object;

export const EPHEMERAL = {
  'an emptyDir': () => createSpec([DATA], [{ name: 'data', emptyDir: {} }]),
  'a generic ephemeral volume': () => createSpec([DATA], [{ name: 'data', ephemeral: {} }]),
  'no volume': () => createSpec([], []),
  'an emptyDir beside a claim for the logs': (ordinal) =>
    createSpec([DATA, LOGS], [{ name: 'data', emptyDir: {} }, claim('logs', ordinal)]),
  'a folder outside the claim': (ordinal) =>
    createSpec([DATA], [claim('data', ordinal)], [{ name: 'ZOO_DATA_LOG_DIR', value: '/datalog' }]),
} satisfies Record<string, Storage>;

export const PERSISTENT = {
  'a claim': (ordinal) => createSpec([DATA], [claim('data', ordinal)]),
  'a claim beside scratch space': (ordinal) =>
    createSpec([DATA, LOGS], [claim('data', ordinal), { name: 'logs', emptyDir: {} }]),
  'a hostPath': () => createSpec([DATA], [{ name: 'data', hostPath: { path: '/zookeeper' } }]),
} satisfies Record<string, Storage>;

export function listDeletedClaims(...ordinals: number[]): object[] {
  return ordinals.map((ordinal) => ({
    metadata: { name: `data-zookeeper-${ordinal}`, deletionTimestamp: '2026-01-01T00:00:00Z' },
  }));
}

function formatSrvr(mode: 'leader' | 'follower' | null): string {
  return mode === null
    ? 'This ZooKeeper instance is not currently serving requests\n'
    : `Zookeeper version: 3.9.3\nLatency min/avg/max: 0/0.0/0\nReceived: 2\nSent: 1\nConnections: 1\nOutstanding: 0\nZxid: 0x1\nMode: ${mode}\nNode count: 5\n`;
}

/** The members with the ordinals in `working` follow zookeeper-2. The others run, but reach no peer. */
export function listMembers(
  t: TestContext,
  storage: Storage,
  working: readonly number[],
  listeners: readonly Socket[] = [],
) {
  const followers = ADDRESSES.filter((address, at) => working.includes(at) && address !== LEADER);
  return ADDRESSES.map((address, at) => {
    const mode = !working.includes(at) ? null : address === LEADER ? 'leader' : 'follower';
    const sockets = [listens('*:2181'), listens(`${address}:3888`), ...listeners];
    if (mode === 'follower') sockets.push(row(`${address}:40000`, `${LEADER}:2888`));
    if (mode === 'leader')
      sockets.push(
        listens(`${LEADER}:2888`),
        ...followers.map((follower) => row(`${LEADER}:2888`, `${follower}:40000`)),
      );
    return {
      address,
      spec: storage(at),
      reads: [writeProcFolder(t, [fileText(sockets), fileText([])])],
      forward: { 2181: formatSrvr(mode) },
    } satisfies FakeMember;
  });
}
