/** Matches connections with the tunnels of Istio's ambient mode, each of which carries many connections. */

import type { Socket, SocketTable } from '../../common/model/socket.ts';
import { AMBIENT_TUNNEL_PORT } from '../../common/problems/mesh-advice.ts';
import { MESH_OUTBOUND_REDIRECT_PORTS } from './mesh.ts';
import { getLinkState, hasReceivedDataRecently } from './stall.ts';

/** A stall takes this long to show, so newer data cannot have come through a stalled tunnel. */
const MIN_STALL_MS = 1_400;

/**
 * Chooses the tunnel that carries the server's socket `row`. Two pods can have several tunnels, and
 * an idle one looks healthy during a network partition. `tunnels` ends with the healthiest one.
 */
export function chooseTunnel(row: Socket, tunnels: readonly Socket[] = []): Socket | undefined {
  const stalled = hasReceivedDataRecently(row, MIN_STALL_MS)
    ? undefined
    : tunnels.find((tunnel) => getLinkState(tunnel) === 'stalled');
  return stalled ?? tunnels.at(-1);
}

/**
 * Lists the sockets that a working ztunnel drains at once. The connections that it accepts from the
 * server are left out, because it does not read them while their peer is unreachable.
 */
export function listTunnelProxySockets({ listeners, connections }: SocketTable): Socket[] {
  return [
    ...listeners.filter(
      ({ local }) =>
        local.port === AMBIENT_TUNNEL_PORT || MESH_OUTBOUND_REDIRECT_PORTS.has(local.port),
    ),
    ...connections.filter(
      ({ local, remote }) =>
        local.port === AMBIENT_TUNNEL_PORT || remote.port === AMBIENT_TUNNEL_PORT,
    ),
  ];
}
