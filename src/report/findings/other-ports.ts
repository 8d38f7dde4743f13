/** Looks for the port on which a server listens instead of the configured one. */
import { isMeshProxyPort } from '../../links/mesh.ts';
import { formatOwner, isLoopback, type Socket } from '../../model/socket.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { formatNameList } from '../../util/pure/lists.ts';

/** A host's own services, such as SSH, use the lower ports. */
const MIN_SERVER_PORT = 1_024;

/** Returns false for a listener that only the pod can reach, or that belongs to a mesh proxy or the host. */
export function mayBelongToServer({ local }: Pick<Socket, 'local'>): boolean {
  return (
    !isLoopback(local.address) && !isMeshProxyPort(local.port) && local.port >= MIN_SERVER_PORT
  );
}

/**
 * Names the server's listeners that the profile lacks, in a sentence that starts with a space. Returns an
 * empty string if there are none. If the server has no known port open, any listener may be its own.
 */
export function describeOtherPorts({ table, sockets, settings }: Evaluation): string {
  const { profile, sidecarPorts } = settings;
  // A pasted listing has notes of its own about the other ports.
  if (sidecarPorts === undefined || table.coverage.kind === 'listing') return '';
  const known = new Set([...profile.ports.flatMap(({ ports }) => ports), ...sidecarPorts]);
  const owners = sockets.owner.kind === 'unnamed' ? null : sockets.owner.names;
  const ports = table.listeners
    .filter(({ local }) => !isLoopback(local.address) && !known.has(local.port))
    .filter(({ local }) => !isMeshProxyPort(local.port))
    .filter(
      ({ local, owner }) => owners?.has(formatOwner(owner) ?? '') ?? local.port >= MIN_SERVER_PORT,
    )
    .map(({ local }) => local.port)
    .sort((a, b) => a - b);
  if (ports.length === 0) return '';
  const subject =
    owners === null ? 'Programs in this pod listen' : "The server's user also listens";
  return ` ${subject} on these ports, which quorum-probe does not watch: ${formatNameList(ports.map(String))}.`;
}
