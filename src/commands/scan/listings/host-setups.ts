/**
 * Recognizes deployments in which a host's sockets suggest a fault although the monitored server
 * may be healthy. Examples are Docker port forwarding and several members on one host.
 */
import { groupBy } from '../../../model/collections.ts';
import type { Profile } from '../../../model/profile.ts';
import { isLoopback, type Socket } from '../../../model/socket.ts';
import { findLocalConnectionPorts } from './contradictions.ts';
import type { ServerPortsByPurpose } from './port-groups.ts';

/**
 * Detects a host that may be a non-voting member: it serves clients and connects to a port that
 * only voting members open, but does not listen on that port itself. Returns those ports, so that
 * they are not wrongly reported as closed.
 */
export function findPortsSuggestingNonVotingMember(
  sockets: readonly Socket[],
  { ports }: Profile,
): number[] {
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
 * Returns each expected client port N that has no listener while the monitored server listens on N
 * + 1. Operators often move the client port in this way if a proxy runs in front of each server, so
 * the closed port does not prove a fault.
 */
export function findClientPortsOffByOne(
  sockets: readonly Socket[],
  { all, requiredClient }: ServerPortsByPurpose,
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

/**
 * The minimum length at which a truncated program name in netstat or lsof output, such as
 * `docker-pr`, is matched to the full name.
 */
const MIN_TRUNCATED_NAME_CHARS = 8;

/** Returns whether the socket belongs to a port-forwarding program. */
export function isOwnedByPortForwarder({ owner }: Socket): boolean {
  return owner.kind === 'process' && isForwarder(owner.program);
}

/**
 * Returns the names of port-forwarding programs, such as docker-proxy, if they own every listening
 * socket on the monitored server's required ports. The server then runs in a container or on
 * another host, so this host's netstat or ss output does not show its sockets.
 */
export function findPortForwarders(
  sockets: readonly Socket[],
  { required }: ServerPortsByPurpose,
): string[] {
  const listeners = sockets.filter(
    ({ state, local }) => state === 'listen' && required.has(local.port),
  );
  if (!listeners.every(isOwnedByPortForwarder)) return [];
  return [
    ...new Set(listeners.flatMap(({ owner }) => (owner.kind === 'process' ? [owner.program] : []))),
  ];
}

function isForwarder(program: string): boolean {
  const name = program.toLowerCase().replace(/\.exe$/, '');
  return FORWARDERS.some(
    (full) => name === full || (name.length >= MIN_TRUNCATED_NAME_CHARS && full.startsWith(name)),
  );
}

/**
 * Returns true if several members seem to run on this host, as in a local test setup, because the
 * host connects to one of its own peer ports. In some systems a single member connects to itself.
 * For those, the host must also connect to a local port that is not one of the configured ports.
 */
export function hasSeveralMembersOnHost(
  sockets: readonly Socket[],
  profile: Profile,
  ports: ServerPortsByPurpose,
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

/** Returns the peer ports whose listeners are all bound to a loopback address. */
export function findLoopbackPeerPorts(
  sockets: readonly Socket[],
  { links }: ServerPortsByPurpose,
): number[] {
  const listeners = sockets.filter(
    ({ state, local }) => state === 'listen' && links.has(local.port),
  );
  return [...groupBy(listeners, ({ local }) => local.port)]
    .filter(([, rows]) => rows.every(({ local }) => isLoopback(local.address)))
    .map(([port]) => port);
}

/**
 * The largest difference between two port numbers for which they are assumed to belong to members
 * on the same host. Such members usually get consecutive ports, such as 3888, 3889 and 3890.
 */
const MAX_PORT_DISTANCE = 9;

/**
 * Returns true if the server listens on loopback and is connected to other members on the same
 * host. This works even if a filter such as `grep PID` removed the other members' sockets from the
 * output.
 */
export function hasLoopbackPeers(sockets: readonly Socket[], ports: ServerPortsByPurpose): boolean {
  const loopbackPorts = findLoopbackPeerPorts(sockets, ports);
  const connections = sockets.filter(
    ({ state, remote }) => state === 'established' && isLoopback(remote.address),
  );
  const { half } = findLocalConnectionPorts(connections);
  return loopbackPorts.some(
    (port) =>
      half.has(port) ||
      connections.some(
        ({ remote }) =>
          !ports.all.includes(remote.port) && Math.abs(remote.port - port) <= MAX_PORT_DISTANCE,
      ),
  );
}
