import type { Readiness } from '../model/readiness.ts';
import type { Counters } from '../model/report.ts';
import type { SocketTable } from '../model/socket.ts';
import type { Hearing, Silence } from './heartbeat.ts';
import type { NamedAddresses } from './members.ts';
import type { LookWithPeers } from './peers.ts';
import type { PeerStanding, Standing } from './standing.ts';
import type { Lived, Traffic } from './traffic.ts';

/** One sample of the kernel's counters. */
export interface CounterSample {
  readonly atMs: number;
  readonly counters: Counters;
}

/** What one scan is judged by and leaves to the next. */
export interface Carried {
  /** Addresses that members' names had, at this scan or before. */
  readonly named: NamedAddresses;
  /** When the peers were last heard, where the kernel says it. */
  readonly hearing: Hearing;
  /** Samples of the last two minutes, oldest first. */
  readonly samples: readonly CounterSample[];
  /** What was exchanged with each peer, where the kernel says it. */
  readonly traffic: Traffic;
  /** When a link with each member last lived for longer than a handshake takes. */
  readonly lived: Lived;
}

/** Where this member stands at one moment, with all that it was judged by. */
export interface Situation extends LookWithPeers, Carried {
  readonly table: SocketTable;
  readonly standing: Standing;
  readonly peers: readonly PeerStanding[];
  /** Peers that were heard at each heartbeat and are heard no more. */
  readonly silences: readonly Silence[];
}

/** How far the bootstrap rule has come in this process; once ended, it is never applied again. */
export type Bootstrap =
  | { readonly kind: 'waiting' }
  | { readonly kind: 'given'; readonly sinceMs: number }
  | { readonly kind: 'ended' };

/** The same with what it means for clients: all that was judged, and all that the report explains. */
export interface Scene extends Situation {
  readonly readiness: Readiness;
  readonly bootstrap: Bootstrap;
}
