import type { Pod } from './controller.ts';

/** A member's place in the set: its pod, while there is one, the server in it, and what is wrong with them. */
export interface Member {
  readonly ordinal: number;
  pod: Pod | null;
  /** When the pod has its address, and when its server listens. */
  addressAtMs: number;
  serverAtMs: number;
  /** When a pod that is deleted has gone. */
  goneAtMs: number;
  /** Cut off from the other members, or its server hangs; `null` while neither. */
  fault: { readonly kind: 'cut' | 'hung'; readonly sinceMs: number } | null;
  /** Whether the pod's template keeps its server from joining. */
  misconfigured: boolean;
  /** When the server is in the quorum, if the quorum lasts until then. */
  joinsAtMs: number;
  inQuorum: boolean;
  /** Since when `inQuorum` is what it is. */
  changedAtMs: number;
}

export function createMember(ordinal: number): Member {
  return {
    ...{ ordinal, pod: null, addressAtMs: 0, serverAtMs: 0, goneAtMs: 0 },
    ...{ fault: null, misconfigured: false, joinsAtMs: 0, inQuorum: false, changedAtMs: 0 },
  };
}

export function isDeleted({ pod }: Member): boolean {
  return pod?.metadata.deletionTimestamp !== undefined;
}

/** Whether a majority could use its server now. */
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
