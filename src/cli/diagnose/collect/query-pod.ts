import { queryMeshProxy } from '../../../agent/evidence/mesh/query-once.ts';
import { sampleServerStatus } from '../../../agent/evidence/server/sample.ts';
import { listDataServerPorts } from '../../../agent/evidence/server/stop-requirements.ts';
import { isServerFaultUnconfirmed } from '../../../agent/quorum/local/server-faults.ts';
import type { HttpClientConfig } from '../../../common/io/client-connection.ts';
import type { EnvoyResponse } from '../../../common/model/evidence.ts';
import { listStatusPorts, type Profile } from '../../../common/model/profile.ts';
import { isReadable, type ServerStatus } from '../../../common/model/server-status.ts';
import type { ServerTarget } from '../../../systems/shared/status/connection.ts';
import { isForbiddenReason } from '../../kubectl/kubectl.ts';
import type { PodObject } from '../../kubectl/objects.ts';
import type { CollectedPod } from './collection.ts';
import { findMeshProxy, findQuorumProbeSidecarPort } from './detect-profile.ts';
import { collectOrReportGap, type GapReporter } from './gaps.ts';
import { adviseOnGivenLogin, findRejectedSecret, type GivenLogin } from './login-advice.ts';
import { findAddressUnreachableByPortForward, findForwardableAdminPort } from './ports-in-use.ts';
import { applyProxyBypass } from './proxy-bypass.ts';
import {
  fetchSidecarReport,
  fetchSidecarReportViaApiServer,
  type SidecarReport,
} from './query-sidecar.ts';
import type { DataCollectionDependencies } from './read-pod.ts';

type ServerResponses = Pick<
  CollectedPod,
  'srvr' | 'server' | 'statusGap' | 'hadAnswered' | 'dataServer' | 'rejectedSecret'
>;

type PodResponses = ServerResponses &
  Pick<CollectedPod, 'envoy' | 'report' | 'sidecarFindings' | 'sidecarState'> & {
    /**
     * One error message for each failed request to the pod's server, mesh proxy or quorum-probe
     * sidecar.
     */
    readonly gaps: readonly string[];
  };

const NO_STATUS: ServerResponses = { srvr: null, server: null };

export const EMPTY_POD_STATUS_RESPONSES: PodResponses = {
  ...NO_STATUS,
  envoy: null,
  report: null,
  gaps: [],
};

interface PodQuery extends DataCollectionDependencies {
  readonly login?: GivenLogin;
  /** Whether to request the history of a sidecar whose member is not healthy. */
  readonly readsHistory?: boolean;
  readonly serverClient: HttpClientConfig | undefined;
  readonly pod: PodObject;
  readonly sockets: CollectedPod['reads'][number];
  readonly profile: Profile;
  readonly reportGap: GapReporter;
}

const LOOPBACK = '127.0.0.1';
const PORT_FORWARD_TIMEOUT_MS = 12_000;
/** kubectl closes its connections shortly before it exits. */
const EXIT_WAIT_MS = 500;
export const SERVER_TIMEOUT_MS = 3_000;

/**
 * The total timeout for all `kubectl exec` requests to one mesh proxy. The timeout is long because
 * each request starts a process in the pod.
 */
const EXEC_TIMEOUT_MS = 15_000;

/**
 * Requests the status of a pod's quorum-probe sidecar, mesh proxy and server. Each failed request
 * adds an error message to the result's list of missing data (`gaps`).
 */
export async function queryPodStatusEndpoints(
  request: Omit<PodQuery, 'reportGap'>,
): Promise<PodResponses> {
  const gaps: string[] = [];
  const reportGap = (message: string) => gaps.push(`${request.pod.metadata.name}: ${message}`);
  const query = { ...request, reportGap };
  // The queries run in sequence to limit the number of kubectl processes.
  const sidecar = await collectOrReportGap(reportGap, 'the quorum-probe sidecar', null, () =>
    queryProbe(query),
  );
  const envoy = await collectOrReportGap(reportGap, 'the mesh proxy', null, () =>
    queryEnvoy(query),
  );
  const status = await collectOrReportGap<ServerResponses>(
    reportGap,
    "the server's status",
    NO_STATUS,
    () => queryServer(query),
  );
  const responses = { ...status, envoy: applyProxyBypass(envoy, request.pod), gaps };
  if (sidecar === null) return { ...responses, report: null };
  const { findings = [], state, ...report } = sidecar;
  return { ...responses, report, sidecarFindings: findings, sidecarState: state };
}

