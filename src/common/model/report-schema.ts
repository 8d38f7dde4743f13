import * as z from 'zod';
import { FINDING_CODES } from '../problems/findings.ts';
import { MEMBER_CAUSES } from '../problems/outage-causes.ts';
import { OUTAGE_REASONS } from '../problems/outage-reasons.ts';
import { SEVERITIES } from '../problems/severity.ts';
import { ensembleReportSchema } from './ensemble-schema.ts';
import { PEER_RESPONSE_KINDS } from './evidence.ts';
import { LINK_STATES, MESH_INBOUND_MODES, MESH_KINDS } from './link.ts';
import { stepsSchema } from './step-schema.ts';
import { CHECK_RESULTS } from './stop-checks.ts';
import {
  CHECK_STATUSES,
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
  SCHEMA_VERSION,
  SERVER_FAULTS,
  SERVER_MODES,
  SERVER_ROLES,
  SERVER_STATES,
  SHUTDOWN_REQUEST_STATES,
  VOTE_EVIDENCE,
} from './vocabulary.ts';

const oneOf = z.enum;
const list = z.array;
const text = z.string();
const nullableText = text.nullable();
const flag = z.boolean();
const nullableFlag = flag.nullable();
const time = z.iso.datetime();
const nullableTime = time.nullable();
const count = z.int().nonnegative();
const nullableCount = count.nullable();

const addresses = list(text);

const check = z.strictObject({
  name: text.describe('The name of the check, such as `quorum-link`. The set of names is fixed.'),
  status: oneOf(CHECK_STATUSES).describe('The result of the check.'),
  reason: text.describe('What the check expected and what it found.'),
});

const finding = z.strictObject({
  code: oneOf(FINDING_CODES.map(({ code }) => code)).describe(
    'The stable identifier of the problem. The runbook has a section for each code.',
  ),
  severity: oneOf(SEVERITIES).describe(
    'The severity of the problem, which depends on its code. It is lowered while the problem has little impact, for example during a startup or an election. `info` does not affect the verdict.',
  ),
  certainty: oneOf(['suspected', 'confirmed']).describe(
    'How certain the diagnosis is; `suspected` if the evidence also has other explanations.',
  ),
  summary: text.describe(
    'One sentence that describes the problem and names the affected addresses.',
  ),
  evidence: list(text).describe('The sockets or counters that support the finding.'),
  cause: text.describe('The most likely cause.'),
  remedy: text.describe('What to do, with the exact setting if there is one.'),
  steps: stepsSchema
    .optional()
    .describe(
      'The steps of a remedy that has several, including those for other states of the ensemble. `diagnose` selects among them.',
    ),
});

const port = z.strictObject({
  port: count.describe('The port number.'),
  role: text.describe('The purpose of the port as the profile names it, such as `client`.'),
  listener: z
    .strictObject({
      reach: oneOf(['wildcard', 'pod', 'loopback']).describe(
        'Whether the listener is bound to all addresses, the pod address or loopback.',
      ),
      addresses: addresses.describe('The bind addresses; `*` means all.'),
      acceptQueue: count.describe(
        'The number of connections that are waiting for the local server to accept them.',
      ),
      acceptQueueLimit: nullableCount.describe(
        "The total backlog limit of the port's listeners; null if the source, such as /proc, does not provide it.",
      ),
    })
    .nullable()
    .describe('The listening sockets on this port; null if nothing listens.'),
  links: z.strictObject({
    inbound: count.describe(
      'The number of established inbound connections, including stalled ones.',
    ),
    outbound: count.describe(
      'The number of established outbound connections, including stalled ones.',
    ),
    stalled: count.describe(
      'The number of connections on which the peer does not acknowledge data or has a full receive window.',
    ),
    connecting: count.describe('The number of connection attempts that have not completed yet.'),
    expected: nullableCount.describe(
      'The number of connections that a healthy member in the same role has on this port; null if unknown.',
    ),
  }),
  unreadBytes: count.describe(
    'The number of received bytes that the local server has not read yet.',
  ),
  unackedBytes: count.describe(
    'The number of sent bytes that the remote end has not acknowledged yet.',
  ),
  states: z
    .record(text, count)
    .describe('The number of sockets in each TCP state, such as `established` or `time_wait`.'),
});

