/**
 * Recognizes deployments in which a host's sockets suggest a fault although the monitored server
 * may be healthy. Examples are Docker port forwarding and several members on one host.
 */

import type { Profile } from '../../../common/model/profile.ts';
import { isLoopback, type Socket } from '../../../common/model/socket.ts';
import { findLocalConnectionPorts } from './contradictions.ts';
import type { ServerPortsByPurpose } from './port-groups.ts';

/**
 * Returns the voter-only ports that this host connects to but does not listen on. If the host
 * serves clients, it may be a non-voting member, so these closed ports do not prove a fault. The
 * result is empty if the host has no client listener.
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
 * Returns the closed client ports for which the server listens on the next port number instead,
 * such as 8081 instead of 8080. This setup is common behind a proxy, so the closed port does not
 * prove a fault.
 */
export function findClientPortsMovedToNextPort(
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
 * A truncated program name, such as `docker-pr`, needs at least this many characters to match the
 * full name.
 */
const MIN_TRUNCATED_NAME_CHARS = 8;

/** Returns whether the socket belongs to a port-forwarding program. */
export function isOwnedByPortForwarder({ owner }: Socket): boolean {
  return owner.kind === 'process' && isForwarder(owner.program);
}

/**
 * Returns the port forwarders, such as docker-proxy, that listen on the monitored server's required
 * ports. The result is empty if any other program listens on those ports. A server behind a
 * forwarder runs elsewhere, so this host's socket list does not show the server.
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
 * Returns true if several members seem to run on this host. The evidence is a connection from the
 * host to its own peer port.
 *
 * In some systems a single member also connects to itself. Those systems need further evidence: a
 * local connection to a port outside this member's configuration.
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
  return [...Map.groupBy(listeners, ({ local }) => local.port)]
    .filter(([, rows]) => rows.every(({ local }) => isLoopback(local.address)))
    .map(([port]) => port);
}

/**
 * Members on one host usually have consecutive ports, such as 3888, 3889 and 3890. A local port
 * within this distance of the peer port is assumed to belong to another member.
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
