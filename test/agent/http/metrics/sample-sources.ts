import type { PeerReport, QueryResultsReport } from '../../../../src/common/model/report.ts';

/** The statistics of a peer's connections, as netlink gives them. */
export const TCP_INFO: PeerReport['vitals'] = {
  lastHeardMs: 400,
  rttMs: 2,
  sentBytes: 9_000,
  receivedBytes: 8_000,
  retransmittedBytes: 100,
};

/** The response of a mesh proxy that requires mutual TLS on the quorum port. */
export const ENVOY: QueryResultsReport['envoy'] = {
  state: 'answered',
  detail: '',
  version: '1.31.0',
  ports: [
    { port: 2888, delivery: 'original-destination', mtls: 'strict', causes: [], sidecar: null },
  ],
  connectFailures: [],
};

/** Creates the responses that a ZooKeeper member gets with `--ask server,peers`. */
export function createResponses(
  mode: 'leader' | 'follower',
  peers: readonly string[],
): QueryResultsReport {
  return {
    server: {
      state: 'serving',
      reason: null,
      warning: null,
      role: mode,
      leader: null,
      clusterId: null,
    },
    srvr: {
      state: 'serving',
      detail: '',
      mode,
      version: '3.9.5',
      zxid: '0x100000002',
      outstanding: 0,
      connections: 3,
      latencyMs: { min: 0, avg: 1.5, max: 20 },
    },
    envoy: null,
    peers: peers.map((name) => ({
      name,
      state: 'answered',
      roundTripMs: 2,
      role: 'learner',
      ready: true,
    })),
  };
}
