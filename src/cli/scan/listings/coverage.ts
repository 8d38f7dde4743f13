import type { Profile } from '../../../common/model/profile.ts';
import type {
  FullyScannedPorts,
  Socket,
  SocketScanCompleteness,
} from '../../../common/model/socket.ts';
import { excludePortsWithOmittedSockets, type IncompleteOutputReason } from './contradictions.ts';
import type { SocketCommandFilters } from './filters.ts';
import {
  findClientPortsMovedToNextPort,
  findLoopbackPeerPorts,
  findPortForwarders,
  findPortsSuggestingNonVotingMember,
  hasLoopbackPeers,
  hasSeveralMembersOnHost,
} from './host-setups.ts';
import type { HostSocketList } from './hosts.ts';
import {
  groupServerPortsByPurpose,
  listensOnAnyRequiredPort,
  type ServerPortsByPurpose,
} from './port-groups.ts';
import { hasSocketRows } from './section.ts';
import {
  type CommandOutputWithKnownFilters,
  wouldCommandListAllSocketsOnPort,
} from './selection.ts';

/**
 * Describes how complete one host's netstat, ss or lsof output is. `coverage` names the ports whose
 * sockets are all listed. `gaps` explains why other sockets may be missing.
 */
export interface SocketListCompleteness {
  readonly coverage: SocketScanCompleteness;
  readonly gaps: ReadonlySet<IncompleteOutputReason>;
  /**
   * The ports of the monitored system that a filter, such as `| grep 8080`, removed from the
   * output.
   */
  readonly filtered: readonly number[];
}

interface CompletePorts {
  listeners: Set<number>;
  connections: Set<number>;
}

/**
 * Determines the ports for which pasted netstat, ss or lsof output shows all of a host's sockets. A
 * missing socket is evidence of a fault only on those ports.
 *
 * `capture` holds the ports on which a service mesh proxy intercepts traffic. `votersKnown` is true
 * if a configured member list identifies the voting members.
 */
export function assessSocketListCompleteness(
  host: HostSocketList,
  profile: Profile,
  capture: readonly number[],
  votersKnown = false,
): SocketListCompleteness {
  const ports = groupServerPortsByPurpose(profile);
  const gaps = new Set<IncompleteOutputReason>();
  const selection = host.sections.flatMap((section): CommandOutputWithKnownFilters[] =>
    section.selection === null ? [] : [{ ...section, selection: section.selection }],
  );
  const usable = selection.filter((one) => includesServerSockets(one.selection, host, ports, gaps));
  if (isCompleteProcTable(host, usable)) return { coverage: { kind: 'whole' }, gaps, filtered: [] };
  const stated = selection.length > 0;
  const completePorts = stated
    ? deriveCompletePortsFromCommands(usable, ports, capture, gaps)
    : guessCompletePortsFromSockets(host.sockets, ports, gaps);
  const listed = new Set(host.sockets.map(({ local }) => local.port));
  const filtered = ports.all.filter(
    (port) =>
      !completePorts.listeners.has(port) &&
      !completePorts.connections.has(port) &&
      !listed.has(port),
  );
  const unfiltered = usable.length > 0 && usable.every((one) => one.selection.filters.length === 0);
  excludeUncertainPorts(host, profile, ports, completePorts, gaps);
  const nonVoterPorts = votersKnown
    ? []
    : findPortsSuggestingNonVotingMember(host.sockets, profile);
  if (nonVoterPorts.length > 0) gaps.add('possibly-non-voting');
  const moved = findClientPortsMovedToNextPort(host.sockets, ports);
  if (moved.length > 0) gaps.add('shifted-client-port');
  for (const port of [...nonVoterPorts, ...moved]) completePorts.listeners.delete(port);
  excludePortsWithOmittedSockets(host, ports, { stated, unfiltered }, completePorts, gaps);
  const toScannedPorts = (set: ReadonlySet<number>): FullyScannedPorts =>
    unfiltered && [...ports.all, ...capture].every((port) => set.has(port)) ? 'every-port' : set;
  return {
    coverage: {
      kind: 'listing',
      listeners: toScannedPorts(completePorts.listeners),
      connections: toScannedPorts(completePorts.connections),
      basis: stated ? 'stated' : 'assumed',
    },
    gaps,
    filtered,
  };
}

/**
 * Returns true if the pasted text contains every row of /proc/net/tcp and /proc/net/tcp6. Such a
 * text shows the same sockets as a scan inside the pod.
 */
function isCompleteProcTable(
  host: HostSocketList,
  usable: readonly CommandOutputWithKnownFilters[],
): boolean {
  return (
    usable.length > 0 &&
    usable.length === host.sections.filter(hasSocketRows).length &&
    usable.every(
      ({ selection, contiguous, omits, unread, tables }) =>
        selection.filters.length === 0 &&
        contiguous &&
        !omits &&
        unread.length === 0 &&
        tables.size === 2,
    )
  );
}

/**
 * Returns true if a command's output should include the monitored server's sockets. A restricted
 * command, such as `ss -4`, qualifies only if the input shows one of the server's listeners. If the
 * command does not qualify, the reason is added to `gaps`.
 */
function includesServerSockets(
  selection: SocketCommandFilters,
  host: HostSocketList,
  ports: ServerPortsByPurpose,
  gaps: Set<IncompleteOutputReason>,
): boolean {
  if (selection.part === null || listensOnAnyRequiredPort(host.sockets, ports)) return true;
  gaps.add(selection.part);
  return false;
}

