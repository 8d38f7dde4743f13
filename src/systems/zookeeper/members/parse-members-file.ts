import { isDeepStrictEqual } from 'node:util';
import { normalizeHostName } from '../../../common/input/hosts.ts';
import { quote, UsageError } from '../../../common/input/usage-error.ts';
import { parsePort, validatePortOverrides } from '../../../common/input/values.ts';
import { stripDomain } from '../../../common/model/member-names.ts';
import {
  type Heartbeat,
  listConfigurablePorts,
  OBSERVER_RELAY_PORT_ROLE,
  type PortOverride,
  type Profile,
} from '../../../common/model/profile.ts';
import type {
  ConfiguredEnsembleMember,
  Ensemble,
  QuorumVerifier,
} from '../../../common/model/settings.ts';
import { getProperty, type Property, readProperties } from './properties.ts';
import { parseServerLine, type ServerLine } from './server-line.ts';
import { parseVoteWeights } from './vote-weights.ts';

export type MembersFileParseResult =
  | {
      readonly kind: 'members';
      readonly ensemble: Extract<Ensemble, { kind: 'members' }>;
      readonly ports: ConfigFilePorts;
    }
  /** `problem` is a one-line message that names the invalid line and the fix. */
  | { readonly kind: 'invalid'; readonly problem: string };

/**
 * The ports in a ZooKeeper configuration file. A field is empty or null if the file does not set
 * it.
 */
interface ConfigFilePorts {
  readonly quorum: readonly number[];
  readonly election: readonly number[];
  /**
   * This member's client port, or the client ports of all members if this member cannot be
   * identified.
   */
  readonly client: readonly number[];
  /** The port for TLS clients (`secureClientPort` in zoo.cfg, or the last field of a `server.N` line). */
  readonly secureClient: number | null;
  /** The port on which followers serve non-voting members (`observerMasterPort` in zoo.cfg). */
  readonly observerMaster: number | null;
}

/**
 * Parses the members, the quorum rule and the ports from a ZooKeeper configuration file. An invalid
 * server line fails the whole file, because skipping the line would change the majority.
 *
 * For a dynamic configuration file, pass the settings of the main zoo.cfg as `staticProperties`.
 */
export function parseMembersFile(
  text: string,
  podName: string,
  staticProperties: readonly Property[] = [],
): MembersFileParseResult {
  // If zoo.cfg sets `dynamicConfigFile`, ZooKeeper takes the servers, groups and weights only from
  // that file, so those keys of zoo.cfg are dropped.
  const inherited = staticProperties.filter(
    ({ key }) => !/^(?:server\.|group|weight|dynamicConfigFile$)/.test(key),
  );
  const properties = [...inherited, ...readProperties(text)];
  try {
    const servers = parseServers(properties, podName);
    if (servers.length === 0) throw new UsageError(explainMissingServers(properties));
    rejectDuplicates(servers);
    if (servers.every(({ entry }) => entry.observer)) {
      throw new UsageError(
        'all servers in the file are observers; at least one server must be a participant (a voting member)',
      );
    }
    const verifier = parseVerifier(properties, servers);
    const leaderServes = getProperty(properties, 'leaderServes');
    const sslQuorum = getProperty(properties, 'sslQuorum');
    const heartbeat = parseHeartbeat(properties);
    const clientLimit = getProperty(properties, 'maxClientCnxns') ?? '';
    return {
      kind: 'members',
      ensemble: {
        kind: 'members',
        members: servers.map(({ entry }) => toMember(entry)),
        ...(verifier === null ? {} : { verifier }),
        // ZooKeeper treats every value of `leaderServes` other than "no" as yes (`Leader.java`).
        ...(leaderServes === null ? {} : { leaderServes: leaderServes !== 'no' }),
        ...(sslQuorum === null ? {} : { hasQuorumTls: /^true$/i.test(sslQuorum.trim()) }),
        ...(heartbeat === null ? {} : { heartbeat }),
        ...(/^\d{1,10}$/.test(clientLimit) ? { maxClientConnections: Number(clientLimit) } : {}),
      },
      ports: parsePorts(properties, servers, podName),
    };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { kind: 'invalid', problem: explainTrailingComment(properties, error) ?? error.message };
  }
}

/**
 * Returns a more helpful error message if the invalid line ends in a comment, as in
 * `clientPort=2181 # clients`, and null otherwise. Java treats such a comment as part of the value.
 */
