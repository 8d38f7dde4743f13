import type * as z from 'zod';
import type { RefusalCode } from '../problems/write-effects.ts';
import { type DataHistory, type DataReading, recordDataReading } from './data-readings.ts';
import type { serverStatusSchema } from './server-status-schema.ts';
import type { Immutable } from './vocabulary.ts';

/** The local server's own status, in the same form for every system. A field is null if the server does not report it. */
export type ServerStatus = Immutable<z.infer<typeof serverStatusSchema>>;
/** One entry of the server's own member list. */
export type ServerMember = NonNullable<ServerStatus['members']>[number];
/** The counters that show whether the monitored server is still committing transactions. */
export type CommitProgress = NonNullable<ServerStatus['commits']>;
/** The state of a data server that replicates outside the quorum. It is the voter itself, or shares its pod. */
export type Replication = NonNullable<ServerStatus['replication']>;
/** What a voter knows about the primaries whose failover it votes on. */
export type Failover = NonNullable<ServerStatus['failover']>;
/** The server that one voter regards as the primary of a group. */
export type WatchedPrimary = NonNullable<Failover['primaries']>[number];
export type ServerState = ServerStatus['state'];
export type ServerRole = NonNullable<ServerStatus['role']>;
export type Redundancy = NonNullable<ServerStatus['redundancy']>;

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

/** The `reason` of a server that runs a script, which saved folders and the findings of sidecars contain. */
export const BLOCKED_BY_SCRIPT = 'a long-running script or module command blocks the server';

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
  if (warning === null && refusal === undefined) return null;
  return { reason: warning ?? 'the server reports that it rejects writes', code: refusal };
}

/**
 * Returns true if the server rejects requests because a shard of its cluster is unavailable. It
 * returns false for a server that cannot reach a majority of the voters.
 */
export function isStoppedByLostShard(status: ServerStatus | undefined): boolean {
  return status?.state === 'not-serving' && status.refusal === 'shard-unavailable';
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

/**
 * The local server counts as hung after this many consecutive status requests time out. A garbage
 * collection pause can cause one or two timeouts.
 */
export const MIN_TIMEOUTS = 3;
