import { isWildcard, parseHost, toCanonicalAddress } from '../../../common/input/hosts.ts';
import { quote, UsageError } from '../../../common/input/usage-error.ts';
import { parsePort } from '../../../common/input/values.ts';
import type { HostName } from '../../../common/model/settings.ts';

/** The parsed value of one `server.N=` line. */
export interface ServerLine {
  /**
   * The server's host names or IP addresses, without duplicates. A line can list several, separated
   * by `|`.
   */
  readonly hosts: readonly [HostName, ...HostName[]];
  readonly observer: boolean;
  readonly quorumPorts: readonly number[];
  readonly electionPorts: readonly number[];
  /** The client port, such as 2181 in `zk-0:2888:3888;2181`, or null if the line has none. */
  readonly clientPort: number | null;
  /** The port for TLS clients, such as 2281 in `zk-0:2888:3888;;2281` (ZOOKEEPER-4276). */
  readonly secureClientPort: number | null;
}

/**
 * Parses `host:quorumPort:electionPort[:type][|…][;[client][;secureClient]]`, like ZooKeeper's
 * `QuorumPeer.QuorumServer`. Container images list the local server as 0.0.0.0 or ::, so a wildcard
 * host becomes `podName`. Throws if the value is invalid.
 */
export function parseServerLine(value: string, podName: string): ServerLine {
  const [servers = '', client = '', secureClient = '', ...more] = value.split(';');
  if (more.length > 0) {
    throw new UsageError(
      `the server entry ${quote(value)} has more than two semicolons; expected at most a client address and a TLS client address, as in zk-0.zk:2888:3888;2181;2281`,
    );
  }
  const [first, ...others] = servers
    .split('|')
    .map((one) => parseServerAddress(one.trim(), podName));
  if (first === undefined)
    throw new UsageError(`the server entry ${quote(value)} has no host name or IP address`);
  const all = [first, ...others];
  const types = new Set(all.flatMap(({ type }) => (type === null ? [] : [type])));
  if (types.size > 1) {
    throw new UsageError(
      'the server is marked as both participant and observer; use the same type for all of its addresses',
    );
  }
  const further = new Map(others.map(({ host }) => [host.name, host]));
  further.delete(first.host.name);
  return {
    hosts: [first.host, ...further.values()],
    observer: types.has('observer'),
    quorumPorts: [...new Set(all.map(({ quorumPort }) => quorumPort))],
    electionPorts: [...new Set(all.map(({ electionPort }) => electionPort))],
    clientPort: parseClientPort(client.trim()),
    secureClientPort: parseClientPort(secureClient.trim()),
  };
}

function parseServerAddress(text: string, podName: string) {
  const [, host, quorum, election, type = null] =
    /^(\[[^\]]*\]|[^:[\]]+):(\d+):(\d+)(?::\s*(\w+)?)?$/.exec(text) ?? [];
  if (host === undefined || quorum === undefined || election === undefined) {
    throw new UsageError(
      `invalid server address ${quote(text)}; expected HOST:QUORUM_PORT:ELECTION_PORT, such as zk-0.zk:2888:3888 or [fd00::1]:2888:3888`,
    );
  }
  if (type !== null && !/^(?:participant|observer)$/i.test(type)) {
    throw new UsageError(`invalid server type ${quote(type)}; expected participant or observer`);
  }
  const quorumPort = parsePort(quorum);
  const electionPort = parsePort(election);
  if (quorumPort === electionPort) {
    throw new UsageError(
      `port ${quorumPort} is used as both the quorum port and the election port; use two different ports`,
    );
  }
  const kind = type?.toLowerCase() ?? null;
  return { host: parseHostOrSelf(host.trim(), podName), type: kind, quorumPort, electionPort };
}

/** Parses `[address:]port`, or returns null for an empty field. The address is validated but not used. */
function parseClientPort(text: string): number | null {
  if (text === '') return null;
  const [, host, port] = /^(?:(\[[^\]]*\]|[^:[\]]+):)?\s*(\d+)$/.exec(text) ?? [];
  if (port === undefined) {
    throw new UsageError(
      `invalid client address ${quote(text)}; expected PORT or HOST:PORT, such as 2181, 0.0.0.0:2181 or [::]:2181`,
    );
  }
  if (host !== undefined && !isAnyAddress(host.trim())) parseHost(host.trim());
  return parsePort(port);
}

function isAnyAddress(host: string): boolean {
  const normal = toCanonicalAddress(host);
  return normal !== null && isWildcard(normal);
}

function parseHostOrSelf(text: string, podName: string): HostName {
  return isAnyAddress(text)
    ? { name: podName, literal: toCanonicalAddress(podName) !== null }
    : parseHost(text);
}
