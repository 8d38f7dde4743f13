import type { PortOverride } from '../../common/model/profile.ts';
import { listConfigurablePorts, type Profile } from '../../common/model/profile.ts';
import type { VoterWeight } from '../../common/model/vote-weights.ts';
import { CLI_RULES } from '../../systems/cli.ts';
import type { DetectionRules } from '../../systems/shared/detection.ts';
import { type ContainerSummary, matchesContainer } from './containers.ts';

/**
 * A server setting from an environment variable, an argument or a configuration file. The key is
 * normalized to lower case with dots, so `APP_LISTEN_PEER_URLS` and `--listen-peer-urls` both end
 * in `listen.peer.urls`.
 */
export interface ServerConfigSetting {
  readonly key: string;
  /** The key in its original spelling. */
  readonly name: string;
  readonly value: string;
  /** Present if a script computes the value, so that `value` has only pieces of it. */
  readonly isComputed?: true;
}

function getDetectionRules(profile: string): DetectionRules {
  return CLI_RULES.get(profile)?.detection ?? { containers: [], ports: {} };
}

/** A port as a container declares it. */
export interface DeclaredPort {
  readonly name: string;
  readonly port: number;
}

/** Another container in the server's pod. */
interface NeighborContainer extends ContainerSummary {
  readonly declared: readonly DeclaredPort[];
}

interface DetectedPorts {
  /**
   * The detected ports that differ from the system's defaults, keyed by purpose, such as `client`.
   */
  readonly ports: PortOverride;
  /** Whether any setting or container port identified a port of the server. */
  readonly isDeclared: boolean;
  /**
   * Container ports that appear to belong to the server, but whose purpose, such as client or peer
   * traffic, could not be determined.
   */
  readonly unclear: readonly number[];
  /** Port settings whose values contain a variable that is expanded only at run time. */
  readonly unresolved: readonly (readonly [role: string, name: string])[];
}

/**
 * Determines which ports the server uses from its configuration (`groups`) and its container ports
 * (`declared`). The configuration takes precedence because container ports are only informational.
 * An earlier group overrides a later one.
 */
export function readDeclaredPorts(
  profile: Profile,
  groups: readonly (readonly ServerConfigSetting[])[],
  declared: readonly DeclaredPort[],
  neighbors: readonly NeighborContainer[] = [],
): DetectedPorts {
  const rules = getDetectionRules(profile.name);
  const settings = groups.flat();
  // A loop computes the hosts of a member list, but usually states their ports.
  const { listed } = parseVoters(profile.name, settings);
  const found = new Map<string, readonly number[]>();
  /**
   * Assigns port numbers to a role such as `client`, unless the role already has some. Numbers that
   * belong to another role are skipped.
   */
  const assign = (role: string, ports: readonly number[]): void => {
    const taken = [...found.values()].flat();
    const free = [...new Set(ports)].filter(
      (port) => port > 0 && port < 65_536 && !taken.includes(port),
    );
    if (free.length > 0 && !found.has(role)) found.set(role, free);
  };
  const roles = listConfigurablePorts(profile).map(({ role }) => ({ role, ...rules.ports[role] }));
  for (const { role, key } of roles) {
    for (const group of groups) assign(role, parsePortSettings(group, key));
    const dialled = listed.flatMap(({ ports }) => ports.get(role) ?? []);
    assign(role, dialled);
    assign(role, findListenerPorts(role, profile.name, settings));
  }
  for (const { role, name } of roles) {
    assign(role, listNamedPorts(declared, name));
  }
  for (const { role, name, neighbor = [] } of roles) {
    const offered = neighbors
      .filter((container) => neighbor.some((matcher) => matchesContainer(matcher, container)))
      .flatMap((container) => container.declared)
      .filter((entry) => !AUXILIARY_PORT_NAMES.test(entry.name))
      .filter(
        ({ port }) =>
          !profile.ports.some((spec) => spec.role !== role && spec.ports.includes(port)),
      );
    assign(role, offered.length === 1 ? listPortNumbers(offered) : listNamedPorts(offered, name));
  }
  for (const { role, offset: [of, by] = ['', 0] } of roles) {
    const [base] = typeof of === 'string' ? (found.get(of) ?? []) : parsePortSettings(settings, of);
    if (base !== undefined) assign(role, [base + by]);
  }
  const undeclared = profile.ports.filter(
    ({ role, ports, listens }) =>
      listens !== 'optional' &&
      !found.has(role) &&
      !declared.some(({ port }) => ports.includes(port)),
  );
  const known = profile.ports.flatMap(({ ports }) => ports);
  const taken = [...known, ...[...found.values()].flat()];
  const left = declared.filter(
    ({ name, port }) => !taken.includes(port) && !AUXILIARY_PORT_NAMES.test(name),
  );
  return {
    ports: new Map(
      listConfigurablePorts(profile).flatMap(({ role, ports }) => {
        const detected = found.get(role) ?? [];
        return detected.some((port) => !ports.includes(port)) ? [[role, detected] as const] : [];
      }),
    ),
    isDeclared: found.size > 0 || declared.some(({ port }) => known.includes(port)),
    unclear: undeclared.length > 0 && left.length >= undeclared.length ? listPortNumbers(left) : [],
    unresolved: roles.flatMap(({ role, key }) => {
      const open = settings.find(
        (entry) => key?.test(entry.key) && VARIABLE_REFERENCE.test(entry.value),
      );
      return open === undefined || found.has(role) ? [] : [[role, open.name] as const];
    }),
  };
}

