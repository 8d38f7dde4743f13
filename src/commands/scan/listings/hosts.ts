import { CAPTURE_PORTS } from '../../../links/mesh.ts';
import { commonestOf } from '../../../model/indexes.ts';
import { type Address, fourTuple, reversedTuple, type Socket } from '../../../model/socket.ts';
import { type AskedSection, newestOf } from './asked-for.ts';
import { sameHost } from './host-names.ts';
import { hasRows, type Section } from './section.ts';

/** The rows of one host, from one or several sections. */
export interface HostListing {
  /** As a prompt, a heading or a prefix names it; `null` where nothing does. */
  readonly name: string | null;
  /** Without those that a later listing of the same host repeats. */
  readonly sections: readonly AskedSection[];
  /** How many were left out so. */
  readonly earlier: number;
  /** In the order of the text; a socket printed twice is kept once. */
  readonly sockets: readonly Socket[];
  readonly duplicates: number;
  /** True where rows of several hosts stood in one listing and were parted by their local addresses. */
  readonly parted: boolean;
}

/** The hosts of a listing: by their names, else by local addresses that cannot be one host's. */
export function hostsOf(sections: readonly Section[]): HostListing[] {
  const groups: Section[][] = [];
  for (const section of sections) {
    const group = groupOf(section, groups);
    if (group === undefined) groups.push([section]);
    else group.push(section);
  }
  const withRows = groups.filter((group) => group.some(hasRows));
  return withRows.flatMap((group) => partedByAddress(hostOf(group)));
}

function groupOf(section: Section, groups: readonly Section[][]): Section[] | undefined {
  const { host } = section;
  const last = groups.at(-1);
  if (host !== null) {
    const named = groups.find((group) =>
      group.some((one) => one.host !== null && sameHost(one.host, host)),
    );
    // A shell's own prompt above a shell inside of its container: no rows of its own.
    const empty =
      last !== undefined && !last.some(hasRows) && last.every((one) => one.host === null);
    return named ?? (empty ? last : undefined);
  }
  if (last === undefined) return undefined;
  if (!hasRows(section) || !last.some(hasRows)) return last;
  return groups.find((group) => !areTwoHosts(group, section));
}

function rowsOf(group: readonly Section[]): Socket[] {
  return group.flatMap(({ sockets }) => sockets);
}

/**
 * Whether two listings without a name are of two hosts: they share no address of their own, and one connection
 * is seen from both ends, or both have a listener of the same port, or are the same table of the kernel.
 */
function areTwoHosts(group: readonly Section[], section: Section): boolean {
  const [a, b] = [rowsOf(group), section.sockets];
  const meshed = isMeshed([...a, ...b]);
  const [own, other] = [ownAddresses(a, meshed), ownAddresses(b, meshed)];
  if (own.size === 0 || other.size === 0) return false;
  if ([...own].some((address) => other.has(address))) return false;
  // An address of its own may be of another interface, but hardly a name of its own.
  const names = [...own, ...other].every((address) => isName(address));
  if (names) return true;
  const listens = new Set(a.filter(isListener).map(({ local }) => local.port));
  const repeats = b.some((row) => isListener(row) && listens.has(row.local.port));
  const again = group.some(({ tables }) => [...tables].some((table) => section.tables.has(table)));
  return again || repeats || (!meshed && isMirrored(a, b));
}

const isListener = ({ state }: Socket): boolean => state === 'listen';

/** Whether a mesh proxy listens, behind which local addresses may be those of peers. */
function isMeshed(rows: readonly Socket[]): boolean {
  return rows.some((row) => isListener(row) && CAPTURE_PORTS.includes(row.local.port));
}

/** The local addresses; behind a mesh, whose proxy may bear a peer's, those listened on, else the commonest. */
function ownAddresses(rows: readonly Socket[], meshed: boolean): Set<Address> {
  const addresses = rows
    .filter((row) => !meshed || isListener(row))
    .map(({ local }) => local.address);
  const own = new Set(addresses.filter(isSpecific));
  if (!meshed || own.size > 0) return own;
  return new Set(commonestOf(rows.map(({ local }) => local.address).filter(isSpecific)));
}

function isName(address: Address): boolean {
  return /[a-z]/i.test(address) && !address.includes(':');
}

