import * as z from 'zod';
import { ensembleReportSchema } from './ensemble-schema.ts';
import { PEER_RESPONSE_KINDS } from './evidence.ts';
import { FINDING_CODES } from './findings.ts';
import { LINK_STATES, MESH_INBOUND, MESH_KINDS } from './link.ts';
import { SERVER_ROLES, SERVER_STATES } from './server-status.ts';
import {
  CHECK_STATUSES,
  LOOPBACK_CAUSES,
  MEMBER_ROLES,
  MTLS_MODES,
  PEER_STATUSES,
  REACHES,
  SCHEMA_VERSION,
  SERVER_FAULTS,
  SERVER_MODES,
  SEVERITIES,
  STOP_STATES,
  VERDICTS,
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
  name: text.describe('One of a fixed list, such as `quorum-link`.'),
  status: oneOf(CHECK_STATUSES).describe('The result.'),
  reason: text.describe('What was expected, and what was found.'),
});

const finding = z.strictObject({
  code: oneOf(FINDING_CODES.map(({ code }) => code)).describe(
    'Stable name; the runbook has a section of that name.',
  ),
  severity: oneOf(SEVERITIES).describe(
    'Each code has a fixed severity. It is lowered for `partial-partition` while a quorum exists, and for findings that a start or an election explains. `info` does not affect the verdict.',
  ),
  certainty: oneOf(['suspected', 'confirmed']).describe(
    '`suspected` if the evidence also has other explanations.',
  ),
  summary: text.describe('One sentence that names the addresses.'),
  evidence: list(text).describe('The sockets or counters that support the finding.'),
  cause: text.describe('The most likely cause.'),
  remedy: text.describe('What to do, with the exact setting if there is one.'),
});

const port = z.strictObject({
  port: count.describe('The port number.'),
  role: text.describe("The profile's name for it, such as `client`."),
  listener: z
    .strictObject({
      reach: oneOf(['wildcard', 'pod', 'loopback']).describe(
        'Whether the listener is bound to all addresses, the pod address or loopback.',
      ),
      addresses: addresses.describe('The bind addresses; `*` means all.'),
      acceptQueue: count.describe('Connections not yet accepted.'),
      acceptQueueLimit: nullableCount.describe(
        "The total backlog limit of the port's listeners; null if the source, such as /proc, does not provide it.",
      ),
    })
    .nullable()
    .describe('null if nothing listens.'),
  links: z.strictObject({
    inbound: count.describe('ESTABLISHED links, including stalled ones.'),
    outbound: count.describe('ESTABLISHED links, including stalled ones.'),
    stalled: count.describe('Links whose data is not acknowledged, or not accepted.'),
    connecting: count.describe('Attempts that have no answer yet.'),
    expected: nullableCount.describe(
      'Links that a healthy member of this role has; null if unknown.',
    ),
  }),
  unreadBytes: count.describe('Received, and not read by the server.'),
  unackedBytes: count.describe('Sent, and not acknowledged by the other end.'),
  states: z.record(text, count).describe('Socket rows by lower-case kernel state.'),
});

const ms = z.number().nonnegative();
const nullableMs = ms.nullable();
const nullableBytes = z.int().nonnegative().nullable();

const vitals = z.strictObject({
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
  role: text.describe('The role of its port.'),
  port: count.describe('The port of the listening end.'),
  direction: oneOf(['inbound', 'outbound']).describe('Which end connected; `outbound`: this one.'),
  peer: nullableText.describe('Member name or address; null if a mesh proxy hides it.'),
  state: oneOf(LINK_STATES).describe(
    'The state of the connection, including any mesh proxy on the path.',
  ),
  unackedBytes: count.describe('Sent, and not acknowledged.'),
  stalledMs: nullableMs.describe('How long it has been stalled; null if it is not.'),
  vitals: vitals
    .nullable()
    .describe(
      "The connection's TCP info. A field is null if the kernel does not provide it. The object is null if the scan did not use netlink, the link is not established, or a mesh proxy hides the connection.",
    ),
});