const ms = z.number().nonnegative();
const nullableMs = ms.nullable();
const nullableBytes = z.int().nonnegative().nullable();

const tcpInfo = z.strictObject({
  lastHeardMs: nullableMs.describe(
    'Time since data was last received, or since the connection was opened.',
  ),
  lastSentMs: nullableMs.describe(
    'Time since data was last sent, or since the connection was opened.',
  ),
  rttMs: nullableMs.describe('Smoothed round-trip time.'),
  receivedBytes: nullableBytes.describe('Bytes received on this connection.'),
  sentBytes: nullableBytes.describe('Bytes sent on this connection, including retransmissions.'),
  retransmittedBytes: nullableBytes.describe('Bytes retransmitted on this connection.'),
  pathMtuBytes: nullableBytes.describe('The path MTU.'),
  lastAckMs: nullableMs.describe('Time since the last acknowledgement from the peer.'),
  sentSegments: nullableCount.describe('Segments of data sent, including retransmissions.'),
  retransmittedSegments: nullableCount.describe('Segments retransmitted.'),
  sackedSegments: nullableCount.describe(
    'Segments in flight that were selectively acknowledged (SACK).',
  ),
  segmentBytes: nullableBytes.describe('The maximum segment size (MSS).'),
  windowLimitedMs: nullableMs.describe(
    "How long data waited for room in the peer's receive window, since the connection was opened.",
  ),
  bufferLimitedMs: nullableMs.describe('How long data waited for room in the send buffer.'),
  duplicateSegments: count
    .nullable()
    .exactOptional()
    .describe('Retransmitted segments that the peer had already received (DSACK).'),
});

const link = z.strictObject({
  role: text.describe('The purpose of the port that the connection uses, such as `election`.'),
  port: count.describe('The port of the listening end.'),
  direction: oneOf(['inbound', 'outbound']).describe(
    '`outbound` if the local member opened the connection, and `inbound` if the peer did.',
  ),
  peer: nullableText.describe(
    'The member name or IP address of the remote end; null if a mesh proxy hides it.',
  ),
  state: oneOf(LINK_STATES).describe(
    'The state of the connection, including any mesh proxy on the path.',
  ),
  unackedBytes: count.describe('The number of sent bytes that the peer has not acknowledged yet.'),
  stalledMs: nullableMs.describe(
    'How long the connection has been unable to deliver data, in milliseconds; null if it is not stalled.',
  ),
  vitals: tcpInfo
    .nullable()
    .describe(
      "The kernel's TCP statistics for the connection. A field is null if the kernel does not provide it. The object is null if the scan did not use netlink, the connection is not established, or a mesh proxy hides it.",
    ),
});

const peerTcpStatistics = z.strictObject({
  lastHeardMs: nullableMs.describe(
    'Time since data was last received from the peer; null if the peer is not connected.',
  ),
  rttMs: nullableMs.describe(
    'Smoothed round-trip time of the connection that received data most recently.',
  ),
  sentBytes: count.describe(
    'Bytes sent to the peer since quorum-probe started, including retransmissions.',
  ),
  receivedBytes: count.describe('Bytes received from the peer since quorum-probe started.'),
  retransmittedBytes: count.describe('Bytes retransmitted to the peer since quorum-probe started.'),
});

const peer = z.strictObject({
  name: text.describe("The member's configured name."),
  addresses: addresses.describe('The addresses from the latest DNS lookup.'),
  status: oneOf(PEER_STATUSES).describe(
    "The combined status of the connections with the peer. `syncing` and `not-serving` peers are connected but do not count as votes. `unknown`: the peer's connections cannot be identified.",
  ),
  reach: oneOf(PEER_REACHABILITY_STATES).describe(
    'Whether the peer is reachable. `answered`: its sidecar responded, or data arrived within 3 s. `connection-unanswered`: three SYNs got no response. `data-unanswered`: data or TCP keepalive probes are repeatedly retransmitted. `probe-unanswered`: two consecutive requests to its sidecar timed out, although the sidecar responded before. `unknown`: there is no evidence either way.',
  ),
  vitals: peerTcpStatistics
    .nullable()
    .describe(
      'TCP statistics of all connections with the peer; null if the sockets were not read through netlink.',
    ),
});

