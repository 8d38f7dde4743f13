import type { MeshKind } from './link.ts';
import type { PodIdentity } from './names.ts';
import type { Heartbeat, Profile } from './profile.ts';
import type { WeightedVoterGroup } from './vote-weights.ts';

export interface HostName {
  /** The name as configured, or the address in its shortest form. */
  readonly name: string;
  /** True if the name is an IP address, which needs no DNS lookup. */
  readonly literal: boolean;
}

export interface ConfiguredEnsembleMember extends HostName {
  readonly observer: boolean;
  /** Additional hosts of a multi-address member, as in `a:2888:3888|b:2888:3888`. */
  readonly also?: readonly HostName[];
}

/** Defines a quorum other than a simple majority. */
export type QuorumVerifier =
  | { readonly kind: 'weights'; readonly groups: readonly WeightedVoterGroup[] }
  /**
   * In a cluster of two voters, an external tie-breaker file can allow one of them to form a quorum
   * alone (the server's `QuorumOracleMaj` class).
   */
  | { readonly kind: 'oracle' };

/**
 * What the configuration says about the cluster's members: their names, only their number, or
 * nothing.
 */
export type Ensemble =
  | {
      readonly kind: 'members';
      readonly members: readonly ConfiguredEnsembleMember[];
      /** Absent if a simple majority forms a quorum. */
      readonly verifier?: QuorumVerifier;
      /**
       * Whether the leader serves clients, if the server configuration in `--members-file` says so.
       */
      readonly leaderServes?: boolean;
      /** Whether the members use TLS between them, if the server configuration in `--members-file` says so. */
      readonly hasQuorumTls?: boolean;
      /**
       * The limit of connections per client address, if the server configuration in
       * `--members-file` sets one. Zero means no limit.
       */
      readonly maxClientConnections?: number;
      /**
       * The heartbeat interval and timeout between members, if the server configuration in
       * `--members-file` sets them.
       */
      readonly heartbeat?: Pick<Heartbeat, 'everyMs' | 'timeoutMs'>;
    }
  | { readonly kind: 'size'; readonly voters: number; readonly observers: number }
  | { readonly kind: 'unset' };

/**
 * Controls how often the sidecar scans the pod's TCP sockets, and how much CPU the scans may use.
 */
export interface ScanSettings {
  /**
   * How often the kernel's TCP counters are read. They are cheap to read, and a change in them
   * triggers a socket scan.
   */
  readonly hintIntervalMs: number;
  /**
   * The minimum interval between socket scans that are triggered by a change in the kernel's TCP
   * counters.
   */
  readonly minIntervalMs: number;
  /**
   * The maximum interval between socket scans. It is extended if scanning that often would exceed
   * the CPU budget.
   */
  readonly maxIntervalMs: number;
  /** The maximum interval between scans, regardless of their cost. */
  readonly intervalCapMs: number;
  /**
   * If a scan finds that the member's health got worse, a second scan confirms it after this delay.
   */
  readonly confirmDelayMs: number;
  /** How long a scan may block the event loop before it yields. */
  readonly sliceMs: number;
  /** The fraction of one CPU core that scans may use while the pod's connections are changing. */
  readonly busyShare: number;
  /** The fraction of one CPU core that scans may use while the pod's connections are stable. */
  readonly idleShare: number;
  /** The maximum number of connections that one scan keeps. */
  readonly rowCap: number;
}

/** The headless Service that publishes the members' names, and the source of its name. */
export type ServiceName =
  | { readonly from: 'option' | 'hosts-file'; readonly name: string }
  /** The members' names are not derived from a headless Service. */
  | { readonly from: 'none' };

/**
 * The kernel interface from which TCP sockets are read. `auto` starts with /proc, and switches to
 * netlink once both have returned matching results.
 */
export type SocketSourceName = 'auto' | 'proc' | 'netlink';

export type StatusQueryTarget = 'server' | 'srvr' | 'envoy' | 'peers';

