import type { Link, ServerSockets } from '../../common/model/link.ts';
import type { Observation } from '../../common/model/observation.ts';
import type { Ensemble, EvaluationSettings } from '../../common/model/settings.ts';
import type { Address } from '../../common/model/socket.ts';
import type { ConditionTracker } from './conditions.ts';
import type { Flag } from './flags.ts';
import type { Member } from './members/resolve-members.ts';

/**
 * Facts about the connections with other members that are tracked across scans of the socket table,
 * such as queues that do not drain and missed heartbeats.
 */
export interface PeerConnectionHistory extends ConditionTracker {
  readonly flags: ReadonlySet<Flag>;
  /** The addresses that the previous scan did not take for clients on the port that determines the quorum. */
  readonly peerAddresses: ReadonlySet<Address | null>;
  readonly queues: SocketQueueStates;
  /** True if the local server has stopped reading data or accepting connections. */
  readonly isServerHung: boolean;
  /** Peers that have missed so many heartbeats that their quorum connections count as broken. */
  readonly timedOutPeers: ReadonlySet<Address>;
  /** The connections over which a follower is still downloading a snapshot from the leader. */
  readonly syncingLinks: ReadonlySet<Link>;
  /**
   * The peers whose votes are not counted, because their own sidecars report that their servers are
   * syncing or not serving.
   */
  readonly faultyPeers: ReadonlyMap<Address, 'syncing' | 'not-serving'>;
  /**
   * The name of the port whose connections determine the quorum, such as `quorum` or `peer`. Null
   * if the system has no quorum.
   */
  readonly quorumRole: string | null;
  /**
   * True if a connection to another member has worked since the sidecar started. Always true if the
   * sockets are scanned only once.
   */
  readonly everLinked: boolean;
  /** The failures to connect to a peer that the previous scan found or still remembered. */
  readonly connectFailures: readonly {
    readonly kind: 'timeout' | 'handshake';
    readonly address: Address;
  }[];
}

/**
 * The settings, sockets, member list and history from which the local member's quorum status and
 * readiness are computed.
 */
export interface QuorumEvaluationInput {
  /**
   * The sidecar's settings. If `voterSource` is `server`, the configured member list in
   * `settings.ensemble` has been replaced with the list that the local server reports.
   */
  readonly settings: EvaluationSettings;
  readonly voterSource: 'server' | 'configuration';
  /**
   * The members in the sidecar's own configuration. They can differ from the members that the local
   * server reports.
   */
  readonly configuredEnsemble: Ensemble;
  readonly observation: Observation;
  readonly sockets: ServerSockets;
  readonly members: readonly Member[];
  /** The number of voters, or null if it is unknown. */
  readonly size: number | null;
  /** The number of voters that form a majority. Null if it is unknown or the system needs no majority. */
  readonly majority: number | null;
  readonly history: PeerConnectionHistory;
  /** True if the members are listed by the addresses of their Services instead of their pods. */
  readonly hasServiceAddresses: boolean;
  /**
   * True if earlier scans counted peers as voters although their IP addresses matched no member, as
   * happens behind NAT.
   */
  readonly hadUnmatchedVotes: boolean;
  /**
   * The member IP addresses that earlier scans saw as the source of an inbound connection. These
   * members are known not to be behind NAT.
   */
  readonly confirmedAddresses: ReadonlySet<Address>;
}

/** A receive queue or accept queue that has not shrunk since `sinceMs`. */
export interface QueueState {
  readonly sinceMs: number;
  /** The time of the latest scan that saw the queue. */
  readonly seenMs: number;
  /** The number of consecutive scans in which the queue did not shrink. */
  readonly readings: number;
  /** The latest queue length, in bytes or connections. */
  readonly level: number;
}

export type SocketQueueStates = ReadonlyMap<string, QueueState>;
