import { verdictChange } from '../../model/agent-view.ts';
import { FINDING_SEVERITIES } from '../../model/findings.ts';
import type { PeerReport } from '../../model/report.ts';
import { CHECK_STATUSES, MEMBER_ROLES, STOP_STATES, VERDICTS } from '../../model/vocabulary.ts';
import {
  counter,
  gauge,
  info,
  type MetricDefinition,
  oneOf,
  perPeer,
  type Series,
  sample,
  seconds,
} from './definition.ts';

const verdictChanges: Series = {
  labels: ['from', 'to'],
  samples: ({ totals }) =>
    VERDICTS.flatMap((from) =>
      VERDICTS.filter((to) => to !== from).map((to) =>
        sample({ from, to }, totals.verdictChanges.get(verdictChange(from, to)) ?? 0),
      ),
    ),
};

const checks: Series = {
  labels: ['check', 'status'],
  samples({ report, watched }) {
    const names = new Set([...watched.checks, ...report.checks.map(({ name }) => name)]);
    return [...names].flatMap((check) => {
      const now = report.checks.find(({ name }) => name === check)?.status ?? 'unknown';
      return CHECK_STATUSES.map((status) => sample({ check, status }, status === now));
    });
  },
};

const findings: Series = {
  labels: ['code', 'severity'],
  samples({ report }) {
    const found = new Set(report.findings.map(({ code, severity }) => `${severity} ${code}`));
    return FINDING_SEVERITIES.map(({ code, severity }) =>
      sample({ code, severity }, found.has(`${severity} ${code}`)),
    );
  },
};

/** The member's own state: readiness, role, verdict, checks, findings, quorum, peers, mesh. */
export const memberMetrics: readonly MetricDefinition[] = [
  gauge(
    'quorum_probe_ready',
    'Whether /readyz answers 200: the member is in a settled quorum, or bootstrap applies.',
    ({ ready }) => ready,
  ),
  gauge(
    'quorum_probe_in_quorum',
    'Whether the member is in a quorum, settled or not; NaN if unknown.',
    ({ report }) => report.inQuorum,
  ),
  gauge(
    'quorum_probe_bootstrap',
    'Whether the member is ready without a settled quorum, so that the pods of its peers can start.',
    ({ report }) => report.bootstrap,
  ),
  gauge(
    'quorum_probe_stopping',
    'Whether a stop of the server is held until the ensemble can spare it, or was answered and is going on.',
    oneOf('state', STOP_STATES, ({ report }) => report.stopping?.state ?? null),
  ),
  gauge(
    'quorum_probe_verdict',
    'The verdict on this member: 1 for the current one, 0 for the others.',
    oneOf('verdict', VERDICTS, ({ report }) => report.verdict),
  ),
  counter(
    'quorum_probe_transitions_total',
    'Changes of the verdict since the probe started.',
    verdictChanges,
  ),
  gauge(
    'quorum_probe_member_role',
    'The role of this member in its ensemble: 1 for the current one, 0 for the others.',
    oneOf('role', MEMBER_ROLES, ({ report }) => report.role),
  ),
  gauge(
    'quorum_probe_check',
    'Each check by status: 1 for the current one, 0 for the others.',
    checks,
  ),
  gauge(
    'quorum_probe_finding',
    'Whether a finding of this code holds now; /api/v1/report has its evidence and remedy.',
    findings,
  ),
  gauge(
    'quorum_probe_voters',
    'Voters of the ensemble as configured; NaN if neither members nor a size is configured.',
    ({ report }) => report.quorum.size,
  ),
  gauge(
    'quorum_probe_members',
    'Deprecated: the same as quorum_probe_voters.',
    ({ report }) => report.quorum.size,
  ),
  gauge(
    'quorum_probe_majority',
    'Voters needed for a quorum; NaN if the size of the ensemble is unknown.',
    ({ report }) => report.quorum.majority,
  ),
  gauge(
    'quorum_probe_quorum_margin',
    'Voters that can still be lost, below 0 without a quorum; NaN on all but the leader.',
    ({ report }) => report.quorum.margin,
  ),
  gauge(
    'quorum_probe_peer_linked',
    'Whether there is a working link with this peer; NaN if this role needs none.',
    perPeer((peer, { report }) => {
      const status = report.peers.find(({ name }) => name === peer)?.status ?? 'unknown';
      return status === 'unknown' ? null : status === 'linked';
    }),
  ),
  gauge(
    'quorum_probe_certificate_not_after_timestamp_seconds',
    'When the certificate of --certificate that expires first does so, in Unix time; NaN where none is known.',
    ({ report: { certificate } }) => certificate && Date.parse(certificate.notAfter) / 1000,
  ),
  gauge(
    'quorum_probe_mesh_info',
    'The service mesh in the pod, and how it delivers inbound connections; always 1.',
    info(['kind', 'inbound'], ({ report: { mesh } }) => ({
      kind: mesh.kind,
      inbound: mesh.inbound,
    })),
  ),
  gauge(
    'quorum_probe_profile_info',
    'The clustered system that the probe is configured to watch; always 1.',
    info(['profile'], ({ report: { profile } }) => ({ profile })),
  ),
];

/** What the kernel says by netlink of the links with each configured peer. */
export const peerMetrics: readonly MetricDefinition[] = [
  gauge(
    'quorum_probe_peer_last_heard_seconds',
    'Since data last came from this peer; NaN without a link, and where netlink does not serve.',
    vitals(({ lastHeardMs }) => seconds(lastHeardMs)),
  ),
  gauge(
    'quorum_probe_peer_rtt_seconds',
    'Smoothed round-trip time to this peer; NaN without a link, and where netlink does not serve.',
    vitals(({ rttMs }) => seconds(rttMs)),
  ),
  counter(
    'quorum_probe_peer_sent_bytes_total',
    'Bytes sent to this peer over all links between members, those sent again included.',
    vitals(({ sentBytes }) => sentBytes),
  ),
  counter(
    'quorum_probe_peer_received_bytes_total',
    'Bytes received from this peer over all links between members.',
    vitals(({ receivedBytes }) => receivedBytes),
  ),
  counter(
    'quorum_probe_peer_retransmitted_bytes_total',
    'Bytes sent to this peer again, over all links between members.',
    vitals(({ retransmittedBytes }) => retransmittedBytes),
  ),
];

function vitals(value: (of: NonNullable<PeerReport['vitals']>) => number | null): Series {
  return perPeer((peer, { report }) => {
    const known = report.peers.find(({ name }) => name === peer)?.vitals ?? null;
    return known && value(known);
  });
}
