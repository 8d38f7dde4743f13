import { getHeapStatistics } from 'node:v8';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import type { ScanCommandSettings } from '../../../agent/config/settings.ts';
import { getWatchedPorts, summarizeSocketScan } from '../../../agent/loop/socket-poller.ts';
import { parseKernelTcpCounters } from '../../../agent/sockets/counters.ts';
import type { WatchedPorts } from '../../../agent/sockets/table.ts';
import { createSocketTableBuilder } from '../../../agent/sockets/table-builder.ts';
import {
  EMPTY_NON_SOCKET_HEALTH_INPUTS,
  type Observation,
} from '../../../common/model/observation.ts';
import type { Profile } from '../../../common/model/profile.ts';
import {
  isLoopback,
  isMeshProxySourceAddress,
  type Socket,
  type SocketScanCompleteness,
  type SocketTable,
} from '../../../common/model/socket.ts';
import { assessSocketListCompleteness } from './coverage.ts';
import { explainUnsupportedInput } from './formats.ts';
import { isOwnedByPortForwarder } from './host-setups.ts';
import { groupOutputsByHost, type HostSocketList } from './hosts.ts';
import { detectBinaryFormat } from './lines.ts';
import { parseSocketToolOutput } from './listing.ts';
import { buildInputCompletenessReport, quoteUnreadAttempts } from './notes.ts';
import { groupServerPortsByPurpose } from './port-groups.ts';
import { computeRowLimit } from './size-limit.ts';

/** Returns the names of the profiles that fit a host's listening sockets. */
type DetectProfiles = (listeners: readonly Socket[]) => readonly string[];

/** The coverage of a listing that proves nothing about the monitored system. */
const NO_COVERAGE: SocketScanCompleteness = {
  kind: 'listing',
  listeners: new Set(),
  connections: new Set(),
  basis: 'assumed',
};

/** The name and the sockets of one host, in the form that the quorum evaluation takes as input. */
export interface ScannedHost {
  /**
   * The host's name from a shell prompt or heading in the input. If there is none, this is the
   * host's IP address or a label such as `host 2`.
   */
  readonly name: string;
  readonly observation: Observation;
}

/**
 * Parses pasted netstat, ss, lsof or /proc/net/tcp output into the input of the quorum evaluation,
 * with one entry per host. Throws if the text contains no socket.
 */
export function scanSocketToolOutput(
  command: ScanCommandSettings,
  path: string,
  bytes: Uint8Array,
  detectProfiles: DetectProfiles,
): ScannedHost[] {
  const startMs = performance.now();
  return parseHosts(path, bytes).map((host, at) => ({
    name: host.name ?? `host ${at + 1}`,
    observation: observe(host, command, startMs, detectProfiles),
  }));
}

/**
 * Parses a `scan --input` file and returns the listening sockets of each host in it. Throws if the
 * file contains no socket.
 */
export function parseListeners(path: string, bytes: Uint8Array): readonly Socket[][] {
  return parseHosts(path, bytes).map(({ sockets }) =>
    sockets.filter(({ state }) => state === 'listen'),
  );
}

function parseHosts(path: string, bytes: Uint8Array): readonly HostSocketList[] {
  const where = path === '-' ? 'standard input' : path;
  const binary = detectBinaryFormat(bytes);
  if (binary !== null) {
    throw new Error(
      `${where} is ${binary}, but scan --input requires the plain text output of netstat, ss or lsof`,
    );
  }
  const maxRows = computeRowLimit(bytes.length, getHeapStatistics().heap_size_limit);
  const text = legacyHookDecode(bytes);
  const hosts = groupOutputsByHost(parseSocketToolOutput(text, maxRows));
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
    ? 'the lines contain names instead of numeric addresses and ports. Run the command with -n. To anonymize an IP address, replace it with another one, such as 10.0.0.1'
    : first.text;
  const refusal = `contains ${unread.length} socket lines, but none of them could be parsed: ${why}; paste the output of netstat -na, ss -tan or cat /proc/net/tcp`;
  return [refusal, ...quoteUnreadAttempts(unread)].join('. ');
}

