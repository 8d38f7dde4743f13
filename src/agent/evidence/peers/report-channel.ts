import type { Socket } from 'node:net';
import { createBoundedBuffer } from '../../../common/io/bounded.ts';
import {
  createHttpGetRequest,
  type HttpGetOptions,
  type HttpGetResult,
  startHttpTimeout,
} from '../../../common/io/bounded-get.ts';
import { PEER_REPORT_POLLING_ENDPOINT } from '../../../common/model/report-channel.ts';

/**
 * A persistent connection for polling the report of another member's sidecar. The client sends a
 * newline and receives one line in response. Calls to `poll` must not overlap.
 */
export interface PeerReportConnection {
  /**
   * Requests the peer's current report. Resolves to `null` if the connection is closed or the peer
   * violates the protocol. Every failure, including a timeout, closes the connection.
   */
  poll(): Promise<HttpGetResult | null>;
  close(): void;
}

type ChannelOptions = Omit<HttpGetOptions, 'path'>;

type UpgradeResult =
  | { readonly kind: 'open'; readonly connection: PeerReportConnection }
  /** The connection failed, or the sidecar or a proxy in between did not accept the upgrade. */
  | { readonly kind: 'rejected' }
  | { readonly kind: 'timeout'; readonly result: HttpGetResult };

const NEWLINE = 0x0a;

/** Opens a persistent connection to another member's sidecar with an HTTP upgrade. */
export function openPeerReportConnection(options: ChannelOptions): Promise<UpgradeResult> {
  return new Promise((resolve) => {
    const { path, protocol } = PEER_REPORT_POLLING_ENDPOINT;
    const request = createHttpGetRequest({ ...options, path });
    const fail = (result: UpgradeResult): void => {
      cancelTimeout();
      request.destroy();
      resolve(result);
    };
    const cancelTimeout = startHttpTimeout(
      options.timeoutMs,
      () => request.socket?.bytesRead ?? 0,
      (result) => fail({ kind: 'timeout', result }),
    );
    for (const event of ['error', 'response', 'information'])
      request.on(event, () => fail({ kind: 'rejected' }));
    request.on('upgrade', (_response, socket) => {
      cancelTimeout();
      resolve({ kind: 'open', connection: createChannel(socket, options) });
    });
    request.setHeader('Connection', 'Upgrade').setHeader('Upgrade', protocol).end();
  });
}

function createChannel(
  socket: Socket,
  { timeoutMs, maxBytes }: ChannelOptions,
): PeerReportConnection {
  /** Receives the response to the current request, or `null` when the connection closes. */
  let receive: ((chunk: Buffer | null) => void) | null = null;
  const close = (): void => void socket.destroy();
  socket.unref().setNoDelay();
  socket.on('data', (chunk: Buffer) => (receive === null ? close() : receive(chunk)));
  socket
    .on('error', close)
    .on('end', close)
    .on('close', () => receive?.(null));

  function poll(): Promise<HttpGetResult | null> {
    if (socket.destroyed) return Promise.resolve(null);
    return new Promise((resolve) => {
      const startedMs = performance.now();
      const line = createBoundedBuffer(maxBytes);
      const settle = (result: HttpGetResult | null): void => {
        cancelTimeout();
        receive = null;
        if (result?.kind !== 'body') close();
        resolve(result);
      };
      const cancelTimeout = startHttpTimeout(timeoutMs, line.size, settle);
      receive = (chunk) => {
        if (chunk === null || !line.add(chunk)) return settle(null);
        if (chunk.at(-1) !== NEWLINE) return;
        settle({
          kind: 'body',
          text: line.text().trimEnd(),
          elapsedMs: performance.now() - startedMs,
        });
      };
      socket.write('\n');
    });
  }

  return { poll, close };
}
