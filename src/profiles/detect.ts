import { getPortSpec, type Profile } from '../model/profile.ts';
import type { Socket } from '../model/socket.ts';
import { DETECTION_RULES, overridePorts, type PortOverride, PROFILES } from './index.ts';
import type { ContainerMatcher } from './system.ts';

/**
 * Maps the container names of service mesh proxies to their admin ports. The port is null if
 * quorum-probe cannot query that proxy.
 */
export const ADMIN_PORT_BY_MESH_CONTAINER: ReadonlyMap<string, number | null> = new Map([
  ['istio-proxy', 15_000],
  ['linkerd-proxy', null],
  ['kuma-sidecar', 9_901],
  ['consul-dataplane', null],
  ['envoy-sidecar', null],
]);

/**
 * The fields of a container spec that are used to detect which clustered system, such as etcd, it
 * runs.
 */
export interface ContainerSummary {
  readonly name: string;
  readonly image: string;
  /** The command, the arguments and the environment as `NAME=value`, one per line. */
  readonly text: string;
  readonly ports: readonly number[];
}

type SystemDetectionFromContainers =
  /**
   * Exactly one system matches. `by` tells the user what identified it, such as `image etcd:3.5`.
   */
  | {
      readonly kind: 'known';
      readonly profile: string;
      readonly by: string;
      readonly isImageMatch: boolean;
    }
  | { readonly kind: 'unknown' }
  /**
   * The containers match more than one clustered system, so the user must choose with `--profile`.
   */
  | { readonly kind: 'several'; readonly profiles: readonly string[] };

/**
 * Detects which clustered system, such as etcd, a pod runs. Images and commands take precedence
 * over container ports.
 */
export function detectSystemFromContainers(
  containers: readonly ContainerSummary[],
): SystemDetectionFromContainers {
  const found = containers.flatMap((container) =>
    [...DETECTION_RULES].flatMap(([profile, { containers: matchers }]) =>
      matchers
        .filter((matcher) => matchesContainer(matcher, container))
        .map((matcher) => ({ profile, matcher, container })),
    ),
  );
  const explicit = found.filter(
    ({ matcher }) => matcher.image !== undefined || matcher.text !== undefined,
  );
  const best = explicit.length > 0 ? explicit : found;
  const profiles = [...new Set(best.map(({ profile }) => profile))];
  const [first] = best;
  if (first === undefined) return { kind: 'unknown' };
  if (profiles.length > 1) return { kind: 'several', profiles };
  return {
    kind: 'known',
    profile: first.profile,
    by: describeMatch(first.matcher, first.container),
    isImageMatch: first.matcher.image !== undefined,
  };
}

/** Returns true if the container runs the clustered system named by `profile`, such as `etcd`. */
export function isContainerRunningSystem(profile: string, container: ContainerSummary): boolean {
  return (
    DETECTION_RULES.get(profile)?.containers.some((matcher) =>
      matchesContainer(matcher, container),
    ) === true
  );
}

/** Returns true if the container runs the system's program, in whichever mode it is configured. */
export function isContainerRunningProgram(profile: string, container: ContainerSummary): boolean {
  const matchers = DETECTION_RULES.get(profile)?.program ?? [];
  return matchers.some((matcher) => matchesContainer(matcher, container));
}

/** Returns true if the container runs the second server that the system's pods can have. */
export function isContainerRunningDataServer(
  profile: string,
  container: ContainerSummary,
): boolean {
  return Object.values(DETECTION_RULES.get(profile)?.ports ?? {}).some(({ neighbor = [] }) =>
    neighbor.some((matcher) => matchesContainer(matcher, container)),
  );
}

/** Returns true if the image's start script is known to need a Service that hides unready pods. */
export function hasServiceLookupInImage({ image, text }: ContainerSummary): boolean {
  return [...DETECTION_RULES.values()].some(
    ({ serviceLookup }) => serviceLookup?.image.test(image) || serviceLookup?.text.test(text),
  );
}

export function matchesContainer(
  { image, text, ports }: ContainerMatcher,
  container: ContainerSummary,
): boolean {
  return (
    (image === undefined || image.test(parseImageName(container.image))) &&
    (text === undefined || text.test(container.text)) &&
    (ports === undefined || ports.every((port) => container.ports.includes(port)))
  );
}

function describeMatch(matcher: ContainerMatcher, { name, image }: ContainerSummary): string {
  if (matcher.image !== undefined) return `image ${image}`;
  if (matcher.text !== undefined) return `the command of container ${name}`;
  return `ports ${matcher.ports?.join(' and ')} of container ${name}`;
}

/** Extracts `name` from `registry.example.com/path/bitnami-name:1.2@sha256:…`. */
function parseImageName(image: string): string {
  const last = image.split('@')[0]?.split('/').at(-1) ?? '';
  return last.replace(/^bitnami-|:.*$/g, '');
}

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
  | { readonly kind: 'unclear'; readonly profiles: readonly string[]; readonly why: string }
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
  ...[...DETECTION_RULES.values()].flatMap(({ listening, distributions = [] }) => [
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
  const { listening = [], distributions = [] } = DETECTION_RULES.get(name) ?? {};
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
  const profiles = [...PROFILES.values()]
    .filter(({ ports }) =>
      [...override.keys()].every((role) => ports.some((spec) => spec.role === role)),
    )
    .map((profile) => overridePorts(profile, override));
  const signatures = profiles.flatMap((profile) => listSignatures(profile, override.size === 0));
  const matches = hosts.flatMap((listeners) =>
    keepMostSpecific(matchSignatures(listeners, signatures)),
  );
  const names = [...new Set(matches.map(({ name }) => name))];
  const [name] = names;
  if (names.length > 1) {
    const by = describeListeners(matches.flatMap(({ ports }) => ports));
    return { kind: 'unclear', profiles: names, why: `${by}, which ${names.join(' and ')} use` };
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
    why: `${by}, which is not enough to recognize the system`,
  };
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
 * OpenSearch (9200, 9300, 9600) takes precedence over Elasticsearch (9200, 9300).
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

function describeListeners(ports: readonly number[]): string {
  const all = [...new Set(ports)].sort((a, b) => a - b);
  const last = all.pop();
  return all.length === 0 ? `port ${last} listens` : `ports ${all.join(', ')} and ${last} listen`;
}