function observe(
  host: HostSocketList,
  { evaluation, podAddresses, listen, isDefaultProfile }: ScanCommandSettings,
  startMs: number,
  detectProfiles: DetectProfiles,
): Observation {
  const watched = getWatchedPorts(evaluation.profile);
  const votersKnown = evaluation.ensemble.kind === 'members';
  const listed = assessSocketListCompleteness(
    host,
    evaluation.profile,
    watched.capture,
    votersKnown,
  );
  const otherProfiles = findOtherProfiles(host, evaluation.profile, detectProfiles);
  // The missing sockets do not show that a server is down if the host is not known to run it.
  const completeness =
    otherProfiles.length > 0 && isDefaultProfile ? { ...listed, coverage: NO_COVERAGE } : listed;
  const table = buildHostSocketTable(host, watched, completeness.coverage);
  const at = new Date().toISOString();
  return {
    ...EMPTY_NON_SOCKET_HEALTH_INPUTS,
    podAddresses:
      podAddresses ??
      (completeness.gaps.has('several-members') ? findLoopbackAddresses(host, watched) : null),
    nowMs: startMs,
    at,
    table,
    counters: parseKernelTcpCounters(null, null),
    kernel: 'unknown',
    scan: {
      ...summarizeSocketScan(table),
      at,
      source: 'listing',
      durationMs: performance.now() - startMs,
      truncated: completeness.gaps.has('truncated'),
      listing: buildInputCompletenessReport(
        host,
        completeness,
        evaluation.profile,
        listen.port,
        otherProfiles,
      ),
    },
  };
}

/**
 * Returns the systems that a host may run instead of the monitored one. A connection to a client port
 * does not count as a sign of the monitored system, because the other one may be its client.
 */
function findOtherProfiles(
  { sockets }: HostSocketList,
  profile: Profile,
  detectProfiles: DetectProfiles,
): readonly string[] {
  const { all, links } = groupServerPortsByPurpose(profile);
  if (sockets.some(({ local, remote }) => all.includes(local.port) || links.has(remote.port)))
    return [];
  const detected = detectProfiles(sockets.filter(({ state }) => state === 'listen'));
  return detected.includes(profile.name) ? [] : detected;
}

/**
 * Converts one host's sockets from netstat, ss or lsof output to a `SocketTable`. The same filters
 * and size limits apply as when the sidecar reads /proc/net/tcp.
 */
export function buildHostSocketTable(
  host: HostSocketList,
  watched: WatchedPorts,
  coverage: SocketScanCompleteness,
): SocketTable {
  const { duplicates, sockets, sections } = host;
  // Every row must fit, and the builder gives only half of its capacity to the sockets of a mesh proxy.
  const tableBuilder = createSocketTableBuilder({ watched, rowCap: 2 * sockets.length });
  const numbers = new Map<string, number>();
  for (const socket of sockets.filter((row) => !isOwnedByPortForwarder(row))) {
    const { local, remote, state, owner, txQueueBytes: tx, rxQueueBytes: rx } = socket;
    const uid = owner.kind === 'uid' ? owner.uid : -1;
    const hash = numbers.get(remote.address) ?? numbers.size;
    numbers.set(remote.address, hash);
    tableBuilder.keep({
      state,
      localPort: local.port,
      remotePort: remote.port,
      remoteHash: () => hash,
      isPassthrough: () => isMeshProxySourceAddress(local.address),
      queues: () => ({ tx, rx, uid }),
      socket: () => socket,
    });
  }
  for (const { reason } of sections.flatMap(({ unread }) => unread)) tableBuilder.refuse(reason);
  const table = tableBuilder.table();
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
 * Returns the addresses on which the server listens for peers if they are all loopback addresses,
 * or `null` otherwise. Members on a shared host can reach each other over loopback, so the caller
 * uses these addresses in place of the pod IP.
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
