import type * as z from 'zod';
import type {
  envoyResponseSchema,
  memberReportSchema,
  srvrResponseSchema,
} from './evidence-schema.ts';
import type { ServerMember, TrackedServerStatus } from './server-status.ts';
import type { Address } from './socket.ts';
import type { CheckResult } from './stop-checks.ts';
import type { Immutable } from './vocabulary.ts';

// The fields of the following types are documented with their schemas in evidence-schema.ts.

/** The result of sending the `srvr` status command to the local server. */
export type SrvrResponse = Immutable<z.infer<typeof srvrResponseSchema>>;
/** A response to the `srvr` status command that was received completely and could be parsed. */
export type ParsedSrvrResponse = Exclude<SrvrResponse, { kind: 'failed' }>;
export type ServingSrvrResponse = Extract<SrvrResponse, { kind: 'serving' }>;
export type ServerMode = ServingSrvrResponse['mode'];
export type StatusRequestFailureReason = Extract<SrvrResponse, { kind: 'failed' }>['reason'];

/** The fields that quorum-probe reads from the report of another member's sidecar. */
export type MemberReport = Immutable<z.infer<typeof memberReportSchema>>;
export type PeerInMemberReport = MemberReport['peers']['entries'][number];

/** A list from another member's report, without the entries that could not be parsed. */
export interface PossiblyIncompleteList<Entry> {
  readonly entries: readonly Entry[];
  /**
   * True if the list is complete. If false, the peer may have reported an entry that is missing
   * here.
   */
  readonly isWhole: boolean;
}

/** The result of requesting a report from another member's quorum-probe sidecar. */
export type PeerResponse =
  | {
      readonly kind: 'answered';
      readonly rttMs: number;
      readonly report: MemberReport;
      /**
       * A number that changes if anything in the report changes, other than its timestamp. It is
       * absent if the request was not part of a series of polls.
       */
      readonly revision?: number;
    }
  /** The peer sent a report that could not be parsed. This proves only that the network works. */
  | { readonly kind: 'not-understood'; readonly rttMs: number; readonly reason: string }
  /** Nothing arrived before the timeout. Only this result can indicate a network partition. */
  | { readonly kind: 'timeout'; readonly reason: string }
  | { readonly kind: 'refused' | 'reset' | 'invalid'; readonly reason: string }
  /** The kernel or a router has no route to the peer, or the peer's node does not answer ARP requests. */
  | { readonly kind: 'no-route'; readonly reason: string }
  | { readonly kind: 'http-error'; readonly status: number; readonly reason: string }
  /**
   * The result says nothing about the peer, because the request was never sent or the local sidecar
   * was suspended while it waited.
   */
  | { readonly kind: 'not-asked'; readonly reason: string };

export const PEER_RESPONSE_KINDS = [
  'answered',
  'not-understood',
  'timeout',
  'refused',
  'reset',
  'no-route',
  'http-error',
  'invalid',
  'not-asked',
] as const satisfies readonly PeerResponse['kind'][];

/** The mesh proxy's configuration and statistics. */
export type EnvoyResponse = Immutable<z.infer<typeof envoyResponseSchema>>;
type EnvoyStatus = Extract<EnvoyResponse, { kind: 'answered' }>;
export type EnvoyPortConfig =
  EnvoyStatus['ports'] extends ReadonlyMap<number, infer Port> ? Port : never;
/**
 * The name of an optional request to Envoy's admin API. If one of these requests fails, the other
 * responses are still used.
 */
export type EnvoyAdminRequestName = EnvoyStatus['tooLong'][number];
export type EnvoyConnectFailureCount = NonNullable<EnvoyStatus['connectFailures']>[number];
/** Where the mesh proxy forwards a port's inbound connections. */
export type InboundForwardingTarget = EnvoyPortConfig['delivery'];
export type InboundProtocol = EnvoyPortConfig['protocol'];
export type OutboundTlsConfig = EnvoyPortConfig['sending'];
export type PolicyDenial = NonNullable<EnvoyPortConfig['denial']>;
export type MtlsMode = EnvoyPortConfig['mtls'];
export type LoopbackForwardingCause = EnvoyPortConfig['causes'][number];
/** The namespace and name of an Istio resource, such as a Sidecar or a DestinationRule. */
export type IstioResourceName = NonNullable<EnvoyPortConfig['sidecar']>;

