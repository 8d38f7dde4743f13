import { groupBy } from '../../../model/collections.ts';
import { getLinksPerPair, isPeerPort, type Profile } from '../../../model/profile.ts';
import type { Socket } from '../../../model/socket.ts';
import type { HostListing } from './hosts.ts';

export type PortGroups = ReturnType<typeof groupProfilePorts>;

/** Groups a profile's ports by the conclusions that their sockets allow. */
export function groupProfilePorts({ ports }: Profile) {
  const required = ports.filter(
    ({ listens }) => listens === 'every-member' || listens === 'voters',
  );
  const shortLived = ports.filter(({ links }) => links.kind === 'short-lived');
  const links = ports.filter((spec) => isPeerPort(spec) && !shortLived.includes(spec));
  return {
    all: ports.flatMap((spec) => spec.ports),
    roles: ports.map((spec) => spec.ports),
    /** Every serving member listens on at least one of these ports per role. */
    required: new Set(required.flatMap((spec) => spec.ports)),
    /** The required client ports, grouped by role. */
    requiredClient: required.filter((spec) => !isPeerPort(spec)).map((spec) => spec.ports),
    /** Ports with long-lived connections between members. */
    links: new Set(links.flatMap((spec) => spec.ports)),
    /** The minimum number of connections between two members on each of those ports. */
    minConnections: new Map(
      links.flatMap((spec) => spec.ports.map((port) => [port, getLinksPerPair(spec)?.least ?? 1])),
    ),
    /** Ports with only short-lived connections. People omit these when they copy selected rows. */
    shortLived: new Set(shortLived.flatMap((spec) => spec.ports)),
  };
}

/** Returns whether the host listens on at least one port that every member needs. */
export function hasRequiredListener(sockets: readonly Socket[], { required }: PortGroups): boolean {
  return sockets.some(({ state, local }) => state === 'listen' && required.has(local.port));
}

/**
 * Removes ports from `extents` if the rows prove that the listing is incomplete. An inbound
 * connection implies a listener, a connected member listens on its client port, and a connection
 * within the host has two rows.
 */
export function removeContradictedCoverage(
  host: HostListing,
  ports: PortGroups,
  how: { readonly stated: boolean; readonly unfiltered: boolean },
  extents: { readonly listeners: Set<number>; readonly connections: Set<number> },
  gaps: Set<CoverageGap>,
): void {
  const { sockets } = host;
  // Both rows of a local connection are not guaranteed in /proc/net/tcp, which is not read
  // atomically, or in lsof, which may show only one process or user.
  const pairs = !host.sections.some(({ tools }) => tools.has('proc') || tools.has('lsof'));
  const watched = new Set(ports.all);
  const listening = new Set(
    sockets.filter(({ state }) => state === 'listen').map(({ local }) => local.port),
  );
  const established = sockets.filter(({ state }) => state === 'established');
  const proven = [...inferListeningPorts(established, watched, pairs)].filter(
    (port) => !listening.has(port),
  );
  const halves = pairs ? findLocalConnectionPorts(established).half : [];
  const lacking = [...halves, ...findUndercountedPorts(established, ports)].filter((port) =>
    extents.connections.has(port),
  );
  if (lacking.length > 0) gaps.add('contradicted');
  for (const port of lacking) extents.connections.delete(port);
  // If no filter explains the missing rows, someone removed them by hand and may have removed
  // others.
  if (lacking.length > 0 && how.unfiltered) extents.connections.clear();
  const linked = established.some(
    ({ local, remote }) => ports.links.has(local.port) || ports.links.has(remote.port),
  );
  // A connected member has at least one listener, so a listing without any has been trimmed.
  const bare = how.unfiltered && linked && listening.size === 0 && extents.listeners.size > 0;
  const isTrimmed = bare || proven.some((port) => extents.listeners.has(port));
  const clientMissing = ports.requiredClient.some(
    (role) =>
      role.every((port) => extents.listeners.has(port)) &&
      !role.some((port) => listening.has(port)),
  );
  // Rows of other programs suggest that the listing is complete, so a missing listener is really
  // closed.
  const isOther = (port: number): boolean => !watched.has(port) || ports.shortLived.has(port);
  const others = sockets.some(({ local, remote }) => isOther(local.port) && isOther(remote.port));
  const isTrusted = how.stated && (!how.unfiltered || others);
  if (!isTrimmed && !(linked && clientMissing && !isTrusted)) return;
  gaps.add('contradicted');
  extents.listeners.clear();
  if (how.stated) {
    // Someone who removed listeners by hand may also have removed connections.
    extents.connections.clear();
    return;
  }
  const touched = new Set(sockets.flatMap(({ local, remote }) => [local.port, remote.port]));
  for (const port of extents.connections) if (!touched.has(port)) extents.connections.delete(port);
}

