import * as z from 'zod';
import { REFUSAL_CODES } from '../problems/write-effects.ts';
import {
  countSchema,
  printableTextSchema,
  voterWeightSchema,
  watchedPrimarySchema,
} from './evidence-schema.ts';
import {
  DIGEST_GAPS,
  MAX_SERVER_MEMBERS,
  REDUNDANCY_LEVELS,
  REPLICATION_ROLES,
  SERVER_ROLES,
  SERVER_STATES,
} from './vocabulary.ts';

const memberSchema = z.strictObject({
  /** DNS names or normalized IP addresses. Empty if the server has none, or only a wildcard address. */
  hosts: z.array(printableTextSchema).max(8),
  /** True if `hosts` are separate addresses that the member uses together, and not names for one address. */
  isMultihomed: z.boolean().optional(),
  voter: z.boolean(),
  /**
   * True if the queried server marks this entry as itself. If no entry is marked, the local member
   * is found by comparing `hosts` with the pod's addresses.
   */
  self: z.boolean(),
  /** Absent if every voter has one vote. */
  weight: voterWeightSchema.optional(),
});

const commitsSchema = z.strictObject({
  /** The last committed transaction. */
  position: printableTextSchema,
  /** The number of entries that the server holds at `position`. */
  entries: countSchema.optional(),
  /** The number of requests that are waiting. */
  pending: countSchema,
  /** The number of responses that the server has sent since it started. */
  responses: countSchema.optional(),
  /**
   * True if quorum-probe's own test request timed out while waiting for a commit, and the server
   * has committed nothing since.
   */
  isBlocked: z.boolean().optional(),
});

const replicationSchema = z.strictObject({
  role: z.enum(REPLICATION_ROLES),
  /**
   * Null if the server is in sync with another one. Otherwise it is a phrase that follows the name of
   * the server, such as "has no synced replica".
   */
  problem: printableTextSchema.nullable(),
  /** The host of the primary that a replica is configured to follow, while it receives no data from it. */
  unreachedPrimary: printableTextSchema.optional(),
  /** True if the role is unknown because the server has rejected the login or denied the request. */
  isDenied: z.boolean().optional(),
  /** The system's own name for a primary together with its replicas. */
  group: printableTextSchema.optional(),
  /** The group of a primary whose voter watches several groups. `group` is then absent. */
  watchedGroup: printableTextSchema.optional(),
  /**
   * Whether the voter in the same pod sends clients to this server or to another working one. It is read
   * only for a primary that rejects writes, or whose voter watches several groups.
   */
  isNamedPrimary: z.boolean().optional(),
  /** Whether a primary writes its data to disk before it exits. Absent if that was not read. */
  isPersistent: z.boolean().optional(),
  /** True if no synced replica would take over from this primary by itself. */
  needsManualFailover: z.boolean().optional(),
  /** The hash slots whose keys are being moved from or to this server. */
  openSlots: z.array(countSchema).optional(),
  /** The folder to which a primary writes its data. */
  dataFolder: printableTextSchema.optional(),
  /** Explains why the primary may reject writes while this replica is stopped, as a clause. */
  writeRisk: printableTextSchema.optional(),
  /** True if the primary has other replicas, but none of them may take over its role. */
  isLastCandidate: z.boolean().optional(),
});

const failoverSchema = z.strictObject({
  /** Says that a primary is down or is being replaced, as a clause. Null if neither is the case. */
  activity: printableTextSchema.nullable(),
  /** True if the voters agree that a primary is down. */
  isPrimaryDown: z.boolean().optional(),
  /** The ports of the primaries, which may differ from those in the profile. */
  ports: z.array(countSchema).max(MAX_SERVER_MEMBERS),
  /** One clause for each working primary that no replica could take over from. */
  obstacles: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  /** One clause for each working primary whose role would go to a replica that has never synced. */
  dataRisks: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  /** The number of voters that this voter counts, including itself. Present only if it cannot reach all of them. */
  knownVoters: countSchema.optional(),
  primaries: z.array(watchedPrimarySchema).max(MAX_SERVER_MEMBERS).optional(),
});

