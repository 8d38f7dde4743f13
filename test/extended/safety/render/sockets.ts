/** Derives the TCP sockets of a pod from the true state. */
import {
  findFault,
  findPartition,
  getVoterList,
  hasPodStarted,
  type Member,
  PEER_TIMEOUT_MS,
  type World,
} from '../world/model.ts';
import { areCompatible, hasElectionListener, isSynced, speaksProtocol } from '../world/reach.ts';

const SERVER_UID = 1_001;
const PROXY_UID = 1_337;
const PROXY_LISTENERS = [15_001, 15_006, 15_020, 15_021, 15_090];

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

export interface SocketRow {
  readonly local: Endpoint;
  readonly remote: Endpoint;
  readonly state: 'listen' | 'established' | 'syn-sent';
  readonly uid: number;
  readonly unackedBytes: number;
  readonly unreadBytes: number;
  readonly retransmits: number;
  /** What netlink adds: the time since data arrived and left, and the bytes in each direction. */
  readonly traffic: Traffic;
}

interface Traffic {
  readonly lastReceivedMs: number;
  readonly lastSentMs: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

interface Connection {
  readonly from: Member;
  readonly to: Member;
  readonly port: number;
  readonly sourcePort: number;
  /** An `idle` connection carries no data, so it shows no sign of a fault. */
  readonly use: 'active' | 'idle' | 'unanswered';
}

const ANYWHERE: Endpoint = { address: '0.0.0.0', port: 0 };
const QUIET = {
  unackedBytes: 0,
  unreadBytes: 0,
  retransmits: 0,
  traffic: { lastReceivedMs: 0, lastSentMs: 0, receivedBytes: 0, sentBytes: 0 },
};

export function listSockets(world: World, member: Member): SocketRow[] {
  if (!hasPodStarted(world, member)) return [];
  const connections = world.members
    .filter((other) => other !== member)
    .flatMap((other) => [
      ...listConnections(world, member, other),
      ...listConnections(world, other, member).filter(({ use }) => use !== 'unanswered'),
    ]);
  return [
    ...listListeners(world, member),
    ...connections.flatMap((connection) => renderConnection(world, member, connection)),
  ];
}

export function listListeners(world: World, member: Member): SocketRow[] {
  const { system, hasMesh } = world;
  const { server } = member;
  const hang = findFault(world, 'hang', member);
  const listen = (port: number, uid: number): SocketRow => ({
    ...QUIET,
    local: { address: '0.0.0.0', port },
    remote: ANYWHERE,
    state: 'listen',
    uid,
    // Clients and peers keep connecting to a hung server, which accepts none of them.
    unreadBytes: hang && uid === SERVER_UID ? Math.ceil((world.nowMs - hang.sinceMs) / 2_000) : 0,
  });
  const proxy = hasMesh ? PROXY_LISTENERS.map((port) => listen(port, PROXY_UID)) : [];
  if (server === null) return proxy;
  const { client, peerOffset } = server.ports;
  const ports = [
    // Cassandra opens its client port only after it has joined the ring.
    (system.name !== 'cassandra' || (speaksProtocol(member) && isSynced(member))) && client,
    (system.electionPort === null || world.leader === member) && system.peerPort + peerOffset,
    system.electionPort !== null &&
      hasElectionListener(world, member) &&
      system.electionPort + peerOffset,
    system.statusPort,
  ];
  const own = ports.flatMap((port) => (typeof port === 'number' ? listen(port, SERVER_UID) : []));
  return [...own, ...proxy];
}

/** Lists the connections that `from` has opened to `to`, and its unanswered attempts. */
function listConnections(world: World, from: Member, to: Member): Connection[] {
  const { system, leader } = world;
  if (from.server === null || from.server.revision.defect === 'standalone') return [];
  const { ports, serial, session } = from.server;
  const create = (port: number, use: Connection['use'], generation: number, index = 0) => ({
    from,
    to,
    use,
    port: port + ports.peerOffset,
    sourcePort: 32_768 + (generation % 200) * 128 + to.id * 8 + index * 2,
  });
  const partition = findPartition(world, from, to);
  const isUnreachable = partition !== undefined || (to.pod === null && to.absence === 'timeout');
  const pairSerial = serial + (to.server?.serial ?? 0);
  if (system.dials === 'nobody') return [];
  if (system.dials === 'everyone') {
    const hasTimedOut = partition && world.nowMs - partition.sinceMs >= PEER_TIMEOUT_MS;
    if (!areCompatible(from, to) || hasTimedOut)
      return isUnreachable ? [create(system.peerPort, 'unanswered', serial, 3)] : [];
    return Array.from({ length: system.connectionsPerDial }, (_, index) =>
      create(system.peerPort, 'active', pairSerial, index),
    );
  }
  const connections: Connection[] = [];
  const [hub, follower] = system.dials === 'followers' ? [to, from] : [from, to];
  const followerSession = follower.server?.session;
  if (hub === leader && followerSession)
    connections.push(create(system.peerPort, 'active', followerSession.serial));
  const isLooking = from !== leader && session === null;
  const isVoter = getVoterList(world, from).voters.includes(to.id);
  if (isLooking && isVoter && isUnreachable) {
    connections.push(create(system.electionPort ?? system.peerPort, 'unanswered', serial, 3));
  } else if (system.electionPort !== null && isVoter && from.id > to.id) {
    if (areCompatible(from, to) && hasElectionListener(world, to))
      connections.push(create(system.electionPort, 'idle', pairSerial, 2));
  }
  return connections;
}

/** Renders the member's end of a connection. Istio's proxy turns that end into three sockets. */
function renderConnection(world: World, member: Member, connection: Connection): SocketRow[] {
  const { from, to, port, sourcePort, use } = connection;
  const isOutbound = from === member;
  const { network, unreadBytes, traffic } = describeFlow(world, member, connection);
  const source = { address: from.address, port: sourcePort };
  const target = { address: to.address, port };
  const inner = { ...QUIET, traffic, state: 'established' } as const;
  const outer = {
    ...inner,
    ...network,
    state: use === 'unanswered' ? 'syn-sent' : inner.state,
  } as const;
  if (!world.hasMesh) {
    const [local, remote] = isOutbound ? [source, target] : [target, source];
    return [{ ...outer, local, remote, unreadBytes, uid: SERVER_UID }];
  }
  const proxySource = { ...source, port: sourcePort + 1 };
  if (isOutbound) {
    return [
      { ...inner, local: source, remote: target, unreadBytes, uid: SERVER_UID },
      { ...inner, local: { address: '127.0.0.1', port: 15_001 }, remote: source, uid: PROXY_UID },
      { ...outer, local: proxySource, remote: target, uid: PROXY_UID },
    ];
  }
  const passthrough = { address: '127.0.0.6', port: sourcePort - to.id * 8 + from.id * 8 };
  return [
    { ...inner, local: target, remote: passthrough, unreadBytes, uid: SERVER_UID },
    { ...inner, local: passthrough, remote: target, uid: PROXY_UID },
    { ...outer, local: { ...target, port: 15_006 }, remote: proxySource, uid: PROXY_UID },
  ];
}

/** Describes the queues and counters of the member's end of a connection. */
function describeFlow(world: World, member: Member, { from, to, use }: Connection) {
  const { nowMs, leader, system } = world;
  const other = from === member ? to : from;
  if (use !== 'active') {
    const idleMs = nowMs - Math.max(from.server?.startedMs ?? 0, to.server?.startedMs ?? 0);
    const traffic = { ...QUIET.traffic, lastReceivedMs: idleMs, lastSentMs: idleMs };
    const network = use === 'idle' ? {} : { unackedBytes: 1, retransmits: 2 };
    return { network, unreadBytes: 0, traffic };
  }
  const measureMs = (fault?: { sinceMs: number }): number => (fault ? nowMs - fault.sinceMs : 0);
  const partitionMs = measureMs(findPartition(world, member, other));
  const ownHangMs = measureMs(findFault(world, 'hang', member));
  const otherHangMs = measureMs(findFault(world, 'hang', other));
  // A ZooKeeper follower sends nothing but its handshake while it receives a snapshot.
  const isDownloading = (one: Member): boolean =>
    system.name === 'zookeeper' && one !== leader && !isSynced(one);
  const countSentBytes = (sender: Member, receiver: Member, silentMs: number): number =>
    isDownloading(sender) ? 100 : (isDownloading(receiver) ? 5e6 : 5e4) + (nowMs - silentMs) / 10;
  const silentMs = Math.max(partitionMs, otherHangMs);
  // The retransmission timeout starts at 200 ms and doubles.
  const retransmits = Math.floor(Math.log2(partitionMs / 200 + 1));
  return {
    network: partitionMs === 0 ? {} : { unackedBytes: 44, retransmits },
    unreadBytes: ownHangMs / 25,
    traffic: {
      lastReceivedMs: isDownloading(other) ? 3_000 + silentMs : 100 + silentMs,
      lastSentMs: isDownloading(member) ? 3_000 + ownHangMs : 100 + ownHangMs,
      receivedBytes: countSentBytes(other, member, silentMs),
      sentBytes: countSentBytes(member, other, ownHangMs),
    },
  };
}