/**
 * Yields the ports that must have a listener because they have an inbound connection. If `pairs` is
 * set, the targets of connections within the host count too.
 */
function* inferListeningPorts(
  established: readonly Socket[],
  watched: ReadonlySet<number>,
  pairs: boolean,
): Generator<number> {
  for (const { local, remote } of established) {
    if (watched.has(local.port) && !watched.has(remote.port)) yield local.port;
    if (pairs && watched.has(remote.port) && isLocalConnection(remote.address, local.address))
      yield remote.port;
  }
}

/**
 * Returns the ports on which a peer is connected in both directions, but with fewer connections
 * than the system always opens.
 */
function findUndercountedPorts(
  established: readonly Socket[],
  { minConnections }: PortGroups,
): number[] {
  const isUndercounted = ([port, minimum]: readonly [number, number]): boolean => {
    const dialled = established.filter(({ remote }) => remote.port === port);
    const accepted = established.filter(({ local }) => local.port === port);
    const peers = new Set(accepted.map(({ remote }) => remote.address));
    return [...groupBy(dialled, ({ remote }) => remote.address)].some(
      ([peer, rows]) => rows.length < minimum && peers.has(peer),
    );
  };
  return [...minConnections].filter(isUndercounted).map(([port]) => port);
}

/**
 * Returns the ports of connections within the host, grouped by whether both ends are listed or only
 * one.
 */
function findLocalConnectionPorts(
  established: readonly Socket[],
): Readonly<Record<'whole' | 'half', ReadonlySet<number>>> {
  const ends = new Set(established.map(({ local, remote }) => `${local.port} ${remote.port}`));
  const ports = { whole: new Set<number>(), half: new Set<number>() };
  for (const { local, remote } of established) {
    if (!isLocalConnection(remote.address, local.address)) continue;
    const found = ends.has(`${remote.port} ${local.port}`) ? ports.whole : ports.half;
    found.add(local.port).add(remote.port);
  }
  return ports;
}

/** Returns whether the addresses indicate a connection from the host to itself. */
function isLocalConnection(remote: string, local: string): boolean {
  return (
    remote === local || (remote.startsWith('127.') && local.startsWith('127.')) || remote === '::1'
  );
}

/** A reason why a listing does not show all relevant sockets of a host. */
export type CoverageGap =
  | 'no-listeners'
  | 'no-connections'
  | 'filtered'
  | 'filter-unknown'
  | 'one-family'
  | 'some-processes'
  | 'names'
  | 'cut'
  | 'unread'
  | 'contradicted'
  | 'omitted'
  | 'forwarded'
  | 'several-members'
  | 'no-voter'
  | 'moved'
  | 'fragment'
  | 'parted';

/**
 * Returns the voter-only ports that this host connects to but does not listen on, provided that it
 * serves clients. A non-voting member looks like this, so without a member list the missing
 * listener does not prove a fault.
 */