function explainTrailingComment(
  properties: readonly Property[],
  { message }: UsageError,
): string | null {
  const at = properties.findLast(({ line }) => message.startsWith(`line ${line}: `));
  if (at === undefined || !/\s[#!]/.test(at.value)) return null;
  return `line ${at.line}: ${at.key} has a trailing comment, which Java treats as part of the value; move it to a separate line`;
}

/**
 * Converts the ports in zoo.cfg to overrides for the default ports. `given` names the ports that
 * the user set with `--ports`, such as `client`. Those ports are not overridden. Throws if a port
 * number is used twice.
 */
export function resolveConfigFilePorts(
  profile: Profile,
  ports: ConfigFilePorts,
  given: readonly string[],
): PortOverride {
  if (!hasQuorumAndElectionPorts(profile)) return new Map();
  const roles = new Map(listConfigurablePorts(profile).map((spec) => [spec.role, spec.ports]));
  const client = mergeClientPorts(ports, roles.get('client') ?? []);
  const relay = ports.observerMaster === null ? [] : [ports.observerMaster];
  const override = new Map(
    Object.entries({
      quorum: ports.quorum,
      election: ports.election,
      client,
      [OBSERVER_RELAY_PORT_ROLE]: relay,
    }).filter(([role, numbers]) => roles.has(role) && !given.includes(role) && numbers.length > 0),
  );
  validatePortOverrides(profile, override);
  return override;
}

/**
 * Returns an error message if a reloaded zoo.cfg uses a port that the sidecar does not monitor, and
 * null otherwise. The monitored ports are fixed at startup.
 */
export function getUnmonitoredPortError(
  profile: Profile,
  ports: ConfigFilePorts,
  given: readonly string[],
): string | null {
  if (!hasQuorumAndElectionPorts(profile)) return null;
  for (const { role, ports: watched } of profile.ports) {
    if (given.includes(role)) continue;
    const named = groupPortsByRole(ports).get(role) ?? [];
    const other = named.find((port) => !watched.includes(port));
    if (other !== undefined) {
      return `the new ${role} port ${other} is not among the monitored ports (${watched.join(', ')}), so the previous member list stays in use; restart the quorum-probe sidecar to apply the change`;
    }
  }
  return null;
}

/**
 * Returns true if the profile has both a `quorum` and an `election` port, so that the ports in a
 * zoo.cfg apply to it.
 */
function hasQuorumAndElectionPorts({ ports }: Profile): boolean {
  return ['quorum', 'election'].every((role) => ports.some((spec) => spec.role === role));
}

function groupPortsByRole(ports: ConfigFilePorts): ReadonlyMap<string, readonly number[]> {
  const client = [...ports.client, ...(ports.secureClient === null ? [] : [ports.secureClient])];
  return new Map(Object.entries({ quorum: ports.quorum, election: ports.election, client }));
}

/**
 * Merges the client ports from zoo.cfg with the default client ports (`known`). The plaintext port
 * comes first. The default TLS port is kept unless zoo.cfg sets `secureClientPort`.
 */
function mergeClientPorts(
  { client, secureClient }: ConfigFilePorts,
  known: readonly number[],
): readonly number[] {
  if (client.length === 0 && secureClient === null) return [];
  const further = secureClient === null ? known.slice(client.length > 0 ? 1 : 0) : [secureClient];
  return [...new Set([...client, ...further])];
}

interface Server {
  readonly line: number;
  readonly id: string;
  readonly entry: ServerLine;
}

/** This is also the limit of `--replicas`. Each member costs memory, and the image's heap is small. */
const MAX_SERVERS = 1_000;

function parseServers(properties: readonly Property[], podName: string): readonly Server[] {
  const lines = properties.filter(({ key }) => key.startsWith('server.'));
  if (lines.length > MAX_SERVERS) {
    throw new UsageError(
      `the file lists ${lines.length} servers, but at most ${MAX_SERVERS} are supported; check the script that writes it`,
    );
  }
  return lines.map(({ line, key, value }) => {
    const id = key.slice('server.'.length);
    if (!/^\d{1,19}$/.test(id)) {
      throw new UsageError(
        `line ${line}: the key ${quote(key)} has no numeric server ID; expected a key such as server.1`,
      );
    }
    return {
      line,
      id: String(BigInt(id)),
      entry: runWithLineNumber(line, () => parseServerLine(value, podName)),
    };
  });
}

function runWithLineNumber<T>(line: number, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`line ${line}: ${error.message}`) : error;
  }
}

/**
 * Parses the zoo.cfg settings that change how ZooKeeper counts a quorum, or returns null if it uses
 * a simple majority. `oraclePath` (an external tie-breaker) takes precedence over weighted groups,
 * and has an effect only with exactly two voting members.
 */
function parseVerifier(
  properties: readonly Property[],
  servers: readonly Server[],
): QuorumVerifier | null {
  if (getProperty(properties, 'oraclePath') !== null) {
    return servers.filter(({ entry }) => !entry.observer).length === 2 ? { kind: 'oracle' } : null;
  }
  const weights = parseVoteWeights(
    properties,
    servers.map(({ id, entry }) => ({ id, name: entry.hosts[0].name, observer: entry.observer })),
  );
  return weights === null ? null : { kind: 'weights', ...weights };
}

