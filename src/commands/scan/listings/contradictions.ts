import { groupBy } from '../../../model/indexes.ts';
import { isPeerPort, type Profile, perPairOf } from '../../../model/profile.ts';
import type { Socket } from '../../../model/socket.ts';
import type { HostListing } from './hosts.ts';

export type Ports = ReturnType<typeof portsOf>;

/** The ports of a profile by what their rows prove. */
export function portsOf({ ports }: Profile) {
  const required = ports.filter(
    ({ listens }) => listens === 'every-member' || listens === 'voters',
  );
  const aside = ports.filter(({ links }) => links.kind === 'short-lived');
  const links = ports.filter((spec) => isPeerPort(spec) && !aside.includes(spec));
  return {
    all: ports.flatMap((spec) => spec.ports),
    roles: ports.map((spec) => spec.ports),
    /** Every serving member listens on one of each role. */
    required: new Set(required.flatMap((spec) => spec.ports)),
    /** Of the roles of clients among these. */
    requiredClient: required.filter((spec) => !isPeerPort(spec)).map((spec) => spec.ports),
    /** On which members are linked for long. */
    links: new Set(links.flatMap((spec) => spec.ports)),
    /** Those among them on which two members hold so many connections at least. */
    least: new Map(
      links.flatMap((spec) => spec.ports.map((port) => [port, perPairOf(spec)?.least ?? 1])),
    ),
    /** On which nobody stays linked: whoever copies the rows of links leaves them out. */
    aside: new Set(aside.flatMap((spec) => spec.ports)),
  };
}

/** Whether one of the listeners is there that a member needs. */
export function requiredListenerSeen(sockets: readonly Socket[], { required }: Ports): boolean {
  return sockets.some(({ state, local }) => state === 'listen' && required.has(local.port));
}

/**
 * Takes out of the extents what the rows themselves prove to be left out: an established inbound connection
 * needs a listener, a linked member listens on its client port, a connection inside the host has two ends.
 */
export function contradictions(
  host: HostListing,
  ports: Ports,
  how: { readonly stated: boolean; readonly unfiltered: boolean },
  extents: { readonly listeners: Set<number>; readonly connections: Set<number> },
  gaps: Set<Gap>,
): void {
  const { sockets } = host;
  // A table of the kernel may be torn between the two ends; lsof prints one process's, or one user's.
  const pairs = !host.sections.some(({ tools }) => tools.has('proc') || tools.has('lsof'));
  const watched = new Set(ports.all);
  const listening = new Set(
    sockets.filter(({ state }) => state === 'listen').map(({ local }) => local.port),
  );
  const established = sockets.filter(({ state }) => state === 'established');
  const proven = [...provenListeners(established, watched, pairs)].filter(
    (port) => !listening.has(port),
  );
  const halves = pairs ? insidePorts(established).half : [];
  const lacking = [...halves, ...thinnedPorts(established, ports)].filter((port) =>
    extents.connections.has(port),
  );
  if (lacking.length > 0) gaps.add('contradicted');
  for (const port of lacking) extents.connections.delete(port);
  // Where no filter left them out, somebody did, and others perhaps with them.
  if (lacking.length > 0 && how.unfiltered) extents.connections.clear();
  const linked = established.some(
    ({ local, remote }) => ports.links.has(local.port) || ports.links.has(remote.port),
  );
  // Something of a host that has links listens: where nothing does, listeners were left out.
  const bare = how.unfiltered && linked && listening.size === 0 && extents.listeners.size > 0;
  const cut = bare || proven.some((port) => extents.listeners.has(port));
  const clientMissing = ports.requiredClient.some(
    (role) =>
      role.every((port) => extents.listeners.has(port)) &&
      !role.some((port) => listening.has(port)),
  );
  // A whole listing shows other programs' rows too: then a closed port is what it says.
  const isOther = (port: number): boolean => !watched.has(port) || ports.aside.has(port);
  const others = sockets.some(({ local, remote }) => isOther(local.port) && isOther(remote.port));
  const believed = how.stated && (!how.unfiltered || others);
  if (!cut && !(linked && clientMissing && !believed)) return;
  gaps.add('contradicted');
  extents.listeners.clear();
  if (how.stated) {
    // Whoever cut the listing by hand may have cut connections, too.
    extents.connections.clear();
    return;
  }
  const touched = new Set(sockets.flatMap(({ local, remote }) => [local.port, remote.port]));
  for (const port of extents.connections) if (!touched.has(port)) extents.connections.delete(port);
}

/** Ports on which a connection came in, or, of `pairs`, to which one goes inside of the host. */
function* provenListeners(
  established: readonly Socket[],
  watched: ReadonlySet<number>,
  pairs: boolean,
): Generator<number> {
  for (const { local, remote } of established) {
    if (watched.has(local.port) && !watched.has(remote.port)) yield local.port;
    if (pairs && watched.has(remote.port) && isInside(remote.address, local.address))
      yield remote.port;
  }
}

