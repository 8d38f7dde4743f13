import * as z from 'zod';
import { ensembleReportSchema } from './ensemble-schema.ts';
import { PEER_RESPONSE_KINDS } from './evidence.ts';
import { FINDING_CODES } from './findings.ts';
import { LINK_STATES, MESH_INBOUND, MESH_KINDS } from './link.ts';
import {
  CHECK_STATUSES,
  LOOPBACK_CAUSES,
  MEMBER_ROLES,
  MTLS_MODES,
  REACHES,
  SCHEMA_VERSION,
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
    'Fixed for each code, but less while a quorum is seen (`partial-partition`), or a start or an election explains it (`no-quorum`, `leader-without-quorum`, `peer-port-closed`); `info` changes nothing.',
  ),
  certainty: oneOf(['suspected', 'confirmed']).describe('Whether another explanation is left.'),
  summary: text.describe('One sentence that names the addresses.'),
  evidence: list(text).describe('What shows it: socket rows as `ss` prints them, or counters.'),
  cause: text.describe('The most likely cause.'),
  remedy: text.describe('What to do, with the exact setting if there is one.'),
});

const port = z.strictObject({
  port: count.describe('The number.'),
  role: text.describe("The profile's name for it, such as `client`."),
  listener: z
    .strictObject({
      reach: oneOf(['wildcard', 'pod', 'loopback']).describe(
        'Where it can be reached from: anywhere by any address, anywhere by the pod address, only this pod.',
      ),
      addresses: addresses.describe('What it is bound to; `*` for all.'),
      acceptQueue: count.describe('Connections not yet accepted.'),
      acceptQueueLimit: nullableCount.describe(
        'How many may wait, for all listeners on the port together; null if the source does not show it, as /proc does not.',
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
  lastHeardMs: nullableMs.describe('Since data last arrived, or since the connection was opened.'),
  lastSentMs: nullableMs.describe('Since data was last sent, or since the connection was opened.'),
  rttMs: nullableMs.describe('Smoothed round-trip time.'),
  receivedBytes: nullableBytes.describe('Received since the connection was opened.'),
  sentBytes: nullableBytes.describe('Sent since then, including retransmissions.'),
  retransmittedBytes: nullableBytes.describe('Retransmitted since then.'),
  pathMtuBytes: nullableBytes.describe('The largest packet on the way to the peer.'),
  lastAckMs: nullableMs.describe('Since the peer last acknowledged anything.'),
  sentSegments: nullableCount.describe('Segments of data sent, including retransmissions.'),
  retransmittedSegments: nullableCount.describe('Segments retransmitted.'),
  sackedSegments: nullableCount.describe('In flight, acknowledged although an earlier one is not.'),
  segmentBytes: nullableBytes.describe('The most data that one segment can carry.'),
  windowLimitedMs: nullableMs.describe(
    "How long data waited for room in the peer's receive window, since the connection was opened.",
  ),
  bufferLimitedMs: nullableMs.describe('How long data waited for room in the send buffer.'),
});

const link = z.strictObject({
  role: text.describe('The role of its port.'),
  port: count.describe('The port of the listening end.'),
  direction: oneOf(['inbound', 'outbound']).describe('Which end connected; `outbound`: this one.'),
  peer: nullableText.describe('Member name or address; null if a mesh proxy hides it.'),
  state: oneOf(LINK_STATES).describe('Between server and peer, including a proxy between them.'),
  unackedBytes: count.describe('Sent, and not acknowledged.'),
  stalledMs: nullableMs.describe('How long it has been stalled; null if it is not.'),
  vitals: vitals
    .nullable()
    .describe(
      "The kernel's figures for the connection with the peer, each null if the kernel does not give it; null as a whole if the scan did not use netlink, the link is not established, or a mesh proxy hides that connection.",
    ),
});

const peerVitals = z.strictObject({
  lastHeardMs: nullableMs.describe('Since data last came over any link; null without a link.'),
  rttMs: nullableMs.describe('Smoothed round-trip time of the link that was heard last.'),
  sentBytes: count.describe('Sent over all links since each was first seen, with retransmissions.'),
  receivedBytes: count.describe('Received over them since then.'),
  retransmittedBytes: count.describe('Retransmitted since then.'),
});

const peer = z.strictObject({
  name: text.describe('As configured.'),
  addresses: addresses.describe('From the last lookup.'),
  status: oneOf(['linked', 'connecting', 'stalled', 'missing', 'unknown']).describe(
    'The best link with it; unknown if a mesh hides it.',
  ),
  reach: oneOf(REACHES).describe(
    'Whether what this member sends to it is answered: `answered` by its probe just now, or by data within 3 s; `connection-unanswered`: three attempts of the kernel to open a connection; `data-unanswered`: data, or keepalive probes, sent again and again; `probe-unanswered`: two questions to its probe in a row, which answered before. `unknown`: nothing shows either; a link that is not there never does.',
  ),
  vitals: peerVitals
    .nullable()
    .describe(
      "The kernel's figures for all links with it on the ports between members; null where none was ever read by netlink.",
    ),
});

const traffic = z.strictObject({
  bytes: count.describe('Since the interface was created.'),
  errors: count.describe('Packets with errors.'),
  drops: count.describe('Packets that were dropped.'),
});

const networkInterface = z.strictObject({
  name: text.describe('Such as `eth0`.'),
  addresses: addresses.describe('Of both families.'),
  mtu: nullableCount.describe('Largest packet in bytes.'),
  state: text.describe('Operational state, or `unknown`.'),
  receive: traffic,
  transmit: traffic,
});

const nodeLoad = z.strictObject({
  load: ms.describe('Tasks that ran or waited to run, averaged over the last minute.'),
  cpus: count.describe('The CPUs that they share.'),
  availableBytes: count.describe('Memory that can be had without swapping.'),
  memoryBytes: count.describe('All of its memory.'),
});

const server = z
  .strictObject({
    state: oneOf(['serving', 'not-serving', 'not-whitelisted', 'failed']).describe(
      'How the request ended.',
    ),
    detail: text.describe('Why there is no answer; empty if there is one.'),
    mode: oneOf(SERVER_MODES).nullable().describe('The role that it reports.'),
    version: nullableText.describe('Its release.'),
    zxid: nullableText.describe('The last transaction that it has processed.'),
    outstanding: nullableCount.describe('Requests waiting.'),
    connections: nullableCount.describe('Clients connected.'),
    latencyMs: z
      .strictObject({
        min: z.number().describe('Least.'),
        avg: z.number().describe('Mean.'),
        max: z.number().describe('Most.'),
      })
      .nullable()
      .describe('Of its requests since it started or was last reset.'),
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
        port: count.describe('Of the peer.'),
        failures: count.describe(
          'Failed connects: the most that the proxy reported in the last ten minutes. It forgets the peers of a headless service about 5 s after their last use.',
        ),
      }),
    ),
  })
  .describe("The mesh proxy's own report: its admin interface on the pod's loopback address.");