function explainMissingServers(properties: readonly Property[]): string {
  const dynamic = getProperty(properties, 'dynamicConfigFile');
  return dynamic === null
    ? 'the file has no server.N= lines; use a zoo.cfg or dynamic configuration file that lists the ZooKeeper servers, or --ensemble-size 1 for a standalone server'
    : `the file has no server.N= lines, and its dynamicConfigFile ${quote(dynamic)} cannot be read; mount that file's directory in this container`;
}

function toMember({ hosts: [first, ...also], observer }: ServerLine): ConfiguredEnsembleMember {
  return { ...first, observer, ...(also.length > 0 ? { also } : {}) };
}

function parsePorts(
  properties: readonly Property[],
  servers: readonly Server[],
  podName: string,
): ConfigFilePorts {
  const pod = stripDomain(normalizeHostName(podName));
  const isOwn = ({ entry }: Server): boolean =>
    entry.hosts.some(
      ({ name, literal }) =>
        name === podName || (!literal && stripDomain(normalizeHostName(name)) === pod),
    );
  const own = servers.filter(isOwn);
  const candidates = own.length > 0 ? own : servers;
  const ports = candidates.flatMap(({ entry }) => entry.clientPort ?? []);
  const [securePort = null] = candidates.flatMap(({ entry }) => entry.secureClientPort ?? []);
  const written = parsePortProperty(properties, 'clientPort');
  return {
    quorum: collectPorts(servers, ({ quorumPorts }) => quorumPorts),
    election: collectPorts(servers, ({ electionPorts }) => electionPorts),
    client: ports.length > 0 || written === null ? [...new Set(ports)] : [written],
    observerMaster: parsePortProperty(properties, 'observerMasterPort'),
    secureClient: parsePortProperty(properties, 'secureClientPort') ?? securePort,
  };
}

function collectPorts(
  servers: readonly Server[],
  select: (entry: ServerLine) => readonly number[],
): number[] {
  return [...new Set(servers.flatMap(({ entry }) => select(entry)))];
}

/**
 * Parses a port setting such as `clientPort`. Returns null if it is unset or 0, which disables the
 * port.
 */
function parsePortProperty(properties: readonly Property[], key: string): number | null {
  const property = properties.findLast((one) => one.key === key);
  if (property === undefined || /^0+$/.test(property.value)) return null;
  return runWithLineNumber(property.line, () => parsePort(property.value));
}

function rejectDuplicates(servers: readonly Server[]): void {
  const byId = new Map<string, Server>();
  const byHost = new Map<string, Server>();
  for (const server of servers) {
    const { line, id, entry } = server;
    const same = byId.get(id);
    if (same !== undefined) {
      throw new UsageError(
        `line ${line}: server.${id} is already defined on line ${same.line}; remove one of the two lines`,
      );
    }
    byId.set(id, server);
    for (const { name } of entry.hosts) {
      const earlier = byHost.get(normalizeHostName(name));
      if (earlier !== undefined) {
        throw new UsageError(
          isDeepStrictEqual(earlier.entry.electionPorts, entry.electionPorts)
            ? `line ${line}: host ${quote(name)} is already listed on line ${earlier.line}; remove one of the two lines`
            : `line ${line}: host ${quote(name)} is already listed on line ${earlier.line}; quorum-probe identifies servers by address, so each server needs its own host name or IP address`,
        );
      }
      byHost.set(normalizeHostName(name), server);
    }
  }
}

/**
 * ZooKeeper's default for `tickTime`, its unit for heartbeats and timeouts (`DEFAULT_TICK_TIME` in
 * `ZooKeeperServer`).
 */
const DEFAULT_TICK_MS = 3_000;
/**
 * The heartbeat timeout in ticks that is assumed if zoo.cfg has no `syncLimit`. ZooKeeper has no
 * default, so the value comes from its `zoo_sample.cfg`.
 */
const FALLBACK_SYNC_LIMIT = 5;

/**
 * Derives the heartbeat interval and timeout from `tickTime` and `syncLimit`. The leader pings its
 * followers and observers every half tick, and either side disconnects after `syncLimit` ticks
 * without a message. Returns null if the file sets neither value, or if a value is invalid.
 */
function parseHeartbeat(
  properties: readonly Property[],
): Pick<Heartbeat, 'everyMs' | 'timeoutMs'> | null {
  const tick = getProperty(properties, 'tickTime');
  const limit = getProperty(properties, 'syncLimit');
  if (tick === null && limit === null) return null;
  const tickMs = tick === null ? DEFAULT_TICK_MS : parsePositiveInteger(tick);
  const ticks = limit === null ? FALLBACK_SYNC_LIMIT : parsePositiveInteger(limit);
  return tickMs === null || ticks === null
    ? null
    : { everyMs: Math.max(1, Math.floor(tickMs / 2)), timeoutMs: ticks * tickMs };
}

function parsePositiveInteger(value: string): number | null {
  return /^[1-9]\d{0,6}$/.test(value) ? Number(value) : null;
}
