/**
 * Keeps a small sample of the clients that share a port with the members, or that arrive through a mesh
 * proxy. The other clients are only counted, so they cost no memory and cannot displace a member.
 *
 * The sockets of known peers are always kept. Any other host may be a peer that has not been identified
 * yet, so the sample has room for more hosts than the ensemble has members. The evaluation never counts
 * more peers than there are members, so further hosts in the same state cannot change the verdict.
 *
 * Behind a mesh proxy and without a member list, a follower's connection to the proxy looks like a
 * client's. It may therefore be dropped while it works. Stalled connections have a sample of their own,
 * so that working clients cannot hide a follower's stall.
 */
import { isIP, isIPv4 } from 'node:net';
import ipaddr from 'ipaddr.js';
import {
  type Address,
  type ClientFilter,
  createOwnAddressTest,
  type Endpoint,
  isMeshProxySourceAddress,
  type Socket,
  type SocketRetentionFilter,
  type SocketTable,
} from '../../common/model/socket.ts';
import type { SocketTableEntry } from './table.ts';

/** A sample has room for one host for each member, and for this many more. */
const SPARE_HOSTS = 8;
/** This leaves room for all connections of a peer that has not been identified yet. */
const MAX_ROWS_PER_HOST = 16;
/** A proxy connects from one of these addresses, or from the pod's own, if it hides the client's address. */
const PROXY_SOURCE_ADDRESSES = ['127.0.0.1', '127.0.0.6', '::1', '::6'];

/** Without `isStalled`, stalled connections get no sample of their own. */
export function createClientSample(filter: ClientFilter, isStalled?: (socket: Socket) => boolean) {
  const { sharedPorts, proxyPorts, peers, podAddresses, size } = filter;
  const capacity = size + SPARE_HOSTS;
  const isLocal = createLocalSourceTest(podAddresses);
  const hosts = createHostSample(capacity);
  const stalledHosts = createHostSample(capacity);
  /** Once the sample is full, a row is parsed only if its remote address ends like one of these. */
  const keptSuffixes = new Set(
    [...peers, ...podAddresses, ...PROXY_SOURCE_ADDRESSES].flatMap(listSuffixes),
  );
  /** The hashes of the remote addresses that have turned out to be in this pod. */
  const localHashes = new Set<number>();
  /** Both ends of a connection within the pod are in the table. Its source port selects them together. */
  const sourcePorts = new Set<number>();
  let hasDropped = false;

  function admitSource({ address, port }: Endpoint): boolean {
    if (isLocal(address)) return admitSourcePort(port);
    if (peers.has(address)) return true;
    if (!hosts.admit(address)) return false;
    for (const suffix of listSuffixes(address)) keptSuffixes.add(suffix);
    return true;
  }

  function admitSourcePort(port: number): boolean {
    // The limit is doubled, because a member can have two connections through the proxy.
    if (sourcePorts.size < 2 * capacity) sourcePorts.add(port);
    return sourcePorts.has(port);
  }

  /** Decides on a socket that the server or the proxy has accepted. The caller reports malformed rows. */
  function admitInbound(row: SocketTableEntry): boolean {
    const hash = row.remoteHash();
    if (localHashes.has(hash)) return admitSourcePort(row.remotePort);
    if (hosts.isFull() && !keptSuffixes.has(hash | 0)) return false;
    const socket = row.socket();
    if (typeof socket === 'string') return true;
    if (isLocal(socket.remote.address)) localHashes.add(hash);
    return admitSource(socket.remote);
  }

  function admitStalled(row: SocketTableEntry): boolean {
    if (isStalled === undefined || stalledHosts.isFull()) return false;
    const queues = row.queues();
    if (typeof queues !== 'string' && queues.tx === 0 && !queues.probes) return false;
    const socket = row.socket();
    if (typeof socket === 'string') return true;
    return isStalled(socket) && stalledHosts.admit(socket.remote.address);
  }

  /**
   * Decides on a socket that has dialed a shared port. It is the server's connection to a peer if it
   * leaves the pod. Otherwise a proxy has opened it for a client or for a peer.
   */
  function admitOutbound(row: SocketTableEntry): boolean {
    if (row.isPassthrough()) return admitSourcePort(row.localPort);
    const socket = row.socket();
    if (typeof socket === 'string') return true;
    return !isLocal(socket.remote.address) || admitSource(socket.local);
  }

  function isKept(row: SocketTableEntry): boolean {
    if (proxyPorts.has(row.localPort)) return admitInbound(row) || admitStalled(row);
    if (sharedPorts.has(row.localPort)) return admitInbound(row);
    return !sharedPorts.has(row.remotePort) || admitOutbound(row);
  }

  return {
    /** Returns false if the socket is to be counted but not stored. */
    admit(row: SocketTableEntry): boolean {
      const isAdmitted = isKept(row);
      hasDropped ||= !isAdmitted;
      return isAdmitted;
    },
    hasDropped: () => hasDropped,
  };
}

/**
 * Returns a test for the stored sockets that belong to the sample of clients. A scan that has stored
 * every client has no such sample.
 */
export function createSampledClientTest(
  { clients }: SocketRetentionFilter,
  table: SocketTable | null,
): (socket: Socket) => boolean {
  if (clients === undefined || !table?.hasUnstoredClients) return () => false;
  const { sharedPorts, proxyPorts, peers, podAddresses } = clients;
  const isLocal = createLocalSourceTest(podAddresses);
  return ({ local, remote }) =>
    sharedPorts.has(local.port) || proxyPorts.has(local.port)
      ? !peers.has(remote.address)
      : sharedPorts.has(remote.port) && isLocal(remote.address) && !peers.has(local.address);
}

function createLocalSourceTest(podAddresses: readonly Address[]): (address: Address) => boolean {
  const isOwn = createOwnAddressTest(podAddresses);
  return (address) => isOwn(address) || isMeshProxySourceAddress(address);
}

/** Admits the sockets of the first `capacity` hosts. */
function createHostSample(capacity: number) {
  const rowCounts = new Map<Address, number>();
  const isFull = (): boolean => rowCounts.size >= capacity;
  return {
    isFull,
    admit(address: Address): boolean {
      const rows = rowCounts.get(address) ?? 0;
      if (rows === 0 ? isFull() : rows >= MAX_ROWS_PER_HOST) return false;
      rowCounts.set(address, rows + 1);
      return true;
    },
  };
}

/**
 * Returns the last four bytes of an address as an integer, which equals the low 32 bits of its
 * `remoteHash`. The hash depends on the machine's byte order, so the list has both orders.
 */
function listSuffixes(address: Address): number[] {
  if (isIP(address) === 0) return [];
  // Splitting the text is much cheaper than `ipaddr.parse`, which tries IPv6 first.
  const octets = isIPv4(address)
    ? address.split('.').map(Number)
    : ipaddr.parse(address).toByteArray();
  const bytes = Buffer.from(octets.slice(-4));
  return [bytes.readInt32LE(), bytes.readInt32BE()];
}
