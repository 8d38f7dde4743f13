/** Rewrites the sockets of a pod as the sidecar proxy of Istio does, and models the traffic of members and clients. */
import { isPeerPort, type Profile } from '../../../src/common/model/profile.ts';
import type { Socket, SocketTable } from '../../../src/common/model/socket.ts';
import { istioSidecar, PROXY, row, unanswered } from '../../agent/connections/rows.ts';
import { withTcpInfo } from '../../agent/connections/tcp-info.ts';

/** The proxy keeps retransmitting to a client whose node has failed. */
export type Clients = 'idle' | 'some vanished';

/** There are more idle clients than members, so that they could replace every vote. */
const IDLE_CLIENTS = ['10.0.9.1', '10.0.9.2', '10.0.9.3', '10.0.9.4'];
const VANISHED_CLIENT = '10.0.9.5';
export const CLIENTS = [...IDLE_CLIENTS, VANISHED_CLIENT];
/** The source ports of the clients are at least this high, on both sides of the proxy. */
const CLIENT_SOURCE_PORT = 60_000;
const RETRANSMITS = 6;

export function putBehindProxy(
  rows: readonly Socket[],
  profile: Profile,
  own: string,
  clients: Clients,
): Socket[] {
  const listeners = rows.filter(({ state }) => state === 'listen');
  const isListening = (port: number) => listeners.some(({ local }) => local.port === port);
  const clientPort = profile.ports
    .flatMap((spec) => (isPeerPort(spec) ? [] : spec.ports))
    .find(isListening);
  const clientRows = CLIENTS.flatMap((address, index) =>
    clientPort === undefined
      ? []
      : row(`${own}:${clientPort}`, `${address}:${CLIENT_SOURCE_PORT + index}`),
  );
  const connections = [...rows.filter(({ state }) => state !== 'listen'), ...clientRows];
  const proxied = connections
    .flatMap((one, index) =>
      isListening(one.local.port) ? proxyInbound(one, index) : proxyOutbound(one, index),
    )
    .map((one) =>
      clients === 'some vanished' && one.remote.address === VANISHED_CLIENT
        ? unanswered(one, RETRANSMITS)
        : one,
    );
  return [...listeners, ...istioSidecar(), ...proxied];
}

function proxyInbound({ local, remote }: Socket, index: number): Socket[] {
  const server = `${local.address}:${local.port}`;
  const source = (remote.port < CLIENT_SOURCE_PORT ? 30_000 : CLIENT_SOURCE_PORT) + index;
  return [
    row(`${local.address}:15006`, `${remote.address}:${source}`, PROXY),
    row(`127.0.0.6:${source}`, server, PROXY),
    row(server, `127.0.0.6:${source}`),
  ];
}

function proxyOutbound({ local, remote }: Socket, index: number): Socket[] {
  const [source, peer] = [`${local.address}:${45_000 + index}`, `${remote.address}:${remote.port}`];
  return [
    row(source, peer),
    row('127.0.0.1:15001', source, PROXY),
    row(`${local.address}:${35_000 + index}`, peer, PROXY),
  ];
}

/** The members have just exchanged a heartbeat, and the clients have never sent anything. */
export function addTraffic(table: SocketTable, nowMs: number): SocketTable {
  return withTcpInfo(table, ({ local, remote }) => {
    const isClient = Math.max(local.port, remote.port) >= CLIENT_SOURCE_PORT;
    const idleMs = isClient ? 60_000 + nowMs : 50;
    return { lastHeardMs: idleMs, lastSentMs: idleMs, lastAckMs: idleMs };
  });
}