const peerVitals = z.strictObject({
  lastHeardMs: nullableMs.describe(
    'Time since data was last received from the peer; null without a link.',
  ),
  rttMs: nullableMs.describe(
    'Smoothed round-trip time of the link that received data most recently.',
  ),
  sentBytes: count.describe(
    'Bytes sent to the peer since the probe started, including retransmissions.',
  ),
  receivedBytes: count.describe('Bytes received from the peer since the probe started.'),
  retransmittedBytes: count.describe('Bytes retransmitted to the peer since the probe started.'),
});

const peer = z.strictObject({
  name: text.describe("The member's configured name."),
  addresses: addresses.describe('The addresses from the latest DNS lookup.'),
  status: oneOf(PEER_STATUSES).describe(
    "The combined status of the peer's links. `syncing` and `not-serving` peers are connected but do not count as votes. `unknown`: the links cannot be identified.",
  ),
  reach: oneOf(REACHES).describe(
    'Whether the peer is reachable. `answered`: its probe responded, or data arrived within 3 s. `connection-unanswered`: three SYNs got no response. `data-unanswered`: data or keepalive probes are repeatedly retransmitted. `probe-unanswered`: two consecutive requests timed out at a probe that responded before. `unknown`: there is no evidence either way.',
  ),
  vitals: peerVitals
    .nullable()
    .describe('TCP statistics of all links with the peer; null without netlink.'),
});

const traffic = z.strictObject({
  bytes: count.describe('Bytes since the interface was created.'),
  errors: count.describe('Packets with errors.'),
  drops: count.describe('Packets that were dropped.'),
});

const networkInterface = z.strictObject({
  name: text.describe('Such as `eth0`.'),
  addresses: addresses.describe('The IPv4 and IPv6 addresses.'),
  mtu: nullableCount.describe('Largest packet in bytes.'),
  state: text.describe('Operational state, or `unknown`.'),
  receive: traffic,
  transmit: traffic,
});

const nodeLoad = z.strictObject({
  load: ms.describe('Tasks that ran or waited to run, averaged over the last minute.'),
  cpus: count.describe('The number of CPUs.'),
  availableBytes: count.describe('Memory that is available without swapping.'),
  memoryBytes: count.describe("The node's total memory."),
});

const server = z
  .strictObject({
    state: oneOf(['serving', 'not-serving', 'not-whitelisted', 'failed']).describe(
      'How the request ended.',
    ),
    detail: text.describe('Why there is no answer; empty if there is one.'),
    mode: oneOf(SERVER_MODES).nullable().describe('The role that it reports.'),
    version: nullableText.describe("The server's version."),
    zxid: nullableText.describe('The last transaction that it has processed.'),
    outstanding: nullableCount.describe('Requests waiting.'),
    connections: nullableCount.describe('Clients connected.'),
    latencyMs: z
      .strictObject({
        min: z.number().describe('Minimum.'),
        avg: z.number().describe('Mean.'),
        max: z.number().describe('Maximum.'),
      })
      .nullable()
      .describe('Request latency since the server started or its statistics were reset.'),
  })
  .describe("The server's own report: `srvr` on the client port.");

