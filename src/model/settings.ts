import type { MeshKind } from './link.ts';
import type { PodIdentity } from './names.ts';
import type { Heartbeat, Profile } from './profile.ts';

export interface HostName {
  /** The name as configured, or the address in its shortest form. */
  readonly name: string;
  /** True where the name is an address itself and is never looked up. */
  readonly literal: boolean;
}

export interface MemberName extends HostName {
  readonly observer: boolean;
  /** Further hosts of the same member, as `a:2888:3888|b:2888:3888` of a members file gives; absent where it has one. */
  readonly also?: readonly HostName[];
}

/** Voters whose weights are added up; a quorum needs more than half of them. */
export interface VoteGroup {
  /** Of all servers of the group, those included that are no voters of the ensemble. */
  readonly totalWeight: number;
  /** By the voter's configured name. */
  readonly weights: ReadonlyMap<string, number>;
}

/** The groups of an ensemble whose votes are not equal; each voter is in one of them. */
export interface VoteWeights {
  readonly groups: readonly VoteGroup[];
}

/** What makes a quorum where it is not a majority of heads. */
export type QuorumVerifier =
  | { readonly kind: 'weights'; readonly groups: readonly VoteGroup[] }
  /** Of two voters one alone may be a quorum, by the word of a file of its own (`QuorumOracleMaj` of the server that `srvr` and the members file belong to). */
  | { readonly kind: 'oracle' };

/**
 * Whether these voters, by their configured names, make a quorum: more than half of the weight of more
 * than half of the groups, those without any weight left out (`QuorumHierarchical` there).
 */
export function isQuorum({ groups }: VoteWeights, voters: ReadonlySet<string>): boolean {
  const counting = groups.filter(({ totalWeight }) => totalWeight > 0);
  const won = counting.filter(({ totalWeight, weights }) => {
    let weight = 0;
    for (const [name, own] of weights) if (voters.has(name)) weight += own;
    return 2 * weight > totalWeight;
  });
  return 2 * won.length > counting.length;
}

/** Names of all voters. */
export function listWeightedVoters({ groups }: VoteWeights): string[] {
  return groups.flatMap(({ weights }) => [...weights.keys()]);
}

/** What is known of the ensemble before looking: its members, its size alone, or nothing. */
export type Ensemble =
  | {
      readonly kind: 'members';
      readonly members: readonly MemberName[];
      /** Absent where a majority of heads is what counts. */
      readonly verifier?: QuorumVerifier;
      /** Whether the leader takes clients, as the members file says it; absent where it does not. */
      readonly leaderServes?: boolean;
      /** On the port that carries the quorum, as the members file sets it; absent where it does not. */
      readonly heartbeat?: Pick<Heartbeat, 'everyMs' | 'bearsMs'>;
    }
  | { readonly kind: 'size'; readonly voters: number; readonly observers: number }
  | { readonly kind: 'unset' };

/** Figures of adaptive scanning. */
export interface ScanSettings {
  /** How often the cheap counters are read. */
  readonly hintIntervalMs: number;
  /** The least time between scans for a change. */
  readonly minIntervalMs: number;
  /** The most time between scans while they are cheap. */
  readonly maxIntervalMs: number;
  /** The most time between scans however costly they are. */
  readonly intervalCapMs: number;
  /** How long after a worse reading the confirming scan follows. */
  readonly confirmDelayMs: number;
  /** How long one slice of reading may hold the event loop, beyond the read it is in. */
  readonly sliceMs: number;
  /** The share of one core a scan may use while things change. */
  readonly busyShare: number;
  /** The share of one core a scan may use while nothing changes. */
  readonly idleShare: number;
  /** The most connection rows kept from one scan. */
  readonly rowCap: number;
}

/** The service under which the members are looked up, and who named it. */
export type ServiceName =
  | { readonly from: 'option' | 'hosts-file'; readonly name: string }
  /** The members are not given by a service. */
  | { readonly from: 'none' };

/** How the socket table is read: `auto` begins with /proc and goes on with netlink once both agree. */
export type SocketSourceName = 'auto' | 'proc' | 'netlink';

export type QuerySource = 'server' | 'srvr' | 'envoy' | 'peers';

/** What the pure judging needs to know; the same for the agent and for one look. */
export interface EvaluationSettings {
  readonly profile: Profile;
  /** What shows that it is this system; absent where the profile was chosen. */
  readonly profileBy?: string;
  readonly ensemble: Ensemble;
  readonly podName: string;
  /** Who the kubelet says this pod is. */
  readonly identity: PodIdentity;
  readonly service: ServiceName;
  /** Whether a leader serves clients; `null`: as the members file says, and else it does. */
  readonly leaderServes: boolean | null;
  /** `auto`: recognise the mesh by its listeners. */
  readonly mesh: 'auto' | MeshKind;
  /** How long the quorum link must have held before readiness is given; 0 for one look. */
  readonly settleMs: number;
  /** How long a queue, unread bytes or a missing peer must persist to count; 0 for one look. */
  readonly persistMs: number;
  readonly bootstrap: boolean;
  /** The uids that the server runs as; empty where its listeners are to tell. */
  readonly serverUids: readonly number[];
}

/** What one look alone is judged by: it believes what it sees, and nothing has to settle or persist. */
export const ONE_SHOT_SETTINGS = { settleMs: 0, persistMs: 0, bootstrap: false } as const;
