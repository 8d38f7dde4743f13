import {
  getPortSpec,
  overridePorts,
  type PortOverride,
  type Profile,
} from '../../common/model/profile.ts';
import type { Socket } from '../../common/model/socket.ts';
import { PROFILES, SYSTEMS } from '../../systems/index.ts';

/** The address and owner of a listening socket, which are used to detect the clustered system. */
export type Listener = Pick<Socket, 'local' | 'owner'>;

/** The result of detecting a system from the listening ports of one or more members. */
export type SystemDetectionFromPorts =
  /**
   * Exactly one clustered system matches. `by` tells the user which listening ports identified it.
   */
  | {
      readonly kind: 'known';
      readonly name: string;
      readonly by: string;
      /**
       * The ports that the detected operator or chart uses, if they differ from the system's
       * defaults.
       */
      readonly ports?: PortOverride;
    }
  /** Several systems match, or the ports could belong to another program. `why` names the ports. */
  | {
      readonly kind: 'unclear';
      readonly profiles: readonly string[];
      readonly by: string;
      readonly why: string;
    }
  /** Nothing listens on a port of a known system. */
  | { readonly kind: 'nothing' };

/**
 * The maximum number of listening sockets that are examined to detect the clustered system. Real
 * pods have far fewer.
 */
export const MAX_LISTENING_SOCKETS_FOR_DETECTION = 4_096;

/**
 * The well-known ports of all supported clustered systems, which are used to detect the system that
 * a pod runs.
 */
export const KNOWN_SYSTEM_PORTS: readonly number[] = [
  ...[...PROFILES.values()].flatMap(({ ports }) => ports.flatMap((spec) => spec.ports)),
  ...[...SYSTEMS.values()].flatMap(({ listening, distributions = [] }) => [
    ...listening.flat(),
    ...distributions.flatMap(({ ports, detectedBy }) =>
      [...Object.values(ports), ...detectedBy].flat(),
    ),
  ]),
].filter((port) => typeof port === 'number');

/**
 * A combination of listening ports that identifies a system. It matches if a single user or program
 * listens on at least one port from each list in `ports`.
 */
interface PortSignature {
  readonly name: string;
  readonly ports: readonly (readonly number[])[];
  /**
   * The non-default ports to monitor if this combination identifies an operator or chart, such as
   * Strimzi. The value is null for a standard installation.
   */
  readonly own: PortOverride | null;
}

function listSignatures(profile: Profile, hasDefaultPorts: boolean): PortSignature[] {
  const { name } = profile;
  const { listening = [], distributions = [] } = SYSTEMS.get(name) ?? {};
  const resolvePorts = (signatures: typeof listening) =>
    signatures.map((signature) =>
      signature.map((entry) =>
        typeof entry === 'number' ? [entry] : getPortSpec(profile, entry).ports,
      ),
    );
  return [
    ...resolvePorts(listening).map((ports) => ({ name, ports, own: null })),
    // The port numbers of known operators and charts are not tried if the user has set `--ports`.
    ...(hasDefaultPorts ? distributions : []).flatMap((entry) => {
      const own = new Map(Object.entries(entry.ports));
      return resolvePorts(entry.detectedBy).map((ports) => ({ name, ports, own }));
    }),
  ];
}

/**
 * Detects which clustered system is running from the listening sockets of each member. The result
 * is `unclear` if the members run different systems. If the user set `--ports` (`override`), only
 * systems that have all of those port names are considered.
 */
export function detectSystemFromListeningPorts(
  hosts: readonly (readonly Listener[])[],
  override: PortOverride = new Map(),
): SystemDetectionFromPorts {
  const { profiles, matches } = matchProfiles(hosts, override);
  const names = [...new Set(matches.map(({ name }) => name))];
  const [name] = names;
  if (names.length > 1) {
    const by = describeListeners(matches.flatMap(({ ports }) => ports));
    return { kind: 'unclear', profiles: names, by, why: `${by}, which ${names.join(' and ')} use` };
  }
  const open = new Set(hosts.flat().map(({ local }) => local.port));
  const hinted = profiles
    .filter((profile) => name === undefined || profile.name === name)
    .map((profile) => ({
      name: profile.name,
      ports: profile.ports.flatMap(({ ports }) => ports).filter((port) => open.has(port)),
    }))
    .filter(({ ports }) => ports.length > 0);
  const by = describeListeners([...hinted, ...matches].flatMap(({ ports }) => ports));
  if (name !== undefined) {
    const ports = matches.find(({ own }) => own !== null)?.own;
    return { kind: 'known', name, by, ...(ports ? { ports } : {}) };
  }
  if (hinted.length === 0) return { kind: 'nothing' };
  return {
    kind: 'unclear',
    profiles: hinted.map((entry) => entry.name),
    by,
    why: `${by}, which is not enough to recognize the system`,
  };
}