const proxy = z
  .strictObject({
    state: oneOf(['answered', 'failed']).describe('How the request ended.'),
    detail: text.describe('What is missing from the answer, and why; empty if nothing is.'),
    version: nullableText.describe('As the proxy reports it.'),
    ports: list(
      z.strictObject({
        port: count.describe('A watched port.'),
        delivery: oneOf([
          'loopback',
          'original-destination',
          'fixed-address',
          'unix',
          'catch-all',
          'not-captured',
          'unknown',
        ]).describe(
          'Where inbound connections of this port are delivered; `catch-all` if no Service has the port, `not-captured` if they do not reach the proxy.',
        ),
        mtls: oneOf(MTLS_MODES).describe(
          "Whether peers must use the mesh's mutual TLS; `not-captured` if they do not reach the proxy.",
        ),
        causes: list(oneOf(LOOPBACK_CAUSES)).describe(
          'Which settings may have led to the delivery `loopback`; empty for any other.',
        ),
        sidecar: nullableText.describe(
          'The Sidecar whose ingress gave the port its listener, as `NAMESPACE/NAME`; null if there is none, or if Istiod (before 1.24) does not name it.',
        ),
      }),
    ),
    connectFailures: list(
      z.strictObject({
        address: text.describe('The peer.'),
        port: count.describe("The peer's port."),
        failures: count.describe(
          'Failed connects: the most that the proxy reported in the last ten minutes. It forgets the peers of a headless service about 5 s after their last use.',
        ),
      }),
    ),
  })
  .describe("The mesh proxy's own report: its admin interface on the pod's loopback address.");

const askedPeer = z.strictObject({
  name: text.describe("The member's configured name."),
  state: oneOf(PEER_RESPONSE_KINDS).describe(
    "The result of the request to the peer's probe. `not-understood`: the report comes from an incompatible release.",
  ),
  roundTripMs: nullableMs.describe('The duration of the request, if it got a response.'),
  role: oneOf(MEMBER_ROLES)
    .nullable()
    .describe('As its own probe reports it; `unknown` for a value that is not known here.'),
  ready: nullableFlag.describe('As its own probe reports it; null if unknown.'),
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
    peers: list(askedPeer).nullable().describe("The other members' probes."),
  })
  .describe('Evidence beyond the sockets; null for a source that is not asked (`--ask`).');

const extent = z.union([z.literal('every-port'), list(z.int().min(0).max(65_535))]);

const listing = z.strictObject({
  rows: count.describe('Rows of TCP sockets that were read, repeated ones included.'),
  unread: count.describe('Lines that look like rows and were not read.'),
  formats: list(text).describe('The tools whose rows were read.'),
  listeners: extent.describe('The ports whose listeners the listing covers.'),
  connections: extent.describe('The ports whose connections the listing covers completely.'),
  basis: oneOf(['stated', 'assumed']).describe(
    '`stated` if a pasted command or header shows the coverage; `assumed` if it is inferred.',
  ),
  notes: list(text).describe('Explanations of what the listing omits and how to get it.'),
  run: nullableText.describe(
    'A command that prints a complete listing; null if nothing is missing.',
  ),
});

const scan = z.strictObject({
  at: nullableTime.describe('When the last successful scan began.'),
  reason: oneOf(['start', 'change', 'max-age', 'confirm', 'tick']).describe(
    'What triggered the scan: start-up, changed kernel counters, the age of the last scan, or a worse result that needs confirmation. `tick` refreshes only listeners and known links, which netlink does once a second.',
  ),
  source: oneOf(['proc', 'netlink', 'listing']).describe(
    'Where the rows came from: `/proc/net/tcp` and `tcp6`, netlink `sock_diag`, or a pasted listing.',
  ),
  durationMs: ms.describe('The elapsed time of the scan.'),
  cpuMs: ms.describe('CPU time that it took.'),
  longestHoldMs: ms.describe('The longest time that the event loop was blocked in one piece.'),
  rows: count.describe('Socket rows read; netlink gives only listeners and rows of watched ports.'),
  malformed: z.record(text, count).describe('Rows left out, by reason.'),
  duplicates: count.describe('Rows that the kernel reported twice.'),
  truncated: flag.describe('Rows beyond `--scan-row-cap` are missing, or addresses cut short.'),
  error: nullableText.describe('Why the last attempt failed.'),
  listing: listing.nullable().describe('What was read of a pasted listing; null for a live scan.'),
});

