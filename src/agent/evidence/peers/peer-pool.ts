import type { HttpClientConfig } from '../../../common/io/client-connection.ts';
import type { PeerResponse } from '../../../common/model/evidence.ts';
import {
  PEER_REQUEST_LIMITS,
  type PeerTarget,
  queryPeer,
  queryPeers,
  toPeerResponse,
} from './peers.ts';
import { openPeerReportConnection, type PeerReportConnection } from './report-channel.ts';

/**
 * The number of polls to wait before retrying a failed HTTP upgrade to a persistent connection.
 * Some mesh proxies always reject the upgrade.
 */
const UPGRADE_RETRY_POLLS = 60;

const TIMESTAMP = /^[\dT:.-]{19,32}Z$/;

/**
 * Creates a function that fetches the reports of the other members' sidecars over one persistent
 * connection to each. It falls back to a plain HTTP request if a peer has no working connection.
 */
export function createPeerConnectionPool(): typeof queryPeers {
  const connections = new Map<string, PeerConnection>();
  // All peers share one counter, so that a replaced peer never repeats an earlier revision.
  let lastRevision = 0;
  const allocateRevision = (): number => ++lastRevision;
  const getKey = ({ name, address, port }: PeerTarget): string => `${name} ${address} ${port}`;
  const query: typeof queryPeer = (target, limits, client) => {
    const connection =
      connections.get(getKey(target)) ?? createPeerConnection(target, allocateRevision);
    connections.set(getKey(target), connection);
    return connection.query(limits, client);
  };
  return (targets, limits = PEER_REQUEST_LIMITS, client = undefined) => {
    const current = new Set(targets.map(getKey));
    for (const [key, connection] of connections) {
      if (current.has(key)) continue;
      connection.close();
      connections.delete(key);
    }
    return queryPeers(targets, limits, client, query);
  };
}

interface PeerConnection {
  query(
    limits: typeof PEER_REQUEST_LIMITS,
    client: HttpClientConfig | undefined,
  ): Promise<PeerResponse>;
  close(): void;
}

function createPeerConnection(target: PeerTarget, allocateRevision: () => number): PeerConnection {
  let channel: PeerReportConnection | null = null;
  /**
   * The peer's last full report on the persistent connection. While the report is unchanged, the
   * peer sends only a new timestamp.
   */
  let latest: Extract<PeerResponse, { kind: 'answered' }> | null = null;
  let pollsUntilUpgrade = 0;
  /** True if a persistent connection has delivered a report, and no upgrade was rejected since. */
  let supportsUpgrade = false;
  const addRevision = createRevisionTracker(allocateRevision);

  function close(): void {
    channel?.close();
    channel = null;
    latest = null;
  }

  async function pollChannel(): Promise<PeerResponse | null> {
    const result = (await channel?.poll()) ?? null;
    if (result?.kind === 'body' && latest !== null && TIMESTAMP.test(result.text)) {
      return { ...latest, rttMs: result.elapsedMs, report: { ...latest.report, at: result.text } };
    }
    const response = result === null ? null : addRevision(toPeerResponse(result));
    if (response?.kind === 'answered') {
      latest = response;
      pollsUntilUpgrade = 0;
      supportsUpgrade = true;
    } else close();
    return response;
  }

  return {
    close,
    async query(limits, client) {
      const upgrade = async () => {
        const opened = await openPeerReportConnection({
          ...target,
          ...limits,
          host: target.address,
          client,
        });
        channel = opened.kind === 'open' ? opened.connection : null;
        return opened;
      };
      let polled = await pollChannel();
      // Reconnect without a plain request first. A timeout often means that the peer is short of
      // CPU, and additional requests would prolong its overload.
      if (polled === null && supportsUpgrade) {
        const opened = await upgrade();
        polled = opened.kind === 'timeout' ? toPeerResponse(opened.result) : await pollChannel();
      }
      if (polled !== null) return polled;
      supportsUpgrade = false;
      const response = addRevision(await queryPeer(target, limits, client));
      pollsUntilUpgrade -= 1;
      if (response.kind === 'answered' && pollsUntilUpgrade <= 0) {
        pollsUntilUpgrade = UPGRADE_RETRY_POLLS;
        await upgrade();
      }
      return response;
    },
  };
}

/**
 * Returns a function that adds a revision to each of one peer's reports. The agent skips
 * evaluations while the revision stays the same.
 */
function createRevisionTracker(
  allocateRevision: () => number,
): (response: PeerResponse) => PeerResponse {
  let previous: { readonly content: string; readonly revision: number } | null = null;
  return (response) => {
    if (response.kind !== 'answered') return response;
    const content = JSON.stringify({ ...response.report, at: null });
    if (previous?.content !== content) previous = { content, revision: allocateRevision() };
    return { ...response, revision: previous.revision };
  };
}
