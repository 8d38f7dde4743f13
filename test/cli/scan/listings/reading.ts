import type { WatchedPorts } from '../../../../src/agent/sockets/table.ts';
import { groupOutputsByHost } from '../../../../src/cli/scan/listings/hosts.ts';
import { parseSocketToolOutput } from '../../../../src/cli/scan/listings/listing.ts';
import { buildHostSocketTable } from '../../../../src/cli/scan/listings/observe-listing.ts';
import { COMPLETE_SOCKET_SCAN, type Socket } from '../../../../src/common/model/socket.ts';

/** The combined sockets of all hosts in a listing. */
export interface ParsedListing {
  readonly sockets: readonly Socket[];
  readonly duplicates: number;
  readonly malformed: Readonly<Record<string, number>>;
  readonly mayBeCut: boolean;
  readonly wasSplit: boolean;
  /** The name of each host, or `null` for an unnamed host. */
  readonly hosts: readonly (string | null)[];
}

const NONE: WatchedPorts = { counted: [], peer: [], capture: [], markers: [] };

export function read(text: string): ParsedListing {
  const sections = parseSocketToolOutput(text);
  const hosts = groupOutputsByHost(sections);
  const malformed: Record<string, number> = {};
  for (const host of hosts) {
    for (const [reason, rows] of Object.entries(
      buildHostSocketTable(host, NONE, COMPLETE_SOCKET_SCAN).malformed,
    )) {
      malformed[reason] = (malformed[reason] ?? 0) + rows;
    }
  }
  return {
    sockets: hosts.flatMap(({ sockets }) => sockets),
    duplicates: hosts.reduce((sum, { duplicates }) => sum + duplicates, 0),
    malformed,
    mayBeCut: sections.some(({ truncatedPorts }) => truncatedPorts.size > 0),
    wasSplit: hosts.some(({ wasSplit }) => wasSplit),
    hosts: hosts.map(({ name }) => name),
  };
}