/** The ports on which a member is linked both ways, but by fewer connections than any two members hold. */
function thinnedPorts(established: readonly Socket[], { least }: Ports): number[] {
  const isThinned = ([port, few]: readonly [number, number]): boolean => {
    const dialled = established.filter(({ remote }) => remote.port === port);
    const accepted = established.filter(({ local }) => local.port === port);
    const peers = new Set(accepted.map(({ remote }) => remote.address));
    return [...groupBy(dialled, ({ remote }) => remote.address)].some(
      ([peer, rows]) => rows.length < few && peers.has(peer),
    );
  };
  return [...least].filter(isThinned).map(([port]) => port);
}

/** The ports of connections from the host to itself, of which both ends are listed or one alone. */
function insidePorts(
  established: readonly Socket[],
): Readonly<Record<'whole' | 'half', ReadonlySet<number>>> {
  const ends = new Set(established.map(({ local, remote }) => `${local.port} ${remote.port}`));
  const ports = { whole: new Set<number>(), half: new Set<number>() };
  for (const { local, remote } of established) {
    if (!isInside(remote.address, local.address)) continue;
    const found = ends.has(`${remote.port} ${local.port}`) ? ports.whole : ports.half;
    found.add(local.port).add(remote.port);
  }
  return ports;
}

/** Whether a connection leads from a host to itself, as far as its addresses tell. */
function isInside(remote: string, local: string): boolean {
  return (
    remote === local || (remote.startsWith('127.') && local.startsWith('127.')) || remote === '::1'
  );
}

/** Why something of a host's sockets is not known from its listing. */
export type Gap =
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
 * The ports on which voters alone listen, and on which this host does not, while it is linked with members over
 * them and serves clients: a member without a vote looks so. Without the list of members its listener is not
 * known to be missing.
 */
export function unheldByNoVoter(sockets: readonly Socket[], { ports }: Profile): number[] {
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
 * The client ports that a server seems to have left to a proxy, by the port right above, on which it listens: whoever
 * puts a proxy before each server of a cluster numbers them so.
 */
export function movedPorts(sockets: readonly Socket[], { all, requiredClient }: Ports): number[] {
  const held = sockets.flatMap(({ state, local: { port }, owner }) =>
    state === 'listen' ? [{ port, program: owner.kind === 'process' ? owner.program : null }] : [],
  );
  const isServer = (program: string | null): boolean =>
    program !== null && held.some((one) => one.program === program && all.includes(one.port));
  const moved = held.filter(({ port, program }) => !all.includes(port) && isServer(program));
  return requiredClient
    .flat()
    .filter((own) => held.every(({ port }) => port !== own))
    .filter((own) => moved.some(({ port }) => port === own + 1));
}

/**
 * Programs that listen on a host for a container or another host, as tools print their names, which some cut
 * short: of Docker, Podman, Docker Desktop, WSL, `kubectl port-forward` and `ssh -L`.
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

/** Tools print at least so many characters of a name. */
const MIN_CHARS = 8;

/** Whether the row is of a program that only passes connections on. */
export function isForwarded({ owner }: Socket): boolean {
  return owner.kind === 'process' && isForwarder(owner.program);
}

/**
 * The programs that hold the ports which a member must listen on, where none of them is the server: in a container
 * or on another host, the server is not in the listing. Empty where the server is.
 */
export function forwardersOf(sockets: readonly Socket[], { required }: Ports): string[] {
  const held = sockets.filter(({ state, local }) => state === 'listen' && required.has(local.port));
  if (!held.every(isForwarded)) return [];
  return [
    ...new Set(held.flatMap(({ owner }) => (owner.kind === 'process' ? [owner.program] : []))),
  ];
}

function isForwarder(program: string): boolean {
  const name = program.toLowerCase().replace(/\.exe$/, '');
  return FORWARDERS.some(
    (full) => name === full || (name.length >= MIN_CHARS && full.startsWith(name)),
  );
}

/**
 * Whether several members seem to run on one host, as in a trial on one machine: no member is linked with itself,
 * and yet connections on members' ports lead from the host to itself. Some systems' tools and servers do connect
 * to their own port: there another listener must be so connected, too, on a port that is not the profile's.
 */
export function seemsSeveralMembers(
  sockets: readonly Socket[],
  profile: Profile,
  ports: Ports,
): boolean {
  const listening = new Set(
    sockets.filter(({ state }) => state === 'listen').map(({ local }) => local.port),
  );
  const inside = insidePorts(sockets.filter(({ state }) => state === 'established')).whole;
  const { quorum } = profile;
  const linked = [...inside].filter((port) => ports.links.has(port) && listening.has(port));
  if (linked.length === 0 || quorum.kind === 'star') return false;
  if (quorum.kind === 'hub') return true;
  return [...inside].some((port) => !ports.all.includes(port) && listening.has(port));
}
