import type { Report } from '../../../../src/common/model/report.ts';
import { getErrorMessage } from '../../../../src/common/util/pure/errors.ts';
import { eventually } from '../../../support/eventually.ts';
import { type Api, startApi } from './kubernetes.ts';

/** The port that every probe answers on. */
const PROBE_PORT = 4888;
/** A busy API server is slow, and most callers do not retry. */
const API_SERVER_TIMEOUT_MS = 60_000;

/** The pods of one StatefulSet, each with a probe. */
export interface Ensemble {
  readonly namespace: string;
  readonly api: Api;
  readonly pods: readonly string[];
}

/** Returns the API server's path for a path of a pod's probe. */
export function buildProxyPath(namespace: string, pod: string, path: string): string {
  return `/api/v1/namespaces/${namespace}/pods/${pod}:${PROBE_PORT}/proxy${path}`;
}

/** Sends a GET request to a pod's probe through the API server proxy. */
export function queryProbe({ namespace, api }: Ensemble, pod: string, path: string) {
  return api.get(buildProxyPath(namespace, pod, path));
}

/** Fetches a probe's report. Throws if the probe does not respond. */
export async function fetchReport(ensemble: Ensemble, pod: string): Promise<Report> {
  const { status, body } = await queryProbe(ensemble, pod, '/api/v1/report');
  if (status !== 200) throw new Error(`${pod} answers ${status}: ${body.slice(0, 200)}`);
  return JSON.parse(body);
}

/** Waits until the report of every pod's probe passes the assertions in `check`. */
export function waitForReports(
  ensemble: Ensemble,
  what: string,
  withinMs: number,
  check: (report: Report) => void,
): Promise<Report[]> {
  return eventually({
    what,
    withinMs,
    async check() {
      const reports = await Promise.all(ensemble.pods.map((pod) => fetchReport(ensemble, pod)));
      try {
        reports.forEach(check);
      } catch (error) {
        const states = reports.map((one, at) => `${ensemble.pods[at]}: ${summarizeReport(one)}`);
        throw new Error([...states, String(error)].join('\n'), { cause: error });
      }
      return reports;
    },
  });
}

function summarizeReport({ verdict, ready, findings }: Report): string {
  const problems = findings.map(({ code, summary }) => `${code} (${summary})`);
  return [verdict, ready ? 'ready' : 'not ready', ...problems].join(', ');
}

export function listFindingCodes({ findings }: Report): string[] {
  return findings.map(({ code }) => code);
}

/** The fields of a pod that the tests read. */
export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
  };
  readonly spec: { readonly nodeName?: string };
  readonly status: {
    readonly podIP?: string;
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly lastTransitionTime?: string;
      readonly message?: string;
    }[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
  };
}

export interface ContainerStatus {
  readonly name: string;
  readonly containerID?: string;
  readonly restartCount: number;
  readonly ready: boolean;
  readonly state: { readonly running?: object; readonly waiting?: { readonly reason?: string } };
  readonly lastState?: { readonly terminated?: { readonly exitCode: number } };
}

/** Reads a pod without starting kubectl, which would keep a core busy in a polling loop. */
export async function getPod(namespace: string, pod: string): Promise<Pod> {
  const api = await startApi();
  const { status, body } = await api.get(
    `/api/v1/namespaces/${namespace}/pods/${pod}`,
    API_SERVER_TIMEOUT_MS,
  );
  if (status !== 200) throw new Error(`cannot read ${pod}: ${body.slice(0, 200)}`);
  return JSON.parse(body);
}

/**
 * Returns the statuses of the containers and of the init containers, which include native sidecars.
 */
export function listContainerStatuses({ status }: Pod): readonly ContainerStatus[] {
  return [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])];
}

/** Returns true if the pod is ready and not terminating. */
export function isReady({ metadata, status }: Pod): boolean {
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True' && metadata.deletionTimestamp === undefined;
}

/** Waits until every pod is ready, every probe is healthy and there is exactly one leader. */
export async function waitUntilHealthy(
  ensemble: Ensemble,
  withinMs: number,
): Promise<{ leader: string; followers: readonly string[] }> {
  const { namespace, pods } = ensemble;
  return eventually({
    what: `all pods of ${namespace} are ready and healthy`,
    withinMs,
    async check() {
      const results = await Promise.allSettled(pods.map((name) => readHealthyPod(ensemble, name)));
      // Every pod is named, because an ordered StatefulSet lacks a pod if an earlier one is stuck.
      const problems = results.flatMap((result) =>
        result.status === 'rejected' ? [getErrorMessage(result.reason).trim()] : [],
      );
      if (problems.length > 0) throw new Error(problems.join('\n'));
      const states = results.flatMap((result) =>
        result.status === 'fulfilled' ? [result.value] : [],
      );
      const listPodsWithRole = (role: string) =>
        states.filter(({ report }) => report.role === role).map(({ name }) => name);
      const [leader, ...more] = listPodsWithRole('leader');
      return leader === undefined || more.length > 0
        ? null
        : { leader, followers: listPodsWithRole('learner') };
    },
  });
}

/** Returns the report of a ready and healthy pod. Otherwise it throws what Kubernetes and the sidecar say about the pod. */
async function readHealthyPod(
  ensemble: Ensemble,
  name: string,
): Promise<{ name: string; report: Report }> {
  const pod = await getPod(ensemble.namespace, name);
  const report = await fetchReport(ensemble, name).catch((error: unknown) => {
    throw new Error(`${name}: ${describePod(pod)}; ${getErrorMessage(error)}`, { cause: error });
  });
  if (isReady(pod) && report.verdict === 'healthy') return { name, report };
  throw new Error(`${name}: ${describePod(pod)}; ${report.role}, ${summarizeReport(report)}`);
}

function describePod(pod: Pod): string {
  const conditions = (pod.status.conditions ?? [])
    .filter(({ status }) => status !== 'True')
    .map(({ type, message = 'no message' }) => `not ${type} (${message})`);
  const containers = listContainerStatuses(pod)
    .filter(({ state, restartCount }) => state.waiting !== undefined || restartCount > 0)
    .map(({ name, state, restartCount }) =>
      [name, state.waiting?.reason ?? 'started', `after ${restartCount} restarts`].join(' '),
    );
  return [isReady(pod) ? 'pod ready' : 'pod not ready', ...conditions, ...containers].join(', ');
}
