import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { StandIn } from './stand-in.ts';

/** The outbound, inbound and health ports by which the probe recognizes an Istio sidecar. */
const ISTIO_PORTS = [15_001, 15_006, 15_021];
/** The kernel's counters cover the whole host, so these attempts must outweigh other programs' resets. */
const RETRY_MS = 20;

/**
 * Reproduces what the kernel shows if an Istio sidecar delivers to loopback: the proxy's listeners,
 * and local connection attempts that are refused. Returns a function that removes the proxy.
 */
export async function startFaultyProxy({ watched, ports }: StandIn): Promise<() => void> {
  const servers = ISTIO_PORTS.map((port) =>
    createServer((socket) => socket.destroy()).listen(port, watched.address),
  );
  // If another program already listens on one of these ports, its listener serves the same purpose.
  await Promise.allSettled(servers.map((server) => once(server, 'listening')));
  // A real ZooKeeper could be listening on 127.0.0.1, so the attempts go to the member's closed
  // quorum port instead. The kernel's counters rise in the same way.
  const attempts = setInterval(() => {
    const socket = connect(ports.quorum, watched.address, () => socket.destroy());
    socket.on('error', () => {});
  }, RETRY_MS);
  return () => {
    clearInterval(attempts);
    for (const server of servers) server.close();
  };
}
