import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { createFakeAdmin, type FakeAdminResponses } from '../agent/evidence/mesh/fake-admin.ts';
import { readEnvoyFixture } from '../agent/evidence/mesh/fixture.ts';
import type { Ports } from './member.ts';
import type { StandIn } from './stand-in.ts';

/** The outbound, inbound and health ports by which the probe recognizes an Istio sidecar. */
const ISTIO_PORTS = [15_001, 15_006, 15_021];
/** The kernel's counters cover the whole host, so these attempts must outweigh other programs' resets. */
const RETRY_MS = 20;

/** Returns the configuration that Istiod generates with `inboundTrafficPolicy.mode: LOCALHOST`. */
export function readLoopbackConfiguration(ports: Ports): FakeAdminResponses {
  const replacements: Readonly<Record<string, number>> = {
    2181: ports.client,
    2888: ports.quorum,
    3888: ports.election,
  };
  const recorded = JSON.parse(
    readEnvoyFixture('istiod/exclude-inbound-ports-localhost').replace(/\d+/g, (digits) =>
      String(replacements[digits] ?? digits),
    ),
  );
  // The recorded pod avoids the fault with an annotation that excludes its peer ports from the mesh.
  recorded.server_info.node.metadata.ANNOTATIONS = {};
  return {
    serverInfo: recorded.server_info,
    clusters: recorded.clusters_answer,
    listeners: recorded.listeners_answer_all_inbound,
  };
}

/**
 * Reproduces an Istio sidecar that delivers to loopback: the proxy's listeners, its admin interface,
 * and local connection attempts that are refused. Returns a function that removes the proxy.
 */
export async function startFaultyProxy(
  { watched, ports }: StandIn,
  adminPort: number,
): Promise<() => void> {
  const admin = createFakeAdmin(readLoopbackConfiguration(ports)).listen(
    adminPort,
    watched.address,
  );
  await once(admin, 'listening');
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
    admin.close();
    for (const server of servers) server.close();
  };
}