/** Lists each system whose combination of ports listens, with the ports of its distribution. */
export function listMatchingSystems(
  hosts: readonly (readonly Listener[])[],
  override: PortOverride = new Map(),
): { readonly profile: Profile; readonly by: string; readonly isDistribution: boolean }[] {
  const { profiles, matches } = matchProfiles(hosts, override);
  const open = new Set(hosts.flat().map(({ local }) => local.port));
  return profiles.flatMap((profile) => {
    const own = matches.filter(({ name }) => name === profile.name);
    if (own.length === 0) return [];
    const ports = own.find((match) => match.own !== null)?.own ?? null;
    const listening = [...profile.ports, ...own].flatMap((entry) => entry.ports);
    return {
      profile: ports === null ? profile : overridePorts(profile, ports),
      by: describeListeners(listening.filter((port) => open.has(port))),
      isDistribution: ports !== null,
    };
  });
}

function matchProfiles(hosts: readonly (readonly Listener[])[], override: PortOverride) {
  const profiles = [...PROFILES.values()]
    .filter(({ ports }) =>
      [...override.keys()].every((role) => ports.some((spec) => spec.role === role)),
    )
    .map((profile) => overridePorts(profile, override));
  const signatures = profiles.flatMap((profile) => listSignatures(profile, override.size === 0));
  const matches = hosts.flatMap((listeners) =>
    keepMostSpecific(matchSignatures(listeners, signatures)),
  );
  return { profiles, matches };
}

interface SignatureMatch extends Pick<PortSignature, 'name' | 'own'> {
  readonly ports: readonly number[];
}

/**
 * Returns the port combinations (signatures) for which a single user or program has all the
 * required listening sockets. A socket whose owner is unknown may belong to any of them.
 */
function matchSignatures(
  listeners: readonly Listener[],
  signatures: readonly PortSignature[],
): SignatureMatch[] {
  const owners = new Set(listeners.map(({ owner }) => getOwnerKey(owner)));
  const portsByOwner = [...owners].map((owner) =>
    listeners
      .filter((entry) => [owner, 'unknown'].includes(getOwnerKey(entry.owner)))
      .map(({ local }) => local.port),
  );
  return signatures.flatMap(({ name, ports, own }) => {
    const found = portsByOwner.flatMap((ownedPorts) => {
      const all = ports.map((any) => any.filter((port) => ownedPorts.includes(port)));
      return all.every((some) => some.length > 0) ? all.flat() : [];
    });
    return found.length === 0 ? [] : [{ name, ports: [...new Set(found)], own }];
  });
}

/**
 * Returns the key by which sockets are grouped by owner. The key uses the program name instead of
 * the PID, because one server can consist of several processes.
 */
function getOwnerKey(owner: Listener['owner']): string {
  if (owner.kind === 'unknown') return owner.kind;
  return owner.kind === 'uid' ? `uid ${owner.uid}` : `process ${owner.program}`;
}

/**
 * Discards a detected system if another one matched the same ports and more. For example,
 * a fork that opens one more port takes precedence over its original.
 */
function keepMostSpecific(all: readonly SignatureMatch[]): SignatureMatch[] {
  return all.filter(
    ({ ports }) =>
      !all.some(
        (other) =>
          other.ports.length > ports.length && ports.every((port) => other.ports.includes(port)),
      ),
  );
}

export function describeListeners(ports: readonly number[]): string {
  const all = [...new Set(ports)].sort((a, b) => a - b);
  const last = all.pop();
  return all.length === 0 ? `port ${last} listens` : `ports ${all.join(', ')} and ${last} listen`;
}
