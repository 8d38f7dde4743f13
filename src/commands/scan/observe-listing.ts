import {
  EMPTY_OBSERVATION_CONTEXT,
  getWatchedPorts,
  summarizeScan,
} from '../../agent/socket-poller.ts';
import type { ScanCommand } from '../../config/settings.ts';
import type { Observation } from '../../model/observation.ts';
import {
  isLoopback,
  isMeshProxySourceAddress,
  type Socket,
  type SocketScanCompleteness,
  type SocketTable,
} from '../../model/socket.ts';
import { parseCounters } from '../../sockets/counters.ts';
import type { WatchedPorts } from '../../sockets/table.ts';
import { createTableBuilder } from '../../sockets/table-builder.ts';
import { decodeText } from '../../util/regular-file.ts';
import { assessSocketListCompleteness } from './listings/coverage.ts';
import { explainUnsupportedInput } from './listings/formats.ts';
import { isOwnedByPortForwarder } from './listings/host-setups.ts';
import { groupOutputsByHost, type HostSocketList } from './listings/hosts.ts';
import { detectBinaryFormat } from './listings/lines.ts';
import { parseListing } from './listings/listing.ts';
import { buildListingReport } from './listings/notes.ts';

/** The name and the sockets of one host, in the form that the quorum evaluation takes as input. */
export interface ObservedHost {
  /**
   * The host's name in the pasted text. The fallback is its address or its position in the text.
   */
  readonly name: string;
  readonly observation: Observation;
}

/**
 * Parses pasted netstat, ss, lsof or /proc/net/tcp output into the input of the quorum evaluation,
 * with one entry per host. Throws if the text contains no socket.
 */
export function observeListing(
  command: ScanCommand,
  path: string,
  bytes: Uint8Array,
): ObservedHost[] {
  const startMs = performance.now();
  return parseHosts(path, bytes).map((host, at) => ({
    name: host.name ?? `host ${at + 1}`,
    observation: observe(host, command, startMs),
  }));
}

/** Returns the listening sockets of each host. Throws if the listing contains no socket. */
export function parseListeners(path: string, bytes: Uint8Array): readonly Socket[][] {
  return parseHosts(path, bytes).map(({ sockets }) =>
    sockets.filter(({ state }) => state === 'listen'),
  );
}

function parseHosts(path: string, bytes: Uint8Array): readonly HostSocketList[] {
  const where = path === '-' ? 'standard input' : path;
  const binary = detectBinaryFormat(bytes);
  if (binary !== null) {
    throw new Error(`${where} is ${binary}, which cannot be read; paste the text of the listing`);
  }
  const text = decodeText(bytes);
  const hosts = groupOutputsByHost(parseListing(text));
  if (hosts.every(({ sockets }) => sockets.length === 0)) {
    throw new Error(`${where} ${explainEmptyListing(hosts, text)}`);
  }
  return hosts;
}

function explainEmptyListing(hosts: readonly HostSocketList[], text: string): string {
  const unread = hosts.flatMap(({ sections }) => sections.flatMap((section) => section.unread));
  const [first] = unread;
  if (first === undefined) return explainUnsupportedInput(text);
  const names = unread.some(({ reason }) => reason === 'name');
  const why = names
    ? 'they contain names instead of numbers: use -n, and anonymize an address by replacing it with another address, such as 10.0.0.1'
    : first.text;
  return `contains ${unread.length} rows, and none could be read: ${why}; paste the output of netstat -na, ss -tan or cat /proc/net/tcp`;
}

function observe(
  host: HostSocketList,
  { evaluation, podAddresses, listen }: ScanCommand,
  startMs: number,
): Observation {
  const watched = getWatchedPorts(evaluation.profile);
  const votersKnown = evaluation.ensemble.kind === 'members';
  const reading = assessSocketListCompleteness(
    host,
    evaluation.profile,
    watched.capture,
    votersKnown,
  );
  const table = buildHostTable(host, watched, reading.coverage);
  const at = new Date().toISOString();
  return {
    ...EMPTY_OBSERVATION_CONTEXT,
    podAddresses:
      podAddresses ??
      (reading.gaps.has('several-members') ? findLoopbackAddresses(host, watched) : null),
    nowMs: startMs,
    at,
    table,
    counters: parseCounters(null, null),
    kernel: 'unknown',
    scan: {
      ...summarizeScan(table),
      at,
      source: 'listing',
      durationMs: performance.now() - startMs,
      truncated: reading.gaps.has('cut'),
      listing: buildListingReport(host, reading, evaluation.profile, listen.port),
    },
  };
}

/** Builds a host's socket table with the same row filtering and limits as a live scan. */
export function buildHostTable(
  host: HostSocketList,
  watched: WatchedPorts,
  coverage: SocketScanCompleteness,
): SocketTable {
  const { duplicates, sockets, sections } = host;
  const keeper = createTableBuilder({ watched, rowCap: sockets.length });
  const numbers = new Map<string, number>();
  for (const socket of sockets.filter((row) => !isOwnedByPortForwarder(row))) {
    const { local, remote, state, owner, txQueueBytes: tx, rxQueueBytes: rx } = socket;
    const uid = owner.kind === 'uid' ? owner.uid : -1;
    const hash = numbers.get(remote.address) ?? numbers.size;
    numbers.set(remote.address, hash);
    keeper.keep({
      state,
      localPort: local.port,
      remotePort: remote.port,
      remoteHash: () => hash,
      isPassthrough: () => isMeshProxySourceAddress(local.address),
      queues: () => ({ tx, rx, uid }),
      socket: () => socket,
    });
  }
  for (const { reason } of sections.flatMap(({ unread }) => unread)) keeper.refuse(reason);
  const table = keeper.table();
  return {
    ...table,
    rowsRead: sockets.length + duplicates,
    duplicates,
    // If the table builder dropped sockets because of its size limit, the table is reported as
    // truncated, regardless of how complete the pasted text was.
    coverage: table.coverage.kind === 'whole' ? coverage : table.coverage,
  };
}

/**
 * Members that share a host reach each other through loopback. If all peer listeners are on loopback,
 * their addresses count as the member's own, so that the listeners are not reported as unreachable.
 */
function findLoopbackAddresses(
  { sockets }: HostSocketList,
  watched: WatchedPorts,
): string[] | null {
  const addresses = sockets
    .filter(({ state, local }) => state === 'listen' && watched.peer.includes(local.port))
    .map(({ local }) => local.address);
  return addresses.length > 0 && addresses.every(isLoopback) ? [...new Set(addresses)] : null;
}
