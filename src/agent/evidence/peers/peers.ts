import { type HttpGetResult, sendHttpGetWithLimits } from '../../../common/io/bounded-get.ts';
import type { HttpClientConfig } from '../../../common/io/client-connection.ts';
import type { PeerResponse, QueryableMember } from '../../../common/model/evidence.ts';
import type { Address } from '../../../common/model/socket.ts';
import { parsePeerReportResponse } from './peer-report.ts';

/** The address of the quorum-probe sidecar in another member's pod. */
export interface PeerTarget extends Pick<QueryableMember, 'isUnconfigured'> {
  readonly name: string;
  readonly address: Address;
  readonly port: number;
}

export const PEER_REQUEST_LIMITS = {
  /** The timeout for one request, including the connect. */
  timeoutMs: 800,
  /** A larger response body is treated as invalid. */
  maxBytes: 262_144,
  /** Maximum number of concurrent requests. */
  atOnce: 8,
};

/**
 * Fetches the health reports of the other members' sidecars, and returns the results by member
 * name. The results are in the order of `targets`, because a changing order would look like a change
 * of the ensemble and trigger an evaluation. Never rejects.
 */
export async function queryPeers(
  targets: readonly PeerTarget[],
  limits = PEER_REQUEST_LIMITS,
  client?: HttpClientConfig,
  query = queryPeer,
): Promise<ReadonlyMap<string, PeerResponse>> {
  const answers: [string, PeerResponse][] = [];
  const waiting = targets.entries();
  const runWorker = async (): Promise<void> => {
    for (const [index, target] of waiting)
      answers[index] = [target.name, await query(target, limits, restrictLogin(target, client))];
  };
  await Promise.all(Array.from({ length: Math.min(limits.atOnce, targets.length) }, runWorker));
  return new Map(answers);
}

/** The password goes only to a configured member, or to one that proves its identity with a certificate. */
function restrictLogin(
  { isUnconfigured }: PeerTarget,
  client: HttpClientConfig | undefined,
): HttpClientConfig | undefined {
  return isUnconfigured && client !== undefined && client.tls?.isUnverified !== false
    ? { tls: client.tls, authorization: null }
    : client;
}

export async function queryPeer(
  { name, address: host, port }: PeerTarget,
  { timeoutMs, maxBytes }: typeof PEER_REQUEST_LIMITS,
  client: HttpClientConfig | undefined,
): Promise<PeerResponse> {
  const path = '/api/v1/report?view=peer';
  return toPeerResponse(
    await sendHttpGetWithLimits({ host, name, port, path, client, timeoutMs, maxBytes }),
  );
}

/**
 * Parses the report in a successful response from another member's sidecar, or returns the reason
 * why the request failed.
 */
export function toPeerResponse(result: HttpGetResult): PeerResponse {
  if (result.kind === 'body') return parsePeerReportResponse(result.text, result.elapsedMs);
  return result.kind === 'too-long' ? { kind: 'invalid', reason: result.reason } : result;
}
