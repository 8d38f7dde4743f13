import { MESH_REDIRECT_PORTS } from '../../../agent/connections/mesh.ts';
import {
  type Address,
  formatFourTuple,
  formatReversedFourTuple,
  type Socket,
} from '../../../common/model/socket.ts';
import { findMostFrequent } from '../../../common/util/pure/collections.ts';
import { isSameHost } from './host-names.ts';
import { hasSocketRows, type SocketCommandOutput } from './section.ts';
import { type CommandOutputWithFilters, splitCurrentAndObsoleteOutputs } from './selection.ts';

/**
 * All sockets of one host in pasted terminal output, merged from one or several netstat, ss or lsof
 * commands.
 */
export interface HostSocketList {
  /** The host name from a prompt, heading or line prefix, or `null` if the text has none. */
  readonly name: string | null;
  /**
   * The output of each netstat, ss or lsof command that ran on this host. If a command was
   * repeated, only its latest output is included.
   */
  readonly sections: readonly CommandOutputWithFilters[];
  /**
   * The number of command outputs that are ignored because a later command printed the same sockets
   * again.
   */
  readonly earlier: number;
  /** The sockets in input order, without duplicates. */
  readonly sockets: readonly Socket[];
  readonly duplicates: number;
  /**
   * True if the pasted output mixed the sockets of several hosts and was split by local address.
   */
  readonly wasSplit: boolean;
}

/**
 * Groups the command outputs in a pasted text by the host that printed them. If no prompt or
 * heading names the host, the local addresses of the sockets identify it.
 */
export function groupOutputsByHost(sections: readonly SocketCommandOutput[]): HostSocketList[] {
  const groups: SocketCommandOutput[][] = [];
  for (const section of sections) {
    const group = findGroup(section, groups);
    if (group === undefined) groups.push([section]);
    else group.push(section);
  }
  const withRows = groups.filter((group) => group.some(hasSocketRows));
  return withRows.flatMap((group) => splitByAddress(mergeSections(group)));
}

function findGroup(
  section: SocketCommandOutput,
  groups: readonly SocketCommandOutput[][],
): SocketCommandOutput[] | undefined {
  const { host } = section;
  const last = groups.at(-1);
  if (host !== null) {
    const named = groups.find((group) =>
      group.some((one) => one.host !== null && isSameHost(one.host, host)),
    );
    // Reuse the previous group if it has no host name and no sockets. Such a group contains only
    // introductory text, such as a shell prompt, and does not represent a host.
    const empty =
      last !== undefined && !last.some(hasSocketRows) && last.every((one) => one.host === null);
    return named ?? (empty ? last : undefined);
  }
  if (last === undefined) return undefined;
  if (!hasSocketRows(section) || !last.some(hasSocketRows)) return last;
  return groups.find((group) => !areTwoHosts(group, section));
}

function listSockets(group: readonly SocketCommandOutput[]): Socket[] {
  return group.flatMap(({ sockets }) => sockets);
}

/**
 * Returns true if `section` and `group` list the sockets of different hosts. The two lists must
 * have no local address in common. One of these conditions must also hold:
 * - The local addresses are host names.
 * - The lists show opposite ends of a connection, outside a service mesh.
 * - Both lists have a listener on the same port.
 * - Both lists come from the same /proc file.
 */
function areTwoHosts(group: readonly SocketCommandOutput[], section: SocketCommandOutput): boolean {
  const [a, b] = [listSockets(group), section.sockets];
  const meshed = hasMeshProxyListener([...a, ...b]);
  const [own, other] = [findLocalAddresses(a, meshed), findLocalAddresses(b, meshed)];
  if (own.size === 0 || other.size === 0) return false;
  if ([...own].some((address) => other.has(address))) return false;
  // Different host names prove that there are two hosts. Different IP addresses do not, because one
  // host can have several addresses.
  const names = [...own, ...other].every((address) => isName(address));
  if (names) return true;
  const listens = new Set(a.filter(isListener).map(({ local }) => local.port));
  const repeats = b.some((row) => isListener(row) && listens.has(row.local.port));
  const again = group.some(({ tables }) => [...tables].some((table) => section.tables.has(table)));
  return again || repeats || (!meshed && showsBothConnectionEnds(a, b));
}

const isListener = ({ state }: Socket): boolean => state === 'listen';

/**
 * Returns true if the sockets include a listener of a service mesh proxy. Local addresses then do
 * not reliably identify the host, because a transparent proxy can bind to a remote peer's address.
 */
function hasMeshProxyListener(rows: readonly Socket[]): boolean {
  return rows.some((row) => isListener(row) && MESH_REDIRECT_PORTS.includes(row.local.port));
}

/**
 * Infers a host's own IP addresses from its sockets. In a service mesh, only listening sockets are
 * reliable, because the proxy may bind connections to a peer's address. If no listener has a
 * specific address, the most frequent local address is used.
 */
function findLocalAddresses(rows: readonly Socket[], meshed: boolean): Set<Address> {
  const addresses = rows
    .filter((row) => !meshed || isListener(row))
    .map(({ local }) => local.address);
  const own = new Set(addresses.filter(isSpecific));
  if (!meshed || own.size > 0) return own;
  return new Set(findMostFrequent(rows.map(({ local }) => local.address).filter(isSpecific)));
}

function isName(address: Address): boolean {
  return /[a-z]/i.test(address) && !address.includes(':');
}

