import type { ServerSockets } from '../model/link.ts';
import type { Observation } from '../model/observation.ts';
import type { EvaluationSettings } from '../model/settings.ts';
import type { Address } from '../model/socket.ts';
import type { ConditionTracker } from './conditions.ts';
import type { Member } from './members.ts';
import type { QueueStates } from './queues.ts';

/** What has lasted, as the judging of links needs it. */
export interface LinkHistory extends ConditionTracker {
  readonly queues: QueueStates;
  /** Whether this server's own process seems to stand still. */
  readonly isServerHung: boolean;
  /** Peers that fell silent for so long that their links on the port of the quorum count as broken. */
  readonly timedOutPeers: ReadonlySet<Address>;
  /** That port's role; `null` in a system without a quorum. */
  readonly quorumRole: string | null;
  /** Whether a link with another member has carried, now or in an earlier scan; a single scan takes it for granted. */
  readonly everLinked: boolean;
}

/**
 * What one moment shows, and who the members are. Each step of the judging adds to this one value: `Look` has what lasted,
 * `LookWithPeers` who is at the other ends, and `Situation` and `Scene` where this member stands.
 */
export interface Snapshot {
  readonly settings: EvaluationSettings;
  readonly observation: Observation;
  readonly sockets: ServerSockets;
  readonly members: readonly Member[];
  /** Voters of the ensemble; `null` where their number is not known. */
  readonly size: number | null;
  /** How many voters make a majority; `null` where that is not known, and for systems without one. */
  readonly majority: number | null;
}

/** The same with what has lasted: all that the quorum's rules judge by. */
export interface EvaluationInput extends Snapshot {
  readonly history: LinkHistory;
  /** Whether peers came from other addresses than their names have before. */
  readonly hadUnmatchedVotes: boolean;
  /** Addresses of members that links came in from before. */
  readonly confirmedAddresses: ReadonlySet<Address>;
}
