import { getRefusalCode, type RefusalCode } from '../problems/write-effects.ts';
import { type DataHistory, type DataReading, recordDataReading } from './data-readings.ts';
import type { DigestGap } from './vocabulary.ts';
import type { VoterWeight } from './vote-weights.ts';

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
export type ServerState = (typeof SERVER_STATES)[number];

export const SERVER_ROLES = ['leader', 'follower', 'observer', 'standalone'] as const;
export type ServerRole = (typeof SERVER_ROLES)[number];

/**
 * The maximum length of a member list that a server reports. A longer list is ignored, because no
 * supported system recommends more members.
 */
export const MAX_SERVER_MEMBERS = 1_000;

/** One entry of the server's own member list. */
export interface ServerMember {
  /** DNS names or normalized IP addresses. Empty if the server has none, or only a wildcard address. */
  readonly hosts: readonly string[];
  /** True if `hosts` are separate addresses that the member uses together, and not names for one address. */
  readonly isMultihomed?: boolean | undefined;
  readonly voter: boolean;
  /**
   * True if the queried server marks this entry as itself. If no entry is marked, the local member
   * is found by comparing `hosts` with the pod's addresses.
   */
  readonly self: boolean;
  /** Absent if every voter has one vote. */
  readonly weight?: VoterWeight | undefined;
}

/** The counters that show whether the monitored server is still committing transactions. */
export interface CommitProgress {
  /** The last committed transaction. */
  readonly position: string;
  /** The number of entries that the server holds at `position`. */
  readonly entries?: number | undefined;
  /** The number of requests that are waiting. */
  readonly pending: number;
  /** The number of responses that the server has sent since it started. */
  readonly responses?: number | undefined;
  /**
   * True if quorum-probe's own test request timed out while waiting for a commit, and the server
   * has committed nothing since.
   */
  readonly isBlocked?: boolean | undefined;
}

/**
 * What a server has shown about the copies of the data that its stop affects, from best to worst.
 * - `replicated`: all that data has a working copy on another member.
 * - `unreplicated`: some data is configured to have no second copy.
 * - `degraded`: some of the configured copies are missing.
 * - `unavailable`: some data has no working copy at all.
 */
export const REDUNDANCY_LEVELS = ['replicated', 'unreplicated', 'degraded', 'unavailable'] as const;
export type Redundancy = (typeof REDUNDANCY_LEVELS)[number];

/** An `unassigned` server is responsible for no data. */
export const REPLICATION_ROLES = ['primary', 'replica', 'unassigned', 'unknown'] as const;

/** The state of a data server that replicates outside the quorum. It is the voter itself, or shares its pod. */
export interface Replication {
  readonly role: (typeof REPLICATION_ROLES)[number];
  /**
   * Null if the server is in sync with another one. Otherwise it is a phrase that follows the name of
   * the server, such as "has no synced replica".
   */
  readonly problem: string | null;
  /** True if the role is unknown because the server has rejected the login or denied the request. */
  readonly isDenied?: boolean | undefined;
  /** The system's own name for a primary together with its replicas. */
  readonly group?: string | undefined;
  /** The group of a primary whose voter watches several groups. `group` is then absent. */
  readonly watchedGroup?: string | undefined;
  /**
   * Whether the voter in the same pod sends clients to this server or to another working one. It is read
   * only for a primary that rejects writes, or whose voter watches several groups.
   */
  readonly isNamedPrimary?: boolean | undefined;
  /** Whether a primary writes its data to disk before it exits. Absent if that was not read. */
  readonly isPersistent?: boolean | undefined;
  /** True if no synced replica would take over from this primary by itself. */
  readonly needsManualFailover?: boolean | undefined;
  /** The hash slots whose keys are being moved from or to this server. */
  readonly openSlots?: readonly number[] | undefined;
  /** The folder to which a primary writes its data. */
  readonly dataFolder?: string | undefined;
  /** Explains why the primary may reject writes while this replica is stopped, as a clause. */
  readonly writeRisk?: string | undefined;
  /** True if the primary has other replicas, but none of them may take over its role. */
  readonly isLastCandidate?: boolean | undefined;
}

