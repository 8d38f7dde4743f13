import type { Link, ServerSockets } from '../model/link.ts';
import type { Observation } from '../model/observation.ts';
import type { EvaluationSettings } from '../model/settings.ts';
import type { Address } from '../model/socket.ts';
import type { ConditionTracker } from './conditions.ts';
import type { Member } from './members.ts';
import type { QueueStates } from './queues.ts';

/** Facts about the connections that only a series of scans can establish. */
export interface LinkHistory extends ConditionTracker {
  readonly queues: QueueStates;
  /** True if the local server has stopped reading data or accepting connections. */
  readonly isServerHung: boolean;
  /** Peers that have missed so many heartbeats that their quorum connections count as broken. */
  readonly timedOutPeers: ReadonlySet<Address>;
  /** The links over which a follower is still receiving the leader's state. */
  readonly syncingLinks: ReadonlySet<Link>;
  /** Peers that have no vote because their own probes report a fault. */
  readonly faultyPeers: ReadonlyMap<Address, 'syncing' | 'not-serving'>;
  /** The role of the quorum port, or null if the system has no quorum. */
  readonly quorumRole: string | null;
  /** True if a link to another member has worked since the probe started. A one-shot scan assumes this. */
  readonly everLinked: boolean;
}

/** The evidence that the evaluation steps read. */
export interface EvaluationInput {
  /** `settings.ensemble` holds the server's own member list if `voterSource` is `server`. */
  readonly settings: EvaluationSettings;
  readonly voterSource: 'server' | 'configuration';
  readonly observation: Observation;
  readonly sockets: ServerSockets;
  readonly members: readonly Member[];
  /** The number of voters, or null if it is unknown. */
  readonly size: number | null;
  /** The number of voters that form a majority. Null if it is unknown or the system needs no majority. */
  readonly majority: number | null;
  readonly history: LinkHistory;
  /** True if the members are listed by the addresses of their Services instead of their pods. */
  readonly hasServiceAddresses: boolean;
  /** True if earlier scans counted votes from addresses that no member's name resolves to. */
  readonly hadUnmatchedVotes: boolean;
  /** Member addresses from which connections arrived in earlier scans. */
  readonly confirmedAddresses: ReadonlySet<Address>;
}
