import { getConnectionsPerMemberPair, isPeerPort, type Profile } from '../../../model/profile.ts';
import type { Socket } from '../../../model/socket.ts';

export type ServerPortsByPurpose = ReturnType<typeof groupServerPortsByPurpose>;

/**
 * Groups the ports of the monitored system by the sockets that a healthy member has on them, such
 * as a listener or long-lived peer connections. The groups are used to check whether pasted output
 * is complete.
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
     * The ports that only have short-lived connections. Users tend to omit these sockets when they
     * copy an excerpt of netstat output, so their presence suggests that the output is complete.
     */
    shortLived: new Set(shortLived.flatMap((spec) => spec.ports)),
  };
}

/**
 * Returns true if the sockets include a listener on a port that every voting member must open,
 * which shows that the monitored server appears in the output.
 */
export function listensOnAnyRequiredPort(
  sockets: readonly Socket[],
  { required }: ServerPortsByPurpose,
): boolean {
  return sockets.some(({ state, local }) => state === 'listen' && required.has(local.port));
}