export function findNonVoterPorts(sockets: readonly Socket[], { ports }: Profile): number[] {
  const listens = (port: number): boolean =>
    sockets.some(({ state, local }) => state === 'listen' && local.port === port);
  const serves = ports
    .filter(({ links }) => links.kind === 'clients')
    .some((spec) => spec.ports.some(listens));
  if (!serves) return [];
  return ports
    .filter((spec) => spec.listens === 'voters' && !spec.ports.some(listens))
    .filter((spec) =>
      sockets.some(
        ({ state, remote }) => state === 'established' && spec.ports.includes(remote.port),
      ),
    )
    .flatMap((spec) => spec.ports);
}

/**
 * Returns the closed client ports for which the server listens on the next higher port. This
 * numbering is common if a proxy runs in front of each server.
 */
export function findShiftedClientPorts(
  sockets: readonly Socket[],
  { all, requiredClient }: PortGroups,
): number[] {
  const listeners = sockets.flatMap(({ state, local: { port }, owner }) =>
    state === 'listen' ? [{ port, program: owner.kind === 'process' ? owner.program : null }] : [],
  );
  const isServer = (program: string | null): boolean =>
    program !== null && listeners.some((one) => one.program === program && all.includes(one.port));
  const moved = listeners.filter(({ port, program }) => !all.includes(port) && isServer(program));
  return requiredClient
    .flat()
    .filter((own) => listeners.every(({ port }) => port !== own))
    .filter((own) => moved.some(({ port }) => port === own + 1));
}

/**
 * Programs that forward a host's port to a container or another host: Docker, Podman, Docker
 * Desktop, WSL, `kubectl port-forward` and `ssh -L`. Some tools truncate these names.
 */
const FORWARDERS = [
  'docker-proxy',
  'com.docker.backend',
  'com.docke',
  'rootlessport',
  'rootlesskit',
  'slirp4netns',
  'vpnkit',
  'pasta',
  'gvproxy',
  'wslrelay',
  'kubectl',
  'ssh',
];

/** Tools that truncate program names keep at least this many characters. */
const MIN_CHARS = 8;

/** Returns whether the socket belongs to a port-forwarding program. */
export function isForwarded({ owner }: Socket): boolean {
  return owner.kind === 'process' && isForwarder(owner.program);
}

/**
 * Returns the names of the port-forwarding programs if they own all required listeners. The server
 * then runs in a container or on another host, and its sockets are not in the listing.
 */
export function findPortForwarders(sockets: readonly Socket[], { required }: PortGroups): string[] {
  const listeners = sockets.filter(
    ({ state, local }) => state === 'listen' && required.has(local.port),
  );
  if (!listeners.every(isForwarded)) return [];
  return [
    ...new Set(listeners.flatMap(({ owner }) => (owner.kind === 'process' ? [owner.program] : []))),
  ];
}

function isForwarder(program: string): boolean {
  const name = program.toLowerCase().replace(/\.exe$/, '');
  return FORWARDERS.some(
    (full) => name === full || (name.length >= MIN_CHARS && full.startsWith(name)),
  );
}

/**
 * Returns whether several members seem to share this host, as in a local test setup. The evidence
 * is a connection from the host to one of its own peer ports. Some systems connect to their own
 * port, so for those a second local connection to a listener outside the profile is also required.
 */
export function hasSeveralMembers(
  sockets: readonly Socket[],
  profile: Profile,
  ports: PortGroups,
): boolean {
  const listening = new Set(
    sockets.filter(({ state }) => state === 'listen').map(({ local }) => local.port),
  );
  const inside = findLocalConnectionPorts(
    sockets.filter(({ state }) => state === 'established'),
  ).whole;
  const { quorum } = profile;
  const linked = [...inside].filter((port) => ports.links.has(port) && listening.has(port));
  if (linked.length === 0 || quorum.kind === 'star') return false;
  if (quorum.kind === 'hub') return true;
  return [...inside].some((port) => !ports.all.includes(port) && listening.has(port));
}