function isSpecific(address: Address): boolean {
  return address !== '*' && !address.startsWith('127.') && address !== '::1' && address !== '::6';
}

function isMirrored(a: readonly Socket[], b: readonly Socket[]): boolean {
  const seen = new Set(a.filter((row) => !isListener(row)).map(fourTuple));
  return b.some(
    (row) =>
      isSpecific(row.local.address) &&
      isSpecific(row.remote.address) &&
      row.local.address !== row.remote.address &&
      seen.has(reversedTuple(row)),
  );
}

function hostOf(group: readonly Section[]): HostListing {
  const { newest, repeated } = newestOf(group);
  const sockets: Socket[] = [];
  const places = new Map<string, number>();
  let duplicates = 0;
  const add = (socket: Socket, isNewest: boolean): void => {
    const key = fourTuple(socket);
    const place = places.get(key) ?? sockets.length;
    const known = sockets[place];
    if (known === undefined && !isNewest) return;
    if (known !== undefined) duplicates += 1;
    if (known === undefined || (known.owner.kind === 'unknown' && isNewest))
      sockets[place] = socket;
    // Of what is no more the newest only the owner is of use.
    else if (known.owner.kind === 'unknown') sockets[place] = { ...known, owner: socket.owner };
    // The listeners on all addresses of IPv4 and of IPv6 are told as one, with whoever waits at either.
    const kept = sockets[place];
    if (isNewest && kept !== undefined && known !== undefined && isListener(socket)) {
      const rxQueueBytes = Math.max(known.rxQueueBytes, socket.rxQueueBytes);
      sockets[place] = { ...kept, rxQueueBytes };
    }
    places.set(key, place);
  };
  for (const socket of mendReflected(mendCutAddresses(rowsOf(newest)))) add(socket, true);
  for (const socket of rowsOf(repeated)) add(socket, false);
  const name = group.find(({ host }) => host !== null)?.host ?? null;
  return {
    ...{ name, sections: newest, earlier: repeated.length, sockets, duplicates, parted: false },
  };
}

/**
 * Rows in which one connection is seen from both ends, at two addresses, are of two hosts: each gets the rows
 * of its address. Wildcard listeners could be of either, and go to none. Tables of the kernel and meshes, in
 * which a proxy may bear a peer's address, are left as they are.
 */
function partedByAddress(host: HostListing): HostListing[] {
  const { sockets, sections } = host;
  const isOfKernel = sections.some(({ tools }) => tools.has('proc'));
  if (isOfKernel || isMeshed(sockets) || !isMirrored(sockets, sockets)) return [host];
  const addresses = [...ownAddresses(sockets, false)];
  if (addresses.length < 2) return [host];
  return addresses.map((address) => ({
    ...host,
    name: address,
    sockets: sockets.filter(({ local }) => local.address === address),
    parted: true,
  }));
}

/** What stands at the end of an address of which only the beginning was printed. */
export const CUT = '…';

/**
 * Gives local addresses that were cut short the same text, the longest beginning: a longer port leaves less room for
 * it. A remote address that looks like the host's own is marked as another one, unless the connection's other end
 * is listed too: nothing says that it is the same.
 */
function mendCutAddresses(rows: readonly Socket[]): readonly Socket[] {
  const beginnings = rows.map(({ local }) => local.address).filter((one) => one.endsWith(CUT));
  const [own] = beginnings.sort((a, b) => b.length - a.length);
  if (own === undefined) return rows;
  const looksOwn = (address: Address): boolean =>
    address.endsWith(CUT) && own.startsWith(address.slice(0, -CUT.length));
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
 * Where a host dials itself by an address that a router translates, such as its public one in a cloud, both ends of the
 * connection name that address: it is the host's own, and nobody else's.
 */
function mendReflected(rows: readonly Socket[]): readonly Socket[] {
  const ends = new Set(
    rows.map(({ local, remote }) => `${remote.address} ${local.port} ${remote.port}`),
  );
  return rows.map((row) => {
    const { local, remote } = row;
    const isOwn = ends.has(`${remote.address} ${remote.port} ${local.port}`);
    return isOwn ? { ...row, remote: { ...remote, address: local.address } } : row;
  });
}
