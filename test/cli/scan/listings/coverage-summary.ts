import { MESH_REDIRECT_PORTS } from '../../../../src/agent/connections/mesh.ts';
import {
  assessSocketListCompleteness,
  type SocketListCompleteness,
} from '../../../../src/cli/scan/listings/coverage.ts';
import { groupOutputsByHost } from '../../../../src/cli/scan/listings/hosts.ts';
import { parseSocketToolOutput } from '../../../../src/cli/scan/listings/listing.ts';
import type { Profile } from '../../../../src/common/model/profile.ts';
import type { FullyScannedPorts } from '../../../../src/common/model/socket.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';

/**
 * The coverage of a single host as text: `every-port`, a list of profile ports, or `-` for none.
 */
export interface CoverageSummary {
  readonly listeners: string;
  readonly connections: string;
  readonly basis: 'stated' | 'assumed' | 'whole';
  readonly gaps: string;
}

export function computeHostCoverage(
  text: string,
  profile: Profile = zookeeper,
): SocketListCompleteness[] {
  const hosts = groupOutputsByHost(parseSocketToolOutput(text));
  return hosts.map((host) => assessSocketListCompleteness(host, profile, MESH_REDIRECT_PORTS));
}

export function summarizeCoverage(text: string, profile: Profile = zookeeper): CoverageSummary {
  const found = computeHostCoverage(text, profile);
  const [reading] = found;
  if (reading === undefined || found.length > 1) throw new Error(`${found.length} hosts`);
  const { coverage, gaps } = reading;
  const words = [...gaps].sort().join(' ');
  if (coverage.kind !== 'listing') {
    return { listeners: 'every-port', connections: 'every-port', basis: 'whole', gaps: words };
  }
  const own = profile.ports.flatMap(({ ports }) => ports);
  const named = (extent: FullyScannedPorts): string => {
    if (extent === 'every-port') return extent;
    return own.filter((port) => extent.has(port)).join(' ') || '-';
  };
  const { listeners, connections, basis } = coverage;
  return { listeners: named(listeners), connections: named(connections), basis, gaps: words };
}