/** A primary is `lost` if the voter has regarded it as down for longer than a failover takes. */
export const PRIMARY_STATES = ['working', 'unsettled', 'lost'] as const;

/** The server that one voter regards as the primary of a group. */
export interface WatchedPrimary {
  readonly group: string;
  /** Identifies the server's process, because the voters can know one server by different addresses. */
  readonly id: string;
  readonly address: string;
  readonly state: (typeof PRIMARY_STATES)[number];
}

/** What a voter knows about the primaries whose failover it votes on. */
export interface Failover {
  /** Says that a primary is down or is being replaced, as a clause. Null if neither is the case. */
  readonly activity: string | null;
  /** True if the voters agree that a primary is down. */
  readonly isPrimaryDown?: boolean | undefined;
  /** The ports of the primaries, which may differ from those in the profile. */
  readonly ports: readonly number[];
  readonly primaries?: readonly WatchedPrimary[] | undefined;
  /** One clause for each working primary that no replica could take over from. */
  readonly obstacles?: readonly string[] | undefined;
  /** One clause for each working primary whose role would go to a replica that has never synced. */
  readonly dataRisks?: readonly string[] | undefined;
  /** The number of voters that this voter counts, including itself. Present only if it cannot reach all of them. */
  readonly knownVoters?: number | undefined;
}

