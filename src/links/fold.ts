import { findMostFrequent } from '../model/collections.ts';
import type {
  Link,
  Listener,
  ListenerReach,
  Mesh,
  MeshKind,
  ServerSockets,
} from '../model/link.ts';
import { isPeerPort, listPeerPorts, type Profile } from '../model/profile.ts';
import {
  type Address,
  type Coverage,
  coversListener,
  formatFourTuple,
  formatReversedTuple,
  isLoopback,
  isWildcard,
  type Socket,
  type SocketTable,
} from '../model/socket.ts';
import { findCapturedPeers, findInboundLinks, findOutboundLinks } from './connections.ts';
import { detectMesh, type TableContext } from './mesh.ts';
import {
  createForeignSocketFilter,
  createRowClassifier,
  findServerOwner,
  type OwnerHints,
} from './owners.ts';
import { getLinkState } from './stall.ts';

export interface FoldOptions {
  readonly profile: Profile;
  /** The pod's own addresses, or `null` to read them from the table. */
  readonly podAddresses: readonly Address[] | null;
  readonly mesh: 'auto' | MeshKind;
  /** Whether the mesh was seen to deliver from 127.0.0.6 before. */
  readonly wasPassthrough: boolean;
  /** The members' addresses; `null` where members are not known by address. */
  readonly memberAddresses: ReadonlySet<Address> | null;
  readonly owner: OwnerHints;
}

/** Folds socket rows into links: a proxy's extra sockets become part of the connection they carry. */
export function foldSockets(table: SocketTable, options: FoldOptions): ServerSockets {
  const { profile, memberAddresses } = options;
  const watchedPorts = new Set(profile.ports.flatMap((spec) => spec.ports));
  const podAddresses = options.podAddresses ?? guessPodAddresses(table, watchedPorts);
  const own = new Set(podAddresses);
  const podIsLoopback = podAddresses.some(isLoopback);
  const isOwn = (address: Address): boolean =>
    own.has(address) || (isLoopback(address) && !podIsLoopback);
  const plain = { table, profile, watchedPorts, peerPorts: new Set(listPeerPorts(profile)) };
  const unmeshed = { ...plain, own, isOwn, memberAddresses };
  const mesh = detectMesh(unmeshed, options.mesh, options.wasPassthrough);
  const reading = { ...unmeshed, mesh };
  const owner = findServerOwner(reading, options.owner);
  const isForeign = createForeignSocketFilter(reading, owner);
  const watched = table.listeners.filter(({ local }) => watchedPorts.has(local.port));
  const foreign = [...watched, ...table.connections].filter(isForeign);
  const dialledByForeigners = new Set(foreign.map(formatReversedTuple));
  // A closing row with inode 0 is an orphan: the application has let go of it, so it is no link.
  const rows = table.connections.filter(
    (row) =>
      (row.accepted || getLinkState(row) !== 'closing') &&
      !isForeign(row) &&
      !dialledByForeigners.has(formatFourTuple(row)),
  );
  const ends = { ...reading, rows, classifyRow: createRowClassifier(reading) };
  const links = profile.ports
    .filter(isPeerPort)
    .flatMap(({ role, ports }) =>
      ports.flatMap((port) => [
        ...findInboundLinks(ends, { role, port }),
        ...findOutboundLinks(ends, { role, port }),
      ]),
    );
  const clients = countClientLinks(table, profile, mesh);
  return {
    podAddresses,
    mesh,
    listeners: foldListeners(
      watched.filter((row) => !isForeign(row)),
      reading,
    ),
    provenRoles: inferListeningRoles(profile, table.coverage, links, clients),
    // Those within the pod, a script's, go to no member.
    links: links.filter(({ peer }) => peer === null || !isOwn(peer)),
    coverage: table.coverage,
    capturedPeers: mesh.kind === 'none' ? [] : findCapturedPeers(ends),
    owner,
    foreign,
    clientLinks: clients,
  };
}

/** Established connections on the application's side of each clients' port. */
function countClientLinks(table: SocketTable, { ports }: Profile, mesh: Mesh): Map<number, number> {
  const proxy = mesh.proxyOwner.kind === 'uid' ? mesh.proxyOwner.uid : null;
  const countLinks = (port: number): number => {
    const byUid = [...(table.ports.get(port)?.inboundByUid ?? [])];
    const own = byUid.filter(([uid]) => uid !== proxy || byUid.length === 1);
    return own.reduce((sum, [, rows]) => sum + rows, 0);
  };
  const clients = ports.filter((spec) => !isPeerPort(spec)).flatMap((spec) => spec.ports);
  return new Map(clients.map((port) => [port, countLinks(port)]));
}

/** A connection that came in on a port shows that it is listened on, where its listeners were not read. */
function inferListeningRoles(
  profile: Profile,
  coverage: Coverage,
  links: readonly Link[],
  clients: ReadonlyMap<number, number>,
): ReadonlySet<string> {
  if (coverage.kind === 'whole') return new Set();
  const used = new Set(
    links.filter(({ direction }) => direction === 'inbound').map(({ port }) => port),
  );
  for (const [port, count] of clients) if (count > 0) used.add(port);
  const isProven = (port: number): boolean => used.has(port) && !coversListener(coverage, port);
  return new Set(profile.ports.filter(({ ports }) => ports.some(isProven)).map(({ role }) => role));
}

/** The application's listeners on the watched ports, one for each port that has any. */
function foldListeners(rows: readonly Socket[], { profile, own, isOwn }: TableContext): Listener[] {
  return profile.ports.flatMap(({ role, ports }) =>
    ports.flatMap((port): Listener[] => {
      const here = rows.filter(
        ({ local }) => local.port === port && (isWildcard(local.address) || isOwn(local.address)),
      );
      if (here.length === 0) return [];
      const limits = here.flatMap(({ acceptQueueLimit }) => acceptQueueLimit ?? []);
      return [
        {
          ...{ port, role, reach: getListenerReach(here, own), rows: here },
          addresses: here.map(({ local }) => local.address),
          acceptQueue: addUp(here.map(({ rxQueueBytes }) => rxQueueBytes)),
          acceptQueueLimit: limits.length === here.length ? addUp(limits) : null,
        },
      ];
    }),
  );
}

function addUp(numbers: readonly number[]): number {
  return numbers.reduce((sum, one) => sum + one, 0);
}

/** The widest reach of several listeners on one port. */
function getListenerReach(rows: readonly Socket[], own: ReadonlySet<Address>): ListenerReach {
  const addresses = rows.map(({ local }) => local.address);
  if (addresses.some(isWildcard)) return 'wildcard';
  return addresses.some((address) => own.has(address) || !isLoopback(address)) ? 'pod' : 'loopback';
}

/**
 * The pod's own addresses when nobody told them: the specific ones that the watched ports listen on,
 * else the local address that most connections have.
 */
function guessPodAddresses(
  { listeners, connections }: SocketTable,
  watchedPorts: ReadonlySet<number>,
): Address[] {
  const listSpecificAddresses = (rows: readonly Socket[]): Address[] =>
    rows
      .map(({ local }) => local.address)
      .filter((address) => !isWildcard(address) && !isLoopback(address));
  const listening = listSpecificAddresses(
    listeners.filter(({ local }) => watchedPorts.has(local.port)),
  );
  if (listening.length > 0) return [...new Set(listening)];
  return findMostFrequent(listSpecificAddresses(connections)).slice(0, 1);
}