/**
 * The latest response from the local server, the mesh proxy or the other members' sidecars, with
 * its arrival time on the monotonic clock.
 */
export interface TimestampedResponse<Answer> {
  readonly answer: Answer;
  readonly atMs: number;
}

/** The recent results of requests to one peer. */
export interface PeerQueryHistory {
  readonly lastAnswerMs: number | null;
  /**
   * The number of consecutive timeouts. `silentSinceMs` is when the first of those requests was
   * sent.
   */
  readonly timeouts: number;
  readonly silentSinceMs: number | null;
}

/**
 * The times from which the age of another member's latest report is estimated. Fields that end in
 * `Ms` use the local monotonic clock, so clock skew between pods does not affect them.
 */
export interface PeerReportTiming {
  /**
   * The report's own timestamp, which distinguishes it from the previous report. Null if it has
   * none.
   */
  readonly at: string | null;
  /** The start of the latest poll that returned this report. */
  readonly askedMs: number;
  /**
   * A lower bound for the time at which the peer created the report. The value is negative infinity
   * for a peer's first report, because the age of that report is unknown.
   */
  readonly madeAfterMs: number;
  /** When the peer began to report itself as the leader. Null if the peer is not the leader. */
  readonly leadsSinceMs: number | null;
}

/**
 * The results of polling the other members' sidecars, by member name: the latest response, the
 * recent timeouts and the age of the latest report.
 */
export interface PeerQueryResults {
  readonly answers: ReadonlyMap<string, PeerResponse>;
  readonly history: ReadonlyMap<string, PeerQueryHistory>;
  readonly reportTimings: ReadonlyMap<string, PeerReportTiming>;
  /**
   * The number of peers that were left out because the cluster is too large. It is absent if there are
   * none. These peers have no entry in `answers`, so their announcements of a stop are not seen.
   */
  readonly unpolled?: number;
}

/**
 * The latest responses of the local server, Envoy and the peers' sidecars, which are queried if the
 * `--ask` flag enables them. Each field is null until its first query ends.
 */
export interface QueryResults {
  /** The local server's status, from `--ask server` or `--ask srvr`. */
  readonly server: TrackedServerStatus | null;
  readonly srvr: TimestampedResponse<SrvrResponse> | null;
  readonly envoy: TimestampedResponse<EnvoyResponse> | null;
  readonly peers: TimestampedResponse<PeerQueryResults> | null;
  /** The last member list of a leader, in a system where only the leader reports it. It never expires. */
  readonly leaderMembers?: readonly ServerMember[];
  /** The result of the test connections through a service mesh, if any could be made. */
  readonly meshTest?: MeshTestResult | null;
  readonly leaderPortTest?: LeaderPortTestState;
  /** The voters whose election port has failed the test before a stop, and still does. Absent in a mesh. */
  readonly blockedElectionPorts?: readonly string[];
}

/** The member's part in the test of the leader's port, which only ambient mode needs. */
export interface LeaderPortTestState {
  /** Present on a follower that can make the test. It is `unknown` without a recent test. */
  readonly leaderPort?: CheckResult;
  /** True if the test has failed repeatedly. */
  readonly isConfirmed?: boolean;
  /** True on a leader whose stop is being considered, because it cannot test its own port. */
  readonly requestsTest?: boolean;
}

export interface MeshTestResult {
  /** The running voters to which new connections fail repeatedly. */
  readonly failedPeers: readonly string[];
  /** The latest test of a further voter has failed, but not yet often enough for a finding. */
  readonly hasUnconfirmedFailure?: boolean;
}

export const NO_QUERY_RESULTS: QueryResults = {
  server: null,
  srvr: null,
  envoy: null,
  peers: null,
};

/** Another member from whose quorum-probe sidecar a report can be requested. */
export interface QueryableMember {
  /** True if only the server lists the first address, so that anyone who can add a member may have chosen it. */
  readonly isUnconfigured?: boolean;
  readonly name: string;
  readonly addresses: readonly Address[];
  readonly voter: boolean;
}
