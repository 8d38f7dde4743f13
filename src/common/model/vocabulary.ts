/**
 * The version of the report schema. It increases when a field is removed or changes its meaning. New fields and
 * values do not increase it, because readers treat anything they do not recognize as unknown.
 */
export const SCHEMA_VERSION = 1;

export const HEALTH_VERDICTS = ['healthy', 'degraded', 'broken', 'unknown'] as const;
export type Verdict = (typeof HEALTH_VERDICTS)[number];
export const MEMBER_ROLES = [
  'leader',
  'learner',
  'looking',
  'standalone',
  'absent',
  'member',
  'unknown',
] as const;
export type MemberRole = (typeof MEMBER_ROLES)[number];

/** A server with these roles has joined a quorum, although its connections may have stalled since. */
export function isLeaderOrLearner(role: string): boolean {
  return role === 'leader' || role === 'learner';
}

/** Formats a role for display. Reports use `learner` for both followers and observers. */
export function formatRole(role: string): string {
  return role === 'learner' ? 'follower' : role;
}

export const CHECK_STATUSES = ['pass', 'warn', 'fail', 'unknown'] as const;
/**
 * The states of a shutdown that the server's preStop hook has requested. `held`: the sidecar is
 * delaying the shutdown. `going`: the sidecar has responded, and the server is about to stop.
 */
export const SHUTDOWN_REQUEST_STATES = ['held', 'going'] as const;
export type ShutdownRequestState = (typeof SHUTDOWN_REQUEST_STATES)[number];
/**
 * Whether a peer is reachable over the network. `answered` means that its sidecar responded or that
 * its data arrived recently. The `unanswered` values say what got no response: a connection
 * attempt, sent data, or a request to its sidecar.
 */
export const PEER_REACHABILITY_STATES = [
  'answered',
  'connection-unanswered',
  'data-unanswered',
  'probe-unanswered',
  'unknown',
] as const;
export type PeerReachabilityState = (typeof PEER_REACHABILITY_STATES)[number];

export const PEER_STATUSES = [
  'linked',
  'connecting',
  'stalled',
  'syncing',
  'not-serving',
  'missing',
  'unknown',
] as const;

/** The states of a voting member. Only a `working` member counts toward the quorum. */
export const VOTER_STATES = ['working', 'syncing', 'out', 'unknown'] as const;
export type VoterState = (typeof VOTER_STATES)[number];

/** The ways in which a server can fail to work, as observed from inside its own pod. */
export const SERVER_FAULTS = [
  'not-running',
  'port-closed',
  'hung',
  'syncing',
  'not-serving',
  'commits-stalled',
  'wrong-primary',
] as const;
export type ServerFault = (typeof SERVER_FAULTS)[number];

export const SERVER_MODES = ['leader', 'follower', 'observer', 'standalone', 'read-only'] as const;

/**
 * The mesh's mutual TLS modes for an inbound port. `not-captured` means that the traffic bypasses
 * the proxy. With `disable`, an Istio Sidecar resource may still terminate the user's own TLS.
 */
export const MTLS_MODES = ['strict', 'permissive', 'disable', 'not-captured', 'unknown'] as const;

/**
 * The possible reasons why an Istio proxy forwards inbound connections to localhost instead of the
 * pod's IP address. That was the default before Istio 1.10.
 */
export const LOOPBACK_FORWARDING_CAUSES = [
  'istio-before-1.10',
  'inbound-passthrough-disabled',
  'inbound-traffic-policy-localhost',
  'sidecar-default-endpoint',
] as const;

/** Makes a type deeply read-only. */
export type Immutable<Value> =
  Value extends ReadonlyMap<infer Key, infer Item>
    ? ReadonlyMap<Key, Immutable<Item>>
    : { readonly [Key in keyof Value]: Immutable<Value[Key]> };

/** Why the hold lets a server stop although the stop is not known to be safe. */
export type StopRelease =
  | 'not-running'
  | 'no-vote'
  | 'not-in-cluster'
  | 'indispensable'
  | 'no-quorum'
  | 'unconfirmed'
  | 'unknown';

/**
 * How a member shows that it works.
 * - `server`: its server has said so recently.
 * - `sockets`: its sockets show it, and its server is not asked or has no status request.
 * - `unanswered`: its sockets show it, but its server has not answered.
 * - `none`: nothing shows it.
 */
export const VOTE_EVIDENCE = ['server', 'sockets', 'unanswered', 'none'] as const;
export type VoteEvidence = (typeof VOTE_EVIDENCE)[number];

/**
 * Why a server's digest check shows neither a difference nor a match.
 * - `pending`: the check has no result yet, or its latest response was lost or not understood.
 * - `unproven`: a transaction has raised no mismatch, but nothing shows that the server compares digests.
 * - `unavailable`: the server has said that it compares no digests, or does not reveal the result.
 * - `oversized`: the response that contains the result exceeds the size limit.
 */
export const DIGEST_GAPS = ['pending', 'unproven', 'unavailable', 'oversized'] as const;
export type DigestGap = (typeof DIGEST_GAPS)[number];

/** The result of a sidecar's latest requests to the other members' sidecars. */
export const PEER_SIDECARS_STATES = ['reachable', 'unreachable', 'not-asked'] as const;
export type PeerSidecarsState = (typeof PEER_SIDECARS_STATES)[number];

/**
 * Whether a member's sockets show heartbeats to or from an elected coordinator. `late` means that one
 * is overdue, and `stopped` that several are. The values are ordered from best to worst.
 */
export const COORDINATOR_HEARTBEATS = ['recent', 'late', 'stopped', 'never-seen'] as const;
export type CoordinatorHeartbeats = (typeof COORDINATOR_HEARTBEATS)[number];

export const SERVER_STATES = [
  /** The server reports that it is part of a working cluster. This can be stale after a network partition. */
  'serving',
  /** The server reports that it cannot serve, for example because it has no leader or is sealed. */
  'not-serving',
  /** The server listens but did not respond before the timeout. */
  'unresponsive',
  /** The server rejected the credentials, or requires credentials that quorum-probe does not have. */
  'unauthorized',
  /** The request failed in another way, or quorum-probe did not understand the response. */
  'unknown',
] as const;

export const SERVER_ROLES = ['leader', 'follower', 'observer', 'standalone'] as const;

/**
 * The maximum length of a member list that a server reports. A longer list is ignored, because no
 * supported system recommends more members.
 */
export const MAX_SERVER_MEMBERS = 1_000;

/**
 * What a server has shown about the copies of the data that its stop affects, from best to worst.
 * - `replicated`: all that data has a working copy on another member.
 * - `unreplicated`: some data is configured to have no second copy.
 * - `degraded`: some of the configured copies are missing.
 * - `unavailable`: some data has no working copy at all.
 */
export const REDUNDANCY_LEVELS = ['replicated', 'unreplicated', 'degraded', 'unavailable'] as const;

/** An `unassigned` server is responsible for no data. */
export const REPLICATION_ROLES = ['primary', 'replica', 'unassigned', 'unknown'] as const;

/** A primary is `lost` if the voter has regarded it as down for longer than a failover takes. */
export const PRIMARY_STATES = ['working', 'unsettled', 'lost'] as const;
