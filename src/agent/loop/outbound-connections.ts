import { subscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';

/**
 * Counts of the sidecar's own TCP connections. They are subtracted from the kernel's counters, so
 * that the sidecar's traffic is not mistaken for activity of the monitored server.
 */
export interface SidecarConnectionCounts {
  /**
   * The number of connections that the sidecar has opened, which the kernel counts in
   * `ActiveOpens`.
   */
  readonly dialed: number;
  /**
   * The number of the sidecar's connections that were accepted in this pod, which the kernel counts
   * in `PassiveOpens`.
   */
  readonly accepted: number;
  /**
   * The number of established sockets that belong to the sidecar's connections, which the kernel
   * counts in `CurrEstab`.
   */
  readonly open: number;
}

/**
 * Counts the TCP connections that this process opens. The sidecar reads the whole socket table
 * whenever the kernel's TCP counters change, and subtracts these counts so that its own requests do
 * not trigger such a read.
 */
export function trackOutboundConnections(): SidecarConnectionCounts {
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
