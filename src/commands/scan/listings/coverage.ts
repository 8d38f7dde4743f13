import type { Profile } from '../../../model/profile.ts';
import type { FullyScannedPorts, Socket, SocketScanCompleteness } from '../../../model/socket.ts';
import { excludePortsWithOmittedSockets, type IncompleteOutputReason } from './contradictions.ts';
import type { SocketSelection } from './filters.ts';
import {
  findLoopbackPeerPorts,
  findNonVoterPorts,
  findPortForwarders,
  findShiftedClientPorts,
  hasLoopbackPeers,
  hasSeveralMembersOnHost,
} from './host-setups.ts';
import type { HostSocketList } from './hosts.ts';
import { groupProfilePorts, hasRequiredListener, type PortGroups } from './port-groups.ts';
import { hasSocketRows } from './section.ts';
import { type OutputWithKnownSocketSelection, printsAllSocketsOnPort } from './selection.ts';

/** How much of a host's socket table a listing covers, and the reasons for any gaps. */
export interface SocketListCompleteness {
  readonly coverage: SocketScanCompleteness;
  readonly gaps: ReadonlySet<IncompleteOutputReason>;
  /** Profile ports that have no rows because the commands' filters exclude them. */
  readonly filtered: readonly number[];
}

interface Extents {
  listeners: Set<number>;
  connections: Set<number>;
}

/**
 * Determines which profile ports and mesh proxy ports a host's listing covers. `votersKnown` is
 * true if a configured member list identifies the voters.
 */
export function assessSocketListCompleteness(
  host: HostSocketList,
  profile: Profile,
  capture: readonly number[],
  votersKnown = false,
): SocketListCompleteness {
  const ports = groupProfilePorts(profile);
  const gaps = new Set<IncompleteOutputReason>();
  const selection = host.sections.flatMap((section): OutputWithKnownSocketSelection[] =>
    section.selection === null ? [] : [{ ...section, selection: section.selection }],
  );
  const usable = selection.filter((one) => isUsable(one.selection, host, ports, gaps));
  if (isCompleteProcTable(host, usable)) return { coverage: { kind: 'whole' }, gaps, filtered: [] };
  const stated = selection.length > 0;
  const extents = stated
    ? computeStatedExtents(usable, ports, capture, gaps)
    : computeAssumedExtents(host.sockets, ports, gaps);
  const listed = new Set(host.sockets.map(({ local }) => local.port));
  const filtered = ports.all.filter(
    (port) => !extents.listeners.has(port) && !extents.connections.has(port) && !listed.has(port),
  );
  const unfiltered = usable.length > 0 && usable.every((one) => one.selection.filters.length === 0);
  removeUncertainCoverage(host, profile, ports, extents, gaps);
  const nonVoterPorts = votersKnown ? [] : findNonVoterPorts(host.sockets, profile);
  if (nonVoterPorts.length > 0) gaps.add('no-voter');
  const moved = findShiftedClientPorts(host.sockets, ports);
  if (moved.length > 0) gaps.add('moved');
  for (const port of [...nonVoterPorts, ...moved]) extents.listeners.delete(port);
  excludePortsWithOmittedSockets(host, ports, { stated, unfiltered }, extents, gaps);
  const toExtent = (set: ReadonlySet<number>): FullyScannedPorts =>
    unfiltered && [...ports.all, ...capture].every((port) => set.has(port)) ? 'every-port' : set;
  return {
    coverage: {
      kind: 'listing',
      listeners: toExtent(extents.listeners),
      connections: toExtent(extents.connections),
      basis: stated ? 'stated' : 'assumed',
    },
    gaps,
    filtered,
  };
}

/**
 * Returns whether the listing has every row of /proc/net/tcp and tcp6, which is equivalent to a
 * scan in the pod.
 */