/** The prefix `tcp-` is ignored, because it only tells a service mesh which protocol the port uses. */
function listNamedPorts(ports: readonly DeclaredPort[], name: RegExp | undefined): number[] {
  return listPortNumbers(ports.filter((entry) => name?.test(entry.name.replace(/^tcp-/, ''))));
}

function listPortNumbers(ports: readonly DeclaredPort[]): number[] {
  return ports.map(({ port }) => port);
}

const VARIABLE_REFERENCE = /\$[({\w]/;

/**
 * Matches the names of container ports that are unrelated to the quorum, such as metrics and admin
 * ports.
 */
const AUXILIARY_PORT_NAMES = /metric|prom|jmx|admin|monitor|health|debug|http|agent|exporter|stats/;

/**
 * Extracts the non-loopback ports from values such as `2181`, `[::]:8200` or
 * `http://a:2380,http://b:2381`. A range such as `9200-9300` yields its first port.
 */
function parsePortSettings(
  settings: readonly ServerConfigSetting[],
  key: RegExp | undefined,
): number[] {
  return settings
    .filter((entry) => key?.test(entry.key))
    .flatMap(({ value }) => {
      const alone = /^\s*(\d{1,5})(?:-\d+)?\s*$/.exec(value);
      return alone === null
        ? [...value.matchAll(/(?<!localhost|127\.0\.0\.1):(\d{1,5})(?=$|[\s,;/'"\]])/g)]
        : [alone];
    })
    .map(([, port]) => Number(port));
}

/** Lists the names of the listeners between the members, in a system whose users can rename them. */
export function listPeerListeners(
  profile: string,
  settings: readonly ServerConfigSetting[],
): string[] {
  const { listeners } = getDetectionRules(profile);
  if (listeners === undefined) return [];
  const { key, defaultName } = listeners.named;
  return (settings.find((entry) => key.test(entry.key))?.value ?? defaultName).split(/[\s,]+/);
}

function findListenerPorts(
  role: string,
  profile: string,
  settings: readonly ServerConfigSetting[],
): number[] {
  const { listeners } = getDetectionRules(profile);
  const findValue = (key: RegExp) => settings.find((entry) => key.test(entry.key))?.value;
  const text = listeners === undefined ? undefined : findValue(listeners.key);
  if (listeners === undefined || text === undefined) return [];
  const { named, defaultRole, internalKey } = listeners;
  const all = [...text.matchAll(/([\w-]+):\/\/[^,:]*:(\d+)/g)].map(([, name = '', port]) => ({
    name,
    port: Number(port),
  }));
  const names = listPeerListeners(profile, settings);
  const others = all.filter(({ name }) => !names.includes(name));
  const outside = others.filter(({ name }) => name !== findValue(internalKey));
  const byRole = new Map([
    [named.role, all.filter(({ name }) => names.includes(name))],
    [defaultRole, outside.length > 0 ? outside : others],
  ]);
  return (byRole.get(role) ?? []).map(({ port }) => port);
}

interface DeclaredVoters {
  /** The members that the server's configuration lists, without duplicates. */
  readonly listed: readonly DeclaredVoter[];
  /** True if `listed` contains all voting members, and false if it may contain only seed nodes. */
  readonly isComplete: boolean;
  /**
   * The number of voting members according to a server setting such as `bootstrap_expect`,
   * or null if there is no such setting.
   */
  readonly expected: number | null;
}

interface DeclaredVoter {
  readonly host: string;
  /** The member's further hosts, if it is on several networks. */
  readonly otherHosts: readonly string[];
  readonly isObserver: boolean;
  readonly ports: PortOverride;
}

export function readDeclaredVoters(
  profile: string,
  settings: readonly ServerConfigSetting[],
): DeclaredVoters {
  return parseVoters(
    profile,
    settings.filter(({ isComputed }) => !isComputed),
  );
}

function parseVoters(profile: string, settings: readonly ServerConfigSetting[]): DeclaredVoters {
  const { voters, voterHosts, seeds, count } = getDetectionRules(profile);
  const allVoters = [voters, voterHosts]
    .map((list) => parseMemberList(list, settings))
    .find((members) => members.length > 0);
  const listed = allVoters ?? parseMemberList(seeds, settings);
  const counted = settings.find((entry) => count?.test(entry.key) && /^\d+$/.test(entry.value));
  return {
    listed: [...new Map(listed.map((entry) => [entry.host, entry])).values()],
    isComplete: allVoters !== undefined,
    expected: counted === undefined ? null : Number(counted.value),
  };
}

/**
 * Describes the setting that makes a server a non-voter, such as `PROCESS_ROLES is broker`.
 * Returns null if there is none.
 */
export function findNonVoterSetting(
  profile: string,
  settings: readonly ServerConfigSetting[],
): string | null {
  const found = (getDetectionRules(profile).noVote ?? []).flatMap(({ key, value, unless }) =>
    unless !== undefined && settings.some((entry) => unless.test(entry.key))
      ? []
      : settings.filter(
          (entry) =>
            key.test(entry.key) && value.test(entry.value) && !VARIABLE_REFERENCE.test(entry.value),
        ),
  );
  const [first] = found;
  if (first === undefined) return null;
  const { name } = first;
  const value = first.value.replace(/^[\s,[\]]+|[\s,[\]]+$/g, '');
  if (value === '') return `${name} is empty`;
  return /^[\w.,: -]+$/.test(value) ? `${name} is ${value}` : `${name} is set`;
}

export type MissingQuorum = Pick<NonNullable<DetectionRules['noQuorum']>, 'reason' | 'gateRemedy'>;

/**
 * Explains why servers with these settings form no quorum. Returns null if they may form one, which
 * includes the case that one of the pod's `commands` changes the setting at startup.
 */
export function explainMissingQuorum(
  profile: string,
  settings: readonly ServerConfigSetting[],
  commands: readonly string[],
): MissingQuorum | null {
  const { noQuorum } = getDetectionRules(profile);
  if (noQuorum === undefined || commands.some((text) => noQuorum.unless.test(text))) return null;
  const hasSetting = (pattern: RegExp) =>
    settings.some(({ key, value }) => pattern.test(`${key}.${value}`));
  return hasSetting(noQuorum.setting) && !hasSetting(noQuorum.unless) ? noQuorum : null;
}

/** Returns true if the settings state that the leader serves no clients. */
export function declaresDedicatedLeader(
  profile: string,
  settings: readonly ServerConfigSetting[],
): boolean {
  const rule = getDetectionRules(profile).dedicatedLeader;
  return settings.some(({ key, value }) => rule?.key.test(key) && rule.value.test(value));
}

/** Returns the name of the setting that configures an external tiebreaker, or null if there is none. */
export function findTiebreakerSetting(
  profile: string,
  settings: readonly ServerConfigSetting[],
): string | null {
  const { tiebreaker } = getDetectionRules(profile);
  return settings.find(({ key, value }) => tiebreaker?.test(key) && value !== '')?.name ?? null;
}

/** Explains as a clause why a server can keep serving without a majority. Returns `null` if it cannot. */
export function explainServiceWithoutMajority(
  profile: string,
  settings: readonly ServerConfigSetting[],
): string | null {
  const { reason = null, setting } = getDetectionRules(profile).servesWithoutMajority ?? {};
  const isEnabled = settings.some(({ key, value }) => setting?.test(key) && /^true$/i.test(value));
  return setting === undefined || isEnabled ? reason : null;
}

/** Reads the group and weight of each voter, keyed by host. The result is empty if every voter has one vote. */
export function readDeclaredWeights(
  profile: string,
  settings: readonly ServerConfigSetting[],
): ReadonlyMap<string, VoterWeight> {
  const { weights: rule, voters } = getDetectionRules(profile);
  if (rule === undefined) return new Map();
  const findById = (pattern: RegExp, id: string) =>
    settings.filter(({ key }) => pattern.exec(key)?.[1] === id);
  const getWeight = (id: string): number => {
    const stated = findById(rule.weight, id).find(({ value }) => /^\d{1,9}$/.test(value));
    return Number(stated?.value ?? 1);
  };
  // A setting can be found twice, so groups are identified by their names.
  const groups = new Map(
    settings
      .filter(({ key, value }) => rule.group.test(key) && /^\d+(?::\d+)*$/.test(value))
      .map(({ key, value }) => [key, value.split(':')]),
  );
  return new Map(
    [...groups.values()].flatMap((ids, group) => {
      const groupWeight = ids.reduce((sum, id) => sum + getWeight(id), 0);
      return ids.flatMap((id) =>
        parseMemberList(voters, findById(rule.id, id))
          .filter(({ isObserver }) => !isObserver)
          .map(({ host }) => [host, { group, weight: getWeight(id), groupWeight }] as const),
      );
    }),
  );
}

function parseMemberList(
  list: DetectionRules['voters'],
  settings: readonly ServerConfigSetting[],
): DeclaredVoter[] {
  return settings
    .filter(({ key }) => list?.key.test(key))
    .flatMap(({ value }) =>
      groupMatchesByMember(value.matchAll(new RegExp(list?.entry ?? '', 'g'))),
    )
    .map((matches): DeclaredVoter => {
      const addresses = matches.map(parseMemberAddress);
      const [host = '', ...otherHosts] = new Set(addresses.map((address) => address.host));
      const portsByRole = Map.groupBy(
        addresses.flatMap(({ ports }) => ports),
        ({ role }) => role,
      );
      return {
        host,
        otherHosts,
        isObserver: addresses.some(({ isObserver }) => isObserver),
        ports: new Map([...portsByRole].map(([role, all]) => [role, all.map(({ port }) => port)])),
      };
    });
}

/** Groups the addresses in a member list by the member to which they belong. */
function groupMatchesByMember(matches: Iterable<RegExpExecArray>): RegExpExecArray[][] {
  const members: RegExpExecArray[][] = [];
  let previousEnd = -1;
  for (const match of matches) {
    if (match.groups?.['continued'] !== undefined && match.index === previousEnd)
      members.at(-1)?.push(match);
    else members.push([match]);
    previousEnd = match.index + match[0].length;
  }
  return members;
}

function parseMemberAddress({ groups = {} }: RegExpExecArray) {
  const { host = '', observer, continued: _, ...ports } = groups;
  return {
    host,
    isObserver: observer !== undefined,
    ports: Object.entries(ports).flatMap(([role, port]) =>
      port === undefined ? [] : [{ role, port: Number(port) }],
    ),
  };
}

/** Returns true if a setting enables TLS between the members, and no other setting contradicts it. */
export function declaresQuorumTls(
  profile: string,
  settings: readonly ServerConfigSetting[],
): boolean {
  const rule = getDetectionRules(profile).quorumTls;
  const stated = settings.filter(({ key }) => rule?.key.test(key));
  return stated.length > 0 && stated.every(({ value }) => rule?.value.test(value));
}
