import {
  type ConfigMapObject,
  type ContainerObject,
  type ServiceObject,
  selectConfigMaps,
  selectServices,
} from '../../kubernetes/objects.ts';
import { readServerSettings } from '../../kubernetes/server-settings.ts';
import { type ContainerSummary, isContainerRunningSystem } from '../../profiles/detect.ts';
import {
  findNonVoterSetting,
  readDeclaredPorts,
  readDeclaredVoters,
  type Setting,
} from '../../profiles/from-settings.ts';
import { formatPorts, PROFILES } from '../../profiles/index.ts';
import {
  listConfigMapNames,
  listDeclaredPorts,
  matchesSelector,
  summarizeContainer,
} from '../diagnose/collect/pods.ts';
import {
  findServerContainer,
  isSameNamespace,
  listAppContainers,
  type StatefulSet,
} from './manifest.ts';
import { type NetworkPolicy, selectNetworkPolicies } from './network-policy.ts';
import type { EnvOverrides } from './sidecar.ts';

/** The ports and voters that a manifest declares for a StatefulSet. */
export interface DeclaredConfig {
  readonly ports: DerivedOverrides;
  readonly members: DerivedOverrides;
  /** Whether the manifest mentions any of the server's ports. */
  readonly namesPorts: boolean;
}

export interface DerivedOverrides {
  readonly overrides: EnvOverrides;
  /**
   * One warning for each port or member list that seems to differ from the default but cannot be
   * determined from the manifest. If there is a warning, `inject` rejects `--gate`, because a
   * misconfigured readiness check could keep healthy pods unready.
   */
  readonly unclear: readonly string[];
}

export const NO_OVERRIDES: DerivedOverrides = { overrides: {}, unclear: [] };

/** All objects of the input, indexed by kind. */
export interface Manifests {
  readonly sets: readonly StatefulSet[];
  readonly objects: readonly unknown[];
  readonly services: readonly ServiceObject[];
  readonly configMaps: readonly ConfigMapObject[];
  readonly networkPolicies: readonly NetworkPolicy[];
}

export function indexManifests(
  sets: readonly StatefulSet[],
  objects: readonly unknown[],
): Manifests {
  return {
    sets,
    objects,
    services: selectServices(objects),
    configMaps: selectConfigMaps(objects),
    networkPolicies: selectNetworkPolicies(objects),
  };
}

export function readDeclaredConfig(
  set: StatefulSet,
  profileName: string,
  manifests: Manifests,
): DeclaredConfig {
  const profile = PROFILES.get(profileName);
  const server = findServerContainer(set, profileName);
  if (profile === undefined || server === null) {
    return { ports: NO_OVERRIDES, members: NO_OVERRIDES, namesPorts: false };
  }
  const settings = readSettings(set, server, manifests);
  const { ports, unclear, unresolved, isDeclared } = readDeclaredPorts(
    profile,
    settings,
    listDeclaredPorts(server),
  );
  const text = formatPorts(ports);
  const roles = profile.ports.map(({ role }) => `${role}=PORT`).join(',');
  const container = `container ${server.name}`;
  return {
    ports: {
      overrides: text === null ? {} : { QUORUM_PROBE_PORTS: text },
      unclear: [
        ...(unclear.length === 0
          ? []
          : [
              `${container} declares ${unclear.join(', ')}, but the role of each port is unknown; set --ports=${roles}`,
            ]),
        ...unresolved.map(
          ([role, name]) =>
            `${name} of ${container} has a value that is not in the input; set --ports=${role}=PORT`,
        ),
      ],
    },
    members: deriveMembers(set, profileName, settings.flat(), manifests),
    namesPorts: isDeclared || unclear.length > 0,
  };
}

/**
 * Reads a server's settings: those from variables and arguments, and those from ConfigMap files.
 */
function readSettings(
  set: StatefulSet,
  server: ContainerObject,
  { sets, configMaps }: Manifests,
): readonly [Setting[], Setting[]] {
  const maps = configMaps.filter((one) => isSameNamespace(one, set));
  const named = listConfigMapNames(set.spec.template);
  const elsewhere = sets
    .filter((one) => one !== set)
    .flatMap((one) => listConfigMapNames(one.spec.template));
  // Mounts may be added later by a tool, so a ConfigMap that no other StatefulSet uses is assumed
  // to belong to this one.
  const files = maps.filter(({ metadata: { name } }) =>
    named.length > 0 ? named.includes(name) : !elsewhere.includes(name),
  );
  return readServerSettings([server], maps, files);
}

