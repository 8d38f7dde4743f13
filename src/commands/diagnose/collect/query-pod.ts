import type { Kubectl } from '../../../kubernetes/kubectl.ts';
import type { PodObject } from '../../../kubernetes/objects.ts';
import type { EnvoyResponse, MemberReport } from '../../../model/evidence.ts';
import { getClientPort, type Profile } from '../../../model/profile.ts';
import { queryLocalServer, queryMeshProxy } from '../../scan/scan-sources.ts';
import type { CollectedPod } from './collection.ts';
import { findMeshProxy, findProbePort } from './detect-profile.ts';
import { fetchProbeReport, fetchProbeReportByProxy } from './query-probe.ts';

type PodResponses = Pick<CollectedPod, 'srvr' | 'envoy' | 'report'> & {
  /** One message for each request that failed. */
  readonly gaps: readonly string[];
};

export const NO_RESPONSES: PodResponses = { srvr: null, envoy: null, report: null, gaps: [] };

interface PodQuery {
  readonly kubectl: Kubectl;
  readonly pod: PodObject;
  readonly profile: Profile;
  readonly reportGap: (message: string) => void;
}

const PORT_FORWARD_TIMEOUT_MS = 8_000;

/** The total for all requests to a mesh proxy. Each request starts a process in the pod. */
const EXEC_TIMEOUT_MS = 15_000;

/** Queries the probe, the mesh proxy and the server of a pod. Failed requests are reported as gaps. */
export async function queryPod(
  kubectl: Kubectl,
  pod: PodObject,
  profile: Profile,
): Promise<PodResponses> {
  const gaps: string[] = [];
  const reportGap = (message: string) => gaps.push(`${pod.metadata.name}: ${message}`);
  const query = { kubectl, pod, profile, reportGap };
  // The queries run in sequence to limit the number of kubectl processes.
  const report = await queryProbe(query);
  const envoy = await queryEnvoy(query);
  const srvr = await queryServerStatus(query);
  return { srvr, envoy, report, gaps };
}

/** Each query gets its own port-forward, because kubectl exits as soon as the pod refuses one connection. */
async function withPortForward<Response>(
  { kubectl, pod }: PodQuery,
  port: number,
  request: (localPort: number) => Promise<Response>,
): Promise<{ readonly response: Response } | { readonly error: string }> {
  const forward = await kubectl.forward(pod.metadata.name, port, PORT_FORWARD_TIMEOUT_MS);
  if (typeof forward === 'string') return { error: forward };
  try {
    return { response: await request(forward.port) };
  } finally {
    forward.close();
  }
}

async function queryProbe(query: PodQuery): Promise<MemberReport | null> {
  const { kubectl, pod, profile, reportGap } = query;
  const port = findProbePort(pod, profile);
  if (port === null) return null;
  const result = await withPortForward(query, port, (localPort) =>
    fetchProbeReport(pod.metadata.name, localPort),
  );
  const report =
    'error' in result ? await fetchProbeReportByProxy(kubectl, pod, port) : result.response;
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
  const result = await withPortForward(query, proxy.port, (port) =>
    queryMeshProxy(profile, { port }),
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

/** Queries Istio's proxy with `pilot-agent` in its own container, which only needs `pods/exec`. */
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
        ? { kind: 'body', text: result.out.toString('utf8'), elapsedMs: 0 }
        : { kind: result.why === 'too-long' ? 'too-long' : 'invalid', reason: result.reason };
    },
  });
}

async function queryServerStatus(query: PodQuery): Promise<CollectedPod['srvr']> {
  const { profile, reportGap } = query;
  const port = profile.ownWord === 'srvr' ? getClientPort(profile) : null;
  if (port === null) return null;
  const result = await withPortForward(query, port, queryLocalServer);
  if ('error' in result) {
    reportGap(`the server could not be queried: ${result.error}`);
    return null;
  }
  if (result.response.kind === 'failed') {
    const { reason, detail } = result.response;
    reportGap(`the server did not respond on port ${port}: ${reason}, ${detail}`);
  }
  return result.response;
}
