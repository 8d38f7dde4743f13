import { parsePort } from './endpoint.ts';
import type { SocketCommandFilters, SocketLineFilter } from './filters.ts';

/** Matches `-i` and its address, as in `-iTCP`, `-nPiTCP` and `-i TCP`. */
const INTERNET_OPTION = /(?<=^| )-([A-Za-z]*?)i(?: (?!-))?(\S*)/g;

/**
 * Determines from the arguments of `lsof` which sockets it prints. Without `-a`, `lsof` prints
 * sockets that match any of its selection options. It prints other users' sockets only if it runs
 * as root.
 */
export function parseLsofArguments(args: readonly string[], isRoot: boolean): SocketCommandFilters {
  const line = args.join(' ');
  const addresses = [...line.matchAll(INTERNET_OPTION)].map(([, , address = '']) => address);
  const options = line.replace(INTERNET_OPTION, '-$1');
  const states =
    /(?<=^| )-[A-Za-z]*?s ?TCP:(\S+)/i.exec(options)?.[1]?.toUpperCase().split(',') ?? [];
  const usesAnd = /(?<=^| )-[A-Za-z]*a/.test(options);
  const selectsProcesses = /(?<=^| )-[^\ss]*[pcu]/.test(options);
  const isSomeProcesses = !isRoot || (selectsProcesses && (usesAnd || addresses.length === 0));
  const family = addresses.some((address) => /^[46]/.test(address)) ? 'one-family' : null;
  const selectsAllPorts =
    addresses.length === 0 || addresses.some((address) => /^[46]?(?:tcp)?$/i.test(address));
  return {
    listeners: selectsState(states, 'LISTEN'),
    connections: selectsState(states, 'ESTABLISHED'),
    part: isSomeProcesses ? 'some-processes' : family,
    filters: selectsAllPorts ? [] : [combineWithOr(addresses.map(parseInternetAddress))],
  };
}

/**
 * Returns true if `lsof -sTCP:STATES` prints sockets in the given state. The option lists either
 * the states to include or, each with a leading `^`, the states to exclude.
 */
function selectsState(states: readonly string[], state: string): boolean {
  const isExclusion = states.every((name) => name.startsWith('^'));
  return isExclusion ? !states.includes(`^${state}`) : states.includes(state);
}

function combineWithOr(filters: readonly SocketLineFilter[]): SocketLineFilter {
  return filters.includes(null) ? null : (row) => filters.some((filter) => filter?.(row));
}

/**
 * Converts the argument of `lsof -i`, `[46][TCP][@HOST][:PORTS]`, to a filter that accepts a socket
 * if its local or remote endpoint matches.
 */
function parseInternetAddress(text: string): SocketLineFilter {
  const match = /^[46]?(tcp|udp)?(?:@([\d.]+))?(?::([\w,-]+))?$/i.exec(text);
  if (match === null) return null;
  const [, protocol = 'tcp', host, ports = '0-65535'] = match;
  if (protocol.toLowerCase() === 'udp') return () => false;
  return combineWithOr(ports.split(',').map((range) => parsePortRange(range, host)));
}

function parsePortRange(range: string, host: string | undefined): SocketLineFilter {
  const [first, last = first] = (/^\d+-\d+$/.test(range) ? range.split('-') : [range]).map(
    parsePort,
  );
  if (typeof first !== 'number' || typeof last !== 'number') return null;
  return ({ local, remote }) =>
    [local, remote].some(
      ({ address, port }) =>
        (host === undefined || address === host) && first <= port && port <= last,
    );
}
