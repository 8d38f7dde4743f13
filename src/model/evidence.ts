import type * as z from 'zod';
import type {
  envoyResponseSchema,
  memberReportSchema,
  srvrResponseSchema,
} from './evidence-schema.ts';
import type { ServerEvidence } from './server-status.ts';
import type { Address } from './socket.ts';
import type { Immutable } from './vocabulary.ts';

// The schema describes each field: what is saved of these answers is read by it.

/** What a server answers to `srvr`. */
export type SrvrResponse = Immutable<z.infer<typeof srvrResponseSchema>>;
/** A complete answer. */
export type ParsedSrvrResponse = Exclude<SrvrResponse, { kind: 'failed' }>;
export type ServingResponse = Extract<SrvrResponse, { kind: 'serving' }>;
export type ServerMode = ServingResponse['mode'];
export type SrvrFailure = Extract<SrvrResponse, { kind: 'failed' }>['reason'];

/** What is taken from the report of another member's probe. */
export type MemberReport = Immutable<z.infer<typeof memberReportSchema>>;
export type MemberPeer = MemberReport['peers']['entries'][number];

/** The entries of a list that were understood. */
export interface PartialList<Entry> {
  readonly entries: readonly Entry[];
  /** Whether these are all: only then does a missing entry say anything. */
  readonly isWhole: boolean;
}

/** How asking another member's probe ended. */
export type PeerResponse =
  | { readonly kind: 'answered'; readonly rttMs: number; readonly report: MemberReport }
  /** A report of which nothing is understood: the network is proven, and nothing else. */
  | { readonly kind: 'not-understood'; readonly rttMs: number; readonly reason: string }
  /** Not one byte came in time: the only answer that may speak for a cut network. */
  | { readonly kind: 'timeout'; readonly reason: string }
  | { readonly kind: 'refused' | 'reset' | 'http-error' | 'invalid'; readonly reason: string }
  /** The question never left, or this process stood still while it waited. */
  | { readonly kind: 'not-asked'; readonly reason: string };

export const PEER_RESPONSE_KINDS = [
  'answered',
  'not-understood',
  'timeout',
  'refused',
  'reset',
  'http-error',
  'invalid',
  'not-asked',
] as const satisfies readonly PeerResponse['kind'][];

/** What the mesh's proxy says of itself. */
export type EnvoyResponse = Immutable<z.infer<typeof envoyResponseSchema>>;
type EnvoyStatus = Extract<EnvoyResponse, { kind: 'answered' }>;
export type EnvoyPort = EnvoyStatus['ports'] extends ReadonlyMap<number, infer Port> ? Port : never;
/** The questions to the proxy's admin after the first, which may each stay without an answer. */
export type EnvoyPart = EnvoyStatus['tooLong'][number];
export type ConnectFailures = NonNullable<EnvoyStatus['connectFailures']>[number];
/** How the mesh's proxy hands a port's inbound connections to the application. */
export type InboundDelivery = EnvoyPort['delivery'];
export type InboundProtocol = EnvoyPort['protocol'];
export type OutboundTransport = EnvoyPort['sending'];
export type MtlsMode = EnvoyPort['mtls'];
export type LoopbackCause = EnvoyPort['causes'][number];
/** A resource of the mesh, such as a Sidecar. */
export type ResourceName = NonNullable<EnvoyPort['sidecar']>;

/** One source's newest answer. Times are of the agent's steady clock. */
export interface TimedResponse<Answer> {
  readonly answer: Answer;
  readonly atMs: number;
}

/** What asking one configured peer has shown so far. */
export interface PeerQueryHistory {
  readonly lastAnswerMs: number | null;
  /** Time-outs in a row up to now, and when the first of them was asked. */
  readonly timeouts: number;
  readonly silentSinceMs: number | null;
}

/** How young the newest report of a peer is. Times are of the agent's steady clock. */
export interface PeerReportTiming {
  /** The report's own time, which tells it from the one before; `null` where it gives none. */
  readonly at: string | null;
  /** When the round of questions began in which it was last given. */
  readonly askedMs: number;
  /** It was made after this; minus infinity for the first report of a peer. */
  readonly madeAfterMs: number;
  /** When the first report of an unbroken row in which the peer leads was received; `null` where it does not lead. */
  readonly leadsSinceMs: number | null;
}

/** The peers' probes: newest answers by member name, and what came before of each voting peer. */
export interface PeerQueryResults {
  readonly answers: ReadonlyMap<string, PeerResponse>;
  readonly history: ReadonlyMap<string, PeerQueryHistory>;
  readonly sights: ReadonlyMap<string, PeerReportTiming>;
}

/** Evidence beyond the socket table; a source that was not asked, or not yet, is `null`. */
export interface QueryResults {
  /** The local server's status, from `--ask server` or `--ask srvr`. */
  readonly server: ServerEvidence | null;
  readonly srvr: TimedResponse<SrvrResponse> | null;
  readonly envoy: TimedResponse<EnvoyResponse> | null;
  readonly peers: TimedResponse<PeerQueryResults> | null;
}

export const NO_QUERY_RESULTS: QueryResults = {
  server: null,
  srvr: null,
  envoy: null,
  peers: null,
};

/** A member whose probe is to be asked. */
export interface QueryableMember {
  readonly name: string;
  readonly addresses: readonly Address[];
  readonly voter: boolean;
}