/** Defines `ServerStatus`, and validates one that was saved to a file. */
export const serverStatusSchema = z.strictObject({
  state: z.enum(SERVER_STATES),
  /** Explains any state other than `serving`, as a clause such as "the server is sealed". */
  reason: printableTextSchema.nullable(),
  /**
   * Why the server deliberately rejects requests although it is in a quorum, for example because
   * its database is full.
   */
  warning: printableTextSchema.nullable(),
  /** The ports between the members by their role, if the server states them. */
  ports: z.record(printableTextSchema, z.array(countSchema)).optional(),
  /** The fixed code of `warning`, which decides whether writes fail. */
  refusal: z.enum(REFUSAL_CODES).optional(),
  /** Present if the server answered, but withheld what would show a `refusal`. The clause says what is missing. */
  unreadRefusal: printableTextSchema.optional(),
  /** Present if the server repeatedly fails to serve a new connection. `reason` is a clause. */
  connectionRefusal: z
    .strictObject({ code: z.enum(REFUSAL_CODES), reason: printableTextSchema })
    .optional(),
  /** Explains why stopping this server would cause an outage even if a majority of the voters remained. */
  stopRisk: printableTextSchema.nullable(),
  /** True if the `stopRisk` is a part of normal operation, so that it holds a stop but is no fault. */
  isStopRiskRoutine: z.boolean().optional(),
  /** Present if the server answered, but withheld what would show a `stopRisk`. The clause says what is missing. */
  unreadStopRisk: printableTextSchema.optional(),
  /** True if `unreadStopRisk` is due to a permission that the login lacks. */
  isPermissionMissing: z.boolean().optional(),
  /** Absent if the server has not shown it. */
  redundancy: z.enum(REDUNDANCY_LEVELS).optional(),
  /** Absent unless a data server with the role of a primary or a replica was asked. */
  replication: replicationSchema.optional(),
  failover: failoverSchema.optional(),
  /** True if the server serves clients, but would not act on a failure at present. */
  isVoteSuspended: z.boolean().optional(),
  /** True if the server's counters would show that it cannot write its transaction log. */
  isLogWatched: z.boolean().optional(),
  role: z.enum(SERVER_ROLES).nullable(),
  /**
   * The leader's DNS name or normalized IP address. The leader can be the queried server itself.
   */
  leader: printableTextSchema.nullable(),
  /** Servers with different IDs belong to different clusters. */
  clusterId: printableTextSchema.nullable(),
  commits: commitsSchema.nullable(),
  /** The complete member list, with at least one voter. */
  members: z.array(memberSchema).max(MAX_SERVER_MEMBERS).nullable(),
  /**
   * The DNS names or normalized IP addresses of the voters that are too far behind to help commit a
   * write. Absent unless the server is a leader that reports its followers' progress.
   */
  laggingVoters: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  /**
   * The normalized IP addresses of the members that currently have a vote, if the cluster chooses them
   * among the eligible members. An entry is null if the server knows no address for that voter.
   */
  activeVoters: z.array(printableTextSchema.nullable()).max(MAX_SERVER_MEMBERS).optional(),
  /** The number of members that the server knows, including itself, if it has no `members` list. */
  knownMembers: countSchema.optional(),
  /** True if the server knows no other member, not even a failed one. A `members` list with one entry says the same. */
  isAlone: z.boolean().optional(),
  /** How many peers' heartbeats reach the server. Absent unless the system gossips. */
  livePeers: countSchema.optional(),
  /** The normalized IP addresses of the peers that the server regards as down. */
  downPeers: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  /** The hosts of the members whose connections the server does not use, for example because they belong to another cluster. */
  inactivePeers: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  /** The normalized IP addresses of the other nodes that own data or are about to, whether up or down. */
  ringPeers: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  /** The normalized IP addresses of the nodes that have left the cluster for good. */
  departedPeers: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  /** True if the server has told its peers that it is down, although it still serves clients. */
  isMarkedDown: z.boolean().optional(),
  /** True if the server denied a request that had a login or TLS settings. */
  isLoginRejected: z.boolean().optional(),
  /** True if the response is invalid in the protocol, which no missing login or TLS setting explains. */
  isGarbled: z.boolean().optional(),
  /** True if the request failed in a way that a wrong port, protocol or TLS setting would explain. */
  isMismatched: z.boolean().optional(),
  /** True if the request timed out, and the server may have been waiting for another member. */
  isAwaitingPeer: z.boolean().optional(),
  /**
   * Whether the server's own comparison of its data with the leader's has found a difference. Absent
   * if the server makes no such comparison or does not reveal the result.
   */
  hasDigestMismatch: z.boolean().optional(),
  /** Why `hasDigestMismatch` is absent, in a system whose servers can compare digests. */
  digestGap: z.enum(DIGEST_GAPS).optional(),
  /**
   * Present if the status is unknown because the cluster's configuration does not support the
   * request. The sentences say how to change that.
   */
  unsupportedRemedy: printableTextSchema.optional(),
  /** Explains why the servers form no quorum in their configuration, as a clause. */
  noQuorum: printableTextSchema.optional(),
  /** The path of a request for details that the server denied, although it reported its state. */
  deniedRequest: printableTextSchema.optional(),
  /** True if only `members` would show whether a server that serves also votes, and the latest response lacks it. */
  areVotesUnread: z.boolean().optional(),
  /** True if the servers agree on `members` through the quorum, instead of each reading its own file. */
  isMemberListDynamic: z.boolean().optional(),
  /**
   * True if the servers replicate their membership but only the leader reports it, and `members` comes
   * from the leader's latest response. The sidecar then shares the list with the other sidecars.
   */
  isMemberListLeaderOnly: z.boolean().optional(),
  /** The interval between heartbeats, if the server reveals that it is longer than the profile assumes. */
  heartbeatMs: countSchema.optional(),
});
