import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

export interface Ports {
  readonly client: number;
  readonly quorum: number;
  readonly election: number;
}
type Role = keyof Ports;

export type Mode = 'leader' | 'follower' | 'looking';

/** Takes over a connection to the client port when its first request has arrived. */
export type ClientHandler = (client: Socket, request: Buffer, mode: Mode) => void;

/** A stand-in server that opens the same TCP sockets as a ZooKeeper server but stores nothing. */
export interface Member {
  readonly id: number;
  readonly name: string;
  readonly address: string;
  /** Opens the client and election ports, which every server holds open whatever its role. */
  start(): Promise<void>;
  /** Connects to a peer's election port. In ZooKeeper, only the server with the larger ID dials. */
  dialElection(peer: Pick<Member, 'address'>): Promise<void>;
  /** Opens the quorum port, which only a leader has, and pings every learner that dials it. */
  lead(): Promise<void>;
  /** Connects to the leader's quorum port. If that connection closes, the clients are disconnected. */
  follow(leader: Pick<Member, 'address'>): Promise<void>;
  /** Resolves when the connection that `follow` opened has closed. */
  waitForLeaderLoss(): Promise<void>;
  /** Closes all connections and stops leading. The client and election ports stay open. */
  disconnect(): Promise<void>;
  /** Closes every socket, as a crash would. */
  stop(): Promise<void>;
}

/** The leader pings each learner every half tick, 1 s with the usual tickTime of 2 s. */
const PING_INTERVAL_MS = 1_000;
const PING = Buffer.alloc(20);

export function createMember(
  id: number,
  address: string,
  ports: Ports,
  handleClient?: ClientHandler,
): Member {
  const servers = new Map<Role, Server>();
  const sockets = new Map<Role, Set<Socket>>();
  let linkToLeader: Promise<unknown> = Promise.resolve();

  function track(role: Role, socket: Socket): void {
    const tracked = sockets.get(role) ?? new Set();
    sockets.set(role, tracked.add(socket));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => tracked.delete(socket));
    socket.setKeepAlive(true).resume();
  }

  async function listen(role: Role, onLink: (socket: Socket) => void): Promise<void> {
    if (servers.has(role)) return;
    const server = createServer((socket) => {
      track(role, socket);
      onLink(socket);
    });
    server.listen(ports[role], address);
    await once(server, 'listening');
    servers.set(role, server);
  }

  async function dial(role: Role, peer: Pick<Member, 'address'>): Promise<Socket> {
    const socket = connect({ host: peer.address, port: ports[role], localAddress: address });
    track(role, socket);
    await once(socket, 'connect');
    return socket;
  }

  function getMode(): Mode {
    if (!sockets.get('quorum')?.size) return 'looking';
    return servers.has('quorum') ? 'leader' : 'follower';
  }

  function drop(role: Role): void {
    for (const socket of sockets.get(role) ?? []) socket.destroy();
  }

  return {
    id,
    name: `zk-${id}`,
    address,
    async start() {
      await listen('client', (client) => {
        client.once('data', (request: Buffer) => handleClient?.(client, request, getMode()));
      });
      await listen('election', () => {});
    },
    async dialElection(peer) {
      await dial('election', peer);
    },
    async lead() {
      await listen('quorum', (learner) => {
        const pings = setInterval(() => learner.write(PING), PING_INTERVAL_MS);
        learner.on('close', () => clearInterval(pings));
      });
    },
    async follow(leader) {
      const link = await dial('quorum', leader);
      link.on('data', (ping) => link.write(ping));
      link.on('close', () => drop('client'));
      linkToLeader = new Promise((resolve) => link.once('close', resolve));
    },
    async waitForLeaderLoss() {
      await linkToLeader;
    },
    async disconnect() {
      servers.get('quorum')?.close();
      servers.delete('quorum');
      for (const role of sockets.keys()) drop(role);
    },
    async stop() {
      const closed = [...servers.values()].map((server) => {
        const close = once(server, 'close');
        server.close();
        return close;
      });
      servers.clear();
      for (const role of sockets.keys()) drop(role);
      await Promise.all(closed);
    },
  };
}