function isSpecific(address: Address): boolean {
  return address !== '*' && !address.startsWith('127.') && address !== '::1' && address !== '::6';
}

function showsBothConnectionEnds(a: readonly Socket[], b: readonly Socket[]): boolean {
  const seen = new Set(a.filter((row) => !isListener(row)).map(formatFourTuple));
  return b.some(
    (row) =>
      isSpecific(row.local.address) &&
      isSpecific(row.remote.address) &&
      row.local.address !== row.remote.address &&
      seen.has(formatReversedFourTuple(row)),
  );
}

function mergeSections(group: readonly SocketCommandOutput[]): HostSocketList {
  const { newest, repeated } = splitCurrentAndObsoleteOutputs(group);
  const sockets: Socket[] = [];
  const indexes = new Map<string, number>();
  let duplicates = 0;
  const add = (socket: Socket, isNewest: boolean): void => {
    const key = formatFourTuple(socket);
    const index = indexes.get(key) ?? sockets.length;
    const known = sockets[index];
    if (known === undefined && !isNewest) return;
    if (known !== undefined) duplicates += 1;
    if (known === undefined || (known.owner.kind === 'unknown' && isNewest))
      sockets[index] = socket;
    // Two commands printed this socket. Copy only the socket's owner from the older output, because
    // the TCP state in that output may be outdated.
    else if (known.owner.kind === 'unknown') sockets[index] = { ...known, owner: socket.owner };
    // Listeners on 0.0.0.0 and :: with the same port count as one socket. Keep the longer accept
    // queue, so that a backlog on either of them is noticed.
    const kept = sockets[index];
    if (isNewest && kept !== undefined && known !== undefined && isListener(socket)) {
      const rxQueueBytes = Math.max(known.rxQueueBytes, socket.rxQueueBytes);
      sockets[index] = { ...kept, rxQueueBytes };
    }
    indexes.set(key, index);
  };
  for (const socket of resolveHairpinAddresses(normalizeTruncatedAddresses(listSockets(newest))))
    add(socket, true);
  for (const socket of listSockets(repeated)) add(socket, false);
  const name = group.find(({ host }) => host !== null)?.host ?? null;
  return {
    name,
    sections: newest,
    earlier: repeated.length,
    sockets,
    duplicates,
    wasSplit: false,
  };
}

/**
 * Splits netstat or ss output from several hosts into one socket list per local address. The output
 * covers several hosts if it shows both ends of a connection between different addresses.
 *
 * Wildcard listeners are dropped, because their host is unknown. Output from /proc or from a pod
 * with a mesh proxy is never split.
 */
function splitByAddress(host: HostSocketList): HostSocketList[] {
  const { sockets, sections } = host;
  const isFromProc = sections.some(({ tools }) => tools.has('proc'));
  if (isFromProc || hasMeshProxyListener(sockets) || !showsBothConnectionEnds(sockets, sockets))
    return [host];
  const addresses = [...findLocalAddresses(sockets, false)];
  if (addresses.length < 2) return [host];
  return addresses.map((address) => ({
    ...host,
    name: address,
    sockets: sockets.filter(({ local }) => local.address === address),
    wasSplit: true,
  }));
}

/** The suffix that marks a truncated address. */
const TRUNCATED_ADDRESS_SUFFIX = '…';

/**
 * Gives the host's truncated IPv6 address the same spelling in all rows. netstat cuts
 * `ADDRESS:PORT` to a fixed width, so the printed address varies with the length of the port.
 *
 * A peer's truncated address can look identical. A remote address therefore counts as this host's
 * address only if both ends of the connection are listed.
 */
function normalizeTruncatedAddresses(rows: readonly Socket[]): readonly Socket[] {
  const prefixes = rows
    .map(({ local }) => local.address)
    .filter((one) => one.endsWith(TRUNCATED_ADDRESS_SUFFIX));
  const [own] = prefixes.sort((a, b) => b.length - a.length);
  if (own === undefined) return rows;
  const looksOwn = (address: Address): boolean =>
    address.endsWith(TRUNCATED_ADDRESS_SUFFIX) &&
    own.startsWith(address.slice(0, -TRUNCATED_ADDRESS_SUFFIX.length));
  const ends = new Set(rows.map(({ local, remote }) => `${local.port} ${remote.port}`));
  return rows.map((row) => {
    const { local, remote } = row;
    const isInside = ends.has(`${remote.port} ${local.port}`);
    return {
      ...row,
      local: looksOwn(local.address) ? { ...local, address: own } : local,
      remote: looksOwn(remote.address)
        ? { ...remote, address: isInside ? own : `${remote.address}?` }
        : remote,
    };
  });
}

/**
 * Handles hairpin NAT. If a host connects to its own public address, both sockets of the connection
 * show that address as remote. This function replaces the public address with the local one, so
 * that the host is not counted as its own peer.
 */
function resolveHairpinAddresses(rows: readonly Socket[]): readonly Socket[] {
  const ends = new Set(
    rows.map(({ local, remote }) => `${remote.address} ${local.port} ${remote.port}`),
  );
  return rows.map((row) => {
    const { local, remote } = row;
    const isOwn = ends.has(`${remote.address} ${remote.port} ${local.port}`);
    return isOwn ? { ...row, remote: { ...remote, address: local.address } } : row;
  });
}
