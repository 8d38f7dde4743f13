import {
  PEER_REQUEST_LIMITS,
  queryPeer,
  toPeerResponse,
} from '../../../agent/evidence/peers/peers.ts';
import { type HttpGetResult, sendHttpGetWithLimits } from '../../../common/io/bounded-get.ts';
import type { HttpClientConfig } from '../../../common/io/client-connection.ts';
import type { MemberReport, PeerResponse } from '../../../common/model/evidence.ts';
import { getField, tryParseJson } from '../../../common/util/pure/json-fields.ts';
import { DEFAULT_KUBECTL_LIMITS, type Kubectl } from '../../kubectl/kubectl.ts';
import type { PodObject } from '../../kubectl/objects.ts';
import { type ReportedFinding, reportedFindingsSchema } from './sidecar-findings.ts';
import { readLastHealthyStart, readSidecarState, type SidecarState } from './sidecar-state.ts';

const REPORT_PATH = '/api/v1/report';
const EVENTS_PATH = '/api/v1/events';
const REPORT_LIMITS = { ...PEER_REQUEST_LIMITS, timeoutMs: 3_000 };

export interface SidecarReport extends MemberReport {
  readonly findings?: readonly ReportedFinding[];
  readonly state?: SidecarState;
}

type SidecarResponse =
  | Exclude<PeerResponse, { kind: 'answered' }>
  | { readonly kind: 'answered'; readonly report: SidecarReport };

function parseSidecarResponse(result: HttpGetResult): SidecarResponse {
  const response = toPeerResponse(result);
  if (response.kind !== 'answered' || result.kind !== 'body') return response;
  const json = tryParseJson(result.text);
  const findings = reportedFindingsSchema.parse(getField(json, 'findings'));
  return {
    kind: 'answered',
    report: { ...response.report, findings, state: readSidecarState(json) },
  };
}

/**
 * The TLS settings for requests to a quorum-probe sidecar. The sidecar's certificate is not
 * verified, because the request contains no secret and `kubectl port-forward` already connects to
 * the right pod.
 */
const UNVERIFIED_TLS: HttpClientConfig = {
  tls: { serverName: null, isUnverified: true },
  authorization: null,
};

/** Sends a request to a sidecar over HTTP, and again over HTTPS if the sidecar uses TLS. */
export async function sendWithTlsFallback<Response extends { kind: string } | undefined>(
  send: (client?: HttpClientConfig) => Promise<Response>,
): Promise<{ readonly response: Response; readonly usesTls: boolean }> {
  const plain = await send();
  // A sidecar that uses TLS responds to plain HTTP with status 400 (`agent/http/tls.ts`).
  const usesTls = plain?.kind === 'http-error' && 'status' in plain && plain.status === 400;
  return { response: usesTls ? await send(UNVERIFIED_TLS) : plain, usesTls };
}

/**
 * Fetches the report of a quorum-probe sidecar through a `kubectl port-forward`, over HTTP or
 * HTTPS. Returns an error message on failure.
 */
export async function fetchSidecarReport(
  pod: string,
  localPort: number,
  readsHistory = false,
): Promise<SidecarReport | string> {
  const target = { name: pod, address: '127.0.0.1', port: localPort };
  const query = async (client?: HttpClientConfig): Promise<SidecarResponse> => {
    const request = {
      ...target,
      ...REPORT_LIMITS,
      host: target.address,
      path: REPORT_PATH,
      client,
    };
    const full = parseSidecarResponse(await sendHttpGetWithLimits(request));
    // If the full report exceeds the size limits, the shorter view still gives the member's state.
    if (full.kind === 'invalid') return await queryPeer(target, REPORT_LIMITS, client);
    if (!readsHistory || full.kind !== 'answered' || full.report.verdict === 'healthy') return full;
    const events = await sendHttpGetWithLimits({ ...request, path: EVENTS_PATH });
    if (events.kind !== 'body') return full;
    const lastHealthyFrom = readLastHealthyStart(tryParseJson(events.text));
    return {
      ...full,
      report: { ...full.report, state: { ...full.report.state, lastHealthyFrom } },
    };
  };
  const { response, usesTls } = await sendWithTlsFallback(query);
  if (response.kind === 'answered') return response.report;
  const { reason } = response;
  if (response.kind === 'http-error' && [401, 403].includes(response.status))
    return `the quorum-probe sidecar requires a password (${reason})`;
  // A sidecar that requires client certificates disconnects a client without one after the TLS
  // handshake (`agent/http/tls.ts`).
  const isRejected = usesTls && (response.kind === 'reset' || response.kind === 'invalid');
  return isRejected
    ? `the quorum-probe sidecar requires a client certificate (${reason})`
    : `the quorum-probe sidecar returned no report: ${reason}`;
}

/**
 * Fetches the report of a quorum-probe sidecar through the API server proxy, which needs the RBAC
 * permission to get `pods/proxy`. Returns an error message on failure.
 */
export async function fetchSidecarReportViaApiServer(
  kubectl: Kubectl,
  { metadata: { name, namespace } }: PodObject,
  port: number,
): Promise<SidecarReport | string> {
  let reason = '';
  for (const scheme of ['', 'https:']) {
    const path = `/api/v1/namespaces/${namespace}/pods/${scheme}${name}:${port}/proxy${REPORT_PATH}`;
    const result = await kubectl.run(['get', '--raw', path], {
      ...DEFAULT_KUBECTL_LIMITS,
      maxBytes: PEER_REQUEST_LIMITS.maxBytes,
    });
    const response =
      result.kind === 'ok'
        ? parseSidecarResponse({ kind: 'body', text: result.out.toString('utf8'), elapsedMs: 0 })
        : result;
    if (response.kind === 'answered') return response.report;
    reason = response.reason;
    if (result.kind === 'failed' && ['forbidden', 'timeout'].includes(result.why)) break;
  }
  return `cannot reach the quorum-probe sidecar through a port-forward or the API server proxy: ${reason}`;
}
