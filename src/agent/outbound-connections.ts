import { subscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';

/** The probe's own share of the kernel's TCP counters. */
export interface OwnConnections {
  /** The share of `ActiveOpens`. */
  readonly dialed: number;
  /** The share of `PassiveOpens`. */
  readonly accepted: number;
  /** The share of `CurrEstab`. */
  readonly open: number;
}

/**
 * Counts the connections that this process opens, so that querying the server or a peer does not
 * trigger a scan of the whole socket table. A connection that is not counted costs an extra scan.
 */
export function trackOutboundConnections(): OwnConnections {
  const counts = { dialed: 0, accepted: 0, open: 0 };
  subscribe('net.client.socket', (message) => {
    const socket = message instanceof Object && 'socket' in message ? message.socket : null;
    if (!(socket instanceof Socket)) return;
    socket.once('connect', () => {
      // The kernel counts both ends of a connection within the pod.
      const localEnds = socket.remoteAddress === socket.localAddress ? 2 : 1;
      counts.dialed += 1;
      counts.accepted += localEnds - 1;
      counts.open += localEnds;
      socket.once('close', () => {
        counts.open -= localEnds;
      });
    });
  });
  return counts;
}
