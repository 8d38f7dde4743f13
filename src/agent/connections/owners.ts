import type { Mesh, ServerSocketOwner } from '../../common/model/link.ts';
import {
  type Address,
  formatOwner,
  includesAllListenersOnPort,
  isLoopback,
  isMeshProxySourceAddress,
  type Socket,
} from '../../common/model/socket.ts';
import {
  isBoundToNonPodAddress,
  MESH_INBOUND_REDIRECT_PORTS,
  MESH_OUTBOUND_REDIRECT_PORTS,
  type SocketTableContext,
} from './mesh.ts';

export interface SocketTableWithMesh extends SocketTableContext {
  readonly mesh: Mesh;
}

/**
 * The process that holds a socket. `application` is the monitored server, and `proxy` is the
 * service mesh proxy. `unsure` means either of the two, because both run as the same user or the
 * input shows no uids.
 */
export type SocketOwningProcess = 'application' | 'proxy' | 'unsure' | 'other-pod';

/**
 * Returns a function that tells whether a socket belongs to the local server or to the service mesh
 * proxy, based on the socket's addresses and uid.
 */
export function createSocketProcessClassifier(
  context: SocketTableWithMesh,
): (row: Socket) => SocketOwningProcess {
  const { table, mesh, own, isOwn, watchedPorts } = context;
  if (mesh.kind === 'none') {
    return ({ local }) => (isOwn(local.address) ? 'application' : 'other-pod');
  }
  // A socket's uid identifies the mesh proxy only if the server runs as a different user.
  const holder = formatOwner(mesh.proxyOwner);
  const isShared = table.listeners.some(
    ({ local, owner }) => watchedPorts.has(local.port) && formatOwner(owner) === holder,
  );
  const proxy = isShared ? null : holder;
  return (row) => {
    if (hasProxyAddressOrPort(row, own)) return 'proxy';
    // Members on separate loopback addresses share one socket table, with or without a proxy.
    if (isLoopback(row.local.address) && !isOwn(row.local.address)) return 'other-pod';
    const owner = formatOwner(row.owner);
    if (proxy === null || owner === null) {
      // The mesh proxy connects from 127.0.0.6, so a socket with this remote address is the
      // server's end of the connection.
      return isMeshProxySourceAddress(row.remote.address) ? 'application' : 'unsure';
    }
    return owner === proxy ? 'proxy' : 'application';
  };
}

function hasProxyAddressOrPort(row: Socket, own: ReadonlySet<Address>): boolean {
  return (
    isMeshProxySourceAddress(row.local.address) ||
    MESH_INBOUND_REDIRECT_PORTS.has(row.local.port) ||
    MESH_OUTBOUND_REDIRECT_PORTS.has(row.local.port) ||
    MESH_INBOUND_REDIRECT_PORTS.has(row.remote.port) ||
    isBoundToNonPodAddress(row, own)
  );
}

/**
 * What the command-line options and earlier scans tell about the Unix user that the local server
 * runs as.
 */
export interface ServerUserHints {
  /** The uids from `--server-uid`, if any. */
  readonly given: readonly number[];
  /**
   * The users that an earlier scan identified as the server, because they owned both its listening
   * sockets and a connection on a peer port.
   */
  readonly learned: readonly string[];
  /**
   * The users that owned the peer connections when the member first became ready. They identify a
   * server that opens its ports as root and then switches to another user.
   */
  readonly trusted: readonly string[];
}

const ROOT = 'uid 0';

/**
 * Determines which Unix user the local server runs as, from the owner of its listening sockets.
 * Some servers bind their ports as root and then drop privileges, so the result is `unproven` until
 * the same user also owns a connection on a peer port.
 */