interface Member {
  /** The DNS name, relative to the namespace. */
  readonly name: string;
  readonly isObserver: boolean;
}

interface Pod extends Member {
  readonly set: StatefulSet;
}

/** Lists the pods of a StatefulSet. A set that is scaled to zero counts as having one pod. */
function listPods(set: StatefulSet): Pod[] {
  const { replicas, ordinals, serviceName } = set.spec;
  const first = ordinals?.start ?? 0;
  const domain = serviceName ? `.${serviceName}` : '';
  return Array.from({ length: Math.max(replicas ?? 1, 1) }, (_, index) => ({
    name: `${set.metadata.name}-${first + index}${domain}`,
    isObserver: false,
    set,
  }));
}

/** Returns a host name without its domain. */
function getShortName(host: string): string {
  return host.split('.')[0] ?? '';
}

/**
 * Resolves a host name from a server's settings to pods of the input. It may name a pod or a
 * Service.
 */
function resolvePods(host: string, set: StatefulSet, { sets, services }: Manifests): Pod[] {
  // If each member has its own StatefulSet, it often lists itself as 0.0.0.0.
  if (host === '0.0.0.0') return listPods(set);
  const pods = sets.filter((one) => isSameNamespace(one, set)).flatMap(listPods);
  const label = getShortName(host);
  const same = pods.filter(({ name }) => getShortName(name) === label);
  if (same.length > 0) return same;
  const selector = services.find((one) => one.metadata.name === label && isSameNamespace(one, set))
    ?.spec.selector;
  return pods.filter(({ name, set: { spec } }) => {
    const own = { 'statefulset.kubernetes.io/pod-name': getShortName(name) };
    return selector
      ? matchesSelector(selector, { ...spec.template.metadata?.labels, ...own })
      : spec.serviceName === label;
  });
}

/** An entry of the server's member list, with the pods that it resolves to. */
interface ListedMember extends Member {
  readonly pods: readonly Pod[];
}

/**
 * Derives the sidecar's QUORUM_PROBE_MEMBERS and QUORUM_PROBE_OBSERVERS variables from the
 * manifests. The variables are omitted if the voting members are exactly the StatefulSet's own
 * pods.
 */
function deriveMembers(
  set: StatefulSet,
  profile: string,
  settings: readonly Setting[],
  manifests: Manifests,
): DerivedOverrides {
  const own = listPods(set);
  const isVoting = explainNonVoting(set, profile, manifests) === null;
  const unclear = (why: string) => ({ overrides: {}, unclear: [`${why}; set --members`] });
  const { expected, isComplete, ...declared } = readDeclaredVoters(profile, settings);
  const listed = declared.listed.map(({ host, isObserver }): ListedMember => {
    const pods = resolvePods(host, set, manifests);
    const [pod, another] = pods;
    const isOne = pod !== undefined && another === undefined;
    const isPod = isOne && !host.startsWith(`${getShortName(pod.name)}.`);
    return { name: isPod ? pod.name : host, isObserver, pods };
  });
  const named = isComplete ? listed : expandSeedList(listed, profile, manifests);
  // A single name may be a Service in front of all members.
  const isListed = listed.length > 1 && named.length > 0;
  const votingPods = listVotingPods(set, profile, manifests);
  // StatefulSets that run the same system and share a headless Service form one ensemble.
  const together = votingPods.filter(
    (pod) => pod.set.spec.serviceName === (set.spec.serviceName || ''),
  );
  const isShared = together.length > own.length;
  const voters = isListed ? named : isShared ? together : votingPods;
  const isAmong = (name: string, all: readonly { readonly name: string }[]) =>
    all.some((one) => getShortName(one.name) === getShortName(name));
  if (isVoting && isListed && !voters.some(({ name }) => isAmong(name, own))) {
    // A list of the same size probably refers to these pods under other names.
    if (voters.length === own.length) return NO_OVERRIDES;
    const some = voters.slice(0, 3).map(({ name }) => name);
    return unclear(
      `the servers' member list has ${voters.length} members, ${some.join(', ')}${voters.length > 3 ? ' …' : ''}, and none is a pod of this set`,
    );
  }
  if (isVoting && !isListed) {
    if (expected === own.length || (expected === null && !isShared)) return NO_OVERRIDES;
    if (expected !== null && expected !== voters.length) {
      return unclear(
        `the servers expect ${expected} voters, but the StatefulSet has ${own.length} pods and the input does not list the voters`,
      );
    }
  }
  if (voters.length === 0) {
    return unclear('its servers have no vote, and the input does not list the voters');
  }
  const rest = own.filter(({ name }) => !isAmong(name, voters));
  const members = [...voters, ...rest.map(({ name }) => ({ name, isObserver: true }))];
  const observers = members.filter(({ isObserver }) => isObserver);
  const isJustOwn =
    members.length === own.length && members.every(({ name }) => isAmong(name, own));
  if (isJustOwn && observers.length === 0) return NO_OVERRIDES;
  const absent = isListed ? describeMissingPod(listed, set, manifests) : null;
  return {
    ...(absent === null ? NO_OVERRIDES : unclear(absent)),
    overrides: {
      QUORUM_PROBE_MEMBERS: members.map(({ name }) => name).join(','),
      ...(observers.length === 0
        ? {}
        : { QUORUM_PROBE_OBSERVERS: observers.map(({ name }) => getShortName(name)).join(',') }),
    },
  };
}

