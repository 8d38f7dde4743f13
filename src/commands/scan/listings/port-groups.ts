import { getLinksPerPair, isPeerPort, type Profile } from '../../../model/profile.ts';
import type { Socket } from '../../../model/socket.ts';

export type PortGroups = ReturnType<typeof groupProfilePorts>;

/**
 * Groups the ports of the monitored system by the sockets that a healthy member has on them, such
 * as a listener or long-lived peer connections. The groups are used to check whether pasted output
 * is complete.
 */
export function groupProfilePorts({ ports }: Profile) {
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
