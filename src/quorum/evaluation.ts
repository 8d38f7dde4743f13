import type { Readiness } from '../model/readiness.ts';
import type { Counters } from '../model/report.ts';
import type { SocketTable } from '../model/socket.ts';
import type { HeartbeatsByPeer, PeerSilence } from './heartbeat.ts';
import type { AddressHistory } from './members.ts';
import type { RuleInput } from './peers.ts';
import type { ConfiguredPeer, QuorumStatus } from './quorum-status.ts';
import type { LastStableLinks, TrafficByPeer } from './traffic.ts';

/** One sample of the kernel's counters. */
export interface CounterSample {
  readonly atMs: number;
  readonly counters: Counters;
}

/** What one scan is judged by and leaves to the next. */
export interface PeerRecords {
  /** Addresses that members' names had, at this scan or before. */
  readonly addressHistory: AddressHistory;
  /** When the peers were last heard, where the kernel says it. */
  readonly heartbeats: HeartbeatsByPeer;
  /** Samples of the last two minutes, oldest first. */
  readonly counterSamples: readonly CounterSample[];
  /** What was exchanged with each peer, where the kernel says it. */
  readonly traffic: TrafficByPeer;
  /** When a link with each member last lived for longer than a handshake takes. */
  readonly lastStableLinks: LastStableLinks;
}

/** Where this member stands at one moment, with all that it was judged by. */
export interface ReadinessInput extends RuleInput, PeerRecords {
  readonly table: SocketTable;
  readonly quorumStatus: QuorumStatus;
  readonly peers: readonly ConfiguredPeer[];
  /** Peers that were heard at each heartbeat and are heard no more. */
  readonly silences: readonly PeerSilence[];
}

/** How far the bootstrap rule has come in this process; once ended, it is never applied again. */
export type Bootstrap =
  | { readonly kind: 'waiting' }
  | { readonly kind: 'given'; readonly sinceMs: number }
  | { readonly kind: 'ended' };

/** The same with what it means for clients: all that was judged, and all that the report explains. */
export interface Evaluation extends ReadinessInput {
  readonly readiness: Readiness;
  readonly bootstrap: Bootstrap;
}