const traffic = z.strictObject({
  bytes: count.describe(
    'The number of bytes transferred in this direction since the interface was created.',
  ),
  errors: count.describe('Packets with errors.'),
  drops: count.describe('Packets that were dropped.'),
});

const networkInterface = z.strictObject({
  name: text.describe('The name of the network interface, such as `eth0`.'),
  addresses: addresses.describe('The IPv4 and IPv6 addresses.'),
  mtu: nullableCount.describe('The MTU of the interface in bytes.'),
  state: text.describe(
    'The operational state of the interface, such as `up`, `down` or `unknown`.',
  ),
  receive: traffic,
  transmit: traffic,
});

const nodeLoad = z.strictObject({
  load: ms.describe('The one-minute load average of the Kubernetes node.'),
  cpus: count.describe('The number of CPUs.'),
  availableBytes: count.describe('Memory that is available without swapping.'),
  memoryBytes: count.describe("The node's total memory."),
});

const server = z
  .strictObject({
    state: oneOf(['serving', 'not-serving', 'not-whitelisted', 'failed']).describe(
      'The result of the status request to the local server.',
    ),
    detail: text.describe('Why the status request failed; empty if the server responded.'),
    mode: oneOf(SERVER_MODES)
      .nullable()
      .describe('The role that the local server reports for itself.'),
    version: nullableText.describe("The server's version."),
    zxid: nullableText.describe(
      'The ID of the last transaction that the local server has processed.',
    ),
    outstanding: nullableCount.describe(
      'The number of requests that are queued in the local server.',
    ),
    connections: nullableCount.describe('The number of client connections to the local server.'),
    latencyMs: z
      .strictObject({
        min: z.number().describe('The minimum request latency in milliseconds.'),
        avg: z.number().describe('The mean request latency in milliseconds.'),
        max: z.number().describe('The maximum request latency in milliseconds.'),
      })
      .nullable()
      .describe('Request latency since the server started or its statistics were reset.'),
  })
  .describe("The local server's response to the `srvr` command on its client port.");

const proxy = z
  .strictObject({
    state: oneOf(['answered', 'failed']).describe(
      "The result of querying the mesh proxy's admin API.",
    ),
    detail: text.describe(
      'The admin API requests that failed, with the reasons; empty if all succeeded.',
    ),
    version: nullableText.describe('The version that the mesh proxy reports.'),
    ports: list(
      z.strictObject({
        port: count.describe('The number of a server port that quorum-probe monitors.'),
        delivery: oneOf([
          'loopback',
          'original-destination',
          'fixed-address',
          'unix',
          'catch-all',
          'not-captured',
          'unknown',
        ]).describe(
          'Where the mesh proxy forwards inbound connections to this port; `catch-all` if no Service lists the port, `not-captured` if the connections bypass the proxy.',
        ),
        mtls: oneOf(MTLS_MODES).describe(
          "Whether peers must use the mesh's mutual TLS; `not-captured` if they do not reach the proxy.",
        ),
        causes: list(oneOf(LOOPBACK_FORWARDING_CAUSES)).describe(
          'The Istio settings that may make the proxy forward this port to localhost; empty unless `delivery` is `loopback`.',
        ),
        sidecar: nullableText.describe(
          'The Istio Sidecar resource that defines the ingress listener of this port, as `NAMESPACE/NAME`; null if there is none, or if istiod is older than 1.24 and does not report it.',
        ),
      }),
    ),
    connectFailures: list(
      z.strictObject({
        address: text.describe('The IP address of the peer that the proxy tried to connect to.'),
        port: count.describe("The peer's port."),
        failures: count.describe(
          'The highest count of failed connection attempts that the proxy reported in the last ten minutes. The peak is kept because the proxy discards the count for a pod of a headless Service about 5 s after its last use.',
        ),
      }),
    ),
  })
  .describe('The configuration and statistics from the admin API of the mesh proxy in this pod.');

const peerQueryResult = z.strictObject({
  name: text.describe("The member's configured name."),
  state: oneOf(PEER_RESPONSE_KINDS).describe(
    "The result of the request to the peer's quorum-probe sidecar. `not-understood`: the report comes from an incompatible release.",
  ),
  roundTripMs: nullableMs.describe('The duration of the request, if it got a response.'),
  role: oneOf(MEMBER_ROLES)
    .nullable()
    .describe(
      "The role that the peer's sidecar reports; `unknown` if this release does not recognize the value.",
    ),
  ready: nullableFlag.describe(
    "Whether the peer's sidecar reports the peer as ready; null if unknown.",
  ),
});

