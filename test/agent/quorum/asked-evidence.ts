import type {
  EnvoyPortConfig,
  EnvoyResponse,
  IstioResourceName,
  LoopbackForwardingCause,
  PeerQueryHistory,
  PeerReportTiming,
  PeerResponse,
  PolicyDenial,
  QueryResults,
  ServingSrvrResponse,
  SrvrResponse,
} from '../../../src/common/model/evidence.ts';
import { recordServerStatus } from '../../../src/common/model/server-status.ts';
import { convertSrvrToStatus } from '../../../src/systems/zookeeper/status/srvr.ts';
import { PEERS } from '../connections/rows.ts';

export const SERVING: ServingSrvrResponse = {
  kind: 'serving',
  mode: 'follower',
  version: '3.9.3',
  zxid: '0x10',
  outstanding: 0,
  connections: 1,
  nodeCount: 5,
  latencyMs: { min: 0, avg: 0, max: 1 },
  received: 1,
  sent: 1,
};

export function srvr(answer: SrvrResponse, atMs: number): Pick<QueryResults, 'srvr' | 'server'> {
  return {
    srvr: { answer, atMs },
    server: recordServerStatus(null, convertSrvrToStatus(answer), atMs),
  };
}

/** Builds the history of a peer whose requests have timed out since its last response. */
export function silent(lastAnswerMs: number | null, timeouts: number): PeerQueryHistory {
  return { lastAnswerMs, timeouts, silentSinceMs: timeouts === 0 ? null : (lastAnswerMs ?? 0) };
}

/** Marks every report as up to date. */
function newest(answers: ReadonlyMap<string, PeerResponse>): ReadonlyMap<string, PeerReportTiming> {
  const sight = { askedMs: 0, madeAfterMs: Number.POSITIVE_INFINITY, leadsSinceMs: 0 };
  return new Map(
    [...answers].flatMap(([name, answer]) =>
      answer.kind === 'answered' ? [[name, { ...sight, at: answer.report.at }]] : [],
    ),
  );
}

export function peers(
  history: readonly PeerQueryHistory[],
  answers: ReadonlyMap<string, PeerResponse> = new Map(),
): Pick<QueryResults, 'peers'> {
  const byName = new Map(history.map((memory, at) => [PEERS[at] ?? '', memory]));
  return {
    peers: { answer: { answers, history: byName, reportTimings: newest(answers) }, atMs: 0 },
  };
}

/** The remaining settings of a port with the mesh's defaults. */
export const DEFAULT_ENVOY_PORT = {
  protocol: 'tcp',
  triesAgain: true,
  sending: { kind: 'tls', rule: null },
} as const satisfies Partial<EnvoyPortConfig>;

export function admin(
  delivery: EnvoyPortConfig['delivery'],
  causes: readonly LoopbackForwardingCause[] = [],
  more: { readonly sidecar?: IstioResourceName; readonly redirection?: 'told' | 'not-told' } = {},
): Pick<QueryResults, 'envoy'> {
  const sidecar = more.sidecar ?? null;
  const port: EnvoyPortConfig = {
    ...DEFAULT_ENVOY_PORT,
    delivery,
    mtls: 'strict',
    causes,
    sidecar,
  };
  return createEnvoyEvidence(
    new Map([2181, 2888, 3888].map((number) => [number, port])),
    more.redirection,
  );
}

export function createEnvoyEvidence(
  ports: ReadonlyMap<number, EnvoyPortConfig>,
  redirection: 'told' | 'not-told' = 'told',
): Pick<QueryResults, 'envoy'> {
  const answer: EnvoyResponse = {
    kind: 'answered',
    version: '1.30.1',
    istioVersion: '1.22.1',
    redirection,
    ports,
    connectFailures: [{ address: PEERS[0], port: 2888, failures: 7 }],
    missing: [],
    tooLong: [],
  };
  return { envoy: { answer, atMs: 0 } };
}

/** Creates the configuration of a proxy in which an AuthorizationPolicy denies one port. */
export function denyPeerPort(
  changes: Partial<PolicyDenial> = {},
  number = 2888,
): Pick<QueryResults, 'envoy'> {
  const port: EnvoyPortConfig = {
    ...DEFAULT_ENVOY_PORT,
    delivery: { kind: 'original-destination', source: '127.0.0.6' },
    mtls: 'strict',
    causes: [],
    sidecar: null,
    denial: {
      action: 'DENY',
      certainty: 'confirmed',
      policies: [{ namespace: 'data', name: 'lockdown' }],
      sparesHttp: false,
      ...changes,
    },
  };
  return createEnvoyEvidence(new Map([[number, port]]));
}
