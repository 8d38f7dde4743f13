import {
  getConnectionsPerMemberPair,
  isPeerPort,
  type Profile,
} from '../../../common/model/profile.ts';
import type { Socket } from '../../../common/model/socket.ts';

export type ServerPortsByPurpose = ReturnType<typeof groupServerPortsByPurpose>;

/**
 * Groups the monitored system's ports by purpose, such as client ports and peer ports. `scan
 * --input` uses the groups to check whether its input lacks any expected sockets.
 */
export function groupServerPortsByPurpose({ ports }: Profile) {
  const required = ports.filter(
    ({ listens }) => listens === 'every-member' || listens === 'voters',
  );
  const shortLived = ports.filter(({ links }) => links.kind === 'short-lived');
  const links = ports.filter((spec) => isPeerPort(spec) && !shortLived.includes(spec));
  return {
    all: ports.flatMap((spec) => spec.ports),
    roles: ports.map((spec) => spec.ports),
    /**
     * The ports on which every voting member must listen. If several ports have the same purpose,
     * such as plaintext and TLS, one of them is enough.
     */
    required: new Set(required.flatMap((spec) => spec.ports)),
    /**
     * The client ports on which a member must listen. Each inner list holds alternatives, such as a
     * plaintext and a TLS port.
     */
    requiredClient: required.filter((spec) => !isPeerPort(spec)).map((spec) => spec.ports),
    /** Ports with long-lived connections between members. */
    links: new Set(links.flatMap((spec) => spec.ports)),
    /**
     * The minimum number of connections between two members, for each port with long-lived peer
     * connections.
     */
    minConnections: new Map(
      links.flatMap((spec) =>
        spec.ports.map((port) => [port, getConnectionsPerMemberPair(spec)?.least ?? 1]),
      ),
    ),
    /**
     * The ports that have only short-lived connections. Users tend to delete these connections when
     * they shorten netstat output, so output that includes them is probably complete.
     */
    shortLived: new Set(shortLived.flatMap((spec) => spec.ports)),
  };
}

/**
 * Returns true if any socket listens on a required port of the monitored server. Such a listener
 * proves that the list includes the server's sockets.
 */
export function listensOnAnyRequiredPort(
  sockets: readonly Socket[],
  { required }: ServerPortsByPurpose,
): boolean {
  return sockets.some(({ state, local }) => state === 'listen' && required.has(local.port));
}
