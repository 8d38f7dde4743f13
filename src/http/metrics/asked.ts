import { MTLS_MODES, SERVER_MODES } from '../../model/vocabulary.ts';
import {
  counter,
  gauge,
  info,
  type MetricDefinition,
  oneOf,
  perPeer,
  perPortAnd,
  seconds,
} from './definition.ts';

const connectFailures = perPeer((name, { report, totals }) => {
  const addresses = report.peers.find((peer) => peer.name === name)?.addresses ?? [];
  const shown = addresses.flatMap((address) => totals.failedConnects.get(address) ?? []);
  // A peer that the proxy has shown no host of may have failed and been forgotten: that is no zero.
  return shown.length === 0 ? null : shown.reduce((sum, each) => sum + each, 0);
});

/** Evidence beyond the sockets, where `--ask` opted into it; NaN where it says nothing. */
export const askedMetrics: readonly MetricDefinition[] = [
  gauge(
    'quorum_probe_server_info',
    "The server's version as it reports it (--ask srvr), empty if unknown; always 1.",
    info(['version'], ({ report }) => ({ version: report.asked.srvr?.version ?? '' })),
  ),
  gauge(
    'quorum_probe_server_mode',
    "The server's mode as it reports it (--ask srvr): 1 for the current one, all 0 while it reports none.",
    oneOf('mode', SERVER_MODES, ({ report }) => report.asked.srvr?.mode ?? null),
  ),
  gauge(
    'quorum_probe_server_answers',
    'Whether the server answered the last srvr request; NaN if it is not asked.',
    ({ report: { asked } }) => asked.srvr && asked.srvr.state !== 'failed',
  ),
  gauge(
    'quorum_probe_server_outstanding_requests',
    'Requests queued in the server, as it reports them.',
    ({ report }) => report.asked.srvr?.outstanding ?? null,
  ),
  gauge(
    'quorum_probe_server_connections',
    'Client connections of the server, as it reports them.',
    ({ report }) => report.asked.srvr?.connections ?? null,
  ),
  gauge(
    'quorum_probe_server_latency_avg_seconds',
    "The server's average request latency since its start, as it reports it.",
    ({ report }) => seconds(report.asked.srvr?.latencyMs?.avg),
  ),
  gauge(
    'quorum_probe_proxy_answers',
    "Whether the mesh proxy's admin interface answered the last request (--ask envoy); NaN if it is not asked.",
    ({ report: { asked } }) => asked.envoy && asked.envoy.state === 'answered',
  ),
  gauge(
    'quorum_probe_mtls_mode',
    "Mutual TLS on the port's inbound connections, from the proxy's admin interface; all 0 if not asked.",
    perPortAnd('mode', MTLS_MODES, (port, mode, { report: { asked } }) =>
      Boolean(asked.envoy?.ports.some((one) => one.port === port && one.mtls === mode)),
    ),
  ),
  counter(
    'quorum_probe_proxy_connect_failures_total',
    "Connections to the peer's addresses that the mesh proxy failed to open; NaN until it shows one.",
    connectFailures,
  ),
  gauge(
    'quorum_probe_proxy_connect_failures',
    'Deprecated: the same as quorum_probe_proxy_connect_failures_total.',
    connectFailures,
  ),
  gauge(
    'quorum_probe_peer_probe_up',
    "Whether the peer's own probe answered the last request (--ask peers); NaN if it is not asked.",
    perPeer((peer, { report }) => {
      const asked = report.asked.peers?.find(({ name }) => name === peer);
      return asked ? asked.state === 'answered' || asked.state === 'not-understood' : null;
    }),
  ),
  gauge(
    'quorum_probe_peer_probe_rtt_seconds',
    "Round-trip time of the last answer from the peer's own probe; NaN if there is none.",
    perPeer((peer, { report }) =>
      seconds(report.asked.peers?.find(({ name }) => name === peer)?.roundTripMs),
    ),
  ),
];
