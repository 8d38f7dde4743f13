import { toVerdictChangeKey } from '../../model/agent-view.ts';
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
        sample({ from, to }, totals.verdictChanges.get(toVerdictChangeKey(from, to)) ?? 0),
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

/** Metrics about this member's readiness, role, checks, findings, quorum, peers and mesh. */
export const memberMetrics: readonly MetricDefinition[] = [
  gauge(
    'quorum_probe_ready',
    'Whether /readyz responds with 200, because the member is in a stable quorum or a bootstrap rule applies.',
    ({ ready }) => ready,
  ),
  gauge(
    'quorum_probe_in_quorum',
    'Whether the member is in a quorum, regardless of the settling time. NaN if unknown.',
    ({ report }) => report.inQuorum,
  ),
  gauge(
    'quorum_probe_bootstrap',
    'Whether the member is reported ready without a stable quorum, so that the pods of its peers can start.',
    ({ report }) => report.bootstrap,
  ),
  gauge(
    'quorum_probe_stopping',
    'State of a /stop-allowed request: waiting until the member can stop safely, or answered while the server shuts down.',
    oneOf('state', STOP_STATES, ({ report }) => report.stopping?.state ?? null),
  ),
  gauge(
    'quorum_probe_verdict',
    'Overall health of this member: 1 for the current verdict, 0 for the others.',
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
    'Status of each check: 1 for the current status, 0 for the others.',
    checks,
  ),
  gauge(
    'quorum_probe_finding',
    'Whether a finding with this code is active. /api/v1/report has its evidence and remedy.',
    findings,
  ),
  gauge(
    'quorum_probe_voters',
    'Number of voters in the ensemble. NaN if unknown.',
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
    'Number of voters that can fail without losing the quorum; negative without a quorum. NaN on members other than the leader.',
    ({ report }) => report.quorum.margin,
  ),
  gauge(
    'quorum_probe_peer_linked',
    'Whether this member has a working connection to the peer. NaN if its role does not need one.',
    perPeer((peer, { report }) => {
      const status = report.peers.find(({ name }) => name === peer)?.status ?? 'unknown';
      return status === 'unknown' ? null : status === 'linked';
    }),
  ),
  gauge(
    'quorum_probe_certificate_not_after_timestamp_seconds',
    'Earliest expiry of the certificates in --certificate, in Unix time. NaN if no certificate was read.',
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

/** TCP statistics of the connections to each configured peer, read through netlink. */
export const peerMetrics: readonly MetricDefinition[] = [
  gauge(
    'quorum_probe_peer_last_heard_seconds',
    'Time since data was last received from the peer. NaN without a connection or if netlink is unavailable.',
    vitals(({ lastHeardMs }) => seconds(lastHeardMs)),
  ),
  gauge(
    'quorum_probe_peer_rtt_seconds',
    'Smoothed round-trip time to the peer. NaN without a connection or if netlink is unavailable.',
    vitals(({ rttMs }) => seconds(rttMs)),
  ),
  counter(
    'quorum_probe_peer_sent_bytes_total',
    'Bytes sent to the peer on all peer ports, including retransmissions.',
    vitals(({ sentBytes }) => sentBytes),
  ),
  counter(
    'quorum_probe_peer_received_bytes_total',
    'Bytes received from the peer on all peer ports.',
    vitals(({ receivedBytes }) => receivedBytes),
  ),
  counter(
    'quorum_probe_peer_retransmitted_bytes_total',
    'Bytes retransmitted to the peer on all peer ports.',
    vitals(({ retransmittedBytes }) => retransmittedBytes),
  ),
];

function vitals(value: (of: NonNullable<PeerReport['vitals']>) => number | null): Series {
  return perPeer((peer, { report }) => {
    const known = report.peers.find(({ name }) => name === peer)?.vitals ?? null;
    return known && value(known);
  });
}
