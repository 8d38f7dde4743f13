import type { EnvoyResponse, PeerResponse, SrvrResponse } from '../../common/model/evidence.ts';
import type { Observation } from '../../common/model/observation.ts';
import type { QueryResultsReport, Report } from '../../common/model/report.ts';
import type { ServerStatus } from '../../common/model/server-status.ts';
import type { EvaluationSettings } from '../../common/model/settings.ts';
import { SCHEMA_VERSION } from '../../common/model/vocabulary.ts';

/** The report fields that can be filled in even if the pod's sockets could not be read. */
type BaseReportFields = Pick<
  Report,
  | ('schemaVersion' | 'at' | 'profile' | 'profileBy' | 'stopping' | 'asked' | 'scan')
  | ('counters' | 'interfaces' | 'node' | 'certificate')
>;

export function buildBaseReportFields(
  observation: Observation,
  { profile, profileBy, recognition }: EvaluationSettings,
): BaseReportFields {
  const { at, counters, interfaces, node, certificate, queryResults, scan } = observation;
  const { server, srvr, envoy, peers } = queryResults;
  const isAssumed = recognition?.kind === 'no-server' || recognition?.kind === 'unknown';
  return {
    schemaVersion: SCHEMA_VERSION,
    at,
    counters,
    node,
    certificate,
    scan,
    profile: isAssumed ? 'unknown' : profile.name,
    profileBy: isAssumed ? null : (profileBy ?? null),
    interfaces: [...interfaces],
    // The long-running sidecar fills in this field later, because only it knows whether the pod is
    // terminating.
    stopping: null,
    asked: {
      ...(server && { server: reportServerStatus(server.status) }),
      srvr: srvr === null ? null : reportSrvr(srvr.answer),
      envoy: envoy === null ? null : reportEnvoy(envoy.answer),
      peers:
        peers === null
          ? null
          : [...peers.answer.answers].map(([name, response]) => reportPeer(name, response)),
    },
  };
}

function reportServerStatus({
  state,
  reason,
  warning,
  role,
  leader,
  clusterId,
}: ServerStatus): NonNullable<QueryResultsReport['server']> {
  return { state, reason, warning, role, leader, clusterId };
}

function reportSrvr(answer: SrvrResponse): NonNullable<QueryResultsReport['srvr']> {
  const serving = answer.kind === 'serving' ? answer : null;
  return {
    state: answer.kind,
    detail: answer.kind === 'failed' ? `${answer.reason}: ${answer.detail}` : '',
    mode: serving?.mode ?? null,
    version: serving?.version ?? null,
    zxid: serving?.zxid ?? null,
    outstanding: serving?.outstanding ?? null,
    connections: serving?.connections ?? null,
    latencyMs: serving?.latencyMs ?? null,
  };
}

function reportEnvoy(answer: EnvoyResponse): NonNullable<QueryResultsReport['envoy']> {
  if (answer.kind === 'failed') {
    return {
      state: 'failed',
      detail: answer.reason,
      version: null,
      ports: [],
      connectFailures: [],
    };
  }
  return {
    state: 'answered',
    detail: answer.missing.join('; '),
    version: answer.istioVersion ?? answer.version,
    ports: [...answer.ports].map(([port, { delivery, mtls, causes, sidecar }]) => ({
      port,
      delivery: delivery.kind,
      mtls,
      causes: [...causes],
      sidecar: sidecar === null ? null : `${sidecar.namespace}/${sidecar.name}`,
    })),
    connectFailures: [...(answer.connectFailures ?? [])],
  };
}

function reportPeer(
  name: string,
  answer: PeerResponse,
): NonNullable<QueryResultsReport['peers']>[number] {
  const report = answer.kind === 'answered' ? answer.report : null;
  return {
    name,
    state: answer.kind,
    roundTripMs: 'rttMs' in answer ? answer.rttMs : null,
    role: report?.role ?? null,
    ready: report?.ready ?? null,
  };
}
