/**
 * Keeps a small sample of the clients that share a port with the members, or that arrive through a mesh proxy.
 * The other clients are only counted, so that they cost no memory and cannot displace a member.
 *
 * Dropping them does not change the verdict. A peer votes only if it is listed, dialed or connected to a port
 * that no client uses, and such peers are always kept. An unidentified host can at most make the result unknown,
 * and the sample has enough of them for that.
 */
import ipaddr from 'ipaddr.js';
import { type Address, type ClientFilter, type Endpoint, isLocalSource } from '../model/socket.ts';
import type { SocketTableEntry } from './table.ts';

/** The number of sampled clients, beyond one for each member. */
const SPARE_CLIENTS = 8;
/** This leaves room for all connections of a peer that has not been identified yet. */
const MAX_ROWS_PER_CLIENT = 16;

export function createClientSample(filter: ClientFilter) {
  const { sharedPorts, proxyPorts, peers, podAddresses, size } = filter;
  const knownEndings = new Set([...peers, ...podAddresses, ...LOCAL_SOURCES].flatMap(listEndings));
  const localHashes = new Set<number>();
  /** The number of stored sockets by the client's address. */
  const remoteClients = new Map<Address, number>();
  /** A proxy can hide the clients' addresses. Both ends of such a connection are then found by its source port. */
  const sourcePorts = new Set<number>();
  const capacity = size + SPARE_CLIENTS;
  let hasDropped = false;

  function admitSource({ address, port }: Endpoint): boolean {
    if (isLocalSource(address, podAddresses)) return admitLocal(port);
    return peers.has(address) || admitRemote(address);
  }

  function admitRemote(address: Address): boolean {
    const rows = remoteClients.get(address);
    if (rows === undefined ? remoteClients.size >= capacity : rows >= MAX_ROWS_PER_CLIENT)
      return false;
    if (rows === undefined) for (const ending of listEndings(address)) knownEndings.add(ending);
    remoteClients.set(address, (rows ?? 0) + 1);
    return true;
  }

  function admitLocal(port: number): boolean {
    // Each member can have several of the hidden connections.
    if (sourcePorts.size < 2 * capacity) sourcePorts.add(port);
    return sourcePorts.has(port);
  }

  /** Decides on the accepting end. It parses no address while thousands of further clients pass. */
  function admitInbound(row: SocketTableEntry): boolean {
    const hash = row.remoteHash();
    if (localHashes.has(hash)) return admitLocal(row.remotePort);
    if (remoteClients.size >= capacity && !knownEndings.has(hash >>> 0)) return false;
    const socket = row.socket();
    if (typeof socket === 'string') return true;
    if (isLocalSource(socket.remote.address, podAddresses)) localHashes.add(hash);
    return admitSource(socket.remote);
  }

  /** Decides on the dialing end, which is the proxy's side of a client's connection if it leads to this pod. */
  function admitOutbound(row: SocketTableEntry): boolean {
    if (row.isPassthrough()) return admitLocal(row.localPort);
    const socket = row.socket();
    if (typeof socket === 'string') return true;
    return !isLocalSource(socket.remote.address, podAddresses) || admitSource(socket.local);
  }

  return {
    /** Returns false if the socket belongs to a client beyond the sample. */
    admit(row: SocketTableEntry): boolean {
      const { localPort, remotePort } = row;
      const isAdmitted =
        sharedPorts.has(localPort) || proxyPorts.has(localPort)
          ? admitInbound(row)
          : !sharedPorts.has(remotePort) || admitOutbound(row);
      hasDropped ||= !isAdmitted;
      return isAdmitted;
    },
    hasDropped: () => hasDropped,
  };
}

const LOCAL_SOURCES = ['127.0.0.1', '127.0.0.6', '::1', '::6'];

/** Returns the last four bytes of the address in both byte orders, of which `remoteHash` ends with one. */
function listEndings(address: Address): number[] {
  if (!ipaddr.isValid(address)) return [];
  const bytes = Buffer.from(ipaddr.parse(address).toByteArray().slice(-4));
  return [bytes.readUInt32LE(), bytes.readUInt32BE()];
}
