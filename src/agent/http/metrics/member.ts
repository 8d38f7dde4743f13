import { toVerdictChangeKey } from '../../../common/model/agent-view.ts';
import type { PeerReport } from '../../../common/model/report.ts';
import { HEALTH_VERDICTS, MEMBER_ROLES } from '../../../common/model/vocabulary.ts';
import { FINDING_SEVERITIES, listAlertedFindings } from '../../../common/problems/findings.ts';
import { hashText } from '../../../common/util/pure/hash.ts';
import {
  defineCounter,
  defineCurrentSeries,
  defineEnumSeries,
  defineGauge,
  defineInfoSeries,
  defineSeriesPerPeer,
  type MetricDefinition,
  type MetricSeriesDefinition,
  toSamples,
  toSeconds,
  type Value,
} from './definition.ts';
import { outageCauseMetric } from './outage-cause.ts';

const verdictChanges: MetricSeriesDefinition = {
  labels: ['from', 'to'],
  samples: ({ totals }) =>
    HEALTH_VERDICTS.flatMap((from) =>
      HEALTH_VERDICTS.filter((to) => to !== from).flatMap((to) =>
        toSamples({ from, to }, totals.verdictChanges.get(toVerdictChangeKey(from, to)) ?? 0),
      ),
    ),
};

const checks: MetricSeriesDefinition = {
  labels: ['check', 'status'],
  samples({ report, watched }) {
    const names = new Set([...watched.checks, ...report.checks.map(({ name }) => name)]);
    return [...names].flatMap((check) => {
      const status = report.checks.find(({ name }) => name === check)?.status ?? 'unknown';
      return toSamples({ check, status }, 1);
    });
  },
};

/** The rules read the history of these findings, so their series must also exist while they are inactive. */
export const ALWAYS_EXPORTED_FINDINGS: readonly string[] = [
  ...listAlertedFindings('QuorumLost'),
  ...listAlertedFindings('QuorumMemberFlapping'),
];

const findings: MetricSeriesDefinition = {
  labels: ['code', 'severity'],
  endsWithZero: true,
  samples({ report }) {
    const found = new Set(report.findings.map(({ code, severity }) => `${severity} ${code}`));
    return FINDING_SEVERITIES.flatMap(({ code, severity }) => {
      const isActive = found.has(`${severity} ${code}`);
      return isActive || ALWAYS_EXPORTED_FINDINGS.includes(code)
        ? toSamples({ code, severity }, isActive)
        : [];
    });
  },
};

/** Whether the member is ready, and whether it is in a quorum. */
export const readinessMetrics: readonly MetricDefinition[] = [
  defineGauge(
    'quorum_probe_ready',
    'Whether /readyz responds with 200, because the member is in a stable quorum or a bootstrap rule applies.',
    ({ ready }) => ready,
  ),
  defineGauge(
    'quorum_probe_in_quorum',
    'Whether the member is in a quorum, regardless of the settling time. NaN if unknown.',
    ({ report }) => report.inQuorum,
  ),
];

/**
 * Metrics about the cluster member in this pod: its outages, role, health checks, detected
 * problems, quorum, peers and service mesh.
 */
