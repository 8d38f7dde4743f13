import { connect } from 'node:net';
import type { Address } from '../../common/model/socket.ts';
import { TEST_PAYLOAD } from '../../common/model/test-connection.ts';

const TIMEOUT_MS = 800;

/**
 * - `open`: a server accepted the connection.
 * - `closed`: the connection was accepted, but ended or was answered while it should have stayed idle.
 * - `refused`: the host responded, but nothing listens on the port or a firewall rejects it.
 * - `silent`: no response arrived from the host, for example because a firewall drops the packets.
 */
export type PortState = 'open' | 'closed' | 'refused' | 'silent';

interface PortTestOptions {
  /** If true, the test half-closes the connection, and the remote server must react to that. */
  readonly awaitsServer: boolean;
  /** How long the connection must stay open before the test half-closes it. */
  readonly holdMs?: number;
}

/**
 * Tests a remote TCP port. A local mesh proxy accepts every connection. It closes the connection if
 * the path rejects it, which `holdMs` detects, and keeps it open if the path drops the packets, which
 * `awaitsServer` detects.
 */
export function probePort(
  address: Address,
  port: number,
  { awaitsServer, holdMs = 0 }: PortTestOptions,
): Promise<PortState> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port });
    let isHolding = holdMs > 0;
    let timer: NodeJS.Timeout | undefined;

    function finish(state: PortState): void {
      clearTimeout(timer);
      socket.destroy();
      resolve(state);
    }

    function runAfter(delayMs: number, work: () => void): void {
      clearTimeout(timer);
      // `setImmediate` lets Node.js first read a response that arrived while this process was paused.
      const started = setTimeout(setImmediate, delayMs, () => {
        if (timer === started && !socket.destroyed) work();
      });
      timer = started;
    }

    function halfClose(): void {
      isHolding = false;
      socket.end();
      runAfter(TIMEOUT_MS, () => finish('silent'));
    }

    const onReaction = (): void => finish(isHolding ? 'closed' : 'open');
    runAfter(TIMEOUT_MS, () => finish('silent'));
    socket.on('data', onReaction).on('end', onReaction);
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNRESET' || code === 'EPIPE') onReaction();
      else finish(code === 'ECONNREFUSED' ? 'refused' : 'silent');
    });
    socket.on('connect', () => {
      if (!awaitsServer) return finish('open');
      socket.write(TEST_PAYLOAD);
      runAfter(holdMs, halfClose);
    });
  });
}
