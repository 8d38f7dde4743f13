import { groupBy } from '../model/collections.ts';
import type { Mesh, ServerOwner } from '../model/link.ts';
import {
  type Address,
  coversListener,
  formatOwner,
  isLoopback,
  isPassthroughSource,
  type Socket,
} from '../model/socket.ts';
import {
  hasForeignLocalAddress,
  INBOUND_CAPTURE_PORTS,
  OUTBOUND_CAPTURE_PORTS,
  type TableContext,
} from './mesh.ts';

export interface MeshTableContext extends TableContext {
  readonly mesh: Mesh;
}

/**
 * Whose end of a connection a row is. `unsure`: behind a mesh without telling uids (pasted listings,
 * a proxy that runs as the application's user), where only its partner rows decide.
 */
export type SocketHolder = 'application' | 'proxy' | 'unsure' | 'other-pod';

/** Tells whose a connection row is, by uid where uids differ, else by the shape of its addresses. */
export function createRowClassifier(context: MeshTableContext): (row: Socket) => SocketHolder {
  const { table, mesh, own, isOwn, watchedPorts } = context;
  if (mesh.kind === 'none') {
    return ({ local }) => (isOwn(local.address) ? 'application' : 'other-pod');
  }
  // The proxy by its uid, or by its process in a listing, unless the application listens under the same one.
  const holder = formatOwner(mesh.proxyOwner);
  const isShared = table.listeners.some(
    ({ local, owner }) => watchedPorts.has(local.port) && formatOwner(owner) === holder,
  );
  const proxy = isShared ? null : holder;
  return (row) => {
    if (hasProxyShape(row, own)) return 'proxy';
    const owner = formatOwner(row.owner);
    if (proxy === null || owner === null) {
      // The accepted end of an in-pod connection is the application's: only it listens there.
      return isPassthroughSource(row.remote.address) ? 'application' : 'unsure';
    }
    return owner === proxy ? 'proxy' : 'application';
  };
}

function hasProxyShape(row: Socket, own: ReadonlySet<Address>): boolean {
  return (
    isPassthroughSource(row.local.address) ||
    INBOUND_CAPTURE_PORTS.has(row.local.port) ||
    OUTBOUND_CAPTURE_PORTS.has(row.local.port) ||
    INBOUND_CAPTURE_PORTS.has(row.remote.port) ||
    hasForeignLocalAddress(row, own)
  );
}

/** What is known of the server's owner before the table is read. */
export interface OwnerHints {
  /** Uids given by `--server-uid`; empty where it is not. */
  readonly given: readonly number[];
  /** Learned in an earlier scan: the owners of the listeners, seen on a connection; empty before that. */
  readonly learned: readonly string[];
  /** Who a server that binds as root was taken to run as, while it was ready; empty before that. */
  readonly trusted: readonly string[];
}

const ROOT = 'uid 0';

/**
 * Who the server runs as: the owner of the ports which this member must listen on. Some servers
 * bind as root and go on as another user; until the listeners' owner is seen on a connection, the
 * owner of the connections is not known for certain.
 */
export function findServerOwner(
  context: MeshTableContext,
  { given, learned, trusted }: OwnerHints,
): ServerOwner {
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
  // Who holds some of the ports alone and is connected may be another process than the server.
  const mayRunAs = boundAsRoot && others.size === 1 && trusted.length === 0;
  return { kind: 'unproven', names, others, trusted: others.size === 0 ? !seen : mayRunAs };
}

/**
 * The owners of the listeners that this member must have: the one that holds all of them, within reach of
 * other pods where another process holds the same ports on a loopback address; else every one.
 */
function findListenerOwners({ table, mesh, profile: { ports } }: MeshTableContext): {
  readonly names: ReadonlySet<string>;
  readonly holdsAll: boolean;
} {
  const { listeners, coverage } = table;
  const must = ports.filter(({ listens }) => listens === 'every-member' || listens === 'voters');
  // Nobody can be seen to hold a listener that a listing leaves out.
  const required = (must.length > 0 ? must : ports).filter(
    ({ ports: numbers }) =>
      numbers.some((port) => coversListener(coverage, port)) ||
      listeners.some(({ local }) => numbers.includes(local.port)),
  );
  const numbers = new Set(required.flatMap((spec) => spec.ports));
  const held = listeners.filter(({ local }) => numbers.has(local.port));
  const findOwnersOfAllPorts = (some: readonly Socket[]): string[] =>
    [...groupBy(some, ({ owner }) => formatOwner(owner))].flatMap(([name, own]) => {
      const open = new Set(own.map(({ local }) => local.port));
      const holdsAll = required.every((spec) => spec.ports.some((port) => open.has(port)));
      return name !== null && holdsAll ? [name] : [];
    });
  const whole = findOwnersOfAllPorts(held);
  // A mesh may deliver to a loopback address: then reach tells nothing.
  const reached =
    whole.length > 1 && mesh.kind === 'none'
      ? findOwnersOfAllPorts(held.filter(({ local }) => !isLoopback(local.address)))
      : whole;
  if (reached.length === 1) return { names: new Set(reached), holdsAll: true };
  // Where each holds a part, one of them may be a stranger who took a port that the server has not opened.
  return { names: new Set(held.flatMap(({ owner }) => formatOwner(owner) ?? [])), holdsAll: false };
}

function isMemberAddress(address: Address, { isOwn, memberAddresses }: TableContext): boolean {
  return !isOwn(address) && (memberAddresses === null || memberAddresses.has(address));
}

/**
 * Tells the server's rows, and its mesh proxy's, from those of other processes of the pod. Ports without lasting links
 * are held by helpers of the server's, which register its nodes or copy its state.
 */
export function createForeignSocketFilter(
  context: MeshTableContext,
  owner: ServerOwner,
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
    // A server that bound its first ports as root opens the later ones as the user it runs as.
    if (state === 'listen') return !owner.names.has(ROOT);
    return !owner.others.has(name) || !isMemberAddress(remote.address, context);
  };
}