/** The local server's own status, in the same form for every system. A field is null if the server does not report it. */
export interface ServerStatus {
  readonly state: ServerState;
  /** Explains any state other than `serving`, as a clause such as "the server is sealed". */
  readonly reason: string | null;
  /**
   * Why the server deliberately rejects requests although it is in a quorum, for example because
   * its database is full.
   */
  readonly warning: string | null;
  /** The fixed code of `warning`, which decides whether writes fail. */
  readonly refusal?: RefusalCode | undefined;
  /** Stands for the `refusal` in the folders that release 0.6.0 saved. */
  readonly blocksWrites?: boolean | undefined;
  /** Present if the server answered, but withheld what would show a `refusal`. The clause says what is missing. */
  readonly unreadRefusal?: string | undefined;
  /** Present if the server repeatedly fails to serve a new connection. `reason` is a clause. */
  readonly connectionRefusal?: { readonly code: RefusalCode; readonly reason: string } | undefined;
  /** Explains why stopping this server would cause an outage even if a majority of the voters remained. */
  readonly stopRisk: string | null;
  /** True if the `stopRisk` is a part of normal operation, so that it holds a stop but is no fault. */
  readonly isStopRiskRoutine?: boolean | undefined;
  /** Present if the server answered, but withheld what would show a `stopRisk`. The clause says what is missing. */
  readonly unreadStopRisk?: string | undefined;
  /** True if `unreadStopRisk` is due to a permission that the login lacks. */
  readonly isPermissionMissing?: boolean | undefined;
  /** Absent if the server has not shown it. */
  readonly redundancy?: Redundancy | undefined;
  /** Absent unless a data server with the role of a primary or a replica was asked. */
  readonly replication?: Replication | undefined;
  readonly failover?: Failover | undefined;
  /** True if the server serves clients, but would not act on a failure at present. */
  readonly isVoteSuspended?: boolean | undefined;
  readonly role: ServerRole | null;
  /**
   * The leader's DNS name or normalized IP address. The leader can be the queried server itself.
   */
  readonly leader: string | null;
  /** Servers with different IDs belong to different clusters. */
  readonly clusterId: string | null;
  readonly commits: CommitProgress | null;
  /** The complete member list, with at least one voter. */
  readonly members: readonly ServerMember[] | null;
  /**
   * The DNS names or normalized IP addresses of the voters that are too far behind to help commit a
   * write. Absent unless the server is a leader that reports its followers' progress.
   */
  readonly laggingVoters?: readonly string[] | undefined;
  /**
   * The normalized IP addresses of the members that currently have a vote, if the cluster chooses them
   * among the eligible members. An entry is null if the server knows no address for that voter.
   */
  readonly activeVoters?: readonly (string | null)[] | undefined;
  /** True if the server knows no other member, not even a failed one. A `members` list with one entry says the same. */
  readonly isAlone?: boolean | undefined;
  /** How many peers' heartbeats reach the server. Absent unless the system gossips. */
  readonly livePeers?: number | undefined;
  /** The normalized IP addresses of the peers that the server regards as down. */
  readonly downPeers?: readonly string[] | undefined;
  /** The normalized IP addresses of the other nodes that own data or are about to, whether up or down. */
  readonly ringPeers?: readonly string[] | undefined;
  /** The normalized IP addresses of the nodes that have left the cluster for good. */
  readonly departedPeers?: readonly string[] | undefined;
  /** True if the server has told its peers that it is down, although it still serves clients. */
  readonly isMarkedDown?: boolean | undefined;
  /** True if the response is invalid in the protocol, which no missing login or TLS setting explains. */
  readonly isGarbled?: boolean | undefined;
  /** True if the request timed out, and the server may have been waiting for another member. */
  readonly isAwaitingPeer?: boolean | undefined;
  /**
   * Whether the server's own comparison of its data with the leader's has found a difference. Absent
   * if the server makes no such comparison or does not reveal the result.
   */
  readonly hasDigestMismatch?: boolean | undefined;
  /** Why `hasDigestMismatch` is absent, in a system whose servers can compare digests. */
  readonly digestGap?: DigestGap | undefined;
  /** True if the server denied a request that had a login or TLS settings. */
  readonly isLoginRejected?: boolean | undefined;
  /** The path of a request for details that the server denied, although it reported its state. */
  readonly deniedRequest?: string | undefined;
  /**
   * Present if the status is unknown because the cluster's configuration does not support the
   * request. The sentences say how to change that.
   */
  readonly unsupportedRemedy?: string | undefined;
  /** Explains why the servers form no quorum in their configuration, as a clause. */
  readonly noQuorum?: string | undefined;
  /** True if only `members` would show whether a server that serves also votes, and the latest response lacks it. */
  readonly areVotesUnread?: boolean | undefined;
  /** True if the servers agree on `members` through the quorum, instead of each reading its own file. */
  readonly isMemberListDynamic?: boolean | undefined;
  /**
   * True if the servers replicate their membership but only the leader reports it, and `members` comes
   * from the leader's latest response. The sidecar then shares the list with the other sidecars.
   */
  readonly isMemberListLeaderOnly?: boolean | undefined;
  /** The interval between heartbeats, if the server reveals that it is longer than the profile assumes. */
  readonly heartbeatMs?: number | undefined;
}

/**
 * The local server's latest status, and how long it has had that status. Times come from the
 * monotonic clock.
 */
export interface TrackedServerStatus {
  readonly status: ServerStatus;
  readonly atMs: number;
  /** The number of consecutive polls that returned this state, including the latest. */
  readonly consecutive: number;
  /** How long requests have been waiting without any progress, up to `atMs`. Zero if the server makes progress. */
  readonly stalledMs: number;
  /** Absent until the server has given the same reading twice in a row in its current state. */
  readonly data?: DataHistory | undefined;
  /** True if the server reported its state in an earlier poll, but not in the latest one. */
  readonly wasReadable?: boolean | undefined;
}

/** Creates a status in which every field that `fields` omits is null. */
export function createServerStatus(
  state: ServerState,
  fields: Partial<Omit<ServerStatus, 'state'>> = {},
): ServerStatus {
  return {
    state,
    reason: null,
    warning: null,
    stopRisk: null,
    role: null,
    leader: null,
    clusterId: null,
    commits: null,
    members: null,
    ...fields,
  };
}

/**
 * Lists the DNS names of the members and the leader in the server's status. The sidecar resolves
 * them to find out which connection belongs to which member.
 */