export function detectServerUnixUser(
  context: SocketTableWithMesh,
  { given, learned, trusted }: ServerUserHints,
): ServerSocketOwner {
  if (given.length > 0) {
    return { kind: 'known', names: new Set(given.map((uid) => `uid ${uid}`)), by: 'option' };
  }
  if (learned.length > 0) return { kind: 'known', names: new Set(learned), by: 'link' };
  const { names, holdsAll } = findListenerOwners(context);
  if (names.size === 0) return { kind: 'unnamed' };
  const { table, mesh, peerPorts } = context;
  const onPeerPorts = table.connections.filter(
    ({ local, remote }) => peerPorts.has(local.port) || peerPorts.has(remote.port),
  );
  const seen = onPeerPorts.some(({ owner }) => names.has(formatOwner(owner) ?? ''));
  if (seen && holdsAll) return { kind: 'known', names, by: 'link' };
  const proxy = formatOwner(mesh.proxyOwner);
  const withMembers = onPeerPorts.filter(({ remote }) => isMemberAddress(remote.address, context));
  const others = new Set(
    withMembers
      .flatMap(({ owner }) => formatOwner(owner) ?? [])
      .filter((name) => !names.has(name) && name !== proxy),
  );
  const boundAsRoot = holdsAll && names.size === 1 && names.has(ROOT);
  const stillThere = boundAsRoot ? trusted.filter((name) => others.has(name)) : [];
  if (stillThere.length > 0) {
    return { kind: 'unproven', names, others: new Set(stillThere), trusted: true };
  }
  // Assume that the server dropped root privileges only if root listens on all required ports and
  // exactly one other user is connected to members. A user that listens on only some of the ports
  // may be an unrelated process.
  const mayHaveDroppedRoot = boundAsRoot && others.size === 1 && trusted.length === 0;
  return {
    kind: 'unproven',
    names,
    others,
    trusted: others.size === 0 ? !seen : mayHaveDroppedRoot,
  };
}

/**
 * Finds the Unix user that listens on all ports that the server must open. If no single user can be
 * identified, the result lists every user that listens on any of these ports, and `holdsAll` is
 * false.
 */
function findListenerOwners({ table, mesh, profile: { ports } }: SocketTableWithMesh): {
  readonly names: ReadonlySet<string>;
  readonly holdsAll: boolean;
} {
  const { listeners, coverage } = table;
  const must = ports.filter(({ listens }) => listens === 'every-member' || listens === 'voters');
  // Skip a port if the input, such as filtered `ss` output, does not show whether anything listens
  // on it.
  const required = (must.length > 0 ? must : ports).filter(
    ({ ports: numbers }) =>
      numbers.some((port) => includesAllListenersOnPort(coverage, port)) ||
      listeners.some(({ local }) => numbers.includes(local.port)),
  );
  const numbers = new Set(required.flatMap((spec) => spec.ports));
  const held = listeners.filter(({ local }) => numbers.has(local.port));
  const findOwnersOfAllPorts = (some: readonly Socket[]): string[] =>
    [...Map.groupBy(some, ({ owner }) => formatOwner(owner))].flatMap(([name, own]) => {
      const open = new Set(own.map(({ local }) => local.port));
      const holdsAll = required.every((spec) => spec.ports.some((port) => open.has(port)));
      return name !== null && holdsAll ? [name] : [];
    });
  const whole = findOwnersOfAllPorts(held);
  // If several users listen on all required ports, prefer the one that is not bound to loopback.
  // This does not apply in a service mesh, because the proxy may forward traffic to a server on
  // loopback.
  const reached =
    whole.length > 1 && mesh.kind === 'none'
      ? findOwnersOfAllPorts(held.filter(({ local }) => !isLoopback(local.address)))
      : whole;
  if (reached.length === 1) return { names: new Set(reached), holdsAll: true };
  // The server's user is ambiguous, so return all candidates. One of them may be another program
  // that took a port before the server opened it.
  return { names: new Set(held.flatMap(({ owner }) => formatOwner(owner) ?? [])), holdsAll: false };
}

function isMemberAddress(
  address: Address,
  { isOwn, memberAddresses }: SocketTableContext,
): boolean {
  return !isOwn(address) && (memberAddresses === null || memberAddresses.has(address));
}

/**
 * Returns a predicate that matches the sockets of unrelated processes, such as another container.
 * Ports for short-lived connections never match, because the server's helper processes use those
 * ports.
 */
export function createOtherProcessSocketFilter(
  context: SocketTableWithMesh,
  owner: ServerSocketOwner,
): (row: Socket) => boolean {
  const proxy = formatOwner(context.mesh.proxyOwner);
  const helperPorts = new Set(
    context.profile.ports.flatMap(({ links, ports }) =>
      links.kind === 'short-lived' ? ports : [],
    ),
  );
  return ({ owner: of, state, local, remote }) => {
    const name = formatOwner(of);
    if (name === null || name === proxy || owner.kind === 'unnamed') return false;
    if (helperPorts.has(local.port) || helperPorts.has(remote.port)) return false;
    if (owner.names.has(name)) return false;
    if (owner.kind === 'known') return true;
    // Accept another user's listener if root owns the server's ports, because the server may have
    // opened this port after it dropped root privileges.
    if (state === 'listen') return !owner.names.has(ROOT);
    return !owner.others.has(name) || !isMemberAddress(remote.address, context);
  };
}