function deriveCompletePortsFromCommands(
  sections: readonly CommandOutputWithKnownFilters[],
  { all: own, roles, required, links }: ServerPortsByPurpose,
  capture: readonly number[],
  gaps: Set<IncompleteOutputReason>,
): CompletePorts {
  const server = sections
    .flatMap(({ sockets }) => sockets)
    .flatMap(({ state, local, owner }) =>
      state === 'listen' && required.has(local.port) && owner.kind === 'process' ? [owner] : [],
    )
    .at(0);
  // Emulating a filter such as `grep PID` requires the owner of each port. Assume that the server
  // owns its required ports and peer ports. Other ports may belong to another process, such as a
  // mesh proxy.
  const getOwner = (port: number) => (required.has(port) || links.has(port) ? server : undefined);
  const shown = (listens: boolean): Set<number> => {
    const ports = new Set(
      [...own, ...capture].filter((port) =>
        sections.some((section) =>
          wouldCommandListAllSocketsOnPort(section, port, listens, getOwner(port)),
        ),
      ),
    );
    // A server can use either of two ports for one purpose, such as a plaintext or a TLS client
    // port. Users grep only for the port that their server uses, so treat the unused port as fully
    // listed too.
    const used = roles.filter((role) => role.some((port) => ports.has(port)));
    return new Set([...ports, ...used.flat()]);
  };
  const completePorts = { listeners: shown(true), connections: shown(false) };
  const listeners = sections.some(({ selection }) => selection.listeners);
  const connections = sections.some(({ selection }) => selection.connections);
  if (sections.length > 0 && !listeners) gaps.add('no-listeners');
  if (sections.length > 0 && !connections) gaps.add('no-connections');
  const isMissing =
    (listeners && !own.every((port) => completePorts.listeners.has(port))) ||
    (connections && !own.every((port) => completePorts.connections.has(port)));
  const isUnknown = sections.some(({ selection }) => selection.filters.includes(null));
  if (isMissing) gaps.add(isUnknown ? 'filter-unknown' : 'filtered');
  return completePorts;
}

/**
 * Guesses which ports are fully listed if the input has socket rows but no command line. The input
 * must contain connections and a required listener of the server.
 *
 * If every socket uses the same port, the user probably filtered by that port, so only that port is
 * returned. Otherwise all of the server's ports are returned.
 */
function guessCompletePortsFromSockets(
  sockets: readonly Socket[],
  ports: ServerPortsByPurpose,
  gaps: Set<IncompleteOutputReason>,
): CompletePorts {
  const listens = sockets.some(({ state }) => state === 'listen');
  const connects = sockets.some(({ state }) => state !== 'listen');
  if (!listens) gaps.add('no-listeners');
  if (!connects) gaps.add('no-connections');
  if (!listens || !connects || !listensOnAnyRequiredPort(sockets, ports)) {
    gaps.add('fragment');
    // The input is only an excerpt, but it can still show that a peer port is bound to loopback.
    // Treat that port's listeners as fully listed, so that `scan` reports the wrong bind address.
    const covered = connects ? [] : findLoopbackPeerPorts(sockets, ports);
    return { listeners: new Set(covered), connections: new Set() };
  }
  const usedPorts = ports.all.filter((port) =>
    sockets.some(({ local, remote }) => local.port === port || remote.port === port),
  );
  const [only] = usedPorts;
  const usesSinglePort =
    usedPorts.length === 1 &&
    sockets.every(({ local, remote }) => local.port === only || remote.port === only);
  if (usesSinglePort) gaps.add('fragment');
  const covered = usesSinglePort ? usedPorts : ports.all;
  return { listeners: new Set(covered), connections: new Set(covered) };
}

/**
 * Removes ports from the set of fully listed ports if the input is unreliable, for example because
 * some lines could not be parsed. `scan` does not report missing sockets on the removed ports. Each
 * reason is added to `gaps`.
 */
function excludeUncertainPorts(
  { sections, sockets, wasSplit }: HostSocketList,
  profile: Profile,
  ports: ServerPortsByPurpose,
  { listeners, connections }: CompletePorts,
  gaps: Set<IncompleteOutputReason>,
): void {
  const all = [listeners, connections];
  const exclusionRules: readonly (readonly [
    IncompleteOutputReason,
    boolean,
    readonly Set<number>[],
  ])[] = [
    ['omitted', sections.some(({ omits }) => omits), all],
    // A row that has names instead of numbers could refer to any port or peer.
    ['names', sections.some(({ namedRows }) => namedRows > 0), all],
    ['unread', sections.some((one) => one.unread.some(({ reason }) => reason !== 'name')), all],
    ['mixed-hosts', wasSplit, [listeners]],
    ['forwarded', findPortForwarders(sockets, ports).length > 0, all],
    [
      'several-members',
      hasSeveralMembersOnHost(sockets, profile, ports) || hasLoopbackPeers(sockets, ports),
      [connections],
    ],
  ];
  for (const [gap, applies, lost] of exclusionRules) {
    if (!applies) continue;
    gaps.add(gap);
    for (const extent of lost) extent.clear();
  }

  const truncatedPorts = sections.flatMap((section) => [...section.truncatedPorts]);
  if (truncatedPorts.length > 0) gaps.add('truncated');
  for (const port of truncatedPorts) connections.delete(port);
}