export function listServerHostNames(evidence: TrackedServerStatus | null): string[] {
  if (evidence === null) return [];
  const { members, leader, laggingVoters = [] } = evidence.status;
  const hosts = [...(leader === null ? [] : [leader]), ...laggingVoters];
  return [...listMemberHostNames(members), ...hosts.filter(isDnsName)];
}

/** Lists the DNS names in a member list. */
export function listMemberHostNames(members: readonly ServerMember[] | null = null): string[] {
  return (members ?? []).flatMap(({ hosts }) => hosts).filter(isDnsName);
}

function isDnsName(host: string): boolean {
  return !/^[\d.]+$|:/.test(host);
}

/**
 * Combines the server's latest status with the previous result, to count repeated states and
 * measure how long commits have stalled. `previous` is null for the first poll.
 */
export function recordServerStatus(
  previous: TrackedServerStatus | null,
  latest: ServerStatus,
  atMs: number,
): TrackedServerStatus {
  // A server that is not serving may not report its configuration, so the last known one is kept.
  const noQuorum = latest.state === 'serving' ? undefined : previous?.status.noQuorum;
  const status = noQuorum === undefined ? latest : { ...latest, noQuorum };
  // A server may report that it is starting before it knows that it cannot report a full status.
  const wasReadable =
    status.unsupportedRemedy === undefined &&
    previous !== null &&
    (previous.wasReadable === true || isReadable(previous.status));
  const history = wasReadable && !isReadable(status) ? { wasReadable } : {};
  if (previous?.status.state !== status.state)
    return { ...history, status, atMs, consecutive: 1, stalledMs: 0 };
  const before = readDataReading(previous.status);
  const data = recordDataReading(previous.data, before, readDataReading(status), atMs);
  return {
    ...history,
    status,
    atMs,
    ...(data && { data }),
    consecutive: previous.consecutive + 1,
    stalledMs: isStalled(previous.status.commits, status.commits, atMs - previous.atMs)
      ? previous.stalledMs + atMs - previous.atMs
      : 0,
  };
}

/** Returns null for a standalone server, because its positions are unrelated to the ensemble's. */
export function readDataReading({ commits, role }: ServerStatus): DataReading | null {
  return commits?.entries === undefined || role === 'standalone'
    ? null
    : { position: commits.position, entries: commits.entries };
}

/** Returns why the server rejects requests, as a clause and with its code if it has one. */
export function findRefusal(
  status: ServerStatus,
): { readonly reason: string; readonly code: RefusalCode | undefined } | null {
  const { warning, refusal, failover } = status;
  if (failover?.isPrimaryDown && refusal === undefined)
    return {
      reason: `no server accepts writes, because ${failover.activity}`,
      code: 'primary-down',
    };
  const code = getRefusalCode(status);
  if (warning === null && code === undefined) return null;
  return { reason: warning ?? 'the server reports that it rejects writes', code };
}

/** Returns true if the server has answered and its answer was understood. */
export function isReadable(status: ServerStatus | undefined): boolean {
  const state = status?.state;
  return state === 'serving' || state === 'not-serving';
}

/**
 * A server counts as lightly loaded up to this response rate. Such a server answers reads in under
 * a millisecond, so a lasting request queue indicates a stall.
 */
const MAX_QUIET_RESPONSES_PER_SECOND = 50;

/**
 * Returns true if the server had pending requests but committed nothing between two polls.
 *
 * A healthy server under heavy read load also fits that description. A busy server therefore counts
 * as stalled only if quorum-probe's own test request timed out too.
 */
function isStalled(
  before: CommitProgress | null,
  now: CommitProgress | null,
  elapsedMs: number,
): boolean {
  if (before === null || now === null) return false;
  if (before.pending === 0 || now.pending === 0 || now.position !== before.position) return false;
  const responses = (now.responses ?? 0) - (before.responses ?? 0);
  return (
    now.isBlocked === true ||
    responses <= MAX_QUIET_RESPONSES_PER_SECOND * Math.max(1, elapsedMs / 1_000)
  );
}
