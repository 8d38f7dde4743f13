import * as z from 'zod';
import { OUTAGE_REASONS } from '../problems/outage-reasons.ts';
import { LINK_STATES, MESH_KINDS } from './link.ts';
import { CHECK_RESULTS } from './stop-checks.ts';
import {
  COORDINATOR_HEARTBEATS,
  DIGEST_GAPS,
  HEALTH_VERDICTS,
  LOOPBACK_FORWARDING_CAUSES,
  MEMBER_ROLES,
  MTLS_MODES,
  PEER_REACHABILITY_STATES,
  PEER_SIDECARS_STATES,
  PEER_STATUSES,
  PRIMARY_STATES,
  REPLICATION_ROLES,
  SERVER_FAULTS,
  SERVER_MODES,
  SHUTDOWN_REQUEST_STATES,
  VOTE_EVIDENCE,
} from './vocabulary.ts';

/** Untrusted text. Parsing replaces control characters, so the result is safe to print. */
export const printableTextSchema = z
  .string()
  .max(8_192)
  .transform((text) => text.replace(/\p{C}/gu, '?'));
export const printableLinesSchema = z.array(printableTextSchema).max(512);
export const addressSchema = z.string().regex(/^[0-9a-fA-F:.]{2,45}$/);
export const countSchema = z.int().nonnegative();
const port = z.int().min(0).max(65_535);

/** The statistics that a working server returns for the `srvr` status command. */
const servingResponseSchema = z.strictObject({
  kind: z.literal('serving'),
  mode: z.enum(SERVER_MODES),
  /**
   * The server's version without the commit hash, such as `3.8.4`. It is safe to use as a metric
   * label.
   */
  version: printableTextSchema,
  /** Last transaction processed, `0x` and up to 16 hexadecimal digits. */
  zxid: printableTextSchema,
  outstanding: countSchema,
  connections: countSchema,
  nodeCount: countSchema,
  latencyMs: z.strictObject({ min: z.number(), avg: z.number(), max: z.number() }),
  received: countSchema,
  sent: countSchema,
});

export const srvrResponseSchema = z.discriminatedUnion('kind', [
  servingResponseSchema,
  z.strictObject({ kind: z.literal('not-serving') }),
  z.strictObject({ kind: z.literal('not-whitelisted') }),
  z.strictObject({
    kind: z.literal('failed'),
    reason: z.enum([
      'timeout',
      'refused',
      'reset',
      'too-long',
      'empty',
      'not-understood',
      'unreachable',
    ]),
    detail: printableTextSchema,
  }),
]);

/** Where the mesh proxy forwards a port's inbound connections. */
const delivery = z.union([
  /**
   * The proxy forwards to 127.0.0.1 or ::1, so it cannot reach a server that listens only on the
   * pod's IP address.
   */
  z.strictObject({ kind: z.literal('loopback'), address: addressSchema, port }),
  /** The proxy connects to a fixed address of the pod. */
  z.strictObject({ kind: z.literal('fixed-address'), address: addressSchema, port }),
  /**
   * The proxy forwards to the address that the client connected to. `source` is the address from
   * which the proxy connects (127.0.0.6 or ::6), if one is configured.
   */
  z.strictObject({ kind: z.literal('original-destination'), source: addressSchema.nullable() }),
  z.strictObject({
    kind: z.enum([
      /** The proxy connects to a Unix socket. */
      'unix',
      /**
       * No Service declares the port, so Envoy's default route forwards to the address that the
       * client connected to. Before Istio 1.31 this also happens after istiod restarts
       * (https://github.com/istio/istio/issues/58125).
       */
      'catch-all',
      /** The port is excluded from redirection, so peers reach the server without the proxy. */
      'not-captured',
      'unknown',
    ]),
  }),
]);

/** The namespace and name of an Istio resource, such as a Sidecar or a DestinationRule. */
const resource = z.strictObject({ namespace: printableTextSchema, name: printableTextSchema });

export const MAX_NAMED_POLICIES = 8;
export const MAX_NAMED_RESOURCES = 16;

/** How AuthorizationPolicies deny the other members' connections to a port. */
const policyDenial = z.strictObject({
  /** With `DENY`, a rule matches the connections. With `ALLOW`, no rule does. */
  action: z.enum(['DENY', 'ALLOW']),
  /** The value is `suspected` if the result depends on a condition that cannot be evaluated. */
  certainty: z.enum(['confirmed', 'suspected']),
  /** The policies that decide the result. Empty if Envoy does not name them. */
  policies: z.array(resource).max(MAX_NAMED_POLICIES),
  /** True if Envoy has separate rules for HTTP on this port, and they may allow a request. */
  sparesHttp: z.boolean(),
});