type Forwarded<Response> =
  | {
      readonly response: Response;
      /** Present if the request has failed and kubectl has exited. */
      readonly exitReason?: string;
    }
  | { readonly error: string };

/**
 * Runs `request` through a new `kubectl port-forward` to the pod. Port-forwards are not shared,
 * because kubectl exits as soon as the pod refuses or resets one connection, even after a complete
 * response. If `hasFailed` accepts the response and kubectl has exited, the request is repeated once.
 */
export async function withPortForward<Response>(
  { kubectl, pod }: Pick<PodQuery, 'kubectl' | 'pod'>,
  port: number,
  request: (localPort: number) => Promise<Response>,
  hasFailed: (response: Response) => boolean = () => false,
): Promise<Forwarded<Response>> {
  async function attempt(): Promise<Forwarded<Response>> {
    const forward = await kubectl.forward(pod.metadata.name, port, PORT_FORWARD_TIMEOUT_MS);
    if (typeof forward === 'string') return { error: forward };
    try {
      const response = await request(forward.port);
      const exitReason = hasFailed(response) && (await forward.waitForExit?.(EXIT_WAIT_MS));
      return { response, ...(exitReason && { exitReason }) };
    } finally {
      forward.close();
    }
  }
  const first = await attempt();
  if ('error' in first || first.exitReason === undefined) return first;
  const second = await attempt();
  return 'error' in second ? first : second;
}

async function queryProbe(query: PodQuery): Promise<SidecarReport | null> {
  const { kubectl, pod, profile, reportGap } = query;
  const port = findQuorumProbeSidecarPort(pod, profile);
  if (port === null) return null;
  const result = await withPortForward(
    query,
    port,
    (localPort) => fetchSidecarReport(pod.metadata.name, localPort, query.readsHistory),
    (report) => typeof report === 'string',
  );
  const report =
    'error' in result ? await fetchSidecarReportViaApiServer(kubectl, pod, port) : result.response;
  if (typeof report !== 'string') return report;
  reportGap(report);
  return null;
}

async function queryEnvoy(query: PodQuery): Promise<EnvoyResponse | null> {
  const { pod, profile, reportGap } = query;
  const proxy = findMeshProxy(pod);
  if (proxy === null) return null;
  const fromAgent = await queryIstioAgent(query, proxy.container);
  if (fromAgent.kind === 'answered') return fromAgent;
  const result = await withPortForward(
    query,
    proxy.port,
    (port) => queryMeshProxy(profile, { port }),
    ({ kind }) => kind === 'failed',
  );
  if ('error' in result) {
    reportGap(`the mesh proxy could not be queried: ${result.error}`);
    return null;
  }
  if (result.response.kind === 'failed') {
    reportGap(`the mesh proxy did not respond on port ${proxy.port}: ${result.response.reason}`);
  }
  return result.response;
}

/**
 * Queries the admin API of Istio's proxy by running `pilot-agent request` in the proxy's container.
 * This needs only the RBAC permission for `pods/exec`, and no port-forward.
 */
function queryIstioAgent(
  { kubectl, pod, profile }: PodQuery,
  container: string,
): Promise<EnvoyResponse> {
  return queryMeshProxy(profile, {
    timeoutMs: EXEC_TIMEOUT_MS,
    async get(path, limits) {
      const request = ['pilot-agent', 'request', 'GET', path.slice(1)];
      const result = await kubectl.run(
        ['exec', pod.metadata.name, '-c', container, '--', ...request],
        limits,
      );
      return result.kind === 'ok'
        ? { kind: 'body', text: removeAgentLog(result.out.toString('utf8')), elapsedMs: 0 }
        : { kind: result.why === 'too-long' ? 'too-long' : 'invalid', reason: result.reason };
    },
  });
}

