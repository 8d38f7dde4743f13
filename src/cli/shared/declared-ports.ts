/** Reads a server's ports from its settings and its container. */

import {
  listConfigurablePorts,
  type PortOverride,
  type Profile,
} from '../../common/model/profile.ts';
import { type ContainerSummary, matchesContainer } from './containers.ts';
import { parseVoters } from './declared-voters.ts';
import {
  getDetectionRules,
  type ServerConfigSetting,
  VARIABLE_REFERENCE,
} from './from-settings.ts';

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