/** The report that a probe publishes after each scan. */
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
    profile: text.describe('The clustered system.'),
    profileBy: nullableText.describe(
      'The evidence from which `scan --profile auto` detected the system; null if the user chose the profile.',
    ),
    role: oneOf(MEMBER_ROLES).describe("This member's role, as its sockets show it."),
    inQuorum: nullableFlag.describe(
      'Whether this member is a working part of a quorum; null if unknown.',
    ),
    ready: flag.describe('Whether `/readyz` succeeds. `readiness` gives the reason.'),
    readiness: z
      .strictObject({
        state: oneOf(['out', 'unknown', 'settling', 'awaiting-server', 'ready']).describe(
          'Anything but `ready` counts as not ready.',
        ),
        by: oneOf(['settled', 'server', 'bootstrap', 'missing-pod'])
          .nullable()
          .describe('What makes it ready; null if it is not.'),
        since: nullableTime.describe('When this state began.'),
        until: nullableTime.describe(
          'When `settling` becomes `ready` if nothing changes; else null.',
        ),
        reason: text.describe('Why, in one line.'),
      })
      .describe('Whether clients may be sent to this member, and why.'),
    bootstrap: flag.describe(
      'True if the member is ready without a quorum so that its peers can be published in DNS or created. `readiness.by` names the rule.',
    ),
    verdict: oneOf(VERDICTS).describe('The result in one word.'),
    stopping: z
      .strictObject({
        since: time.describe('When `/stop-allowed` was first asked.'),
        state: oneOf(STOP_STATES).describe(
          'Whether the answer is held until the ensemble can spare this member, or was given and the server is expected to stop.',
        ),
        reason: text.describe('Why, in one line.'),
      })
      .nullable()
      .describe("The stop that the server's preStop hook has requested; null if there is none."),
    quorum: z.strictObject({
      size: nullableCount.describe('Voters.'),
      majority: nullableCount.describe('Voters needed for a quorum.'),
      votes: nullableCount.describe(
        'Working voters that are connected with this member, including itself.',
      ),
      margin: z
        .int()
        .nullable()
        .describe('Voters that can still be lost; negative if some are missing.'),
      fault: oneOf(SERVER_FAULTS)
        .optional()
        .describe('Why the local server does not work. Absent if no fault is observed.'),
      source: oneOf(['server'])
        .optional()
        .describe(
          "Present if the voters come from the server instead of the probe's configuration.",
        ),
      configuredSize: nullableCount
        .optional()
        .describe("The number of voters in the probe's configuration. Present only with `source`."),
    }),
    checks: list(check),
    findings: list(finding),
    ports: list(port),
    links: list(link).describe('The connections on peer ports, up to 200.'),
    peers: list(peer),
    ensemble: ensembleReportSchema,
    mesh: z.strictObject({
      kind: oneOf(MESH_KINDS).describe('The service mesh of this pod.'),
      inbound: oneOf(MESH_INBOUND).describe('How it delivers connections to the server.'),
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
      .describe("The kernel's raw values of this network namespace; null if unreadable."),
    interfaces: list(networkInterface),
    node: nodeLoad
      .nullable()
      .describe('The machine that the pod runs on; null where it is not known, as for a capture.'),
    certificate: z
      .strictObject({
        subject: text.describe("The certificate's subject."),
        notBefore: time.describe('When it begins to be valid.'),
        notAfter: time.describe('When it expires.'),
      })
      .nullable()
      .describe('The certificate from --certificate that expires first; null if none is readable.'),
    asked,
    scan,
  })
  .meta({ title: 'quorum-probe report' });

/** What `scan --json` prints for a listing that holds rows of several hosts. */
export const hostsReportSchema = z
  .strictObject({
    schemaVersion: z
      .literal(1)
      .describe('Increases when a field changes its meaning or is removed.'),
    hosts: list(
      z.strictObject({
        name: text.describe(
          'The host name from a prompt or heading in the listing, or else its address or position.',
        ),
        report: reportSchema,
      }),
    )
      .min(2)
      .describe('The hosts in the order of the listing. Each host is evaluated separately.'),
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
