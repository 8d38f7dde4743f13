import type { Profile } from '../../../model/profile.ts';
import type { Coverage, CoveredPorts, Socket } from '../../../model/socket.ts';
import { type KnownSection, shows } from './asked-for.ts';
import type { Asked } from './command.ts';
import {
  contradictions,
  forwardersOf,
  type Gap,
  movedPorts,
  type Ports,
  portsOf,
  requiredListenerSeen,
  seemsSeveralMembers,
  unheldByNoVoter,
} from './contradictions.ts';
import type { HostListing } from './hosts.ts';
import { hasRows } from './section.ts';

/** How much of a host's socket table a listing covers, and the reasons for any gaps. */
export interface CoverageReading {
  readonly coverage: Coverage;
  readonly gaps: ReadonlySet<Gap>;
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
export function coverageOf(
  host: HostListing,
  profile: Profile,
  capture: readonly number[],
  votersKnown = false,
): CoverageReading {
  const ports = portsOf(profile);
  const gaps = new Set<Gap>();
  const asked = host.sections.flatMap((section): KnownSection[] =>
    section.asked === null ? [] : [{ ...section, asked: section.asked }],
  );
  const usable = asked.filter((one) => isUsable(one.asked, host, ports, gaps));
  if (isWhole(host, usable)) return { coverage: { kind: 'whole' }, gaps, filtered: [] };
  const stated = asked.length > 0;
  const extents = stated
    ? statedExtents(usable, ports, capture, gaps)
    : assumedExtents(host.sockets, ports, gaps);
  const listed = new Set(host.sockets.map(({ local }) => local.port));
  const filtered = ports.all.filter(
    (port) => !extents.listeners.has(port) && !extents.connections.has(port) && !listed.has(port),
  );
  const unfiltered = usable.length > 0 && usable.every((one) => one.asked.filters.length === 0);
  takeAway(host, profile, ports, extents, gaps);
  const unheld = votersKnown ? [] : unheldByNoVoter(host.sockets, profile);
  if (unheld.length > 0) gaps.add('no-voter');
  const moved = movedPorts(host.sockets, ports);
  if (moved.length > 0) gaps.add('moved');
  for (const port of [...unheld, ...moved]) extents.listeners.delete(port);
  contradictions(host, ports, { stated, unfiltered }, extents, gaps);
  const extentOf = (set: ReadonlySet<number>): CoveredPorts =>
    unfiltered && [...ports.all, ...capture].every((port) => set.has(port)) ? 'every-port' : set;
  return {
    coverage: {
      kind: 'listing',
      listeners: extentOf(extents.listeners),
      connections: extentOf(extents.connections),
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
function isWhole(host: HostListing, usable: readonly KnownSection[]): boolean {
  return (
    usable.length > 0 &&
    usable.length === host.sections.filter(hasRows).length &&
    usable.every(
      ({ asked, contiguous, omits, unread, tables }) =>
        asked.filters.length === 0 &&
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
function isUsable(asked: Asked, host: HostListing, ports: Ports, gaps: Set<Gap>): boolean {
  if (asked.part === null || requiredListenerSeen(host.sockets, ports)) return true;
  gaps.add(asked.part);
  return false;
}

function statedExtents(
  sections: readonly KnownSection[],
  { all: own, roles }: Ports,
  capture: readonly number[],
  gaps: Set<Gap>,
): Extents {
  const shown = (listens: boolean): Set<number> => {
    const ports = new Set(
      [...own, ...capture].filter((port) =>
        sections.some((section) => shows(section, port, listens)),
      ),
    );
    // A user filters by the ports that are in use, so one port covers a role that has alternative
    // ports.
    const used = roles.filter((role) => role.some((port) => ports.has(port)));
    return new Set([...ports, ...used.flat()]);
  };
  const extents = { listeners: shown(true), connections: shown(false) };
  const listeners = sections.some(({ asked }) => asked.listeners);
  const connections = sections.some(({ asked }) => asked.connections);
  if (sections.length > 0 && !listeners) gaps.add('no-listeners');
  if (sections.length > 0 && !connections) gaps.add('no-connections');
  const isMissing =
    (listeners && !own.every((port) => extents.listeners.has(port))) ||
    (connections && !own.every((port) => extents.connections.has(port)));
  const isUnknown = sections.some(({ asked }) => asked.filters.includes(null));
  if (isMissing) gaps.add(isUnknown ? 'filter-unknown' : 'filtered');
  return extents;
}

/**
 * Estimates the coverage of a listing without a command. If it has connections and a required
 * listener, it is assumed to cover all profile ports. If all its rows share one port, it covers
 * only that port.
 */
function assumedExtents(sockets: readonly Socket[], ports: Ports, gaps: Set<Gap>): Extents {
  const listens = sockets.some(({ state }) => state === 'listen');
  const connects = sockets.some(({ state }) => state !== 'listen');
  if (!listens) gaps.add('no-listeners');
  if (!connects) gaps.add('no-connections');
  if (!listens || !connects || !requiredListenerSeen(sockets, ports)) {
    gaps.add('fragment');
    return { listeners: new Set(), connections: new Set() };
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
function takeAway(
  { sections, sockets, parted }: HostListing,
  profile: Profile,
  ports: Ports,
  { listeners, connections }: Extents,
  gaps: Set<Gap>,
): void {
  const all = [listeners, connections];
  const unsure: readonly (readonly [Gap, boolean, readonly Set<number>[]])[] = [
    ['omitted', sections.some(({ omits }) => omits), all],
    // Any unresolved name could be a relevant port or peer.
    ['names', sections.some(({ namedRows }) => namedRows > 0), all],
    ['unread', sections.some((one) => one.unread.some(({ reason }) => reason !== 'name')), all],
    ['parted', parted, [listeners]],
    ['forwarded', forwardersOf(sockets, ports).length > 0, all],
    ['several-members', seemsSeveralMembers(sockets, profile, ports), [connections]],
  ];
  for (const [gap, isThere, lost] of unsure) {
    if (!isThere) continue;
    gaps.add(gap);
    for (const extent of lost) extent.clear();
  }
  const cutPorts = sections.flatMap((section) => [...section.cutPorts]);
  if (cutPorts.length > 0) gaps.add('cut');
  for (const port of cutPorts) connections.delete(port);
}