const asked = z
  .strictObject({
    server: z
      .strictObject({
        state: oneOf(SERVER_STATES).describe(
          'The result of the latest status request. `unauthorized` and `unknown` do not affect readiness.',
        ),
        reason: nullableText.describe('The explanation for a state other than `serving`.'),
        warning: nullableText.describe(
          'Why the server rejects some requests although it keeps its quorum.',
        ),
        role: oneOf(SERVER_ROLES).nullable().describe('The role that the server reports.'),
        leader: nullableText.describe(
          'The name or address of the leader, if the server reports it.',
        ),
        clusterId: nullableText.describe('The cluster ID, if the server reports one.'),
      })
      .optional()
      .describe(
        "The local server's own status. Absent if the server is not queried (`--ask server`).",
      ),
    srvr: server.nullable(),
    envoy: proxy.nullable(),
    peers: list(peerQueryResult)
      .nullable()
      .describe("The results of the requests to the other members' quorum-probe sidecars."),
  })
  .describe(
    "The responses of the local server, the mesh proxy and the other members' sidecars. A source is null or absent unless `--ask` enables it.",
  );

const portSet = z.union([z.literal('every-port'), list(z.int().min(0).max(65_535))]);

const listing = z.strictObject({
  rows: count.describe(
    'The number of input lines that were parsed as TCP sockets, including duplicates.',
  ),
  unread: count.describe(
    'The number of input lines that appear to describe a socket but could not be parsed.',
  ),
  formats: list(text).describe(
    'The tools whose output format was recognized in the input, such as netstat or ss.',
  ),
  listeners: portSet.describe(
    'The ports for which the input would show a listening socket if one existed.',
  ),
  connections: portSet.describe('The ports for which the input includes every connection.'),
  basis: oneOf(['stated', 'assumed']).describe(
    'How `listeners` and `connections` were determined: `stated` if the input includes a command line or header that shows them, and `assumed` if they were inferred from the sockets.',
  ),
  notes: list(text).describe(
    'Explanations of which socket information the input lacks and how to collect it.',
  ),
  run: nullableText.describe(
    'A command that prints all the required socket information; null if the input is already complete.',
  ),
});

const scan = z.strictObject({
  at: nullableTime.describe('When the last successful scan began.'),
  reason: oneOf(['start', 'change', 'max-age', 'confirm', 'tick']).describe(
    'What triggered the scan: startup, changed kernel counters, the age of the last scan, or a worse result that needs confirmation. `tick` is a partial scan that refreshes only listening sockets and known connections, once a second if netlink is used.',
  ),
  source: oneOf(['proc', 'netlink', 'listing']).describe(
    'Where the sockets were read from: `/proc/net/tcp` and `tcp6`, netlink `sock_diag`, or the saved output of a tool such as netstat (`listing`).',
  ),
  durationMs: ms.describe('The elapsed time of the scan.'),
  cpuMs: ms.describe('The CPU time that the scan used, in milliseconds.'),
  longestHoldMs: ms.describe(
    'The longest time for which the scan blocked the event loop without yielding, in milliseconds.',
  ),
  rows: count.describe(
    'The number of sockets that were read. Netlink returns only listening sockets and the sockets on monitored ports.',
  ),
  malformed: z
    .record(text, count)
    .describe('The number of socket entries that were skipped as invalid, by reason.'),
  duplicates: count.describe(
    'The number of sockets that the kernel reported twice during the scan.',
  ),
  truncated: flag.describe(
    'True if sockets were dropped because there were more than the limit of the table, or if the input has truncated addresses.',
  ),
  error: nullableText.describe('Why the latest scan failed; null if it succeeded.'),
  listing: listing
    .nullable()
    .describe(
      'Details about the input if it is the saved output of a tool such as netstat or ss; null for a live scan.',
    ),
});

/**
 * The health report that the quorum-probe sidecar publishes after each scan of the pod's sockets.
 */