/** How certain it is that the profile fits the server. */
export type SystemRecognition =
  /** Nothing listens that could be a server, so the profile is only assumed. `otherPorts` are those of exporters. */
  | { readonly kind: 'no-server'; readonly otherPorts: readonly number[] }
  /** Nothing is evaluated. `reason` names the option that would help. */
  | { readonly kind: 'unknown'; readonly reason: string }
  | {
      /** A tentative match rests on one port. */
      readonly kind: 'tentative' | 'recognized';
      /** Names the ports that indicate the system. */
      readonly by: string;
      /** The profiles of further servers in the pod. */
      readonly others: readonly string[];
      /** The ports that the server may open for other purposes, such as metrics. */
      readonly extraPorts: readonly number[];
    };

/**
 * The settings for evaluating a member's health, in both the long-running sidecar and the `scan`
 * command.
 */
export interface EvaluationSettings {
  readonly profile: Profile;
  /**
   * How quorum-probe detected the monitored system, for example by its listening ports. Absent if
   * the user chose the profile.
   */
  readonly profileBy?: string;
  readonly ensemble: Ensemble;
  readonly podName: string;
  /** The pod's DNS identity, from the hosts file that the kubelet writes. */
  readonly identity: PodIdentity;
  /** True if the sockets may be those of a host with several members, because `--pod-ip` is absent or a loopback address. */
  readonly mayShareHost?: boolean;
  /** The ports on which the sidecar itself listens. Absent if they are unknown. */
  readonly sidecarPorts?: readonly number[];
  /** True if the pod's manifests enable TLS between the members. */
  readonly hasQuorumTls?: boolean | undefined;
  /**
   * True if the server is queried only by default or through `--also-ask`, and no login is
   * configured. A denied request is then only a note, because the user has not asked for it.
   */
  readonly isStatusOptional?: boolean;
  /** True if the caller sees all members, and therefore decides by itself whether a shard may be lost. */
  readonly isJudgedWithPeers?: boolean;
  /** True if `ensemble` comes from the server's own configuration file. */
  readonly hasMembersFile?: boolean;
  /** Says why the members file cannot be used yet. Nothing is evaluated until it can. */
  readonly missingMembersFile?: string | undefined;
  /** Absent if the user chose the profile. */
  readonly recognition?: SystemRecognition | undefined;
  readonly service: ServiceName;
  /**
   * Whether the leader serves clients. If null, the value comes from the server configuration in
   * `--members-file`, and defaults to true.
   */
  readonly leaderServes: boolean | null;
  /**
   * The pod's service mesh. With `auto`, it is detected from the ports on which its proxy listens.
   */
  readonly mesh: 'auto' | MeshKind;
  /**
   * How long a member must be in the quorum before it becomes ready. Zero for a command that scans
   * only once.
   */
  readonly settleMs: number;
  /**
   * How long a queue backlog or a missing peer must last before it is reported as a problem. Zero
   * for a command that scans only once.
   */
  readonly persistMs: number;
  readonly bootstrap: boolean;
  /** True if the user has not set `bootstrap`. The sidecar then learns it from DNS while the kubelet probes `/readyz`. */
  readonly derivesBootstrap?: boolean | undefined;
  /** If the policy is unknown, the StatefulSet may wait for this pod, as with `OrderedReady`. */
  readonly podManagementPolicy?: PodManagementPolicy;
  /**
   * The UIDs that the monitored server runs as. If the list is empty, they are inferred from the
   * owners of the listening sockets.
   */
  readonly serverUids: readonly number[];
}

/**
 * The settings for commands that scan only once. Such a command cannot observe whether a state
 * lasts, so it reports readiness and problems without the usual delays.
 */
export const ONE_SHOT_SETTINGS = { settleMs: 0, persistMs: 0, bootstrap: false } as const;

export const POD_MANAGEMENT_POLICIES = ['OrderedReady', 'Parallel'] as const;
export type PodManagementPolicy = (typeof POD_MANAGEMENT_POLICIES)[number];
