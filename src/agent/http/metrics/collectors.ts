import { MTLS_MODES } from '../../../common/model/vocabulary.ts';
import {
  defineCounter,
  defineCurrentSeries,
  defineGauge,
  defineSeriesPerPeer,
  defineSeriesPerPortAndState,
  type MetricDefinition,
  toSeconds,
} from './definition.ts';

const connectFailures = defineSeriesPerPeer((name, { report, totals }) => {
  const addresses = report.peers.find((peer) => peer.name === name)?.addresses ?? [];
  const counts = addresses.flatMap((address) => totals.failedConnects.get(address) ?? []);
  // If Envoy has no statistics for the peer's addresses, report the failure count as unknown
  // instead of 0, because Envoy may have removed a failing upstream host.
  return counts.length === 0 ? null : counts.reduce((sum, each) => sum + each, 0);
});

/**
 * Metrics from the optional queries (`--ask`) to the local server, the mesh proxy and the other
 * members' sidecars. A series is absent if its source is not queried, and NaN if the source gives no value.
 */
export const serverProxyAndPeerQueryMetrics: readonly MetricDefinition[] = [
  defineGauge(
    'quorum_probe_server_info',
    'Version that the server reports (--ask server or srvr); always 1. Absent if the version is unknown.',
    defineCurrentSeries('version', ({ report }) => report.asked.srvr?.version),
  ),
  defineGauge(
    'quorum_probe_server_mode',
    'Mode that the server reports (--ask server or srvr); always 1. Absent if the mode is unknown.',
    defineCurrentSeries('mode', ({ report }) => report.asked.srvr?.mode),
  ),
  defineGauge(
    'quorum_probe_server_answers',
    'Whether the server responded to the last status request. Absent if the sidecar does not query the server.',
    ({ report: { asked } }) => {
      if (asked.srvr) return asked.srvr.state !== 'failed';
      return asked.server && !['unresponsive', 'unknown'].includes(asked.server.state);
    },
  ),
  defineGauge(
    'quorum_probe_server_serving',
    'Whether the server reports that it is serving (--ask server). NaN if its status is unknown.',
    ({ report }) => {
      const state = report.asked.server?.state;
      if (state === undefined) return undefined;
      return state === 'unknown' || state === 'unauthorized' ? null : state === 'serving';
    },
  ),
  defineGauge(
    'quorum_probe_data_diverged',
    'Whether the server and a peer held different data after the same transaction. NaN if no peer could be compared (--ask server,peers).',
    ({ report: { quorum, asked } }) =>
      quorum.dataDiverged ?? (asked.server && asked.peers ? null : undefined),
  ),
  defineGauge(
    'quorum_probe_commits_stalled',
    'Whether requests are waiting while the server commits nothing. NaN unless the server is serving, and absent if its system reports no progress (--ask server).',
    ({ report: { quorum, asked } }) => {
      if (asked.srvr === null) return undefined;
      return asked.srvr.state === 'serving' ? quorum.fault === 'commits-stalled' : null;
    },
  ),
  defineGauge(
    'quorum_probe_server_outstanding_requests',
    'Number of queued requests that the server reports.',
    ({ report }) => report.asked.srvr?.outstanding,
  ),
  defineGauge(
    'quorum_probe_server_connections',
    'Number of client connections that the server reports.',
    ({ report }) => report.asked.srvr?.connections,
  ),
  defineGauge(
    'quorum_probe_server_latency_avg_seconds',
    'Average request latency that the server reports since it started.',
    ({ report: { asked } }) =>
      asked.srvr ? toSeconds(asked.srvr.latencyMs?.avg ?? null) : undefined,
  ),
  defineGauge(
    'quorum_probe_proxy_answers',
    "Whether the mesh proxy's admin interface responded to the last request. Absent without --ask envoy or without a proxy.",
    ({ report: { asked } }) => (asked.envoy ? asked.envoy.state === 'answered' : undefined),
  ),
  defineGauge(
    'quorum_probe_mtls_mode',
    "Mutual TLS mode of the port's inbound connections, from the proxy's admin interface (--ask envoy); always 1.",
    defineSeriesPerPortAndState('mode', MTLS_MODES, (port, mode, { report: { asked } }) =>
      asked.envoy?.ports.some((one) => one.port === port && one.mtls === mode) ? 1 : undefined,
    ),
  ),
  defineCounter(
    'quorum_probe_proxy_connect_failures_total',
    'Connections to the peer that the mesh proxy failed to open. Absent until the proxy lists an address of the peer.',
    connectFailures,
  ),
  defineGauge(
    'quorum_probe_peer_probe_up',
    "Whether the peer's sidecar responded to the last request. Absent if that peer is not queried (--ask peers).",
    defineSeriesPerPeer((peer, { report }) => {
      const asked = report.asked.peers?.find(({ name }) => name === peer);
      return asked && (asked.state === 'answered' || asked.state === 'not-understood');
    }),
  ),
  defineGauge(
    'quorum_probe_peer_probe_rtt_seconds',
    "Round-trip time of the last request to the peer's sidecar. NaN if there was no response.",
    defineSeriesPerPeer((peer, { report }) =>
      toSeconds(report.asked.peers?.find(({ name }) => name === peer)?.roundTripMs),
    ),
  ),
];