export const memberMetrics: readonly MetricDefinition[] = [
  defineGauge(
    'quorum_probe_writes_blocked',
    'Whether the server shows that the writes of the ensemble or of a shard fail despite a quorum, as with a full database. Always 0 unless --ask queries the server.',
    ({ report }) => report.quorum.writesBlocked === true,
  ),
  defineGauge(
    'quorum_probe_quorum_lost',
    'Whether this member has seen no quorum for 60 s, or at least three times and for 100 s in total within five minutes, or has repeatedly left the quorum for more than half of three minutes. Unless it is the only voter, a stopped server counts only toward the last condition.',
    ({ report }) => report.quorum.lost === true,
  ),
  defineCounter(
    'quorum_probe_quorum_losses_total',
    'Times that this member has left a quorum since the sidecar started, including stops of its server.',
    ({ totals }) => totals.quorumLosses,
  ),
  defineGauge(
    'quorum_probe_writes_failing',
    'The latest reason for blocked writes, once they have been blocked for 60 s, or at least three times and for 100 s in total within five minutes, or repeatedly for more than half of three minutes. The series is then 1. After the reason has ended, it is 0 for five minutes and disappears.',
    {
      ...defineCurrentSeries('reason', ({ report }) => report.quorum.writesFailing),
      endsWithZero: true,
    },
  ),
  outageCauseMetric,
  defineGauge(
    'quorum_probe_primary',
    'Whether the server accepts writes as the primary of the whole ensemble: a leader in a quorum, a standalone server or a primary data server. Always 0 in a system with shards, and with --ensemble-size 1. If several groups are monitored, it is 1 only while a peer accepts the writes of the same group.',
    ({ report }) => report.quorum.primary === true,
  ),
  defineGauge(
    'quorum_probe_primary_group',
    'A positive hash of the name of the monitored group whose writes the data server accepts, or 0. Two members with the same positive value have a split brain.',
    ({ report: { quorum } }) =>
      quorum.primaryOf === undefined ? 0 : 1 + hashText(quorum.primaryOf),
  ),
  defineGauge(
    'quorum_probe_bootstrap',
    'Whether the member is reported ready without a stable quorum, so that the pods of its peers can start.',
    ({ report }) => report.bootstrap,
  ),
  defineGauge(
    'quorum_probe_stopping',
    'State of a /stop-allowed request: waiting until the member can stop safely, or answered while the server shuts down. The value is always 1. Absent without a request.',
    defineCurrentSeries('state', ({ report }) => report.stopping?.state),
  ),
  defineGauge(
    'quorum_probe_verdict',
    'Overall health of this member: 1 for the current verdict, 0 for the others.',
    defineEnumSeries('verdict', HEALTH_VERDICTS, ({ report }) => report.verdict),
  ),
  defineCounter(
    'quorum_probe_transitions_total',
    'Changes of the verdict since the sidecar started.',
    verdictChanges,
  ),
  defineGauge(
    'quorum_probe_member_role',
    'The role of this member in its ensemble: 1 for the current one, 0 for the others. The role learner includes followers and observers.',
    defineEnumSeries('role', MEMBER_ROLES, ({ report }) => report.role),
  ),
  defineGauge('quorum_probe_check', 'The current status of each check; always 1.', checks),
  defineGauge(
    'quorum_probe_finding',
    `A finding that is active, with the value 1. After it has ended, the series is 0 for five minutes and disappears. The series of ${ALWAYS_EXPORTED_FINDINGS.join(' and ')} always exist. /api/v1/report has the evidence and the remedy.`,
    findings,
  ),
  defineGauge(
    'quorum_probe_voters',
    'Number of voters in the ensemble. NaN if unknown.',
    ({ report: { quorum } }) => (quorum.votersAssumed ? null : quorum.size),
  ),
  defineGauge(
    'quorum_probe_majority',
    'Voters needed for a quorum; NaN if the size of the ensemble is unknown.',
    ({ report: { quorum } }) => (quorum.votersAssumed ? null : quorum.majority),
  ),
  defineGauge(
    'quorum_probe_quorum_margin',
    'Number of voters that can fail without losing the quorum; negative without a quorum. NaN if this member cannot count the voters, such as a follower that connects only to its leader.',
    ({ report }) => report.quorum.margin,
  ),
  defineGauge(
    'quorum_probe_peer_linked',
    'Whether this member has a working connection to the peer. NaN if its role does not need one.',
    defineSeriesPerPeer((peer, { report }) => {
      const status = report.peers.find(({ name }) => name === peer)?.status ?? 'unknown';
      return status === 'unknown' ? null : status === 'linked';
    }),
  ),
  defineGauge(
    'quorum_probe_certificate_not_after_timestamp_seconds',
    'Earliest expiry of the certificates in --certificate, in Unix time. Absent if no certificate was read.',
    ({ report: { certificate } }) =>
      certificate ? Date.parse(certificate.notAfter) / 1000 : undefined,
  ),
  defineGauge(
    'quorum_probe_mesh_info',
    'The service mesh in the pod, and how it delivers inbound connections; always 1.',
    defineInfoSeries(['kind', 'inbound'], ({ report: { mesh } }) => ({
      kind: mesh.kind,
      inbound: mesh.inbound,
    })),
  ),
  defineGauge(
    'quorum_probe_profile_info',
    'The clustered system that the sidecar is configured to watch; always 1.',
    defineInfoSeries(['profile'], ({ report: { profile } }) => ({ profile })),
  ),
];

/** TCP statistics of the connections to each configured peer, read through netlink. */
export const peerMetrics: readonly MetricDefinition[] = [
  defineGauge(
    'quorum_probe_peer_last_heard_seconds',
    'Time since data was last received from the peer. NaN without a connection, and absent if netlink is unavailable.',
    defineTcpInfoSeries(({ lastHeardMs }) => toSeconds(lastHeardMs)),
  ),
  defineGauge(
    'quorum_probe_peer_rtt_seconds',
    'Smoothed round-trip time to the peer. NaN without a connection, and absent if netlink is unavailable.',
    defineTcpInfoSeries(({ rttMs }) => toSeconds(rttMs)),
  ),
  defineCounter(
    'quorum_probe_peer_sent_bytes_total',
    'Bytes sent to the peer on all peer ports, including retransmissions.',
    defineTcpInfoSeries(({ sentBytes }) => sentBytes),
  ),
  defineCounter(
    'quorum_probe_peer_received_bytes_total',
    'Bytes received from the peer on all peer ports.',
    defineTcpInfoSeries(({ receivedBytes }) => receivedBytes),
  ),
  defineCounter(
    'quorum_probe_peer_retransmitted_bytes_total',
    'Bytes retransmitted to the peer on all peer ports.',
    defineTcpInfoSeries(({ retransmittedBytes }) => retransmittedBytes),
  ),
];

function defineTcpInfoSeries(
  value: (of: NonNullable<PeerReport['vitals']>) => Value,
): MetricSeriesDefinition {
  return defineSeriesPerPeer((peer, { report }) => {
    const known = report.peers.find(({ name }) => name === peer)?.vitals;
    return known ? value(known) : undefined;
  });
}