/**
 * `pilot-agent` logs to standard output, so a warning can precede the response. For example, it
 * warns in an image without CA certificates.
 */
function removeAgentLog(output: string): string {
  return output.slice(Math.max(0, output.search(/^\{/m)));
}

async function queryServer(query: PodQuery): Promise<ServerResponses> {
  const { profile, serverClient, reportGap } = query;
  // Use the last status port if TLS is configured and the first otherwise, because each system's
  // profile lists the plaintext port before the TLS port.
  const port = listStatusPorts(profile).at(serverClient?.tls ? -1 : 0);
  if (profile.status === undefined || port === undefined) return NO_STATUS;
  // An answer in either attempt shows that the login and the TLS settings work.
  let hadAnswered = false;
  const result = await withPortForward(
    query,
    port,
    async (localPort) => {
      const response = await pollServers(query, localPort);
      hadAnswered ||= response.hadAnswered === true;
      return response;
    },
    ({ server }) => server.status.state === 'unknown',
  );
  if ('error' in result) {
    reportGap(`the server could not be queried: ${result.error}`);
    const statusGap: CollectedPod['statusGap'] = isForbiddenReason(result.error)
      ? { kind: 'unavailable', reason: 'the RBAC permission to create pods/portforward is missing' }
      : { kind: 'failed', reason: result.error };
    return { srvr: null, server: null, statusGap };
  }
  const { srvr, server } = result.response;
  const { state, reason, replication } = server.status;
  const isRejected = state === 'unauthorized' || replication?.isDenied === true;
  const advice = adviseOnGivenLogin({ ...query.login, serverClient }, profile, isRejected);
  if (replication?.isDenied && state !== 'unauthorized' && advice !== null)
    reportGap(`the data server returned no status. ${advice}`);
  const rejectedSecret = findRejectedSecret({ ...query.login, serverClient }, server.status);
  const rejection = rejectedSecret === undefined ? {} : { rejectedSecret };
  if (isReadable(server.status) || server.status.isAwaitingPeer)
    return { srvr, server, ...rejection };
  // A server that repeatedly accepts the request and never answers is not serving. For example, a
  // member that belongs to another cluster has working peer connections but serves no client.
  if (state === 'unresponsive' && !isServerFaultUnconfirmed({ ...server, atMs: 0 }))
    return { srvr, server, ...(hadAnswered ? { hadAnswered } : {}) };
  // Report any other failed request as missing data rather than as a server failure, because the
  // fault may be in `kubectl port-forward`.
  const remedy = advice?.replace(/^[A-Z]/, (letter) => letter.toLowerCase()) ?? null;
  const hint = state === 'unauthorized' ? `; ${remedy ?? SET_LOGIN}` : '';
  const gap = classifyStatusGap(server.status, serverClient, remedy, hadAnswered);
  const unanswered = {
    srvr,
    server: null,
    ...rejection,
    ...(hadAnswered ? { hadAnswered } : {}),
    ...(replication && { dataServer: replication }),
  };
  // Once kubectl has exited, its local port refuses connections, which says nothing about the server.
  if (gap.kind === 'failed' && result.exitReason !== undefined) {
    const exit = `kubectl port-forward exited, and restarting it did not help (${result.exitReason})`;
    reportGap(`the server could not be queried: ${exit}`);
    return { ...unanswered, statusGap: { kind: 'failed', reason: exit } };
  }
  // Any response shows that the port-forward has reached the server.
  const isUnanswered = state === 'unknown' && gap.kind !== 'failed' && gap.kind !== 'unavailable';
  const address = isUnanswered
    ? findAddressUnreachableByPortForward(query.sockets, port)
    : undefined;
  const unreachable =
    address &&
    `the server listens only on ${address}, but kubectl port-forward connects to the pod's loopback address; make the server also listen on loopback port ${port}`;
  reportGap(`the server returned no status on port ${port}: ${unreachable ?? reason}${hint}`);
  return {
    ...unanswered,
    statusGap: unreachable ? { ...gap, reason: unreachable, isClosedOnLoopback: true } : gap,
  };
}

const SET_LOGIN = 'set --pod-login or --server-client-config';

/** A server that expects TLS may only close the connection, which cannot be told from other rejections. */
function classifyStatusGap(
  { state, reason, unsupportedRemedy, isGarbled, isLoginRejected }: ServerStatus,
  client: HttpClientConfig | undefined,
  remedy: string | null,
  hadAnswered: boolean,
): NonNullable<CollectedPod['statusGap']> {
  const cause = reason ?? 'the response was not understood';
  if (unsupportedRemedy !== undefined) return { kind: 'unavailable', reason: cause };
  // A previous answer shows that the login and the TLS settings work. A later request can still
  // fail, because `kubectl port-forward` exits as soon as the pod resets one connection.
  const isInterrupted = hadAnswered && state === 'unknown' && !isLoginRejected;
  if (state === 'unresponsive' || isGarbled || isInterrupted)
    return { kind: 'failed', reason: cause };
  return {
    kind: client === undefined ? 'wants-credentials' : 'rejected',
    reason: `${cause}; ${remedy ?? `if the server needs a login or TLS, ${SET_LOGIN}`}`,
    ...(isLoginRejected && { isLoginRejected }),
    ...(client === undefined && remedy !== null && { isPodLoginMissing: true }),
  };
}

/** Includes the pod's separate data server or the server's port for administration in the requests, if there is one. */
async function pollServers(query: PodQuery, port: number): ReturnType<typeof pollServer> {
  const { profile, serverClient, sockets, reportGap } = query;
  const dataPort = listDataServerPorts(profile).at(serverClient?.tls ? -1 : 0);
  const secondPort = dataPort ?? findForwardableAdminPort(sockets, profile);
  if (secondPort === undefined) return await pollServer(query, port);
  const kind = dataPort === undefined ? 'adminServer' : 'dataServer';
  const result = await withPortForward(
    query,
    secondPort,
    (local) => pollServer(query, port, { [kind]: { host: LOOPBACK, port: local } }),
    ({ server: { status } }) =>
      isReadable(status) &&
      (kind === 'dataServer' ? status.replication?.role === 'unknown' : !status.isLogWatched),
  );
  if (!('error' in result)) return result.response;
  const response = await pollServer(query, port);
  if (kind === 'dataServer' || response.server.status.digestGap !== 'unavailable') return response;
  // The server does reveal its data, so a stop must wait for that instead of going ahead without it.
  reportGap(`port ${secondPort} of the server could not be queried: ${result.error}`);
  const status = { ...response.server.status, digestGap: 'pending' as const };
  return { ...response, server: { ...response.server, status } };
}

/**
 * Requests the status and member list of the server in a pod. If the server appears to have stopped
 * committing writes, or does not respond, the function keeps polling to confirm the fault.
 */
async function pollServer(
  { profile, serverClient, clock, delay }: PodQuery,
  port: number,
  endpoints: Pick<ServerTarget, 'dataServer' | 'adminServer'> = {},
) {
  const target = {
    host: LOOPBACK,
    port,
    ...endpoints,
    client: serverClient,
    timeoutMs: SERVER_TIMEOUT_MS,
  };
  const { first, history } = await sampleServerStatus(profile, target, {
    clock,
    delay,
    // A second response also shows whether a healthy server is committing writes.
    needsAnother: (latest) =>
      latest.status.state === 'unresponsive'
        ? isServerFaultUnconfirmed(latest)
        : latest.status.commits !== null && (latest.consecutive === 1 || latest.stalledMs > 0),
  });
  const { status, consecutive, stalledMs } = history;
  const isCommitting =
    status.commits !== null && status.commits.position !== first.status.commits?.position;
  const { srvr, hadAnswered } = first;
  return { srvr, hadAnswered, server: { status, consecutive, stalledMs, isCommitting } };
}