const envoyPort = z.strictObject({
  delivery,
  mtls: z.enum(MTLS_MODES),
  /**
   * The Istio settings that may make the proxy forward this port's connections to localhost. Empty
   * if the proxy forwards them elsewhere.
   */
  causes: z.array(z.enum(LOOPBACK_FORWARDING_CAUSES)).max(8),
  /** The Sidecar resource whose ingress defines the port's listener, or null if none is known. */
  sidecar: resource.nullable(),
  // The following fields have defaults, because a saved folder may lack them.
  /** The protocol that the proxy expects on inbound connections. */
  protocol: z.enum(['tcp', 'http', 'unknown']).default('unknown'),
  /**
   * Whether the proxy retries a connection while the server is not listening yet. Null if unknown.
   */
  triesAgain: z.boolean().nullable().default(null),
  /**
   * Whether the proxy uses TLS for outbound connections to this port on other members. `rule` names
   * the DestinationRule that applies.
   */
  sending: z
    .strictObject({
      /**
       * `past` means that the port is excluded from redirection, so the traffic bypasses the proxy.
       */
      kind: z.enum(['tls', 'plain', 'past', 'unknown']),
      rule: resource.nullable(),
      /** The `tls.mode` of a DestinationRule that replaces the mesh's mutual TLS with other TLS. */
      customTlsMode: z.enum(['SIMPLE', 'MUTUAL']).optional(),
      /**
       * Present if the proxy has no route to the members' Service. It then sends plain text
       * (`ALLOW_ANY`) or closes the connection (`REGISTRY_ONLY`).
       */
      defaultRoute: z.enum(['ALLOW_ANY', 'REGISTRY_ONLY']).optional(),
    })
    .default({ kind: 'unknown', rule: null }),
  /** Absent if no policy is known to deny the port. */
  denial: policyDenial.optional(),
  /** The Istio resources that the configuration names for this port. Absent if it names none. */
  resources: z
    .array(resource.extend({ kind: printableTextSchema }))
    .max(MAX_NAMED_RESOURCES)
    .optional(),
  /**
   * True if the configuration shows every step of a connection between two members on this port,
   * and each step is known to work. Any other value means unknown, and does not indicate a fault.
   */
  isPathComplete: z.boolean().optional(),
  /**
   * A hash of the settings on this port's path, without the port number, the RBAC filters and the
   * inbound connection retries. Two ports with the same digest are configured alike. Absent if a
   * part of the configuration could not be read.
   */
  pathDigest: printableTextSchema.optional(),
});

/**
 * The mesh proxy's configuration and statistics. A part that could not be read is `unknown` or
 * null.
 */
export const envoyResponseSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('answered'),
    version: printableTextSchema.nullable(),
    istioVersion: printableTextSchema.nullable(),
    /**
     * Whether Envoy reports which ports are redirected to it. The value is `told` if Envoy's
     * metadata includes the pod's annotations. With `not-told`, a port may bypass Envoy even though
     * Envoy has a configuration for that port.
     */
    redirection: z.enum(['told', 'not-told']),
    /** Envoy's configuration for each port of the monitored server, by port number. */
    ports: z
      .array(z.tuple([port, envoyPort]))
      .max(64)
      .transform((ports) => new Map(ports)),
    /**
     * The number of Envoy's failed connection attempts to each peer. quorum-probe keeps the highest
     * recent value, because Envoy soon discards these counters.
     */
    connectFailures: z
      .array(z.strictObject({ address: addressSchema, port, failures: countSchema }))
      .max(512)
      .nullable(),
    /** The admin API requests that failed, each with the reason. */
    missing: printableLinesSchema,
    /**
     * The admin API requests whose responses exceeded the size limit. Repeating them soon would
     * fail in the same way.
     */
    tooLong: z.array(z.enum(['all-listeners', 'listeners', 'clusters', 'peers'])).max(4),
  }),
  z.strictObject({ kind: z.literal('failed'), reason: printableTextSchema }),
]);

/**
 * Builds the schema of a list that may be incomplete because invalid entries were dropped.
 * `isWhole` is true if the list is complete.
 */
const definePartialList = <Entry extends z.ZodType>(entry: Entry) =>
  z.strictObject({ entries: z.array(entry).max(512), isWhole: z.boolean() });

export const watchedPrimarySchema = z.strictObject({
  group: printableTextSchema,
  /** Identifies the server's process, because the voters can know one server by different addresses. */
  id: printableTextSchema,
  address: printableTextSchema,
  state: z.enum(PRIMARY_STATES),
});

/** Validates a `VoterWeight`. `vote-weights.ts` documents the fields. */
export const voterWeightSchema = z.strictObject({
  group: countSchema,
  weight: countSchema,
  groupWeight: countSchema,
});

/**
 * The fields that quorum-probe reads from the report of a peer's sidecar. That sidecar may run a
 * different release, so an unrecognized value becomes null or `unknown`, or is dropped from its
 * list.
 */
