/** Decides whether a pod holds the clients' data, in a system whose pods may also run only a voter. */
import { isMeshProxyPort } from '../../agent/connections/mesh.ts';
import { listOptionalDataPorts, type Profile } from '../../common/model/profile.ts';
import type { Failover } from '../../common/model/server-status.ts';
import type { StopRequirements } from '../../common/model/stop-checks.ts';

export type DataPresence = 'present' | 'absent' | 'unknown';

interface DataObservations {
  /** The listening ports, except those of the sidecar. Null if they could not be read. */
  readonly openPorts: readonly number[] | null;
  /** What the voters have said about their primaries. */
  readonly failovers: readonly Failover[];
  /** The previous result. A data server that has exited can return, so `present` is final. */
  readonly earlier: DataPresence;
}

export function detectClientData(
  profile: Profile,
  { dataCheck }: StopRequirements,
  { openPorts, failovers, earlier }: DataObservations,
): DataPresence {
  const declared = listOptionalDataPorts(profile);
  if (declared.length === 0 || earlier === 'present') return 'present';
  if (openPorts === null) return 'unknown';
  const dataPorts = [...declared, ...failovers.flatMap(({ ports }) => ports)];
  if (openPorts.some((port) => dataPorts.includes(port))) return 'present';
  if (dataCheck !== 'data-server' || failovers.length > 0) return 'absent';
  // No voter has named the port of the data servers, so any unexplained listener may be one.
  const isExplained = (port: number): boolean =>
    isMeshProxyPort(port) || profile.ports.some(({ ports }) => ports.includes(port));
  return openPorts.every(isExplained) ? 'absent' : 'unknown';
}