export const reportSchema = z
  .strictObject({
    schemaVersion: z
      .literal(SCHEMA_VERSION)
      .describe(
        'Increases when a field changes its meaning or is removed, not when fields or values are added.',
      ),
    at: time.describe('When the report was made.'),
    member: z.strictObject({
      name: text.describe("The pod's name, as in `--pod-name`."),
      addresses: addresses.describe("The pod's addresses."),
    }),
    profile: text.describe(
      'The name of the profile that describes the monitored system, or `unknown` until a system is recognized.',
    ),
    profileBy: nullableText.describe(
      "The evidence from which the system was recognized, if the profile is not the default or the user's choice.",
    ),
    role: oneOf(MEMBER_ROLES).describe("This member's role, as its sockets show it."),
    inQuorum: nullableFlag.describe(
      'Whether this member is a working part of a quorum; null if unknown.',
    ),
    ready: flag.describe('Whether `/readyz` succeeds. `readiness` gives the reason.'),
    readiness: z
      .strictObject({
        state: oneOf(['out', 'unknown', 'settling', 'awaiting-server', 'ready']).describe(
          "The member's readiness state. Every value other than `ready` counts as not ready.",
        ),
        by: oneOf(['settled', 'server', 'bootstrap', 'missing-pod'])
          .nullable()
          .describe('The rule by which the member is ready; null if the member is not ready.'),
        since: nullableTime.describe('When this state began.'),
        until: nullableTime.describe(
          'The time at which a `settling` member becomes ready if it stays in the quorum; null in other states.',
        ),
        reason: text.describe('A one-line explanation of the readiness state.'),
      })
      .describe('Whether clients may be sent to this member, and why.'),
    bootstrap: flag.describe(
      'True if the member is ready without a quorum so that its peers can be published in DNS or created. `readiness.by` names the rule.',
    ),
    verdict: oneOf(HEALTH_VERDICTS).describe('The overall health of this member.'),
    stopping: z
      .strictObject({
        since: time.describe('The time of the first request to `/stop-allowed`.'),
        state: oneOf(SHUTDOWN_REQUEST_STATES).describe(
          '`held`: the preStop hook is waiting until the cluster can tolerate the loss of this member. `going`: the hook has received its response, and the server is expected to stop.',
        ),
        reason: text.describe('A one-line explanation of why the shutdown is delayed or allowed.'),
      })
      .nullable()
      .describe(
        "The state of the shutdown that the server's preStop hook has requested; null if there is none.",
      ),
    quorum: z.strictObject({
      size: nullableCount.describe('The number of voting members; null if unknown.'),
      majority: nullableCount.describe('The number of voting members that a quorum requires.'),
      votes: nullableCount.describe(
        'The number of working voters that are connected to this member, including the member itself.',
      ),
      margin: z
        .int()
        .nullable()
        .describe(
          'How many more voters can fail before the quorum is lost; negative if there are already too few for a quorum.',
        ),
      fault: oneOf(SERVER_FAULTS)
        .optional()
        .describe('Why the local server does not work. Absent if no fault is observed.'),
      atRisk: z
        .literal(true)
        .optional()
        .describe(
          'Present if this member is in a quorum but could not take part in the next election. The finding `quorum-at-risk` or `primary-lost` says why.',
        ),
      meshPaths: z
        .object({
          configuration: oneOf(CHECK_RESULTS).describe(
            "`failed` if the mesh proxy's configuration has a known fault, and `passed` if it covers every peer port that has no test connection. It is `unknown` while a failed test awaits confirmation.",
          ),
          failedPeers: z
            .array(z.string())
            .describe('The running voters to which test connections fail repeatedly.'),
          leaderPort: oneOf(CHECK_RESULTS)
            .optional()
            .describe(
              "On a follower in ambient mode, the result of a test connection to the leader's replication port. It is `unknown` unless a stop is being considered or the test fails.",
            ),
          requestsTest: z
            .boolean()
            .optional()
            .describe('True if this leader asks its followers for that test.'),
          holdsStops: z
            .boolean()
            .optional()
            .describe(
              'True if `configuration` is unknown because of a failed test or of settings that are not known to work. The stops of the other members then wait.',
            ),
        })
        .optional()
        .describe(
          'What is known about new connections through the service mesh. Absent if the proxy was not asked and no connection was tested.',
        ),
      writesBlocked: z
        .literal(true)
        .optional()
        .describe(
          "Present if the server's status shows that the writes of the ensemble or of a shard fail although a quorum exists.",
        ),
      writesBlockedBy: oneOf(OUTAGE_REASONS)
        .optional()
        .describe('The reason for `writesBlocked`. The runbook has a section for each reason.'),
      writesFailing: oneOf(OUTAGE_REASONS)
        .optional()
        .describe(
          'The reason of `quorum_probe_writes_failing`. Present if writes have been blocked for a minute, or repeatedly.',
        ),
      lost: z
        .literal(true)
        .optional()
        .describe('Present if this member has seen no quorum for a minute, or keeps losing it.'),
      causes: list(
        z.strictObject({
          code: oneOf(MEMBER_CAUSES).describe('The kind of fault.'),
          peers: list(text)
            .optional()
            .describe('The members that have the fault. Absent if it is this member.'),
        }),
      )
        .optional()
        .describe('The sentence of the first finding in `quorum_probe_outage_cause`.'),
      primary: z
        .literal(true)
        .optional()
        .describe('Present if the server accepts writes as the primary of the whole ensemble.'),
      primaryOf: text
        .optional()
        .describe("The monitored group whose writes this pod's data server accepts."),
      votersStated: z
        .literal(true)
        .optional()
        .describe(
          'Present if the server runs, and the list of voters comes from its status or from its configuration file.',
        ),
      writeFaults: list(oneOf(OUTAGE_REASONS))
        .optional()
        .describe("This member's faults that block writes only if all members have them."),
      dataServer: z
        .strictObject({
          role: oneOf(REPLICATION_ROLES).describe("The data server's role."),
          isSynced: flag.describe('Whether the server is in sync with another one.'),
        })
        .optional()
        .describe('Present if the pod runs a data server that replicates outside the quorum.'),
      watchedPrimaries: list(
        z.strictObject({
          group: text.describe('The name of the primary together with its replicas.'),
          id: text.describe("The ID of the primary's process. Empty if it has never answered."),
          address: text.describe('The address that this voter gives to clients.'),
          state: oneOf(PRIMARY_STATES).describe(
            '`lost` if the primary has been down for longer than a failover takes.',
          ),
        }),
      )
        .optional()
        .describe('The primaries whose failover this member votes on.'),
      votersAssumed: z
        .literal(true)
        .optional()
        .describe(
          'Present if `size`, `majority` and `votes` count every member, because the server has not said which members vote. The margin is then unknown.',
        ),
      peerSidecars: oneOf(PEER_SIDECARS_STATES)
        .optional()
        .describe(
          "`unreachable` if the latest request to every other member's sidecar was reset, refused or timed out. `not-asked` without `--ask peers`. Absent in the report of a single scan.",
        ),
      dataReading: z
        .strictObject({
          position: text.describe('A recent transaction.'),
          entries: count.describe('The number of entries that the server held after it.'),
        })
        .optional()
        .describe(
          "Present if the monitored server has given the same reading twice in a row. The other members' sidecars compare it with their own server's.",
        ),
      dataDiverged: z
        .boolean()
        .optional()
        .describe(
          "Whether this member's data differs from that of a peer. Absent if no peer could be compared.",
        ),
      digestMismatch: z
        .boolean()
        .optional()
        .describe(
          "Whether the monitored server finds that the digest of its data differs from the leader's. Absent if the server does not reveal that.",
        ),
      digestGap: oneOf(DIGEST_GAPS)
        .optional()
        .describe(
          'Why `digestMismatch` is absent. `pending`: the check has no result yet. `unproven`: the server counts no mismatch, but does not show that it compares digests. `unavailable`: the server compares no digests, or does not reveal the result. `oversized`: the response that contains the result exceeds the size limit.',
        ),
      logWatched: z
        .boolean()
        .optional()
        .describe(
          'True if the sidecar would notice that the monitored server cannot write its transaction log.',
        ),
      coordinatorHeartbeats: oneOf(COORDINATOR_HEARTBEATS)
        .optional()
        .describe(
          "Whether this pod's sockets show heartbeats to or from an elected coordinator. The value is `late` if one is overdue, and `stopped` if four are. Absent for systems without one, and in the report of a single scan.",
        ),
      evidence: z
        .enum(VOTE_EVIDENCE)
        .optional()
        .describe(
          "How this member shows that it works: by its server's recent answer (`server`), by its sockets because the server is not asked (`sockets`) or has not answered (`unanswered`), or not at all (`none`). The other members' stop decisions rely on it.",
        ),
      leads: z
        .literal(true)
        .optional()
        .describe('Present if the monitored server says that it is the leader.'),
      weights: list(
        z.strictObject({
          name: text.describe("The voter's name."),
          group: count.describe('A number that the voters of one group share.'),
          weight: count.describe("The weight of the voter's vote within its group."),
          groupWeight: count.describe('The total weight of the group.'),
        }),
      )
        .optional()
        .describe(
          'Present if the votes are weighted. A quorum then needs more than half of the weight in more than half of the groups.',
        ),
      serverMembers: list(
        z.strictObject({
          hosts: list(text).describe("The member's DNS names or IP addresses."),
          voter: flag.describe('False if the member only observes.'),
        }),
      )
        .optional()
        .describe(
          "The monitored server's member list. Present if the server is the leader of a system in which only the leader reports that list. The other members' sidecars then use it too.",
        ),
      source: oneOf(['server'])
        .optional()
        .describe(
          "Present if the list of voting members comes from the monitored server or its leader instead of quorum-probe's configuration.",
        ),
      configuredSize: nullableCount
        .optional()
        .describe(
          "The number of voters in quorum-probe's configuration. Present only with `source`.",
        ),
    }),
    checks: list(check),
    findings: list(finding),
    ports: list(port),
    links: list(link).describe(
      'The TCP connections between this member and other members, up to 200.',
    ),
    peers: list(peer),
    ensemble: ensembleReportSchema,
    mesh: z.strictObject({
      kind: oneOf(MESH_KINDS).describe('The service mesh of this pod.'),
      inbound: oneOf(MESH_INBOUND_MODES).describe(
        'How the service mesh forwards inbound connections to the local server.',
      ),
    }),
    counters: z
      .record(
        oneOf([
          'activeOpens',
          'passiveOpens',
          'attemptFails',
          'estabResets',
          'currEstab',
          'retransSegs',
          'outRsts',
          'listenOverflows',
          'listenDrops',
          'timeouts',
        ]),
        nullableCount,
      )
      .describe(
        "The kernel's TCP counters for the pod's network namespace. A counter is null if it could not be read.",
      ),
    interfaces: list(networkInterface),
    node: nodeLoad
      .nullable()
      .describe(
        "The load and memory of the pod's Kubernetes node; null if unknown, for example if the report was made from saved data.",
      ),
    certificate: z
      .strictObject({
        subject: text.describe("The certificate's subject."),
        notBefore: time.describe('The time at which the certificate becomes valid.'),
        notAfter: time.describe('The time at which the certificate expires.'),
      })
      .nullable()
      .describe('The certificate from --certificate that expires first; null if none is readable.'),
    asked,
    scan,
  })
  .meta({ title: 'quorum-probe report' });

/** The output of `scan --json` if its input contains the netstat or ss output of several hosts. */
export const multiHostReportSchema = z
  .strictObject({
    schemaVersion: z
      .literal(1)
      .describe('Increases when a field changes its meaning or is removed.'),
    hosts: list(
      z.strictObject({
        name: text.describe(
          "The host name from a shell prompt or heading in the input. If there is none, the host's address or position in the input is used.",
        ),
        report: reportSchema,
      }),
    )
      .min(2)
      .describe(
        'The hosts in the order in which they appear in the input. Each host is evaluated separately.',
      ),
  })
  .meta({ title: 'quorum-probe reports of several hosts' });

/**
 * Builds the published JSON Schema (draft 2020-12). It allows unknown fields and lists enum values only as
 * examples, so that reports of later releases still validate.
 */
export function toPublishedJsonSchema(type: z.ZodType): unknown {
  const open = (_: string, value: unknown): unknown => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
    const { additionalProperties, enum: values, ...rest }: Record<string, unknown> = { ...value };
    return {
      ...rest,
      ...(additionalProperties ? { additionalProperties } : {}),
      ...(values === undefined ? {} : { examples: values }),
    };
  };
  return JSON.parse(JSON.stringify(z.toJSONSchema(type), open));
}
