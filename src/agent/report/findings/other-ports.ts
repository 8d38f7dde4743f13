/** Looks for the port on which a server listens instead of the configured one. */

import { formatOwner, isLoopback, type Socket } from '../../../common/model/socket.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { isMeshProxyPort } from '../../connections/mesh.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';

/** A host's own services, such as SSH, use the lower ports. */
const MIN_SERVER_PORT = 1_024;

/**
 * The usual ports of the programs that monitor the supported systems: other sidecars, the JMX exporter, and
 * the exporters of each system.
 */
const EXPORTER_PORTS: ReadonlySet<number> = new Set([
  4888, 4889, 5556, 7071, 7777, 9100, 9102, 9103, 9104, 9107, 9108, 9113, 9114, 9116, 9121, 9141,
  9308, 9404, 9410, 9419, 9500,
]);

export function isExporterPort(port: number): boolean {
  return EXPORTER_PORTS.has(port);
}

/** Returns false for a listener that only the pod can reach, or that belongs to a mesh proxy or the host. */
export function mayBelongToServer({ local }: Pick<Socket, 'local'>): boolean {
  return (
    !isLoopback(local.address) && !isMeshProxyPort(local.port) && local.port >= MIN_SERVER_PORT
  );
}

/** Lists the server's ports that the profile lacks. If the server has no known port open, any listener may be its own. */
export function listOtherPorts({ table, sockets, settings }: Evaluation): number[] {
  const { profile, sidecarPorts } = settings;
  // A pasted listing has notes of its own about the other ports.
  if (sidecarPorts === undefined || table.coverage.kind === 'listing') return [];
  const known = new Set([...profile.ports.flatMap(({ ports }) => ports), ...sidecarPorts]);
  const owners = sockets.owner.kind === 'unnamed' ? null : sockets.owner.names;
  return table.listeners
    .filter(({ local }) => !isLoopback(local.address) && !known.has(local.port))
    .filter(({ local }) => !isMeshProxyPort(local.port))
    .filter(
      ({ local, owner }) => owners?.has(formatOwner(owner) ?? '') ?? local.port >= MIN_SERVER_PORT,
    )
    .map(({ local }) => local.port)
    .sort((a, b) => a - b);
}

/** Names those ports in a sentence that starts with a space. Returns an empty string if there are none. */
export function describeOtherPorts(evaluation: Evaluation): string {
  const ports = listOtherPorts(evaluation);
  if (ports.length === 0) return '';
  const subject =
    evaluation.sockets.owner.kind === 'unnamed'
      ? 'Programs in this pod listen'
      : "The server's user also listens";
  return ` ${subject} on these ports, which quorum-probe does not watch: ${formatNameList(ports.map(String))}.`;
}