const askedPeer = z.strictObject({
  name: text.describe('As configured.'),
  state: oneOf(PEER_RESPONSE_KINDS).describe(
    'How the request to its probe ended; `not-understood`: its report is from another release, and nothing in it is known here.',
  ),
  roundTripMs: nullableMs.describe('Of an answer.'),
  role: oneOf(MEMBER_ROLES)
    .nullable()
    .describe('As its own probe reports it; `unknown` for a value that is not known here.'),
  ready: nullableFlag.describe('As its own probe reports it; null if unknown.'),
});

const asked = z
  .strictObject({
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
  listeners: extent.describe(
    'Ports of which a listener would be listed if there were one; of others its absence is not known.',
  ),
  connections: extent.describe(
    'Ports of which every connection would be listed; of others an absence is not known.',
  ),
  basis: oneOf(['stated', 'assumed']).describe(
    'Whether a command or a header in the paste says what is listed, or nothing contradicts it.',
  ),
  notes: list(text).describe('For people: what is not listed or was not read, and what to run.'),
  run: nullableText.describe('The command that shows all; null where nothing is missing.'),
});

const scan = z.strictObject({
  at: nullableTime.describe('When the last successful scan began.'),
  reason: oneOf(['start', 'change', 'max-age', 'confirm', 'tick']).describe(
    'What called for it: the start, moved counters, its age, a worse reading to be confirmed. `tick`: only listeners and known links were read, as netlink does once a second.',
  ),
  source: oneOf(['proc', 'netlink', 'listing']).describe(
    'Where the rows came from: `/proc/net/tcp` and `tcp6`, netlink `sock_diag`, or a pasted listing.',
  ),
  durationMs: ms.describe('From its first read to its last.'),
  cpuMs: ms.describe('CPU time that it took.'),
  longestHoldMs: ms.describe('The longest time that the event loop was blocked in one piece.'),
  rows: count.describe('Socket rows read; netlink gives only listeners and rows of watched ports.'),
  malformed: z.record(text, count).describe('Rows left out, by reason.'),
  duplicates: count.describe('Rows that the kernel reported twice.'),
  truncated: flag.describe('Rows beyond `--scan-row-cap` are missing, or addresses cut short.'),
  error: nullableText.describe('Why the last attempt failed.'),
  listing: listing.nullable().describe('What was read of a pasted listing; null for a live scan.'),
});

/** All that is known of this member at one moment. */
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
      'What shows that it is this system, for `scan --profile auto`; null if the profile was chosen.',
    ),
    role: oneOf(MEMBER_ROLES).describe("This member's role, as its sockets show it."),
    inQuorum: nullableFlag.describe('null: unknown.'),
    ready: flag.describe('In a quorum that has settled, or `bootstrap`.'),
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
      'Ready without a settled quorum, because peers can only be published or created while it is: `readiness` says which.',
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
      .describe("A stop of the server that its container's hook has asked for; null for none."),
    quorum: z.strictObject({
      size: nullableCount.describe('Voters.'),
      majority: nullableCount.describe('Voters needed for a quorum.'),
      votes: nullableCount.describe('Voters linked with this member, including itself.'),
      margin: z
        .int()
        .nullable()
        .describe('Voters that can still be lost; negative if some are missing.'),
    }),
    checks: list(check),
    findings: list(finding),
    ports: list(port),
    links: list(link).describe('On peer ports; limited in number.'),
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
        subject: text.describe('Whom it was made out to.'),
        notBefore: time.describe('When it begins to be valid.'),
        notAfter: time.describe('When it expires.'),
      })
      .nullable()
      .describe('Of --certificate, the one that expires first; null without a readable one.'),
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
          'As a prompt or a heading in the listing names it, else its address or place.',
        ),
        report: reportSchema,
      }),
    )
      .min(2)
      .describe('In the order of the listing, each judged by itself.'),
  })
  .meta({ title: 'quorum-probe reports of several hosts' });

/**
 * The JSON Schema, draft 2020-12, as it is published: later releases add fields and values, and whoever checks what they
 * write by this one lets them pass. The values of today are its examples.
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
