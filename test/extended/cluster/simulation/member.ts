import type { Pod } from './controller.ts';

/** One ordinal of the StatefulSet, with its pod, its server and its current fault. */
export interface Member {
  readonly ordinal: number;
  pod: Pod | null;
  /** When the pod has its address, and when its server listens. */
  addressAtMs: number;
  serverAtMs: number;
  /** The time at which a terminating pod disappears. */
  goneAtMs: number;
  fault: { readonly kind: 'partitioned' | 'hung'; readonly sinceMs: number } | null;
  /** Whether the pod's template keeps its server from joining. */
  misconfigured: boolean;
  /** The time at which the server will have joined, if the quorum lasts. */
  joinsAtMs: number;
  inQuorum: boolean;
  /** The time of the last change of `inQuorum`. */
  changedAtMs: number;
}

export function createMember(ordinal: number): Member {
  return {
    ordinal,
    pod: null,
    addressAtMs: 0,
    serverAtMs: 0,
    goneAtMs: 0,
    fault: null,
    misconfigured: false,
    joinsAtMs: 0,
    inQuorum: false,
    changedAtMs: 0,
  };
}

export function isDeleted({ pod }: Member): boolean {
  return pod?.metadata.deletionTimestamp !== undefined;
}

/** Returns true if the server is running and able to take part in a quorum. */
export function canVote(member: Member, nowMs: number): boolean {
  const { pod, serverAtMs, fault, misconfigured } = member;
  const runs = pod !== null && !isDeleted(member) && nowMs >= serverAtMs;
  return runs && fault === null && !misconfigured;
}

export function countMajority(members: readonly Member[]): number {
  return Math.floor(members.length / 2) + 1;
}

export function getPodName({ ordinal }: Member): string {
  return `zookeeper-${ordinal}`;
}