export const memberReportSchema = z.strictObject({
  /**
   * Whether the peer's report has the same `schemaVersion` as this release. A report with another
   * version is displayed, but is not used to diagnose problems.
   */
  schema: z.enum(['same', 'other']),
  /** The report's timestamp, which distinguishes consecutive reports of one peer. */
  at: printableTextSchema.nullable(),
  member: z.strictObject({
    name: printableTextSchema.nullable(),
    addresses: z.array(printableTextSchema).max(64),
  }),
  role: z.enum(MEMBER_ROLES),
  inQuorum: z.boolean().nullable(),
  ready: z.boolean().nullable(),
  verdict: z.enum(HEALTH_VERDICTS),
  /**
   * The state of a shutdown that the server's preStop hook has requested. Null if there is none or
   * it is unknown.
   */
  stopping: z.enum(SHUTDOWN_REQUEST_STATES).nullable(),
  quorum: z.strictObject({ size: countSchema.nullable(), votes: countSchema.nullable() }),
  /** Why the peer's server does not work, such as `hung`. Absent if the peer reports no fault. */
  fault: z.enum(SERVER_FAULTS).optional(),
  /** The voting members according to the peer's configuration. Absent if they are unknown. */
  voters: z.array(printableTextSchema).optional(),
  /** Those of `voters` that work and have not announced a stop. */
  availableVoters: z.array(printableTextSchema).optional(),
  /** Those of `voters` that seem to work, but send no report to the peer. Absent if there are none. */
  unconfirmedVoters: z.array(printableTextSchema).optional(),
  /** Absent if every voter has one vote. */
  weights: z.array(voterWeightSchema.extend({ name: printableTextSchema })).optional(),
  /** Present if the peer could not take part in the next election. */
  atRisk: z.literal(true).optional(),
  /** What the peer knows about new connections through the mesh. */
  meshPaths: z
    .strictObject({
      configuration: z.enum(CHECK_RESULTS),
      failedPeers: z.array(printableTextSchema),
      holdsStops: z.boolean().optional(),
      leaderPort: z.enum(CHECK_RESULTS).optional(),
      requestsTest: z.boolean().optional(),
    })
    .optional(),
  /** Present if the peer counts every member as a voter, because its server has not said which ones vote. */
  votersAssumed: z.literal(true).optional(),
  /** Present if the peer's server says that it is the leader. */
  leads: z.literal(true).optional(),
  /** Present if the peer's server accepts writes as the primary of the whole ensemble. */
  primary: z.literal(true).optional(),
  /** The group whose writes the peer's data server accepts. */
  primaryOf: printableTextSchema.optional(),
  /** Present if the peer's voters are those of its running server. */
  votersStated: z.literal(true).optional(),
  /** The state of a data server in the peer's pod that replicates outside the quorum. */
  dataServer: z.strictObject({ role: z.enum(REPLICATION_ROLES), isSynced: z.boolean() }).optional(),
  /** The primaries whose failover the peer votes on. */
  watchedPrimaries: z.array(watchedPrimarySchema).optional(),
  /** The peer's faults that make writes fail if all members have them. */
  writeFaults: z.array(z.enum(OUTAGE_REASONS)).optional(),
  /** Why the peer knows that writes fail despite a quorum. */
  writesBlockedBy: z.enum(OUTAGE_REASONS).optional(),
  /** The member list of the peer's server. Present if it leads, and only a leader reports the list. */
  serverMembers: z
    .array(z.strictObject({ hosts: z.array(printableTextSchema), voter: z.boolean() }))
    .optional(),
  /** Whether the peer reaches the other sidecars. */
  peerSidecars: z.enum(PEER_SIDECARS_STATES).optional(),
  /** Whether the peer's data differs from that of another member. Absent if it could not compare. */
  dataDiverged: z.boolean().optional(),
  /** Whether the peer's server finds that its data differs from the leader's. Absent if it does not say. */
  digestMismatch: z.boolean().optional(),
  /** Why `digestMismatch` is absent. */
  digestGap: z.enum(DIGEST_GAPS).optional(),
  /** True if the peer would notice that its server cannot write its transaction log. */
  logWatched: z.boolean().optional(),
  /** Absent unless the members send heartbeats to an elected coordinator. */
  coordinatorHeartbeats: z.enum(COORDINATOR_HEARTBEATS).optional(),
  /** How the peer shows that it works. */
  evidence: z.enum(VOTE_EVIDENCE).optional(),
  /** The number of entries that the peer's server held at a recent transaction. */
  dataReading: z.strictObject({ position: printableTextSchema, entries: countSchema }).optional(),
  mesh: z.enum(MESH_KINDS).nullable().default(null),
  links: definePartialList(
    z.strictObject({
      role: printableTextSchema,
      /** Null if a mesh proxy hides the peer's address. */
      peer: printableTextSchema.nullable(),
      state: z.enum([...LINK_STATES, 'unknown']),
    }),
  ),
  peers: definePartialList(
    z.strictObject({
      name: printableTextSchema,
      addresses: z.array(printableTextSchema).max(64),
      /** Whether the reporting member can reach this peer. Null if its report does not say. */
      reach: z.enum(PEER_REACHABILITY_STATES).nullable().default(null),
      status: z.enum(PEER_STATUSES).optional(),
    }),
  ),
});
