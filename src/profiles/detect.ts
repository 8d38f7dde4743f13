import { getPortSpec, type Profile } from '../model/profile.ts';
import type { Socket } from '../model/socket.ts';
import { DETECTION_RULES, overridePorts, type PortOverride, PROFILES } from './index.ts';
import type { ContainerMatcher } from './system.ts';

/**
 * Containers that a mesh adds to a pod, by their names, and the port of the proxy's admin where its answers are
 * understood.
 */
export const MESH_CONTAINERS: ReadonlyMap<string, number | null> = new Map([
  ['istio-proxy', 15_000],
  ['linkerd-proxy', null],
  ['kuma-sidecar', 9_901],
  ['consul-dataplane', null],
  ['envoy-sidecar', null],
]);

/** What of a container shows which system it runs. */
export interface ContainerSummary {
  readonly name: string;
  readonly image: string;
  /** Command, arguments, and environment as `NAME=value`, one a line. */
  readonly text: string;
  readonly ports: readonly number[];
}

/** Which system something shows. */
export type ContainerDetection =
  /** `by` says what shows it. */
  | { readonly kind: 'known'; readonly profile: string; readonly by: string }
  | { readonly kind: 'unknown' }
  /** Several are possible; somebody must say which one is meant. */
  | { readonly kind: 'several'; readonly profiles: readonly string[] };

/** The system of a pod: by what its images and commands say, and only where they say nothing by its ports. */
export function detectFromContainers(containers: readonly ContainerSummary[]): ContainerDetection {
  const found = containers.flatMap((container) =>
    [...DETECTION_RULES].flatMap(([profile, { containers: matchers }]) =>
      matchers
        .filter((mark) => matchesContainer(mark, container))
        .map((mark) => ({ profile, mark, container })),
    ),
  );
  const explicit = found.filter(({ mark }) => mark.image !== undefined || mark.text !== undefined);
  const best = explicit.length > 0 ? explicit : found;
  const profiles = [...new Set(best.map(({ profile }) => profile))];
  const [first] = best;
  if (first === undefined) return { kind: 'unknown' };
  if (profiles.length > 1) return { kind: 'several', profiles };
  return { kind: 'known', profile: first.profile, by: describeMatch(first.mark, first.container) };
}

/** Whether a container shows the system of a profile. */
export function runsSystem(profile: string, container: ContainerSummary): boolean {
  return (
    DETECTION_RULES.get(profile)?.containers.some((mark) => matchesContainer(mark, container)) ===
    true
  );
}

function matchesContainer(
  { image, text, ports }: ContainerMatcher,
  container: ContainerSummary,
): boolean {
  return (
    (image === undefined || image.test(parseImageName(container.image))) &&
    (text === undefined || text.test(container.text)) &&
    (ports === undefined || ports.every((port) => container.ports.includes(port)))
  );
}

function describeMatch(mark: ContainerMatcher, { name, image }: ContainerSummary): string {
  if (mark.image !== undefined) return `image ${image}`;
  if (mark.text !== undefined) return `the command of container ${name}`;
  return `ports ${mark.ports?.join(' and ')} of container ${name}`;
}

/** The last part of an image's name: `name` of `registry.example.com/path/bitnami-name:1.2@sha256:…`. */
function parseImageName(image: string): string {
  const last = image.split('@')[0]?.split('/').at(-1) ?? '';
  return last.replace(/^bitnami-|:.*$/g, '');
}

/** What of a listening socket shows the system. */
export type Listener = Pick<Socket, 'local' | 'owner'>;

/** Which system the listeners of a host, or of several members of one ensemble, show. */
export type ListenerDetection =
  /** `by` says which ports show it. */
  | {
      readonly kind: 'known';
      readonly name: string;
      readonly by: string;
      /** Those of a distribution, where it is one with ports of its own. */
      readonly ports?: PortOverride;
    }
  /** More than one, or one that other programs could be: `why` is a clause that names the ports. */
  | { readonly kind: 'unclear'; readonly profiles: readonly string[]; readonly why: string }
  /** Nothing listens on a port of a known system. */
  | { readonly kind: 'nothing' };

/** The most listeners that are kept to recognise a system by: far more than a pod has. */
export const MAX_LISTENERS = 4_096;

/** Ports on which a listener may show a system, by default. */
export const DETECTION_PORTS: readonly number[] = [
  ...[...PROFILES.values()].flatMap(({ ports }) => ports.flatMap((spec) => spec.ports)),
  ...[...DETECTION_RULES.values()].flatMap(({ listening, distributions = [] }) => [
    ...listening.flat(),
    ...distributions.flatMap(({ ports, detectedBy: shownBy }) =>
      [...Object.values(ports), ...shownBy].flat(),
    ),
  ]),
].filter((port) => typeof port === 'number');

/** Ports that show a system where one owner listens on one of each list. */
interface PortSignature {
  readonly name: string;
  readonly ports: readonly (readonly number[])[];
  /** Where it is a distribution, its ports by role. */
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
    // With other ports than the usual ones no distribution is meant.
    ...(hasDefaultPorts ? distributions : []).flatMap((entry) => {
      const own = new Map(Object.entries(entry.ports));
      return resolvePorts(entry.detectedBy).map((ports) => ({ name, ports, own }));
    }),
  ];
}

/**
 * The system that the listeners show. `hosts` has those of each member apart, and members of different systems are
 * `unclear`; `override`, other ports by role, leaves only the profiles that have its roles.
 */
export function detectFromListeners(
  hosts: readonly (readonly Listener[])[],
  override: PortOverride = new Map(),
): ListenerDetection {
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

/** The signs that some owner's ports fulfil; those of no known owner may be anybody's. */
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

/** Processes are told apart by program: a server may be several that work together. */
function getOwnerKey(owner: Listener['owner']): string {
  if (owner.kind === 'unknown') return owner.kind;
  return owner.kind === 'uid' ? `uid ${owner.uid}` : `process ${owner.program}`;
}

/** Without those that have only some of another one's ports. */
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