/** Expands a partial list of voters to all pods of the StatefulSets that it mentions. */
function expandSeedList(
  listed: readonly ListedMember[],
  profile: string,
  manifests: Manifests,
): Member[] {
  const found = listed.flatMap((one): readonly Member[] => {
    // An unresolved entry only counts if it looks like a pod. It could also be a Service or a
    // placeholder.
    if (one.pods.length === 0) return /-\d+$/.test(getShortName(one.name)) ? [one] : [];
    const sets = one.pods.map(({ set }) => set);
    return sets
      .filter((set) => explainNonVoting(set, profile, manifests) === null)
      .flatMap(listPods);
  });
  return [...new Map(found.map((one) => [one.name, one])).values()];
}

/** Lists the pods of all StatefulSets in the namespace that run voting servers of this system. */
function listVotingPods(set: StatefulSet, profile: string, manifests: Manifests): Pod[] {
  return manifests.sets
    .filter(
      (one) =>
        isSameNamespace(one, set) &&
        listAppContainers(one).some((server) =>
          isContainerRunningSystem(profile, summarizeContainer(server)),
        ) &&
        explainNonVoting(one, profile, manifests) === null,
    )
    .flatMap(listPods);
}

/**
 * Returns a warning if the configured member list names a pod that its StatefulSet will not create,
 * such as `db-4` with three replicas. Such a list is probably outdated.
 */
function describeMissingPod(
  listed: readonly ListedMember[],
  set: StatefulSet,
  { sets }: Manifests,
): string | null {
  for (const { name, pods } of listed) {
    const title = /^(.+)-\d+$/.exec(getShortName(name))?.[1];
    const other = sets.find((one) => one.metadata.name === title && isSameNamespace(one, set));
    if (other !== undefined && (pods.length === 0 || other.spec.replicas === 0)) {
      return `the servers' member list names ${getShortName(name)}, but StatefulSet ${title} has ${other.spec.replicas ?? 1} replicas`;
    }
  }
  return null;
}

/**
 * Returns the image, command and ports of each application container, together with the settings
 * from its ConfigMaps. Some systems can be identified only by those settings.
 */
export function describeContainersWithFiles(
  set: StatefulSet,
  manifests: Manifests,
): ContainerSummary[] {
  return listAppContainers(set).map((server) => {
    const summary = summarizeContainer(server);
    const lines = readSettings(set, server, manifests)
      .flat()
      .map(({ name, value }) => `${name}=${value}`);
    return { ...summary, text: [summary.text, ...lines].join('\n') };
  });
}

/** Explains why a StatefulSet's servers do not vote, or returns `null` if they may. */
export function explainNonVoting(
  set: StatefulSet,
  profile: string | null,
  manifests: Manifests,
): string | null {
  const profiles = profile === null ? [...PROFILES.keys()] : [profile];
  const found = listAppContainers(set).flatMap((server) => {
    const [own, files] = readSettings(set, server, manifests);
    return profiles.map(
      (name) => findNonVoterSetting(name, own) ?? findNonVoterSetting(name, files),
    );
  });
  return found.find((one) => one !== null) ?? null;
}

/** Lists the ConfigMaps that a StatefulSet uses but the input does not contain. */
export function listMissingConfigMaps(set: StatefulSet, { configMaps }: Manifests): string[] {
  return listConfigMapNames(set.spec.template).filter(
    (name) => !configMaps.some((map) => map.metadata.name === name && isSameNamespace(map, set)),
  );
}