function isCompleteProcTable(
  host: HostSocketList,
  usable: readonly OutputWithKnownSocketSelection[],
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
 * A listing of one address family or of some processes is usable only if it includes a listener of
 * the server.
 */
function isUsable(
  selection: SocketSelection,
  host: HostSocketList,
  ports: PortGroups,
  gaps: Set<IncompleteOutputReason>,
): boolean {
  if (selection.part === null || hasRequiredListener(host.sockets, ports)) return true;
  gaps.add(selection.part);
  return false;
}

function computeStatedExtents(
  sections: readonly OutputWithKnownSocketSelection[],
  { all: own, roles, required, links }: PortGroups,
  capture: readonly number[],
  gaps: Set<IncompleteOutputReason>,
): Extents {
  const server = sections
    .flatMap(({ sockets }) => sockets)
    .flatMap(({ state, local, owner }) =>
      state === 'listen' && required.has(local.port) && owner.kind === 'process' ? [owner] : [],
    )
    .at(0);
  // Optional ports and proxy ports may belong to other processes.
  const getOwner = (port: number) => (required.has(port) || links.has(port) ? server : undefined);
  const shown = (listens: boolean): Set<number> => {
    const ports = new Set(
      [...own, ...capture].filter((port) =>
        sections.some((section) => printsAllSocketsOnPort(section, port, listens, getOwner(port))),
      ),
    );
    // A user filters by the ports that are in use, so one port covers a role that has alternative
    // ports.
    const used = roles.filter((role) => role.some((port) => ports.has(port)));
    return new Set([...ports, ...used.flat()]);
  };
  const extents = { listeners: shown(true), connections: shown(false) };
  const listeners = sections.some(({ selection }) => selection.listeners);
  const connections = sections.some(({ selection }) => selection.connections);
  if (sections.length > 0 && !listeners) gaps.add('no-listeners');
  if (sections.length > 0 && !connections) gaps.add('no-connections');
  const isMissing =
    (listeners && !own.every((port) => extents.listeners.has(port))) ||
    (connections && !own.every((port) => extents.connections.has(port)));
  const isUnknown = sections.some(({ selection }) => selection.filters.includes(null));
  if (isMissing) gaps.add(isUnknown ? 'filter-unknown' : 'filtered');
  return extents;
}

/**
 * Estimates the coverage of a listing without a command. If it has connections and a required
 * listener, it is assumed to cover all profile ports. If all its rows share one port, it covers
 * only that port.
 */
function computeAssumedExtents(
  sockets: readonly Socket[],
  ports: PortGroups,
  gaps: Set<IncompleteOutputReason>,
): Extents {
  const listens = sockets.some(({ state }) => state === 'listen');
  const connects = sockets.some(({ state }) => state !== 'listen');
  if (!listens) gaps.add('no-listeners');
  if (!connects) gaps.add('no-connections');
  if (!listens || !connects || !hasRequiredListener(sockets, ports)) {
    gaps.add('fragment');
    // Someone who pastes a loopback listener would also paste the other listeners on that port.
    const covered = connects ? [] : findLoopbackPeerPorts(sockets, ports);
    return { listeners: new Set(covered), connections: new Set() };
  }
  const touched = ports.all.filter((port) =>
    sockets.some(({ local, remote }) => local.port === port || remote.port === port),
  );
  const [only] = touched;
  const allOfOne =
    touched.length === 1 &&
    sockets.every(({ local, remote }) => local.port === only || remote.port === only);
  if (allOfOne) gaps.add('fragment');
  const covered = allOfOne ? touched : ports.all;
  return { listeners: new Set(covered), connections: new Set(covered) };
}

/**
 * Reduces the coverage if rows were omitted or unreadable, or may belong to another host or member.
 */
function removeUncertainCoverage(
  { sections, sockets, wasSplit }: HostSocketList,
  profile: Profile,
  ports: PortGroups,
  { listeners, connections }: Extents,
  gaps: Set<IncompleteOutputReason>,
): void {
  const all = [listeners, connections];
  const unsure: readonly (readonly [IncompleteOutputReason, boolean, readonly Set<number>[]])[] = [
    ['omitted', sections.some(({ omits }) => omits), all],
    // Any unresolved name could be a relevant port or peer.
    ['names', sections.some(({ namedRows }) => namedRows > 0), all],
    ['unread', sections.some((one) => one.unread.some(({ reason }) => reason !== 'name')), all],
    ['parted', wasSplit, [listeners]],
    ['forwarded', findPortForwarders(sockets, ports).length > 0, all],
    [
      'several-members',
      hasSeveralMembersOnHost(sockets, profile, ports) || hasLoopbackPeers(sockets, ports),
      [connections],
    ],
  ];
  for (const [gap, applies, lost] of unsure) {
    if (!applies) continue;
    gaps.add(gap);
    for (const extent of lost) extent.clear();
  }

  const truncatedPorts = sections.flatMap((section) => [...section.truncatedPorts]);
  if (truncatedPorts.length > 0) gaps.add('cut');
  for (const port of truncatedPorts) connections.delete(port);
}
